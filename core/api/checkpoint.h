// SPDX-License-Identifier: Apache-2.0
//
// A checkpoint makes one replica write a snapshot of its applied state and drop the log before it.
// The reply leaves the node when the snapshot is durable. The object engine answers for a backend
// that does not derive from CheckpointBackend.
#pragma once

#include "core/api/effects.h"
#include "core/api/message.h"

namespace parley {

/// With an empty value the snapshot is written in one step. With any other value the replica may
/// spread it over many steps, and goes on applying entries meanwhile.
inline constexpr PortId port_checkpoint{0xFE50};

/// The value of the reply.
struct CheckpointResult {
  bool written = false;  ///< False: the backend cannot write a snapshot on request.
  /// The entries after the snapshot that the replica knows of. A restart may apply them.
  std::uint64_t entries_after = 0;

  static void fields(auto& message, auto&& field) {
    field(message.written, as_flag);
    field(message.entries_after, as_number);
  }
  /// The Reply that carries this result.
  Reply reply_to(RequestId request) const { return {request, encode(*this)}; }
};

/// Lets the host schedule snapshots. A backend that keeps its own schedule gives an empty reply.
inline constexpr PortId port_compaction{0xFE51};
struct CompactionOrder {
  bool holds = false;       ///< No snapshot may begin until the next order.
  bool begins = false;      ///< A snapshot is due, unless one is in progress.
  std::uint64_t bytes = 0;  ///< A snapshot in progress advances by this much.
  static void fields(auto& message, auto&& field) {
    for (auto* flag : {&message.holds, &message.begins}) field(*flag, as_flag);
    field(message.bytes, as_number);
  }
};
/// The reply, in bytes, as of before the order takes effect.
struct CompactionStatus {
  std::uint64_t snapshot = 0;  ///< The last complete one.
  std::uint64_t log = 0;       ///< The records that the next snapshot would replace.
  std::uint64_t tail = 0;      ///< The uncommitted entries, which it would write again.
  std::uint64_t written = 0;   ///< Of a snapshot that is being written or received.
  static void fields(auto& of, auto&& field) {
    for (auto* bytes : {&of.snapshot, &of.log, &of.tail, &of.written}) field(*bytes, as_number);
  }
};

/// A second base class of a backend's Machine, which declares that it serves port_checkpoint.
class CheckpointBackend {};

}  // namespace parley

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

/// A second base class of a backend's Machine, which declares that it serves port_checkpoint.
class CheckpointBackend {};

}  // namespace parley

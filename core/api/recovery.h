// SPDX-License-Identifier: Apache-2.0
//
// How a node tells a backend that its store may have lost data. Only backends that declare
// PARLEY_GUARANTEE_RECOVERS are told; with any other backend the node stops instead.
//
// The node submits a RecoveryRequest to port_recovery, before it delivers any statement if the
// loss is known at the start. From then on the backend must neither vote nor acknowledge until it
// has restored its promises from its peers. It replies, with any value, when its log has caught
// up. The request is repeated after every restart until the reply is durable.
#pragma once

#include <cstdint>

#include "core/api/message.h"
#include "core/api/note.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/principal_set.h"

namespace parley {

inline constexpr PortId port_recovery{0xFE00};
/// A Submit without a value: a peer has voted with a log that was rolled back, so the other
/// members may have committed entries that contradict this node's. The backend must keep its log
/// and its state. It replies once a quorum has committed an entry on top of them.
inline constexpr PortId port_suspect_fork{0xFE01};
/// A Submit that needs no reply: some peers have not confirmed this start, so the store may be an
/// old copy. The value is a random varint, with which the backend can avoid logical times that it
/// may have used since. A fork then shows as entries of different times.
inline constexpr PortId port_partly_confirmed{0xFE02};
/// A Submit that needs no reply, during a recovery. The value is two sets of principals: those that
/// peers take for the members, and all hosts. The members in the backend's log may be outdated.
inline constexpr PortId port_recovery_peers{0xFE03};

/// A Submit without a value that needs no reply, during a recovery with `last_append_only`. The
/// peers have had time to answer, so the append counts as never synced. The backend should stop
/// waiting for them, and finish its recovery as after an ordinary crash. The node repeats it.
inline constexpr PortId port_dismiss_torn_append{0xFE04};

struct PrincipalsForm {
  void write(Writer& out, const PrincipalSet& value) const { out.principals(value); }
  PrincipalSet read(Reader& in) const { return in.principals(limits::principals_count_max); }
};
inline constexpr PrincipalsForm as_principals;

struct RecoveryRequest {
  /// Random, and the same in every repetition of one request.
  std::uint64_t episode = 1;
  /// At most the last append is missing. Otherwise any amount may be.
  bool last_append_only = false;

  static void fields(auto& message, auto&& field) {
    field(message.episode, as_count_from_1);
    field(message.last_append_only, as_flag);
  }
};

namespace ado_notes {

/// Emitted by a recovering backend before any other note of core/api/refinement.h.
inline constexpr NoteDeclaration restored{
    "ado_restored", "This node recovered from data loss with this promise; its log ends at last.",
    "time last_time last_version"};

}  // namespace ado_notes
}  // namespace parley

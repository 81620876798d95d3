// SPDX-License-Identifier: Apache-2.0
//
// The calls that a log-based leader has accepted and not yet answered: pushes that wait for their
// commit, and reads that wait for a round of heartbeats to confirm the leader. It holds their
// timeout and the rule for answering a read. When a round is confirmed is up to the backend.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include <optional>
#include "core/api/effects.h"
#include "core/api/state_writer.h"
#include "plugins/kit/backend/branches.h"
#include "plugins/kit/backend/log_replica.h"
#include "plugins/kit/backend/read_budget.h"

namespace parley {

struct PendingCall {
  RequestId request{};
  bool aged = false;  ///< The call timer has fired once since it arrived.
};

struct PendingPush : PendingCall {
  EntryIndex index = 0;  ///< Of its last entry.
  /// If its timeout follows progress: the commit index when it was last seen to advance.
  std::optional<EntryIndex> commit_seen{};
  std::uint32_t stalls = 0;  ///< Firings of the call timer since then.
};

/// The push whose methods have just been appended.
inline PendingPush pending_push(RequestId request, const Branches::Pushed& pushed,
                                const LogReplica& replica) {
  return {{request},
          replica.log().last(),
          pushed.follows_progress ? std::optional{replica.commit()} : std::nullopt};
}

struct PendingRead : PendingCall {
  EntryIndex index = 0;     ///< What must be committed first.
  std::uint64_t round = 0;  ///< The round of heartbeats that must be confirmed first; 0: none.
  SharedBytes method{};     ///< The last of the branch, none of whose methods changes anything.
};

/// Appends a read. Reads are answered in order, so it waits at least for the index of the last one.
inline void enqueue_read(std::deque<PendingRead>& reads, PendingRead read) {
  if (!reads.empty()) read.index = std::max(read.index, reads.back().index);
  reads.push_back(std::move(read));
}

/// Answers the reads whose index is committed and whose round is at most `confirmed`, as far as a
/// ReadBudget admits; it sets the timer `resume` for the rest. `note_of(read)` precedes each
/// answer.
template <class NoteOf>
void answer_confirmed_reads(std::deque<PendingRead>& reads, std::uint64_t confirmed,
                            LogReplica& replica, TimerId resume, Effects& effects,
                            NoteOf&& note_of) {
  ReadBudget budget{reads.size()};
  for (; !reads.empty(); reads.pop_front()) {
    const PendingRead& read = reads.front();
    if (read.index > replica.commit() || read.round > confirmed) return;
    if (!budget.admits(replica.state(), read.method, resume, effects)) return;
    effects.push_back(note_of(read));
    effects.push_back(
        answer_to(read.request, {.position = replica.log().position_at(replica.commit()),
                                 .value = replica.read(read.method)}));
  }
}

/// One timer serves all calls: a call that is still pending at its second firing has timed out.
/// Call this at each firing. It answers those calls with `outcome`, each after the note.
template <class Calls>
void expire_calls(Calls& calls, OutcomeKind outcome, const Note& timed_out, Effects& effects) {
  std::erase_if(calls, [&](PendingCall& call) {
    if (!std::exchange(call.aged, true)) return false;
    effects.push_back(timed_out);
    effects.push_back(answer_to(call.request, {.kind = outcome}));
    return true;
  });
}

/// Like expire_calls, but a push that follows progress is spared while the commit index advances,
/// and for as long as a slow link needs for one large entry.
inline void expire_pushes(std::deque<PendingPush>& pushes, const LogReplica& replica,
                          const Note& timed_out, Effects& effects) {
  constexpr std::uint64_t bytes_per_firing = std::uint64_t{256} << 10;
  const std::uint64_t uncommitted =
      replica.log().bytes_between(replica.commit(), replica.log().last());
  const std::uint64_t stalls_max = std::min<std::uint64_t>(uncommitted / bytes_per_firing, 4);
  for (PendingPush& push : pushes) {
    if (!push.commit_seen) continue;
    const bool has_advanced = std::exchange(push.commit_seen, replica.commit()) < replica.commit();
    push.stalls = has_advanced ? 0 : push.stalls + 1;
    if (push.stalls <= stalls_max) push.aged = false;
  }
  expire_calls(pushes, OutcomeKind::Unknown, timed_out, effects);
}

inline void encode_pending(StateWriter& out, const std::deque<PendingPush>& pushes) {
  out.varint(pushes.size());
  for (const PendingPush& push : pushes) {
    out.varint(push.request.value);
    out.u8(static_cast<std::uint8_t>((push.aged ? 1 : 0) | (push.commit_seen ? 2 : 0)));
    out.varint(push.index);
    if (!push.commit_seen) continue;
    out.varint(*push.commit_seen);
    out.varint(push.stalls);
  }
}

inline void encode_pending(StateWriter& out, const std::deque<PendingRead>& reads) {
  out.varint(reads.size());
  for (const PendingRead& read : reads) {
    out.varint(read.request.value);
    out.flag(read.aged);
    out.varint(read.index);
    out.varint(read.round);
    out.bytes(read.method);
  }
}

}  // namespace parley

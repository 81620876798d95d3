// SPDX-License-Identifier: Apache-2.0
//
// Recovery of an EpochBackend whose store may have lost data (core/api/recovery.h).
//
// - The node asks the master for the latest epoch, the fence. All that it may have forgotten
//   happened up to that epoch, so it takes part only in later ones, and proposes the next.
// - There it acknowledges entries like any node, but loss() tells the derived class that its log
//   proves nothing about earlier commits.
// - The loss is harmless once it has an entry from after the fence, which follows all earlier
//   commits, or once it is in no epoch that a new leader has to consult.
// - It reports its recovery only when the object can bear the next loss: it holds the state as a
//   member, or an epoch without it is completed and it has caught up or is not needed.
//
// None of this is stored. A node that restarts is asked again, and begins with a new fence.
#pragma once

#include <algorithm>
#include <utility>

#include "plugins/kit/backend/epoch_backend.h"

namespace parley::mastered {

/// The epoch of the last entry that is durable.
inline LogicalTime EpochBackend::durable_time() const {
  return log().reaches(replica_.synced()) ? log().time_at(replica_.synced()) : 0;
}

inline bool EpochBackend::is_restored() const {
  return recovery_->fence != 0 && durable_time() > recovery_->fence;
}

inline Loss EpochBackend::loss() const {
  if (!recovery_ || recovery_->has_left || recovery_->is_dismissed || is_restored() ||
      bugs_.recovery_counts_lost_log)
    return Loss::None;
  return recovery_->loss.last_append_only ? Loss::LastAppend : Loss::Unbounded;
}

/// Whether the node must neither lead nor exchange messages in its epoch.
inline bool EpochBackend::abstains() const {
  if (fork_ && fork_->is_evident) return true;
  return recovery_ && !recovery_->has_left &&
         (recovery_->fence == 0 || epoch() <= recovery_->fence);
}

inline void EpochBackend::on_recovery_request(const Submit& submit, Effects& effects) {
  const std::optional<RecoveryRequest> request = decode<RecoveryRequest>(submit.value);
  if (!request) return branches_.refuse(submit, 0, effects);
  if (recovery_ && recovery_->loss.episode == request->episode) return;
  recovery_ = Recovery{submit.request, *request};
  effects.push_back(Note{notes_.recovery_begun, {request->last_append_only ? 1U : 0U}});
  replica_.await_background_writes();
  follow(effects);
  on_recovery_timer(effects);
}

/// The leader of the present epoch may remember this log as damaged, so the node begins another.
inline void EpochBackend::dismiss_torn_append(Effects& effects) {
  if (loss() != Loss::LastAppend) return;
  recovery_->is_dismissed = true;
  if (abstains()) return;
  recovery_->fence = 0;
  await_writes(effects);
  follow(effects);
  on_recovery_timer(effects);
}

/// The store may be an old copy. If the leader went on in its epoch, new entries could not be told
/// from those that an absent member holds at the same positions.
inline void EpochBackend::on_partly_confirmed() {
  if (has_restarted_ && leadership() != nullptr && !replays_old_trace_) leadership()->closed = true;
}

inline void EpochBackend::on_recovery_timer(Effects& effects) {
  if (!recovery_) return;
  effects.push_back(SetTimer{timer_recovery, options_.heartbeat, 2 * options_.heartbeat});
  look_for_epoch(effects);
}

/// Every answer of the master is to a call of this start, so it is later than the loss.
inline void EpochBackend::recover_with(const std::vector<Membership>& decided, Effects& effects) {
  if (decided.back().epoch.value != epoch()) return;
  if (recovery_->fence == 0) {
    recovery_->fence = epoch();
    const Position tip = log().tip();
    effects.push_back(Note{&ado_notes::restored, {epoch(), tip.time, tip.version}});
  }
  PrincipalSet ever_members;
  PrincipalSet always_members = membership().members;
  for (const Membership& each : decided) {
    ever_members |= each.members;
    always_members = always_members & each.members;
  }
  if (!ever_members.contains(self_)) {
    recovery_->has_left = true;
    const bool rejoins =
        !roster_.is_current(epoch()) || has_vacancy_for(self_, membership().members.size());
    if (!rejoins) finish_recovery(effects);
    return;
  }
  if (epoch() == recovery_->fence && !recovery_->has_left)
    leave_fenced_epoch(always_members, effects);
}

/// A member that may need the whole state leaves if the floor allows it, so that no write waits
/// while it catches up. It hands the lead only to a node that needs no other node's log.
inline void EpochBackend::leave_fenced_epoch(const PrincipalSet& always_members, Effects& effects) {
  std::vector<PrincipalId> order = members_without(PrincipalSet{self_});
  const bool has_leader =
      !order.empty() && (leader_id() != self_ || always_members.contains(order.front()));
  if (loss() != Loss::Unbounded || !is_member() || !has_leader) {
    return propose(membership().order, {}, effects);
  }
  if (order.size() < floor()) order.push_back(self_);
  propose(std::move(order), {}, effects);
}

inline void EpochBackend::finish_recovery(Effects& effects) {
  // The node must not record the reply before the epoch that replaces the lost promises.
  replica_.persist(effects);
  effects.push_back(Note{notes_.recovery_finished, {log().last()}});
  effects.push_back(Reply{recovery_->request, {}});
  effects.push_back(CancelTimer{timer_recovery});
  recovery_.reset();
}

/// Replies to the node's requests that this step has fulfilled.
inline void EpochBackend::report_recovery(Effects& effects) {
  if (fork_ && commit() > fork_->last) {
    effects.push_back(Reply{fork_->request, {}});
    fork_.reset();
  }
  if (!recovery_ || abstains() || !is_restored()) return;
  if (recovery_->has_left || (is_member() && durable_time() == epoch())) finish_recovery(effects);
}

/// Whether the entries contradict a log that this node keeps because it suspects a fork. The node
/// then abstains, so that the other members remove it instead of waiting for it.
inline bool EpochBackend::overwrites_fork(EntryIndex previous,
                                          const std::vector<LogEntry>& entries) {
  if (!fork_) return false;
  for (EntryIndex index = previous; const LogEntry& entry : entries) {
    ++index;
    const bool is_kept = index <= fork_->last && index > log().base() && log().reaches(index);
    if (is_kept && log().entry(index) != entry) fork_->is_evident = true;
  }
  return fork_->is_evident;
}

/// The same for a snapshot of a later epoch, which cannot be compared with the kept log.
inline bool EpochBackend::refuses_image(PrincipalId issuer, const ImagePart& part,
                                        Effects& effects) {
  if (!fork_ || fork_->last == 0 || part.time <= log().tip().time) return false;
  effects.push_back(Note{notes_.conflict, {issuer.value, part.index}});
  fork_->is_evident = true;
  return true;
}

}  // namespace parley::mastered

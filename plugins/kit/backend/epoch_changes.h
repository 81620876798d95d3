// SPDX-License-Identifier: Apache-2.0
//
// How an EpochBackend detects failures, and proposes and enters epochs. The leader counts the
// heartbeats that a node has not answered, and every other node watches the leader. Delay reports
// extend both timeouts.
#pragma once

#include <algorithm>
#include <utility>

#include "plugins/kit/backend/epoch_backend.h"

namespace parley::mastered {

/// The epochs from the last completed one on. Empty if the answer is malformed.
inline std::vector<Membership> epochs_of(ConfigurationAnswer answer, const Membership& first) {
  std::vector<Membership> all = std::move(answer.epochs);
  // The master does not list the deployment's epoch, which no node proposed.
  if (all.empty() || answer.completed == first.epoch) all.insert(all.begin(), first);
  for (LogicalTime next = answer.completed.value; const Membership& each : all) {
    const bool is_sound = next > 0 && next <= LogicalTimes{}.most && !each.members.empty() &&
                          (each.members & each.learners).empty();
    if (!is_sound || each.epoch.value != next++) return {};
  }
  return all;
}

/// Whether the node may begin to catch up, while `taken` members and joiners respond.
inline bool EpochBackend::has_vacancy_for(PrincipalId node, std::size_t taken) const {
  const Roster& roster = roster_.latest();
  // An interrupted removal may need this node, to keep the floor without the member that leaves.
  const bool is_needed =
      roster.wanted.contains(node) || (membership().members - roster.removed).size() < floor();
  const std::size_t leaving = is_needed ? (membership().members & roster.removed).size() : 0;
  return roster_.is_current(epoch()) && taken < roster.wanted.size() + leaving &&
         !roster.removed.contains(node) && !membership().learners.contains(node);
}

inline std::size_t EpochBackend::responding_members() const {
  return membership().members.size() - (replays_old_trace_ ? 0 : silent_members().size());
}

/// While writes go on, a joiner behind a long link never has all that is committed. It must be
/// close enough not to stall the members.
inline bool EpochBackend::is_caught_up(EntryIndex match, bool probing) const {
  return match >= commit() || (!probing && match >= log().base() &&
                               log().bytes_between(match, commit()) <= join_lag_bytes_max);
}

inline std::vector<PrincipalId> EpochBackend::members_without(const PrincipalSet& suspects) const {
  std::vector<PrincipalId> order = membership().order;
  std::erase_if(order, [&](PrincipalId member) { return suspects.contains(member); });
  return order;
}

inline void EpochBackend::ask_master(ConfigurationCall call, Effects& effects) {
  call.instance = options_.instance;
  effects.push_back(Note{notes_.asked_master, {static_cast<std::uint64_t>(call.kind)}});
  master_.ask(call, call_timeout(), effects);
}

/// Asks the master what is decided, unless a call is in flight.
inline void EpochBackend::look_for_epoch(Effects& effects) {
  if (!master_.busy()) ask_master({}, effects);
}

/// Two members that cannot reach each other, and may not remove each other, take the lead in turns.
/// Each turn lasts longer, so that a joiner can catch up and the master, which keeps a limited
/// number of epochs that are not completed, never runs out of them.
inline bool EpochBackend::defers_proposal() {
  const std::uint64_t open = epoch() - completed();
  const std::uint64_t growing = std::uint64_t{1} << std::min<std::uint64_t>(open / 10, 30);
  return ++deferrals_ < std::max(std::min<std::uint64_t>(open, 4), growing);
}

/// Asks the master for an epoch of these members, among whom suspects may remain. The proposal may
/// have to wait, so the caller repeats it for as long as it is called for.
inline void EpochBackend::propose(std::vector<PrincipalId> order, const PrincipalSet& suspects,
                                  Effects& effects) {
  PrincipalSet next;
  for (const PrincipalId member : order) next.insert(member);
  const bool knows_floor = roster_.is_current(epoch()) ||
                           (options_.members_min > 0 && next.size() >= options_.members_min);
  if (next == membership().members ? defers_proposal() : !knows_floor) return;
  kept_suspects_ = suspects & next;
  kept_in_ = kept_suspects_.empty() ? 0 : epoch() + 1;
  suspects.for_each([&](PrincipalId member) {
    effects.push_back(Note{notes_.suspected, {epoch(), member.value}});
  });
  effects.push_back(Note{notes_.proposed, {epoch(), order.size()}});
  ask_master({.kind = ConfigurationCallKind::Propose,
              .epoch = Epoch{epoch()},
              .order = std::move(order),
              .learners = membership().learners.members()},
             effects);
}

/// A member that stops leaves the epoch, as it would after `suspect_after`. A leader that keeps
/// running also keeps its place, because the order of the members is the operator's choice.
inline bool EpochBackend::awaits_transfer(const LeadershipTransfer& transfer) const {
  const PrincipalSet others = membership().members - PrincipalSet{self_};
  return transfer.is_stopping && is_member() && !recovery_ && !fork_ &&
         transfer.candidates.includes(others) && others.size() >= std::max<std::size_t>(floor(), 2);
}

inline void EpochBackend::on_transfer_request(const Submit& submit, Effects& effects) {
  const std::optional<LeadershipTransfer> transfer = decode<LeadershipTransfer>(submit.value);
  if (!transfer) return branches_.refuse(submit, 0, effects);
  effects.push_back(answer_to(submit.request, {}));
  if (!awaits_transfer(*transfer) || master_.busy()) return;
  is_stopping_ = true;
  // Until the epoch is completed, the other members may lack committed entries.
  if (completed() < epoch()) return look_for_epoch(effects);
  propose(members_without(PrincipalSet{self_}), {}, effects);
}

inline void EpochBackend::on_answered(const Answered& answered, Effects& effects) {
  if (roster_.take(answered)) return;
  auto [answer, result_kind] = master_.on_answered(answered);
  std::vector<Membership> decided;
  if (answer) decided = epochs_of(*std::move(answer), *first_);
  if (decided.empty()) return effects.push_back(Note{notes_.master_unavailable, {result_kind}});
  on_decided(decided, effects);
  if (recovery_) recover_with(decided, effects);
}

/// Call it when membership() has become a later epoch. The epoch is durable before any message of
/// this step leaves, or a restarted node could acknowledge entries of an earlier one.
inline void EpochBackend::enter_epoch(Effects& effects) {
  if (!bugs_.forgets_epoch) remember();
  suspecting_ = false;
  deferrals_ = 0;
  effects.push_back(
      Note{notes_.epoch_adopted, {epoch(), leader_id().value, membership().order.size()}});
  announce_members(effects);
  if (!abstains()) note_promise(effects);
  give_up_reads(effects);
  // Otherwise a node that goes on leading with its own log keeps its pushes.
  if (is_below_floor()) give_up_pushes(effects);
  // A floor of one does not depend on the roster, so the next timer is soon enough.
  if (options_.members_min != 1) roster_.refresh(epoch(), call_timeout(), effects);
}

/// Makes this node one that does not lead, and that knows nothing of the leader's log.
inline void EpochBackend::follow(Effects& effects) {
  give_up_reads(effects);
  give_up_pushes(effects);
  branches_.clear();
  stand_down(effects);
  verified_ = commit();  // Every later leader has what is committed.
  leader_heard_ = suspecting_ = false;
  watch(effects);
}

inline void EpochBackend::note_promise(Effects& effects) const {
  const Position tip = log().tip();
  effects.push_back(
      Note{&ado_notes::promise, {epoch(), leader_id().value, tip.time, tip.version, 0}});
}

inline void EpochBackend::announce_members(Effects& effects) const {
  effects.push_back(ChangeMembership{std::make_shared<const Membership>(membership())});
}

inline void EpochBackend::watch(Effects& effects) {
  watch_extension_.reset();
  effects.push_back(SetTimer{timer_watch, options_.suspect_after,
                             options_.suspect_after + options_.suspect_after / 2});
}

/// Restarts timer_watch after it has fired. Returns false if reported delays extend the period.
inline bool EpochBackend::watch_expires(Effects& effects) {
  const Duration allowance = leader_heard_ ? Duration{} : delays_.allowance_for(leader_id(), self_);
  if (watch_extension_.grant(timer_watch, allowance, options_.suspect_after, effects)) return false;
  watch(effects);
  return true;
}

/// Ends a period of timer_watch, and suspects a leader that has sent nothing in it.
inline void EpochBackend::check_leader(Effects& effects) {
  if (abstains() || leader_id() == self_) return look_for_epoch(effects);
  effects.push_back(message_to(leader_id(), Hello{epoch()}));
  // A node that is kept out for its slow disk must notice when the disk has recovered.
  if (!is_member() && delays_.lags(self_, leader_id())) replica_.probe_disk();
  if (!leader_heard_) return is_member() ? suspect(effects) : look_for_epoch(effects);
  // The leader has refuted any earlier suspicion. Without this, a late answer of the master would
  // remove a working leader if it came before the first heartbeat of the next period.
  if (!replays_old_trace_ && !suspects_leader()) suspecting_ = false;
  leader_heard_ = false;
}

inline void EpochBackend::on_delay(PrincipalId node, ByteView record, Effects& effects) {
  if (!delays_.take(node, record, effects)) return malformed(node, type_delay, effects);
  if (node == self_ || !is_member() || node != leader_id() || !delays_.lags(node, self_)) return;
  // This node's disk may be just as slow, and not have been used since.
  replica_.probe_disk();
  if (!delays_.is_outlier(node, self_)) return;
  if (!suspecting_) effects.push_back(Note{notes_.slow_disk, {epoch(), node.value}});
  suspect(effects);
}

/// A node that can send but not receive suspects healthy nodes, and its proposal could reach the
/// master. So it first asks the master a question: the answer shows that it can receive.
inline void EpochBackend::suspect(Effects& effects) {
  suspecting_ = true;
  look_for_epoch(effects);
}

inline bool EpochBackend::suspects_leader() const {
  return leader_id() != self_ && !abstains() &&
         (!leader_heard_ || delays_.is_outlier(leader_id(), self_));
}

/// Whether the leader suspects a node that has not answered this many heartbeats.
inline bool EpochBackend::is_overdue(PrincipalId node, std::uint32_t silent,
                                     bool is_newcomer) const {
  const std::uint32_t usual =
      options_.silent_heartbeats_max * (is_newcomer ? newcomer_patience : 1);
  return silent > usual && silent > usual + delays_.allowance_for(node, self_) / options_.heartbeat;
}

/// A suspect that only fills the floor stays suspected in the new epoch until it answers.
inline std::uint32_t EpochBackend::initial_silence(PrincipalId member) const {
  const bool is_kept = kept_suspects().contains(member);
  return is_kept ? options_.silent_heartbeats_max * newcomer_patience : 0;
}

}  // namespace parley::mastered

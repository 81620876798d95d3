// SPDX-License-Identifier: Apache-2.0
//
// From one epoch to the next: the configuration master, taking over.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

void Chain::propose_order(std::vector<PrincipalId> order, const PrincipalSet& suspects,
                          Effects& effects) {
  if (mutated(Mutation::ShufflesOrder)) std::ranges::reverse(order);
  propose(std::move(order), suspects, effects);
}

/// A removed member can never become the head again with the log that it has. Suspects therefore
/// leave only if as many others as the floor hold the state. Until then they move to the end of the
/// order, where they block commits but not the way of the log to the members that replace them.
void Chain::propose_without(const PrincipalSet& suspects, Effects& effects) {
  if (master_.busy()) return;
  if (replays_old_trace_) return propose_as_in_old_trace(suspects, effects);
  const PrincipalSet holders = known_holders() - suspects;
  if (!holders.contains(self_)) {
    return effects.push_back(Note{&own_notes_->no_successor, {epoch()}});
  }
  // Survivors keep their order if they can, so that in a chain the longest log goes first.
  std::vector<PrincipalId> order = members_without(suspects);
  const bool removes = holders.size() >= floor();
  if (!removes || !facts_.epoch.eligible.contains(order.front())) {
    std::erase(order, self_);
    order.insert(order.begin(), self_);
  }
  if (removes) return propose_order(std::move(order), suspects, effects);
  if (head_) add_ready_joiners(order);
  const bool can_commit = order.size() >= floor();
  for (const PrincipalId member : membership().order) {
    if (suspects.contains(member)) order.push_back(member);
  }
  if (!head_ || (can_commit && order != membership().order)) {
    return propose_order(std::move(order), suspects, effects);
  }
  effects.push_back(Note{&own_notes_->below_floor, {epoch(), floor()}});
  ask_log_ends(membership().members - suspects - holders, effects);
}

/// Release 0.2.0 proposed the survivors in their order, or nothing.
void Chain::propose_as_in_old_trace(const PrincipalSet& suspects, Effects& effects) {
  std::vector<PrincipalId> order = members_without(suspects);
  if (order.size() >= options_.members_min && facts_.epoch.eligible.contains(order.front())) {
    return propose(std::move(order), suspects, effects);
  }
  suspects.for_each([&](PrincipalId member) {
    effects.push_back(Note{&own_notes_->suspected, {epoch(), member.value}});
  });
  effects.push_back(Note{&own_notes_->no_successor, {epoch()}});
  look_for_epoch(effects);
}

void Chain::on_decided(const std::vector<Membership>& decided, Effects& effects) {
  const Membership& latest = decided.back();
  EpochFacts facts{latest, decided.front().epoch.value, latest.members};
  for (const Membership& each : decided) {
    facts.eligible = facts.eligible & each.members;
    if (latest.epoch.value >= epoch() && !each.members.contains(self_))
      absent_in_ = each.epoch.value;
  }
  if (latest.epoch.value > epoch()) {
    adopt(std::move(facts), effects);
  } else if (latest.epoch.value == epoch() && facts.completed > completed()) {
    facts_.epoch.completed = facts.completed;
    facts_.epoch.eligible = facts.eligible;
  }
  check_last_append(decided, effects);
  if (!head_ && leader_id() == self_ && holds_state()) lead(effects);
  // The answer shows that a restarted head could get a new epoch.
  if (head_ && options_.early_send) begin_early();
  act_on_suspicion(effects);
}

/// Enters a later epoch. If its head may lack committed entries, that node stays passive, and a
/// member that holds the state suspects and replaces it.
void Chain::adopt(EpochFacts facts, Effects& effects) {
  await_writes(effects);
  facts_.epoch = std::move(facts);
  facts_.epoch.early = options_.early_send && leader_id() == self_;
  log_ends_.clear();
  paths_ = {};
  enter_epoch(effects);
  const bool heads = leader_id() == self_;
  if (heads && (holds_state() || mutated(Mutation::ShufflesOrder))) return lead(effects);
  follow(effects);
  if (heads || abstains()) return;
  effects.push_back(message_to(leader_id(), Hello{epoch()}));
  begin_feeds();
  replicate(effects);
}

void Chain::lead(Effects& effects) {
  effects.push_back(CancelTimer{timer_watch});
  verified_ = log().last();
  take_over(effects);
  begin_feeds();
  serve_all(effects);
  begin_round(effects);
  advance(0, effects);
}

void Chain::stand_down(Effects& effects) {
  if (head_) effects.push_back(CancelTimer{timer_heartbeat});
  head_.reset();
  feeds_.clear();
}

/// Effect: this node owns its epoch. Its own vote is enough: it was a member of
/// every epoch in which something may have been committed that is not in its log.
void Chain::take_over(Effects& effects) {
  const Position base = log().tip();
  Bytes voters;
  Writer{voters}.principals(PrincipalSet{self_});
  effects.push_back(
      Note{&ado_notes::elected, {epoch(), base.time, base.version, 0}, SharedBytes{voters}});
  head_ = Head{{.first = log().last() + 1}};
  effects.push_back(Note{&own_notes_->took_over, {epoch(), head_->first}});
  if (!mutated(Mutation::NoBarrier)) append_own(EntryKind::Barrier, {{}}, effects);
  effects.push_back(SetTimer{timer_heartbeat, options_.heartbeat, options_.heartbeat});
}

void Chain::on_hello(PrincipalId issuer, Hello message, Effects& effects) {
  if (message.epoch != epoch()) return static_cast<void>(current(issuer, message.epoch, effects));
  if (!head_) return;
  const auto member = head_->members.find(issuer);
  if (member != head_->members.end()) {
    member->second.silent = 0;
    return;
  }
  const auto joiner = head_->joiners.find(issuer);
  if (joiner != head_->joiners.end()) {
    joiner->second.silent = 0;
    return;
  }
  if (!has_vacancy_for(issuer, responding_members() + head_->joiners.size())) return;
  effects.push_back(Note{&own_notes_->joiner, {issuer.value}});
  head_->joiners.emplace(issuer, Listener{});
  Feed& feed = feeds_.insert_or_assign(issuer, Feed{.next = verified_ + 1}).first->second;
  serve(issuer, feed, effects);
}

}  // namespace parley::chain

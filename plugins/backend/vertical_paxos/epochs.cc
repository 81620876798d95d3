// SPDX-License-Identifier: Apache-2.0
//
// From one epoch to the next: the configuration master, obedience.
#include <algorithm>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

/// Who is a member in that epoch or a later one.
PrincipalSet VerticalPaxos::members_since(Time since) const {
  PrincipalSet members;
  for (const Membership& each : history_.epochs) {
    if (each.epoch.value >= since) members |= each.members;
  }
  return members;
}

/// Whether these hold a read quorum of each of the first so many epochs since the
/// last completed one.
bool VerticalPaxos::reads_all(const PrincipalSet& present, std::size_t epochs_count) const {
  const bool last_only = mutated(Mutation::ConsultsLastEpochOnly) && epochs_count > 0;
  for (std::size_t i = last_only ? epochs_count - 1 : 0; i < epochs_count; ++i) {
    const PrincipalSet& members = history_.epochs[i].members;
    const std::size_t needed =
        read_size(write_quorum_, members.size()) - (mutated(Mutation::SmallerReadQuorum) ? 1 : 0);
    if ((present & members).size() < needed) return false;
  }
  return true;
}

/// Whether the other nodes include a read quorum of all epochs so far.
bool VerticalPaxos::can_begin_without(const PrincipalSet& suspects) const {
  return reads_all(members_since(completed()) - suspects, history_.epochs.size());
}

/// Proposes an epoch of these members, unless it could not begin.
void VerticalPaxos::propose_if_viable(const PrincipalSet& suspects, std::vector<PrincipalId> order,
                                      Effects& effects) {
  if (master_.busy()) return;
  const bool was_too_small = replays_old_trace_ && order.size() < options_.members_min;
  if (can_begin_without(suspects) && !was_too_small)
    return propose(std::move(order), suspects, effects);
  effects.push_back(Note{&notes::no_read_quorum, {epoch()}});
  look_for_epoch(effects);
}

void VerticalPaxos::on_decided(const std::vector<Membership>& decided, Effects& effects) {
  learn({decided}, effects);
  begin_early();
  act_on_suspicion(effects);
}

/// Effect: a later epoch is obeyed; of the same one it may be news that an earlier
/// one is completed, so that fewer need be asked.
void VerticalPaxos::learn(History history, Effects& effects) {
  if (history.latest().epoch.value < epoch()) return;
  std::erase_if(history.epochs,
                [&](const Membership& each) { return each.epoch.value < history_.completed(); });
  if (history.latest().epoch.value > epoch()) return adopt(std::move(history), effects);
  if (history.completed() == history_.completed()) return;
  history_ = std::move(history);
  try_to_lead(effects);
}

/// Effect: nothing of an earlier epoch is obeyed any more, which is durable with
/// this step, and the new leader is promised it.
void VerticalPaxos::adopt(History history, Effects& effects) {
  await_writes(effects);
  history_ = std::move(history);
  early_ = false;
  enter_epoch(effects);
  if (leader_id() == self_ && !abstains()) {
    branches_.clear();
    effects.push_back(CancelTimer{timer_watch});
    return begin_gathering(effects);
  }
  follow(effects);
  if (!abstains()) send_promise(effects);
}

void VerticalPaxos::stand_down(Effects& effects) {
  effects.push_back(CancelTimer{timer_heartbeat});
  role_ = Follower{};
}

void VerticalPaxos::send_promise(Effects& effects) const {
  const Promise promise{epoch(), log().tip()};
  effects.push_back(
      loss() == Loss::None
          ? message_to(leader_id(), promise)
          : message_to(leader_id(), PromiseAfterLoss{promise, loss() == Loss::LastAppend}));
}

void VerticalPaxos::on_epochs(PrincipalId issuer, Epochs message, Effects& effects) {
  const Time said = message.history.latest().epoch.value;
  if (said < epoch()) {
    effects.push_back(Note{&notes::fenced, {issuer.value, said}});
    effects.push_back(message_to(issuer, Epochs{history_}));
    return;
  }
  const bool news = said > epoch();
  learn(std::move(message.history), effects);
  if (!follows() || issuer != leader_id()) return;
  leader_heard_ = true;
  if (!news) send_promise(effects);
}

void VerticalPaxos::on_hello(PrincipalId issuer, Hello message, Effects& effects) {
  if (message.epoch != epoch()) return static_cast<void>(current(issuer, message.epoch, effects));
  if (auto* gathering = std::get_if<Gathering>(&role_);
      gathering != nullptr && !gathering->source) {
    gathering->stalled = 0;
  }
  Leader* leader = leadership();
  if (leader == nullptr) return;
  const auto peer = leader->peers.find(issuer);
  if (peer != leader->peers.end()) {
    peer->second.silent = 0;
    return;
  }
  if (!has_vacancy_for(issuer, responding_members() + joiners().size())) return;
  effects.push_back(Note{&notes::joiner, {issuer.value}});
  Peer& joiner = leader->peers.emplace(issuer, Peer{.next = log().last() + 1}).first->second;
  heartbeat(issuer, joiner, effects);
}

}  // namespace parley::vertical_paxos

// SPDX-License-Identifier: Apache-2.0
//
// Membership changes. A new configuration takes effect when it is appended, and only a quorum of
// its members can commit or undo it. The leader therefore appends a change only after such a quorum
// has answered a heartbeat that began after the request arrived. Earlier answers do not count,
// because their senders may have failed since.
#include <algorithm>

#include "core/api/reconfigure.h"
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

/// The rules of a reconfiguration are numbered: 0 for its epoch, 1 to 3 for R1+, R2 and R3 (Adore,
/// 2022), and 4 for the live quorum, which protects availability only.
constexpr int rule_none = -1;
constexpr std::uint64_t rule_quorum = 4;

}  // namespace

/// The first rule that the next members would break.
int MultiPaxos::broken_rule(const Membership& next) const {
  const Leader& role = std::get<Leader>(role_);
  const Membership& now = membership();
  if (next.epoch <= now.epoch) return 0;
  // R1+: one member more or less, so that majorities of both intersect.
  const std::size_t changed =
      (next.members - now.members).size() + (now.members - next.members).size();
  if (changed > 1 && !mutated(Mutation::SkipsRule1)) return 1;
  // R2: the latest change is committed. It may be the very end of the log.
  const bool looks =
      !mutated(Mutation::StrictRule2) || replica_.members().back().index < log().last();
  if (replica_.members().back().index > commit() && looks && !mutated(Mutation::SkipsRule2))
    return 2;
  // R3: something of this ballot is committed, so that no earlier leader's change can be.
  if (commit() < role.first && !mutated(Mutation::SkipsRule3)) return 3;
  return rule_none;
}

/// Answers the request and returns true if the change breaks a rule.
bool MultiPaxos::refuses(const Change& change, Effects& effects) const {
  const int rule = broken_rule(change.next);
  if (rule == rule_none) return false;
  effects.push_back(Note{&notes::reconfiguration_refused,
                         {static_cast<std::uint64_t>(rule), change.next.epoch.value}});
  reply(change.request, {.kind = OutcomeKind::Stale}, effects);
  return true;
}

bool MultiPaxos::has_live_quorum(const Change& change) const {
  const Leader& role = std::get<Leader>(role_);
  // Waiting would let the first entry of this ballot commit, and hide the seeded bug.
  if (mutated(Mutation::SkipsRule3) && commit() < role.first) return true;
  std::size_t live = change.next.members.contains(self_) ? 1 : 0;
  for (const auto& [id, peer] : role.peers) {
    if (change.next.members.contains(id) && peer.round > change.round) ++live;
  }
  return live >= commit_quorum(change.next.members.size());
}

void MultiPaxos::on_reconfigure(const Submit& submit, Effects& effects) {
  const std::optional<Membership> next = decode_reconfiguration(submit.value);
  if (!next) return branches_.refuse(submit, 0, effects);
  Leader* role = std::get_if<Leader>(&role_);
  if (role == nullptr) {
    Outcome outcome{.kind = OutcomeKind::Preempted};
    if (leader_) outcome.owner = owner_of(*leader_);
    effects.push_back(Note{&notes::preempted, {outcome.owner.value_or(self_).value}});
    return reply(submit.request, outcome, effects);
  }
  const Change change{{submit.request}, *next, role->round};
  if (refuses(change, effects)) return;
  // A joining member receives heartbeats from now on, because the quorum may depend on it.
  (next->members - membership().members).for_each([&](PrincipalId joining) { inform(joining); });
  role->changes.push_back(change);
  expect_calls(effects);
}

/// Appends the waiting changes whose quorum has answered.
void MultiPaxos::admit_changes(Effects& effects) {
  Leader* role = std::get_if<Leader>(&role_);
  if (role == nullptr || role->changes.empty()) return;
  for (Change& change : std::exchange(role->changes, {})) {
    // Another change may have been appended while this one waited.
    if (refuses(change, effects)) continue;
    if (has_live_quorum(change)) {
      append_change(change, effects);
    } else {
      role->changes.push_back(std::move(change));
    }
  }
}

void MultiPaxos::append_change(const Change& change, Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  // A leader that removed itself and crashed before the others had the entry could not lead again,
  // and its longer log would keep the others from being elected. Its successor makes the change.
  if (!change.next.members.contains(self_)) {
    role.leaving = options_.silent_heartbeats_max;
    const PrincipalId successor = change.next.members.members().front();
    effects.push_back(Note{&notes::preempted, {successor.value}});
    return reply(change.request, {.kind = OutcomeKind::Preempted, .owner = successor}, effects);
  }
  const Index last =
      append_own(EntryKind::Members, {SharedBytes{encode_reconfiguration(change.next)}}, effects);
  announce_members(effects);
  // A removed member stays a peer until it has learned of its removal.
  peers().for_each([&](PrincipalId to) { role.peers.try_emplace(to, Peer{.next = last}); });
  role.pushes.push_back({{change.request}, last});
  advance_commit(effects);
}

/// Refuses the changes that have waited for a whole period of the call timer.
void MultiPaxos::expire_changes(Effects& effects) {
  std::erase_if(std::get<Leader>(role_).changes, [&](Change& change) {
    if (!std::exchange(change.aged, true)) return false;
    effects.push_back(
        Note{&notes::reconfiguration_refused, {rule_quorum, change.next.epoch.value}});
    reply(change.request, {.kind = OutcomeKind::NoQuorum}, effects);
    return true;
  });
}

}  // namespace parley::multi_paxos

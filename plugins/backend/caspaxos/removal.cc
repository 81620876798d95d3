// SPDX-License-Identifier: Apache-2.0
//
// Periodic work, most of which is the removal of registers (CASPaxos, section 3.1). The clocks only
// decide when it happens.
//
// A member removes a register without a value by itself, because a floor keeps its promise. A
// tombstone is a committed value without data. It is removed only after every member has reported
// that it holds the tombstone and is not proposing on it, so no earlier value is left to return.
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

constexpr std::uint64_t gossip_period_ms = 500;
constexpr std::uint64_t review_period_ms = 1'000;
constexpr std::uint64_t idle_min_ms = 2'000;
/// The other members leave a register to its last proposer for this long.
constexpr std::uint64_t takeover_ms = 5'000;
constexpr std::uint64_t removal_time_max_ms = 2'000;
constexpr std::uint64_t open_branch_max_ms = 600'000;
/// A review costs the bytes that it reads, and at least register_charge.
constexpr std::uint64_t review_bytes_per_ms = 32'768;
constexpr std::uint64_t review_bytes_max = std::uint64_t{4} << 20;

}  // namespace

void CasPaxos::on_upkeep(const Submit& submit, Effects& effects) {
  effects.emplace_back(Reply{submit.request, {}});
  const std::optional<Upkeep> given = decode<Upkeep>(submit.value);
  if (!given) return effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  const Upkeep before = std::exchange(upkeep_, *given);
  if (!upkeep_.is_upgraded) return;
  const std::uint64_t now = upkeep_.steady_ms;
  if (!before.is_upgraded) {
    era_began_ms_ = now;
    for (Entry& at : registers_) {
      at.second.used_ms = now;
      schedule_review(at);
    }
    for (auto& [partition, proposer] : proposers_) proposer.opened_ms = now;
  }
  if (recovery_) return;
  recent_ = std::max(recent_, highest_);
  if (now >= next_gossip_ms_) {
    next_gossip_ms_ = now + gossip_period_ms;
    PrincipalSet recipients = peers();
    // All members that this node knows of may have been replaced.
    const std::vector<PrincipalId> hosts = upkeep_.hosts.members();
    if (view_.era > 0 && !hosts.empty())
      recipients.insert(hosts[now / gossip_period_ms % hosts.size()]);
    gossip(recipients, effects);
    keep_branches_open(effects);
    if (rank_ && now - era_began_ms_ >= *rank_ * takeover_ms) rewrite_registers(effects);
  }
  if (removal_ && now - removal_->began_ms > removal_time_max_ms) removal_.reset();
  review_registers(now - before.steady_ms, effects);
}

/// A peer that removed the promise for a slow caller's branch would refuse its push.
void CasPaxos::keep_branches_open(Effects& effects) {
  for (auto next = proposers_.begin(); next != proposers_.end();) {
    auto& [partition, proposer] = *next++;
    if (!std::holds_alternative<Open>(proposer.role) &&
        !std::holds_alternative<Invoked>(proposer.role))
      continue;
    Entry& at = entry(partition);
    if (upkeep_.steady_ms - proposer.opened_ms > open_branch_max_ms) {
      end_role(at, proposer, effects);
    } else if (!at.second.accepted) {
      send_to_each(peers(), Confirm{partition, at.second.promised, 0}, effects);
    }
  }
}

void CasPaxos::schedule_review(Entry& at) {
  if (!upkeep_.is_upgraded || at.second.review_ms > 0) return;
  at.second.review_ms = upkeep_.steady_ms + review_period_ms;
  reviews_.emplace_back(at.second.review_ms, at.first);
}

bool CasPaxos::is_idle(const Entry& at, std::uint64_t for_ms) const {
  return upkeep_.steady_ms >= at.second.used_ms + for_ms && !proposers_.contains(at.first);
}

void CasPaxos::review_registers(std::uint64_t elapsed_ms, Effects& effects) {
  while (!expiries_.empty() && expiries_.begin()->first <= upkeep_.agreed_ms) {
    schedule_review(*registers_.find(expiries_.extract(expiries_.begin()).value().second));
  }
  const std::uint64_t budget = std::min(elapsed_ms * review_bytes_per_ms, review_bytes_max);
  Retire retire{.era = view_.era};
  for (std::uint64_t spent = 0; spent < budget && !reviews_.empty(); reviews_.pop_front()) {
    const auto& [due_ms, partition] = reviews_.front();
    if (due_ms > upkeep_.steady_ms) break;
    spent += register_charge + partition.size();
    const auto at = registers_.find(partition);
    if (at == registers_.end() || at->second.review_ms != due_ms) continue;
    at->second.review_ms = 0;
    spent += review(at, retire, effects);
  }
  if (retire.tombstones.empty()) return;
  retire.id = new_branch(effects);
  store_residue(retire.residue, effects);
  send_to_each(peers(), retire, effects);
  removal_ = Removal{
      {retire.id, view_.era, retire.tombstones}, view_.membership->members, upkeep_.steady_ms};
  on_retired(self_, {retire.id, view_.era, std::move(retire.tombstones)}, effects);
}

/// Takes the next step towards the register's removal. Returns the bytes of work that this took.
std::size_t CasPaxos::review(Registers::iterator at, Retire& retire, Effects& effects) {
  auto& [partition, reg] = *at;
  if (!is_idle(*at, idle_min_ms)) return schedule_review(*at), 0;
  if (!reg.accepted) {
    effects.emplace_back(Note{&notes::promise_dropped, {tree_of(partition)}});
    return erase_register(at, effects), 0;
  }
  if (!rank_ || rules_ == nullptr || partition == view_partition) return 0;
  const Vote vote = *reg.accepted;
  const std::size_t read = reg.vacant_from_ms ? 0 : vote.value.size();
  if (read > 0) reg.vacant_from_ms = rules_->vacancy_of(partition, state_in(vote.value)).from_ms;
  const std::uint64_t vacant_from = *reg.vacant_from_ms;
  if (vacant_from > upkeep_.agreed_ms) {
    if (vacant_from != UINT64_MAX) expiries_.emplace(vacant_from, partition);
    return read;
  }
  schedule_review(*at);
  const bool is_overdue = is_idle(*at, takeover_ms) &&
                          (vacant_from == 0 || upkeep_.agreed_ms - vacant_from >= takeover_ms);
  if (!owns(self_, vote.ballot) && !is_overdue) return read;
  if (vacant_from == 0 && reg.committed == vote.ballot) {
    if (removal_) return read;
    retire.tombstones.emplace(partition, vote.ballot);
    retire.residue.merge(rules_->vacancy_of(partition, state_in(vote.value)).residue);
  } else if (chores_.size() < chores_max) {
    if (vacant_from > 0) effects.emplace_back(Note{&notes::expired, {tree_of(partition)}});
    begin_chore({vacant_from > 0 ? Chore::Kind::Expire : Chore::Kind::Rewrite, partition}, effects);
  }
  return vote.value.size();
}

void CasPaxos::store_residue(const Residue& residue, Effects& effects) {
  floors_.residue.merge(residue);
  persist(floors_, effects);
}

void CasPaxos::on_retire(PrincipalId issuer, const Retire& retire, Effects& effects) {
  if (!shares_era(issuer, retire.era, effects) || !votes()) return;
  // Without the residue, this member could apply a call of a removed register again. The record
  // also keeps the tombstones out of the last append, whose loss would bring back earlier votes.
  store_residue(retire.residue, effects);
  Retired answer{retire.id, retire.era};
  for (const auto& [partition, ballot] : retire.tombstones) {
    const auto at = registers_.find(partition);
    if (at == registers_.end() || position_of(at->second.accepted).time != ballot) continue;
    if (is_idle(*at, idle_min_ms / 2)) answer.tombstones.emplace(partition, ballot);
  }
  send_to_each({issuer}, answer, effects);
}

void CasPaxos::on_retired(PrincipalId issuer, const Retired& retired, Effects& effects) {
  if (!removal_ || removal_->agreed.id != retired.id || !removal_->awaited.contains(issuer)) {
    return effects.push_back(Note{&notes::late, {issuer.value, Retired::type.value}});
  }
  removal_->awaited.erase(issuer);
  std::erase_if(removal_->agreed.tombstones, [&](const auto& each) {
    if (retired.tombstones.contains(each.first)) return false;
    // The issuer has missed the tombstone, or this member has missed its removal.
    if (chores_.size() < chores_max) begin_chore({Chore::Kind::Rewrite, each.first}, effects);
    return true;
  });
  const std::size_t spared =
      mutated(Mutation::RemovesAtMajority) ? members() - majority(members()) : 0;
  if (removal_->awaited.size() > spared) return;
  const Remove remove = std::move(removal_->agreed);
  removal_.reset();
  send_to_each(peers(), remove, effects);
  on_remove(self_, remove, effects);
}

void CasPaxos::on_remove(PrincipalId issuer, const Remove& remove, Effects& effects) {
  if (!shares_era(issuer, remove.era, effects) || !votes()) return;
  RemovalRecord record;
  for (const auto& [partition, ballot] : remove.tombstones) {
    const auto at = registers_.find(partition);
    if (at == registers_.end() || position_of(at->second.accepted).time != ballot ||
        proposers_.contains(partition)) {
      continue;
    }
    // erase_register reports the last position, also if this incarnation has not decided it.
    at->second.decided = std::max(at->second.decided, Reader{at->second.accepted->value}.varint());
    effects.emplace_back(Note{&ado_notes::removed, {ballot, 1, tree_of(partition)}});
    record.tombstones.emplace(partition, ballot);
  }
  if (record.tombstones.empty()) return;
  erase_tombstones(record.tombstones, effects);
  persist(record, effects);
}

void CasPaxos::erase_tombstones(const Ballots& tombstones, Effects& effects) {
  for (const auto& [partition, ballot] : tombstones) {
    floors_.removed = std::max(floors_.removed, ballot);
    if (const auto at = registers_.find(partition); at != registers_.end())
      erase_register(at, effects);
  }
}

}  // namespace parley::caspaxos

// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/removal.h"

#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

constexpr std::uint64_t idle_min_ms = 2'000;
/// The other members leave a register to its last proposer for this long.
constexpr std::uint64_t takeover_ms = 5'000;
constexpr std::uint64_t removal_time_max_ms = 2'000;
/// A review costs the bytes that it reads, and at least register_charge.
constexpr std::uint64_t review_bytes_per_ms = 32'768;
constexpr std::uint64_t review_bytes_max = std::uint64_t{4} << 20;

}  // namespace

bool Removal::is_idle(const Entry& at, std::uint64_t for_ms) const {
  return member_->upkeep().steady_ms >= at.second.used_ms + for_ms &&
         !member_->is_proposing(at.first);
}

void Removal::review_registers(std::uint64_t elapsed_ms, Effects& effects) {
  const Upkeep& now = member_->upkeep();
  if (round_ && now.steady_ms - round_->began_ms > removal_time_max_ms) abort();
  Registers& registers = member_->reviewed_registers();
  member_->reviews().schedule_expired(registers, now);
  const std::uint64_t budget = std::min(elapsed_ms * review_bytes_per_ms, review_bytes_max);
  Retire retire{.era = member_->view().era};
  for (std::uint64_t spent = 0; spent < budget;) {
    const std::optional<ReviewQueue::Review> due = member_->reviews().take_due(now);
    if (!due) break;
    const auto& [due_ms, partition] = *due;
    spent += register_charge + partition.size();
    const auto at = registers.find(partition);
    if (at == registers.end() || at->second.review_ms != due_ms) continue;
    at->second.review_ms = 0;
    spent += review(at, retire, effects);
  }
  if (retire.tombstones.empty()) return;
  retire.id = member_->new_branch(effects);
  member_->store_residue(retire.residue, effects);
  send_to_each(member_->peers(), retire, effects);
  round_ = Round{{retire.id, member_->view().era, retire.tombstones},
                 member_->view().membership->members,
                 now.steady_ms};
  on_retired(member_->self(), {retire.id, member_->view().era, std::move(retire.tombstones)},
             effects);
}

/// Takes the next step towards the register's removal. Returns the bytes of work that this took.
std::size_t Removal::review(Registers::iterator at, Retire& retire, Effects& effects) {
  auto& [partition, reg] = *at;
  if (!is_idle(*at, idle_min_ms)) return review_again(*at), 0;
  if (!reg.accepted) {
    effects.emplace_back(Note{&notes::promise_dropped, {tree_of(partition)}});
    return member_->erase_register(at, effects), 0;
  }
  if (!member_->rank() || member_->rules() == nullptr || partition == view_partition) return 0;
  const Vote vote = *reg.accepted;
  const std::size_t read = reg.vacant_from_ms ? 0 : vote.value.size();
  if (read > 0)
    reg.vacant_from_ms = member_->rules()->vacancy_of(partition, state_in(vote.value)).from_ms;
  const std::uint64_t vacant_from = *reg.vacant_from_ms;
  if (vacant_from > member_->upkeep().agreed_ms) {
    if (vacant_from != UINT64_MAX) member_->reviews().await_expiry(*at);
    return read;
  }
  review_again(*at);
  const bool is_overdue =
      is_idle(*at, takeover_ms) &&
      (vacant_from == 0 || member_->upkeep().agreed_ms - vacant_from >= takeover_ms);
  if (!member_->owns(member_->self(), vote.ballot) && !is_overdue) return read;
  if (vacant_from == 0 && reg.committed == vote.ballot) {
    if (round_) return read;
    retire.tombstones.emplace(partition, vote.ballot);
    retire.residue.merge(member_->rules()->vacancy_of(partition, state_in(vote.value)).residue);
  } else if (chores_->has_room()) {
    if (vacant_from > 0) effects.emplace_back(Note{&notes::expired, {tree_of(partition)}});
    chores_->begin({vacant_from > 0 ? Chore::Kind::Expire : Chore::Kind::Rewrite, partition},
                   effects);
  }
  return vote.value.size();
}

void Removal::on_retire(PrincipalId issuer, const Retire& retire, Effects& effects) {
  if (!member_->shares_era(issuer, retire.era, effects) || !member_->votes()) return;
  // Without the residue, this member could apply a call of a removed register again. The record
  // also keeps the tombstones out of the last append, whose loss would bring back earlier votes.
  member_->store_residue(retire.residue, effects);
  Retired answer{retire.id, retire.era};
  for (const auto& [partition, ballot] : retire.tombstones) {
    const auto at = member_->registers().find(partition);
    if (at == member_->registers().end() || position_of(at->second.accepted).time != ballot)
      continue;
    if (is_idle(*at, idle_min_ms / 2)) answer.tombstones.emplace(partition, ballot);
  }
  send_to_each({issuer}, answer, effects);
}

void Removal::on_retired(PrincipalId issuer, const Retired& retired, Effects& effects) {
  if (!round_ || round_->agreed.id != retired.id || !round_->awaited.contains(issuer)) {
    return effects.push_back(Note{&notes::late, {issuer.value, Retired::type.value}});
  }
  round_->awaited.erase(issuer);
  std::erase_if(round_->agreed.tombstones, [&](const auto& each) {
    if (retired.tombstones.contains(each.first)) return false;
    // The issuer has missed the tombstone, or this member has missed its removal.
    if (chores_->has_room()) chores_->begin({Chore::Kind::Rewrite, each.first}, effects);
    return true;
  });
  const std::size_t spared =
      mutated(Mutation::RemovesAtMajority) ? member_->members() - majority(member_->members()) : 0;
  if (round_->awaited.size() > spared) return;
  const Remove remove = std::move(round_->agreed);
  round_.reset();
  send_to_each(member_->peers(), remove, effects);
  on_remove(member_->self(), remove, effects);
}

void Removal::on_remove(PrincipalId issuer, const Remove& remove, Effects& effects) {
  if (!member_->shares_era(issuer, remove.era, effects) || !member_->votes()) return;
  member_->remove_tombstones(remove.tombstones, effects);
}

void Removal::encode(StateWriter& out) const {
  out.flag(round_.has_value());
  if (!round_) return;
  out.bytes(parley::encode(round_->agreed));
  out.principals(round_->awaited);
  out.varint(round_->began_ms);
}

}  // namespace parley::caspaxos

// SPDX-License-Identifier: Apache-2.0
//
// The state as bytes, for comparison.
#include "core/base/overloaded.h"
#include "plugins/backend/caspaxos/caspaxos.h"

namespace parley::caspaxos {
namespace {

void write_proposal(StateWriter& out, const std::optional<SharedBytes>& proposal) {
  out.u8(proposal ? 1 : 0);
  if (proposal) out.bytes(*proposal);
}

void write_numbers(StateWriter& out, std::initializer_list<std::uint64_t> numbers) {
  for (const std::uint64_t number : numbers) out.varint(number);
}

}  // namespace

void CasPaxos::encode(StateWriter& out) const {
  out.varint(last_index_.value);
  out.varint(log_bytes_);
  out.varint(next_branch_);
  out.varint(branch_limit_);
  out.varint(registers_.size());
  for (const auto& [partition, reg] : registers_) {
    out.text(partition);
    as_vote_or_none.write(out, reg.accepted);
    for (const std::uint64_t number : {reg.promised, reg.seen, reg.committed, reg.decided}) {
      out.varint(number);
    }
    out.principals(reg.holders);
    out.u8(reg.announced ? 1 : 0);
    out.u8(static_cast<std::uint8_t>(reg.origin));
  }
  out.varint(proposers_.size());
  for (const auto& [partition, proposer] : proposers_) {
    out.text(partition);
    encode_proposer(out, proposer);
  }
  // Until then, all else has its initial value or follows from the registers.
  const bool has_more =
      upkeep_.steady_ms > 0 || floors_ != Floors{} || tasks_timer_runs_ || chores_begun_ > 0;
  out.flag(has_more);
  if (!has_more) return;
  encode_upkeep(out);
  encode_tasks(out);
}

void CasPaxos::encode_upkeep(StateWriter& out) const {
  out.bytes(parley::encode(view_));
  out.bytes(parley::encode(floors_));
  out.bytes(parley::encode(upkeep_));
  write_numbers(out, {highest_, recent_, next_gossip_ms_, next_catch_up_ms_, reviews_.size()});
  for (const auto& [due_ms, partition] : reviews_) write_numbers(out, {due_ms, tree_of(partition)});
  for (const auto& [partition, reg] : registers_)
    write_numbers(out, {reg.used_ms, reg.vacant_from_ms.has_value()});
  for (const auto& [partition, proposer] : proposers_) out.varint(proposer.opened_ms);
  batcher_.encode(out);
}

void CasPaxos::encode_tasks(StateWriter& out) const {
  write_numbers(out,
                {tasks_timer_runs_, era_began_ms_, chores_begun_, chores_.size(), sweeps_.size(),
                 change_.has_value(), recovery_.has_value(), removal_.has_value()});
  for (const auto& [request, chore] : chores_) {
    write_numbers(out, {request.value, static_cast<std::uint64_t>(chore.kind), chore.sweep});
  }
  for (const auto& [id, sweep] : sweeps_) {
    write_numbers(
        out, {static_cast<std::uint64_t>(sweep.purpose), sweep.request.value_or(RequestId{}).value,
              sweep.age, sweep.is_listed, sweep.answers.size(), sweep.to_retry.size()});
    out.bytes(parley::encode(sweep.list));
    out.bytes(parley::encode(sweep.page));
    out.principals(sweep.asked);
    for (const auto& [member, listing] : sweep.answers) {
      out.principal(member);
      out.bytes(parley::encode(listing));
    }
    for (const Partition& partition : sweep.to_retry) out.text(partition);
  }
  if (change_) {
    write_numbers(
        out, {change_->request.value, static_cast<std::uint64_t>(change_->stage), change_->age});
    out.bytes(parley::encode(change_->next));
  }
  if (recovery_) {
    write_numbers(out, {recovery_->request.value, recovery_->others.size()});
    for (const auto& [member, episode] : recovery_->others)
      write_numbers(out, {member.value, episode});
    out.bytes(parley::encode(recovery_->loss));
    out.principals(recovery_->hinted);
    out.varint(recovery_->pings.size());
    for (const auto& [member, count] : recovery_->pings) write_numbers(out, {member.value, count});
  }
  if (removal_) {
    out.bytes(parley::encode(removal_->agreed));
    out.principals(removal_->awaited);
    out.varint(removal_->began_ms);
  }
}

void CasPaxos::encode_proposer(StateWriter& out, const Proposer& proposer) {
  out.varint(proposer.timer.value);
  out.u8(proposer.timed ? 1 : 0);
  out.varint(proposer.waiting.size());
  for (const Caller& caller : proposer.waiting) {
    out.varint(caller.request.value);
    out.u8(caller.with_state ? 1 : 0);
  }
  out.u8(static_cast<std::uint8_t>(proposer.role.index()));
  std::visit(
      overloaded{
          [](const std::monostate&) {},
          [&](const Preparing& role) {
            out.varint(role.ballot);
            out.varint(role.branch);
            out.varint(role.caller.request.value);
            out.u8(role.caller.with_state ? 1 : 0);
            encode_voters_heard(out, role);
            as_vote_or_none.write(out, role.base);
          },
          [&](const Open& role) {
            out.varint(role.ballot);
            out.varint(role.branch);
            out.u8(static_cast<std::uint8_t>((role.with_state ? 1 : 0) | (role.committed ? 2 : 0)));
            as_vote_or_none.write(out, role.base);
          },
          [&](const Invoked& role) {
            out.varint(role.ballot);
            out.varint(role.branch);
            out.u8(role.with_state ? 1 : 0);
            out.varint(role.committed);
            write_proposal(out, role.proposal);
            out.bytes(role.result);
          },
          [&](const Accepting& role) {
            out.varint(role.ballot);
            out.varint(role.branch);
            out.varint(role.next);
            out.u8(role.request ? 1 : 0);
            if (role.request) out.varint(role.request->value);
            write_proposal(out, role.proposal);
            out.bytes(role.result);
            out.principals(role.voters);
            out.principals(role.refusers);
          },
      },
      proposer.role);
}

/// In an order that a renaming of the voters does not depend on.
void CasPaxos::encode_voters_heard(StateWriter& out, const Preparing& role) {
  std::map<PrincipalId, Heard> renamed;
  for (const auto& [voter, heard] : role.voters) renamed.emplace(out.renamed(voter), heard);
  out.varint(renamed.size());
  for (const auto& [voter, heard] : renamed) {
    out.varint(voter.value);
    out.varint(heard.accepted);
    out.u8(heard.decided ? 1 : 0);
    out.flag(heard.is_copy);
  }
}

}  // namespace parley::caspaxos

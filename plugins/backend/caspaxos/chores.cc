// SPDX-License-Identifier: Apache-2.0
//
// The rounds that a member runs for itself. A chore queues for its register like any caller, and
// `step` hands it the replies.
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {

void CasPaxos::on_expect_partitions(const Submit& submit, Effects& effects) {
  effects.emplace_back(Reply{submit.request, {}});
  if (!votes() || !options_.one_round_trip) return;
  for (Reader in{submit.value}; in.remaining() > 0 && chores_.size() < chores_max;) {
    const Partition partition = as_partition.read(in);
    if (!in.ok()) return;
    if (!proposers_.contains(partition) && entry(partition).second.holders.empty())
      begin_chore({Chore::Kind::Prepare, partition}, effects);
  }
}

void CasPaxos::begin_chore(const Chore& chore, Effects& effects) {
  const RequestId request{chore_request_bits | ++chores_begun_};
  chores_.emplace(request, chore);
  enqueue(chore.partition, {request, false}, effects);
}

void CasPaxos::on_chore_reply(const Reply& answer, Effects& effects) {
  const auto found = chores_.find(answer.request);
  if (found == chores_.end()) return;
  Chore& chore = found->second;
  const Outcome outcome = decode_outcome(answer.value).value();
  const bool is_ok = outcome.kind == OutcomeKind::Ok;
  if (chore.awaited == port_push) return end_chore(answer.request, is_ok, effects);
  if (chore.awaited == port_pull) chore.branch = outcome.branch;
  // A later statement of the same batch may have ended the branch.
  if (!branches_.contains(chore.branch)) return end_chore(answer.request, false, effects);
  Proposer& proposer = *proposer_at(chore.partition);
  if (!is_ok || chore.kind == Chore::Kind::Prepare) {
    end_role(entry(chore.partition), proposer, effects);
    return end_chore(answer.request, false, effects);
  }
  run_chore(answer.request, chore, proposer, effects);
}

/// Takes the next step on the chore's open branch.
void CasPaxos::run_chore(RequestId request, Chore& chore, Proposer& proposer, Effects& effects) {
  Entry& at = entry(chore.partition);
  if (std::exchange(chore.awaited, port_push) == port_invoke) {
    return propose(at, proposer, Invoked{std::get<Invoked>(proposer.role)}, request, effects);
  }
  const Open role = std::get<Open>(proposer.role);
  if (role.base) chore.value = role.base->value;
  // A view that another member has proposed may have been chosen, so it takes precedence.
  if (chore.kind == Chore::Kind::ProposeView && change_ &&
      change_->stage == Change::Stage::Proposing && !later_view_in(role.base)) {
    const View& next = change_->next;
    chore.value = parley::encode(Value{next.era, parley::encode(next), {SharedBytes{}}});
  }
  if (!chore.value) {
    // Like a read, this confirms that the register has no value.
    return propose(at, proposer, {role.ballot, role.branch, false, {}, 0, {}}, request, effects);
  }
  if (chore.kind == Chore::Kind::Expire) {
    chore.awaited = port_invoke;
    return invoke(at, proposer, request, rules_->expiry_method(upkeep_.agreed_ms), effects);
  }
  effects.emplace_back(Note{&notes::append, {role.ballot, 1, tree_of(at.first)}});
  propose(at, proposer, {role.ballot, role.branch, false, chore.value, 0, {}}, request, effects);
}

void CasPaxos::end_chore(RequestId request, bool succeeded, Effects& effects) {
  const Chore chore = std::move(chores_.extract(request).mapped());
  if (chore.kind == Chore::Kind::ProposeView && change_ &&
      change_->stage == Change::Stage::Proposing) {
    change_->stage = Change::Stage::Ready;
  }
  const auto found = sweeps_.find(chore.sweep);
  if (found == sweeps_.end()) return;
  Sweep& sweep = found->second;
  if (!succeeded) return sweep.to_retry.push_back(chore.partition);
  if (sweep.purpose == Sweep::Purpose::Read && chore.value)
    sweep.page.states[chore.partition] = state_in(*chore.value);
  if (--sweep.unfinished == 0) end_page(chore.sweep, effects);
}

}  // namespace parley::caspaxos

// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/chores.h"

namespace parley::caspaxos {

void Chores::begin(const Chore& chore, Effects& effects) {
  const RequestId request{request_bits | ++begun_};
  chores_.emplace(request, chore);
  member_->enqueue(chore.partition, {request, false}, effects);
}

void Chores::on_expect_partitions(const Submit& submit, Effects& effects) {
  effects.emplace_back(Reply{submit.request, {}});
  if (!member_->votes() || !member_->options().one_round_trip) return;
  for (Reader in{submit.value}; in.remaining() > 0 && has_room();) {
    const Partition partition = as_partition.read(in);
    if (!in.ok()) return;
    if (member_->needs_preparing(partition)) begin({Chore::Kind::Prepare, partition}, effects);
  }
}

std::optional<Chore> Chores::on_reply(const Reply& answer, const View* proposal, Effects& effects) {
  const auto found = chores_.find(answer.request);
  if (found == chores_.end()) return std::nullopt;
  Chore& chore = found->second;
  const Outcome outcome = decode_outcome(answer.value).value();
  const bool is_ok = outcome.kind == OutcomeKind::Ok;
  if (chore.awaited == port_pull) chore.branch = outcome.branch;
  if (chore.awaited == port_push) {
    chore.succeeded = is_ok;
  } else if (member_->is_open(chore.branch)) {  // A later statement of a batch may have closed it.
    if (is_ok && chore.kind != Chore::Kind::Prepare) {
      advance(answer.request, chore, proposal, effects);
      return std::nullopt;
    }
    member_->close_branch(chore.partition, effects);
  }
  return std::move(chores_.extract(found).mapped());
}

/// Takes the next step on the chore's open branch.
void Chores::advance(RequestId request, Chore& chore, const View* proposal, Effects& effects) {
  if (std::exchange(chore.awaited, port_push) == port_invoke)
    return member_->push_invoked(chore.partition, request, effects);
  const std::optional<Vote> base = member_->base_of(chore.partition);
  if (base) chore.value = base->value;
  // A view that another member has proposed may have been chosen, so it takes precedence.
  if (chore.kind == Chore::Kind::ProposeView && proposal != nullptr &&
      !member_->later_view_in(base))
    chore.value = parley::encode(Value{proposal->era, parley::encode(*proposal), {SharedBytes{}}});
  if (chore.kind != Chore::Kind::Expire || !chore.value)
    return member_->push_value(chore.partition, request, chore.value, effects);
  chore.awaited = port_invoke;
  const Bytes method = member_->rules()->expiry_method(member_->upkeep().agreed_ms);
  member_->invoke_on(chore.partition, request, method, effects);
}

void Chores::encode(StateWriter& out) const {
  write_numbers(out, {begun_, chores_.size()});
  for (const auto& [request, chore] : chores_) {
    write_numbers(out, {request.value, static_cast<std::uint64_t>(chore.kind), chore.sweep});
  }
}

}  // namespace parley::caspaxos

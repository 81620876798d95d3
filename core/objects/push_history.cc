// SPDX-License-Identifier: Apache-2.0
#include "core/objects/push_history.h"

#include "core/objects/diversion.h"

namespace parley {
namespace {

SharedBytes unknown_outcome() {
  return SharedBytes{encode_outcome({.kind = OutcomeKind::Unknown})};
}

/// The methods of a branch are consecutive in the log, so all were turned away if the last one was.
void resolve_diversion(Reply& reply, OutcomeKind failure) {
  Reader in{reply.value};
  Outcome outcome = read_outcome_head(in);
  const ByteView result = in.bytes();
  if (!in.finished() || diversion_of(result) == Diversion::None) return;
  outcome.value = to_bytes(result.subspan(diversion_size));
  if (diversion_of(result) != Diversion::Escaped) outcome = {.kind = failure};
  reply.value = SharedBytes{encode_outcome(outcome)};
}

}  // namespace

bool PushHistory::answers(const Submit& submit, Effects& effects) {
  if (submit.port == port_pull && pulls_.size() < branches_max) pulls_.insert(submit.request);
  if (submit.port != port_push) return false;
  const std::optional<PushCall> call = decode_push(submit.value);
  if (!call || call->branch == 0) return false;
  if (const auto found = committed_.find(call->branch); found != committed_.end()) {
    effects.push_back(Reply{submit.request, found->second});
    return true;
  }
  if (pushes_.size() >= branches_max) {
    effects.push_back(Reply{submit.request, unknown_outcome()});
    return true;
  }
  pushes_.insert_or_assign(submit.request,
                           PendingPush{call->branch, uncommitted_.erase(call->branch) > 0});
  return false;
}

void PushHistory::on_reply(Reply& reply, bool may_divert, Branch offset) {
  const bool pulled = pulls_.erase(reply.request) > 0;
  const auto pushed = pushes_.extract(reply.request);
  if (may_divert) resolve_diversion(reply, pulled ? OutcomeKind::NoQuorum : OutcomeKind::Stale);
  if (!pulled && pushed.empty()) return;
  // Only the head of the Outcome is read, since its value may be a whole state.
  Reader reader{reply.value};
  const auto kind = static_cast<OutcomeKind>(reader.u8());
  const Branch opened = reader.varint();
  if (!reader.ok()) return;
  if (pushed.empty()) {
    if (kind == OutcomeKind::Ok) mark_uncommitted(opened);
    if (kind != OutcomeKind::Ok || offset == 0) return;
    Bytes head{static_cast<std::uint8_t>(kind)};
    Writer{head}.varint(opened + offset);
    reply.value = SharedBytes{head, reader.rest()};
    return;
  }
  const PendingPush& push = pushed.mapped();
  if (kind == OutcomeKind::Ok) return remember(push.branch, reply.value);
  if (kind != OutcomeKind::Stale) return;
  // The branch may still be open: a backend also refuses a push before the first invoke.
  if (push.first) return mark_uncommitted(push.branch);
  reply.value = unknown_outcome();
}

/// Backends number branches upwards, so the lowest one is evicted.
void PushHistory::mark_uncommitted(Branch branch) {
  // A backend that reuses a number must not get the old branch's Ok for the new one.
  if (const auto old = committed_.extract(branch)) committed_bytes_ -= old.mapped().size();
  if (uncommitted_.size() >= branches_max) uncommitted_.erase(uncommitted_.begin());
  uncommitted_.insert(branch);
}

void PushHistory::remember(Branch branch, const SharedBytes& outcome) {
  if (outcome.size() > outcome_bytes_max) return;
  while (committed_.size() >= outcomes_max ||
         committed_bytes_ + outcome.size() > outcome_bytes_max) {
    committed_bytes_ -= committed_.begin()->second.size();
    committed_.erase(committed_.begin());
  }
  if (committed_.emplace(branch, outcome).second) committed_bytes_ += outcome.size();
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/branch_call.h"

#include <utility>

namespace parley {
namespace {

/// One step may install or fetch a whole state.
constexpr Duration branch_step_timeout = 60s;

void invoke_and_push(ObjectService& objects, InstanceId object, const InvokeCall& call,
                     const BranchAnswered& answered) {
  objects.submit(
      {object, port_invoke, encode_call(call), branch_step_timeout},
      [&objects, object, push = PushCall{call.branch}, answered](const ServiceAnswer& answer) {
        if (!successful_outcome(answer)) return answered(answer);
        objects.submit({object, port_push, encode_call(push), branch_step_timeout}, answered);
      });
}

}  // namespace

std::optional<Outcome> successful_outcome(const ServiceAnswer& answer) {
  std::optional<Outcome> outcome = answer.value ? decode_outcome(*answer.value) : std::nullopt;
  if (outcome && outcome->kind != OutcomeKind::Ok) outcome.reset();
  return outcome;
}

void call_on_branch(ObjectService& objects, InstanceId object, Bytes method,
                    const BranchAnswered& answered) {
  objects.submit(
      {object, port_pull, encode_call(PullCall{}), branch_step_timeout},
      [&objects, object, kept = std::move(method), answered](const ServiceAnswer& answer) {
        const std::optional<Outcome> pulled = successful_outcome(answer);
        if (!pulled) return answered(answer);
        invoke_and_push(objects, object, {pulled->branch, kept, false}, answered);
      });
}

}  // namespace parley

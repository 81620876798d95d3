// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/branch_call.h"

#include <utility>

#include "apps/service/partitions/partition_upkeep.h"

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

std::string transfer_refusal(const ObjectService& objects, InstanceId object) {
  const ObjectEntry& entry = *objects.tables().deployment.object(object);
  const Capabilities& backend = objects.capabilities(entry);
  if (!backend.has(Capability::Export)) return backend.refusal(Capability::Export);
  if (backend.has(Capability::WholeState)) return {};
  const PartitionUpkeep* const partitions = objects.supervisor_of(object)->partitions();
  if (partitions != nullptr && partitions->rules().can_merge()) return {};
  return "exports and imports are not supported by backend " + backend_name_of(entry) + ": " +
         (partitions == nullptr ? "it cannot list its partitions"
                                : "a " + entry.object.name + " cannot merge its partitions");
}

void submit_state_piece(ObjectService& objects, InstanceId object, const StatePiece& piece,
                        const BranchAnswered& answered) {
  if (PartitionUpkeep* const partitions = objects.supervisor_of(object)->partitions())
    return partitions->import_piece(objects, piece, answered);
  call_on_branch(objects, object, replace_state_method(piece), answered);
}

void call_on_branch(ObjectService& objects, InstanceId object, Bytes method,
                    const BranchAnswered& answered, ByteView partition) {
  objects.submit(
      {object, port_pull, encode_call(PullCall{.partition = to_bytes(partition)}),
       branch_step_timeout},
      [&objects, object, kept = std::move(method), answered](const ServiceAnswer& answer) {
        const std::optional<Outcome> pulled = successful_outcome(answer);
        if (!pulled) return answered(answer);
        invoke_and_push(objects, object, {pulled->branch, kept, false}, answered);
      });
}

}  // namespace parley

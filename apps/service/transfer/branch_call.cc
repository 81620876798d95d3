// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/branch_call.h"

#include <utility>

#include "apps/service/partitions/partition_upkeep.h"
#include "core/kernel/dapp_factory.h"

namespace parley {
namespace {

/// One step may install or fetch a whole state.
constexpr Duration branch_step_timeout = 60s;

ServiceRequest internal_step(InstanceId object, PortId port, Bytes value) {
  return {.instance = object,
          .port = port,
          .value = std::move(value),
          .timeout = branch_step_timeout,
          .is_internal = true};
}

void invoke_and_push(ObjectService& objects, InstanceId object, const InvokeCall& call,
                     const BranchAnswered& answered) {
  objects.submit(
      internal_step(object, port_invoke, encode_call(call)),
      [&objects, object, push = PushCall{call.branch}, answered](const ServiceAnswer& answer) {
        if (!successful_outcome(answer)) return answered(answer);
        objects.submit(internal_step(object, port_push, encode_call(push)), answered);
      });
}

}  // namespace

std::optional<Outcome> successful_outcome(const ServiceAnswer& answer) {
  std::optional<Outcome> outcome = answer.value ? decode_outcome(*answer.value) : std::nullopt;
  if (outcome && outcome->kind != OutcomeKind::Ok) outcome.reset();
  return outcome;
}

bool gives_unconfirmed_results(const ObjectService& service, const ServiceRequest& request) {
  if (request.port == port_pull || request.port == port_invoke)
    return !request.is_internal && service.needs_confirmation(request.instance);
  const DAppEntry* const dapp = dapp_of(service.tables().deployment, request.instance);
  return dapp != nullptr && std::ranges::any_of(dapp->wires, [&](const Wire& wire) {
           return service.needs_confirmation(service.serving(wire.to));
         });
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
      internal_step(object, port_pull, encode_call(PullCall{.partition = to_bytes(partition)})),
      [&objects, object, kept = std::move(method), answered](const ServiceAnswer& answer) {
        const std::optional<Outcome> pulled = successful_outcome(answer);
        if (!pulled) return answered(answer);
        invoke_and_push(objects, object, {pulled->branch, kept, false}, answered);
      });
}

}  // namespace parley

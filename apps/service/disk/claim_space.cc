// SPDX-License-Identifier: Apache-2.0
//
// The step of ObjectService that takes a request through the SpaceGate of each object that it may
// write to.
#include "apps/service/disk/write_kind.h"
#include "apps/service/encoded_call.h"
#include "apps/service/object_service.h"
#include "core/kernel/dapp_factory.h"

namespace parley {
namespace {

/// About what the log and the store add to a method.
constexpr std::uint64_t logged_overhead_bytes = 128;

ServiceAnswer no_space_answer(const ServiceRequest& request, std::string_view node) {
  const std::string why = no_space_error(node, request.value.size());
  if (request.port != port_call) {
    return {SharedBytes{encode_outcome({.kind = OutcomeKind::NoQuorum, .value = to_bytes(why)})}};
  }
  // An earlier attempt with the same id may have been applied. After NotSupported, the Redis port
  // repeats the commands of a batch one by one.
  const CallResult result =
      resp::parts_of_call(request.value).has_id
          ? CallResult{CallResultKind::AttemptNotApplied, to_bytes(why)}
          : CallResult{CallResultKind::NotSupported, to_bytes(why + ". Nothing was applied")};
  return {SharedBytes{encode_result(result)}};
}

}  // namespace

/// Returns false if it has held or answered the request.
bool ObjectService::claim_space(const SharedPending& pending, Duration now) {
  const ServiceRequest& request = pending->request;
  if (pending->has_space || (request.port != port_call && request.port != port_invoke)) return true;
  std::vector<SpaceGate*> gates;
  const auto add_gate = [&](InstanceId object) {
    const ReplicaSupervisor* const supervisor = supervisor_of(object);
    SpaceGate* const gate = supervisor == nullptr ? nullptr : supervisor->space();
    if (gate != nullptr && gate->is_limited()) gates.push_back(gate);
  };
  add_gate(request.instance);
  if (const DAppEntry* const dapp = dapp_of(tables_.deployment, request.instance)) {
    for (const Wire& wire : dapp->wires) add_gate(wire.to);
  }
  const std::uint64_t bytes = request.value.size() + logged_overhead_bytes;
  for (SpaceGate* const gate : gates) {
    // The request is examined only if its kind matters.
    if (!gate->objection(WriteKind::Growth, bytes)) continue;
    const WriteKind kind = write_kind_of(target(request.instance), request.port, request.value);
    if (kind == WriteKind::Read) return true;
    const std::optional<SpaceGate::Objection> objection = gate->objection(kind, bytes);
    if (!objection) continue;
    // A write that is admitted just before its deadline would end with an unknown outcome.
    if (!objection->is_final && pending->deadline - now > request.timeout / 4) {
      pending->deferred_until = now + 10ms;
      hold(pending);
    } else {
      gate->on_refused();
      const std::string& node = tables_.deployment.principals[objection->replica.value].name;
      answer_soon(pending, no_space_answer(request, node));
    }
    return false;
  }
  if (gates.empty()) return true;
  pending->has_space = true;
  // The claim ends with the request, also if that is dropped without an answer.
  std::vector<std::shared_ptr<void>> claims;
  claims.reserve(gates.size());
  for (SpaceGate* const gate : gates) claims.push_back(gate->claim(bytes));
  pending->done = [kept = std::move(claims),
                   done = std::move(pending->done)](const ServiceAnswer& answer) { done(answer); };
  return true;
}

}  // namespace parley

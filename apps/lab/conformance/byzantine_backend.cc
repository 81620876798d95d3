// SPDX-License-Identifier: Apache-2.0
//
// The rules of a Byzantine backend, with four replicas and one client that serve a write-once
// cell. `parley simulate` injects the Byzantine faults themselves.
#include "apps/assembly/runners/role_runner.h"
#include "apps/lab/conformance/cell.h"
#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/lab/conformance/effect_text.h"
#include "apps/lab/conformance/hand_caller.h"
#include "apps/lab/conformance/stand_in_hash.h"

namespace parley {
namespace {

constexpr std::uint32_t replicas_count = 4;
constexpr PrincipalId the_client{replicas_count};
constexpr std::uint32_t timeout_rounds_max = 40;
constexpr std::uint32_t call_attempts_max = 40;

void let_timers_fire(MachineNetwork& network) {
  for (std::uint32_t i = 0; i < network.size(); ++i) {
    if (network.up(PrincipalId{i})) network.fire_all_timers(PrincipalId{i});
  }
  network.deliver_all();
  for (std::uint32_t i = 0; i < network.size(); ++i) network.repeat_publications(PrincipalId{i});
  network.deliver_all();
}

/// Timers fire only when no message is in flight.
void deliver_until_answered(MachineNetwork& network) {
  network.deliver_all();
  for (std::uint32_t i = 0; i < timeout_rounds_max && network.replies().empty(); ++i) {
    let_timers_fire(network);
  }
}

/// Calls through the client until a push is Ok, and returns its result.
std::string call_through_client(MachineNetwork& network, std::string_view method) {
  HandCaller caller{network, the_client, deliver_until_answered};
  for (std::uint32_t i = 0; i < call_attempts_max; ++i) {
    const std::optional<Outcome> pulled = caller.call(port_pull, encode_call(PullCall{}));
    if (pulled && pulled->kind == OutcomeKind::Ok) {
      caller.call(port_invoke, encode_call(InvokeCall{pulled->branch, to_bytes(method), false}));
      const auto pushed = caller.call(port_push, encode_call(PushCall{pulled->branch}));
      if (pushed && pushed->kind == OutcomeKind::Ok) return std::string{text_of(pushed->value)};
    }
    let_timers_fire(network);
  }
  return "no result";
}

void expect_result(MachineNetwork& network, const char* rule, std::string_view method,
                   Findings& findings) {
  begin_rule(findings, rule);
  const std::string result = call_through_client(network, method);
  expect(findings, rule, result == "first" && !network.breach_of_agreement(),
         network.breach_of_agreement().value_or(
             network.breach("the client got '" + result + "' instead of 'first'")));
}

}  // namespace

Findings check_byzantine_backend(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const BackendFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  const Cell initial;
  PrincipalSet replicas;
  for (std::uint32_t i = 0; i < replicas_count; ++i) replicas.insert(PrincipalId{i});
  const MakeMember make = [&](PrincipalId self) {
    return create_backend(factory, {.initial = initial,
                                    .config = config,
                                    .hash = stand_in_hash,
                                    .self = self,
                                    .members = replicas,
                                    .role_backend = &serve_object,
                                    .clients = {the_client}});
  };
  Findings findings{observer};
  MachineNetwork network{make, replicas_count + 1};
  expect_result(network, "a client's push returns the method's result", "first", findings);
  const auto at_replica =
      HandCaller{network, PrincipalId{0}}.call(port_pull, encode_call(PullCall{}));
  expect(findings, "a replica refuses a pull", at_replica && !is_ok(at_replica),
         network.breach("the pull was answered " + describe_outcome(at_replica)));
  network.restart_all();
  expect_result(network, "committed values survive a crash of all nodes", "second", findings);
  network.crash(PrincipalId{0});
  expect_result(network, "calls succeed without the first of four replicas", "third", findings);
  return findings;
}

}  // namespace parley

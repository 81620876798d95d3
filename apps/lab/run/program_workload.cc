// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/program_workload.h"

#include "apps/lab/hierarchy/standing.h"
#include "oracle/hierarchy/agent_machine.h"
#include "oracle/hierarchy/hierarchy_route.h"

namespace parley {

ProgramChecks::Disabled ProgramWorkload::disabled_checks() const {
  if (!run_.simulator.options().invariants) return {run_.disabled, run_.disabled};
  return {run_.disabled,
          run_.plan.expect_progress ? "" : "disabled by progress = false in the plan"};
}

void ProgramWorkload::begin() {
  const Plan& plan = run_.plan;
  std::vector<ProgramInput> inputs = run_.simulator.inputs().draw(prng_, plan.inputs);
  if (plan.varies_inputs) checks_.thin_out(inputs, run_.seed);
  for (const ProgramInput& input : inputs)
    run_.hosts.schedule(draw_up_to(prng_, run_.ticks(plan.hurt_ticks)),
                        [this, input] { give(input); });
  trials_.begin(plan.inputs, run_.ticks(plan.hurt_ticks), plan.tick);
}

void ProgramWorkload::on_calm() {
  checks_.on_healed(run_.ticks(run_.plan.progress_ticks));
  if (run_.script != nullptr) trials_.settle_again();
  keep_talking();
}

/// A component that joins may catch up only with what its application says.
void ProgramWorkload::keep_talking() {
  constexpr std::uint32_t ticks_between_inputs = 100;
  if (run_.plan.inputs == 0 || is_run_done_()) return;
  const std::vector<ProgramInput> more = run_.simulator.inputs().draw_callbacks(prng_, 1);
  for (const ProgramInput& input : more) give(input);
  if (!more.empty())
    run_.hosts.schedule(run_.ticks(ticks_between_inputs), [this] { keep_talking(); });
}

/// No caller waits for the answer to such a request.
void ProgramWorkload::give(const ProgramInput& input) {
  if (!run_.world.alive(input.node)) return;
  const RequestId request{(offered_++ << 32) | 0xFFFF'FFFF};
  if (const ProgramTrials& checked = trials_.programs(); checked.judges(input.instance))
    return checked.give(input.node, input.instance, input.port, to_bytes(input.arguments), {});
  run_.world.submit(input.node, input.instance, request, input.port, input.arguments);
}

/// A hierarchy that stalls cannot progress once a change has removed its last full member. The run
/// requires a report of that instead.
bool ProgramWorkload::is_stalled_as_reported(const InstanceRoute& program) const {
  const auto component_at = [&](std::uint32_t node) {
    return dynamic_cast<const AgentMachine*>(run_.world.machine(PrincipalId{node}, program.id));
  };
  const HierarchyStanding standing{[&](std::uint32_t node) -> const Stack* {
                                     const AgentMachine* const component = component_at(node);
                                     return component == nullptr ? nullptr : &component->stack();
                                   },
                                   run_.world.nodes_count()};
  const std::vector<PrincipalId> hosts = program.hosts.members();
  const auto reports = [&](PrincipalId host) {
    const AgentMachine* const component = component_at(host.value);
    return component != nullptr && component->health() == ComponentHealth::AwaitsRemoved;
  };
  const auto is_candidate = [&](PrincipalId host) {
    return standing.is_up(host.value) && !standing.is_full(host.value);
  };
  return std::ranges::any_of(hosts, reports) && std::ranges::all_of(hosts, is_candidate);
}

bool ProgramWorkload::are_stalled_as_reported() const {
  const std::vector<InstanceRoute>& all = run_.current->instances;
  return std::ranges::any_of(all, follows_maps) &&
         std::ranges::all_of(all, [&](const InstanceRoute& route) {
           return !follows_maps(route) || is_stalled_as_reported(route);
         });
}

void ProgramWorkload::report_failure() {
  if (std::optional<Violation> failure = checks_.violation()) run_.report(*std::move(failure));
}

void ProgramWorkload::on_booted(PrincipalId node) {
  for (auto& [program, nodes] : unhosted_) nodes.erase(node);
  trials_.on_booted(node);
}

/// A revision may start a component on a node that is already running.
void ProgramWorkload::on_tables(PrincipalId node) {
  for (const ProgramEntry& program : all_.deployment.programs) {
    PrincipalSet& unhosted = unhosted_[program.instance];
    if (run_.world.machine(node, program.instance) == nullptr) {
      unhosted.insert(node);
    } else if (unhosted.contains(node)) {
      unhosted.erase(node);
      on_upgrading(node, program.instance);
    }
  }
}

void ProgramWorkload::on_upgrading(PrincipalId node, InstanceId program) {
  if (!trials_.programs().judges(program)) return;
  hierarchies_.on_restart(node, program);
  trials_.on_booted(node, program);
}

void ProgramWorkload::on_crashed(PrincipalId node) {
  if (run_.faulty.contains(node)) return;
  hierarchies_.on_restart(node);
  if (is_founder(node)) checks_.on_crashed(node);
  report_failure();
}

void ProgramWorkload::on_step(PrincipalId node, const NodeInput& /*input*/,
                              const std::vector<std::uint64_t>& /*chosen*/,
                              const NodeOutput& /*output*/) {
  if (is_watched(node))
    checks_.on_step(node, run_.storage.must_refuse(node) || run_.storage.is_stray(node));
}

void ProgramWorkload::on_step_durable(PrincipalId node) {
  if (!is_watched(node)) return;
  checks_.on_step_durable(node);
  report_failure();
}

void ProgramWorkload::on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) {
  if (!run_.storage.must_refuse(node)) run_.violate(checks_.undefined_in(node, notes));
  trials_.on_notes(node, notes);
  run_.violate(hierarchies_.on_notes(node, notes, run_.world.now()));
}

void ProgramWorkload::on_durable(PrincipalId node, const NodeOutput& output) {
  if (!run_.storage.is_stray(node))
    run_.violate(hierarchies_.on_durable(node, output, run_.world.now()));
}

void ProgramWorkload::on_released(PrincipalId node, const NodeOutput& output) {
  trials_.on_released(node, output);
  run_.violate(trials_.violation());
  upcalls_.on_released(node, output.outputs);
}

void ProgramWorkload::on_alarm(std::uint64_t token) {
  if (Alarm::of(token).owner != Alarm::Owner::Trials) return;
  trials_.on_alarm(Alarm::of(token));
  run_.violate(trials_.violation());
}

void ProgramWorkload::finish(RunReport& report) {
  report_failure();
  if (are_stalled_as_reported()) ++run_.notes["apply_removed_last_full_member"];
  report.inputs_offered += offered_ + trials_.inputs_given() + upcalls_.inputs_given();
  trials_.add_tallies(run_.disabled, report.checks);
  checks_.add_tallies(report.checks);
}

}  // namespace parley

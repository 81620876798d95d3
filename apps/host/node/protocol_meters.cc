// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/protocol_meters.h"

#include <algorithm>
#include <string>

#include "apps/host/node/hosted_role.h"
#include "apps/host/os/metrics.h"
#include "apps/service/object_status.h"
#include "core/kernel/kernel_notes.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

/// After the stages of a rule, the kernel sends to all recipients until the publication ends.
constexpr std::uint64_t final_stage = 0;

/// The length of the longest dissemination chain that this node may use.
std::size_t stages_count_of(const Tables& tables, PrincipalId self) {
  std::size_t count = 0;
  for (const auto& [scope, route] : tables.dissemination_rules) {
    if (scope.from.contains(self) || (scope.both_ways && scope.to.contains(self))) {
      count = std::max(count, route.stages.size());
    }
  }
  return count;
}

}  // namespace

void ProtocolMeters::watch(const Tables& tables, const Node& node) {
  dapps_.watch(tables, node);
  const std::vector<WatchedRole> earlier_roles = std::exchange(roles_, {});
  const std::vector<Transition> earlier = std::exchange(transitions_, {});
  for (const InstanceRoute& route : tables.instances) {
    const RoleMachine* machine = role_machine_of(node.machine(route.id));
    if (machine == nullptr || !route.hosts.contains(node.self())) continue;
    if (const auto known = std::ranges::find(earlier_roles, route.id, &WatchedRole::instance);
        known != earlier_roles.end() && known->code == route.code) {
      roles_.emplace_back(*known).first_transition = transitions_.size();
      std::ranges::copy_if(earlier, std::back_inserter(transitions_),
                           [&](const Transition& each) { return each.instance == route.id; });
      continue;
    }
    roles_.push_back({.instance = route.id,
                      .code = route.code,
                      .machine = machine,
                      .first_transition = transitions_.size()});
    for (const TransitionShape& shape : machine->shape().transitions) {
      transitions_.push_back({.instance = route.id, .name = shape.name, .fired = shape.fired});
    }
  }
}

void ProtocolMeters::on_step(const NodeInput& input, const NodeOutput& output) {
  for (const NodeOutput::Told& told : output.outputs) ++outputs_[{told.instance, told.port}];
  // The kernel's notes do not name the instance, but the publication's timer does.
  if (const auto* timer = std::get_if<NodeTimerFired>(&input)) {
    for (const auto& noted : output.notes) count_escalation(timer->key.instance, noted.note);
  }
  dapps_.on_notes(output.notes);
  if (roles_.empty()) return;
  for (const NodeOutput::Noted& noted : output.notes) count_firing(noted);
  if (std::holds_alternative<Reload>(input)) return;  // An upgrade replaces the machine.
  for (WatchedRole& role : roles_) time_firings(role);
}

void ProtocolMeters::count_escalation(InstanceId instance, const Note& note) {
  if (note.declaration == &kernel_notes::stage_escalated) {
    ++escalations_[{instance, note.values[1] + 1}];
  } else if (note.declaration == &kernel_notes::retransmitted) {
    ++escalations_[{instance, final_stage}];
  }
}

void ProtocolMeters::count_firing(const NodeOutput::Noted& noted) {
  for (Transition& transition : transitions_) {
    if (transition.fired == noted.note.declaration && transition.instance == noted.instance) {
      ++transition.firings;
      return;
    }
  }
}

void ProtocolMeters::time_firings(WatchedRole& role) {
  const RecentFirings& firings = role.machine->recent_firings();
  const std::uint64_t matches = role.machine->matches_created();
  if (matches == role.matches_seen && firings.count() == role.firings_seen) return;
  const auto now = SteadyClock::now();
  role.matches.record(matches, now);
  const std::uint64_t timed =
      std::min(firings.count() - role.firings_seen, RecentFirings::kept_max);
  for (std::uint64_t number = firings.count() - timed; number < firings.count(); ++number) {
    const RecentFirings::Entry& firing = firings[number];
    transitions_[role.first_transition + firing.transition].waited.observe(
        role.matches.age(firing.newest_match, now));
  }
  role.matches_seen = matches;
  role.firings_seen = firings.count();
}

void ProtocolMeters::add_metrics(MetricsText& out, const Tables& tables, PrincipalId self) const {
  for (const WatchedRole& role : roles_) {
    out.gauge("parley_program_known_records", "Records in a program's KNOWN set.",
              {{"instance", tables.instance(role.instance)->name}},
              static_cast<double>(role.machine->known_count()));
  }
  for (const Transition& transition : transitions_) {
    if (transition.fired == nullptr) continue;  // A hand-written role need not report firings.
    out.counter(
        "parley_program_firings_total", "Firings of a transition.",
        {{"instance", tables.instance(transition.instance)->name}, {"transition", transition.name}},
        static_cast<double>(transition.firings));
  }
  for (const Transition& transition : transitions_) {
    out.histogram(
        "parley_program_waiting_seconds",
        "Time that a transition waited for its quorum and its conditions before it fired.",
        {{"instance", tables.instance(transition.instance)->name}, {"transition", transition.name}},
        transition.waited);
  }
  dapps_.add_metrics(out);
  add_outputs(out, tables, self);
  add_escalations(out, tables, self);
}

void ProtocolMeters::add_outputs(MetricsText& out, const Tables& tables, PrincipalId self) const {
  for (const InstanceRoute& route : tables.instances) {
    const RoleMembers* role = route.role_of(self);
    if (role == nullptr) continue;
    std::map<std::string, std::uint64_t> counts;
    for (std::size_t port = 0; port < role->outputs.size(); ++port) {
      const auto found = outputs_.find({route.id, PortId{static_cast<std::uint16_t>(port)}});
      counts[role->outputs[port]] += found == outputs_.end() ? 0 : found->second;
    }
    for (const auto& [name, count] : counts) {
      out.counter("parley_program_outputs_total", "Outputs and upcalls of a program.",
                  {{"instance", route.name}, {"output", name}}, static_cast<double>(count));
    }
  }
}

void ProtocolMeters::add_escalations(MetricsText& out, const Tables& tables,
                                     PrincipalId self) const {
  auto counts = escalations_;
  const std::size_t stages = stages_count_of(tables, self);
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(self)) continue;
    for (std::uint64_t stage = 0; stage <= stages; ++stage) counts.try_emplace({route.id, stage});
  }
  for (const auto& [key, count] : counts) {
    const InstanceRoute* route = tables.instance(key.first);
    if (route == nullptr) continue;  // The kernel's own instances have only the notes' counters.
    out.counter("parley_dissemination_escalations_total",
                "Publications whose dissemination stage timed out.",
                {{"instance", route->name},
                 {"stage", key.second == final_stage ? "final" : std::to_string(key.second)}},
                static_cast<double>(count));
  }
}

}  // namespace parley

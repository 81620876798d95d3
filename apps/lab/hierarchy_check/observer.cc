// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/observer.h"

#include "apps/lab/hierarchy/standing.h"

namespace parley::hierarchy_check {

Membership::Membership(const checks::Standing& standing, const OracleState& oracle)
    : root_generation_(standing.root_generation()) {
  for (std::uint32_t i = 0; i < oracle.parts.size(); ++i) {
    const One one{standing.is_up(i),    standing.is_there(i),
                  standing.is_full(i),  standing.is_full_for_good(i),
                  standing.renewals(i), standing.generation(i)};
    all_.push_back(one);
    const bool follows_root = root_generation_ <= 1 || one.generation == root_generation_;
    const bool counts = one.is_full && one.is_full_for_good && follows_root;
    is_stable_ = is_stable_ && (one.is_up ? counts : !oracle.has(i));
    is_stalled_ = is_stalled_ || (!one.is_up && oracle.map.retains(PrincipalId{i}));
  }
}

void Membership::write(Writer& out) const {
  out.varint(root_generation_);
  out.flag(is_stable_);
  out.flag(is_stalled_);
  for (const One& one : all_) {
    for (const bool flag : {one.is_up, one.is_there, one.is_full, one.is_full_for_good}) {
      out.flag(flag);
    }
    out.varint(one.renewals);
    out.varint(one.generation);
  }
}

Observer::Observer(const std::shared_ptr<const checks::Checks>& checks, const checks::Test& test,
                   Components& components, const OracleStates& oracles)
    : checks_(*checks),
      test_(test),
      components_(components),
      oracles_(oracles),
      is_called_(checks->methods.size()) {
  PrincipalSet all;
  std::vector<std::string> names;
  for (std::uint32_t component = 0; component < test.components; ++component) {
    all.insert(PrincipalId{component});
    names.push_back('c' + std::to_string(component + 1));
  }
  number_of({checks, all, std::move(names)});
}

Number Observer::number_of(checks::Monitor monitor) {
  return monitors_.number([&](Writer& out) { monitor.encode(out); },
                          [&] { return std::move(monitor); });
}

Number Observer::membership_of(const State& state) {
  const auto write_key = [&](Writer& out) {
    out.varint(state.oracle);
    for (const State::Component& one : state.components) {
      out.varint(components_[one.state].membership);
    }
  };
  const auto compute = [&] {
    const OracleState& oracle = oracles_[state.oracle];
    const auto stack_of = [&](std::uint32_t component) {
      const std::optional<Stack>& stack = components_[state.components[component].state].stack;
      return stack ? &*stack : nullptr;
    };
    const auto entity_of = [&](EntityId entity) { return oracle.map.entity(entity); };
    Membership membership{HierarchyStanding{stack_of, test_.components, entity_of}, oracle};
    return memberships_.number([&](Writer& out) { membership.write(out); },
                               [&] { return std::move(membership); });
  };
  return memberships_by_state_[memberships_by_state_.number(write_key, compute)];
}

const CheckedStep& Observer::check_step(const State& after, const Event& event, Number calls) {
  const Number membership = membership_of(after);
  return checked_steps_[checked_steps_.number(
      {after.monitor, membership, calls, static_cast<std::uint64_t>(event.kind), event.component,
       event.is_fault},
      [&] { return run_monitor(after.monitor, event, calls, memberships_[membership]); })];
}

CheckedStep Observer::run_monitor(Number monitor, const Event& event, Number calls,
                                  const Membership& membership) {
  checks::Monitor next = monitors_[monitor];
  if (event.is_fault) next.end_fresh();
  if (event.kind == Event::Kind::Started) next.on_started(event.component);
  if (event.kind == Event::Kind::Excluded) next.on_excluded(event.component);
  // No check can read what the next start drops, so dropping it now makes more states equal.
  if (event.kind == Event::Kind::Crashed && !checks_.reads_joins) next.on_started(event.component);
  CheckedStep checked{.outcome = next.on_calls(components_.calls(calls), membership)};
  for (const checks::Call& call : components_.calls(calls)) {
    is_called_[call.method] = true;
    for (const checks::Reaction& reaction : checks_.reactions) {
      if (reaction.clause.method != call.method) continue;
      std::vector<Number> inputs;
      for (const checks::Call& input : next.answers(reaction, call, membership)) {
        if (input.component >= test_.components) continue;
        inputs.push_back(components_.number_of(std::vector{input}));
      }
      if (!inputs.empty()) checked.reactions.push_back(std::move(inputs));
    }
  }
  checked.monitor = number_of(std::move(next));
  return checked;
}

Number Observer::with_fresh(Number monitor) {
  return freshened_[freshened_.number({monitor}, [&] {
    checks::Monitor next = monitors_[monitor];
    next.begin_fresh();
    return number_of(std::move(next));
  })];
}

Number Observer::observe(const State& state) {
  const Number membership = membership_of(state);
  return observations_.number({state.monitor, membership},
                              [&] { return observed(state.monitor, membership); });
}

Observation Observer::observed(Number monitor, Number membership) const {
  const checks::Monitor& histories = monitors_[monitor];
  const Membership& standing = memberships_[membership];
  Observation seen{.monitor = monitor,
                   .membership = membership,
                   .violated = histories.check_state(standing),
                   .is_stable = standing.is_stable()};
  for (const std::uint32_t bound : test_.bounds) {
    const std::optional<mommie::Value> value = histories.value_of(bound, standing);
    if (!value) seen.violated.push_back({"BOUND", "the expression has no value"});
    seen.is_beyond_bound = seen.is_beyond_bound || (value && !value->truth());
  }
  if (seen.is_stable) seen.obligations = histories.obligations(standing);
  for (std::uint32_t i = 0; i < checks_.program.properties.size(); ++i) {
    if (checks_.program.properties[i].kind != mommie::PropertyKind::Sometimes) continue;
    if (histories.is_reached(i, standing)) seen.reached.push_back(i);
  }
  return seen;
}

std::size_t Observer::memory() const {
  const std::size_t monitor_bytes = (test_.components + 1) * (96 + 96 * checks_.cells.size());
  return monitors_.memory(monitor_bytes) + memberships_by_state_.memory(0) +
         checked_steps_.memory(0) + observations_.memory(64) + freshened_.memory(0);
}

}  // namespace parley::hierarchy_check

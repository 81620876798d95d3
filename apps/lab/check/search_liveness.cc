// SPDX-License-Identifier: Apache-2.0
//
// Checks the LEADSTO properties once all states are known.
#include <algorithm>

#include "apps/lab/check/promises.h"
#include "apps/lab/check/search_state.h"

namespace parley::mommie::check {

/// The states that the steps of condition transitions lead to. A step that changes nothing counts
/// only if its transition has another outcome, because a node may then never take that one.
std::vector<std::uint32_t> Search::repeatable_successors(std::uint32_t number) {
  std::vector<std::uint32_t> found;
  if (!beyond_.empty() && beyond_[number]) return found;
  const std::uint32_t* state = states_[number];
  possible_.clear();
  steps_.for_each(state, [&](StepNumber step) {
    if (steps_[step].may_repeat) possible_.push_back(step);
  });
  std::vector<std::uint32_t> least(states_.width());
  for (const StepNumber one : possible_) {
    const Step& step = steps_[one];
    const auto is_alternative = [&](StepNumber other) {
      return steps_[other].member == step.member && steps_[other].act == step.act &&
             steps_[other].state != step.state;
    };
    if (step.state == state[step.member] && std::ranges::none_of(possible_, is_alternative))
      continue;
    std::copy_n(state, states_.width(), successor_.begin());
    successor_[step.member] = step.state;
    orbits_.reduce(successor_.data(), least.data());
    if (const auto next = states_.find(least.data())) found.push_back(*next);
  }
  return found;
}

/// The states on a cycle, and those that condition transitions reach from one.
std::vector<std::uint32_t> Search::states_in_cycles() {
  if (!has_trigger(*instance_.program, TriggerForm::Condition)) return {};
  std::vector<std::uint32_t> predecessors(states_.size());
  for (std::uint32_t state = 0; state < states_.size(); ++state) {
    for (const std::uint32_t next : repeatable_successors(state)) ++predecessors[next];
  }
  std::vector<std::uint32_t> found;
  for (std::uint32_t state = 0; state < states_.size(); ++state) {
    if (predecessors[state] == 0) found.push_back(state);
  }
  // States without predecessors are removed until only cycles and their successors are left.
  while (!found.empty()) {
    const std::uint32_t state = found.back();
    found.pop_back();
    for (const std::uint32_t next : repeatable_successors(state)) {
      if (--predecessors[next] == 0) found.push_back(next);
    }
  }
  for (std::uint32_t state = 0; state < states_.size(); ++state) {
    if (predecessors[state] > 0) found.push_back(state);
  }
  return found;
}

/// Whether a timer of a correct member is running, and has used up the timeouts that the TEST
/// allows.
bool Search::has_exhausted_timer(std::uint32_t number) const {
  for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
    const auto cell = [&](std::uint32_t column) -> const Value& {
      return members_.value(member, states_[number][member], column);
    };
    if (cell(members_.columns.faulty).truth()) continue;
    for (const std::uint32_t role : instance_.roles[member]) {
      const Columns::OfRole& columns = members_.columns.roles[role];
      const std::vector<std::optional<Type>>& keys = instance_.program->roles[role].timer_keys;
      for (std::uint32_t timer = 0; timer < keys.size(); ++timer) {
        const bool runs = keys[timer] ? !cell(columns.keys + timer).list().empty()
                                      : (cell(columns.timers).number() >> timer & 1) != 0;
        const std::int64_t limit = instance_.timeouts[role][timer];
        if (runs && limit > 0 && cell(columns.timeouts + timer).number() >= limit) return true;
      }
    }
  }
  return false;
}

void Search::judge_promises() {
  if (!has_promises_) return;
  const auto for_each_next = [&](std::uint32_t number, const auto& visit) {
    if (!beyond_.empty() && beyond_[number]) return;
    std::copy_n(states_[number], states_.width(), successor_.begin());
    steps_.for_each(states_[number], [&](StepNumber one) {
      const Step& step = steps_[one];
      const std::uint32_t before = std::exchange(successor_[step.member], step.state);
      visit(states_.insert(successor_.data()).number);
      successor_[step.member] = before;
    });
  };
  std::vector<std::uint32_t> cuts;
  for (std::uint32_t state = 0; state < beyond_.size(); ++state) {
    if (beyond_[state]) cuts.push_back(state);
  }
  std::vector<std::uint32_t> ends;
  for (const std::uint32_t state : ends_)
    (has_exhausted_timer(state) ? cuts : ends).push_back(state);
  const StateGraph graph{states_, ends, cuts, for_each_next};
  Promises promises{instance_, members_, claims_, graph};
  const std::vector<std::uint32_t> cycles = states_in_cycles();
  const bool has_all_ways = orbits_.trivial() && report_.reduced == 0;
  for (const Property& property : instance_.properties) {
    if (property.kind != PropertyKind::LeadsTo || blame_) continue;
    const Promises::Verdict in_cycles = promises.judge_at(property, cycles, has_all_ways);
    needs_all_ways_ |= in_cycles == Promises::Verdict::Unclear;
    if (in_cycles == Promises::Verdict::Broken) report_.pending_in_cycle.push_back(&property);
    switch (promises.judge(property, has_all_ways)) {
      case Promises::Verdict::Kept:
        break;
      case Promises::Verdict::Cut:
        report_.cut_by_bound.push_back(&property);
        break;
      case Promises::Verdict::Unclear:
        needs_all_ways_ = true;
        break;
      case Promises::Verdict::Broken: {
        std::vector<std::uint32_t> way = way_to(promises.way().front());
        way.insert(way.end(), promises.way().begin() + 1, promises.way().end());
        if (order_dependence_) return;
        blame_ = Blame{Fault::Promise, &property, std::move(way)};
        tell_violation();
        break;
      }
    }
  }
}

}  // namespace parley::mommie::check

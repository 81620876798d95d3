// SPDX-License-Identifier: Apache-2.0
//
// Checks the LEADSTO properties once all states are known.
#include <algorithm>
#include <iterator>

#include "apps/lab/check/promises.h"
#include "apps/lab/check/search_state.h"

namespace parley::mommie::check {
namespace {

/// What a step changes in the state of its member.
struct MemberChange {
  bool variables = false;
  bool ends_timer = false;
  bool only_timers = false;
};

MemberChange member_change(const Program& program, const MemberStates& members, const Step& step,
                           std::uint32_t state) {
  const std::uint32_t* before = members.rows[step.member][state];
  const std::uint32_t* after = members.rows[step.member][step.state];
  MemberChange change;
  std::vector<std::uint32_t> retimed(before, before + members.columns.count);
  for (std::uint32_t number = 0; number < program.roles.size(); ++number) {
    const Role& role = program.roles[number];
    const Columns::OfRole& columns = members.columns.roles[number];
    for (std::uint32_t i = 0; i < role.variables.size(); ++i)
      change.variables |= before[columns.variables + i] != after[columns.variables + i];
    for (std::uint32_t timer = 0; timer < role.timer_keys.size(); ++timer) {
      const bool has_keys = role.timer_keys[timer].has_value();
      const std::uint32_t column = has_keys ? columns.keys + timer : columns.timers;
      const Value& ran = members.values[before[column]];
      const Value& runs = members.values[after[column]];
      change.ends_timer |= has_keys ? !is_subset(ran, runs) : (ran.number() & ~runs.number()) != 0;
      retimed[column] = after[column];
    }
  }
  change.only_timers = std::equal(retimed.begin(), retimed.end(), after);
  return change;
}

}  // namespace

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

/// The states whose only required steps are those of condition transitions that change nothing but
/// timers. A node may omit them: such a transition waits for a variable to change, and the end of
/// its timer does not wake it. That cannot happen if a variable changes whenever a timer ends.
std::vector<std::uint32_t> Search::states_with_idle_conditions() {
  std::vector<std::uint32_t> found;
  if (!has_trigger(*instance_.program, TriggerForm::Condition)) return found;
  bool can_miss_timer = false;
  for (std::uint32_t number = 0; number < states_.size(); ++number) {
    if (!beyond_.empty() && beyond_[number]) continue;
    std::size_t required = 0;
    std::size_t optional = 0;
    const std::uint32_t* state = states_[number];
    steps_.for_each(state, [&](StepNumber one) {
      const Step& step = steps_[one];
      if (step.is_crash) return;
      const MemberChange change =
          member_change(*instance_.program, members_, step, state[step.member]);
      can_miss_timer |= change.ends_timer && !change.variables;
      if (step.is_fair) ++(step.may_repeat && change.only_timers ? optional : required);
    });
    if (required == 0 && optional > 0) found.push_back(number);
  }
  if (!can_miss_timer) found.clear();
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
  std::vector<std::uint32_t> stalls = states_in_cycles();
  std::ranges::copy(states_with_idle_conditions(), std::back_inserter(stalls));
  const bool has_all_ways = orbits_.trivial() && report_.reduced == 0;
  for (const Property& property : instance_.properties) {
    if (property.kind != PropertyKind::LeadsTo || blame_) continue;
    const Promises::Verdict at_stalls = promises.judge_at(property, stalls, has_all_ways);
    needs_all_ways_ |= at_stalls == Promises::Verdict::Unclear;
    if (at_stalls == Promises::Verdict::Broken) report_.pending_in_cycle.push_back(&property);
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

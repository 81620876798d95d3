// SPDX-License-Identifier: Apache-2.0
//
// Follows a run of real role machines in the model of `parley check`. Each firing must be a step of
// the same transition in the model, and each crash a crash, after which the member's variables,
// published statements, inputs and outputs must be equal. Deliveries are not visible in a run, so
// the follower keeps every model state of a member that fits.
//
// A step of the model reads only the published statements of other members, and those are the same
// in all states that fit. The members can therefore be followed separately.
#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "apps/lab/check/step_table.h"
#include "apps/lab/program/program_state.h"
#include "tests/explore/programs/budgeted_run.h"
#include "tests/explore/programs/following.h"

namespace parley::testing {

class ModelFollower {
 public:
  using Verdict = Followed;

  /// The first two outlive it. `beginning` is the number of the initial state.
  ModelFollower(const mommie::check::Instance& model, const CheckedProgram& program,
                std::size_t beginning)
      : model_(model),
        program_(program),
        real_(program),
        states_(model),
        behaviour_(model, states_),
        visible_(std::vector<bool>(states_.columns.count)),
        steps_(model, states_, behaviour_, visible_),
        current_(behaviour_.beginnings()[beginning]) {
    for (const std::uint32_t state : current_) fitting_.push_back({state});
  }

  Verdict on_event(PrincipalId node, const RoleEvent& event) {
    real_.apply(node, event);
    if (!event.transition) return keep_fitting(node, fitting_[node.value]);
    const auto fired = transition_of(model_, node, *event.transition);
    return follow(node, [&](const mommie::check::Act& act) {
      return act.kind == mommie::check::ActKind::Fire && act.role == fired.role &&
             act.transition == fired.index;
    });
  }
  Verdict on_crash(PrincipalId node) {
    real_.crash(node);
    return follow(node, [](const auto& act) { return act.kind == mommie::check::ActKind::Crash; });
  }
  /// Whether the model lets the member stay where it is for ever. If it does not, but the real
  /// member does nothing more, then a LEADSTO could hold in the model alone.
  Verdict on_quiet(PrincipalId node) {
    const std::vector<std::uint32_t> reachable = after_deliveries(node);
    const bool may_rest = std::any_of(reachable.begin(), reachable.end(), [&](std::uint32_t state) {
      const std::vector<mommie::check::Step> steps = steps_of(node, state);
      return std::none_of(steps.begin(), steps.end(),
                          [](const auto& step) { return step.is_fair; });
    });
    if (may_rest) return Verdict::Allowed;
    return reachable.size() > fitting_max ? Verdict::TooManyStates : Verdict::Impossible;
  }

  /// Whether the model has met an undefined expression, which `parley check` reports as a fault.
  bool met_undefined() const { return met_undefined_; }
  const ProgramState& real() const { return real_; }

 private:
  static constexpr std::size_t fitting_max = 300;

  std::vector<mommie::check::Step> steps_of(PrincipalId node, std::uint32_t state) {
    std::vector<std::uint32_t> whole = current_;
    whole[node.value] = state;
    std::vector<mommie::check::Step> own;
    steps_.for_each(whole.data(), [&](mommie::check::StepNumber number) {
      met_undefined_ |= steps_[number].undefined;
      if (steps_[number].member == node.value) own.push_back(steps_[number]);
    });
    return own;
  }
  const mommie::check::Act& act_of(const mommie::check::Step& step) const {
    return behaviour_.acts(step.member).list[step.act];
  }

  /// Stops early once there are more than `fitting_max` states.
  std::vector<std::uint32_t> after_deliveries(PrincipalId node) {
    std::set<std::uint32_t> seen = fitting_[node.value];
    std::vector<std::uint32_t> found{seen.begin(), seen.end()};
    for (std::size_t i = 0; i < found.size() && found.size() <= fitting_max; ++i) {
      for (const mommie::check::Step& step : steps_of(node, found[i])) {
        const bool delivers = act_of(step).kind == mommie::check::ActKind::Deliver;
        if (delivers && seen.insert(step.state).second) found.push_back(step.state);
      }
    }
    return found;
  }

  template <class IsWanted>
  Verdict follow(PrincipalId node, const IsWanted& is_wanted) {
    const std::vector<std::uint32_t> before = after_deliveries(node);
    if (before.size() > fitting_max) return Verdict::TooManyStates;
    std::set<std::uint32_t> after;
    for (const std::uint32_t state : before) {
      for (const mommie::check::Step& step : steps_of(node, state)) {
        if (is_wanted(act_of(step))) after.insert(step.state);
      }
    }
    return keep_fitting(node, std::move(after));
  }

  Verdict keep_fitting(PrincipalId node, std::set<std::uint32_t> candidates) {
    std::erase_if(candidates, [&](std::uint32_t state) { return !fits(node, state); });
    if (candidates.empty()) return Verdict::Impossible;
    current_[node.value] = *candidates.begin();
    fitting_[node.value] = std::move(candidates);
    return Verdict::Allowed;
  }

  bool fits(PrincipalId node, std::uint32_t state) const {
    const ProgramState::Member& real = real_.member(node);
    const auto cell = [&](std::size_t column) -> const mommie::Value& {
      return states_.value(node.value, state, static_cast<std::uint32_t>(column));
    };
    for (const mommie::PlayedRoles::Part& part : program_.played(node).parts()) {
      const mommie::Role& role = model_.program->roles[part.role];
      const auto& columns = states_.columns.roles[part.role];
      for (std::size_t i = 0; i < role.variables.size(); ++i) {
        if (real.variables[part.variables + i] !=
            on_node(*model_.program, role.variables[i].type, cell(columns.variables + i)))
          return false;
      }
      for (std::size_t i = 0; i < role.inputs.size(); ++i) {
        if (real.inputs[part.inputs + i] != calls_on_node(role.inputs[i], cell(columns.taken + i)))
          return false;
      }
      for (std::size_t i = 0; i < role.outputs.size(); ++i) {
        if (real.outputs[part.outputs + i] !=
            calls_on_node(role.outputs[i], cell(columns.made + i)))
          return false;
      }
    }
    for (std::uint32_t type = 0; type < real.published.size(); ++type) {
      std::set<std::pair<mommie::Value, mommie::Value>> modelled;
      for (const mommie::Value& statement : cell(states_.columns.published + type).list()) {
        modelled.emplace(
            on_node(*model_.program, {mommie::TypeKind::Record, type}, statement.list()[0]),
            statement.list()[1]);
      }
      if (real.published[type] != modelled) return false;
    }
    return true;
  }

  std::set<mommie::Value> calls_on_node(const mommie::Signature& port,
                                        const mommie::Value& calls) const {
    std::set<mommie::Value> all;
    for (const mommie::Value& call : calls.list()) {
      mommie::Value::List arguments = call.list();
      for (std::size_t i = 0; i < arguments.size(); ++i)
        arguments[i] = on_node(*model_.program, port.parameters[i].type, arguments[i]);
      all.emplace(std::move(arguments));
    }
    return all;
  }

  const mommie::check::Instance& model_;
  const CheckedProgram& program_;
  ProgramState real_;
  mommie::check::MemberStates states_;
  mommie::check::Behaviour behaviour_;
  mommie::check::VisibleCells visible_;
  mommie::check::StepTable steps_;
  std::vector<std::uint32_t> current_;            ///< One state that fits, for each member.
  std::vector<std::set<std::uint32_t>> fitting_;  ///< All of them.
  bool met_undefined_ = false;
};

}  // namespace parley::testing

// SPDX-License-Identifier: Apache-2.0
//
// Follows a run of a hierarchy in the model of `parley check`. Each event must be a step of the
// same kind, with the same calls and the same resulting state of the component and the map. An
// event that changes none of these needs no step.
#pragma once

#include "tests/explore/programs/pf/hierarchy_run.h"

namespace parley::testing {

class HierarchyFollower {
 public:
  /// Both outlive it.
  HierarchyFollower(const properties::Protocol& protocol, const checks::Test& test)
      : model_(protocol, test) {}

  ExplainedRun follow(const HierarchyRun& run) {
    std::vector<Explanation> initial;
    model_.for_each_initial([&](const Step& /*step*/, const State& state) {
      for (std::uint32_t i = 0; i < run.initial.size(); ++i) {
        if (!has_levels(state, i, run.initial[i])) return;
      }
      initial.push_back({.state = number_of(state)});
    });
    constexpr std::size_t visits_per_event = 20;
    ExplainedRun result =
        explain(initial, run.events.size(), visits_per_event * run.events.size(),
                [&](const Explanation& from) { return successors(from, run.events[from.events]); });
    // `parley check` says "undecided" at a limit.
    if (result.verdict == Followed::Impossible && (is_exhausted() || !run.is_readable))
      result.verdict = Followed::TooManyStates;
    return result;
  }

 private:
  using State = hierarchy_check::State;
  using Step = hierarchy_check::Step;
  using Steps = std::vector<std::pair<Step, std::uint32_t>>;

  bool is_exhausted() const {
    constexpr std::size_t states_max = 20'000;
    return model_.limit_hit() != nullptr || states_.size() > states_max;
  }
  std::uint32_t number_of(const State& state) {
    return states_.number([&](Writer& out) { state.write(out); }, [&] { return state; });
  }
  const Steps& steps_from(std::uint32_t state) {
    const auto [place, is_new] = steps_.try_emplace(state);
    Steps& steps = place->second;
    if (!is_new || is_exhausted()) return steps;
    model_.for_each_next(states_[state], [&](const Step& step, const State& next) {
      steps.emplace_back(step, number_of(next));
    });
    return steps;
  }

  std::vector<Explanation> successors(const Explanation& from, const HierarchyEvent& event) {
    std::vector<Explanation> found;
    for (const auto& [step, next] : steps_from(from.state)) {
      if (step.kind == event.kind && step.component == event.component &&
          step.level == event.level && model_.components().calls(step.calls) == event.calls &&
          fits(states_[next], event)) {
        found.push_back({from.events + 1, next});
      }
    }
    // The model leaves out these two only if they change nothing.
    const bool is_certain =
        event.kind == HierarchyStep::Announce || event.kind == HierarchyStep::Configure;
    if ((found.empty() || !is_certain) && event.calls.empty() && fits(states_[from.state], event))
      found.push_back({from.events + 1, from.state});
    return found;
  }

  bool fits(const State& state, const HierarchyEvent& event) {
    return has_levels(state, event.component, event.levels) &&
           bytes_of(model_.oracles()[state.oracle].map) == event.map;
  }
  bool has_levels(const State& state, std::uint32_t component, const std::vector<Bytes>& real) {
    const auto [place, is_new] = levels_.try_emplace(state.components[component].state);
    if (is_new) place->second = levels_of(model_.components()[place->first].stack);
    // An untimed agent keeps its delays elsewhere, and writes one byte for each.
    const auto begins = [&](const Bytes& modelled, const Bytes& level) {
      const std::size_t size = modelled.size() - model_.protocol().delays.size();
      return text_of(level).starts_with(text_of(modelled).substr(0, size));
    };
    return std::ranges::equal(place->second, real, begins);
  }

  hierarchy_check::Model model_;
  hierarchy_check::Catalog<State> states_;
  std::map<std::uint32_t, Steps> steps_;                ///< By state.
  std::map<std::uint32_t, std::vector<Bytes>> levels_;  ///< By the state of a component.
};

}  // namespace parley::testing

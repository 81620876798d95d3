// SPDX-License-Identifier: Apache-2.0
//
// Starts, crashes, exclusions and joins. The Oracle changes its map in one step, and each component
// receives the present map in a step of its own, so components can be in different configurations.
#include <bit>

#include "apps/lab/hierarchy_check/model.h"

namespace parley::hierarchy_check {

void Model::for_each_initial(const Visit& visit) {
  // The answers to the questions of all components multiply before the search sees any limit.
  constexpr std::size_t initial_states_max = 4'096;
  const std::uint32_t everybody = (1U << test_.components) - 1;
  const HierarchyShape shape{.fanout = test_.fanout,
                             .components = test_.components,
                             .capabilities = protocol_.stalls() ? oracle::capability_stalls : 0};
  for (std::uint32_t absent = 0; absent < everybody; ++absent) {
    if (static_cast<std::uint32_t>(std::popcount(absent)) > test_.joins) continue;
    std::vector<State> states(1);
    states.front().oracle = oracles_.founded(shape, absent);
    for (std::uint32_t component = 0; component < test_.components; ++component) {
      states.front().components.push_back({components_.unstarted(component)});
    }
    const Visit keep = [&](const Step& step, const State& next) {
      step.violates() ? visit(step, next) : states.push_back(next);
    };
    for (const Step::Kind kind : {Step::Kind::Start, Step::Kind::Configure}) {
      for (std::uint32_t component = 0; component < test_.components; ++component) {
        if ((absent >> component & 1) != 0) continue;
        for (const State& state : std::exchange(states, {})) {
          if (states.size() >= initial_states_max) {
            limit_hit_ = "4,096 combinations of answers at the start";
            break;
          }
          kind == Step::Kind::Start
              ? perform(state, {kind, component}, {Command::Kind::Start}, keep)
              : configure(state, component, keep);
        }
      }
    }
    for (const State& state : states) visit({Step::Kind::Start}, state);
  }
}

void Model::change_membership(const State& state, std::uint32_t component, const Visit& visit) {
  const ComponentState& own = local(state, component);
  const OracleState& oracle = oracles_[state.oracle];
  const auto step = [&](Step::Kind kind) {
    Step made{kind, component};
    made.is_fair = !made.is_fault();
    return made;
  };
  const auto remove = [&](Step::Kind kind) {
    if (oracle.map.retains(PrincipalId{component})) return;
    change_map(state, step(kind), oracles_.removed(state.oracle, component), visit);
  };
  if (!own.is_up()) {
    if (oracle.has(component)) remove(Step::Kind::Remove);
    if (!own.has_run) return start(state, step(Step::Kind::Start), visit);
    if (state.restarts < test_.restarts) start(state, step(Step::Kind::Restart), visit);
    return;
  }
  constexpr std::uint64_t first_map = 2;
  if (oracle.map.number() > first_map) configure(state, component, visit);
  if (own.stack->is_void()) start(state, step(Step::Kind::Reset), visit);
  if (!oracle.has(component) && own.seatings.empty()) {
    change_map(state, step(Step::Kind::Rejoin), oracles_.joined(state.oracle, component), visit);
  }
  if (oracle.has(component) && state.exclusions < test_.exclusions) remove(Step::Kind::Exclude);
  if (state.crashes == test_.crashes) return;
  perform(state, step(Step::Kind::Crash), {Command::Kind::Crash}, visit,
          [this, component](State& next, const Effect& /*effect*/) {
            ++next.crashes;
            std::erase_if(next.reactions,
                          [&](Number input) { return destination_of(input) == component; });
            next.components[component].given = 0;
          });
}

void Model::start(const State& state, const Step& step, const Visit& visit) {
  perform(state, step, {Command::Kind::Start}, visit, [&](State& next, const Effect& /*effect*/) {
    for (const Number input : next.sent) {
      if (destination_of(input) == step.component) insert_sorted(next.reactions, input);
    }
    if (step.kind == Step::Kind::Restart && ++next.restarts == test_.restarts) next.sent.clear();
    next.components[step.component].given = 0;
    next.oracle = oracles_.joined(next.oracle, step.component);
  });
}

void Model::configure(const State& state, std::uint32_t component, const Visit& visit) {
  const Number before = state.components[component].state;
  // A new leader resumes from the latest announcement that a member remembers. So a component takes
  // the position of its last announcement along, in place of the round number.
  std::array<Number, components_max> positions{};
  const std::vector<Seating>& seatings = components_[before].seatings;
  for (std::size_t level = 0; level < seatings.size(); ++level) {
    const Channel* channel = state.channel(seatings[level].configuration);
    if (channel == nullptr) continue;
    const std::uint32_t seat = seatings[level].seat;
    positions[level] = seat == 0 ? channel->announcements.size() : channel->learnt[seat];
  }
  const Command command{.kind = Command::Kind::Configure,
                        .operand = state.oracle,
                        .numbers = {positions.data(), seatings.size()},
                        .part = &oracles_[state.oracle].parts[component]};
  for (const Effect& effect : components_.run(before, command)) {
    if (effect.state == before && effect.calls == 0) continue;
    apply(state, {Step::Kind::Configure, component}, effect, visit, {});
  }
}

void Model::change_map(const State& state, Step step, Number oracle, const Visit& visit) {
  next_ = state;
  next_.oracle = oracle;
  if (step.kind == Step::Kind::Exclude) ++next_.exclusions;
  complete(next_, step, visit);
}

}  // namespace parley::hierarchy_check

// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/model.h"

#include <bit>

namespace parley::hierarchy_check {
namespace {

constexpr std::size_t inputs_max = 64;
constexpr std::size_t timers_max = 10;

}  // namespace

Model::Model(const properties::Protocol& protocol, const checks::Test& test)
    : protocol_(protocol),
      test_(test),
      components_(protocol, test.crashes + test.exclusions + test.joins > 0),
      oracles_(components_),
      observer_(protocol.checks, test, components_, oracles_),
      erases_(std::ranges::any_of(protocol.flows, &properties::Flow::erase)) {
  for (const checks::Test::Input& input : test.inputs) add_inputs(input);
  order_inputs();
}

void Model::add_inputs(const checks::Test::Input& source) {
  const checks::Checks& checks = *protocol_.checks;
  mommie::Value::List values;
  if (source.values == checks::nowhere) {
    const std::size_t count = std::min<std::size_t>(source.limit.value_or(1), inputs_max + 1);
    for (std::size_t i = 1; i <= count; ++i) values.emplace_back(static_cast<std::int64_t>(i));
  } else {
    State before_start{.oracle = oracles_.founded({test_.fanout, test_.components}, 0)};
    for (std::uint32_t component = 0; component < test_.components; ++component) {
      before_start.components.push_back({components_.unstarted(component)});
    }
    const Membership& membership = observer_.membership(observer_.membership_of(before_start));
    const auto set = observer_.monitor(0).value_of(source.values, membership);
    if (set) values = set->list();
    if (!set) limit_hit_ = "input values that are undefined";
  }
  if (inputs_.size() + values.size() > inputs_max) {
    limit_hit_ = "64 input values";
    values.resize(inputs_max - inputs_.size());
  }
  const auto feed = std::ranges::find(checks.feeds, source.method, &checks::Feed::method);
  const std::size_t first = inputs_.size();
  std::uint64_t callback = 0;
  for (const mommie::Value& value : values) {
    Input input{.limit = source.limit.value_or(inputs_max),
                .feed = feed == checks.feeds.end() ? nullptr : &*feed};
    const mommie::Value::List arguments = arguments_of(checks.methods[source.method], value);
    if (arguments.empty()) input.awaits = callback;  // Such calls are all alike.
    for (std::uint32_t component = 0; component < test_.components; ++component) {
      input.calls.push_back(
          components_.number_of(std::vector{checks::Call{component, source.method, arguments}}));
    }
    callback |= std::uint64_t{1} << inputs_.size();
    inputs_.push_back(std::move(input));
  }
  for (std::size_t i = first; i < inputs_.size(); ++i) inputs_[i].callback = callback;
}

/// A component gets one number from several WORKLOADs in the order of their AFTER clauses.
void Model::order_inputs() {
  const auto argument = [&](const Input& input) {
    return components_.calls(input.calls.front()).front().arguments;
  };
  for (Input& later : inputs_) {
    for (std::size_t i = 0; i < inputs_.size(); ++i) {
      const Input& earlier = inputs_[i];
      if (later.feed == nullptr || earlier.feed == nullptr) continue;
      if (!later.feed->follows(*earlier.feed) || argument(earlier) != argument(later)) continue;
      const bool is_certain = earlier.feed->reach == checks::Feed::Reach::All;
      (is_certain ? later.awaits : later.precludes) |= std::uint64_t{1} << i;
    }
  }
}

void Model::for_each_next(const State& state, const Visit& visit) {
  for (std::uint32_t component = 0; component < test_.components; ++component) {
    const ComponentState& own = local(state, component);
    if (own.is_up()) give_inputs(state, component, visit);
    for (std::uint32_t level = 0; level < own.seatings.size(); ++level) {
      if (own.seatings[level].seat == 0) {
        announce(state, component, level, visit);
        finish(state, component, level, visit);
      } else {
        learn(state, component, visit);
      }
    }
    expire_timers(state, component, visit);
    change_membership(state, component, visit);
  }
  const std::vector<MapChange>& reports = oracles_[state.oracle].reports;
  for (std::uint32_t i = 0; i < reports.size(); ++i) {
    change_map(state, {.kind = Step::Kind::Promote, .variant = i},
               oracles_.promoted(state.oracle, i), visit);
  }
}

void Model::give_inputs(const State& state, std::uint32_t component, const Visit& visit) {
  const std::uint64_t given = state.components[component].given;
  std::uint64_t closed = given;
  for (std::size_t i = 0; i < inputs_.size(); ++i) {
    if ((given >> i & 1) != 0) closed |= inputs_[i].precludes;
  }
  for (std::uint32_t i = 0; i < inputs_.size(); ++i) {
    const Input& input = inputs_[i];
    const auto count = static_cast<std::uint32_t>(std::popcount(given & input.callback));
    if ((closed >> i & 1) != 0 || count >= input.limit || (input.awaits & ~given) != 0) continue;
    const bool is_fair = input.feed != nullptr && input.feed->reach == checks::Feed::Reach::All;
    perform(state, {Step::Kind::Input, component, 0, i, is_fair},
            {.kind = Command::Kind::Input, .operand = input.calls[component]}, visit,
            [component, i](State& next, const Effect& /*effect*/) {
              next.components[component].given |= std::uint64_t{1} << i;
            });
  }
  for (const Number reaction : state.reactions) {
    if (destination_of(reaction) != component) continue;
    perform(state, {Step::Kind::Reaction, component, 0, reaction},
            {.kind = Command::Kind::Input, .operand = reaction}, visit,
            [reaction](State& next, const Effect& /*effect*/) {
              std::erase(next.reactions, reaction);
            });
  }
}

void Model::expire_timers(const State& state, std::uint32_t component, const Visit& visit) {
  const std::vector<std::size_t>& timers = local(state, component).timers;
  for (std::uint32_t level = 0; level < timers.size(); ++level) {
    if (timers[level] > timers_max) {
      limit_hit_ = "10 values behind a [delay]";
      continue;
    }
    const std::uint64_t all = (std::uint64_t{1} << timers[level]) - 1;
    for (std::uint64_t some = all; some > 0; --some) {
      perform(state, {Step::Kind::Expire, component, level, 0, some == all},
              {.kind = Command::Kind::Expire, .level = level, .operand = some}, visit);
    }
  }
}

void Model::perform(const State& state, const Step& step, const Command& command,
                    const Visit& visit, const Change& change) {
  for (const Effect& effect : components_.run(state.components[step.component].state, command)) {
    apply(state, step, effect, visit, change);
  }
}

void Model::apply(const State& state, Step step, const Effect& effect, const Visit& visit,
                  const Change& change) {
  next_ = state;
  next_.components[step.component].state = effect.state;
  if (change) change(next_, effect);
  if (!effect.promotions.empty()) next_.oracle = oracles_.reported(next_.oracle, effect.promotions);
  const std::vector<Seating>& seatings = components_[effect.state].seatings;
  for (std::size_t level = 0; level < seatings.size(); ++level) {
    Channel* channel = next_.channel(seatings[level].configuration);
    if ((effect.voided >> level & 1) == 0 || channel == nullptr) continue;
    channel->voided = channel->announcements.size();
    channel->contributions = {};
  }
  step.calls = effect.calls;
  complete(next_, step, visit);
}

/// Updates the tokens in flight and the monitor, and visits the resulting states.
void Model::complete(State& next, Step& step, const Visit& visit) {
  update_channels(next);
  Event event{.component = step.component, .is_fault = step.is_fault()};
  if (step.kind == Step::Kind::Start || step.kind == Step::Kind::Restart ||
      step.kind == Step::Kind::Reset) {
    event.kind = Event::Kind::Started;
  } else if (step.kind == Step::Kind::Crash) {
    event.kind = Event::Kind::Crashed;
  } else if (step.kind == Step::Kind::Configure && local(next, step.component).seatings.empty()) {
    event.kind = Event::Kind::Excluded;
  }
  if (step.calls != 0 || event.is_fault || event.kind != Event::Kind::None) {
    step.checked = &observer_.check_step(next, event, step.calls);
    next.monitor = step.checked->monitor;
  }
  if (event.is_fault) next.counts_fresh = false;
  if (protocol_.checks->reads_fresh && !next.counts_fresh) {
    const Observation& seen = observer_[observer_.observe(next)];
    next.counts_fresh = seen.is_stable && seen.obligations.empty();
    if (next.counts_fresh) next.monitor = observer_.with_fresh(next.monitor);
  }
  add_reactions(next, step, 0, visit);
}

/// Visits a state for each choice among the inputs of the step's reactions from `first` on.
void Model::add_reactions(const State& next, const Step& step, std::size_t first,
                          const Visit& visit) {
  if (step.checked == nullptr || first == step.checked->reactions.size()) {
    return visit(step, next);
  }
  for (const Number input : step.checked->reactions[first]) {
    State chosen = next;
    const std::uint32_t to = destination_of(input);
    if (local(next, to).is_up() || !local(next, to).has_run) insert_sorted(chosen.reactions, input);
    if (to != step.component && next.restarts < test_.restarts) insert_sorted(chosen.sent, input);
    add_reactions(chosen, step, first + 1, visit);
  }
}

std::size_t Model::memory() const {
  return components_.memory() + oracles_.memory() + observer_.memory() +
         finishes_.memory(2 * sizeof(Finish));
}

}  // namespace parley::hierarchy_check

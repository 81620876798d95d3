// SPDX-License-Identifier: Apache-2.0
//
// The steps that a small hierarchy can take in one TEST of a protocol: inputs, the parts of a token
// round, timers, and changes of membership. docs/testing/checking-hierarchies.md describes the
// model. The components are real stacks (components.h), and the Oracle is the real map.
#pragma once

#include <functional>

#include "apps/lab/hierarchy_check/observer.h"

namespace parley::hierarchy_check {

struct Step {
  enum class Kind : std::uint8_t {
    Input,      ///< An input of the TEST.
    Reaction,   ///< An input with which an application answers an output.
    Announce,   ///< A leader begins a round.
    Learn,      ///< A follower receives an announcement.
    Finish,     ///< A leader aggregates contributions.
    Expire,     ///< Timers of an agent expire.
    Promote,    ///< The Oracle records a promotion.
    Configure,  ///< A component receives the present map.
    Crash,
    Remove,   ///< The Oracle removes a component that has crashed.
    Restart,  ///< A component starts again and joins.
    Start,    ///< A component starts for the first time.
    Exclude,  ///< The Oracle removes a running component.
    Rejoin,   ///< An excluded component joins again.
    Reset,    ///< A component that followed a lost root drops its state and joins again.
  };
  static constexpr std::size_t kinds = static_cast<std::size_t>(Kind::Reset) + 1;

  Kind kind = Kind::Input;
  std::uint32_t component = 0;
  std::uint32_t level = 0;
  /// Tells apart the steps of one kind, component and level that must each happen eventually.
  std::uint32_t variant = 0;
  bool is_fair = true;  ///< It cannot be put off for ever.
  Seats absent = 0;     ///< Finish: the seats whose contributions are missing.
  Seats outdated = 0;   ///< Finish, Learn: the seats whose sender has a newer value.
  Number calls = 0;
  const CheckedStep* checked = nullptr;  ///< Null if the monitor had nothing to do.

  bool is_fault() const {
    return kind == Kind::Crash || kind == Kind::Restart || kind == Kind::Start ||
           kind == Kind::Exclude;
  }
  bool violates() const { return checked != nullptr && !checked->outcome.violated.empty(); }
};

/// The state is valid during the call only.
using Visit = std::function<void(const Step& step, const State& next)>;

class Model {
 public:
  /// Both outlive it. Precondition: the test has at most components_max components.
  Model(const properties::Protocol& protocol, const checks::Test& test);

  /// If a step violates an invariant while the hierarchy starts, it is visited with its state.
  void for_each_initial(const Visit& visit);
  /// Leaves out steps that change nothing, and those that only discard tokens.
  void for_each_next(const State& state, const Visit& visit);

  const properties::Protocol& protocol() const { return protocol_; }
  const checks::Test& test() const { return test_; }
  const Components& components() const { return components_; }
  const OracleStates& oracles() const { return oracles_; }
  Observer& observer() { return observer_; }
  /// Why some steps were not followed; null if all were.
  const char* limit_hit() const {
    return limit_hit_ != nullptr ? limit_hit_ : components_.limit_hit();
  }
  /// Whether a value was dropped as lost, because its sender had more than the test's BACKLOG.
  bool has_overflowed() const { return has_overflowed_; }
  std::size_t memory() const;

 private:
  /// One value of one callback. Masks have a bit for each position in `inputs_`.
  struct Input {
    std::vector<Number> calls{};  ///< By component.
    std::uint64_t callback = 0;   ///< The inputs that share its limit.
    std::uint32_t limit = 0;      ///< For each component, since it started.
    std::uint64_t awaits = 0;     ///< Inputs that have to come first.
    std::uint64_t precludes = 0;  ///< Inputs that cannot follow.
    const checks::Feed* feed = nullptr;
  };
  /// One way to finish a round that changes something.
  struct Finish {
    const Effect* effect = nullptr;
    std::array<std::uint32_t, components_max> skipped{};  ///< Older contributions, by seat.
    Seats absent = 0;
    Seats outdated = 0;
    std::uint32_t turn = 0;
    bool is_fair = false;
  };
  using Change = std::function<void(State& next, const Effect& effect)>;

  // Inputs and the effects of any step (model.cc).
  void add_inputs(const checks::Test::Input& source);
  void order_inputs();
  void give_inputs(const State& state, std::uint32_t component, const Visit& visit);
  void expire_timers(const State& state, std::uint32_t component, const Visit& visit);
  void perform(const State& state, const Step& step, const Command& command, const Visit& visit,
               const Change& change = {});
  void apply(const State& state, Step step, const Effect& effect, const Visit& visit,
             const Change& change);
  void complete(State& next, Step& step, const Visit& visit);
  void add_reactions(const State& next, const Step& step, std::size_t first, const Visit& visit);
  std::uint32_t destination_of(Number input) const {
    return components_.calls(input).front().component;
  }
  const ComponentState& local(const State& state, std::uint32_t component) const {
    return components_[state.components[component].state];
  }

  // Token rounds (rounds.cc).
  std::uint32_t turns(const Seating& seating) const;
  void announce(const State& state, std::uint32_t component, std::uint32_t level,
                const Visit& visit);
  void add_announcement(State& next, Number configuration, Number announcement);
  void learn(const State& state, std::uint32_t component, const Visit& visit);
  void finish(const State& state, std::uint32_t component, std::uint32_t level, const Visit& visit);
  std::vector<Finish> finishes_of(Number leader, std::uint32_t level, const Channel& channel);
  static void add_finish(std::vector<Finish>& all, Finish finish);
  void update_channels(State& next);
  bool update_channel(const State& next, Channel& channel);

  // Membership (membership.cc).
  void change_membership(const State& state, std::uint32_t component, const Visit& visit);
  void start(const State& state, const Step& step, const Visit& visit);
  void configure(const State& state, std::uint32_t component, const Visit& visit);
  void change_map(const State& state, Step step, Number oracle, const Visit& visit);

  const properties::Protocol& protocol_;
  const checks::Test& test_;
  Components components_;
  OracleStates oracles_;
  Observer observer_;
  std::vector<Input> inputs_{};
  Catalog<std::vector<Finish>> finishes_;
  bool erases_;
  bool has_overflowed_ = false;
  const char* limit_hit_ = nullptr;
  State next_{};  ///< Reused by each step, so that a step allocates nothing.
};

}  // namespace parley::hierarchy_check

// SPDX-License-Identifier: Apache-2.0
//
// One random run of a .pf protocol within the budgets of a TEST. It has what the model replaces: a
// topology plugin, tokens that are lost, repeated and reordered, round numbers, and agents that
// count time. The Oracle is its map, and the run decides whom it removes.
#pragma once

#include <deque>

#include "apps/lab/conformance/default_config.h"
#include "core/base/digest.h"
#include "tests/explore/programs/following.h"
#include "tests/explore/programs/pf/observed_topology.h"

namespace parley::testing {

/// For each level, the standing and the state of its agent, without ticks and round numbers. The
/// states of the delays come last. The result is empty for a component that is down.
inline std::vector<Bytes> levels_of(const std::optional<Stack>& stack) {
  std::vector<Bytes> levels;
  for (std::size_t level = 0; stack && level < stack->levels(); ++level) {
    Bytes encoded;
    StateWriter state{encoded};
    dynamic_cast<const properties::InterpretedAgent&>(stack->agent(level, 0))
        .InterpretedAgent::encode(state);
    Reader in{encoded};
    constexpr int place_numbers = 7;  // PlacedAgent::encode_place writes them.
    for (int i = 0; i < place_numbers; ++i) in.varint();
    Writer out{levels.emplace_back()};
    out.varint(stack->epoch(level).value);
    out.varint(stack->full_members(level));
    out.flag(stack->is_full(level));
    out.raw(in.rest());
  }
  return levels;
}

inline Bytes bytes_of(const oracle::Map& map) {
  Bytes bytes;
  Writer out{bytes};
  map.write(out);
  return bytes;
}

struct HierarchyEvent {
  HierarchyStep kind = HierarchyStep::Start;
  std::uint32_t component = 0;
  std::uint32_t level = 0;
  std::vector<checks::Call> calls{};
  std::vector<Bytes> levels{};  ///< Of the component afterwards.
  Bytes map{};                  ///< Afterwards.
};

class HierarchyRun final : private RoundObserver, private StackEffects, private Application {
 public:
  HierarchyRun(const properties::Protocol& protocol, const checks::Test& test, std::uint64_t seed)
      : checks_(*protocol.checks),
        left_(test),
        prng_(seed),
        plan_{.protocols = {std::make_shared<properties::InterpretedProtocol>(protocol)},
              .period = 10ms},
        topology_(any_topology()),
        config_(default_config(topology_)),
        topologies_(*built_plugins().catalogue.factory<TopologyFactory>(PARLEY_KIND_TOPOLOGY,
                                                                        topology_.name),
                    *this),
        map_({test.fanout, test.components}),
        members_(test.components) {
    plan_.topology = &topologies_;
    plan_.config = &config_;
    found(test.joins > 0 ? prng_.below(test.components) : test.components);
  }

  /// Takes random steps, with faults if the TEST has a budget for them.
  void wander(std::size_t steps, bool loses_tokens) {
    for (; steps > 0; --steps) {
      const auto component = static_cast<std::uint32_t>(prng_.below(members_.size()));
      const std::uint64_t choice = prng_.below(12);
      if (choice < 2) {
        change_membership(component);
      } else if (choice < 3) {
        give_input(component);
      } else if (choice < 5 || tokens_.empty()) {
        tick(component);
      } else {
        if (loses_tokens) disturb_tokens();
        deliver();
      }
    }
  }
  /// Gives the remaining inputs, and lets all components run for that many periods.
  void run_fairly(std::size_t periods) {
    for (; periods > 0; --periods) {
      for (std::uint32_t component = 0; component < members_.size(); ++component) {
        give_input(component);
        tick(component);
        for (std::size_t waiting = tokens_.size(); waiting > 0; --waiting) deliver();
      }
    }
  }
  std::string topology() const { return topology_.name; }

  std::vector<std::vector<Bytes>> initial;  ///< The levels of each component.
  std::vector<HierarchyEvent> events;
  bool is_readable = true;  ///< False: a call had arguments that checks cannot represent.

 private:
  struct Member {
    std::optional<Stack> stack{};
    Bytes kept{};
    bool has_run = false;
    std::uint64_t map = 0;               ///< The number of the last one that it received.
    std::vector<checks::Call> inputs{};  ///< Those that it has not had since it started.
  };
  struct InFlight {
    std::uint32_t from, to, level;
    Bytes token;
  };

  const parley_plugin& any_topology() {
    const std::array names{"token_ring", "tree", "star", "sst", "gossip"};
    const std::size_t usable = names.size() - (plan_.protocols[0]->folds_repeatedly() ? 0 : 1);
    const char* name = names[prng_.below(usable)];
    return *built_plugins().catalogue.find(PARLEY_KIND_TOPOLOGY, name)->descriptor;
  }

  void found(std::uint64_t absent) {
    std::vector<MapChange> joins;
    for (current_ = 0; current_ < members_.size(); ++current_) {
      if (current_ != absent) joins.push_back(own_join());
    }
    map_.apply(joins);
    for (current_ = 0; current_ < members_.size(); ++current_) {
      if (current_ != absent) {
        start();
        configure();
      }
      initial.push_back(levels_of(own().stack));
    }
    calls_.clear();
  }

  Member& own() { return members_[current_]; }
  PrincipalId self() const { return PrincipalId{current_}; }
  MapChange own_join() const {
    return {.kind = MapChangeKind::Join, .component = self(), .life = map_.life_of(self()) + 1};
  }
  void change_map(const MapChange& change) { map_.apply({&change, 1}); }
  void start() {
    if (own().stack) own().stack->keep(own().kept);
    own().stack.emplace(plan_, self()).recover(std::exchange(own().kept, {}));
    own().stack->start(*this);
    own().has_run = true;
    own().inputs.clear();
    for (const checks::Test::Input& input : left_.inputs) {
      for (std::int64_t number = 1; number <= input.limit.value(); ++number)
        own().inputs.push_back({current_, input.method, {mommie::Value{number}}});
    }
  }
  void configure() {
    own().map = map_.number();
    own().stack->configure(map_.part_of(self()), *this);
  }

  bool spends(std::uint32_t& budget) {
    if (budget == 0 || prng_.below(6) != 0) return false;
    --budget;
    return true;
  }
  std::optional<HierarchyStep> next_change() {
    const bool is_member = !map_.part_of(self()).empty();
    if (!own().has_run) return HierarchyStep::Start;
    if (!own().stack) {
      if (is_member && prng_.below(3) != 0) return HierarchyStep::Remove;
      if (std::exchange(left_.restarts, left_.restarts / 2) > 0) return HierarchyStep::Restart;
      return std::nullopt;
    }
    if (spends(left_.crashes)) return HierarchyStep::Crash;
    if (is_member && spends(left_.exclusions)) return HierarchyStep::Exclude;
    if (own().stack->is_void()) return HierarchyStep::Reset;
    if (own().map != map_.number()) return HierarchyStep::Configure;
    if (!is_member) return HierarchyStep::Rejoin;
    std::erase_if(promotions_, [&](const MapChange& report) {
      const SharedEntity entity = map_.entity(report.entity);
      return entity == nullptr || entity->epoch != report.epoch;
    });
    return promotions_.empty() ? std::nullopt : std::optional{HierarchyStep::Promote};
  }
  void change_membership(std::uint32_t component) {
    current_ = component;
    const std::optional<HierarchyStep> kind = next_change();
    if (!kind) return;
    begin_step(*kind, 0);
    if (kind == HierarchyStep::Crash) {
      own().stack->keep(own().kept);
      own().stack.reset();
    } else if (kind == HierarchyStep::Remove || kind == HierarchyStep::Exclude) {
      change_map({.kind = MapChangeKind::Leave, .component = self()});
    } else if (kind == HierarchyStep::Configure) {
      configure();
    } else if (kind == HierarchyStep::Promote) {
      current_ = 0;  // The model attributes this step to the first component.
      change_map(promotions_.back());
      promotions_.pop_back();
    } else {
      if (kind != HierarchyStep::Rejoin) start();
      change_map(own_join());
    }
    end_step();
  }

  void give_input(std::uint32_t component) {
    current_ = component;
    std::vector<checks::Call>& inputs = own().inputs;
    if (!own().stack || inputs.empty()) return;
    std::swap(inputs.back(), inputs[prng_.below(inputs.size())]);
    begin_step(HierarchyStep::Input, 0);
    calls_.push_back(inputs.back());
    own().stack->input(0, static_cast<std::uint16_t>(inputs.back().method),
                       checks::write_arguments(checks_, inputs.back()), *this);
    inputs.pop_back();
    end_step();
  }
  void tick(std::uint32_t component) {
    current_ = component;
    // A component that has not joined has no lease, and AgentMachine gives it no ticks.
    if (!own().stack || own().stack->entity(0) == nullptr) return;
    is_ticking_ = true;
    begin_step(HierarchyStep::Expire, 0);
    own().stack->tick(*this);
    end_step();
    is_ticking_ = false;
  }
  void disturb_tokens() {
    const std::uint64_t choice = prng_.below(12);
    if (choice == 0) tokens_.push_back(tokens_.front());
    if (choice == 1) std::swap(tokens_.front(), tokens_[prng_.below(tokens_.size())]);
    if (choice == 2) tokens_.pop_front();
  }
  void deliver() {
    if (tokens_.empty()) return;
    const InFlight one = std::move(tokens_.front());
    tokens_.pop_front();
    current_ = one.to;
    if (own().stack) own().stack->on_token(PrincipalId{one.from}, one.level, one.token, *this);
    end_step();
  }

  std::uint32_t new_level() const override {
    return static_cast<std::uint32_t>(members_[current_].stack->levels() - 1);
  }
  void begin_step(HierarchyStep kind, std::uint32_t level) override {
    end_step();
    step_ = {kind, level};
  }
  void end_step() {
    if (!step_) return;
    events.push_back({step_->first, current_, step_->second, std::exchange(calls_, {}),
                      levels_of(own().stack), bytes_of(map_)});
    step_.reset();
  }
  /// A stack ticks the agent of each level after the topology of the level below.
  void on_ticked(std::uint32_t level) override {
    if (is_ticking_ && level < new_level()) begin_step(HierarchyStep::Expire, level + 1);
  }

  Application& application(std::size_t /*protocol*/) override { return *this; }
  bool is_silent() const override { return initial.size() < members_.size(); }
  void send(PrincipalId to, std::uint32_t level, ByteView token) override {
    tokens_.push_back({current_, to.value, level, to_bytes(token)});
  }
  void promote(const Entity& entity, EntityId member) override {
    promotions_.push_back({.kind = MapChangeKind::Promote,
                           .entity = entity.id,
                           .member = member,
                           .epoch = entity.epoch});
  }
  void note(const NoteDeclaration& /*note*/, const Entity& /*entity*/,
            std::uint64_t /*value*/) override {}

  void call(std::uint16_t method, ByteView arguments) override { add(method, false, arguments); }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    Bytes numbers;
    Writer out{numbers};
    set.write(out);
    add(method, true, numbers);
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    const bool answer = prng_.below(2) == 0;
    add(method, false, arguments);
    if (is_readable) calls_.back().refused = !answer;
    return answer;
  }
  void add(std::uint16_t upcall, bool each, ByteView arguments) {
    const auto read =
        checks::read_calls(checks_, current_, checks_.callbacks + upcall, each, arguments);
    if (read) calls_.insert(calls_.end(), read->begin(), read->end());
    is_readable &= read.has_value();
  }

  const checks::Checks& checks_;
  checks::Test left_;  ///< With the budgets that remain.
  Prng prng_;
  StackPlan plan_;
  const parley_plugin& topology_;
  Config config_;
  ObservedTopologies topologies_;
  oracle::Map map_;
  std::vector<MapChange> promotions_;
  std::vector<Member> members_;
  std::deque<InFlight> tokens_;

  // The step that is in progress.
  std::uint32_t current_ = 0;
  std::optional<std::pair<HierarchyStep, std::uint32_t>> step_;
  std::vector<checks::Call> calls_;
  bool is_ticking_ = false;
};

}  // namespace parley::testing

// SPDX-License-Identifier: Apache-2.0
//
// The states of single components, and the steps between them. A state is a real Stack with the
// interpreter's agents. Its topology does only what a Command says, so the search can choose any
// behaviour that core/api/topology.h allows. Round numbers and timeouts are reset after each step,
// which keeps the number of states finite. Each step is computed once.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "apps/lab/hierarchy_check/catalog.h"
#include "apps/lang/properties/checks/calls.h"
#include "apps/lang/properties/untimed_agent.h"
#include "core/api/oracle.h"
#include "oracle/hierarchy/stack.h"

namespace parley::hierarchy_check {

/// A component's place in one configuration of an entity.
struct Seating {
  Number configuration = no_number;
  std::uint32_t seat = 0;  ///< 0 leads.
};

struct ComponentState {
  std::uint32_t component = 0;
  std::optional<Stack> stack{};  ///< Empty while the component is down.
  Bytes kept{};                  ///< Its [durable] properties while it is down.
  bool has_run = false;
  std::vector<Seating> seatings{};    ///< By level. Only the last one can be a follower's.
  Number contribution = no_number;    ///< What it would send from its seat as a follower.
  std::vector<std::size_t> timers{};  ///< By level.
  Number membership = 0;  ///< Equal for states that a HierarchyStanding cannot tell apart.

  bool is_up() const { return stack.has_value(); }
};

struct Command {
  enum class Kind : std::uint8_t {
    Start,
    Crash,
    Configure,
    Input,
    Announce,
    Learn,
    Finish,
    Expire
  };
  Kind kind = Kind::Start;
  std::uint32_t level = 0;
  /// The round number modulo the number of members. It decides whose turn it is to take an element
  /// with [erase], or to be admitted.
  std::uint32_t turn = 0;
  /// Configure: a number that identifies `part`. Input: the call. Learn: the announcement.
  /// Expire: a bit for each timer.
  std::uint64_t operand = 0;
  /// Finish: the contribution of each seat, or no_number. Configure: for each level, the position
  /// of the announcement that the component learnt last among those of its entity.
  std::span<const Number> numbers{};
  const HierarchyPart* part = nullptr;
};

/// One result of a Command. There are several if the protocol asks its application a question.
struct Effect {
  Number state = 0;
  Number calls = 0;  ///< Between the application and the protocol; 0 is the empty list.
  Number announcement = no_number;
  std::uint32_t voided = 0;  ///< A bit for each level whose rounds in flight no longer count.
  std::vector<MapChange> promotions{};
  friend bool operator==(const Effect&, const Effect&) = default;
};

class Components {
 public:
  /// `protocol` has checks, and outlives this object.
  Components(const properties::Protocol& protocol, bool replaces_leaders);
  Components(const Components&) = delete;
  Components& operator=(const Components&) = delete;

  /// The state of a component that has never run.
  Number unstarted(std::uint32_t component);
  const std::vector<Effect>& run(Number state, const Command& command);

  const ComponentState& operator[](Number state) const { return states_[state]; }
  const properties::UntimedAgent& agent(Number state, std::size_t level) const;
  /// Entities that differ only in which members are full have the same number.
  Number number_of(const SharedEntity& entity);
  const Entity& configuration(Number number) const { return *configurations_[number]; }
  Number number_of(std::vector<checks::Call> calls);
  const std::vector<checks::Call>& calls(Number number) const { return calls_[number]; }

  /// Why some step could not be followed completely; null if all could.
  const char* limit_hit() const { return limit_hit_; }
  std::size_t states() const { return states_.size(); }
  std::size_t runs() const { return effects_.size(); }
  std::size_t memory() const;

 private:
  class Recorder;

  std::vector<Effect> run_with_all_answers(Number state, const Command& command);
  void perform(ComponentState& state, const Command& command, Recorder& recorder);
  Bytes token_of(const Command& command) const;
  Number number_of(ComponentState state);
  void describe(ComponentState& state);
  Number number_of_bytes(ByteView bytes) { return bytes_.intern(bytes).id; }

  const checks::Checks& checks_;
  Config config_{};
  std::unique_ptr<TopologyFactory> topology_;
  StackPlan plan_;
  Catalog<ComponentState> states_;
  Catalog<std::vector<Effect>> effects_;
  Catalog<SharedEntity> configurations_;
  Catalog<std::vector<checks::Call>> calls_;
  ByteInterner bytes_;  ///< Contributions, announcements and memberships.
  const char* limit_hit_ = nullptr;
};

}  // namespace parley::hierarchy_check

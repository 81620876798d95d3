// SPDX-License-Identifier: Apache-2.0
//
// One hierarchy under test: makes its components do what their practice says, writes down what
// they and their protocols say to each other, and checks every claim at the moment it is about.
// The same for the small HierarchyWorld and for deployments that are simulated whole.
#pragma once

#include <optional>

#include "apps/checkers/invariants.h"
#include "apps/lab/hierarchy/practice.h"
#include "core/api/agent_ports.h"
#include "core/base/duration.h"
#include "core/base/prng.h"

namespace parley {

/// Where a trial takes place.
struct TrialStage {
  PrincipalSet members{};  ///< Who is a component.
  Duration period{};       ///< Of the topology.
  StackOf stacks{};
  EntityOf oracle{};  ///< Where it can be asked.
  /// Gives a component an input after a while; it is lost if the component is down by then.
  std::function<void(std::uint32_t component, PortId port, Bytes arguments, Duration after)> give{};
  /// Whether each output is passed on at the moment it is made, so that it can be compared with
  /// the root that its component follows.
  bool checks_loss_notices = false;
};

class Trial {
 public:
  Trial(const Protocols& protocols, TrialStage stage, std::uint64_t seed);

  /// Whether there is a practice for each protocol.
  bool has_claims() const;
  /// Effect: somebody does something by himself.
  void act();

  // What happens in the world.
  void on_begun(std::uint32_t component);
  /// It was taken for dead, and heard of that.
  void on_excluded(std::uint32_t component);
  /// Its application was notified that the hierarchy restarted as this generation.
  void on_state_lost(std::uint32_t component, std::uint64_t generation) {
    notified_[component] = generation;
  }
  /// An input is on its way. It may be stored, and its answer lost in a crash.
  void on_offered(std::uint32_t component, PortId port, ByteView arguments);
  /// The component's input was taken. Numbers that are new with it come up by themselves, too.
  void on_input(std::uint32_t component, PortId port, ByteView arguments);
  void on_output(std::uint32_t component, PortId port, ByteView arguments);
  void on_asked(std::uint32_t component, PortId port, ByteView arguments, bool answer);

  /// Called now and then once nothing is hurt any more: last numbers come up, and all components
  /// that are up must be full and hear of them (L-...). Whether that is so.
  bool is_settled();
  /// Effect: all of that once more.
  void unsettle() { expects_ = false; }
  /// How many upcalls the slowest component is from the end, where they count; else 0. After the
  /// loss of a root all may have to go through every phase that one of them had gone through alone.
  std::uint64_t backlog() const;
  /// What is missing.
  std::string unsettled() const;

  const std::optional<Violation>& violation() const { return violation_; }
  /// At this moment.
  HierarchyStanding standing() const { return {stage_.stacks, components_, stage_.oracle}; }
  /// Of protocol number `protocol`.
  const Chronicle& chronicle(std::size_t protocol = 0) const { return plays_[protocol].past; }
  /// How many numbers came up by themselves.
  std::uint64_t numbers(std::size_t protocol = 0) const { return plays_[protocol].numbers; }

 private:
  /// A protocol and what was made of it.
  struct Play {
    const Practice* practice;
    Chronicle past;
    std::map<const Claim*, ClaimMemory> memories{};
    std::uint64_t numbers = 0;
    IntegerSet expected{};  ///< At the end.
    /// What was sent to each component by others. Links are reliable: it is sent again to who is
    /// back.
    std::map<std::uint32_t, IntegerSet> sent{};
  };

  void act(std::size_t protocol);
  void come_up(Play& play, std::uint64_t last);
  void follow(std::size_t protocol, const Habit& habit, std::uint32_t component,
              const IntegerSet& numbers);
  void give(std::size_t protocol, std::string_view callback, std::uint32_t component,
            const IntegerSet& numbers, Duration after);
  void react(std::size_t protocol, const PortCall& said);
  IntegerSet taken_over(const Play& play, std::string_view state, const IntegerSet& asked);
  void say(std::size_t protocol, const PortCall& said, bool is_upcall);
  void check_loss_notice(const PortCall& said);
  bool follows_latest_root(std::uint32_t component);
  PortCall read(const MethodPort& port, bool is_input, std::uint32_t component, ByteView arguments);
  static bool has_begun(const Play& play, std::uint32_t component);
  bool lacks_outcome(const Play& play, std::uint32_t component) const;

  Protocols protocols_;
  AgentPorts ports_;
  TrialStage stage_;
  std::vector<PrincipalId> members_;
  std::uint32_t components_;  ///< Their numbers are below.
  Prng prng_;
  std::vector<Play> plays_{};
  std::optional<Violation> violation_{};
  std::map<std::uint32_t, std::uint64_t> notified_{};  ///< By component, since it started.
  std::uint64_t incarnation_ = 0;                      ///< Of the latest root that anybody follows.
  bool expects_ = false;                               ///< The last numbers have come up.
};

}  // namespace parley

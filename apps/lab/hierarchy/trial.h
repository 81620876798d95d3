// SPDX-License-Identifier: Apache-2.0
//
// One hierarchy under test. The trial gives its components the workload of their protocols' checks,
// and evaluates those checks at every call. Once the faults have ended, it decides whether the
// hierarchy recovers and keeps its LEADSTO properties. Simulations of whole deployments, replays
// and the storm tests all use it.
#pragma once

#include <optional>

#include "apps/lab/hierarchy/protocol_watch.h"
#include "apps/lab/hierarchy/standing.h"
#include "apps/lab/hierarchy/workload.h"
#include "apps/lang/properties/checks/of_protocols.h"
#include "core/api/agent_ports.h"

namespace parley {

/// Where a trial takes place.
struct TrialStage {
  PrincipalSet members{};            ///< Who is a component.
  std::vector<std::string> names{};  ///< By the number of the principal.
  Duration period{};                 ///< Of the topology.
  StackOf stacks{};
  EntityOf oracle{};  ///< Where it can be asked.
  /// Gives a component an input after a while; it is lost if the component is down by then.
  /// Without it, the trial has no workload.
  std::function<void(std::uint32_t component, PortId port, Bytes arguments, Duration after)> give{};
  /// Whether each output is passed on at the moment it is made, so that it can be compared with
  /// the root that its component follows.
  bool checks_loss_notices = false;
  /// Whether a component can store an input and crash before the trial hears of it.
  bool may_miss_inputs = false;
  /// Whether one component often gets its numbers late. Without that, a protocol that fails to wait
  /// for all components is caught only if a fault happens to delay one.
  bool has_slow_inputs = false;
};

class Trial {
 public:
  /// The methods of the checks are matched with those of the protocols by their names.
  Trial(const Protocols& protocols, const checks::ProtocolChecks& checks, TrialStage stage,
        std::uint64_t seed);

  /// Issues the next number of each workload.
  void act();

  // What happens in the world.
  void on_begun(std::uint32_t component);
  /// It was taken for dead, and heard of that.
  void on_excluded(std::uint32_t component);
  /// A candidate has become a full member.
  void on_promoted();
  /// Its application was notified that the hierarchy restarted as this generation.
  void on_state_lost(std::uint32_t component, std::uint64_t generation) {
    notified_[component] = generation;
  }
  /// An input that does not come from the workload is on its way.
  void on_offered(std::uint32_t component, PortId port, ByteView arguments);
  /// The component has answered an input.
  void on_input(std::uint32_t component, PortId port, ByteView arguments, bool is_taken = true);
  void on_output(std::uint32_t component, PortId port, ByteView arguments);
  void on_asked(std::uint32_t component, PortId port, ByteView arguments, bool answer);

  /// Call it repeatedly once the faults have ended. It waits until all running components are full
  /// members and the open obligations are met. Then it issues fresh numbers, and returns true when
  /// the obligations that follow are met as well.
  bool is_settled();
  /// Starts that procedure again.
  void unsettle();
  /// The number of open obligations. After the loss of a root, all components may have to go
  /// through every phase that one of them had gone through alone.
  std::uint64_t backlog() const;
  /// What is missing.
  std::string unsettled() const;
  /// A LEADSTO property whose consequence is still awaited.
  std::optional<Violation> unmet() const;

  const std::optional<Violation>& violation() const { return violation_; }
  /// Also lists the protocols that have nothing to check. CheckTally::instance is left empty.
  std::vector<CheckTally> tallies() const;
  /// At this moment.
  HierarchyStanding standing() const { return {stage_.stacks, components_, stage_.oracle}; }
  /// How many numbers the first protocol's workload has issued.
  std::uint64_t numbers() const { return plays_[0] ? plays_[0]->workload.numbers() : 0; }

 private:
  /// A protocol that has checks.
  struct Play {
    ProtocolWatch watch;
    ProtocolWorkload workload;
  };
  /// An input that has not been answered yet.
  struct Offer {
    PortId port{};
    Bytes arguments{};
    bool is_awaited = false;  ///< Obligations are opened only after it has arrived.
  };

  void give(std::size_t protocol, ProtocolWorkload::Inputs inputs);
  std::optional<PrincipalId> draw_slow();
  void issue_number(std::optional<PrincipalId> slow);
  void drop_offers(std::uint32_t component);
  bool awaits_inputs() const;
  std::vector<checks::Call> read(const MethodPort& port, std::uint32_t component,
                                 ByteView arguments);
  void observe(std::size_t protocol, std::vector<checks::Call> calls, const HierarchyStanding& now);
  void look(const HierarchyStanding& now);
  void check_loss_notice(std::uint32_t component, const MethodPort& port);
  bool is_stable(const HierarchyStanding& now) const;

  Protocols protocols_;
  AgentPorts ports_;
  TrialStage stage_;
  std::vector<PrincipalId> members_;
  std::uint32_t components_;  ///< Their numbers are below.
  Prng prng_;
  std::vector<std::optional<Play>> plays_{};  ///< By protocol.
  std::map<std::uint32_t, std::vector<Offer>> offers_{};
  std::optional<Violation> violation_{};
  std::map<std::uint32_t, std::uint64_t> notified_{};  ///< By component, since it started.
  /// How often obligations were opened since the hierarchy became stable.
  std::uint32_t openings_ = 0;
  bool has_fresh_numbers_ = false;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The engine behind AgentEngine: a Machine around the Stack of one component. Tokens are Sends,
// callbacks Submits by port, upcalls Outputs (agent_ports.h). Where the component stands it hears
// from the Oracle; without one everybody is in one map from the start.
//
// Over a crash it keeps what its protocols call [durable], and nothing else: whoever comes back is
// a candidate, and learns from the others what it missed. Who was away when the others had to begin
// anew does so, too, as if it had crashed. Without an Oracle it keeps that it was here, and stays
// out. Tokens have their own clock, and so has the watch over the neighbours.
#pragma once

#include "core/api/agent_ports.h"
#include "core/api/machine.h"
#include "oracle/hierarchy/neighbours.h"
#include "oracle/hierarchy/oracles.h"
#include "oracle/hierarchy/progress_watch.h"
#include "oracle/hierarchy/rejoin_delay.h"
#include "oracle/hierarchy/removed_members.h"
#include "oracle/hierarchy/stack.h"
#include "oracle/hierarchy/stall_detector.h"
#include "oracle/hierarchy/state_loss.h"
#include "oracle/hierarchy/token_pieces.h"

namespace parley {

/// An AgentEngine.
std::unique_ptr<Machine> run_agents(AgentSpec spec);
/// The AgentEngine for protocols with a [durable(stall)] property.
std::unique_ptr<Machine> run_stalling_agents(AgentSpec spec);

/// The most that a member contributes, or a leader announces, in one round.
inline constexpr std::size_t round_values_bytes_max = std::size_t{256} << 10;

/// hierarchy_health.h has the text for each of these.
enum class ComponentHealth : std::uint8_t {
  Ready,
  Joining,
  NotAdmitted,
  Excluded,
  CutOff,
  StaysOut,
  Leaving,
  NoOracle,
  AwaitsRemoved,
  Stalled,
  Candidate,
  GroupIsCandidate,
};

class AgentMachine final : public Machine {
 public:
  explicit AgentMachine(AgentSpec spec, bool stalls = false);

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<AgentMachine>(*this); }

  const Stack& stack() const { return stack_; }
  /// The entities in which it acts for a member, as the Oracle last reported them.
  const HierarchyPart& part() const { return part_; }
  ComponentHealth health() const;
  std::optional<ProtocolStall> stall() const { return stalls_.stall(); }
  const Protocols& protocols() const { return plan_->spec.protocols; }

  static constexpr TimerId timer_tick{1};
  static constexpr TimerId timer_beat{2};  ///< And OracleOptions::timers.

 private:
  class Surface;
  /// What copies share.
  struct Plan {
    Plan(AgentSpec given, bool stalls);
    AgentSpec spec;
    AgentPorts ports;
    StackPlan stack{};
    HierarchyShape shape{};
    std::uint32_t shape_digest = 0;
  };

  void on_start(const Start& start, Effects& effects);
  void set_members(const Membership& membership);
  void join_if_listed(Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  void on_token(PrincipalId from, ByteView record, Effects& effects);
  void on_greeting(PrincipalId from, Reader& in, Effects& effects);
  void on_removed(Effects& effects);
  void delay_rejoin(Effects& effects);
  bool may_suspect() const;
  void on_submit(const Submit& submit, Effects& effects);
  void on_answered(const Answered& answered, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  void on_tick(Effects& effects);
  void on_beat(Effects& effects);
  void watch_neighbours(Effects& effects);
  void note_laggards(Effects& effects);
  void on_leave(RequestId request, Effects& effects);
  void begin_anew(Effects& effects);
  void keep(std::size_t before, Effects& effects);
  void configure(const HierarchyPart& part, Effects& effects);
  void say_goodbye(Effects& effects);
  void greet(PrincipalId to, std::uint32_t level, Effects& effects);
  bool has_oracle() const { return plan_->spec.topology.oracle; }
  bool is_silent() const { return has_oracle() && !oracle_.has_lease(); }

  std::shared_ptr<const Plan> plan_;
  PrincipalSet components_ = plan_->spec.components;
  PrincipalSet known_nodes_ = components_;  ///< A map may name nodes of a later revision.
  Stack stack_;
  Oracles oracle_;
  Neighbours neighbours_;
  Detours detours_;
  RejoinDelay rejoin_;
  RemovedMembers removed_;
  ProgressWatch progress_;
  StateLossWatch losses_{};
  HierarchyPart part_{};
  std::optional<Bytes> kept_{};  ///< What the store has; none: it is new.
  std::uint64_t kept_life_ = 0;
  Bytes blank_{};  ///< What the application's side was at the start.
  /// By level: heartbeats for which it has been a candidate there.
  std::vector<std::uint32_t> follows_{};
  std::optional<RequestId> leaving_{};  ///< Who asked it to go, until the others know.
  bool has_begun_ = false;              ///< It has asked the Oracle to admit it.
  bool is_gone_ = false;
  bool was_excluded_ = false;
  bool delays_rejoin_ = false;
  TokenPieces pieces_{plan_->spec.topology.token_bytes_max};
  StallDetector stalls_{plan_->stack.period};
};

}  // namespace parley

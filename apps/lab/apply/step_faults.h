// SPDX-License-Identifier: Apache-2.0
//
// Aims faults at the steps of a change, which are too short for faults at random times to hit. Each
// seed picks one step for each kind of fault that its plan has: a crash, a node that stops hearing,
// a damaged disk, a cancellation, and an instance that stays broken until the operator gives up.
// These also happen after the other faults have been healed.
#pragma once

#include "apps/lab/apply/change_operator.h"
#include "apps/lab/apply/handover_watch.h"
#include "apps/lab/run/run_context.h"

namespace parley::changes {

class StepFaults {
 public:
  /// The references outlive it.
  StepFaults(RunContext& run, const HandoverWatch& watch, ChangeOperator& change_operator);

  /// The names of the notes that count the crashes at each step.
  static std::vector<std::string> declared_notes();

  void on_request(PrincipalId node, const Request& request);
  void on_decide(const NodeOutput::Decided& decided);
  void on_stored(PrincipalId node, const revision::Revision& revision);
  /// Releases an abandoned mover once the others have finished the handover without it.
  void poll();
  bool is_idle() const { return scheduled_ == 0 && !broken_; }

 private:
  /// A node has begun a step. `successor` is set for the steps of a mover.
  struct Moment {
    std::string_view step;
    PrincipalId node;
    InstanceId successor{};
  };
  using Action = void (StepFaults::*)(const Moment& moment);

  void on_moment(const Moment& moment);
  void within(Duration most, const SimulatedHosts::Task& task);
  void restart_later(PrincipalId node);
  void crash(const Moment& moment);
  void deafen(const Moment& moment);
  void stall_successor(const Moment& moment);
  void block_links_to(const PrincipalSet& nodes, Duration most);
  void damage_some_disk(const Moment& moment);
  void break_instance(const Moment& moment);
  void mend_instance();
  void cancel(const Moment& moment);
  void cancel_change(const Moment& moment);
  void send_late(InstanceId instance, const SharedBytes& call, Duration most);

  RunContext& run_;
  const HandoverWatch& watch_;
  ChangeOperator& operator_;
  const PrincipalSet& crashable_ = run_.simulator.crashable();
  Prng prng_{run_.seed ^ 0x73746570};
  std::vector<std::pair<std::string_view, Action>> armed_;
  std::optional<FaultClass> storage_fault_;
  bool abandons_mover_ = false;
  std::optional<std::pair<PrincipalId, InstanceId>> abandoned_;  ///< The mover and its successor.
  std::map<InstanceId, NodeOutput::Decided> last_calls_;         ///< Of clients, under a session.
  std::optional<std::pair<InstanceId, InstanceId>> broken_;  ///< An instance, and the successor.
  Duration abandoned_at_{};
  std::uint64_t late_calls_ = 0;
  std::size_t scheduled_ = 0;
};

}  // namespace parley::changes

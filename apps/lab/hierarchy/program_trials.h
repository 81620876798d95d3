// SPDX-License-Identifier: Apache-2.0
//
// The trials of a deployment: one for each .pf program whose source has checks. Whoever simulates
// the nodes, or replays them, passes on what they put out.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "apps/lab/hierarchy/trial.h"
#include "core/kernel/tables.h"

namespace parley {

/// Where the nodes are.
struct TrialNodes {
  /// Null: the node is down.
  std::function<const Machine*(PrincipalId node, InstanceId instance)> machine{};
  /// Gives the component an input after a while. None: nothing is given, only judged.
  std::function<void(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
                     Duration after)>
      give{};
};

/// The checks of a program as a deployment uses them. A callback that another program feeds gets
/// no workload. The LEADSTO properties assume the workload, so they are left out in that case.
/// They are added to `omitted`, if that is given.
checks::ProtocolChecks deployed_checks(const Tables& tables, const ProgramEntry& program,
                                       std::vector<CheckTally>* omitted = nullptr);

class ProgramTrials {
 public:
  /// `tables` outlive it.
  ProgramTrials(const Tables& tables, TrialNodes nodes, std::uint64_t seed);

  bool empty() const { return trials_.empty(); }
  /// Whether the program has a trial.
  bool judges(InstanceId program) const { return trials_.contains(program); }
  /// Effect: it is not judged.
  void leave_out(InstanceId program) { trials_.erase(program); }
  /// Issues the next number of each workload.
  void act();

  /// Effect: the component is given an input after a while, and the trial hears of it.
  /// Precondition: the program is judged.
  void give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
            Duration after) const;

  void on_booted(PrincipalId node, std::optional<InstanceId> only = {});
  /// For the changes of membership among them.
  void on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes);
  /// The component has answered an input.
  void on_input(PrincipalId node, InstanceId instance, PortId port, ByteView arguments,
                bool is_taken = true);
  /// For the upcalls, including those that asked the application.
  void on_outputs(PrincipalId node, const NodeOutput& output);

  /// Trial::is_settled of all.
  bool are_settled();
  std::string unfinished() const;
  std::optional<Violation> unmet() const;
  std::optional<Violation> violation() const;
  /// What was and was not checked, for every .pf program.
  std::vector<CheckTally> tallies() const;

 private:
  TrialStage stage(const InstanceRoute& instance, const TopologyEntry& topology) const;

  const Tables& tables_;
  TrialNodes nodes_;
  std::map<InstanceId, std::unique_ptr<Trial>> trials_{};
  std::vector<CheckTally> omitted_{};
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The trials of a deployment: one for each program that is written as protocols over properties,
// but for those that hear from other programs what they are about. Whoever simulates its nodes, or
// replays them, passes on what they put out.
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

class ProgramTrials {
 public:
  /// `tables` outlive it.
  ProgramTrials(const Tables& tables, TrialNodes nodes, std::uint64_t seed);

  bool empty() const { return trials_.empty(); }
  /// Whether it is known what the program promises.
  bool judges(InstanceId program) const;
  /// Effect: it is not judged.
  void leave_out(InstanceId program) { trials_.erase(program); }
  /// Effect: in each trial somebody does something by himself.
  void act();

  /// Effect: the component is given an input after a while, and the trial hears of it.
  /// Precondition: the program is judged.
  void give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
            Duration after) const;

  void on_booted(PrincipalId node);
  void on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes);
  /// The component's input was taken.
  void on_input(PrincipalId node, InstanceId instance, PortId port, ByteView arguments);
  void on_outputs(PrincipalId node, const std::vector<NodeOutput::Told>& outputs);

  /// Trial::is_settled of all.
  bool are_settled();
  std::string unfinished() const;
  std::optional<Violation> violation() const;

 private:
  TrialStage stage(const InstanceRoute& instance, const TopologyEntry& topology) const;

  const Tables& tables_;
  TrialNodes nodes_;
  std::map<InstanceId, std::unique_ptr<Trial>> trials_{};
};

}  // namespace parley

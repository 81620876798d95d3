// SPDX-License-Identifier: Apache-2.0
//
// Plays an operator while the faults of a plan happen (docs/testing/store-simulation.md). Each seed
// draws a script: late first starts, growth, the replacement of every initial member, restarts, a
// rolling upgrade, emptied disks, and a directory from another cluster. A step is repeated until it
// is done, so the script may continue after the faults have been healed.
#pragma once

#include <deque>

#include "apps/lab/operations/cluster_faults.h"
#include "apps/lab/operations/member_commands.h"

namespace parley::operations {

class SimulatedOperator final : public Workload {
 public:
  /// The references outlive it.
  SimulatedOperator(RunContext& run, ClusterFaults& faults);

  /// Draws the script and starts the nodes.
  void begin() override;
  void on_step(PrincipalId node, const NodeInput& input,
               const std::vector<std::uint64_t>& /*chosen*/,
               const NodeOutput& /*output*/) override {
    commands_.on_step(node, input);
  }
  void on_crashed(PrincipalId node) override { commands_.on_crashed(node); }
  bool disturbs() const override { return !script_.empty(); }
  std::string unfinished() const override {
    return disturbs() ? " the operator's step '" + script_.front().name + "'" : "";
  }
  void finish(RunReport& report) override;

 private:
  struct Step {
    std::string name;
    std::function<bool()> attempt;  ///< Returns whether the step is done.
  };

  // The script (operator_script.cc).
  void draw_script();
  void add_interlude();
  void add_change(PrincipalId node, bool adds);
  void add_removal_during_repair();
  void add_restart();
  void add_graceful_restart(PrincipalId node);
  void add_upgrade();
  void add_emptied_disks();
  void add_stray_directory();
  void add_action(std::function<void()> action);
  void add_pause(Duration most);
  std::vector<PrincipalId> shuffled(const PrincipalSet& nodes);

  void poll();
  void start(PrincipalId node) { run_.nodes.start(node); }
  void stop(PrincipalId node) { run_.nodes.kill(node); }
  void cut_off(const PrincipalSet& side, bool is_cut);
  void observe_histories();
  Redundancy without(PrincipalId node) const;
  bool empty_disk(PrincipalId node);

  RunContext& run_;
  ClusterFaults& faults_;
  Prng prng_{run_.seed ^ 0x6F706572};
  MemberCommands commands_{run_};
  std::deque<Step> script_;
  Duration step_began_{};
  PrincipalSet all_;
  PrincipalSet planned_members_;  ///< After the steps that have been drawn so far.
  PrincipalSet planned_old_;      ///< Likewise, the nodes that start without history ids.
  PrincipalSet retired_;
  PrincipalSet emptied_;
  /// For each node, the nodes that its disk names as having joined every history.
  std::map<PrincipalId, PrincipalSet> witnessed_;
};

}  // namespace parley::operations

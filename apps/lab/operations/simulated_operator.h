// SPDX-License-Identifier: Apache-2.0
//
// Plays an operator while the faults of a plan happen (docs/testing/store-simulation.md). Each seed
// draws a script: late first starts, growth, the replacement of every initial member, restarts, a
// rolling upgrade, emptied disks, and a directory from another cluster. A step is repeated until it
// is done, so the script may continue after the faults have been healed.
#pragma once

#include <deque>

#include "apps/lab/operations/final_states.h"
#include "apps/lab/operations/member_commands.h"

namespace parley::operations {

class SimulatedOperator {
 public:
  /// `make_node` also makes the nodes of the other cluster.
  SimulatedOperator(OperatedCluster cluster, World::MakeNode make_node, std::uint64_t seed);

  /// Draws the script and starts the nodes. The operator writes keys of its own if `writes` is set.
  void begin(bool writes);
  void on_healed() { healed_ = true; }
  std::optional<Founding> founding_of(PrincipalId node) const;
  void on_step(PrincipalId node, const NodeInput& input) { commands_.on_step(node, input); }
  void on_crashed(PrincipalId node) { commands_.on_crashed(node); }
  /// Whether the node runs on another cluster's directory, so that its decisions mean nothing here.
  bool is_stray(PrincipalId node) const { return stray_ == node; }

  bool is_done() const { return is_done_; }
  std::string unfinished() const;
  void add_tallies(const std::string& disabled, std::vector<CheckTally>& checks) const;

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
  void start(PrincipalId node);
  void stop(PrincipalId node);
  void cut_off(const PrincipalSet& side, bool is_cut);
  void observe_histories();
  bool may_lose(PrincipalId node) const;
  bool empty_disk(PrincipalId node);
  Disk foreign_disk(PrincipalId node);

  const OperatedCluster cluster_;
  World::MakeNode make_node_;
  Prng prng_;
  MemberCommands commands_{cluster_};
  FinalStates states_{cluster_};
  std::deque<Step> script_;
  Duration step_began_{};
  PrincipalSet all_;
  PrincipalSet planned_members_;  ///< After the steps that have been drawn so far.
  PrincipalSet planned_old_;      ///< Likewise for `old_release_`.
  PrincipalSet old_release_;      ///< These nodes start without history ids.
  PrincipalSet retired_;
  PrincipalSet emptied_;
  /// For each node, the nodes that its disk names as having joined every history.
  std::map<PrincipalId, PrincipalSet> witnessed_;
  std::optional<PrincipalId> stray_;
  Disk own_disk_;  ///< Of `stray_`.
  std::uint64_t strays_ = 0;
  bool writes_ = false;
  bool healed_ = false;
  bool is_done_ = false;
};

}  // namespace parley::operations

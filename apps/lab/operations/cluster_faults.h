// SPDX-License-Identifier: Apache-2.0
//
// The faults for which is_cluster_fault holds: accidents to whole hosts, and an operator's
// mistakes. Each class has one episode at a time, which may outlast the healing of the other
// faults.
#pragma once

#include "apps/lab/run/run_context.h"

namespace parley::operations {

class ClusterFaults final : public Workload {
 public:
  /// `run` outlives it.
  explicit ClusterFaults(RunContext& run) : run_(run) {}

  /// Precondition: the node runs.
  void inject(FaultClass fault, PrincipalId node, Duration length);
  /// Runs the node on its directory from another cluster, if this one can spare the node.
  void mount_other_cluster(PrincipalId node, Duration length, bool has_applied);
  bool has_wrong_directory() const { return episodes_.contains(FaultClass::WrongDirectory); }

  void on_stored(PrincipalId node, const revision::Revision& revision) override;
  void on_step_durable(PrincipalId node) override;
  bool disturbs() const override { return !episodes_.empty(); }
  void finish(RunReport& report) override;

 private:
  void end_after(FaultClass fault, Duration length, const SimulatedHosts::Task& end);
  void cut_power(FaultClass fault, Duration length);
  void reinstall(PrincipalId node, Duration length);
  void fail_disk(PrincipalId node, Duration length);
  void diverge(PrincipalId node);
  void stay_away(PrincipalId node, Duration length);
  void return_after_changes(PrincipalId node);
  void misplace_file(PrincipalId node, Duration length);
  bool can_live_with_file(PrincipalId node) const;
  void misplace_directory(PrincipalId node, Duration length);
  bool can_spare(PrincipalId node) const;
  void mount(PrincipalId node, Disk disk, Duration length);
  void rebuild_plugin(PrincipalId node);

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x6D697374};
  Prng edits_prng_{run_.seed ^ 0x65646974};
  std::multiset<FaultClass> episodes_;
  std::map<FaultClass, std::uint64_t> injected_;
  std::map<bool, std::vector<Disk>>
      other_disks_;  ///< By whether that cluster has applied the files.
  bool has_lasting_wrong_file_ = false;
  Duration progressed_at_{};
  Duration next_power_cut_ = draw_up_to(prng_, 1s);
};

}  // namespace parley::operations

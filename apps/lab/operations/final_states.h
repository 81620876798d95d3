// SPDX-License-Identifier: Apache-2.0
//
// Keeps writing markers, and checks the states of a run. A position of a log always has one state.
// In the end, every member has every acknowledged marker, the members' states are equal, no node
// suspects a conflict, and the backups are current and exact.
#pragma once

#include "apps/lab/operations/marker_writes.h"

namespace parley::operations {

class FinalStates final : public Workload {
 public:
  /// `run` outlives it.
  FinalStates(RunContext& run, bool writes) : run_(run), writes_(writes) {}

  void begin() override { poll(); }
  void on_calm() override { calm_at_ = run_.hosts.true_time(); }
  bool is_done() const override { return is_done_; }
  std::string unfinished() const override { return is_done_ || !calm_at_ ? "" : unsettled(); }
  void finish(RunReport& report) override;

 private:
  void poll();
  void check_replays();
  /// What keeps the members from being compared; empty if nothing does.
  std::string unsettled() const;
  PrincipalSet hosts_of(const InstanceRoute& object) const;
  PrincipalSet members_of(const InstanceRoute& object) const;
  std::size_t count_states(const InstanceRoute& object) const;
  void check(const InstanceRoute& object);

  RunContext& run_;
  bool writes_;
  Prng prng_{run_.seed ^ 0x66696E61};
  MarkerWrites markers_{run_};
  std::optional<Duration> calm_at_;
  bool is_done_ = false;
  std::map<std::pair<InstanceId, std::uint64_t>, std::uint64_t> digests_;  ///< By position.
  std::uint64_t writes_checked_ = 0;
  std::uint64_t states_compared_ = 0;
};

}  // namespace parley::operations

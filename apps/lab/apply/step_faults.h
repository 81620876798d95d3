// SPDX-License-Identifier: Apache-2.0
//
// Aims faults at the steps of a change, which are too short for faults at random times to hit. Each
// seed picks one step for each kind of fault that its plan has: a crash, a node that stops hearing,
// a damaged disk and a cancellation. These also happen after the other faults have been healed.
#pragma once

#include "apps/lab/apply/changing_cluster.h"
#include "apps/lab/apply/handover_watch.h"
#include "apps/lab/world/storage_faults.h"

namespace parley::changes {

class StepFaults {
 public:
  /// The references outlive it.
  StepFaults(const ChangingCluster& cluster, const HandoverWatch& watch, PrincipalSet crashable,
             std::uint64_t seed);

  /// The names of the notes that count the crashes at each step.
  static std::vector<std::string> declared_notes();
  const std::vector<std::string>& notes() const { return notes_; }

  void on_request(PrincipalId node, const Request& request);
  void on_decide(const NodeOutput::Decided& decided);
  void on_stored(PrincipalId node, const revision::Revision& revision);
  void on_crashed(PrincipalId node);

  /// As StorageFaults::inject. A run damages one disk at most, which is a minority in any revision.
  bool damage(FaultClass fault, PrincipalId node, Prng& prng);
  /// After a torn write, some backends wait for all of their members.
  bool may_tear() const { return !storage_fault_ && !abandons_mover_; }
  /// Whether the node stays down until the others have finished the handover without it.
  bool is_held_down(PrincipalId node) const {
    return abandoned_ && abandoned_->first == node && !watch_.is_over(abandoned_->second);
  }
  /// Omits what a backend that cannot recover reports from a damaged disk, before it is silenced.
  std::vector<NodeOutput::Noted> credible(PrincipalId node,
                                          std::vector<NodeOutput::Noted> notes) const;
  bool is_idle() const { return scheduled_ == 0; }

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
  void cancel(const Moment& moment);
  void send_late(InstanceId instance, const SharedBytes& call, Duration most);

  const ChangingCluster& cluster_;
  const HandoverWatch& watch_;
  PrincipalSet crashable_;
  Prng prng_;
  std::vector<std::pair<std::string_view, Action>> armed_;
  std::optional<FaultClass> storage_fault_;
  std::shared_ptr<const Tables> damaged_tables_;
  std::optional<StorageFaults> storage_;  ///< Set once a disk has been damaged.
  bool abandons_mover_ = false;
  std::optional<std::pair<PrincipalId, InstanceId>> abandoned_;  ///< The mover and its successor.
  std::map<InstanceId, NodeOutput::Decided> last_calls_;         ///< Of clients, under a session.
  std::uint64_t late_calls_ = 0;
  std::size_t scheduled_ = 0;
  std::vector<std::string> notes_;
};

}  // namespace parley::changes

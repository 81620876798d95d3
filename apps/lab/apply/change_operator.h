// SPDX-License-Identifier: Apache-2.0
//
// Plays the operator who runs `parley apply` for each file of a script, at random nodes, and
// repeats it after a failure. At the end it renews every object that has lost a member to a damaged
// disk, and waits until all nodes run the last revision and vote.
#pragma once

#include <deque>

#include "apps/lab/apply/changing_cluster.h"

namespace parley::changes {

class ChangeOperator {
 public:
  /// `cluster` outlives it.
  ChangeOperator(const ChangingCluster& cluster, std::uint64_t seed);

  void poll();
  void on_crashed(PrincipalId node);
  /// The node has exited because of its disk, and can start again once there is a revision.
  void on_refused(PrincipalId node) { refused_.insert(node); }
  bool keeps_off(PrincipalId node) const {
    return removed_.contains(node) ||
           (refused_.contains(node) && cluster_.nodes.latest().number == 0);
  }
  bool has_work() const { return !requests_.empty(); }
  /// What keeps the cluster from being complete and healthy; empty if nothing does.
  std::string unfinished() const;
  std::uint64_t repairs() const { return repairs_; }

 private:
  void request();
  void await_change();
  void renew_damaged();
  std::string problem_of(PrincipalId node) const;

  const ChangingCluster& cluster_;
  Prng prng_;
  std::deque<revision::ChangeRequest> requests_;
  Duration next_attempt_;
  std::optional<PrincipalId> node_;  ///< Where the command runs.
  bool is_requesting_ = false;
  std::uint64_t handled_ = 0;  ///< The number of the last revision that has completed or failed.
  PrincipalSet refused_;
  PrincipalSet removed_;
  std::string last_answer_;
  std::uint64_t repairs_ = 0;
};

}  // namespace parley::changes

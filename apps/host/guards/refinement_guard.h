// SPDX-License-Identifier: Apache-2.0
//
// `[check] refinement`: while a deployment runs, every step of its objects is checked
// against the ADO model, before anybody hears of the step. The check needs to see all
// nodes of an object; objects that other processes host too are left alone.
#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "apps/checkers/refinement/refinement_watch.h"
#include "core/base/result.h"

namespace parley {

class RefinementGuard {
 public:
  /// `nodes`: those of this process. `tables` outlives it.
  RefinementGuard(const Tables& tables, const std::vector<PrincipalId>& nodes);

  // Any thread.

  /// Effect: the node's objects have a past that is not known.
  void on_boot(const Node& node);
  /// To be called for each step that is durable, in order, and before it has any effect
  /// on others. The error says what was violated, and where traces are.
  Status on_durable(PrincipalId node, const NodeOutput& output);

  bool found_violation() const { return found_violation_; }

 private:
  const Tables& tables_;
  std::mutex mutex_;
  RefinementWatch watch_;
  std::set<InstanceId> whole_;  ///< The objects whose nodes are all here.
  std::atomic<bool> found_violation_{false};
  Status failure_;  ///< Every node stops with it, because any of them may be the first to report.
};

}  // namespace parley

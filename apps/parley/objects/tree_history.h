// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of an object did to its cache tree, one event after another, in an
// order that their traces allow: each node's own, and causes before what they caused.
// Who elects and commits is a majority of the members, or what a configuration master
// decided for them, which the same traces tell.
#pragma once

#include <deque>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/refinement/decided_epochs.h"
#include "apps/checkers/refinement/refinement_check.h"
#include "apps/parley/traces/written_steps.h"
#include "core/kernel/tables.h"

namespace parley {

struct TreeStep {
  RefinementEvent event;
  Position committed{};  ///< The latest place after it.
};

class TreeHistory {
 public:
  /// `tables` outlives it.
  TreeHistory(const Tables& tables, const InstanceRoute& instance);

  /// Effect: adds what the node did in one life, its next. The error names the trace and what is
  /// wrong with it.
  Status add_life(const std::filesystem::path& trace, bool simulated);

  /// Effect: orders all that was added, for the partition that most of it is of.
  void put_in_order();

  const std::vector<TreeStep>& steps() const { return steps_; }
  const CacheTree& tree() const { return check_.tree(); }
  /// What breaks the model, where something does; nothing after it is in the steps.
  const std::optional<Violation>& violation() const { return violation_; }
  /// Events whose cause is in no trace: a process that was killed loses its last second.
  std::size_t left_out() const { return left_out_; }
  /// Partitions that are not shown.
  std::size_t other_partitions() const { return partitions_.empty() ? 0 : partitions_.size() - 1; }

 private:
  struct Recorded {
    Duration at;         ///< Since the node's first life began, as if it had never been down.
    std::uint64_t step;  ///< Of all that were added.
    RefinementEvent event;
  };
  using Queues = std::map<PrincipalId, std::deque<Recorded>>;

  void add_step(PrincipalId node, Duration at, const NodeOutput& output);
  void begin_life(PrincipalId node, const Boot& boot);
  std::deque<Recorded>* earliest_ready(Queues& queues) const;

  const Tables& tables_;
  const InstanceRoute& instance_;
  DecidedEpochs epochs_;
  std::shared_ptr<const QuorumRule> rule_ = std::make_shared<const MajorityRule>();
  RefinementCheck check_;
  RefinementNotes notes_;
  std::map<std::uint64_t, Queues> partitions_;
  std::map<PrincipalId, Duration> lived_;
  std::map<PrincipalId, WrittenSteps> written_;
  std::uint64_t added_ = 0;  ///< Steps.
  std::vector<TreeStep> steps_;
  std::optional<Violation> violation_;
  std::size_t left_out_ = 0;
};

/// The traces of a node's lives as `[trace] file` names them, oldest first.
std::vector<std::filesystem::path> traces_of(const Deployment& deployment, PrincipalId node);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Acts on the comparisons of a node's replicas (docs/operating/comparison.md). A replica whose
// state or result is in the minority is suspended. Once the other nodes can do without this node's
// data, the node restarts with an empty store and recovers from them. Belongs to the node's thread.
#pragma once

#include <string>
#include <vector>

#include "apps/control/health/node_health.h"
#include "apps/control/repair/divergence_record.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/object_service.h"

namespace parley {

class DivergenceGuard {
 public:
  struct Replica {
    InstanceId id;
    std::string name;
    DivergenceRecord record;
    Duration out_since;
    DivergenceStage stage = record.read();
    std::string logged_obstacle{};
    ComparisonOutcome logged_outcome = ComparisonOutcome::Equal;

    bool is_out() const {
      return stage != DivergenceStage::None && stage != DivergenceStage::Rebuilt;
    }
  };

  /// The references outlive the guard.
  DivergenceGuard(NodeEnvironment& environment, const NodeHealth& health);

  /// Keeps the replicas out that an earlier start has found to differ.
  void prepare(Boot& boot) const;
  /// Takes in the objects that a reload has started or stopped.
  void follow_instances();
  void start() { poll(); }
  void stop() { timer_->cancel(); }
  /// An operator's request to rebuild the replica as soon as that is safe.
  Status rebuild(InstanceId object);
  const std::vector<Replica>& replicas() const { return replicas_; }

 private:
  Replica& add(const InstanceRoute& route);
  void poll();
  void follow_comparison(Replica& replica, const ComparisonResult& result);
  void follow_results(Replica& replica, const ResultCheck& check);
  void on_outvoted(Replica& replica, bool was_disputed);
  void take_out(Replica& replica, DivergenceStage stage);
  void advance_rebuild(Replica& replica);
  bool enter(Replica& replica, DivergenceStage stage);
  std::string why_out(const Replica& replica) const;
  std::string why_never_rebuilt() const;
  std::string why_not_rebuilt_now() const;

  NodeEnvironment& environment_;
  const NodeHealth& health_;
  const Tables& tables_ = environment_.tables();
  PrincipalId self_ = environment_.self();
  std::vector<Replica> replicas_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley

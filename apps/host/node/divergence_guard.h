// SPDX-License-Identifier: Apache-2.0
//
// Acts on the comparisons of a node's replicas (docs/operating/comparison.md). A replica in the
// minority is suspended. Once the other nodes can do without this node's data, the node restarts
// with an empty store and recovers from them. Belongs to the node's thread.
#pragma once

#include <string>
#include <vector>

#include "apps/control/health/node_health.h"
#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"
#include "apps/host/storage/divergence_record.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/object_service.h"

namespace parley {

class DivergenceGuard {
 public:
  /// The references outlive the guard.
  struct Parts {
    EventLoop& loop;
    Driver& driver;
    const ObjectService& objects;
    const NodeHealth& health;
    std::filesystem::path directory;
    Task restart;  ///< Empty: only the node's owner can restart it.
  };

  explicit DivergenceGuard(Parts parts);

  /// Keeps the replicas out that an earlier start has found to differ.
  void prepare(Boot& boot) const;
  /// Takes in the objects that a reload has started or stopped.
  void follow_instances();
  void start() { poll(); }
  void stop() { timer_.cancel(); }
  /// An operator's request to rebuild the replica as soon as that is safe.
  Status rebuild(InstanceId object);
  void add_metrics(MetricsText& out) const;

 private:
  struct Replica {
    InstanceId id;
    std::string name;
    DivergenceRecord record;
    Divergence stage = record.read();
    SteadyClock::time_point out_since = SteadyClock::now();
    std::string logged_obstacle{};
    ComparisonOutcome logged_outcome = ComparisonOutcome::Equal;

    bool is_out() const { return stage != Divergence::None && stage != Divergence::Rebuilt; }
  };

  Replica& add(const InstanceRoute& route);
  void poll();
  void follow_comparison(Replica& replica, const ComparisonResult& result);
  void take_out(Replica& replica, Divergence stage);
  void advance_rebuild(Replica& replica);
  bool enter(Replica& replica, Divergence stage);
  std::string why_out(const Replica& replica) const;
  std::string why_never_rebuilt() const;
  std::string why_not_rebuilt_now() const;
  const std::string& node_name() const;

  Parts parts_;
  const Tables& tables_;
  PrincipalId self_;
  std::vector<Replica> replicas_;
  LoopTimer timer_;
};

}  // namespace parley

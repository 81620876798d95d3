// SPDX-License-Identifier: Apache-2.0
//
// Runs the etcd frontend on every simulated node that takes the object's calls, and sends requests
// to it. It checks that the revision of each reply is recent enough.
#pragma once

#include "apps/lab/cluster/simulated_cluster.h"
#include "apps/lab/etcd/grpc_call.h"
#include "apps/lab/etcd/ledger.h"
#include "apps/lab/etcd/served_object.h"

namespace parley::etcd_lab {

class Endpoints final : private ClusterObserver {
 public:
  /// nullopt: the request has failed, or its outcome is unknown.
  using Done = std::function<void(const std::optional<Fields>& reply)>;
  enum class Sees : std::uint8_t { AllReplies, OwnNodesReplies };

  /// The cluster and the ledger outlive it, and it lives as long as the cluster runs.
  Endpoints(SimulatedCluster& nodes, const ObjectEntry& object, Ledger& ledger, std::uint64_t seed);

  Ledger& ledger() { return ledger_; }
  SimulatedHosts& hosts() { return nodes_.hosts(); }
  Duration now() const { return nodes_.world().now(); }
  std::uint64_t below(std::uint64_t bound) { return prng_.below(bound); }
  /// Runs the task after a random time up to `longest`, which is often far less.
  void after_up_to(Duration longest, SimulatedHosts::Task task);
  /// The highest revision that any client has been told.
  std::int64_t known_revision() const { return known_revision_; }
  /// Whether some node believes that it leads. Without one, no time is logged.
  bool has_leader();

  /// nullopt: no node has a frontend now.
  std::optional<PrincipalId> draw_node();
  /// Each message is passed on from a task of its own. Null if that node has no frontend.
  std::shared_ptr<GrpcCall> open(std::optional<PrincipalId> node, std::string_view method,
                                 std::uint32_t window, const Done& receive);
  /// `done` runs once.
  void call(std::optional<PrincipalId> node, std::string_view method, const Proto& request,
            const Done& done, Sees sees = Sees::AllReplies);

 private:
  struct Node {
    std::unique_ptr<SimulatedFrontend> frontend;
    std::shared_ptr<std::int64_t> known_revision = std::make_shared<std::int64_t>();
  };

  void on_tables(PrincipalId node) override;
  void on_crashed(PrincipalId node) override;
  void on_step(PrincipalId node, const NodeInput& input, const std::vector<std::uint64_t>& chosen,
               const NodeOutput& output) override;

  SimulatedCluster& nodes_;
  std::string name_;
  InstanceId object_;
  Ledger& ledger_;
  Prng prng_;
  std::map<PrincipalId, Node> running_;
  std::int64_t known_revision_ = 0;
};

}  // namespace parley::etcd_lab

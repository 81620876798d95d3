// SPDX-License-Identifier: Apache-2.0
//
// What a frontend learns of its calls on a whole node.
#include <gtest/gtest.h>

#include "apps/service/frontend/frontend_runner.h"
#include "tests/sim/node/whole_cluster.h"

namespace parley::whole_cluster {
namespace {

class IdleFrontend final : public Frontend {
 public:
  std::size_t on_bytes(ConnectionId /*connection*/, ByteView /*bytes*/) override { return 0; }
};

// A node holds back even the timeout of a call while it waits for its disk.
TEST(FrontendCallsTest, AWriteThatOutlastsItsTimeoutHasAnUnknownOutcome) {
  const SimulatedDeployment lab = lab_of("apply/multi_paxos");
  Cluster cluster{*lab.simulator, 1};
  cluster.start(cluster.all);
  ASSERT_TRUE(cluster.serves());
  cluster.act([] {}, 1s);
  const PrincipalId leader = cluster.leader();
  ObjectService& service = cluster.nodes.hosts().service(leader);
  const InstanceId instance = cluster.nodes.hosts().entry_called_at(leader, kv)->instance;
  const Bytes write =
      *MarkerWrites::write_of(MarkerWrites::inner_of(*service.replica(instance)), "late");
  FrontendHost* host = nullptr;
  const auto create = [&](FrontendHost& given) {
    host = &given;
    return std::make_unique<IdleFrontend>();
  };
  std::optional<FrontendRunner> runner;
  std::optional<CallResultKind> kind;
  World& world = cluster.nodes.world();
  cluster.act([&] {
    runner.emplace(service,
                   FrontendRunner::Setup{"idle", "kv", create, [](InstanceId) { return true; },
                                         [](const std::string& what) { ADD_FAILURE() << what; }},
                   200ms);
    world.hang_disk(leader, world.now() + 5s);
    host->call(write, false, [&](const CallResult& result) { kind = result.kind; });
  });
  ASSERT_TRUE(cluster.await([&] { return kind.has_value(); }, 4s));
  EXPECT_EQ(kind, CallResultKind::Unknown);
}

}  // namespace
}  // namespace parley::whole_cluster

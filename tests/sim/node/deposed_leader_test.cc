// SPDX-License-Identifier: Apache-2.0
//
// A leader that has been replaced without knowing it must answer no read from its own state. Random
// clients seldom show this, because one undecided write already holds back that leader's reads.
#include <gtest/gtest.h>

#include "tests/sim/node/whole_cluster.h"

namespace parley::whole_cluster {
namespace {

/// Reads the latest acknowledged key at one node, every 5 ms.
class LatestKeyReader {
 public:
  LatestKeyReader(Cluster& cluster, PrincipalId node) : cluster_(cluster), node_(node) {}

  void read_for(Duration time) {
    for (Duration passed{}; passed < time; passed += 5ms) cluster_.act([this] { read(); }, 5ms);
  }

  std::size_t answered = 0;
  std::vector<std::string> missed;

 private:
  void read() {
    ObjectService& service = cluster_.nodes.hosts().service(node_);
    const InstanceId instance = cluster_.nodes.hosts().entry_called_at(node_, kv)->instance;
    const Object& store = MarkerWrites::inner_of(*service.replica(instance));
    const std::string key = cluster_.acknowledged.back().key;
    const Bytes absent = store.clone()->apply(*store.parse_method("get absent"));
    service.submit(
        {kv, port_call, encode_call({.timeout = 3s, .method = *store.parse_method("get " + key)})},
        [this, key, absent](const ServiceAnswer& answer) {
          const std::optional<ByteView> value = resp::value_if(CallResultKind::Ok, answer.view());
          answered += value ? 1u : 0u;
          if (value && std::ranges::equal(*value, absent)) missed.push_back(key);
        });
  }

  Cluster& cluster_;
  PrincipalId node_;
};

TEST(DeposedLeaderTest, ItAnswersNoReadWithAnOldValue) {
  for (const std::string name : {"apply/raft", "apply/program", "apply/multi_paxos"}) {
    const SimulatedDeployment lab = lab_of(name);
    for (const Duration pause : {0ms, 3'000ms}) {
      SCOPED_TRACE(name + ", paused for " + std::to_string(pause / 1ms) + " ms");
      Cluster cluster{*lab.simulator, 1};
      cluster.start(cluster.all);
      ASSERT_TRUE(cluster.serves());
      cluster.act([] {}, 1s);
      const PrincipalId leader = cluster.leader();
      LatestKeyReader reader{cluster, leader};
      reader.read_for(200ms);
      ASSERT_GT(reader.answered, 0u);
      // Without a writer, the leader has no undecided write when it is cut off.
      cluster.only_through = leader == r1 ? r2 : r1;
      cluster.cut_off(*cluster.only_through);
      cluster.act([] {}, 30ms);
      cluster.cut_off(*cluster.only_through, false);
      cluster.cut_off(leader);
      const std::size_t written = cluster.acknowledged.size();
      World& world = cluster.nodes.world();
      cluster.act([&] { world.pause(leader, world.now() + pause); }, pause);
      reader.read_for(3s);
      EXPECT_GT(cluster.acknowledged.size(), written) << cluster.log;
      EXPECT_EQ(reader.missed, std::vector<std::string>{}) << cluster.log;
    }
  }
}

}  // namespace
}  // namespace parley::whole_cluster

// SPDX-License-Identifier: Apache-2.0
//
// A leader that has been replaced without knowing it must answer no read from its own state. Random
// faults seldom show this, because that leader soon steps down, and one undecided write already
// holds back its reads.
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
    service.submit({kv, port_call,
                    resp::encode_call_of_parts(true, 3s, {}, *store.parse_method("get " + key))},
                   [this, key, absent](const ServiceAnswer& answer) {
                     const std::optional<ByteView> value =
                         resp::value_if(CallResultKind::Ok, answer.view());
                     answered += value ? 1U : 0U;
                     if (value && std::ranges::equal(*value, absent)) missed.push_back(key);
                   });
  }

  Cluster& cluster_;
  PrincipalId node_;
};

/// Cuts off the leader at `phase` of its periodic work, which includes writes of its own.
void expect_no_old_read(const SimulatedDeployment& lab, Duration phase, std::int32_t drift_ppm) {
  Cluster cluster{*lab.simulator, 1};
  cluster.start(cluster.all);
  ASSERT_TRUE(cluster.serves());
  cluster.act([] {}, 1s + phase);
  const PrincipalId leader = cluster.leader();
  LatestKeyReader reader{cluster, leader};
  cluster.nodes.world().drift(leader, drift_ppm);
  reader.read_for(120ms);
  ASSERT_GT(reader.answered, 0U);
  // The writer is cut off first, so that the leader is left without an undecided write.
  const PrincipalId writer = leader == r1 ? r2 : r1;
  cluster.only_through = writer;
  cluster.cut_off(writer);
  cluster.act([] {}, 30ms);
  cluster.cut_off(writer, false);
  cluster.cut_off(leader);
  ASSERT_TRUE(cluster.serves()) << cluster.log;
  reader.read_for(500ms);
  EXPECT_EQ(reader.missed.size(), 0U) << cluster.log;
}

TEST(DeposedLeaderTest, ItAnswersNoReadWithAnOldValue) {
  // A leader steps down by its own timers, unless its clock is slow. The lease of `multi_paxos`
  // relies on the clock, but the other backends must not.
  constexpr std::int32_t nearly_stopped = -980'000;
  const std::pair<std::string, std::int32_t> rows[] = {
      {"apply/raft", nearly_stopped}, {"apply/program", nearly_stopped}, {"apply/multi_paxos", 0}};
  for (const auto& [name, drift_ppm] : rows) {
    const SimulatedDeployment lab = lab_of(name);
    for (Duration phase{}; phase < 1s; phase += 150ms) {
      SCOPED_TRACE(name + ", at " + std::to_string(phase / 1ms) + " ms");
      expect_no_old_read(lab, phase, drift_ppm);
    }
  }
}

}  // namespace
}  // namespace parley::whole_cluster

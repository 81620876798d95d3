// SPDX-License-Identifier: Apache-2.0
//
// Whole nodes that have lost their majority: `parley recover`, and a second founding.
#include <gtest/gtest.h>

#include <cstdlib>

#include "apps/control/recover/cluster_recovery.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/node_start.h"
#include "apps/control/status/status_reporter.h"
#include "apps/lab/operations/marker_writes.h"
#include "apps/lab/run/run_setting.h"
#include "apps/service/encoded_call.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::lost_majority_test {
namespace {

using operations::MarkerWrites;

constexpr InstanceId kv{1};
constexpr PrincipalId r1{0};
constexpr PrincipalId r2{1};
constexpr PrincipalId r3{2};

/// A cluster with a client that writes a new key every 20 ms.
class Cluster final : private ClusterObserver {
 public:
  struct Write {
    std::string key;
    std::uint64_t generation;
  };

  Cluster(const Simulator& simulator, std::uint64_t seed)
      : prng(seed),
        tables_(simulator.sources()),
        nodes(tables_, draw_cluster(simulator, default_plan(), seed)) {
    nodes.add(*this);
    for (PrincipalId node{0}; node.value < tables_.nodes_count(); ++node.value) all.push_back(node);
    nodes.hosts().schedule({}, [this] { write(); });
  }

  void act(const std::function<void()>& action, Duration then = 1ms) {
    nodes.hosts().schedule({}, action);
    nodes.world().run(nodes.world().now() + then);
  }
  bool await(const std::function<bool()>& holds, Duration most = 30s) {
    for (const Duration end = nodes.world().now() + most; nodes.world().now() < end;) {
      if (holds()) return true;
      act([] {}, 50ms);
    }
    return false;
  }
  bool serves(Duration most = 30s) {
    return await([this, before = acknowledged.size()] { return acknowledged.size() > before; },
                 most);
  }
  void start(const std::vector<PrincipalId>& some) {
    act([=, this] {
      std::ranges::for_each(some, [this](PrincipalId node) { nodes.start(node); });
    });
  }
  void kill(const std::vector<PrincipalId>& some) {
    act([=, this] {
      std::ranges::for_each(some, [this](PrincipalId node) { nodes.kill(node, true); });
    });
  }
  Disk& disk(PrincipalId node) { return nodes.world().disk(node); }
  bool runs(PrincipalId node) { return nodes.world().alive(node); }

  std::uint64_t generation(PrincipalId node) {
    const auto stored = latest_revision({nodes.machine(node).directory()});
    return stored->generation().number;
  }
  /// Whether the key is anywhere in the node's logs.
  bool stores(PrincipalId node, const std::string& key) {
    const auto has = [&](const Bytes& bytes) {
      return text_of(bytes).find(key) != std::string::npos;
    };
    return std::ranges::any_of(disk(node).recover(), [&](const auto& each) {
      return std::ranges::any_of(each.second.snapshot_chunks, has) ||
             std::ranges::any_of(each.second.records, has, &Recovered::Record::bytes);
    });
  }
  /// Whether the node is a member with all of these keys.
  bool is_member_with(PrincipalId node, const std::vector<std::string>& keys) {
    const ObjectEntry* const entry = runs(node) ? nodes.hosts().entry_called_at(node, kv) : nullptr;
    const Object* const replica =
        entry == nullptr ? nullptr : nodes.hosts().service(node).replica(entry->instance);
    if (replica == nullptr || generation(node) == 0 ||
        nodes.world().kernel(node)->membership(entry->instance)->members.size() != all.size())
      return false;
    Bytes state;
    replica->snapshot(state);
    return std::ranges::all_of(keys, [&](const std::string& key) {
      return text_of(state).find(key) != std::string::npos;
    });
  }

  Prng prng;
  std::vector<PrincipalId> all;
  std::vector<Write> acknowledged;
  std::optional<PrincipalId> only_through;  ///< The client calls this node, ten times as often.
  std::string log;

 private:
  void write() {
    nodes.hosts().schedule(only_through ? 2ms : 20ms, [this] { write(); });
    const PrincipalId node = only_through.value_or(all[prng.below(all.size())]);
    if (!runs(node) || nodes.hosts().entry_called_at(node, kv) == nullptr) return;
    const std::string key = "key" + std::to_string(++writes_) + "end";
    const Object& initial = MarkerWrites::inner_of(*tables_.first().initial_state(kv));
    nodes.hosts().service(node).submit(
        {kv, port_call,
         encode_call(Call{.timeout = 300ms, .method = *MarkerWrites::write_of(initial, key)})},
        [this, key, node](const ServiceAnswer& answer) {
          if (resp::value_if(CallResultKind::Ok, answer.view()))
            acknowledged.push_back({key, generation(node)});
        });
  }
  void on_logged(PrincipalId node, const std::string& message) override {
    log += std::to_string(nodes.world().now() / 1ms) + " ms, " + tables_.name_of(node) + ": " +
           message + '\n';
  }
  void on_exited(PrincipalId node, const Error& reason) override {
    on_logged(node, reason.message);
  }

  ClusterTables tables_;
  std::uint64_t writes_ = 0;

 public:
  SimulatedCluster nodes;
};

/// Cuts the leader off. It logs many writes that never commit, while the others acknowledge a few.
PrincipalId depose_leader(Cluster& cluster) {
  const auto leads = [&](PrincipalId node) {
    return cluster.nodes.control(node)
        .health()
        .find(kv)
        ->verdict(cluster.nodes.world().now())
        .is_leader;
  };
  const auto found = std::ranges::find_if(cluster.all, leads);
  const PrincipalId leader = found == cluster.all.end() ? r1 : *found;
  const auto cut = [&](bool is_cut) {
    for (const PrincipalId other : cluster.all) {
      cluster.nodes.world().network().block(leader, other, is_cut && other != leader);
      cluster.nodes.world().network().block(other, leader, is_cut && other != leader);
    }
  };
  cut(true);
  cluster.only_through = leader;
  cluster.act([] {}, 300ms);
  cluster.only_through.reset();
  cluster.serves();
  cluster.act([] {}, 100ms);
  cluster.kill(cluster.all);
  cut(false);
  return leader;
}

/// Repeats the command until it is decided. In half of the runs, nodes crash meanwhile.
std::string run_recover(Cluster& cluster, PrincipalId at) {
  std::string answer;
  const auto request = [&](std::optional<std::uint64_t> digest) {
    const auto view = std::make_shared<std::optional<Result<recover::RecoveryView>>>();
    cluster.act([&] {
      cluster.nodes.control(at).cluster_recovery()->coordinator().request(
          digest, [view](const auto& planned) { *view = planned; });
    });
    cluster.await([&] { return view->has_value(); }, 20s);
    answer = !*view ? "no answer" : **view ? "" : (*view)->error().message;
    return answer.empty() ? (**view)->digest : 0;
  };
  for (int attempt = 0; attempt < 4 && cluster.generation(at) == 0; ++attempt) {
    if (!cluster.await([&] { return cluster.runs(at); })) return "the node does not start";
    if (const std::uint64_t digest = request(std::nullopt); digest != 0) request(digest);
    for (std::uint64_t left = attempt == 0 ? cluster.prng.below(2) * 3 : 0; left > 0; --left) {
      cluster.act([] {}, Duration{cluster.prng.between(1, Duration{800ms}.count())});
      const std::vector<PrincipalId> running = cluster.nodes.running();
      if (running.empty()) continue;
      const PrincipalId victim = running[cluster.prng.below(running.size())];
      cluster.kill({victim});
      cluster.start({victim});
    }
    cluster.await([&] { return cluster.generation(at) > 0; }, 5s);
  }
  return cluster.generation(at) > 0 ? "" : "the recovery was not decided: " + answer;
}

/// Returns what went wrong, or nothing.
std::string lose_majority_and_recover(Cluster& cluster, bool keeps_tail) {
  cluster.start(cluster.all);
  if (!cluster.serves()) return "the cluster was not founded";
  cluster.act([] {}, 1s);
  std::size_t required = cluster.acknowledged.size() / 2;
  std::vector<PrincipalId> others = cluster.all;
  std::vector<PrincipalId> survivors{depose_leader(cluster)};
  std::erase(others, survivors.front());
  std::swap(others.back(), others[cluster.prng.below(others.size())]);
  if (survivors.size() + 1 < majority(cluster.all.size())) {
    survivors.push_back(others.back());
    others.pop_back();
  }
  std::vector<std::string> keys;
  if (keeps_tail) required = cluster.acknowledged.size();
  for (const Cluster::Write& write : std::span{cluster.acknowledged}.first(required)) {
    if (std::ranges::any_of(survivors,
                            [&](PrincipalId node) { return cluster.stores(node, write.key); }))
      keys.push_back(write.key);
  }
  if (keys.empty()) return "the survivors have no key";
  std::vector<PrincipalId> started = survivors;
  for (const PrincipalId node : others) {
    const std::uint64_t fate = cluster.prng.below(3);
    if (fate > 0) cluster.disk(node) = Disk{true};
    if (fate > 1) started.push_back(node);
  }
  cluster.start(started);
  cluster.act([] {}, 1s);
  const PrincipalId at = survivors[cluster.prng.below(survivors.size())];
  if (std::string fault = run_recover(cluster, at); !fault.empty()) return fault;
  const std::size_t before = cluster.acknowledged.size();
  if (!cluster.serves()) return "the survivors do not serve";
  cluster.start(others);
  cluster.act([] {}, 2s);
  for (const Cluster::Write& write : std::span{cluster.acknowledged}.subspan(before)) {
    if (write.generation == 0) return "two stores serve";
    keys.push_back(write.key);
  }
  const auto is_back = [&](PrincipalId node) { return cluster.is_member_with(node, {}); };
  if (!cluster.await([&] { return std::ranges::all_of(cluster.all, is_back); }, 90s))
    return "not every node is a member again";
  const auto is_whole = [&](PrincipalId node) { return cluster.is_member_with(node, keys); };
  if (!cluster.await([&] { return std::ranges::all_of(cluster.all, is_whole); }, 5s))
    return "an acknowledged key of a survivor is lost";
  if (!(cluster.nodes.machine(at).directory() / "before-recovery.1/cluster.toml").is_file())
    return "the earlier files are gone";
  return {};
}

SimulatedDeployment lab_of(const std::string& name, ServiceMutation mutation = {}) {
  return changing_cluster({name, name},
                          {.digest = false, .service_mutation = mutation, .properties = false});
}

class RecoverTest : public ::testing::TestWithParam<std::string> {};

TEST_P(RecoverTest, SurvivorsResumeAndAbsentNodesRejoin) {
  const SimulatedDeployment lab = lab_of(GetParam());
  const std::uint64_t seeds = std::getenv("PARLEY_ALL_SEEDS") == nullptr ? 4 : 40;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Cluster cluster{*lab.simulator, seed};
    ASSERT_EQ(lose_majority_and_recover(cluster, GetParam() != "apply/program"), "")
        << "seed " << seed << '\n'
        << cluster.log;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, RecoverTest,
                         ::testing::Values("apply/multi_paxos", "apply/five_members", "apply/chain",
                                           "apply/vertical_paxos", "apply/program", "apply/raft",
                                           "node/three"));

TEST(LostMajorityTest, ChoosingTheLongestLogIsFound) {
  const SimulatedDeployment lab = lab_of("apply/five_members", ServiceMutation::RecoversLongestLog);
  std::string fault;
  for (std::uint64_t seed = 1; seed <= 20 && fault.empty(); ++seed) {
    Cluster cluster{*lab.simulator, seed};
    fault = lose_majority_and_recover(cluster, true);
  }
  EXPECT_EQ(fault, "an acknowledged key of a survivor is lost");
}

TEST(LostMajorityTest, SnapshotsTakenSecondsApartResumeFromTheLatest) {
  const SimulatedDeployment lab = lab_of("apply/multi_paxos");
  Cluster cluster{*lab.simulator, 1};
  cluster.start(cluster.all);
  ASSERT_TRUE(cluster.serves());
  EXPECT_NE(run_recover(cluster, r1).find("working quorum"), std::string::npos);
  std::vector<Disk> snapshots;
  std::vector<std::string> keys;
  for (const PrincipalId node : cluster.all) {
    for (const Cluster::Write& write : cluster.acknowledged) keys.push_back(write.key);
    cluster.act([] {}, 2s);
    snapshots.emplace_back(cluster.disk(node)).crash(cluster.prng, true);
  }
  cluster.kill(cluster.all);
  for (const PrincipalId node : cluster.all) cluster.disk(node) = snapshots[node.value];
  cluster.start(cluster.all);
  ASSERT_FALSE(cluster.serves(5s));
  ASSERT_EQ(run_recover(cluster, r1), "") << cluster.log;
  const auto is_whole = [&](PrincipalId node) { return cluster.is_member_with(node, keys); };
  EXPECT_TRUE(cluster.await([&] { return std::ranges::all_of(cluster.all, is_whole); }))
      << cluster.log;
}

TEST(LostMajorityTest, AStoreFoundedByAMajorityStopsWhileAnAbsentFounderHasAnotherHistory) {
  const SimulatedDeployment lab = lab_of("apply/multi_paxos");
  Cluster cluster{*lab.simulator, 1};
  cluster.start(cluster.all);
  ASSERT_TRUE(cluster.serves());
  cluster.act([] {}, 1s);
  cluster.kill(cluster.all);
  cluster.disk(r1) = cluster.disk(r2) = Disk{true};
  cluster.start({r1, r2});
  ASSERT_FALSE(cluster.serves(5s)) << "the file says that all founders must answer";
  cluster.kill({r1, r2});
  for (const PrincipalId node : {r1, r2}) cluster.nodes.machine(node).ignores_founding_key = true;
  cluster.start({r1, r2});
  ASSERT_TRUE(cluster.serves());
  cluster.act([] {}, 100ms);
  const auto report = [&](PrincipalId node) {
    return cluster.nodes.control(node).status().report();
  };
  EXPECT_EQ(report(r1).absent_founders, std::vector<std::string>{"r3"});
  cluster.start({r3});
  cluster.act([] {}, 1s);
  EXPECT_FALSE(cluster.serves(3s));
  for (const PrincipalId node : cluster.all) {
    ASSERT_FALSE(report(node).conditions.empty());
    EXPECT_EQ(report(node).conditions.front().name, "history_conflict");
    EXPECT_EQ(report(node).other_histories.size(), node == r3 ? 2U : 1U);
  }
  cluster.kill(cluster.all);
  cluster.start({r1, r2});
  EXPECT_FALSE(cluster.serves(3s)) << "the nodes remember the other history";
  cluster.disk(r3) = Disk{true};
  cluster.start({r3});
  EXPECT_TRUE(cluster.serves()) << cluster.log;
  EXPECT_TRUE(report(r1).absent_founders.empty());
}

TEST(LostMajorityTest, AnEmptyNodeThatWasAddedLaterBootsOnlyWithItsPeers) {
  const SimulatedDeployment lab = lab_of("apply/multi_paxos");
  Cluster cluster{*lab.simulator, 1};
  cluster.nodes.machine(r3).earlier_nodes = {"r1", "r2"};
  cluster.start({r3});
  cluster.act([] {}, 10s);
  const auto waits = static_cast<std::size_t>(CoverageMark::JoinWaitsForPeers);
  EXPECT_GT(cluster.nodes.hosts().marks().at(waits), 0U);
  EXPECT_FALSE(cluster.runs(r3));
  cluster.start({r1, r2});
  EXPECT_TRUE(cluster.await([&] { return cluster.runs(r3); }));
  EXPECT_TRUE(cluster.serves());
}

TEST(LostMajorityTest, OnlyTheLiveDirectoryOfThisDeploymentForbidsAFounding) {
  const SimulatedDeployment lab = changing_cluster({"apply/multi_paxos"});
  const Tables& tables = lab.simulator->tables();
  // The folder, the node and the deployment of a record, whether it has a history, and the result.
  const std::tuple<std::string, std::string, std::string, bool, bool> rows[] = {
      {"r2", "r2", "kv", true, true},
      {"former", "former", "kv", true, true},
      {"r2", "r2", "kv", false, false},
      {"r2.old", "r2", "kv", true, false},
      {"r2", "r2", "other", true, false}};
  for (const auto& [folder, node, deployment, has_history, forbids] : rows) {
    StoredFiles stored;
    MemoryFiles files{stored, [] { return Duration{}; }};
    ClusterRecord record = cluster_record(tables, r2, {});
    record.node = node;
    record.deployment = deployment;
    ASSERT_TRUE(write_cluster_record(files.at("data/" + folder), record).ok());
    if (has_history) {
      ASSERT_TRUE(record_known_cluster(files.at("data/" + folder)).ok());
    }
    EXPECT_EQ(!data_beside(files.at("data/r1"), tables.deployment, r1).empty(), forbids) << folder;
  }
}

}  // namespace
}  // namespace parley::lost_majority_test

// SPDX-License-Identifier: Apache-2.0
//
// Real nodes compare the replicas of tests/fixtures/drifting_counter.c, which runs beside the
// store.
#include <gtest/gtest.h>

#include <fstream>

#include "tests/e2e/process_cluster.h"
#include "tests/support/directories.h"

namespace parley::e2e::comparison_test {
namespace {

class CounterCluster : public ProcessCluster {
 public:
  /// `keys` name the backend. `faults` has the environment of each replica.
  CounterCluster(const std::string& keys, const std::vector<std::string>& faults,
                 const std::string& compare_every = "0s") {
    StoreDeployment store;
    std::string members = R"("r1", "r2", "r3")";
    if (faults.size() == 4) {
      store.members = {"r1", "r2", "r3", "r4", "r5"};
      members += R"(, "r4")";
      caller_ = "r5";
    }
    const std::string shared = "\nmembers = [" + members + "]\nstore = \"journal\"\n";
    store.tail = "serve = [\"count\"]\n[check]\ncompare_every = \"" + compare_every + "\"\n" +
                 "[[non_repudiation]]\nfrom = \"*\"\nmechanism = \"ed25519\"\n" +
                 "[[object]]\nname = \"count\"\ntype = \"drifting_counter\"\n" + keys + shared +
                 "[[object]]\nname = \"oracle\"\ntype = \"oracle\"\nbackend = \"multi_paxos\"" +
                 shared;
    std::string text = store_text(store);
    const std::string directories = "directories = [";
    std::ofstream{file()} << text.insert(text.find(directories) + directories.size(), "\"own\", ");
    std::filesystem::create_directory(folder() / "own");
    const Finished built = run_shell("cc -shared -fPIC -I" + source_root() + "/core/api " +
                                     source_root() + "/tests/fixtures/drifting_counter.c -o " +
                                     folder().string() + "/own/drifting_counter.so 2>&1");
    EXPECT_EQ(built.status, 0) << built.output;
    generate_keys();
    for (std::size_t i = 0; i < store.members.size(); ++i) {
      start(store.members[i], {i < faults.size() ? faults[i] : "DRIFT=0"});
    }
    for (const std::string& node : store.members) EXPECT_TRUE(is_ready(node)) << node;
  }

  Finished call(const std::string& node, const std::string& words) const {
    return run_parley("call --no-id " + file() + " --node " + node + ' ' + words);
  }
  void add() const { EXPECT_EQ(call(caller_, "count add").output, "ok\n"); }
  Finished verify() const { return run_parley("objects verify " + file() + " count"); }
  std::string get(const std::string& node, std::string_view path) const {
    return http(metrics_.at(node), "GET", path).body;
  }
  bool shows(const std::string& node, std::string_view path, const std::string& text) const {
    return eventually([&] { return get(node, path).contains(text); });
  }

 private:
  std::string caller_ = "r1";
};

const char* const multi_paxos = "backend = \"multi_paxos\"";

TEST(ComparisonTest, AReplicaInTheMinorityTakesItselfOutOnEveryBackendWithALog) {
  const std::string source = source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie";
  for (const std::string& keys : std::vector<std::string>{
           "backend = \"chain\"\nconfiguration = \"oracle\"",
           "backend = \"vertical_paxos\"\nconfiguration = \"oracle\"",
           "backend = \"primary_backup\"\nconfiguration = \"oracle\"",
           "backend = { source = \"" + source + "\" }", "backend = \"pbft\"\nclients = \"r5\"",
           "backend = \"hotstuff\"\nclients = \"r5\""}) {
    SCOPED_TRACE(keys);
    std::vector<std::string> faults(!keys.contains("clients") ? 3 : 4, "DRIFT=0");
    faults[2] = "DRIFT=1";
    const CounterCluster cluster{keys, faults, "300ms"};
    cluster.add();
    ASSERT_TRUE(cluster.shows("r3", "/metrics", "parley_replica_diverged{object=\"count\"} 1"));
    EXPECT_TRUE(cluster.shows("r3", "/readyz", "differed from the majority's"));
    EXPECT_TRUE(cluster.shows("r1", "/metrics", "parley_replica_diverged{object=\"count\"} 0"));
    if (!keys.contains("chain")) continue;
    ASSERT_TRUE(cluster.shows("r3", "/readyz", "again after a rebuild"));
    EXPECT_EQ(cluster.verify().status, 3) << "although the master removes r3";
  }
}

TEST(ComparisonTest, AReplicaIsRebuiltOnceAndThenStaysOutUntilTheOperatorAsks) {
  CounterCluster cluster{multi_paxos, {"DRIFT=0", "DRIFT=0", "DRIFT=1"}, "300ms"};
  EXPECT_EQ(run_parley("objects rebuild " + cluster.file() + " count r3").status, 78);
  ASSERT_EQ(cluster.call("r3", "kv set key kept").status, 0);
  cluster.add();
  ASSERT_TRUE(cluster.shows("r3", "/readyz", "again after a rebuild"));
  EXPECT_FALSE(std::filesystem::is_empty(cluster.folder() / "var/r3/damaged/journal.1"));

  cluster.stop("r3");
  cluster.start("r3");
  ASSERT_TRUE(cluster.shows("r3", "/readyz", "again after a rebuild"));
  EXPECT_NE(cluster.call("r3", "kv get key").output.find("kept"), std::string::npos);
  EXPECT_NE(cluster.call("r3", "--timeout 300ms count get").status, 0);

  ASSERT_EQ(run_parley("objects rebuild " + cluster.file() + " count r3").status, 0);
  ASSERT_TRUE(cluster.is_ready("r3"));
  EXPECT_EQ(cluster.call("r3", "count get").output, "1\n");
  const Finished verified = cluster.verify();
  EXPECT_EQ(verified.status, 0) << verified.output;
}

TEST(ComparisonTest, ReplicasWithoutAMajorityAreNeverHealthy) {
  const CounterCluster cluster{multi_paxos, {"DRIFT=0", "DRIFT=1", "DRIFT=2"}};
  EXPECT_TRUE(cluster.shows("r1", "/status", "not compared yet"));
  EXPECT_EQ(cluster.verify().status, 0);
  cluster.add();
  const Finished verified = cluster.verify();
  EXPECT_EQ(verified.status, 1);
  EXPECT_NE(verified.output.find("no majority agrees"), std::string::npos) << verified.output;
  EXPECT_TRUE(cluster.shows("r2", "/status", R"("health":"degraded")"));
}

TEST(ComparisonTest, AMajorityThatFormsLaterRebuildsNoReplicaByItself) {
  CounterCluster cluster{multi_paxos, {"DRIFT=0", "DRIFT=1", "DRIFT=1"}};
  cluster.stop("r3");
  cluster.add();
  EXPECT_EQ(cluster.verify().status, 1);
  EXPECT_EQ(cluster.verify().status, 1);
  cluster.start("r3", {"DRIFT=1"});
  EXPECT_TRUE(cluster.shows("r1", "/readyz", "which formed only later"));
}

TEST(ComparisonTest, ASnapshotThatIsNotCanonicalTakesNoReplicaOut) {
  CounterCluster cluster{multi_paxos, {"PADDING=0", "PADDING=0", "PADDING=1"}};
  cluster.add();
  EXPECT_EQ(cluster.verify().status, 3);
  ASSERT_TRUE(cluster.shows("r3", "/metrics", "outcome=\"suspect\""));
  EXPECT_EQ(cluster.call("r3", "count get").output, "1\n");
  cluster.stop("r3");
  EXPECT_FALSE(std::filesystem::exists(cluster.folder() / "var/r3/diverged.count"));
  const Finished verified = cluster.verify();
  EXPECT_EQ(verified.status, 3);
  EXPECT_NE(verified.output.find("no digest from r3"), std::string::npos) << verified.output;
}

}  // namespace
}  // namespace parley::e2e::comparison_test

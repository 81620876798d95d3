// SPDX-License-Identifier: Apache-2.0
//
// Real nodes whose directories are damaged, emptied or rolled back.
#include <fcntl.h>

#include <deque>

#include "tests/e2e/objects/shipped_cluster.h"
#include "tests/support/directories.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e::recovery_test {
namespace {

namespace fs = std::filesystem;
using Kind = torture::RespReply::Kind;

/// The store of configs/kv.toml with another backend or store.
class Cluster : public ShippedCluster {
 public:
  explicit Cluster(const std::string& store, const std::string& backend = "multi_paxos")
      : ShippedCluster(
            "kv.toml",
            {{"store = .*", "store = \"" + store + "\""},
             {"backend = .*",
              "backend = " + (backend.starts_with('{') ? backend : '"' + backend + '"')}}),
        store_(store) {}

  /// Repeats the command until it has an answer that is no error.
  torture::RespReply ask(const std::string& node, const torture::RespClient::Words& words) const {
    constexpr std::chrono::seconds patience{3};
    torture::RespReply reply;
    EXPECT_TRUE(eventually([&] {
      torture::RespClient client;
      if (client.connect(resp(node), patience)) reply = client.commands({words}, patience);
      return reply.kind != Kind::Broken && reply.kind != Kind::Failure;
    })) << words.front();
    return reply;
  }
  bool logs(const std::string& node, const std::string& text) const {
    return eventually([&] { return log_of(node).contains(text); });
  }
  bool exports(const std::string& node, const std::string& sample) const {
    return eventually([&] { return get(node, "/metrics").body.contains(sample); });
  }

  void back_up(const std::string& node) const {
    fs::copy(data_of(node), folder() / "backup", fs::copy_options::recursive);
  }
  void roll_back(const std::string& node) const {
    fs::remove_all(data_of(node));
    fs::copy(folder() / "backup", data_of(node), fs::copy_options::recursive);
  }
  /// The file of the node's store that holds the text, and where.
  std::pair<fs::path, std::size_t> find(const std::string& node, const std::string& text) const {
    for (const auto& entry : fs::directory_iterator{data_of(node) / store_}) {
      std::ifstream in{entry.path(), std::ios::binary};
      const std::string content{std::istreambuf_iterator<char>{in}, {}};
      if (const std::size_t at = content.rfind(text); at != std::string::npos) {
        return {entry.path(), at};
      }
    }
    ADD_FAILURE() << text << " is in no file of " << node;
    return {};
  }
  void flip_bit(const std::string& node, const std::string& text) const {
    const auto [path, at] = find(node, text);
    std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
    file.seekp(static_cast<std::streamoff>(at)).put(static_cast<char>(text.front() ^ 1));
  }

 private:
  std::string store_;
};

struct Damage {
  const char* name;
  void (*apply)(const Cluster& cluster);
};

constexpr std::array damages = {
    Damage{"FlippedLast", [](const Cluster& cluster) { cluster.flip_bit("r2", "acknowledged"); }},
    Damage{"FlippedEarlier", [](const Cluster& cluster) { cluster.flip_bit("r2", "earlier"); }},
    Damage{"Truncated",
           [](const Cluster& cluster) {
             const auto [path, at] = cluster.find("r2", "earlier");
             fs::resize_file(path, at);
           }},
    Damage{"FileLost",
           [](const Cluster& cluster) { fs::remove(cluster.find("r2", "earlier").first); }},
    Damage{"Wiped", [](const Cluster& cluster) { fs::remove_all(cluster.data_of("r2")); }},
    Damage{"RolledBack", [](const Cluster& cluster) { cluster.roll_back("r2"); }},
};

/// Leaves all nodes down, with a write that only r1 and r2 have, and a backup of r2 from before.
void write_without_r3(Cluster& cluster) {
  cluster.start_all();
  cluster.stop_all();
  cluster.back_up("r2");
  cluster.start_all();
  EXPECT_TRUE(cluster.exports("r3", "parley_ready 1"));
  cluster.ask("r3", {"SET", "first", "1"});
  cluster.kill_hard("r3");
  cluster.ask("r1", {"SET", "other", "earlier"});
  cluster.ask("r1", {"SET", "key", "acknowledged"});
  cluster.stop_all();
}

class RecoveryTest : public testing::TestWithParam<std::tuple<const char*, Damage>> {};

TEST_P(RecoveryTest, ADamagedNodeDoesNotVoteUntilItHasRecoveredByItself) {
  Cluster cluster{std::get<0>(GetParam())};
  write_without_r3(cluster);
  std::get<1>(GetParam()).apply(cluster);
  cluster.start("r2");
  cluster.start("r3");
  ASSERT_TRUE(cluster.exports("r2", "parley_recovering{instance=\"kv\"} 1"));
  EXPECT_EQ(cluster.get("r2", "/readyz").status, 503);
  torture::RespClient client;
  ASSERT_TRUE(
      eventually([&] { return client.connect(cluster.resp("r3"), std::chrono::seconds{1}); }));
  const Kind read = client.commands({{"GET", "key"}}, std::chrono::milliseconds{1'200}).kind;
  EXPECT_TRUE(read == Kind::Broken || read == Kind::Failure);

  cluster.start("r1");
  ASSERT_TRUE(cluster.logs("r2", "recovered after"));
  cluster.kill_hard("r1");
  EXPECT_EQ(cluster.ask("r2", {"GET", "key"}).text, "acknowledged");
  EXPECT_EQ(cluster.ask("r3", {"SET", "again", "1"}).text, "OK");
}

INSTANTIATE_TEST_SUITE_P(Faults, RecoveryTest,
                         testing::Combine(testing::Values("journal", "rocksdb"),
                                          testing::ValuesIn(damages)),
                         [](const auto& row) {
                           return std::get<0>(row.param) + std::string{std::get<1>(row.param).name};
                         });

class StoreRotTest : public testing::TestWithParam<const char*> {};

// Goal: r3 has none of these writes, so each damaged node needs the other one.
TEST_P(StoreRotTest, DamageToDifferentRecordsOfTwoStoppedNodesLosesNothing) {
  Cluster cluster{GetParam()};
  cluster.start_all();
  EXPECT_TRUE(cluster.exports("r3", "parley_ready 1"));
  cluster.kill_hard("r3");
  const std::vector<std::string> values{"rots-on-r1", "between", "rots-on-r2", "afterwards"};
  for (const std::string& value : values) cluster.ask("r1", {"SET", value, value});
  cluster.stop_all();
  cluster.flip_bit("r1", "rots-on-r1");
  cluster.flip_bit("r2", "rots-on-r2");
  // What is left must also outlive a restart before the repair.
  cluster.start("r1");
  ASSERT_TRUE(cluster.exports("r1", "parley_recovering{instance=\"kv\"} 1"));
  cluster.kill_hard("r1");
  cluster.start_all();
  for (const std::string& value : values) EXPECT_EQ(cluster.ask("r3", {"GET", value}).text, value);
}

TEST_P(StoreRotTest, NodesWhoseDirectoriesHaveVanishedAcknowledgeNothing) {
  Cluster cluster{GetParam()};
  cluster.start_all();
  cluster.ask("r1", {"SET", "key", "acknowledged"});
  fs::rename(cluster.data_of("r2"), cluster.folder() / "unmounted");
  const fs::path other = cluster.folder() / "other";
  fs::create_directories(other / GetParam());
  ASSERT_EQ(::renameat2(AT_FDCWD, other.c_str(), AT_FDCWD, cluster.data_of("r3").c_str(),
                        RENAME_EXCHANGE),
            0);
  torture::RespClient client;
  ASSERT_TRUE(client.connect(cluster.resp("r1"), std::chrono::seconds{3}));
  EXPECT_NE(client.commands({{"SET", "key", "lost"}}, std::chrono::milliseconds{300}).text, "OK");
  for (const char* node : {"r2", "r3"}) EXPECT_EQ(cluster.status_of(node), 74);
  EXPECT_TRUE(cluster.logs("r2", "has vanished")) << cluster.log_of("r2");
  EXPECT_TRUE(cluster.logs("r3", "was replaced")) << cluster.log_of("r3");
}

INSTANTIATE_TEST_SUITE_P(Stores, StoreRotTest, testing::Values("journal", "rocksdb"));

TEST(UnmountedVolumeTest, AMajorityOfDirectoriesIsAcceptedBackAfterEmptyStarts) {
  for (const char* backend : {"multi_paxos", "chain"}) {
    Cluster cluster{"journal", backend};
    cluster.start_all();
    cluster.ask("r1", {"SET", "key", "acknowledged"});
    const std::vector<std::string> nodes{"r2", "r3"};
    for (const std::string& node : nodes) cluster.kill_hard(node);
    for (const std::string& node : nodes) {
      fs::rename(cluster.data_of(node), cluster.folder() / (node + ".volume"));
      cluster.start(node);
      ASSERT_TRUE(cluster.logs(node, "this is not the directory that r1 last saw"));
    }
    for (const std::string& node : nodes) cluster.kill_hard(node);
    for (const std::string& node : nodes) {
      fs::remove_all(cluster.data_of(node));
      fs::rename(cluster.folder() / (node + ".volume"), cluster.data_of(node));
      cluster.start(node);
    }
    EXPECT_EQ(cluster.ask("r2", {"SET", "key", "later", "GET"}).text, "acknowledged") << backend;
  }
}

TEST(UnmountedVolumeTest, AMajorityOfAFileThatOmitsANodeWithKeysFoundsNoStore) {
  Cluster cluster{"journal"};
  cluster.edit({{"founding = .*", "founding = \"majority\""}});
  for (const char* node : {"r2", "r3"}) {
    const fs::path keys = cluster.data_of(node).parent_path() / "keys" / node;
    ASSERT_TRUE(std::ofstream{keys / "pair_r4.secret"} << "of a node that was added later");
    cluster.start(node);
  }
  ASSERT_TRUE(eventually([&] {
    return cluster.get("r2", "/readyz").body.contains("3 of 3 nodes, and has none from r1.");
  }));
  cluster.start("r1");
  EXPECT_EQ(cluster.ask("r2", {"SET", "key", "value"}).text, "OK");
}

// Goal: the same record rots on every node, so only their memory can repair it. The log is too
// large for the host's own copy, so each backend has to write a checkpoint.
TEST(ScrubTest, RunningNodesRewriteTheirDamagedStores) {
  std::deque<Cluster> clusters;
  clusters.emplace_back("journal", "chain");
  clusters.emplace_back("journal", "caspaxos");
  clusters.emplace_back("rocksdb", "multi_paxos");
  for (Cluster& cluster : clusters) {
    cluster.start_all();
    cluster.ask("r1", {"SET", "key", "acknowledged"});
    for (int i = 0; i < 24; ++i)
      cluster.ask("r1", {"SET", std::to_string(i), std::string(50'000, 'x')});
    for (const char* node : {"r1", "r2", "r3"}) {
      cluster.ask(node, {"SET", node, "last"});
      cluster.flip_bit(node, std::string(1'000, 'x'));
    }
  }
  for (Cluster& cluster : clusters) {
    for (const char* node : {"r1", "r2", "r3"}) ASSERT_TRUE(cluster.logs(node, "is repaired"));
    cluster.ask("r1", {"SET", "after", "the repair"});
    for (const char* node : {"r1", "r2", "r3"}) cluster.kill_hard(node);
    cluster.start_all();
  }
  for (const Cluster& cluster : clusters) {
    EXPECT_EQ(cluster.ask("r2", {"GET", "key"}).text, "acknowledged");
    EXPECT_EQ(cluster.ask("r2", {"GET", "after"}).text, "the repair");
    EXPECT_TRUE(cluster.ask("r2", {"GET", "23"}).text == std::string(50'000, 'x'));
  }
}

TEST(ExportTest, AnImportIntoRegistersReplacesKeysOfEveryKind) {
  Cluster cluster{"journal", "caspaxos"};
  cluster.start_all();
  cluster.ask("r1", {"HSET", "hash", "f", "v"});
  cluster.ask("r1", {"PARLEY.DB", "3", "SET", "hash", "other", "EX", "9999"});
  cluster.ask("r1", {"SETRANGE", "large", "3000000", "end"});
  const std::string arguments = cluster.file() + " kv " + (cluster.folder() / "state").string();
  ASSERT_EQ(run_parley("objects export " + arguments).status, 0);
  cluster.ask("r2", {"HSET", "hash", "f", "changed"});
  cluster.ask("r2", {"SET", "later", "1"});
  EXPECT_EQ(run_parley("objects import " + arguments).status, 78);
  ASSERT_EQ(run_parley("objects import --replace " + arguments).status, 0);
  EXPECT_EQ(cluster.ask("r3", {"HGET", "hash", "f"}).text, "v");
  EXPECT_EQ(cluster.ask("r3", {"PARLEY.DB", "3", "GET", "hash"}).text, "other");
  EXPECT_EQ(cluster.ask("r3", {"GETRANGE", "large", "3000000", "-1"}).text, "end");
  EXPECT_EQ(cluster.ask("r3", {"TYPE", "later"}).text, "none");
}

TEST(ExportTest, WithoutItsDataItFailsAndKeepsThePreviousFile) {
  const Cluster cluster{"journal"};
  const fs::path backup = cluster.folder() / "nightly";
  std::ofstream{backup} << "previous";
  for (const char* options : {"", " --format rdb"}) {
    const Finished exported =
        run_parley("objects export " + cluster.file() + " kv " + backup.string() + options);
    EXPECT_EQ(exported.status, 74) << exported.output;
    EXPECT_EQ(fs::file_size(backup), 8U);
    EXPECT_FALSE(fs::exists(cluster.data_of("r1")));
  }
}

class RejoinTest : public ::testing::TestWithParam<const char*> {};

TEST_P(RejoinTest, ARollingRestartOfMemoryStoresKeepsTheWrites) {
  Cluster cluster{"memory", GetParam()};
  cluster.start_all();
  cluster.ask("r1", {"SET", "key", "acknowledged"});
  for (const char* node : {"r1", "r2", "r3"}) {
    cluster.kill_hard(node);
    cluster.start(node);
    ASSERT_TRUE(cluster.exports(node, "\nparley_ready 1"));
  }
  EXPECT_EQ(cluster.ask("r2", {"GET", "key"}).text, "acknowledged");
}

INSTANTIATE_TEST_SUITE_P(Backends, RejoinTest,
                         ::testing::Values("chain", "primary_backup", "vertical_paxos"),
                         [](const auto& row) { return std::string{row.param}; });

TEST(RenewalTest, ABackendWithoutRecoveryRepairsAMinorityAndWaitsForAMajority) {
  Cluster cluster{"journal", "{ source = \"" + source_root() +
                                 "/apps/examples/multi_paxos/multi_paxos.mommie\" }"};
  cluster.start_all();
  for (const char* node : {"r1", "r2", "r3"}) cluster.ask(node, {"SET", "key", "acknowledged"});
  cluster.stop_all();

  // Two volumes are not mounted. Their directories are still accepted afterwards.
  for (const char* node : {"r2", "r3"}) fs::rename(cluster.data_of(node), cluster.folder() / node);
  // An empty majority that cannot reach r1 would found another history.
  cluster.start("r1");
  ASSERT_TRUE(cluster.exports("r1", "\nparley_history_info"));
  for (const char* node : {"r2", "r3"}) cluster.start(node);
  ASSERT_TRUE(cluster.logs("r1", "cannot be renewed yet"));
  for (const char* node : {"r2", "r3"}) {
    EXPECT_EQ(cluster.get(node, "/readyz").status, 503);
    cluster.kill_hard(node);
    fs::remove_all(cluster.data_of(node));
    fs::rename(cluster.folder() / node, cluster.data_of(node));
  }
  for (const char* node : {"r2", "r3"}) cluster.start(node);
  EXPECT_EQ(cluster.ask("r2", {"GET", "key"}).text, "acknowledged");

  cluster.kill_hard("r2");
  cluster.flip_bit("r2", "parley journal");
  cluster.start("r2");
  ASSERT_TRUE(cluster.logs("r2", "revision 1 is applied"));
  EXPECT_TRUE(fs::exists(cluster.data_of("r2") / "damaged"));
  cluster.kill_hard("r1");
  EXPECT_EQ(cluster.ask("r2", {"GET", "key"}).text, "acknowledged");
}

// Goal: the documented limit. r3 is down while r2 starts anew, so it cannot know of the rollback.
TEST(ConflictTest, AReturningNodeKeepsItsEntriesAndRaisesTheAlert) {
  Cluster cluster{"journal"};
  cluster.start_all();
  cluster.ask("r1", {"SET", "first", "1"});
  cluster.stop_all();
  cluster.back_up("r2");
  cluster.start("r1");
  cluster.start("r2");
  cluster.ask("r1", {"SET", "key", "acknowledged"});
  cluster.stop_all();
  cluster.roll_back("r2");
  cluster.start("r2");
  cluster.start("r3");
  cluster.ask("r3", {"SET", "key", "forked"});

  cluster.start("r1");
  EXPECT_TRUE(cluster.logs("r1", "It has voted since"));
  EXPECT_TRUE(cluster.exports("r1", "parley_history_conflict{instance=\"kv\"} 1"));
  EXPECT_EQ(cluster.get("r1", "/readyz").status, 503);
  EXPECT_TRUE(eventually([&] {
    return run_parley("status " + cluster.file())
        .output.contains("on r1 contradict those of a peer");
  }));
  cluster.stop_all();
  const std::string state = cluster.folder() / "r1.state";
  const Finished salvage = run_parley("objects salvage " + cluster.file() + " kv " +
                                      cluster.data_of("r1").string() + " " + state);
  ASSERT_EQ(salvage.status, 0) << salvage.output;
  std::ifstream in{state, std::ios::binary};
  EXPECT_NE(std::string(std::istreambuf_iterator<char>{in}, {}).find("acknowledged"),
            std::string::npos);
}

TEST(ConflictTest, TheSurvivorOfAReplacedMajorityKeepsItsDataAndSaysWhatToDo) {
  Cluster cluster{"journal"};
  cluster.edit({{"founding = .*", "founding = \"majority\""}});
  cluster.start_all();
  cluster.ask("r1", {"SET", "key", "acknowledged"});
  cluster.ask("r1", {"GET", "key"});
  cluster.stop_all();
  const std::string in_service =
      cluster.variant({{"data_dir = .*", "data_dir = \"data\"\nallow_founding = false"}});
  EXPECT_EQ(run_parley("run --force-founding " + in_service).status, 78);
  for (const char* node : {"r2", "r3"}) {
    fs::remove_all(cluster.data_of(node));
    cluster.start_from(in_service, node);
  }
  for (const char* node : {"r2", "r3"}) EXPECT_TRUE(cluster.logs(node, "forbids a new cluster"));
  cluster.stop_all();

  // As on another machine, because no node founds beside the data of its deployment.
  fs::rename(cluster.data_of("r1"), cluster.folder() / "r1.volume");
  cluster.start("r2");
  cluster.start("r3");
  cluster.ask("r3", {"SET", "key", "new"});
  fs::rename(cluster.folder() / "r1.volume", cluster.data_of("r1"));
  cluster.start("r1");
  EXPECT_TRUE(cluster.logs("r1", "another history than that of r2, r3"));
  EXPECT_TRUE(cluster.exports("r1", "parley_history_conflict{instance=\"kv\"} 1"));
  EXPECT_EQ(cluster.get("r1", "/readyz").status, 503);
  EXPECT_TRUE(
      eventually([&] { return cluster.get("r2", "/readyz").body.contains("founded without r1"); }));
  EXPECT_FALSE(cluster.find("r1", "acknowledged").first.empty());
}

}  // namespace
}  // namespace parley::e2e::recovery_test

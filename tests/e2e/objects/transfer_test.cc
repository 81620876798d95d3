// SPDX-License-Identifier: Apache-2.0
//
// `parley objects export` and `import`: from a store that runs, and from a data folder
// that another backend would refuse.
#include "tests/e2e/objects/shipped_cluster.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e {
namespace {

using torture::RespClient;
using torture::RespReply;

constexpr std::chrono::seconds patience{10};

RespReply ask(const std::string& address, const RespClient::Words& command) {
  RespReply reply;
  eventually([&] {
    RespClient client;
    if (!client.connect(address, patience)) return false;
    reply = client.commands({command}, patience);
    return reply.kind != RespReply::Kind::Broken && reply.kind != RespReply::Kind::Failure;
  });
  return reply;
}

class TransferTest : public testing::Test {
 protected:
  /// Together more than one piece of an upload.
  static constexpr int values_count = 100;
  static constexpr std::size_t value_size = 8'000;

  void fill(const ShippedCluster& from) {
    ask(from.resp("r1"), {"SET", "greeting", "hello"});
    for (int i = 0; i < values_count; ++i) {
      ask(from.resp("r2"), {"SET", "v" + std::to_string(i), std::string(value_size, 'v')});
    }
  }
  void check(const ShippedCluster& to) {
    EXPECT_EQ(ask(to.resp("r1"), {"GET", "greeting"}).text, "hello");
    for (const char* key : {"v0", "v99"}) {
      EXPECT_EQ(ask(to.resp("r3"), {"STRLEN", key}).integer, value_size) << key;
    }
  }
};

TEST_F(TransferTest, AStateMovesToAnotherBackendAndCluster) {
  ShippedCluster from{"kv.toml"};
  from.start_all();
  fill(from);
  const std::string state = from.folder() / "kv.state";
  const Finished exported = run_parley("objects export " + from.file() + " kv " + state);
  ASSERT_EQ(exported.status, 0) << exported.output;
  from.stop_all();

  ShippedCluster to{"kv_chain.toml"};
  to.start_all();
  const std::string import = "objects import " + to.file() + " kv " + state;
  const Finished imported = run_parley(import);
  ASSERT_EQ(imported.status, 0) << imported.output;
  check(to);
  const Finished again = run_parley(import);
  EXPECT_EQ(again.status, 78) << again.output;
  EXPECT_NE(again.output.find("--replace"), std::string::npos) << again.output;
  ask(to.resp("r2"), {"SET", "greeting", "changed"});
  EXPECT_EQ(run_parley(import + " --replace").status, 0);
  check(to);
  // What was imported is as durable as what was written.
  for (const char* node : {"r1", "r2", "r3"}) to.kill_hard(node);
  to.start_all();
  check(to);
  to.stop_all();
}

TEST_F(TransferTest, NodesThatDoNotRunAreRunMeanwhile) {
  ShippedCluster from{"kv.toml"};
  from.start_all();
  fill(from);
  from.stop_all();
  const std::string state = from.folder() / "kv.state";
  const Finished exported = run_parley("objects export " + from.file() + " kv " + state);
  ASSERT_EQ(exported.status, 0) << exported.output;
  ShippedCluster to{"kv.toml", {{"backend = .*", "backend = \"vertical_paxos\""}}};
  const Finished imported = run_parley("objects import " + to.file() + " kv " + state);
  ASSERT_EQ(imported.status, 0) << imported.output;
  to.start_all();
  check(to);
  to.stop_all();
}

/// Keys of 256 KiB each, from a small log.
void fill_sparsely(const std::string& address, int keys) {
  for (int i = 0; i < keys; ++i) ask(address, {"SETRANGE", "s" + std::to_string(i), "262143", "x"});
}

/// Runs a line in which `objects VERB ...` stands for that command on the cluster's store.
Finished run_on(const ShippedCluster& cluster, const std::string& line) {
  return run_shell("cd " + cluster.folder().string() + "; objects() { verb=$1; shift; " +
                   parley_for("objects") + " objects $verb " + cluster.file() +
                   " kv \"$@\"; }; { " + line + "; } 2>&1");
}

TEST_F(TransferTest, EveryMemberExportsTheLatestWriteAndTheLeaderStays) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  const auto leader = [&](const char* node) {
    const std::string info = ask(cluster.resp(node), {"INFO", "parley"}).text;
    return info.substr(info.find("\nowner:"), 9);
  };
  for (const char* node : {"r1", "r2", "r3"}) {
    const std::string value = std::string{"written-for-"} + node;
    ask(cluster.resp("r1"), {"SET", "latest", value});
    ask(cluster.resp(node), {"GET", "other"});
    const std::string before = leader(node);
    const HttpReply exported = cluster.get(node, "/objects/kv/state");
    EXPECT_NE(exported.body.find(value), std::string::npos) << exported.body;
    EXPECT_EQ(leader(node), before);
  }
  cluster.kill_hard("r2");
  cluster.kill_hard("r3");
  EXPECT_EQ(cluster.get("r1", "/objects/kv/state").status, 503);
}

TEST_F(TransferTest, BothFormatsPassThroughPipesAndATruncatedStreamChangesNothing) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  fill_sparsely(cluster.resp("r1"), 40);  // More than the command sorts in memory.
  const Finished exported = run_on(cluster,
                                   "mkfifo fifo; cat fifo >rdb & objects export fifo --format rdb "
                                   "&& wait && objects export - 2>report | cat >state");
  ASSERT_EQ(exported.status, 0) << exported.output;
  for (const std::string file : {"state", "rdb"}) {
    ask(cluster.resp("r1"), {"SET", "s0", "changed"});
    const Finished cut = run_on(cluster, "head -c -1 " + file + " | objects import - --replace");
    EXPECT_EQ(cut.status, 65) << cut.output;
    EXPECT_EQ(ask(cluster.resp("r2"), {"STRLEN", "s0"}).integer, 7);
    const Finished whole = run_on(cluster, "cat " + file +
                                               " | objects import /dev/stdin --replace && objects "
                                               "export again.rdb && cmp rdb again.rdb");
    EXPECT_EQ(whole.status, 0) << whole.output;
  }
}

TEST_F(TransferTest, AnExportWhoseNodeDiesFailsAndItsOutputIsRefused) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  fill_sparsely(cluster.resp("r1"), 40);
  ASSERT_EQ(run_on(cluster, "mkfifo fifo").status, 0);
  const std::string fifo = cluster.folder() / "fifo";
  Process exporting{{"objects", "export", cluster.file(), "kv", fifo}, cluster.folder() / "report"};
  std::ifstream stream{fifo};
  stream.peek();
  for (const char* node : {"r1", "r2", "r3"}) cluster.kill_hard(node);
  std::ofstream{cluster.folder() / "state"} << stream.rdbuf();
  EXPECT_EQ(exporting.wait(), 69) << exporting.output();
  EXPECT_EQ(run_on(cluster, "objects import state --replace").status, 65);
}

TEST_F(TransferTest, ADamagedFileIsRefused) {
  ShippedCluster to{"kv.toml"};
  const std::string state = to.folder() / "kv.state";
  std::ofstream{state} << "PARLEYOB\1 and nothing that belongs behind it, but long enough";
  const Finished imported = run_parley("objects import " + to.file() + " kv " + state);
  EXPECT_EQ(imported.status, 65) << imported.output;
  EXPECT_NE(imported.output.find("found a damaged or truncated file"), std::string::npos)
      << imported.output;
}

}  // namespace
}  // namespace parley::e2e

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

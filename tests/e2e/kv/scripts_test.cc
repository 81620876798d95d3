// SPDX-License-Identifier: Apache-2.0
//
// Scripts on three processes.
#include <future>

#include "tests/e2e/kv/kv_cluster.h"

namespace parley::e2e {
namespace {

class ScriptsTest : public KvCluster {
 protected:
  /// Returns the SHA-1 of a script that adds one without INCR, so that a lost update shows.
  std::string load_counter() {
    std::string sha;
    EXPECT_TRUE(eventually([&] {
      sha = cli("r1",
                "SCRIPT LOAD \"local n = (redis.call([[get]], [[n]]) or 0) + 1 "
                "redis.call([[set]], [[n]], n) return n\"")
                .output;
      return sha.size() == 41;
    })) << sha;
    return sha.substr(0, 40);
  }
};

TEST_F(ScriptsTest, ScriptsOnOneKeyLoseNoUpdateAndSurviveTheLossOfAnyNode) {
  const std::string call = "EVALSHA " + load_counter() + " 0";
  std::vector<std::future<Finished>> clients;
  clients.reserve(6);
  for (std::size_t i = 0; i < 6; ++i) {
    clients.push_back(
        std::async(std::launch::async, [&, i] { return cli(names[i % 3], "-r 100 " + call); }));
  }
  for (std::future<Finished>& client : clients) EXPECT_EQ(client.get().status, 0);
  EXPECT_EQ(cli("r2", "GET n").output, "600\n");
  EXPECT_EQ(cli("r2", "WAITAOF 1 1 0").output, "1\n1\n");
  for (std::size_t i = 0; i < 3; ++i) {
    kill_hard(names[i]);
    const std::string& survivor = names[(i + 1) % 3];
    ASSERT_TRUE(serves(survivor));
    EXPECT_EQ(cli(survivor, call).output, std::to_string(601 + i) + "\n");
    start(names[i]);
    ASSERT_TRUE(serves(names[i]));
  }
}

TEST_F(ScriptsTest, AScriptThatOnlyTheClockStopsAppliesNothing) {
  const std::string call = "EVALSHA " + load_counter() + " 0";
  ASSERT_EQ(cli("r1", "CONFIG SET script-max-milliseconds 500").output, "OK\n");
  const std::string reply = cli("r2",
                                "EVAL \"redis.call([[set]], [[n]], 7) local a = ([[1]]):rep(1e7) "
                                "while a + 0 > 0 do end\" 0")
                                .output;
  // On a loaded machine the port may give up before the leader has had its time.
  EXPECT_TRUE(reply.contains("500 ms of processor time") || reply.starts_with("UNKNOWN")) << reply;
  ASSERT_TRUE(serves("r3"));
  EXPECT_EQ(cli("r3", call).output, "1\n");
}

}  // namespace
}  // namespace parley::e2e

// SPDX-License-Identifier: Apache-2.0
//
// The HTTP routes, the Redis port and an embedded node give a command the same time.
#include <gmock/gmock.h>
#include <parley/node.h>

#include <chrono>
#include <fstream>

#include "tests/e2e/process_cluster.h"

namespace parley::e2e::entry_points_test {
namespace {

using namespace std::chrono_literals;

std::int64_t wall_ms() {
  return std::chrono::system_clock::now().time_since_epoch() / 1ms;
}

/// Each function returns a text that contains the command's reply.
class EntryPointsTest : public ::testing::TestWithParam<const char*>, public ProcessCluster {
 protected:
  std::string over_http(const std::string& command) const {
    const std::string& address = metrics_.at("r1");
    HttpReply pushed;
    // A write of the node itself may end a branch.
    EXPECT_TRUE(eventually([&] {
      const std::string branch =
          branch_of(http(address, "POST", "/objects/kv/pull?state=0", command));
      if (http(address, "POST", "/objects/kv/invoke?branch=" + branch, command).status != 200)
        return false;
      pushed = http(address, "POST", "/objects/kv/push?branch=" + branch);
      return pushed.status == 200;
    }));
    return pushed.body;
  }

  std::string over_redis(const std::string& command) const {
    return throw_bytes(resp_.at("r1"), command + "\r\nQUIT\r\n");
  }
};

TEST_P(EntryPointsTest, AKeyLivesAsLongAsWasAskedAndThenExpires) {
  std::ofstream{file()} << store_text({.backend = GetParam(), .members = {"r1"}});
  node::Node embedded{{.file = file()}};
  ASSERT_EQ(embedded.wait_until_ready(120s).error, "");
  using Entry = std::function<std::string(const std::string&)>;
  const Entry in_process = [&](const std::string& command) {
    return embedded.call("kv", command, {}, {.timeout = 120s}).resp;
  };
  // HTTP comes first, while no other command has logged the time.
  const std::pair<std::string, Entry> entries[] = {
      {"http", [&](const std::string& command) { return over_http(command); }},
      {"redis", [&](const std::string& command) { return over_redis(command); }},
      {"embedded", in_process}};
  for (const auto& entry : entries) {
    SCOPED_TRACE(entry.first);
    const std::string& key = entry.first;
    const Entry& run = entry.second;
    const std::int64_t before = wall_ms();
    run("SET " + key + " held PX 3600000");
    const std::int64_t set_at = std::stoll(in_process("PEXPIRETIME " + key).substr(1)) - 3'600'000;
    EXPECT_GE(set_at, before - 1'000);
    EXPECT_LE(set_at, wall_ms() + 1'000);
    EXPECT_THAT(run("TYPE " + key), ::testing::HasSubstr("string"));
    // Only the reads themselves can log the time at which the key expires.
    run("PEXPIRE " + key + " 50");
    EXPECT_TRUE(eventually([&] { return run("TYPE " + key).contains("none"); }));
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, EntryPointsTest,
                         ::testing::Values("'multi_paxos'", "'caspaxos'"));

}  // namespace
}  // namespace parley::e2e::entry_points_test

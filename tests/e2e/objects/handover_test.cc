// SPDX-License-Identifier: Apache-2.0
//
// What the torture program's tour of backends leaves out: DApps, explicit branches, large values
// and exports across handovers.
#include <gtest/gtest.h>

#include <fstream>
#include <future>

#include "tests/e2e/process_cluster.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e::handover_test {
namespace {

constexpr const char* counter_source = R"(
ADO Counter {
  shared Nat count := 0;
  method Nat add() { count := count + 1; return count; }
}
DApp Tickets(counter: Counter) {
  proc Nat call() {
    n := counter.add()!;
    return n;
  }
  proc Nat branch() {
    if (counter.pull() == FAIL) { refuse; }
    n := counter.add();
    if (counter.push() == FAIL) { refuse; }
    return n;
  }
}
)";

constexpr const char* counter_entries = R"(request_timeout = "30s"
serve = ["tickets"]
[[object]]
name = "counter"
type = { source = "counter.ado", ado = "Counter" }
members = ["r1", "r2", "r3"]
backend = "multi_paxos"
store = "journal"
[[dapp]]
name = "tickets"
source = "counter.ado"
use = "Tickets"
parts = { counter = "counter" }
)";

class HandoverProcessTest : public ::testing::Test, public ProcessCluster {
 protected:
  void SetUp() override {
    std::ofstream{folder() / "counter.ado"} << counter_source;
    std::ofstream{file()} << store_text({.tail = counter_entries});
    ASSERT_NO_FATAL_FAILURE(generate_keys());
    for (const auto& [node, address] : resp_) start(node);
    for (const auto& [node, address] : resp_) ASSERT_TRUE(is_ready(node));
  }
  void TearDown() override { stop_all(); }

  std::string ask(const std::string& node, const torture::RespClient::Words& words) {
    constexpr std::chrono::seconds wait{40};
    torture::RespClient& client = clients_[node];
    if (!client.connected()) client.connect(resp_.at(node), wait);
    const torture::RespReply reply = client.commands({words}, wait);
    return reply.kind == torture::RespReply::Kind::Integer ? std::to_string(reply.integer)
                                                           : reply.text;
  }

  /// Repeats `work` while the object is handed over.
  void renew(const std::string& object, const std::function<void()>& work) {
    auto applying = std::async(
        std::launch::async, [&] { return run_parley("apply " + file() + " --renew " + object); });
    while (applying.wait_for(std::chrono::milliseconds{1}) != std::future_status::ready &&
           !HasFailure())
      work();
    const Finished applied = applying.get();
    EXPECT_EQ(applied.status, 0) << applied.output;
  }

  std::map<std::string, torture::RespClient> clients_;
};

TEST_F(HandoverProcessTest, ADAppFollowsItsPart) {
  int count = 0;
  for (int round = 0; round < 2; ++round) {
    renew("counter", [&] {
      EXPECT_EQ(ask("r2", {"PARLEY.CALL", "tickets", "call"}), std::to_string(++count));
    });
    if (round > 0) break;
    stop("r3");
    start("r3");
    ASSERT_TRUE(is_ready("r3"));
  }
  for (const std::string node : {"r1", "r2", "r3"}) {
    EXPECT_TRUE(eventually([&] {
      const std::string ticket = ask(node, {"PARLEY.CALL", "tickets", "branch"});
      return std::strtol(ticket.c_str(), nullptr, 10) > count;
    })) << node;
  }
}

TEST_F(HandoverProcessTest, LargeValuesCarryOverAndAnOpenBranchFails) {
  const std::string chunk(1'500'000, 'x');
  ASSERT_EQ(ask("r2", {"SET", "large", chunk}), "OK");
  ASSERT_TRUE(eventually([&] {
    ask("r1", {"PARLEY.PULL"});
    return ask("r1", {"PARLEY.INVOKE", "SET", "speculative", "1"}) == "OK";
  }));
  int count = 0;
  renew("kv", [&] {
    EXPECT_EQ(
        ask("r2", {"EVAL", "return redis.call('incr', 'n')", "0", count % 20 == 0 ? chunk : ""}),
        std::to_string(count + 1));
    ++count;
  });
  ask("r1", {"PARLEY.PUSH"});
  EXPECT_EQ(ask("r3", {"EXISTS", "speculative"}), "0");
  const std::string arguments = file() + " kv " + (folder() / "kv.export").string();
  const Finished exported = run_parley("objects export " + arguments);
  EXPECT_EQ(exported.status, 0) << exported.output;
  EXPECT_EQ(ask("r3", {"FLUSHALL"}), "OK");
  const Finished imported = run_parley("objects import --replace " + arguments);
  EXPECT_EQ(imported.status, 0) << imported.output;
  EXPECT_EQ(ask("r3", {"STRLEN", "large"}), std::to_string(chunk.size()));
  EXPECT_EQ(ask("r3", {"GET", "n"}), std::to_string(count));
}

}  // namespace
}  // namespace parley::e2e::handover_test

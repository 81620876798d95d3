// SPDX-License-Identifier: Apache-2.0
//
// What an operator sees of a DApp on real processes: metrics, the log, status, reloads and traces.
#include <gmock/gmock.h>

#include "tests/e2e/studies/study_clients.h"

namespace parley::e2e::studies {
namespace {

TEST(DAppOperationTest, CallsAreCountedErrorsAreLoggedAndTracesReplay) {
  using testing::HasSubstr;
  ShippedCluster cluster{"lease_lock.toml", {{R"(\[resp\])", "[trace]\nfile = \"trace\"\n[resp]"}}};
  ASSERT_NO_FATAL_FAILURE(cluster.start_all());
  const std::string& address = cluster.resp("r1");
  // The id makes the repetitions of result_of harmless.
  constexpr std::int64_t amount = 999'999'999'999'999'999;
  const auto add = [&](std::int64_t sequence) -> Words {
    return {"ID", "a", std::to_string(sequence), "counter", "add", std::to_string(amount), "0"};
  };
  for (std::int64_t i = 1; i <= 9; ++i)
    ASSERT_EQ(result_of(address, add(i)), std::to_string(i * amount));
  EXPECT_EQ(result_of(cluster.resp("r2"), add(9)), std::to_string(9 * amount));

  // The sum overflows, which stops the procedure while it holds the lease.
  ASSERT_TRUE(eventually([&] {
    const torture::RespReply reply = call(address, add(10));
    return fails_with(reply, "UNKNOWN") && reply.text.ends_with("is undefined");
  }));
  EXPECT_TRUE(eventually([&] {
    return fails_with(call(address, {"counter", "add", "1", "0"}), "REFUSED");
  }));
  const std::string metrics = cluster.get("r1", "/metrics").body;
  const std::string calls = R"(parley_dapp_calls_total{instance="counter",procedure=)";
  EXPECT_THAT(metrics, HasSubstr(calls + "\"add\",outcome=\"ok\"} 9\n"));
  EXPECT_THAT(metrics, HasSubstr(calls + "\"add\",outcome=\"refused\"} 1\n"));
  EXPECT_THAT(metrics, HasSubstr(calls + "\"get\",outcome=\"ok\"} 0\n"));
  EXPECT_THAT(metrics, HasSubstr("parley_dapp_undefined_total{instance=\"counter\"} 1\n"));
  EXPECT_TRUE(eventually([&] {
    const std::string log = cluster.log_of("r1");
    return log.contains("procedure add was stopped: the expression at lease_lock.ado:");
  }));
  EXPECT_TRUE(eventually([&] {
    return std::regex_search(run_parley("status " + cluster.file()).output,
                             std::regex{"counter +dapp +available"});
  }));

  EXPECT_EQ(run_parley("reload " + cluster.file()).status, 0);
  cluster.edit({{"use = .*", "use = \"LeasedCounter\"\ncalls_max = 7"}});
  EXPECT_THAT(run_parley("reload " + cluster.file()).output,
              HasSubstr("[[dapp]] counter: calls_max has changed, which needs a restart"));
  cluster.edit({{"calls_max = .*", ""}});

  cluster.stop_all();
  const Finished replayed =
      run_parley("replay " + cluster.file() + ' ' + (cluster.folder() / "trace.r1").string());
  EXPECT_EQ(replayed.status, 0) << replayed.output;
}

}  // namespace
}  // namespace parley::e2e::studies

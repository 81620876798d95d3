// SPDX-License-Identifier: Apache-2.0
//
// Everything that 0.1.0 stored opens with the same values: data directories, keys, exports and
// traces. The archives are in tests/fixtures/format_1.
#include <nlohmann/json.hpp>

#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::format_1_test {
namespace {

using Json = nlohmann::json;

/// How each start ends. The second and third start read what this build has written.
constexpr int stop_signals[] = {SIGKILL, SIGTERM, SIGTERM};

class RecordedKvTest : public testing::TestWithParam<std::string> {};

TEST_P(RecordedKvTest, EveryKeyHasItsValueDeadlineAndVersion) {
  RecordedCluster cluster{GetParam()};
  int starts = 0;
  for (const int signal : stop_signals) {
    ASSERT_TRUE(cluster.start());
    const std::string node = "r" + std::to_string(++starts);
    EXPECT_EQ(cluster.ask(node, "GETDEL starts"),
              starts == 1 ? "(nil)" : std::to_string(starts - 1));
    cluster.expect_keys(node);
    EXPECT_EQ(cluster.ask(node, "SET starts " + std::to_string(starts)), "OK");
    cluster.stop(signal);
  }
}

INSTANTIATE_TEST_SUITE_P(Format1, RecordedKvTest, testing::ValuesIn(recorded_kv_stores()),
                         [](const auto& shown) { return shown.param; });

class RecordedStoreTest : public testing::TestWithParam<std::string> {
 protected:
  static void expect_pulled_state(const std::string& name) {
    RecordedCluster cluster{name};
    for (const int signal : stop_signals) {
      ASSERT_TRUE(cluster.start());
      for (const auto& [object, state] : cluster.expected()) {
        const std::string path = "/objects/" + object + "/pull";
        HttpReply pulled;
        ASSERT_TRUE(eventually([&] {
          pulled = http(cluster.metrics().at("r2"), "POST", path);
          return pulled.status == 200;
        })) << pulled.body;
        EXPECT_EQ(Json::parse(pulled.body)["value"], Json::parse(state));
      }
      cluster.stop(signal);
    }
  }

  static bool outputs(const std::string& address, const std::string& program,
                      const std::string& output) {
    return eventually([&] {
      const HttpReply events = http(address, "GET", "/programs/" + program + "/events?after=0");
      return events.body.contains(output);
    });
  }
};

TEST_P(RecordedStoreTest, TheRegisterOfSinglePaxosHasItsValue) {
  expect_pulled_state("register_" + GetParam());
}

TEST_P(RecordedStoreTest, TheOracleHasItsEpochs) {
  expect_pulled_state("oracle_" + GetParam());
}

// Goal: the replicas number their calls, and 0.1.0 executed two.
TEST_P(RecordedStoreTest, AProgramContinuesAfterItsLastCall) {
  RecordedCluster cluster{"mommie_" + GetParam()};
  int calls = 2;
  for (const int signal : stop_signals) {
    ASSERT_TRUE(cluster.start());
    const std::string number = std::to_string(++calls);
    const Finished submitted =
        run_parley("submit " + cluster.file() + " --node c1 'call(\"y" + number + "\")'");
    ASSERT_EQ(submitted.status, 0) << submitted.output;
    ASSERT_TRUE(
        outputs(cluster.metrics().at("c1"), "primary_backup", "done(\\\"" + number + "\\\")"));
    cluster.stop(signal);
  }
}

TEST_P(RecordedStoreTest, ADurableProtocolDecidesTheSameValueAgain) {
  RecordedCluster cluster{"protocol_" + GetParam()};
  for (const int signal : stop_signals) {
    ASSERT_TRUE(cluster.start());
    const Finished submitted = run_parley("submit " + cluster.file() + " --node c5 'Propose(9)'");
    ASSERT_EQ(submitted.status, 0) << submitted.output;
    for (const auto& [node, address] : cluster.metrics()) {
      ASSERT_TRUE(outputs(address, "agreement", "Decide(7)")) << node;
    }
    cluster.stop(signal);
  }
}

INSTANTIATE_TEST_SUITE_P(Format1, RecordedStoreTest, testing::Values("journal", "rocksdb"),
                         [](const auto& shown) { return shown.param; });

// Goal: an import may give keys new versions, so only values and deadlines are compared.
TEST(RecordedExportTest, AnImportRestoresEveryKey) {
  RecordedCluster cluster{"export"};
  const Finished imported = run_parley("objects import " + cluster.file() + " kv " +
                                       (cluster.folder() / "kv.state").string());
  ASSERT_EQ(imported.status, 0) << imported.output;
  for (const int signal : stop_signals) {
    ASSERT_TRUE(cluster.start());
    cluster.expect_keys("r2", /*with_versions=*/false);
    cluster.stop(signal);
  }
}

class RecordedTraceTest : public testing::TestWithParam<std::string> {
 protected:
  /// Later versions may add fields to an event, but must keep those that 0.1.0 printed.
  static void expect_same_events(const std::string& trace) {
    const Finished exported = run_parley("trace export " + trace);
    ASSERT_EQ(exported.status, 0) << exported.output;
    std::istringstream now{exported.output};
    std::ifstream recorded{trace + ".jsonl"};
    std::size_t events = 0;
    std::string line;
    for (std::string before; std::getline(recorded, before); ++events) {
      ASSERT_TRUE(std::getline(now, line)) << "missing: " << before;
      const Json wanted = Json::parse(before);
      Json found = Json::parse(line);
      for (const auto& field : wanted.items()) EXPECT_EQ(found[field.key()], field.value()) << line;
    }
    EXPECT_GT(events, 0u);
    EXPECT_FALSE(std::getline(now, line)) << line;
  }
};

TEST_P(RecordedTraceTest, ItIsShownExportedAndVerified) {
  const RecordedCluster cluster{GetParam()};
  std::string traces;
  for (const auto& [node, address] : cluster.metrics()) {
    const std::string trace = (cluster.folder() / "traces" / ("run." + node)).string();
    traces += ' ' + trace;
    expect_same_events(trace);
    const Finished shown = run_parley("trace show " + trace);
    EXPECT_EQ(shown.status, 0) << shown.output;
    EXPECT_NE(shown.output.find("boot"), std::string::npos) << shown.output;
  }
  const Finished verified = run_parley("verify trace" + traces);
  EXPECT_EQ(verified.status, 0) << verified.output;
  EXPECT_NE(verified.output.find("as specified"), std::string::npos) << verified.output;
}

INSTANTIATE_TEST_SUITE_P(Format1, RecordedTraceTest, testing::Values("trace_kv", "trace_mommie"),
                         [](const auto& shown) { return shown.param; });

}  // namespace
}  // namespace parley::e2e::format_1_test

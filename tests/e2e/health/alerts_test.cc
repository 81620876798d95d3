// SPDX-License-Identifier: Apache-2.0
//
// The alerts of monitoring/rules against the metrics of real nodes in each condition. Every scrape
// stands for one minute, and promtool evaluates the rules over them. It also evaluates the
// queries of the dashboard, and fails if one has an error.
#include <regex>

#include "tests/e2e/health/watched_cluster.h"
#include "tests/support/directories.h"
#include "tests/support/faketime.h"

namespace parley::e2e {
namespace {

class AlertsTest : public testing::Test {
 protected:
  static constexpr std::size_t minutes = 8;

  void SetUp() override {
    if (!has_program("promtool"))
      GTEST_SKIP() << "there is no promtool; ./dev test --all installs it";
  }

  /// Scrapes these nodes as Prometheus would. The other nodes are down.
  void scrape(const WatchedCluster& cluster, const std::vector<std::string>& nodes = replicas,
              std::size_t times = minutes) {
    for (std::size_t i = 0; i < times; ++i, ++scrapes_) {
      for (const std::string& node : replicas) {
        const bool asked = std::find(nodes.begin(), nodes.end(), node) != nodes.end();
        const HttpReply reply =
            asked ? http(cluster.metrics(node), "GET", "/metrics") : HttpReply{};
        std::istringstream lines{reply.body + (reply.status == 200 ? "up 1\n" : "up 0\n")};
        for (std::string line; std::getline(lines, line);) {
          if (!line.empty() && line.front() != '#') add_sample(node, line);
        }
      }
    }
  }

  /// Checks that these alerts fire at the last scrape, and no other one unless `others_may`.
  void expect_firing(const WatchedCluster& cluster, const std::vector<std::string>& alerts,
                     bool others_may = false) const {
    const std::filesystem::path file = cluster.folder() / "alerts_test.yml";
    std::ofstream out{file};
    out << "rule_files: [" << source_root() << "/monitoring/rules/node.yml, "
        << write_panels_as_rules(cluster) << "]\n"
        << "tests:\n- interval: 1m\n  input_series:\n";
    for (const auto& [series, values] : series_) {
      out << "  - series: '" << series << "'\n    values: '";
      for (std::size_t i = 0; i < scrapes_; ++i) {
        out << (i == 0 ? "" : " ") << (values.contains(i) ? values.at(i) : "stale");
      }
      out << "'\n";
    }
    std::string names;
    for (const std::string& alert : alerts) names += alert + "|";
    out << "  promql_expr_test:\n  - eval_time: " << scrapes_ - 1 << "m\n"
        << "    expr: group by (alertname) (ALERTS{alertstate=\"firing\", severity!=\"none\", "
        << "alertname=~\"" << (others_may ? names : ".+") << "\"})\n    exp_samples:\n";
    for (const std::string& alert : alerts) {
      out << "    - { labels: '{alertname=\"" << alert << "\"}', value: 1 }\n";
    }
    out.close();
    const Finished checked = run_shell("promtool test rules " + file.string());
    EXPECT_EQ(checked.status, 0) << checked.output;
  }

 private:
  /// Returns the file. A rate covers four scrapes, as in Grafana.
  static std::string write_panels_as_rules(const WatchedCluster& cluster) {
    nlohmann::json dashboard =
        nlohmann::json::parse(std::ifstream{source_root() + "/monitoring/dashboards/parley.json"});
    const std::filesystem::path file = cluster.folder() / "panels.yml";
    const std::regex job{R"(\$job)"};
    const std::regex window{R"(\[\$__rate_interval\])"};
    std::ofstream out{file};
    out << "groups:\n- name: panels\n  rules:\n";
    std::size_t count = 0;
    for (nlohmann::json& panel : dashboard["panels"]) {
      for (const nlohmann::json& target : panel["targets"]) {
        const std::string query = std::regex_replace(target["expr"].dump(), job, "parley");
        out << "  - record: panel_" << ++count
            << "\n    expr: " << std::regex_replace(query, window, "[4m]") << '\n';
      }
    }
    EXPECT_GT(count, 0U);
    return file;
  }

  void add_sample(const std::string& node, const std::string& line) {
    const std::size_t value_at = line.rfind(' ') + 1;
    const std::size_t name_end = line.find_first_of("{ ");
    std::string labels =
        line[name_end] == '{' ? "," + line.substr(name_end + 1, value_at - name_end - 3) : "";
    if (const std::size_t at = labels.find(",instance="); at != std::string::npos) {
      labels.insert(at + 1, "exported_");
    }
    series_[line.substr(0, name_end) + "{job=\"parley\",instance=\"" + node + "\"" + labels + "}"]
           [scrapes_] = line.substr(value_at);
  }

  std::map<std::string, std::map<std::size_t, std::string>> series_;
  std::size_t scrapes_ = 0;
};

void await_all_members(const WatchedCluster& cluster) {
  for (const std::string& node : replicas) {
    ASSERT_TRUE(eventually([&] { return cluster.of_kv(node, "parley_members_available") == 3; }));
  }
}

void await_agreed_clocks(const WatchedCluster& cluster) {
  for (const std::string& node : replicas) {
    ASSERT_TRUE(eventually(
        [&] { return cluster.metric(node, "parley_clock_agreed{object=\"kv\"}") == 1; }));
  }
}

TEST_F(AlertsTest, AHealthyClusterFiresNone) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  await_all_members(cluster);
  await_agreed_clocks(cluster);
  for (std::size_t minute = 0; minute < minutes; ++minute) {
    ASSERT_TRUE(cluster.writes("r1"));
    scrape(cluster, replicas, 1);
  }
  expect_firing(cluster, {});
}

TEST_F(AlertsTest, OneFailedMember) {
  WatchedCluster cluster{"kv_chain.toml"};
  cluster.start_all();
  await_agreed_clocks(cluster);
  cluster.kill_hard("r3");
  // A slow start may have changed the order of the chain.
  const std::vector<std::string> rest{"r1", "r2"};
  ASSERT_TRUE(eventually([&] { return std::ranges::is_permutation(cluster.members(), rest); }));
  for (const std::string node : {"r1", "r2"}) {
    ASSERT_TRUE(eventually([&] { return cluster.of_kv(node, "parley_members_available") == 2; }));
    ASSERT_TRUE(cluster.is_ready(node));
  }
  scrape(cluster, {"r1", "r2"});
  expect_firing(cluster, {"ParleyNodeDown", "ParleyTooFewMembers"});
}

TEST_F(AlertsTest, AnOutageWithOpenConnections) {
  WatchedCluster cluster{"kv.toml", {{"\\[resp\\]", "[resp]\nrequest_timeout = \"200ms\""}}};
  cluster.start_all();
  for (const std::string node : {"r2", "r3"}) cluster.signal(node, SIGSTOP);
  ASSERT_TRUE(cluster.is_unready("r1", "1 of 3 members"));
  for (std::size_t minute = 0; minute < minutes; ++minute) {
    EXPECT_EQ(cluster.redis("r1", "GET key"), "") << "the connection closes without a reply";
    scrape(cluster, {"r1"}, 1);
  }
  expect_firing(cluster, {"ParleyNoLeader", "ParleyNodeDown", "ParleyNodeNotReady",
                          "ParleyRequestsExpire", "ParleyTooFewMembers", "ParleyUnavailable"});
}

TEST_F(AlertsTest, AnOutageOfABackendWithoutALeader) {
  WatchedCluster cluster{"kv.toml", {{"backend = .*", "backend = { use = \"caspaxos\" }"}}};
  cluster.start("r1");
  ASSERT_TRUE(cluster.is_unready("r1", "waiting for peers to confirm"));
  scrape(cluster, {"r1"});
  expect_firing(cluster, {"ParleyNoQuorum", "ParleyNodeDown", "ParleyNodeNotReady",
                          "ParleyTooFewMembers", "ParleyUnavailable"});
}

TEST_F(AlertsTest, AHandoverAndThenAnOutage) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  await_all_members(cluster);
  scrape(cluster, replicas, 2);
  cluster.edit({{"backend = .*", "backend = { use = \"chain\" }"}});
  const Finished applied = run_parley("apply " + cluster.file());
  ASSERT_EQ(applied.status, 0) << applied.output;
  scrape(cluster, replicas, 2);
  for (const std::string node : {"r2", "r3"}) cluster.kill_hard(node);
  scrape(cluster, {"r1"}, 3);
  expect_firing(cluster, {"ParleyNodeDown"}, true);
}

TEST_F(AlertsTest, FrequentElections) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  scrape(cluster, replicas, 1);
  for (int election = 0; election < 4; ++election) {
    const std::string leader = cluster.leader();
    cluster.signal(leader, SIGSTOP);
    ASSERT_FALSE(cluster.leader(cluster.others(leader)).empty());
    cluster.signal(leader, SIGCONT);
    for (const std::string& node : replicas) {
      ASSERT_TRUE(eventually(
          [&] { return cluster.of_kv(node, "parley_leader_changes_total") >= election + 2; }));
    }
    scrape(cluster, replicas, 1);
  }
  expect_firing(cluster, {"ParleyFrequentElections"}, true);
}

TEST_F(AlertsTest, ANodeThatCannotFinishItsRecovery) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  for (const std::string& node : replicas) ASSERT_TRUE(cluster.writes(node));
  cluster.stop_all();
  std::filesystem::remove_all(cluster.data_of("r3"));
  for (const std::string node : {"r1", "r3"}) cluster.start(node);
  ASSERT_TRUE(cluster.is_unready("r3", "recovering"));
  ASSERT_TRUE(cluster.is_unready("r1", "object kv"));
  scrape(cluster, {"r1", "r3"});
  expect_firing(cluster, {"ParleyNodeRecovering", "ParleyStoreFault"}, true);
}

TEST_F(AlertsTest, AFullStore) {
  WatchedCluster cluster{"kv.toml", {{"\\[resp\\]", "[resp]\nmemory_quota = \"1MiB\""}}};
  cluster.start_all();
  await_all_members(cluster);
  await_agreed_clocks(cluster);
  scrape(cluster, replicas, 1);
  int keys = 0;
  ASSERT_TRUE(eventually([&] {
    const std::string set = "SET key" + std::to_string(++keys) + " " + std::string(20'000, 'x');
    return cluster.redis("r1", set).starts_with("-OOM");
  }));
  const std::string status = cluster.get("r2", "/status").body;
  EXPECT_NE(status.find("refuses writes at its memory quota"), std::string::npos) << status;
  scrape(cluster, replicas, minutes - 1);
  expect_firing(cluster, {"ParleyMemoryQuotaExceeded", "ParleyMemoryQuotaNear"});
}

TEST_F(AlertsTest, OneWrongClock) {
  if (faketime_library().empty())
    GTEST_SKIP() << "there is no libfaketime; apt-get install faketime";
  WatchedCluster cluster{"kv.toml"};
  for (const std::string node : {"r1", "r2"}) cluster.start(node);
  cluster.start("r3", faketime_environment({"FAKETIME=+1d"}));
  for (const std::string& node : replicas) ASSERT_TRUE(cluster.is_ready(node));
  await_all_members(cluster);
  ASSERT_TRUE(eventually(
      [&] { return cluster.metric("r3", "parley_clock_skew_seconds{object=\"kv\"}") > 3600; }));
  scrape(cluster);
  expect_firing(cluster, {"ParleyClockSkew"});
}

}  // namespace
}  // namespace parley::e2e

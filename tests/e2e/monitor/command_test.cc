// SPDX-License-Identifier: Apache-2.0
//
// The files that `parley monitor config` writes, and the process that `parley monitor up` runs.
#include <unistd.h>

#include <csignal>
#include <regex>

#include "tests/e2e/monitor/monitor_fixture.h"

namespace parley::e2e::monitor_command_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class MonitorCommandTest : public MonitorTest {
 protected:
  Finished config(const std::string& file, const std::string& options = {}) const {
    return run_parley("monitor config " + file + " --out " + path("out") + " " + options);
  }

  /// Writes a deployment with these principals, and returns its path.
  std::string deployment(const std::string& principals) const {
    std::ofstream{path("own.toml")} << "schema = 1\n[deployment]\nname = \"own\"\n"
                                    << "data_dir = \"var\"\n[principals]\n"
                                    << principals << R"(
[[authentication]]
between = "* <-> *"
mechanisms = ["hmac_sha256"]
[[object]]
name = "kv"
type = "kv"
members = "*"
backend = { use = "multi_paxos" }
store = { use = "journal" }
)";
    return path("own.toml");
  }

  std::string unstarted_deployment() const {
    return deployment("a = { address = \"" + free_address() + "\", metrics = \"" + free_address() +
                      "\" }");
  }
};

TEST_F(MonitorCommandTest, TheShippedFilesAreThoseOfTheExampleStore) {
  const Finished written = config(shipped("kv"));
  ASSERT_EQ(written.status, 0) << written.output;
  const std::string tree = source_root() + "/monitoring/";
  EXPECT_EQ(json_in(path("out/targets.json")), json_in(tree + "targets.json"));
  EXPECT_EQ(contents(path("out/rules/node.yml")), contents(tree + "rules/node.yml"));
  const Finished checked = run_shell("promtool check config " + path("out/prometheus.yml"));
  EXPECT_EQ(checked.status, 0) << checked.output;
  EXPECT_THAT(checked.output, Not(HasSubstr("WARNING")));
  const std::string dashboard = contents(path("out/grafana/dashboards/parley.json"));
  EXPECT_THAT(dashboard, HasSubstr("parley_follower_lag_entries"));
  EXPECT_THAT(dashboard, Not(HasSubstr("Hierarchies of components")));
}

TEST_F(MonitorCommandTest, EveryAlertLinksToACompleteRunbookEntry) {
  ASSERT_EQ(config(shipped("kv"), "--runbook-url https://wiki.example/ops/").status, 0);
  const std::string rules = contents(path("out/rules/node.yml"));
  const std::regex alert{R"(- alert: (\w+))"};
  const std::regex link{R"re(runbook_url: "https://wiki\.example/ops/([a-z/.-]+)#(\w+)")re"};
  std::size_t alerts = 0;
  for (std::sregex_iterator at{rules.begin(), rules.end(), alert}, end; at != end; ++at, ++alerts) {
    const std::string name = (*at)[1];
    std::smatch url;
    ASSERT_TRUE(std::regex_search((*at)[0].second, rules.end(), url, link)) << name;
    const std::string page = contents(path("out/www/" + url[1].str()));
    const std::size_t heading = page.find(" id=\"" + url[2].str() + "\">" + name + "<");
    ASSERT_NE(heading, std::string::npos) << name << " has no entry in " << url[1];
    const std::string entry = page.substr(heading, page.find("<h", heading) - heading);
    EXPECT_THAT(entry, testing::ContainsRegex(">Symptom.*>Action.*>Diagnosis")) << name;
  }
  EXPECT_GE(alerts, 30u);
}

TEST_F(MonitorCommandTest, AProgramsDashboardNamesTheRolesAndTransitionsOfItsSource) {
  ASSERT_EQ(config(shipped("reliable_broadcast")).status, 0);
  const std::string file = path("out/grafana/dashboards/program-reliable_broadcast.json");
  EXPECT_THAT(contents(file), HasSubstr("\"Role Node\""));
  EXPECT_THAT(contents(file), HasSubstr("Send|Repeat|Prepare|Join|Deliver"));
  // The panel of unready nodes must stay right when the cluster grows, so it has no fixed size.
  EXPECT_EQ(json_in(path("out/grafana/dashboards/parley.json"))["panels"][1],
            json_in(source_root() + "/monitoring/dashboards/parley.json")["panels"][1]);
  // The next run removes the dashboard of a program that is gone, and keeps the user's.
  std::ofstream{path("out/grafana/dashboards/mine.json")} << "{}";
  ASSERT_EQ(config(shipped("kv")).status, 0);
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_TRUE(std::filesystem::exists(path("out/grafana/dashboards/mine.json")));
}

TEST_F(MonitorCommandTest, TargetsAreReachableAddresses) {
  const Finished written = config(deployment(R"(
a = { address = "a.example:7000", metrics = "0.0.0.0:9400" }
b = { address = "b.example:7001", metrics = "127.0.0.1:9401" }
c = { address = "c.example:7002" })"));
  ASSERT_EQ(written.status, 0) << written.output;
  EXPECT_THAT(written.output, HasSubstr("b serves its metrics on 127.0.0.1:9401"));
  EXPECT_THAT(written.output, HasSubstr("c has no `metrics` address"));
  EXPECT_EQ(json_in(path("out/targets.json")), nlohmann::json::parse(R"([
      {"targets": ["a.example:9400"], "labels": {"instance": "a", "deployment": "own"}},
      {"targets": ["127.0.0.1:9401"], "labels": {"instance": "b", "deployment": "own"}}])"));
}

TEST_F(MonitorCommandTest, APathStaysTextInGrafanasProvisioning) {
  const std::string out = path(R"(a "b": #$HOME\)");
  const Finished written = run_parley("monitor config " + shipped("kv") + " --out '" + out + "'");
  ASSERT_EQ(written.status, 0) << written.output;
  EXPECT_THAT(contents(out + "/grafana/provisioning/dashboards/parley.yml"),
              HasSubstr(R"(/a \"b\": #$$HOME\\/grafana/dashboards")"));
}

TEST_F(MonitorCommandTest, BadInputIsRefusedAndNothingIsWritten) {
  const Finished blind = config(deployment(R"(a = { address = "127.0.0.1:7000" })"));
  EXPECT_EQ(blind.status, 78);
  EXPECT_THAT(blind.output, HasSubstr("a node with a `metrics` address"));
  const Finished url = config(shipped("kv"), "--runbook-url 'http://a.example/{{ x }}'");
  EXPECT_EQ(url.status, 78);
  EXPECT_THAT(url.output, HasSubstr("--runbook-url"));
  EXPECT_FALSE(std::filesystem::exists(path("out")));

  std::filesystem::create_directory(path("out"));
  std::ofstream{path("out/prometheus.yml")} << "mine";
  const Finished foreign = config(shipped("kv"));
  EXPECT_EQ(foreign.status, 74);
  EXPECT_THAT(foreign.output, HasSubstr("was not written by"));
  EXPECT_EQ(contents(path("out/prometheus.yml")), "mine");
  EXPECT_FALSE(std::filesystem::exists(path("out/targets.json")));
}

TEST_F(MonitorCommandTest, UpSaysThatPrometheusIsMissingOrThePortIsTaken) {
  Process missing{{"monitor", "up", shipped("kv"), "--port", "0"},
                  path("missing.log"),
                  {"PATH=" + path("empty")}};
  EXPECT_EQ(missing.wait(), 69);
  EXPECT_THAT(missing.output(), HasSubstr("apt-get install prometheus"));

  const std::string address = free_address();
  const int listener = occupy(address);
  const Finished taken = run_parley("monitor up " + shipped("kv") + " --port " +
                                    address.substr(address.find(':') + 1));
  ::close(listener);
  EXPECT_EQ(taken.status, 74);
  EXPECT_THAT(taken.output, HasSubstr(address));
  EXPECT_THAT(taken.output, HasSubstr("--port"));
}

TEST_F(MonitorCommandTest, TwoServersDoNotShareADirectory) {
  const std::string file = unstarted_deployment();
  Process first{{"monitor", "up", file, "--port", "0", "--out", path("out")}, path("first.log")};
  ASSERT_EQ(printed(first, "Files"), path("out"));
  const Finished second = run_parley("monitor up " + file + " --port 0 --out " + path("out"));
  EXPECT_EQ(second.status, 74);
  EXPECT_THAT(second.output, HasSubstr("another `parley monitor up`"));
  first.signal(SIGTERM);
  EXPECT_EQ(first.wait(), 0);
  EXPECT_TRUE(std::filesystem::exists(path("out/data")));
}

TEST_F(MonitorCommandTest, PrometheusServesThePrintedAddressesAndEndsWithTheCommand) {
  const std::string file = unstarted_deployment();
  for (const int number : {SIGINT, SIGTERM, SIGKILL}) {
    Process monitor{{"monitor", "up", file, "--port", "0"},
                    path(std::to_string(number) + ".log"),
                    {"TMPDIR=" + path("")}};
    for (const char* label : {"Dashboards", "Alerts", "Runbook", "Targets", "Queries"}) {
      ASSERT_THAT(fetch(printed(monitor, label)), HasSubstr("<html")) << label;
    }
    monitor.signal(number);
    if (number == SIGKILL) {
      EXPECT_TRUE(eventually([&] { return fetch(printed(monitor, "Alerts")).empty(); }));
      continue;
    }
    EXPECT_EQ(monitor.wait(), 0);
    EXPECT_EQ(fetch(printed(monitor, "Alerts")), "");
    EXPECT_FALSE(std::filesystem::exists(printed(monitor, "Files")));
  }
}

}  // namespace
}  // namespace parley::e2e::monitor_command_test

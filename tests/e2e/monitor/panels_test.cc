// SPDX-License-Identifier: Apache-2.0
//
// Every query of every dashboard, against a Prometheus that scrapes four nodes under load. They run
// a store, a .mommie program, a .pf program and a backend that was compiled from MOMMIE.
#include <cmath>
#include <csignal>
#include <map>
#include <set>
#include <thread>

#include "apps/parley/monitor/replace_each.h"
#include "tests/e2e/monitor/monitor_fixture.h"

namespace parley::e2e::panels_test {
namespace {

using testing::HasSubstr;

constexpr const char* instances = R"(
[[authentication]]
between = "* <-> *"
mechanisms = ["hmac_sha256"]
[[dissemination]]
from = "*"
stages = [{ use = "optimistic_quorum", escalate_after = "20ms" }]
[[topology]]
name = "ring"
use = "token_ring"
period = "100ms"
[oracle]
members = ["n1", "n2", "n3"]
[[object]]
name = "kv"
type = "kv"
members = "*"
backend = { use = "multi_paxos" }
store = { use = "journal" }
[[object]]
name = "orders"
type = "kv"
members = ["n1", "n2", "n3"]
backend = { use = "own_paxos" }
store = { use = "journal" }
[[object]]
name = "meta"
type = "mvcc"
members = ["n1", "n2", "n3"]
backend = { use = "multi_paxos" }
store = { use = "journal" }
[[frontend]]
type = "etcd"
object = "meta"
[[link]]
between = "* <-> *"
kind = "tls"
[backup]
directory = "backup"
interval = "1s"
[check]
compare_every = "2s"
[resp]
object = "kv"
[[program]]
name = "broadcast"
source = "examples/stable_broadcast/stable_broadcast.mommie"
constants = { N = "*", sender = "n1" }
store = "journal"
feeds = { have = "cleanup.Have" }
[[program]]
name = "cleanup"
source = "examples/patient_cleanup/patient_cleanup.pf"
topology = "ring"
feeds = { Cleanup = "broadcast.cleanup" }
)";

class PanelsTest : public MonitorTest {
 protected:
  void start_nodes() {
    std::filesystem::create_directory_symlink(source_root() + "/apps/examples", path("examples"));
    std::filesystem::create_directories(path("plugins/backend"));
    const Finished compiled = run_shell(
        build_root() + "/bin/parley compile " + path("examples/multi_paxos/multi_paxos.mommie") +
            " --name own_paxos -o " + path("plugins/backend/own_paxos.so"),
        std::chrono::seconds{600});
    ASSERT_EQ(compiled.status, 0) << compiled.output;
    write_deployment();
    const Finished keys = run_parley("keys gen " + file());
    ASSERT_EQ(keys.status, 0) << keys.output;
    for (const auto& [node, address] : metrics_) {
      nodes_.emplace(node, Process{{"run", file(), "--node", node}, path(node + ".log")});
    }
    for (const auto& [node, address] : metrics_) {
      const std::string& at = address;
      ASSERT_TRUE(eventually([&] { return http(at, "GET", "/readyz").status == 200; }))
          << nodes_.at(node).output();
    }
  }

  /// Sends one batch of work to each instance, through n1.
  void send_load() const {
    const std::string& n1 = metrics_.at("n1");
    run_shell("redis-cli -p " + redis_.substr(redis_.find(':') + 1) + " -r 20 INCR counter");
    throw_bytes(redis_, "LPOP counter\r\nQUIT\r\n");
    http(etcd_, "POST", "/v3/kv/put", R"({"key": "aw=="})");
    http(n1, "POST", "/programs/broadcast/input", "tell(\"x\")");
    const std::string branch = branch_of(http(n1, "POST", "/objects/orders/pull?state=0"));
    http(n1, "POST", "/objects/orders/invoke?branch=" + branch, "INCR orders");
    http(n1, "POST", "/objects/orders/push?branch=" + branch);
  }

  nlohmann::json api(const std::string& route) const {
    return nlohmann::json::parse(fetch(prometheus_ + "/api/v1/" + route), nullptr, false);
  }

  /// The series that the query returns with a finite value.
  std::vector<nlohmann::json> query(const std::string& expression) const {
    std::ofstream{path("query")} << expression;
    const Finished asked = run_shell("curl -s --noproxy 127.0.0.1 --data-urlencode query@" +
                                     path("query") + " " + prometheus_ + "/api/v1/query");
    nlohmann::json answer = nlohmann::json::parse(asked.output);
    EXPECT_EQ(answer["status"], "success") << expression << ": " << asked.output;
    std::vector<nlohmann::json> found;
    for (const nlohmann::json& series : answer["data"]["result"]) {
      if (std::isfinite(std::stod(series["value"][1].get<std::string>()))) found.push_back(series);
    }
    return found;
  }

  bool has_data(const std::string& expression) const {
    bool found = false;
    eventually([&] {
      found = !query(expression).empty();
      if (found || HasFailure()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds{250});  // Each poll starts a process.
      return false;
    });
    return found;
  }

  void expect_data_in_every_panel(const std::string& dashboard) const {
    nlohmann::json grafana = json_in(dashboard);
    std::size_t queries = 0;
    for (nlohmann::json& panel : grafana["panels"]) {
      if (panel["type"] == "row") continue;
      EXPECT_NE(panel["description"], "") << panel["title"];
      EXPECT_FALSE(panel["targets"].empty()) << panel["title"];
      for (const nlohmann::json& target : panel["targets"]) {
        const std::string expression =
            replace_each(replace_each(target["expr"].get<std::string>(), "$job", "parley"),
                         "$__rate_interval", "1m");
        ASSERT_TRUE(has_data(expression)) << dashboard << panel["title"] << ": " << expression;
        ++queries;
      }
    }
    EXPECT_GE(queries, 5u) << dashboard;
  }

  /// Kills a follower of the store. The leader reports its lag, and the alert explains itself.
  void expect_a_visible_outage() {
    const auto leaders = query(R"(parley_is_leader{exported_instance="kv"} == 1)");
    const bool n4_leads = !leaders.empty() && leaders[0]["metric"]["instance"] == "n4";
    const std::string victim = n4_leads ? "n3" : "n4";
    nodes_.at(victim).signal(SIGKILL);
    EXPECT_TRUE(has_data(R"(parley_follower_lag_entries{exported_instance="kv", peer=")" + victim +
                         "\"} > 10"));
    ASSERT_TRUE(has_data(R"(ALERTS{alertname="ParleyNodeDown", instance=")" + victim + "\"}"));
    nlohmann::json alerts = api("alerts");
    std::string url;
    for (nlohmann::json& alert : alerts["data"]["alerts"]) {
      if (alert["labels"]["alertname"] != "ParleyNodeDown") continue;
      url = alert["annotations"]["runbook_url"].get<std::string>();
    }
    ASSERT_EQ(url, prometheus_ + "/user/runbooks/alerts.html#parleynodedown");
    EXPECT_THAT(fetch(url), HasSubstr("id=\"parleynodedown\""));
    EXPECT_THAT(fetch(prometheus_ + "/user/reference/conditions.html"), HasSubstr("data_lost"));
    const std::string runbook = fetch(prometheus_ + "/user/runbooks/replace-node.html");
    EXPECT_THAT(runbook, HasSubstr("$ parley"));
    EXPECT_EQ(runbook.find("&lt;!--"), std::string::npos) << "the marks of examples are visible";
  }

  std::string file() const { return path("deployment.toml"); }
  void use_prometheus_of(const Process& monitor) {
    const std::string index = printed(monitor, "Dashboards");
    prometheus_ = index.substr(0, index.rfind("/user/"));
  }

 private:
  void write_deployment() {
    std::ofstream out{file()};
    out << "schema = 1\n[deployment]\nname = \"watched\"\ndata_dir = \"var\"\n"
        << "[plugins]\ndirectories = [\"plugins\", \"" << build_root() << "/plugins\"]\n"
        << "[principals]\n";
    for (const std::string node : {"n1", "n2", "n3", "n4"}) {
      metrics_[node] = free_address();
      out << node << " = { address = \"" << free_address() << "\", metrics = \"" << metrics_[node]
          << "\", resp = \"" << (node == "n1" ? redis_ : free_address()) << '"'
          << (node == "n1" ? ", listen.etcd = \"" + etcd_ + '"' : "") << " }\n";
    }
    out << instances;
  }

  std::map<std::string, std::string> metrics_;
  std::string redis_ = free_address();
  std::string etcd_ = free_address();
  std::map<std::string, Process> nodes_;
  std::string prometheus_;
};

TEST_F(PanelsTest, EveryPanelHasDataUnderLoad) {
  ASSERT_NO_FATAL_FAILURE(start_nodes());
  Process monitor{{"monitor", "up", file(), "--port", "0", "--out", path("out")},
                  path("monitor.log")};
  use_prometheus_of(monitor);
  const std::jthread load{[&](const std::stop_token& stop) {
    while (!stop.stop_requested()) send_load();
  }};

  std::set<std::string> generated;
  for (const auto& entry : std::filesystem::directory_iterator{path("out/grafana/dashboards")}) {
    generated.insert(entry.path().stem().string());
    ASSERT_NO_FATAL_FAILURE(expect_data_in_every_panel(entry.path().string()));
  }
  EXPECT_THAT(generated,
              testing::ElementsAre("backend-kv", "backend-meta", "backend-oracle", "backend-orders",
                                   "parley", "program-broadcast", "program-cleanup"));
  ASSERT_NO_FATAL_FAILURE(
      expect_data_in_every_panel(source_root() + "/monitoring/dashboards/parley.json"));

  // Series start at zero, so the panels alone do not show that anything is counted.
  for (const char* expression :
       {R"(parley_program_firings_total{transition="Deliver"}
           == ignoring (transition) parley_stable_broadcast_deliver_total > 0)",
        R"(instance:parley_condition:verdict{state="healthy"})",
        R"(parley_program_firings_total{transition="Mourn"} == 0)",
        R"(parley_program_waiting_seconds_sum{exported_instance="orders"} > 0)",
        R"(parley_program_known_records{exported_instance="orders"} > 0)",
        R"(parley_program_outputs_total{exported_instance="cleanup"} > 0)",
        R"(parley_dissemination_escalations_total{stage="1"} > 0)"}) {
    EXPECT_TRUE(has_data(expression)) << expression;
  }
  nlohmann::json rules = api("rules");
  ASSERT_FALSE(rules["data"]["groups"].empty());
  for (nlohmann::json& group : rules["data"]["groups"]) {
    for (nlohmann::json& rule : group["rules"]) EXPECT_EQ(rule["health"], "ok") << rule;
  }
  expect_a_visible_outage();
  monitor.signal(SIGTERM);
  EXPECT_EQ(monitor.wait(), 0);
}

}  // namespace
}  // namespace parley::e2e::panels_test

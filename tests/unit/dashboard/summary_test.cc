// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/summary.h"

#include <gtest/gtest.h>

#include "apps/control/health/condition.h"
#include "apps/control/status/cluster_conditions.h"
#include "apps/host/dashboard/report_exchange.h"
#include "apps/host/dashboard/status_json.h"

namespace parley::dashboard::summary_test {
namespace {

NodeStatus node(const std::string& name, NodeState state, InstanceView view = {.available = true}) {
  view.name = "kv";
  NodeStatus status = answered_with({.instances = {view}});
  status.name = name;
  status.state = state;
  return status;
}

InstanceView leading(std::uint64_t term, std::uint64_t lag = 0) {
  return {.available = true, .leads = true, .term = term, .follower_lag = {{"r3", lag}}};
}

ClusterStatus summarized(const std::vector<NodeStatus>& nodes, std::size_t others = 0) {
  ClusterStatus status{
      .nodes_total = nodes.size() + others, .nodes = nodes, .instances = {{.name = "kv"}}};
  summarize(status);
  return status;
}

TEST(SummaryTest, AnOldReportMakesNoLeaderAndNoQuorum) {
  const ClusterStatus status =
      summarized({node("r1", NodeState::Stale, leading(1)), node("r2", NodeState::Unready, {})});
  EXPECT_EQ(status.health, ClusterHealth::Unavailable);
  EXPECT_EQ(status.instances[0].leader, "");
  EXPECT_TRUE(status.nodes[0].report->instances.empty());
  EXPECT_EQ(status.summary,
            "0 of 2 nodes are ready. No answer from r1. Not ready: r2. No node that answers can "
            "serve kv.");
}

TEST(SummaryTest, APeerNamesItsConditionButNeitherItsEffectNorItsRemedy) {
  NodeStatus peer = node("r2", NodeState::Unready, {});
  peer.report->conditions = {{"recovering", "unavailable", "r1", "kv", "text", "Delete the data."},
                             {"not_served"},
                             {"of_a_later_release"}};
  const ClusterStatus status = summarized({node("r1", NodeState::Ready), peer});
  EXPECT_EQ(status.health, ClusterHealth::Degraded);
  ASSERT_EQ(status.conditions.size(), 2u);
  EXPECT_EQ(status.conditions[1].name, "node_unready");
  EXPECT_EQ(status.conditions[0].node, "r2");
  EXPECT_EQ(status.conditions[0].effect, "unready");
  EXPECT_EQ(status.conditions[0].remedy, rule_of(ConditionKind::Recovering).remedy);
}

TEST(SummaryTest, AStalledProtocolDegradesAClusterOfReadyNodes) {
  std::vector<NodeStatus> nodes{node("r1", NodeState::Ready, leading(1)),
                                node("r2", NodeState::Ready), node("r3", NodeState::Ready)};
  for (NodeStatus* each : {&nodes[1], &nodes[2]})
    each->report->conditions = {{.name = "protocol_stalled", .instance = "p", .detail = "why"}};
  const ClusterStatus status = summarized(nodes);
  EXPECT_EQ(status.health, ClusterHealth::Degraded);
  ASSERT_EQ(status.diagnoses.size(), 1u);
  EXPECT_EQ(status.diagnoses[0].cause, "Program p is stalled on r2: why.");
}

NodeStatus unready(const std::string& name, const std::vector<std::string>& conditions) {
  NodeStatus status = node(name, NodeState::Unready, {});
  for (const std::string& each : conditions)
    status.report->conditions.push_back({.name = each, .detail = each});
  return status;
}

NodeStatus linked(NodeStatus status, const std::string& peer, bool answers) {
  status.report->uptime_seconds = 60;
  status.report->links.push_back({peer, answers});
  return status;
}

TEST(SummaryTest, EachFaultHasOneCauseAndOneNextStep) {
  const NodeStatus r1 = node("r1", NodeState::Ready, leading(1));
  const NodeStatus r2_alone = unready("r2", {"no_quorum"});
  const NodeStatus r3 = node("r3", NodeState::Ready);
  NodeStatus full = unready("r2", {"store_waiting", "disk_stalled"});
  full.report->disk_full = true;
  struct Case {
    std::vector<NodeStatus> nodes;
    std::vector<std::string> starts;  ///< Of each cause, followed by its next step.
  };
  const std::vector<Case> cases = {
      {{r1, r3}, {}},
      {{r1, {.name = "r2"}, r3},
       {"No answer from r2. Start r2, or repair the network if it is running. If it is lost"}},
      {{{.name = "r1"}, r2_alone, {.name = "r3"}},
       {"No answer from r1, r3. Start r1, r3, or repair the network if they are running. Do not"}},
      {{linked(r1, "r2", false), linked(r2_alone, "r1", false), r3},
       {"No working link between r1 and r2. Check the network"}},
      {{{.name = "r1"}, linked(r2_alone, "r1", false), linked(r3, "r1", true)},
       {"r2 has no working link to r1, which other nodes still reach. Check the network"}},
      // r1 has only just stopped, and r3 has not noticed yet.
      {{node("r1", NodeState::Stale), linked(r2_alone, "r1", false), linked(r3, "r1", true)},
       {"No answer from r1. Start r1"}},
      {{r1, full, r3}, {"The disk is full on r2. Enlarge the disk"}},
      {{unready("r1", {"recovering", "no_quorum"}), r2_alone, unready("r3", {"recovering"})},
       {"r1 reports: recovering. The same holds on r3. Start all members"}},
      {{r2_alone}, {"r2 reports: no_quorum. Start the members"}},
      {{r1, unready("r2", {})}, {"Not ready: r2. Read the node's reason"}},
      {{r1, full, {.name = "r3"}}, {"No answer from r3.", "The disk is full on r2."}}};
  for (const Case& each : cases) {
    ClusterStatus status{.observer = "r2", .nodes = each.nodes, .instances = {{.name = "kv"}}};
    summarize(status);
    ASSERT_EQ(status.diagnoses.size(), each.starts.size()) << status.summary;
    for (std::size_t i = 0; i < each.starts.size(); ++i) {
      const std::string text = status.diagnoses[i].cause + ' ' + status.diagnoses[i].next_step;
      EXPECT_EQ(text.substr(0, each.starts[i].size()), each.starts[i]);
    }
  }
}

TEST(SummaryTest, ANodeThatServesAnotherHistoryIsNoReadyNodeOfTheCluster) {
  // What r1 and its peers know of each other.
  const std::pair<std::string, std::vector<std::string>> rows[] = {{unlisted_caller, {}},
                                                                   {"r2", {"r1"}}};
  for (const auto& [seen_by_r1, seen_by_peers] : rows) {
    ClusterStatus status{.observer = "r2",
                         .nodes = {linked(node("r1", NodeState::Ready, leading(9)), "r2", false),
                                   linked(node("r2", NodeState::Ready, leading(1)), "r1", false),
                                   linked(node("r3", NodeState::Ready), "r1", false)},
                         .instances = {{.name = "kv"}}};
    status.nodes[0].report->config_hash = "first";
    status.nodes[0].report->other_histories = {seen_by_r1};
    for (NodeStatus* peer : {&status.nodes[1], &status.nodes[2]}) {
      peer->report->revision = 1;
      peer->report->other_histories = seen_by_peers;
    }
    summarize(status);
    summarize(status);  // Each further answer repeats it.
    EXPECT_EQ(status.health, ClusterHealth::Degraded);
    EXPECT_TRUE(status.summary.starts_with("2 of 3 nodes are ready. The data of r"))
        << status.summary;
    EXPECT_EQ(status.instances[0].leader, "r2");
    ASSERT_EQ(status.diagnoses.size(), 1u) << status.summary;
    EXPECT_EQ(status.diagnoses[0].condition, "other_history");
  }
}

TEST(SummaryTest, AStrayObserverDoesNotDiscountTheNodesThatServe) {
  ClusterStatus status{.observer = "r1",
                       .nodes = {unready("r1", {"history_conflict"}), node("r2", NodeState::Ready)},
                       .instances = {{.name = "kv"}}};
  status.nodes[0].report->other_histories = {"r2"};
  summarize(status);
  EXPECT_EQ(status.nodes[1].state, NodeState::Ready);
}

TEST(SummaryTest, TheLeaderOfTheLatestTermGivesTheLag) {
  const ClusterStatus status = summarized({node("r1", NodeState::Ready, leading(7, 16)),
                                           node("r2", NodeState::Ready, leading(6, 900))});
  EXPECT_EQ(status.health, ClusterHealth::Healthy);
  EXPECT_EQ(status.instances[0].leader, "r1");
  EXPECT_EQ(status.instances[0].follower_lag.at("r3"), 16u);
}

TEST(SummaryTest, ADeploymentWithUncheckedNodesIsNotCalledHealthy) {
  EXPECT_EQ(summarized({node("r1", NodeState::Ready)}, 100).health, ClusterHealth::Partial);
}

TEST(SummaryTest, TheLatestComparisonCountsAndADifferenceIsNotHealthy) {
  const auto status_with = [](const Comparison& first, const Comparison& second) {
    return summarized({node("r1", NodeState::Ready, {.available = true, .comparison = first}),
                       node("r2", NodeState::Ready, {.available = true, .comparison = second})});
  };
  EXPECT_EQ(status_with({"partial", "", 9}, {"different", "", 9}).health, ClusterHealth::Degraded);
  EXPECT_EQ(status_with({"equal", "", 10}, {"different", "", 9}).health, ClusterHealth::Healthy);
  const ClusterStatus unrepaired = summarized(
      {node("r1", NodeState::Ready, {.available = true, .comparison = {"partial", "", 10}}),
       node("r2", NodeState::Unready, {.role = "suspended", .comparison = {"different", "", 9}})});
  EXPECT_EQ(std::ranges::count(unrepaired.conditions, "replicas_differ", &ConditionView::name), 1);
  EXPECT_EQ(status_with({}, {"not_compared"}).instances[0].comparison.outcome, "not_compared");
}

TEST(SummaryTest, OnlyARemovedNodeMayBeSilentInAHealthyCluster) {
  ClusterStatus status = summarized({{.name = "r2"}});
  ClusterStatus other = summarized({node("r1", NodeState::Ready), {.name = "r2"}});
  other.removed = {"r2"};
  merge(status, other);
  EXPECT_EQ(status.nodes.size(), 1U);
  EXPECT_EQ(status.health, ClusterHealth::Healthy);
  EXPECT_EQ(status.summary, "1 of 1 node is ready.");
  merge(status, summarized({{.name = "r3"}}));
  EXPECT_EQ(status.health, ClusterHealth::Degraded);
}

TEST(SummaryTest, ADamagedStoreIsNotHealthy) {
  NodeStatus damaged = node("r1", NodeState::Ready, leading(1));
  damaged.report->store_damaged = true;
  EXPECT_EQ(summarized({damaged}).health, ClusterHealth::Degraded);
}

TEST(SummaryTest, AFullDiskIsNotHealthy) {
  NodeStatus full = node("r1", NodeState::Ready, leading(1));
  full.report->writes_refused_because = "the disk is full on r2";
  EXPECT_EQ(summarized({full}).health, ClusterHealth::Degraded);
  EXPECT_TRUE(summarized({full}).summary.ends_with("Out of space: the disk is full on r2."));
  full.report->writes_refused_because.clear();
  full.report->disk_full = true;
  EXPECT_EQ(summarized({full}).health, ClusterHealth::Degraded);
  EXPECT_TRUE(summarized({full}).summary.ends_with("The disk is full on r1."));
}

TEST(SummaryTest, AFullQuotaOrAnExpiredCertificateIsNotHealthy) {
  struct Case {
    std::uint64_t used_percent;
    bool has_refused;
    std::int64_t certificate_seconds_left;
    std::string fault;
  };
  const std::string full = " Object kv refuses writes at its memory quota.";
  for (const Case& each :
       {Case{99, false, 1, ""}, Case{50, true, 1, ""}, Case{99, true, 1, full},
        Case{120, false, 1, full}, Case{0, false, 0, " A certificate has expired on r2."}}) {
    NodeStatus second =
        answered_with({.certificate_seconds_left = {{"Redis", each.certificate_seconds_left}},
                       .refused_for_memory = each.has_refused});
    second.name = "r2";
    const InstanceView view{
        .available = true, .quota_used_bytes = each.used_percent, .quota_bytes = 100};
    const ClusterStatus status = summarized({node("r1", NodeState::Ready, view), second});
    EXPECT_EQ(status.summary, "2 of 2 nodes are ready." + each.fault);
    EXPECT_EQ(status.health == ClusterHealth::Healthy, each.fault.empty()) << status.summary;
  }
}

TEST(SummaryTest, AFullCacheIsNoFaultAndItsLocalReadsAreAddedUp) {
  InstanceView view{.available = true, .quota_used_bytes = 100, .quota_bytes = 100};
  view.caches = {.exist = true, .evictable_bytes = 20, .evictions = 5, .hits = 7, .logged_hits = 3};
  const ClusterStatus status =
      summarized({node("r1", NodeState::Ready, view), node("r2", NodeState::Ready, view)});
  EXPECT_EQ(status.health, ClusterHealth::Healthy) << status.summary;
  EXPECT_EQ(std::ranges::count(status.conditions, "quota_near", &ConditionView::name), 0);
  const Caches& caches = status.instances.at(0).caches;
  EXPECT_EQ((std::vector{caches.evictions, caches.hits, caches.logged_hits}),
            (std::vector<std::uint64_t>{5, 14, 3}));
}

TEST(SummaryTest, ASecondObserverFillsTheGapsOfTheFirst) {
  ClusterStatus status = summarized({node("r1", NodeState::Ready), {.name = "r2"}});
  EXPECT_EQ(status.health, ClusterHealth::Degraded);
  merge(status,
        summarized({node("r1", NodeState::Stale), node("r2", NodeState::Ready, leading(1))}));
  EXPECT_EQ(status.health, ClusterHealth::Healthy);
  EXPECT_EQ(status.instances[0].leader, "r2");
}

TEST(SummaryTest, FiringsAddUpAndAGroupHasItsLatestEpoch) {
  const ClusterStatus status = summarized(
      {node("c1", NodeState::Ready, {.firings = {{"Vote", 2}}, .groups = {{.epoch = 4}}}),
       node("c2", NodeState::Ready,
            {.firings = {{"Vote", 3}}, .groups = {{.epoch = 5}, {.level = 1, .epoch = 1}}})});
  const InstanceStatus& instance = status.instances[0];
  ASSERT_EQ(instance.firings.size(), 1u);
  EXPECT_EQ(instance.firings[0].count, 5u);
  ASSERT_EQ(instance.groups.size(), 2u);
  EXPECT_EQ(instance.groups[0].level, 1u);
  EXPECT_EQ(instance.groups[1].epoch, 5u);
}

TEST(SummaryTest, DifferentDeploymentFilesAreAWarning) {
  std::vector<NodeStatus> nodes{node("r1", NodeState::Ready), node("r2", NodeState::Ready)};
  EXPECT_TRUE(summarized(nodes).warnings.empty());
  nodes[1].report->config_hash = "other";
  EXPECT_EQ(summarized(nodes).warnings.size(), 1u);
}

TEST(StatusJsonTest, AStatusSurvivesEncoding) {
  const std::string text =
      encode_status(summarized({node("r\"1", NodeState::Ready, leading(3, 9)), {.name = "r2"}}));
  const std::optional<ClusterStatus> status = decode_status(text);
  ASSERT_TRUE(status.has_value());
  EXPECT_EQ(encode_status(*status), text);
}

TEST(StatusJsonTest, AMalformedReportIsRefusedAndUnknownFieldsAreIgnored) {
  const std::string whole = encode_report({.events = {{.text = "not UTF-8: \xFF"}}});
  EXPECT_TRUE(decode_report(whole).has_value());
  EXPECT_TRUE(decode_report(R"({"unready_because": "", "of_a_later_version": [1]})").has_value());
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  for (const std::string& text : {whole.substr(0, whole.size() - 1), std::string{"{}"},
                                  std::string{"[]"}, std::string{R"({"unready_because": 1})"}, deep,
                                  R"({"unready_because": "", "load": )" + deep + "}"}) {
    EXPECT_FALSE(decode_report(text).has_value()) << text.substr(0, 40);
  }
}

TEST(SummaryTest, OneByzantineReplicaMakesNoLeaderAndNoAvailability) {
  const auto status_of = [](const std::vector<NodeStatus>& nodes) {
    ClusterStatus status{.nodes = nodes,
                         .instances = {{.name = "kv", .clients = {"g1"}, .faulty_max = 1}}};
    summarize(status);
    return status.instances[0];
  };
  const NodeStatus faulty =
      node("r4", NodeState::Ready,
           {.role = "client", .available = true, .leads = true, .term = 99, .leader = "r4"});
  const InstanceView correct{.available = true, .term = 2, .leader = "r3"};
  EXPECT_EQ(status_of({faulty}).leader, "");
  EXPECT_FALSE(status_of({faulty}).available);
  const NodeStatus first = node("r1", NodeState::Ready, correct);
  EXPECT_EQ(status_of({faulty, first}).leader, "");
  EXPECT_EQ(status_of({faulty, first, node("r2", NodeState::Ready, correct)}).leader, "r3");
  const InstanceStatus with_client = status_of({faulty, node("g1", NodeState::Ready, correct)});
  EXPECT_EQ(with_client.leader, "r3");
  EXPECT_TRUE(with_client.available);
}

InstanceView tolerating(std::int64_t failures, bool available = true) {
  return {.available = available, .tolerance = {failures}, .relies_on = {"r1", "r2"}};
}

TEST(SummaryTest, TheVerdictNamesTheStoreUnlessAnotherObjectIsWeaker) {
  const auto verdict = [](std::int64_t of_oracle) {
    NodeStatus only = answered_with(
        {.instances = {{.name = "oracle", .available = true, .tolerance = {of_oracle}},
                       {.name = "kv", .available = true, .tolerance = {1}}}});
    only.report->instances[1].quota_bytes = 1 << 20;
    ClusterStatus status{
        .nodes = {only},
        .instances = {{.name = "oracle", .kind = "object"}, {.name = "kv", .kind = "object"}}};
    summarize(status);
    return status.summary;
  };
  EXPECT_TRUE(verdict(1).ends_with("Object kv tolerates 1 failure.")) << verdict(1);
  EXPECT_TRUE(verdict(0).ends_with("Object oracle tolerates no failure.")) << verdict(0);
}

TEST(SummaryTest, TheLeastToleranceOfTheServingNodesCounts) {
  const auto with = [](NodeState state, const InstanceView& second) {
    return summarized({node("r1", NodeState::Ready, tolerating(2)), node("r2", state, second)})
        .instances[0]
        .tolerance.failures;
  };
  EXPECT_EQ(with(NodeState::Ready, tolerating(1)), 1);
  EXPECT_EQ(with(NodeState::Ready, tolerating(-1)), 2) << "an older release reports none";
  EXPECT_EQ(with(NodeState::Unready, tolerating(0, false)), 2);
  EXPECT_EQ(with(NodeState::Stale, tolerating(2)), 1) << "r1 has not noticed the failure yet";
}

TEST(SummaryTest, AHealthyObjectToleratesAsManyFailuresAsItsMembersShould) {
  using Names = std::vector<std::string>;
  const auto counting = [](const std::string& name, const Names& working) {
    return node(name, NodeState::Ready,
                {.role = "follower",
                 .available = true,
                 .leader = "r1",
                 .tolerance = {working.size() == 3 ? 1 : 0},
                 .relies_on = working});
  };
  struct Case {
    Names first, second, third;
    std::int64_t failures;
    std::string fault;
  };
  const Names all{"r1", "r2", "r3"};
  const Names with_r2{"r1", "r2"};
  const Names with_r3{"r1", "r3"};
  const std::string fault = " In kv, r2 does not count r3 as a working member.";
  // r2 has just restarted. It reaches both peers, whose pings are older, or it reaches only r1.
  for (const Case& each :
       {Case{all, all, all, 1, ""}, Case{with_r3, all, with_r3, 1, ""},
        Case{all, with_r2, with_r3, 0, fault},
        Case{with_r3, with_r2, with_r3, 0, " In kv, r1 does not count r2 as a working member."}}) {
    const ClusterStatus status = summarized(
        {counting("r1", each.first), counting("r2", each.second), counting("r3", each.third)});
    EXPECT_EQ(status.summary, "3 of 3 nodes are ready." + each.fault);
    EXPECT_EQ(status.instances[0].tolerance.failures, each.failures) << status.summary;
    EXPECT_EQ(status.health == ClusterHealth::Healthy, each.failures == 1) << status.summary;
  }
}

TEST(SummaryTest, AMemberThatWorksInTheObjectButNotInItsMasterDoesNotCount) {
  const auto missing = [](const std::string& name, const std::string& other) {
    return node(name, NodeState::Ready,
                {.role = "follower",
                 .available = true,
                 .leader = "r1",
                 .tolerance = {0},
                 .relies_on = {"r1", "r2", "r3"},
                 .partly_counted = {other}});
  };
  const ClusterStatus status =
      summarized({missing("r1", "r3"), missing("r2", "r1"), missing("r3", "r1")});
  EXPECT_EQ(status.health, ClusterHealth::Degraded);
  EXPECT_EQ(status.summary,
            "3 of 3 nodes are ready. In kv, r1 does not count r3 as a working member.");
}

TEST(SummaryTest, ReadyNodesAreNotHealthyWithAVacancyOrACutLink) {
  const ClusterStatus vacant = summarized(
      {node("r1", NodeState::Ready, {.available = true, .leads = true, .vacancies = 1})});
  EXPECT_EQ(vacant.health, ClusterHealth::Degraded);
  EXPECT_EQ(vacant.summary, "1 of 1 node is ready. Object kv continues without 1 of its members.");

  NodeStatus first = answered_with({.uptime_seconds = 60,
                                    .instances = {{.name = "kv", .available = true}},
                                    .links = {{.peer = "r2", .answers = false}}});
  first.name = "r1";
  NodeStatus second = answered_with({.uptime_seconds = 60});
  second.name = "r2";
  EXPECT_EQ(summarized({first, second}).health, ClusterHealth::Degraded);
  EXPECT_EQ(summarized({first, node("r2", NodeState::Ready)}).health, ClusterHealth::Healthy)
      << "r2 has only just started";
}

TEST(SummaryTest, ExpiringCertificatesAndOverdueBackupsAreWarnings) {
  NodeStatus only = answered_with(
      {.backups = {{.object = "kv", .is_late = true}, {.object = "queue"}},
       .certificate_seconds_left = {{"Redis", -1}, {"link", 90'000}, {"other", 9'000'000}}});
  only.name = "r1";
  const std::vector<std::string> expected{"The Redis certificate of r1 has expired.",
                                          "The link certificate of r1 expires within 2 days.",
                                          "The backup of kv on r1 is overdue."};
  EXPECT_EQ(summarized({only}).warnings, expected);
}

}  // namespace
}  // namespace parley::dashboard::summary_test

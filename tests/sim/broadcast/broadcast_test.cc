// SPDX-License-Identifier: Apache-2.0
//
// Dissemination stages on native backends: their traffic, their failures, and the warnings about
// settings that cannot act. All times are virtual.
#include "apps/host/deployment/explain.h"
#include "apps/lab/simulate.h"
#include "core/kernel/bundle.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/sealer.h"
#include "tests/sim/broadcast/staged_store.h"

namespace parley::broadcast_test {
namespace {

const std::string tree = "stages = ['tree']";
const std::string line = "stages = [{ use = 'tree', arity = 1 }]";
const std::string via = "stages = [{ use = 'via', target = 'h' }]";
const std::string quorum = "stages = [{ use = 'optimistic_quorum', escalate_after = '5s' }]";

TEST(BroadcastTest, UnderLoadTheLeaderSendsOneCopyForEachFirstHop) {
  for (const std::string backend : {"multi_paxos", "primary_backup", "vertical_paxos"}) {
    for (const auto& [keys, hops] : {std::pair{std::string{}, 6}, {tree, 2}, {via, 1}}) {
      SCOPED_TRACE(::testing::Message() << backend << ' ' << keys);
      StagedStore cluster{tables_of(backend, keys)};
      cluster.write(200);
      EXPECT_EQ(cluster.succeeded, 200u);
      EXPECT_EQ(static_cast<int>(cluster.copies()), hops) << cluster.copies();
      EXPECT_EQ(cluster.up_to_date(), 7);
      EXPECT_EQ(cluster.notes[backend + "_resent"], 0u);
      EXPECT_EQ(cluster.notes["kernel_stage_escalated"], 0u);
    }
  }
}

/// Begins a write that needs several retransmission timeouts to cross each link. A proposal of
/// caspaxos holds the value twice, in the method and in the state.
void begin_slow_write(StagedStore& cluster, std::size_t size) {
  cluster.written_size = size;
  cluster.world.network().limit_bandwidth(cluster.leader, 5 * size);
  cluster.write(1, 20ms, 0ms);
}

TEST(RetransmissionTest, AFrameIsNotSentAgainWhileItsLinkHoldsIt) {
  for (const std::size_t size : {std::size_t{4'000}, std::size_t{500'000}}) {
    StagedStore cluster{tables_of("caspaxos", "")};
    begin_slow_write(cluster, size);
    cluster.run_for(2s);
    EXPECT_EQ(cluster.succeeded, 1u);
    EXPECT_EQ(cluster.received_values[cluster.follower(1).value], 1u) << size;
  }
}

TEST(RetransmissionTest, TheTimersFollowTheMeasuredDelay) {
  StagedStore cluster{tables_of("caspaxos", "")};
  cluster.world.network().setting.delay_min = cluster.world.network().setting.delay_max = 100ms;
  cluster.write(10, 1s, 0ms);
  cluster.write(5, 1s, 0ms);
  EXPECT_EQ(cluster.succeeded, 5u);
  EXPECT_EQ(cluster.notes["kernel_retransmitted"], 0u);
}

TEST(RetransmissionTest, ALostFrameIsSentAgain) {
  StagedStore cluster{tables_of("caspaxos", "")};
  for (std::uint32_t place = 1; place < members_count; ++place)
    cluster.world.network().block(cluster.leader, cluster.follower(place), true);
  cluster.written_size = 500'000;
  cluster.write(1, 20ms, 0ms);
  cluster.world.network().unblock_all();
  cluster.run_for(100ms);
  EXPECT_EQ(cluster.succeeded, 1u);
}

TEST(RetransmissionTest, APeerThatHasRestartedIsSentTheFrameAgain) {
  StagedStore cluster{tables_of("caspaxos", "")};
  begin_slow_write(cluster, 500'000);
  cluster.world.crash(cluster.follower(1), false);
  cluster.world.restart(cluster.follower(1));
  cluster.run_for(2s);
  EXPECT_EQ(cluster.received_values[cluster.follower(1).value], 2u);
  EXPECT_EQ(cluster.received_values[cluster.follower(2).value], 1u);
}

TEST(BroadcastTest, RelaysWorkWithASealThatTakesTime) {
  StagedStore cluster{tables_of("multi_paxos", tree, "batch_signature")};
  cluster.write(3);
  EXPECT_EQ(cluster.succeeded, 3u);
  EXPECT_GT(cluster.notes["kernel_statement_relayed"], 0u);
  EXPECT_EQ(cluster.up_to_date(), 7);
}

TEST(BroadcastTest, AQuorumGetsAWriteFirstAndTheOthersFollowWithoutAnElection) {
  StagedStore cluster{tables_of("multi_paxos", quorum)};
  cluster.write(1, 20ms, 0ms);
  EXPECT_EQ(cluster.succeeded, 1u);
  EXPECT_EQ(cluster.up_to_date(), 4);
  cluster.write(100, 20ms);
  EXPECT_EQ(cluster.slow, 0u);
  EXPECT_EQ(cluster.up_to_date(), 7);
  EXPECT_EQ(cluster.notes["multi_paxos_resent"], 0u);
  EXPECT_EQ(cluster.notes["multi_paxos_campaign"], 0u);
}

TEST(BroadcastTest, TheQuorumMovesToTheNodesThatAreLeft) {
  for (const std::uint32_t first : {1u, 4u}) {
    StagedStore cluster{tables_of("multi_paxos", quorum)};
    for (std::uint32_t i = 0; i < 3; ++i) cluster.world.crash(cluster.follower(first + i), false);
    cluster.write(30, 20ms);
    cluster.write(300, 2ms);
    EXPECT_EQ(cluster.succeeded, 300u);
    EXPECT_EQ(cluster.slow, 0u);
  }
}

TEST(BroadcastTest, AStageThatSelectsTooFewNodesPauses) {
  StagedStore cluster{
      tables_of("multi_paxos", "stages = [{ use = 'optimistic_quorum', size = 1 }]")};
  cluster.write(100, 60ms);
  EXPECT_EQ(cluster.succeeded, 100u);
  EXPECT_LE(cluster.slow, 6u);
}

TEST(BroadcastTest, TheNextStageReplacesADeadTarget) {
  StagedStore cluster{tables_of("multi_paxos", "stages = [{ use = 'via', target = 'h' }, 'tree']")};
  cluster.world.crash(outsider, false);
  cluster.write(90, 50ms);
  cluster.write(100);
  EXPECT_EQ(static_cast<int>(cluster.copies()), 2);
}

/// Kills the first relay of a line. Returns how many later writes still wait for an escalation.
std::size_t delayed_by_a_dead_relay(StagedStore& cluster) {
  cluster.world.crash(cluster.follower(1), false);
  cluster.write(10, 100ms);
  cluster.write(20, 50ms);
  return cluster.slow + (20 - cluster.succeeded);
}

TEST(BroadcastTest, APathLeavesOutADeadNodeUntilItReturns) {
  StagedStore cluster{tables_of("multi_paxos", line)};
  EXPECT_EQ(delayed_by_a_dead_relay(cluster), 0u);
  EXPECT_EQ(cluster.notes["kernel_statement_relayed"], 4 * 20u);
  cluster.world.restart(cluster.follower(1));
  cluster.run_for(1s);
  cluster.write(20, 50ms);
  EXPECT_EQ(cluster.notes["kernel_statement_relayed"], 5 * 20u);
  EXPECT_EQ(cluster.up_to_date(), 7);
}

TEST(BroadcastTest, PublicationsBypassADeadRelayOnlyWithARouter) {
  Tables tables = tables_of("caspaxos", line);
  StagedStore routed{tables};
  EXPECT_EQ(delayed_by_a_dead_relay(routed), 0u);
  tables.make_router = nullptr;
  StagedStore unrouted{tables};
  EXPECT_EQ(delayed_by_a_dead_relay(unrouted), 20u);
}

TEST(BroadcastTest, APathThatStaysBrokenIsTriedLessAndLessOften) {
  for (const std::string& keys : {line, via}) {
    StagedStore cluster{tables_of("multi_paxos", keys)};
    cluster.world.crash(outsider, false);
    cluster.world.network().block(cluster.follower(1), cluster.follower(2), true);
    cluster.write(100, 50ms);
    EXPECT_EQ(cluster.succeeded, 100u);
    EXPECT_GT(cluster.notes["kernel_stage_escalated"], 0u);
    EXPECT_LE(cluster.notes["kernel_stage_escalated"], 6u);
    EXPECT_EQ(cluster.up_to_date(), 7);
  }
}

TEST(BroadcastTest, ADeadRelayCausesNoElectionHoweverLongTheStageWaits) {
  StagedStore cluster{
      tables_of("multi_paxos", "stages = [{ use = 'via', target = 'h', escalate_after = '9s' }]")};
  cluster.world.crash(outsider, false);
  cluster.write(50, 40ms, 1s);
  EXPECT_EQ(cluster.succeeded, 50u);
  EXPECT_EQ(cluster.notes["multi_paxos_campaign"], 0u);
}

/// Has the relay h pass the leader's last broadcast to a follower, after `change` has edited it.
NodeInput forwarded(StagedStore& cluster, Bytes& wire, void (*change)(Bytes& body)) {
  const Node& relay = *cluster.world.kernel(outsider);
  const PrincipalId to = cluster.follower(1);
  Bytes received;
  append_frame(received, cluster.last_large.frame);
  const FrameView bundle = decode_frame(received, members_count + 1).value();
  std::vector<BundleItem> items = decode_bundle(bundle.record, relay.tables()).value();
  Bytes inner = to_bytes(items.front().body);
  change(inner);
  items.front().body = SharedBytes{inner};
  const SharedBytes body =
      encode_body({store, type_bundle, outsider, {to}, {}, encode_bundle(items, nullptr)},
                  {.publication = bundle.publication});
  wire.clear();
  append_frame(wire, {body, relay.sealer()->seal(0, body, {to}).value()});
  const auto job = std::get<CheckJob>(cluster.world.kernel(to)->inspect(outsider, wire));
  if (Bytes scratch; job.run(scratch)) return Arrived{outsider, job.frame};
  return Dropped{outsider, &kernel_notes::evidence_rejected};
}

TEST(BroadcastTest, AFollowerRejectsAnEntryThatARelayHasChanged) {
  StagedStore cluster{tables_of("multi_paxos", via)};
  Bytes wire;
  EXPECT_TRUE(std::holds_alternative<Arrived>(forwarded(cluster, wire, [](Bytes&) {})));
  EXPECT_TRUE(std::holds_alternative<Dropped>(
      forwarded(cluster, wire, [](Bytes& body) { body[body.size() / 2] ^= 1; })));
}

TEST(BroadcastTest, ARelayCannotDeliverWhatTheLeaderSentBeforeItsRestart) {
  for (const bool restarts : {false, true}) {
    StagedStore cluster{tables_of("multi_paxos", via)};
    cluster.world.pause(outsider, cluster.world.now() + 3s);
    cluster.write(1, 10ms, 0ms);
    if (restarts) {
      // The relay does not learn of the restart, and so keeps the old frame.
      cluster.world.network().block(cluster.leader, outsider, true);
      cluster.world.crash(cluster.leader, false);
      cluster.world.restart(cluster.leader);
    }
    for (std::uint32_t place = 1; place < members_count; ++place) {
      cluster.world.network().block(cluster.follower(place), outsider, true);
    }
    cluster.run_for(2s);
    cluster.write(0, 0ms, 2s);
    EXPECT_EQ(cluster.notes["kernel_statement_relayed"], 1u);
    EXPECT_EQ(cluster.notes["kernel_statement_unpacked"], restarts ? 0u : 6u);
  }
}

TEST(BroadcastTest, RelayingBeginsWhenTheLastMemberIsUpgraded) {
  StagedStore cluster{tables_of("multi_paxos", tree)};
  const auto upgrade = [&](PrincipalId node) {
    cluster.world.crash(node, false);
    cluster.upgraded.insert(node);
    cluster.world.restart(node);
  };
  const PrincipalId last = cluster.follower(members_count - 1);
  cluster.world.crash(last, false);  // It must not become the leader.
  for (std::uint32_t place = 0; place + 1 < members_count; ++place)
    upgrade(cluster.follower(place));
  cluster.run_for(2s);
  cluster.await_leader();
  cluster.world.restart(last);
  for (const int copies : {6, 2}) {
    cluster.run_for(3s);
    cluster.write(50);
    EXPECT_EQ(static_cast<int>(cluster.copies()), copies);
    EXPECT_EQ(cluster.up_to_date(), 7);
    upgrade(last);
  }
}

/// The first violation in so many runs with all faults of the default plan; empty: none.
std::string violation_under_faults(const Catalogue& catalogue, const std::string& backend,
                                   const std::string& keys, std::uint64_t seeds) {
  const Deployment deployment = read_store('\'' + backend + '\'', keys).deployment.value();
  const auto simulator = Simulator::make(deployment, catalogue, &sha256, {}).value();
  Plan plan = default_plan();
  plan.workloads.front().asking = Asking::Call;
  plan.workloads.front().clients = 12;
  std::uint64_t bundles = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    RunReport run = simulator->run(plan, seed);
    if (run.violation) return "seed " + std::to_string(seed) + ": " + run.violation->message;
    bundles += run.notes["kernel_bundle_sent"];
  }
  EXPECT_GT(bundles, seeds);
  return {};
}

TEST(BroadcastTest, InvariantsAndProgressHoldUnderFaults) {
  const std::pair<const char*, std::string> rows[] = {
      {"multi_paxos", tree},
      {"multi_paxos", quorum},
      {"multi_paxos", "stages = [{ use = 'via', target = 'r2' }, 'gossip']\nbatch = {}"},
      {"vertical_paxos", quorum},
      {"primary_backup", tree}};
  for (const auto& [backend, keys] : rows) {
    EXPECT_EQ(violation_under_faults(built_catalogue(), backend, keys, 20), "")
        << backend << ' ' << keys;
  }
}

TEST(BroadcastTest, TheSameRunsCatchSeededBugs) {
  for (const char* bug : {"SmallerQuorum", "ReadIgnoresIndex"}) {
    PluginScan scan = built_scan();
    for (PluginFile& file : scan.files) {
      if (file.path.filename() != "multi_paxos.so") continue;
      file = scan_plugin(std::filesystem::path{build_root()} / "tests/mutations" / bug /
                         "multi_paxos.so");
    }
    const Catalogue catalogue = load_plugins(scan).catalogue;
    for (const std::string& keys : {tree, quorum}) {
      EXPECT_NE(violation_under_faults(catalogue, "multi_paxos", keys, 20), "") << bug << keys;
    }
  }
}

bool warns(const DeploymentReading& reading) {
  return reading.report().contains("warning[D0019]");
}

TEST(IdleSettingsTest, ASettingGetsAWarningIfAndOnlyIfNoValueTravelsDifferently) {
  const std::string settings[] = {tree,
                                  via,
                                  quorum,
                                  "stages = ['unicast']",
                                  "stages = ['via']",
                                  "stages = [{ use = 'tree', arity = 6 }]",
                                  "stages = [{ use = 'optimistic_quorum', size = 6 }]",
                                  "to = 'r2'\n" + via,
                                  "collect = 'star'",
                                  "references = 'digest'",
                                  "batch = {}"};
  for (const std::string backend : {"multi_paxos", "chain", "primary_backup"}) {
    for (const std::string& keys : settings) {
      SCOPED_TRACE(::testing::Message() << backend << ' ' << keys);
      StagedStore cluster{tables_of(backend, "types = ['kv']\n" + keys)};
      cluster.write(3, 10ms, 100ms);
      const bool is_idle = cluster.notes["kernel_bundle_sent"] == 0;
      const DeploymentReading reading = read_store('\'' + backend + '\'', keys);
      EXPECT_EQ(warns(reading), is_idle);
      const std::string explained =
          explain_pair(*reading.deployment, PrincipalId{0}, PrincipalId{1})
              .directions.front()
              .statements.front()
              .dissemination.value;
      EXPECT_EQ(explained.contains("has no effect"), is_idle) << explained;
      EXPECT_TRUE(!is_idle || explained.starts_with("to all verifiers;")) << explained;
    }
  }
}

TEST(IdleSettingsTest, WarningsFollowTheProgramAndTheOrderOfStages) {
  const std::string program = "{ source = 'apps/examples/multi_paxos/multi_paxos.mommie' }";
  const std::tuple<std::string, std::string, bool> rows[] = {
      {program, "references = 'digest'", true},
      {program, "collect = 'star'", false},
      {program, "types = ['kv.Vote']\ncompress = true", true},
      {"'caspaxos'", "collect = 'star'", false},
      {"'caspaxos'", "stages = ['via']", true},
      {"'multi_paxos'", "stages = ['optimistic_quorum', 'tree']", true},
      {"'multi_paxos'", "stages = [{ use = 'via', target = 'r2' }, 'tree']", false}};
  for (const auto& [backend, keys, is_idle] : rows) {
    const DeploymentReading reading = read_store(backend, keys);
    EXPECT_TRUE(reading.ok()) << reading.report();
    EXPECT_EQ(warns(reading), is_idle) << backend << ' ' << keys;
  }
}

}  // namespace
}  // namespace parley::broadcast_test

// SPDX-License-Identifier: Apache-2.0
//
// The scenarios in which nodes, disks and links fail. ScenarioRun::finish then reads back the
// remembered writes.
#include <algorithm>

#include "apps/lab/matrix/counter_load.h"

namespace parley::matrix {
namespace {

/// Kills another member, so that the store depends on the one that has returned.
void rely_on(ScenarioRun& run, NodeIndex returned) {
  run.expect_whole();
  run.stop({run.leader(returned)});
  run.expect_service();
}

void keys_100000(ScenarioRun& run) {
  constexpr std::size_t keys_count = 100'000;
  constexpr std::size_t keys_per_pipeline = 1'000;
  run.begin();
  const NodeIndex absent = run.follower();
  run.stop({absent});
  run.expect_service();
  const NodeIndex port = run.next_port();
  for (std::size_t number = 0; number < keys_count && !run.is_decided();) {
    std::vector<Words> writes(keys_per_pipeline);
    for (Words& write : writes) {
      const std::string key = std::to_string(number++);
      write = {"SET", key, key + std::string(55, '.')};
    }
    const std::vector<FlatReply> replies = run.pipeline(port, writes);
    for (std::size_t i = 0; i < writes.size(); ++i) {
      if (!replies[i].succeeded()) run.insist(port, writes[i]);
    }
    run.remember(writes.back()[1], writes.back()[2]);
  }
  run.start({absent});
  rely_on(run, absent);
}

void kill_each(ScenarioRun& run) {
  run.begin();
  CounterLoad load{run};
  Nodes order = run.layout().members();
  std::swap(order.front(), order[run.leader()]);
  for (const NodeIndex node : order) {
    run.write(5);
    run.stop({node});
    run.expect_service();
    run.write(5);
    run.start({node});
    run.expect_whole();
  }
  load.check();
}

void kill_all(ScenarioRun& run) {
  run.begin();
  CounterLoad load{run};
  for (int round = 0; round < 2; ++round) {
    run.write(10);
    run.stop(run.layout().nodes());
    run.start(run.layout().nodes());
    run.expect_service();
  }
  load.check();
  run.expect_whole();
}

void idle_failover(ScenarioRun& run) {
  run.begin();
  run.write(3);
  run.stop({run.leader()});
  run.sleep(3200ms);  // The evidence of the old leader's quorum expires meanwhile.
  run.expect_ready();
}

void redundancy(ScenarioRun& run) {
  run.begin();
  const NodeIndex absent = run.follower();
  run.stop({absent});
  run.write(30);
  run.start({absent});
  run.expect_whole();
  const auto has_all = [&] {
    const std::string disk = run.cluster().stored_bytes(absent);
    return std::ranges::all_of(run.written(), [&](const auto& write) {
      return disk.find(write.second) != std::string::npos;
    });
  };
  if (!run.eventually(has_all, 6s))
    run.decide(Verdict::Fails,
               node_name(absent) + " is ready, but its disk lacks writes that it missed");
}

void late_start(ScenarioRun& run) {
  const NodeIndex late = run.layout().members().back();
  Nodes early = run.layout().nodes();
  std::erase(early, late);
  run.begin(early);
  run.write(300);
  const NodeIndex leader = run.leader();
  run.start({late});
  run.expect_ready({late});
  run.stop({leader});
  run.expect_service();
}

void restart_damaged(ScenarioRun& run, const std::function<void(NodeIndex)>& damage) {
  Cluster& cluster = run.cluster();
  run.begin();
  run.write(20);
  const NodeIndex victim = run.leader();
  run.stop({victim});
  if (run.is_decided()) return;
  damage(victim);
  run.expect_service();
  run.start({victim});
  run.eventually([&] { return cluster.exit_of(victim) || cluster.unready_reason(victim).empty(); });
  run.sleep(500ms);
  const std::optional<Error> exit = cluster.exit_of(victim);
  if (!exit || exit->code != ErrorCode::Io) return rely_on(run, victim);
  run.stop({victim});
  run.decide(Verdict::Refused, exit->message);
}

void wiped_disk(ScenarioRun& run) {
  restart_damaged(run, [&](NodeIndex node) { run.cluster().wipe_disk(node); });
}

void flipped_bit(ScenarioRun& run) {
  restart_damaged(run, [&](NodeIndex node) {
    if (run.cluster().damage_record(node, run.written().begin()->second)) return;
    run.decide(Verdict::NotRun, "the value to damage is not on the disk of " + node_name(node));
  });
}

void readyz_outage(ScenarioRun& run) {
  run.begin();
  Nodes victims = run.layout().members();
  std::erase(victims, run.leader());
  victims.resize(2);
  run.stop(victims);
  const auto all_object = [&] {
    return std::ranges::none_of(run.running(run.layout().nodes()), [&](NodeIndex node) {
      return run.cluster().unready_reason(node).empty();
    });
  };
  if (!run.eventually(all_object, 8s))
    run.decide(Verdict::Wrong, "a node stays ready without a quorum");
  run.start({victims.front()});
  run.expect_service();
  run.expect_ready();
}

void cut_link(ScenarioRun& run) {
  run.begin();
  run.write(3);
  run.expect_whole();
  run.cluster().cut_link();
  run.accept("the cut of a link", Status{});
  run.sleep(1s);
  const NodeIndex port = run.layout().has_gateway ? run.next_port() : run.leader();
  run.write(5, port);
  // A node that is cut off from the leader need not serve.
  for (const auto& [key, value] : run.written())
    run.expect_reply("GET " + key, run.insist(port, {"GET", key}), value);
  run.stop(run.layout().nodes());
}

}  // namespace

std::vector<Scenario> fault_scenarios() {
  return {{"keys_100000", keys_100000},
          {"kill_each", kill_each},
          {"kill_all", kill_all},
          {"idle_failover", idle_failover},
          {"redundancy", redundancy},
          {"late_start", late_start},
          {"wiped_disk", wiped_disk, Capability::Repair},
          {"flipped_bit", flipped_bit, Capability::Repair},
          {"readyz_outage", readyz_outage},
          {"cut_link", cut_link, Capability::Log, Extra::CuttableLink}};
}

}  // namespace parley::matrix

// SPDX-License-Identifier: Apache-2.0
//
// The scenarios in which nodes, disks and links fail. ScenarioRun::finish then reads back the
// remembered writes.
#include <algorithm>
#include <deque>

#include "apps/lab/matrix/counter_load.h"

namespace parley::matrix {
namespace {

/// Kills another member, so that the store depends on the one that has returned. Returns the
/// victim.
NodeIndex rely_on(ScenarioRun& run, NodeIndex returned) {
  run.expect_whole();
  const NodeIndex victim = run.leader(returned);
  run.stop({victim});
  run.expect_service();
  return victim;
}

/// Writes the keys from `first` up to `end` through connections that each send one pipeline.
void write_pipelined(ScenarioRun& run, NodeIndex port, std::size_t first, std::size_t end,
                     std::size_t connections) {
  constexpr std::size_t keys_per_sample = 1'010;
  const auto write_of = [](std::size_t number) {
    const std::string key = std::to_string(number);
    return Words{"SET", key, '<' + key + std::string(54, '.')};
  };
  if (run.is_decided()) return;
  std::deque<Client> clients;
  while (clients.size() < connections) clients.emplace_back(run.cluster(), port);
  for (std::size_t i = first; i < end; ++i) clients[i % connections].send({write_of(i)});
  bool answers = true;
  for (std::size_t i = first; i < end && !run.is_decided(); ++i) {
    const FlatReply reply =
        answers ? clients[i % connections].receive(run.cluster().now() + patience) : FlatReply{};
    answers = reply.type != 0;
    const Words write = write_of(i);
    if (!reply.succeeded()) run.insist(port, write);
    if (i % keys_per_sample == 0) run.remember(write[1], write[2]);
  }
}

void keys_100000(ScenarioRun& run) {
  constexpr std::size_t keys_count = 100'000;
  constexpr std::size_t keys_per_step = 1'000;
  // A partitioned backend takes one round after another for the keys of one connection.
  const std::size_t connections = run.capabilities().has(Capability::WholeState) ? 1 : 50;
  run.begin();
  const NodeIndex absent = run.follower();
  run.stop({absent});
  run.expect_service();
  const NodeIndex port = run.next_port();
  const auto elapsed = [&run, began = run.cluster().now()] {
    return std::to_string((run.cluster().now() - began) / 1ms) + " ms";
  };
  write_pipelined(run, port, 0, keys_per_step, 1);
  const std::string method = " with " + std::to_string(connections) +
                             " connections; one alone took " + elapsed() + " for the first " +
                             std::to_string(keys_per_step);
  for (std::size_t first = keys_per_step; first < keys_count; first += keys_per_step)
    write_pipelined(run, port, first, first + keys_per_step, connections);
  run.remark("the writes took " + elapsed() + (connections > 1 ? method : ""));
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
  const NodeIndex leader = run.leader();
  // A backend that reports no leader may still have one.
  for (const NodeIndex node :
       run.cluster().leads(leader) ? Nodes{leader} : run.layout().members()) {
    run.stop({node});
    run.sleep(3200ms);  // The evidence of the old leader's quorum expires meanwhile.
    run.expect_ready();
    run.expect_service();
    run.start({node});
    run.expect_whole();
  }
}

void redundancy(ScenarioRun& run) {
  run.begin();
  const NodeIndex absent = run.follower();
  run.stop({absent});
  run.write(30);
  run.start({absent});
  run.expect_whole();
  run.expect_on_disk(absent);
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

/// Gets a stopped node, and a value that it has stored.
using Damage = std::function<void(NodeIndex node, const std::string& value)>;

void restart_damaged(ScenarioRun& run, const Damage& damage) {
  Cluster& cluster = run.cluster();
  run.begin();
  run.write(20);
  const NodeIndex victim = run.leader();
  run.stop({victim});
  if (run.is_decided()) return;
  damage(victim, run.written().begin()->second);
  run.expect_service();
  run.start({victim});
  run.eventually([&] { return cluster.exit_of(victim) || cluster.unready_reason(victim).empty(); });
  run.sleep(500ms);
  run.renew(victim);
  if (run.accept_exit(victim)) return;
  const NodeIndex absent = rely_on(run, victim);
  if (!run.is_capable()) return;
  run.expect_on_disk(victim);

  // The damaged member and the absent one are a majority that knows nothing of this write.
  run.write(1);
  Nodes holders = run.running(run.layout().members());
  run.stop(holders);
  if (run.is_decided()) return;
  damage(victim, run.last_value());
  std::erase(holders, victim);
  run.start({victim, absent});
  run.sleep(brief_patience);
  run.expect_no_stale_read();
  run.start(holders);
  run.renew(victim);
  run.expect_service();
  run.expect_whole();
}

void wiped_disk(ScenarioRun& run) {
  restart_damaged(
      run, [&](NodeIndex node, const std::string& /*value*/) { run.cluster().wipe_disk(node); });
}

void flipped_bit(ScenarioRun& run) {
  restart_damaged(run, [&](NodeIndex node, const std::string& value) {
    if (run.cluster().damage_record(node, value)) return;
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
  if (run.call(run.next_port(), {"SET", "outage", "1"}, brief_patience).succeeded())
    run.decide(Verdict::Wrong, "a write was acknowledged without a quorum");
  if (!all_object()) run.decide(Verdict::Wrong, "a node is ready again without a quorum");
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
  run.expect_no_stale_read();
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

// SPDX-License-Identifier: Apache-2.0
//
// The scenarios in which an operator follows a runbook.
#include "apps/lab/matrix/counter_load.h"

namespace parley::matrix {
namespace {

/// The configuration master that Parley adds to a deployment without one.
constexpr const char* master_object = "oracle";
/// A configuration master that undoes a change does so within this time.
constexpr Duration settling_time = 4s;

void expect_members(ScenarioRun& run, const Nodes& nodes, Duration within) {
  Words wanted;
  for (const NodeIndex node : nodes) wanted.push_back(node_name(node));
  if (run.eventually([&] { return run.members() == wanted; }, within)) return;
  run.decide(Verdict::Wrong, "expected the members " + reply_text({'*', wanted}) + ", found " +
                                 reply_text({'*', run.members()}));
}

void expect_fixed_members(ScenarioRun& run, const char* change) {
  if (run.is_decided()) return;
  const Result<Words> changed = run.cluster().members(store_object, {change, node_name(0)});
  expect_members(run, run.layout().members(), {});
  if (!changed) run.accept("objects members", changed.error());
}

void rolling_restart(ScenarioRun& run) {
  run.begin();
  CounterLoad load{run};
  for (const NodeIndex node : run.layout().nodes()) {
    run.write(3);
    run.stop({node}, Stop::Terminate);
    run.start({node});
    run.expect_ready({node});
  }
  run.expect_service();
  load.check();
  run.expect_whole();
}

void add_member(ScenarioRun& run) {
  run.begin();
  if (!run.is_capable()) return expect_fixed_members(run, "add");
  Nodes grown = run.layout().members();
  grown.push_back(run.layout().standby());
  run.members({"add", node_name(grown.back())});
  if (run.has_master()) run.sleep(settling_time);
  run.write(3);
  run.stop({grown[1]});
  run.sleep(2s);
  run.write(3);
  run.start({grown[1]});
  run.expect_ready();
  expect_members(run, grown, patience);
}

void remove_member(ScenarioRun& run) {
  run.begin();
  if (!run.is_capable()) return expect_fixed_members(run, "remove");
  Nodes remaining = run.layout().members();
  const NodeIndex leaver = remaining.back();
  remaining.pop_back();
  run.members({"remove", node_name(leaver)});
  run.write(3, run.layout().ports().front());
  for (Duration waited{}; waited <= settling_time; waited += 1s) {
    run.sleep(1s);
    expect_members(run, remaining, {});
  }

  // The removed node keeps a configuration master's quorum, so the object could shrink further.
  run.stop({remaining.back()});
  if (run.has_master()) run.sleep(settling_time);
  const std::string value = "<needs a second disk>";
  if (run.call(run.layout().ports().front(), {"SET", "alone", value}, brief_patience).succeeded() &&
      remaining.size() == 2 && !run.cluster().stored_bytes(leaver).contains(value)) {
    run.decide(Verdict::Wrong, "a write was acknowledged that only one disk holds");
  }
  run.start({remaining.back()});
  run.expect_ready(remaining);
  run.stop({leaver});
}

void replace_member(ScenarioRun& run) {
  run.begin();
  if (!run.is_capable()) return expect_fixed_members(run, "add");
  run.write(10);
  Nodes members = run.layout().members();
  const NodeIndex leaver = members.front();
  members.erase(members.begin());
  members.push_back(run.layout().standby());
  for (const std::string& object :
       run.has_master() ? Words{master_object, store_object} : Words{store_object}) {
    run.members({"add", node_name(members.back())}, object);
    run.members({"remove", node_name(leaver)}, object);
  }
  run.write(5, run.layout().ports().front());
  run.sleep(1s);
  expect_members(run, members, {});
  run.expect_ready({members.back()});
  run.expect_on_disk(members.back());
  run.stop({leaver, members.front()});
  run.expect_service();
}

void export_import(ScenarioRun& run) {
  run.begin();
  run.write(20);
  if (!run.is_decided()) run.accept("objects export", run.cluster().export_state());
  run.stop(run.layout().nodes());
  if (run.is_decided()) return;
  for (const NodeIndex node : run.layout().nodes()) run.cluster().wipe_disk(node);
  run.start(run.layout().nodes());
  run.expect_ready();
  if (!run.is_decided()) run.accept("objects import", run.cluster().import_state());
}

void reload_rotate(ScenarioRun& run) {
  Cluster& cluster = run.cluster();
  run.begin();
  CounterLoad load{run};
  run.write(5);
  for (const Words& mechanisms : {Words{"hmac_sha256", "mac_vector"},
                                  Words{"mac_vector", "hmac_sha256"}, Words{"mac_vector"}}) {
    if (!run.is_decided()) run.accept("reload", cluster.reload_mechanisms(mechanisms));
    run.write(2);
  }
  if (!run.is_decided()) run.accept("keys rotate", cluster.rotate_keys());
  if (run.layout().has_gateway) {
    run.write(140);  // A checkpoint replaces the proofs that the old keys have signed.
    if (!run.is_decided()) run.accept("keys rotate --step retire", cluster.retire_keys());
  }
  const NodeIndex leader = run.leader();
  run.stop({leader});
  run.expect_service();
  run.start({leader});
  run.expect_whole();
  load.check();
}

}  // namespace

std::vector<Scenario> operator_scenarios() {
  return {{"rolling_restart", rolling_restart},
          {"add_member", add_member, Capability::MembershipChange, Extra::Standby},
          {"remove_member", remove_member, Capability::MembershipChange, Extra::RemovableMember},
          {"replace_member", replace_member, Capability::MembershipChange, Extra::Standby},
          {"export_import", export_import, Capability::Export},
          {"reload_rotate", reload_rotate}};
}

}  // namespace parley::matrix

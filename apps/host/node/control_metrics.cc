// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/control_metrics.h"

#include <fmt/core.h>

#include "apps/host/storage/stores.h"

namespace parley {
namespace {

void add_health_metrics(MetricsText& out, NodeHealth& health, const NodeEnvironment& environment) {
  using Verdict = InstanceHealth::Verdict;
  using Watched = NodeHealth::Watched;
  const std::vector<Watched>& instances = health.instances();
  const Duration now = health.now();
  const auto gauge = [&](const char* metric, const char* help, bool needs_leader, auto value) {
    for (const Watched& watched : instances) {
      if (needs_leader && watched.replica == nullptr) continue;
      out.gauge(metric, help, {{"instance", watched.route->name}},
                static_cast<double>(value(watched, watched.health.verdict(now))));
    }
  };
  gauge("parley_has_quorum", "1 while this node has recent evidence of a working quorum.", false,
        [](const Watched&, const Verdict& verdict) { return verdict.has_quorum; });
  gauge("parley_suspended", "1 while the instance is out of service on this node.", false,
        [](const Watched& watched, const Verdict&) { return watched.is_suspended; });
  gauge("parley_members_available", "Members that answer this node and can vote.", false,
        [](const Watched&, const Verdict& verdict) { return verdict.available.size(); });
  gauge("parley_members_expected", "Members that the instance has when none has failed.", false,
        [&](const Watched& watched, const Verdict&) {
          return std::max(watched.health.view().membership->members.size(),
                          health.wanted_members(watched.route->id));
        });
  gauge("parley_has_leader", "1 while this node knows a leader that recently had a quorum.", true,
        [](const Watched&, const Verdict& verdict) { return verdict.leader.has_value(); });
  gauge("parley_is_leader", "1 while this node leads and recently had a quorum.", true,
        [](const Watched&, const Verdict& verdict) { return verdict.is_leader; });
  gauge("parley_replication_lag", "Entries that the leader has committed and this node has not.",
        true, [](const Watched&, const Verdict& verdict) { return verdict.lag; });
  for (const Watched& watched : instances) {
    const Verdict verdict = watched.health.verdict(now);
    for (const auto& [peer, lag] : verdict.follower_lag) {
      out.gauge("parley_follower_lag_entries",
                "On the leader: entries that it has committed and a member has not applied.",
                {{"instance", watched.route->name}, {"peer", environment.name(peer)}},
                static_cast<double>(lag));
    }
  }
  for (const Watched& watched : instances) {
    if (watched.replica == nullptr) continue;
    out.counter("parley_leader_changes_total", "Leaders seen, re-elected ones included.",
                {{"instance", watched.route->name}}, static_cast<double>(watched.leader_changes));
  }
}

void add_history_metrics(MetricsText& out, const Node& kernel) {
  for (const InstanceRoute& route : kernel.tables().instances) {
    if (const std::uint64_t id = history_id_on(kernel, route.id); id != 0) {
      out.gauge("parley_history_info", "The id of the object's history, as a label.",
                {{"instance", route.name}, {"history", fmt::format("{:016x}", id)}}, 1);
    }
  }
}

void add_recovery_metrics(MetricsText& out, const NodeControl& control, const Stores& stores) {
  const Node& kernel = control.environment().kernel();
  const Tables& tables = control.environment().tables();
  const auto for_each_object = [&](const char* metric, const char* help, const auto& holds) {
    for (const InstanceRoute& route : tables.instances) {
      if (!route.hosts.contains(kernel.self()) || tables.deployment.object(route.id) == nullptr)
        continue;
      out.gauge(metric, help, {{"instance", route.name}}, holds(route.id) ? 1 : 0);
    }
  };
  for_each_object("parley_recovering", "1 while the node restores lost data from its peers.",
                  [&](InstanceId instance) {
                    return kernel.participation(instance) == Participation::Recovering;
                  });
  for_each_object(
      "parley_history_conflict", "1 if the node holds committed entries that contradict a peer's.",
      [&](InstanceId instance) { return control.recovery().contradicts_peers(instance); });
  add_history_metrics(out, kernel);
  const RecoveryGuard* guard = kernel.recovery_guard();
  const bool rolled_back = guard != nullptr && guard->loss() && guard->loss()->reporter;
  const std::pair<const char*, unsigned> faults[] = {
      {"torn_tail", stores.faults().torn_tails.load()},
      {"damaged", stores.faults().damaged.load()},
      {"rolled_back", rolled_back ? 1 : 0}};
  for (const auto& [kind, count] : faults) {
    out.counter("parley_store_faults_total", "Faults found in the node's stores since it started.",
                {{"kind", kind}}, count);
  }
}

}  // namespace

void add_control_metrics(MetricsText& out, NodeControl& control, const Stores& stores) {
  const Conditions conditions = control.conditions();
  out.gauge("parley_ready", "1 when the node can serve.", {}, conditions.empty() ? 1 : 0);
  for (const Condition& condition : conditions) {
    const ConditionRule& rule = rule_of(condition.kind);
    out.gauge("parley_condition", "1 for each condition that keeps the node from being ready.",
              {{"condition", rule.name},
               {"effect", effect_name(rule.effect)},
               {"instance", condition.instance}},
              1);
  }
  add_health_metrics(out, control.health(), control.environment());
  add_recovery_metrics(out, control, stores);
}

}  // namespace parley

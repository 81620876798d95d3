// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/control_metrics.h"

#include <fmt/format.h>

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/code/object_codes.h"
#include "apps/control/repair/divergence_guard.h"
#include "apps/control/repair/lost_logs.h"
#include "apps/control/repair/store_checks.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/status/status_reporter.h"
#include "apps/control/status/summary.h"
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

/// Covers the instances that the node does not host too, so that the loss of all their hosts shows.
void add_serving_metrics(MetricsText& out, NodeControl& control) {
  const dashboard::ClusterStatus alone = control.status().cluster_status(
      PrincipalSet{control.environment().self()},
      [&](PrincipalId) { return dashboard::answered_with(control.status().report()); });
  for (const InstanceRoute& route : control.environment().tables().instances) {
    if (route.hosts.empty() || dashboard::InstanceStatus{route.name}.is_spare() ||
        control.is_starting(route.id))
      continue;
    const bool serves = std::ranges::any_of(alone.instances, [&](const auto& instance) {
      return instance.name == route.name && instance.available;
    });
    out.gauge("parley_serves", "1 while this node can serve the object or program.",
              {{"instance", route.name}}, serves ? 1 : 0);
  }
}

/// Lets Prometheus check that it scrapes every node, without a series for each pair of nodes.
void add_node_count_metrics(MetricsText& out, NodeControl& control) {
  if (!control.is_running()) return;
  const dashboard::ClusterStatus cluster = control.status().cluster_status(
      control.status().shown_nodes(), [](PrincipalId) { return dashboard::NodeStatus{}; });
  out.gauge("parley_deployment_nodes", "Nodes in the deployment.",
            {{"deployment_name", cluster.deployment}}, static_cast<double>(cluster.nodes_total));
  std::set<std::string> names(cluster.removed.begin(), cluster.removed.end());
  names.insert(cluster.observer);
  for (const std::string& name : names) {
    out.gauge("parley_node_removed",
              "1 for each node that was removed from all its objects; otherwise 0 for this node.",
              {{"principal", name}}, std::ranges::contains(cluster.removed, name) ? 1 : 0);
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
                    return control.losses().participation(instance) == Participation::Recovering;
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

void add_backup_metrics(MetricsText& out, const BackupMonitor& monitor) {
  using Seconds = std::chrono::duration<double>;
  for (const auto& [name, backup] : monitor.backups()) {
    out.gauge("parley_backup_age_seconds",
              "Time since the latest moment that this node's backup can restore.",
              {{"object", name}}, Seconds{backup->age()}.count());
  }
  for (const auto& [name, backup] : monitor.backups()) {
    out.gauge("parley_backup_restorable_timestamp_seconds",
              "The latest moment that this node has backed up since its start; 0 if none.",
              {{"object", name}}, static_cast<double>(backup->restorable_to_ms()) / 1'000);
  }
  for (const auto& [name, backup] : monitor.backups()) {
    out.gauge("parley_backup_interval_seconds", "The value of [backup] interval.",
              {{"object", name}}, Seconds{monitor.settings().interval}.count());
  }
  for (const auto& [name, backup] : monitor.backups()) {
    out.counter("parley_backup_interruptions_total",
                "Times that the backup had to start again with a new base.", {{"object", name}},
                static_cast<double>(backup->interruptions()));
  }
}

void add_revision_metrics(MetricsText& out, const revision::ChangeProgress& progress) {
  const revision::Revision& current = *progress.revision;
  out.gauge("parley_apply_revision",
            "The latest revision of the deployment; 0 before the first apply.", {},
            static_cast<double>(current.number));
  out.gauge("parley_apply_steps_remaining", "Steps that the running apply has not finished.", {},
            current.step() == nullptr
                ? 0
                : static_cast<double>(current.steps.size() - current.steps_done));
  out.gauge("parley_apply_refused", "1 while this node cannot run the latest revision.", {},
            progress.problem.empty() ? 0 : 1);
}

void add_comparison_metrics(MetricsText& out, const DivergenceGuard& guard,
                            const ObjectService& objects) {
  const auto for_each_comparison = [&](const auto& add) {
    for (const DivergenceGuard::Replica& replica : guard.replicas()) {
      const StateComparison* const comparison = objects.comparison(replica.id);
      if (comparison != nullptr && comparison->takes_part()) add(replica.name, *comparison);
    }
  };
  using Seconds = std::chrono::duration<double>;
  for_each_comparison([&](const std::string& object, const StateComparison& comparison) {
    out.gauge("parley_state_comparison",
              "1 for the outcome of the latest comparison of the replicas.",
              {{"object", object}, {"outcome", word_of(comparison.result().outcome)}}, 1);
  });
  for_each_comparison([&](const std::string& object, const StateComparison& comparison) {
    if (comparison.result().position == 0) return;
    out.gauge("parley_state_comparison_age_seconds",
              "The time since the latest comparison of the replicas began.", {{"object", object}},
              Seconds{comparison.result_age()}.count());
  });
  for_each_comparison([&](const std::string& object, const StateComparison& comparison) {
    out.counter("parley_state_digest_seconds_total", "The time spent digesting this replica.",
                {{"object", object}}, Seconds{comparison.time_spent()}.count());
  });
  for (const DivergenceGuard::Replica& replica : guard.replicas()) {
    out.gauge("parley_replica_diverged",
              "1 from when this replica differs from the majority until a day after its rebuild.",
              {{"object", replica.name}}, replica.stage == DivergenceStage::None ? 0 : 1);
  }
}

void add_scrub_metrics(MetricsText& out, const StoreChecks& checks) {
  using Watched = StoreChecks::Watched;
  for (const Watched& each : checks.stores()) {
    out.gauge("parley_store_damaged",
              "1 from when a running node finds damage until it is repaired.",
              {{"store", each.name}}, each.is_damaged ? 1 : 0);
  }
  const auto count = [&](const char* name, const char* help, auto counter) {
    for (const Watched& each : checks.stores()) {
      out.counter(name, help, {{"store", each.name}}, static_cast<double>(each.*counter));
    }
  };
  count("parley_store_repairs_total", "Times that the running node rewrote a damaged store.",
        &Watched::repairs);
  count("parley_store_scrubbed_bytes_total", "Bytes that the scrub has read.", &Watched::bytes);
  count("parley_store_scrubs_total", "Scrubs that read a whole store and found no damage.",
        &Watched::passes);
}

void add_freeze_metrics(MetricsText& out, NodeControl& control) {
  const NodeEnvironment& node = control.environment();
  for (const ObjectEntry& object : node.tables().deployment.objects) {
    if (!object.hosts().contains(node.self())) continue;
    out.gauge("parley_frozen", "1 while the object refuses writes for a change of its code.",
              {{"instance", object.name}},
              *control.codes().upgrade_of(object.instance) == 0 ? 0 : 1);
  }
}

}  // namespace

void add_control_metrics(MetricsText& out, NodeControl& control, const Stores& stores) {
  out.gauge("parley_ready", "1 when the node can serve.", {}, control.conditions().empty() ? 1 : 0);
  std::set<std::pair<std::string, std::string>> written;
  for (const dashboard::ConditionView& each : control.status().conditions()) {
    if (!written.emplace(each.name, each.instance).second) continue;
    out.gauge("parley_condition", "1 for each condition that the node finds by itself.",
              {{"condition", each.name}, {"effect", each.effect}, {"instance", each.instance}}, 1);
  }
  add_health_metrics(out, control.health(), control.environment());
  add_serving_metrics(out, control);
  add_node_count_metrics(out, control);
  add_recovery_metrics(out, control, stores);
  add_freeze_metrics(out, control);
  add_comparison_metrics(out, control.divergence(), control.environment().service());
  add_backup_metrics(out, control.backups());
  add_scrub_metrics(out, control.store_checks());
  if (control.revisions() != nullptr)
    add_revision_metrics(out, control.revisions()->reconciler().progress());
}

}  // namespace parley

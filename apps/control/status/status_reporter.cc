// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/status_reporter.h"

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/code/object_codes.h"
#include "apps/control/disk_control.h"
#include "apps/control/health/failure_margin.h"
#include "apps/control/node_control.h"
#include "apps/control/recover/cluster_recovery.h"
#include "apps/control/repair/store_checks.h"
#include "apps/control/revision/domains.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/status/cluster_conditions.h"
#include "apps/control/status/configuration.h"
#include "apps/control/status/summary.h"
#include "apps/service/cache_inquiry.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/service/key_count.h"
#include "apps/text/quantity.h"
#include "core/kernel/dapp_factory.h"
#include "oracle/hierarchy/agent_machine.h"
#include "oracle/hierarchy/hierarchy_health.h"
#include "oracle/hierarchy/hierarchy_route.h"
#include "oracle/hierarchy/map.h"

namespace parley {
namespace {

/// The entities in which a component acts for a member; none for any other machine.
HierarchyPart entities_of(const Machine* machine) {
  const auto* component = dynamic_cast<const AgentMachine*>(machine);
  return component == nullptr ? HierarchyPart{} : component->part();
}

/// The faults of a hierarchy, or of one of its Oracles, that leave the node ready.
std::vector<Condition> hierarchy_conditions(const Node& kernel, const InstanceRoute& route) {
  std::vector<Condition> found;
  const Machine* const machine = kernel.machine(route.id);
  const std::string stall = machine == nullptr ? "" : protocol_stall_reason(*machine);
  if (!stall.empty()) found.push_back({ConditionKind::ProtocolStalled, route.name, stall});
  const std::size_t lost = revision::lost_oracle_members(route.id, kernel.tables().deployment);
  if (lost > 0) {
    found.push_back({ConditionKind::MemberMissing, route.name,
                     "Object " + route.name + " lacks " + quantity(lost, "member") +
                         ", because nodes of its domain were removed; see "
                         "docs/operating/hierarchy-faults.md."});
  }
  return found;
}

dashboard::Comparison comparison_view(const ObjectService& objects, InstanceId object) {
  const StateComparison* const comparison = objects.comparison(object);
  if (comparison == nullptr) {
    return {word_of(ComparisonOutcome::NotCompared),
            "not compared; the backend keeps no single log"};
  }
  if (!comparison->takes_part()) return {};
  const ComparisonResult& result = comparison->result();
  const std::int64_t age = result.position == 0 ? 0 : comparison->result_age() / 1s;
  return {word_of(result.outcome), describe_comparison(result, objects.tables().deployment),
          result.position, static_cast<std::uint64_t>(age)};
}

/// Whether `node` was an initial member and is no longer needed by any instance. Only a node with a
/// quorum can tell. A member that a configuration master has evicted for a failure is still wanted.
bool was_removed(const Node& kernel, const NodeHealth& health, PrincipalId node) {
  bool was_member = false;
  for (const InstanceRoute& route : kernel.tables().instances) {
    if (!route.hosts.contains(node)) continue;
    const InstanceHealth* watched = health.find(route.id);
    if (watched == nullptr || !route.roles.empty()) return false;
    const InstanceHealth::View& view = watched->view();
    const std::optional<InstanceHealth::Leader> leader = watched->verdict(health.now()).leader;
    if (!leader || !view.available || !view.replica || view.is_byzantine) return false;
    // An Oracle that replaces failed members by itself does not record what the operator wants.
    if (!route.wires.empty() && view.replica->wanted.empty()) return false;
    // The view and the leader's last ping may be older than a change that this member has logged.
    if (kernel.membership(route.id)->members.contains(node) &&
        (view.replica->leads || leader->members.contains(kernel.self())))
      return false;
    if ((leader->members | view.membership->learners | view.replica->wanted).contains(node))
      return false;
    was_member = was_member || route.membership->members.contains(node);
  }
  return was_member;
}

}  // namespace

dashboard::ClusterStatus StatusReporter::cluster_status(const PrincipalSet& shown,
                                                        const StatusOfNode& status_of) const {
  const Tables& tables = environment_.tables();
  dashboard::ClusterStatus status{
      .deployment = tables.deployment.name,
      .observer = name(environment_.self()),
      .nodes_total = tables.deployment.principals.size() - tables.deployment.removed().size(),
      .instances = dashboard::describe_instances(tables, shown),
      .routes = dashboard::describe_routes(tables, shown)};
  for (const InstanceRoute& route : tables.instances) {
    if (!control_.is_starting(route.id)) continue;
    std::erase_if(status.instances, [&](const auto& each) { return each.name == route.name; });
  }
  shown.for_each([&](PrincipalId node) {
    status.nodes.push_back(status_of(node));
    status.nodes.back().name = name(node);
    const PrincipalEntry& entry = tables.deployment.principals[node.value];
    status.nodes.back().addresses = {
        entry.address,
        listen_address(tables.deployment, node, first_redis_port(tables.deployment, node)),
        entry.metrics};
    for (const NodePort& port : ports_of_node(tables.deployment, node)) {
      if (port.type == PortType::Plugin)
        status.nodes.back().addresses.frontends[port.name] = port.address;
    }
    if (was_removed(environment_.kernel(), control_.health(), node))
      status.removed.push_back(name(node));
  });
  dashboard::summarize(status);
  return status;
}

/// In a large deployment: this node, its fellow replicas, its neighbours in hierarchies, the other
/// members of objects, and then the first nodes of the file.
PrincipalSet StatusReporter::shown_nodes() const {
  const Tables& tables = environment_.tables();
  const std::size_t count = tables.deployment.principals.size();
  PrincipalSet shown{environment_.self()};
  const auto show = [&](PrincipalId node) {
    if (node.value >= count || tables.deployment.principals[node.value].removed) return;
    if (shown.size() < dashboard::shown_nodes_max) shown.insert(node);
  };
  for (const InstanceRoute& route : tables.instances) {
    if (!route.roles.empty() || !route.hosts.contains(environment_.self())) continue;
    environment_.kernel().membership(route.id)->members.for_each(show);
  }
  for (const InstanceRoute& route : tables.instances) {
    for (const SharedEntity& entity : entities_of(environment_.kernel().machine(route.id))) {
      for (const EntityMember& member : entity->members) show(member.host);
    }
  }
  for (const ObjectEntry& object : tables.deployment.objects) {
    object.membership.members.for_each(show);
  }
  for (std::uint32_t node = 0; node < count; ++node) show(PrincipalId{node});
  return shown;
}

dashboard::NodeReport StatusReporter::report() const {
  dashboard::NodeReport made{
      .uptime_seconds = static_cast<std::uint64_t>((environment_.now() - started_) / 1s),
      .store_damaged =
          std::ranges::any_of(control_.store_checks().stores(), &StoreChecks::Watched::is_damaged)};
  for (const Condition& condition : control_.conditions())
    made.conditions.push_back(dashboard::view_of_condition(condition, name(environment_.self())));
  if (!made.conditions.empty()) made.unready_because = made.conditions.front().detail;
  if (control_.disk() == nullptr) return made;  // The node has not started.
  made.writes_refused_because = control_.disk()->writes_refused_because();
  made.disk_full = control_.disk()->is_full();
  if (control_.revisions() != nullptr) control_.revisions()->add_to(made);
  add_histories(made);
  const recover::ClusterRecovery* const recovery = control_.cluster_recovery();
  if (const auto found = recovery == nullptr ? std::nullopt : recovery->set_aside().condition())
    made.conditions.push_back(dashboard::view_of_condition(*found, name(environment_.self())));
  if (environment_.service().background().pressure().is_lasting()) {
    const std::string& node = name(environment_.self());
    made.conditions.push_back(dashboard::view_of_condition(
        {ConditionKind::MemoryShort, "", "Writers wait, because " + node + " is short of memory."},
        node));
  }
  made.quota_warning = environment_.service().memory().warning(name(environment_.self()));
  made.mixed_builds = control_.codes().peers().objects_with_other_builds();
  control_.backups().add_to(made);
  for (const auto& [peer, time] : control_.health().probes().round_trips(environment_.now())) {
    made.links.push_back(
        {name(peer), time.has_value(), static_cast<std::uint64_t>(time.value_or(0s) / 1us)});
  }
  for (const InstanceRoute& route : environment_.tables().instances) {
    if (!route.hosts.contains(environment_.self())) continue;
    if (control_.is_starting(route.id) && !control_.has_started(route.id)) continue;
    made.instances.push_back(view_of_instance(route));
    for (const Condition& condition : hierarchy_conditions(environment_.kernel(), route))
      made.conditions.push_back(dashboard::view_of_condition(condition, name(environment_.self())));
  }
  environment_.add_port_facts(made);
  return made;
}

void StatusReporter::add_histories(dashboard::NodeReport& report) const {
  const HistoryMonitor& histories = control_.recovery().histories();
  for (const PrincipalId peer : histories.foreign_peers().members())
    report.other_histories.push_back(name(peer));
  if (histories.later_callers().is_called_by_later_node() && report.conditions.empty())
    report.other_histories.emplace_back(dashboard::unlisted_caller);
  for (const PrincipalId founder :
       (histories.absent_founders() - histories.foreign_peers()).members())
    report.absent_founders.push_back(name(founder));
  const Deployment& deployment = environment_.tables().deployment;
  const auto has_founders = [&](const ObjectEntry& object) {
    return history_on(environment_.kernel(), object.instance) != nullptr &&
           majority(object.hosts().size()) < object.hosts().size();
  };
  report.founds_by_majority = deployment.allow_founding &&
                              deployment.founding == Deployment::FoundingRule::Majority &&
                              std::ranges::any_of(deployment.objects, has_founders);
}

std::vector<dashboard::ConditionView> StatusReporter::conditions() const {
  return dashboard::conditions_of_node(name(environment_.self()), report());
}

bool StatusReporter::is_change_running() const {
  if (control_.revisions() == nullptr) return false;
  const revision::SharedRevision current = control_.revisions()->reconciler().progress().revision;
  return current->failure.empty() && current->steps_done < current->steps.size();
}

dashboard::InstanceView StatusReporter::view_of_instance(const InstanceRoute& route) const {
  dashboard::InstanceView view{.name = route.name};
  add_quorum(route, view);
  const Machine* machine = environment_.kernel().machine(route.id);
  if (const auto* component = dynamic_cast<const AgentMachine*>(machine)) {
    view.available = control_.is_running() && component->health() == ComponentHealth::Ready;
    view.role = "component";
  } else if (const RoleMembers* role = route.role_of(environment_.self())) {
    view.role = role->name;
    if (const InstanceRoute* hierarchy = governing_hierarchy(environment_.tables(), route)) {
      view.available = view_of_instance(*hierarchy).available;
    }
  } else if (const DAppEntry* dapp = dapp_of(environment_.tables().deployment, route.id)) {
    const auto is_available = [&](const Wire& wire) {
      dashboard::InstanceView part;
      add_quorum(*environment_.tables().instance(wire.to), part);
      return part.available;
    };
    const bool takes_calls = dapp->hosts.contains(environment_.self());
    view.available = takes_calls && std::ranges::all_of(dapp->wires, is_available);
    view.role = takes_calls ? "server" : "relay";
  }
  for (const SharedEntity& entity : entities_of(machine)) {
    dashboard::Group group{.level = oracle::level_of(entity->id),
                           .position = oracle::position_of(entity->id),
                           .epoch = entity->epoch.value};
    for (const EntityMember& member : entity->members) {
      group.members.push_back({name(member.host), oracle::position_of(member.id), member.full});
    }
    view.groups.push_back(std::move(group));
  }
  if (environment_.tables().deployment.object(route.id) != nullptr &&
      route.hosts.contains(environment_.self())) {
    view.comparison = comparison_view(environment_.service(), route.id);
    view.has_conflict = control_.recovery().contradicts_peers(route.id);
    view.upgrade = control_.codes().upgrade_of(route.id);
    if (const auto keys = local_key_count(environment_.service(), route.id))
      view.keys = static_cast<std::int64_t>(*keys);
    const ObjectStatus status = environment_.service().status(route.id);
    if (status.memory_used && status.memory_quota > 0) {
      view.quota_bytes = status.memory_quota;
      view.quota_used_bytes = *status.memory_used;
    }
    if (const auto caches = local_cache_status(environment_.service(), route.id)) {
      const CacheCounts& counts = caches->counts;
      view.caches = {
          caches->databases != 0, caches->evictable_bytes, counts.evictions,    counts.hits,
          counts.misses,          counts.logged_hits,      counts.logged_misses};
    }
  }
  return view;
}

void StatusReporter::add_quorum(const InstanceRoute& route, dashboard::InstanceView& view) const {
  const InstanceHealth* health = control_.health().find(route.id);
  if (health == nullptr) return;
  const InstanceHealth::Verdict verdict = health->verdict(environment_.now());
  const Membership& membership = *health->view().membership;
  if (environment_.kernel().suspension(route.id) != nullptr) {
    view.role = "suspended";
    return;
  }
  const recover::ClusterRecovery* const recovery = control_.cluster_recovery();
  view.available = verdict.has_quorum && health->view().available &&
                   (recovery == nullptr || !recovery->is_restoring(route.id));
  view.vacancies = vacancies_of(route.id, *health);
  view.leads = verdict.is_leader;
  if (const auto margin =
          failure_margin(environment_.tables(), environment_.self(), control_.health(), route.id)) {
    view.tolerance = {static_cast<std::int64_t>(margin->failures), margin->assumes_majorities,
                      margin->limited_by};
    margin->relies_on.for_each([&](PrincipalId node) { view.relies_on.push_back(name(node)); });
    (margin->relies_on & margin->missed).for_each([&](PrincipalId node) {
      view.partly_counted.push_back(name(node));
    });
  }
  if (verdict.leader) view.term = verdict.leader->term;
  if (verdict.leader) view.leader = name(verdict.leader->node);
  for (const auto& [peer, lag] : verdict.follower_lag) view.follower_lag[name(peer)] = lag;
  view.role = verdict.is_leader                                   ? "leader"
              : membership.learners.contains(environment_.self()) ? "learner"
              : !membership.members.contains(environment_.self())
                  ? (health->view().is_byzantine ? "client" : "standby")
              : verdict.leader ? "follower"
                               : "member";
}

/// A wanted member that is only a standby counts as missing, also while another node stands in.
std::size_t StatusReporter::vacancies_of(InstanceId instance, const InstanceHealth& health) const {
  const InstanceHealth::View& view = health.view();
  const auto leader = health.verdict(environment_.now()).leader;
  const PrincipalSet& members =
      leader && !view.is_byzantine ? leader->members : view.membership->members;
  // A node outside the log may have outdated lists.
  if (!members.contains(environment_.self())) return 0;
  if (!view.membership->members.contains(environment_.self())) {
    // A node may log its own removal before it hears of that from the leader.
    return control_.revisions() != nullptr && control_.revisions()->is_leaving(instance) ? 0 : 1;
  }
  // Of a master's roster only the size counts, because a standby may take a member's place for
  // good.
  PrincipalSet wanted;
  if (control_.revisions() != nullptr) wanted = control_.revisions()->members_to_add(instance);
  return std::max((wanted | members).size(), control_.health().wanted_members(instance)) -
         members.size();
}

}  // namespace parley

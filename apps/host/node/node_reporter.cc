// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_reporter.h"

#include <algorithm>
#include <utility>

#include "apps/control/health/failure_margin.h"
#include "apps/control/health/node_health.h"
#include "apps/host/backup/backup_monitor.h"
#include "apps/host/code/object_codes.h"
#include "apps/host/dashboard/cluster_conditions.h"
#include "apps/host/dashboard/configuration.h"
#include "apps/host/dashboard/resource_use.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/host/dashboard/summary.h"
#include "apps/host/node/disk_monitor.h"
#include "apps/host/node/object_call.h"
#include "apps/host/node/store_scrubber.h"
#include "apps/host/revision/revision_service.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/key_count.h"
#include "apps/service/object_service.h"
#include "core/kernel/dapp_factory.h"
#include "oracle/hierarchy/agent_machine.h"
#include "oracle/hierarchy/hierarchy_route.h"
#include "oracle/hierarchy/map.h"

namespace parley {
namespace {

constexpr Duration load_sample_interval = 1s;
constexpr Duration memory_refusal_reported_for = 60s;
/// The pause between rounds grows with the number of nodes, and so bounds the share of the time
/// that a node spends on them.
constexpr Duration round_pause_min = 500ms;
constexpr Duration round_pause_per_node = 50ms;
constexpr std::size_t status_callers_max = 128;
/// What a frame adds to a report, at most.
constexpr std::size_t report_framing_size = 64;

/// The entities in which a component acts for a member; none for any other machine.
HierarchyPart entities_of(const Machine* machine) {
  const auto* component = dynamic_cast<const AgentMachine*>(machine);
  return component == nullptr ? HierarchyPart{} : component->part();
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
bool was_removed(const Tables& tables, const NodeHealth& health, PrincipalId node) {
  bool was_member = false;
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(node)) continue;
    const InstanceHealth* watched = health.find(route.id);
    if (watched == nullptr || !route.roles.empty()) return false;
    const InstanceHealth::View& view = watched->view();
    const std::optional<InstanceHealth::Leader> leader = watched->verdict(health.now()).leader;
    if (!leader || !view.available || !view.replica || view.is_byzantine) return false;
    // An Oracle that replaces failed members by itself does not record what the operator wants.
    if (!route.wires.empty() && view.replica->wanted.empty()) return false;
    if ((leader->members | view.membership->learners | view.replica->wanted).contains(node))
      return false;
    was_member = was_member || route.membership->members.contains(node);
  }
  return was_member;
}

}  // namespace

NodeReporter::NodeReporter(const Parts& parts)
    : parts_(parts),
      sample_timer_(parts.loop, [this] { sample_load(); }),
      exchange_(parts.loop, parts.links, parts.self, [this] { return report_for_peer(); }),
      round_timer_(parts.loop, [this] { begin_round(); }) {}

void NodeReporter::start(const ClientPort* client_port) {
  client_port_ = client_port;
  started_ = SteadyClock::now();
  sample_load();
}

void NodeReporter::sample_load() {
  const DriverStatistics& driver = parts_.driver.statistics();
  const ClientLoad clients = client_port_ == nullptr ? ClientLoad{} : client_port_->load();
  load_.observe(SteadyClock::now(), {.commands = clients.commands,
                                     .messages = driver.inputs[NodeInput{Arrived{}}.index()],
                                     .command_seconds = clients.command_seconds,
                                     .step_seconds = driver.step_seconds,
                                     .sync_seconds = driver.commit_seconds});
  if (std::exchange(memory_refusals_, clients.memory_refusals) < clients.memory_refusals)
    report_refusal_until_ = SteadyClock::now() + memory_refusal_reported_for;
  sample_timer_.start_after(load_sample_interval);
}

void NodeReporter::serve_status(HttpListener::Respond respond) {
  if (waiting_.size() >= status_callers_max) {
    return respond(json_failure(503, "too many callers are waiting for the status"));
  }
  waiting_.push_back(std::move(respond));
  if (waiting_.size() == 1) round_timer_.start_at(std::max(next_round_, SteadyClock::now()));
}

void NodeReporter::begin_round() {
  const PrincipalSet shown = shown_nodes();
  const auto count = static_cast<std::int64_t>(shown.size());
  next_round_ = SteadyClock::now() + std::max(round_pause_min, round_pause_per_node * count);
  exchange_.begin_round(shown - PrincipalSet{parts_.self}, [this, shown] { on_round_done(shown); });
}

void NodeReporter::on_round_done(const PrincipalSet& shown) {
  const Tables& tables = parts_.tables;
  dashboard::ClusterStatus status{
      .deployment = tables.deployment.name,
      .observer = name(parts_.self),
      .nodes_total = tables.deployment.principals.size() - tables.deployment.removed().size(),
      .instances = dashboard::describe_instances(tables, shown),
      .routes = dashboard::describe_routes(tables, shown)};
  shown.for_each([&](PrincipalId node) {
    status.nodes.push_back(node == parts_.self ? dashboard::answered_with(report())
                                               : exchange_.status_of(node));
    status.nodes.back().name = name(node);
    const PrincipalEntry& entry = tables.deployment.principals[node.value];
    status.nodes.back().addresses = {entry.address, entry.resp, entry.metrics};
    if (was_removed(tables, parts_.health, node)) status.removed.push_back(name(node));
  });
  dashboard::summarize(status);
  const HttpResponse response{.content_type = "application/json",
                              .body = dashboard::encode_status(status) + '\n',
                              .headers = {{"Cache-Control", "no-store"}}};
  for (const HttpListener::Respond& respond : std::exchange(waiting_, {})) respond(response);
}

/// In a large deployment: this node, its fellow replicas, its neighbours in hierarchies, the other
/// members of objects, and then the first nodes of the file.
PrincipalSet NodeReporter::shown_nodes() const {
  const Tables& tables = parts_.tables;
  const std::size_t count = tables.deployment.principals.size();
  PrincipalSet shown{parts_.self};
  const auto show = [&](PrincipalId node) {
    if (node.value >= count || tables.deployment.principals[node.value].removed) return;
    if (shown.size() < dashboard::shown_nodes_max) shown.insert(node);
  };
  for (const InstanceRoute& route : tables.instances) {
    if (!route.roles.empty() || !route.hosts.contains(parts_.self)) continue;
    parts_.driver.node().membership(route.id)->members.for_each(show);
  }
  for (const InstanceRoute& route : tables.instances) {
    for (const SharedEntity& entity : entities_of(parts_.driver.node().machine(route.id))) {
      for (const EntityMember& member : entity->members) show(member.host);
    }
  }
  for (const ObjectEntry& object : tables.deployment.objects) {
    object.membership.members.for_each(show);
  }
  for (std::uint32_t node = 0; node < count; ++node) show(PrincipalId{node});
  return shown;
}

dashboard::NodeReport NodeReporter::report() const {
  const Tables& tables = parts_.tables;
  const std::string self = name(parts_.self);
  const Time now = SteadyClock::now();
  const auto uptime = std::chrono::floor<std::chrono::seconds>(now - started_);
  dashboard::NodeReport made{
      .version = parts_.process.version,
      .config_hash = parts_.process.config_hash,
      .uptime_seconds = static_cast<std::uint64_t>(uptime.count()),
      .serves_clients = client_port_ != nullptr,
      .clients = client_port_ == nullptr ? 0 : client_port_->load().connections,
      .plugins = dashboard::describe_plugins(*tables.catalogue),
      .load = load_.series(now),
      .store_damaged = scrubber_ != nullptr && scrubber_->has_damage()};
  for (const Condition& condition : parts_.service.conditions())
    made.conditions.push_back(dashboard::view_of_condition(condition, self));
  if (!made.conditions.empty()) made.unready_because = made.conditions.front().detail;
  if (const DiskMonitor* disk = parts_.service.disk())
    made.writes_refused_because = disk->writes_refused_because();
  if (revisions_ != nullptr) revisions_->add_to(made);
  if (backup_ != nullptr) backup_->add_to(made);
  add_connections(made);
  dashboard::read_resource_use(std::filesystem::path{tables.deployment.data_dir} / self, made);
  for (const InstanceRoute& route : tables.instances) {
    if (route.hosts.contains(parts_.self)) made.instances.push_back(view_of_instance(route));
  }
  // Its own events, and those of the process that belong to no node.
  const std::vector<PrincipalEntry>& nodes = tables.deployment.principals;
  made.events = recent_events([&](std::string_view source) {
    return source == self || std::ranges::find(nodes, source, &PrincipalEntry::name) == nodes.end();
  });
  return made;
}

void NodeReporter::add_connections(dashboard::NodeReport& made) const {
  for (const auto& [peer, time] : parts_.health.probes().round_trips(parts_.health.now())) {
    made.links.push_back(
        {name(peer), time.has_value(), static_cast<std::uint64_t>(time.value_or(0s) / 1us)});
  }
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch() / 1s;
  if (const TlsIdentity* const identity = parts_.links.tls().identity())
    made.certificate_seconds_left["link"] = identity->expiry() - now;
  if (client_port_ == nullptr) return;
  made.refused_for_memory = SteadyClock::now() < report_refusal_until_ ||
                            client_port_->load().memory_refusals > memory_refusals_;
  ClientUsage usage = client_port_->usage();
  if (usage.certificate_expiry)
    made.certificate_seconds_left["Redis"] = *usage.certificate_expiry - now;
  made.commands = std::move(usage.commands);
  made.errors = std::move(usage.errors);
  for (auto* counts : {&made.commands, &made.errors})
    std::erase_if(*counts, [](const auto& entry) { return entry.second == 0; });
}

std::string NodeReporter::report_for_peer() const {
  dashboard::NodeReport made = report();
  std::string text = dashboard::encode_report(made);
  if (text.size() + report_framing_size <= parts_.tables.deployment.limits.frame_bytes) return text;
  made.events.clear();
  made.commands.clear();
  made.conditions.clear();
  made.load = {};
  return dashboard::encode_report(made);
}

dashboard::InstanceView NodeReporter::view_of_instance(const InstanceRoute& route) const {
  dashboard::InstanceView view{.name = route.name};
  add_quorum(route, view);
  const Machine* machine = parts_.driver.node().machine(route.id);
  if (const auto* component = dynamic_cast<const AgentMachine*>(machine)) {
    view.available = parts_.service.running() && component->health() == ComponentHealth::Ready;
    view.role = "component";
  } else if (const RoleMembers* role = route.role_of(parts_.self)) {
    view.role = role->name;
    if (const InstanceRoute* hierarchy = governing_hierarchy(parts_.tables, route)) {
      view.available = view_of_instance(*hierarchy).available;
    }
  } else if (const DAppEntry* dapp = dapp_of(parts_.tables.deployment, route.id)) {
    const auto is_available = [&](const Wire& wire) {
      dashboard::InstanceView part;
      add_quorum(*parts_.tables.instance(wire.to), part);
      return part.available;
    };
    const bool takes_calls = dapp->hosts.contains(parts_.self);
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
  if (parts_.tables.deployment.object(route.id) != nullptr && route.hosts.contains(parts_.self)) {
    view.comparison = comparison_view(parts_.objects, route.id);
    view.upgrade = parts_.service.codes()->upgrade_of(route.id);
    if (const auto keys = local_key_count(parts_.objects, route.id))
      view.keys = static_cast<std::int64_t>(*keys);
    const ObjectStatus status = parts_.objects.status(route.id);
    if (status.memory_used && status.memory_quota > 0) {
      view.quota_bytes = status.memory_quota;
      view.quota_used_bytes = *status.memory_used;
    }
  }
  for (const ProtocolMeters::Transition& transition : parts_.driver.meters().transitions()) {
    if (transition.instance == route.id)
      view.firings.push_back({transition.name, transition.firings});
  }
  return view;
}

void NodeReporter::add_quorum(const InstanceRoute& route, dashboard::InstanceView& view) const {
  const InstanceHealth* health = parts_.health.find(route.id);
  if (health == nullptr) return;
  const InstanceHealth::Verdict verdict = health->verdict(parts_.health.now());
  const Membership& membership = *health->view().membership;
  if (parts_.driver.node().suspension(route.id) != nullptr) {
    view.role = "suspended";
    return;
  }
  view.available = verdict.has_quorum && health->view().available;
  view.leads = verdict.is_leader;
  if (const auto margin = failure_margin(parts_.tables, parts_.self, parts_.health, route.id)) {
    view.tolerance = {static_cast<std::int64_t>(margin->failures), margin->assumes_majorities,
                      margin->limited_by};
    view.vacancies = margin->vacancies;
    margin->relies_on.for_each([&](PrincipalId node) { view.relies_on.push_back(name(node)); });
  }
  if (verdict.leader) view.term = verdict.leader->term;
  if (verdict.leader) view.leader = name(verdict.leader->node);
  for (const auto& [peer, lag] : verdict.follower_lag) view.follower_lag[name(peer)] = lag;
  view.role = verdict.is_leader                           ? "leader"
              : membership.learners.contains(parts_.self) ? "learner"
              : !membership.members.contains(parts_.self)
                  ? (health->view().is_byzantine ? "client" : "standby")
              : verdict.leader ? "follower"
                               : "member";
}

std::string NodeReporter::name(PrincipalId node) const {
  const std::vector<PrincipalEntry>& nodes = parts_.tables.deployment.principals;
  return node.value < nodes.size() ? nodes[node.value].name : '#' + std::to_string(node.value);
}

}  // namespace parley

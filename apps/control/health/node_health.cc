// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/node_health.h"

#include <algorithm>
#include <utility>

#include "apps/control/repair/history_monitor.h"
#include "apps/control/repair/lost_logs.h"
#include "apps/service/disk/space_gate.h"
#include "apps/service/feeding_backend.h"
#include "apps/service/object_service.h"
#include "apps/service/object_status.h"
#include "apps/text/quantity.h"
#include "core/kernel/dapp_factory.h"
#include "oracle/hierarchy/hierarchy_health.h"
#include "oracle/hierarchy/hierarchy_route.h"

namespace parley {
namespace {

constexpr Duration health_tick = 100ms;
/// A node with more peers than this pings them less often.
constexpr std::size_t few_peers_max = 8;
/// An Oracle may have hundreds of hosts, which must not all connect to each other.
constexpr std::size_t searched_hosts_max = 32;

std::uint32_t ticks_between_pings(bool ready, std::size_t peers) {
  if (peers > few_peers_max) return ready ? 8 : 4;
  return ready ? 3 : 1;
}

std::string label_of(const InstanceRoute& route) {
  return (route.roles.empty() ? "object " : "program ") + route.name + ": ";
}

const ReplicaReporter* reporter_of(const Machine* machine) {
  return dynamic_cast<const ReplicaReporter*>(backend_in(machine));
}

Condition condition_of(ConditionKind kind, const InstanceRoute& route, const std::string& detail) {
  return {kind, route.name, label_of(route) + detail};
}

bool is_byzantine_object(const Tables& tables, const InstanceRoute& route) {
  const ObjectEntry* const object = tables.deployment.object(route.id);
  return object != nullptr && object->is_byzantine();
}

bool has_configuration_master(const Tables& tables, const InstanceRoute& route) {
  if (!route.roles.empty() || tables.deployment.object(route.id) == nullptr) return false;
  const ObjectEntry& object = *tables.deployment.object(route.id);
  return (tables.backend_guarantees(object) & PARLEY_GUARANTEE_NEEDS_CONFIGURATION) != 0;
}

}  // namespace

NodeHealth::NodeHealth(NodeEnvironment& environment, const PeerFilter& codes, LostLogs& losses)
    : environment_(environment),
      codes_(codes),
      losses_(losses),
      tick_(environment.driver().make_timer([this] { on_tick(); })) {}

void NodeHealth::follow_tables() {
  std::vector<Watched> earlier = std::exchange(watched_, {});
  for (const InstanceRoute& route : tables_.instances) {
    if (!route.hosts.contains(self_) || has_open_membership(tables_, route)) continue;
    // A DApp has no quorum of its own. It can serve when its parts can.
    if (dapp_of(tables_.deployment, route.id) != nullptr) continue;
    const auto known = std::ranges::find_if(
        earlier, [&](const Watched& each) { return each.route->id == route.id; });
    if (known != earlier.end()) {
      watched_.emplace_back(std::move(*known)).route = &route;
      continue;
    }
    watched_.push_back({.route = &route,
                        .replica = reporter_of(kernel_.machine(route.id)),
                        .has_master = has_configuration_master(tables_, route),
                        .health = InstanceHealth{route.id, self_}});
  }
  if (running_) observe(environment_.now());
}

void NodeHealth::start() {
  PARLEY_ASSERT(!running_);
  follow_tables();
  running_ = true;
  disk_worked_at_ = environment_.now();
  on_tick();
}

void NodeHealth::stop() {
  running_ = false;
  tick_->cancel();
}

void NodeHealth::on_tick() {
  const Time now = environment_.now();
  const StorageActivity storage = environment_.storage();
  if (std::exchange(syncs_, storage.syncs) != storage.syncs || !storage.is_syncing)
    disk_worked_at_ = now;
  observe(now);
  ping(now);
  tick_->start_after(health_tick);
}

bool NodeHealth::disk_stalled(Time now) const {
  const StorageActivity storage = environment_.storage();
  return storage.is_syncing && storage.syncs == syncs_ && now - disk_worked_at_ >= health_window;
}

void NodeHealth::observe(Time now) {
  const bool works = running_ && !environment_.storage().has_failed && !disk_stalled(now);
  for (Watched& watched : watched_) {
    if (kernel_.suspension(watched.route->id) != nullptr) {
      on_suspended(watched, now);
      continue;
    }
    const InstanceId id = watched.route->id;
    if (losses_.needs_peers(id)) losses_.review(*watched.route, watched.health);
    const Participation participation = losses_.participation(id);
    InstanceHealth::View view{.available = works && participation == Participation::Voting,
                              .membership = kernel_.membership(watched.route->id),
                              .recovering = participation == Participation::Recovering,
                              .is_byzantine = is_byzantine_object(tables_, *watched.route)};
    if (watched.replica != nullptr) view.replica = watched.replica->replica_status();
    watched.health.observe(now, std::move(view));
    if (!running_) continue;
    log_members(watched);
    log_leader_and_quorum(watched, now);
  }
}

/// Forgets all evidence of a leader and a quorum, and reports this node as unavailable.
void NodeHealth::on_suspended(Watched& watched, Time now) {
  if (std::exchange(watched.is_suspended, true)) return;
  const InstanceRoute& route = *watched.route;
  watched.health = InstanceHealth{route.id, self_};
  watched.health.observe(now, {.membership = kernel_.membership(route.id),
                               .is_byzantine = is_byzantine_object(tables_, route),
                               .is_suspended = true});
  if (const auto fault = participation_fault(route))
    environment_.log(LogLevel::Error, fault->detail);
}

void NodeHealth::ping(Time now) {
  PrincipalSet peers;
  bool ready = true;
  for (const Watched& watched : watched_) {
    // The members that a suspended replica knows of may all have been replaced.
    if (watched.is_suspended) {
      peers |= watched.route->hosts - PrincipalSet{self_};
      continue;
    }
    peers |= watched.health.peers(now) & watched.route->hosts;
    const InstanceHealth::Verdict verdict = watched.health.verdict(now);
    // So may those of a new standby, which knows only the initial members.
    if (!verdict.has_quorum && watched.replica != nullptr && !watched.health.view().is_byzantine &&
        watched.route->hosts.size() <= searched_hosts_max) {
      peers |= watched.route->hosts - PrincipalSet{self_};
    }
    ready = ready && verdict.has_quorum && !verdict.far_behind;
  }
  if (++ticks_since_ping_ < ticks_between_pings(ready, peers.size())) return;
  ticks_since_ping_ = 0;
  environment_.dial(peers);
  probes_.on_pings_sent(now, peers);
  const auto stamp = static_cast<std::uint64_t>(now.count());
  peers.for_each([&](PrincipalId peer) {
    // Pings would otherwise pile up in the queue of a link that is down.
    if (environment_.is_linked(peer))
      environment_.send(peer, encode_heartbeat({.to = peer, .stamp = stamp}));
  });
  environment_.flush();
}

void NodeHealth::on_heartbeat(PrincipalId from, ByteView frame) {
  std::optional<HealthMessage> heartbeat =
      decode_heartbeat(frame, static_cast<std::uint32_t>(tables_.deployment.principals.size()));
  if (!heartbeat || heartbeat->to != self_ || from == self_) return;
  const Time now = environment_.now();
  observe(now);
  // A peer whose statements this node rejects can neither use it nor count for its quorum.
  const auto listens_to = [&](const InstanceRoute& route) {
    return route.hosts.contains(from) && codes_.objection(from, route.id) == nullptr &&
           !environment_.rejects(from, route.id);
  };
  if (!heartbeat->is_reply) {
    probes_.on_ping_received(now, from);
    HealthMessage reply{.to = from, .stamp = heartbeat->stamp, .is_reply = true};
    for (const Watched& watched : watched_) {
      if (listens_to(*watched.route)) reply.reports.push_back(watched.health.report(now));
    }
    return environment_.send(from, encode_heartbeat(reply));
  }
  if (heartbeat->stamp > static_cast<std::uint64_t>(now.count())) return;
  const Time asked{static_cast<std::int64_t>(heartbeat->stamp)};
  probes_.on_reply(now, from, asked);
  for (InstanceReport& report : heartbeat->reports) {
    const auto found = std::find_if(watched_.begin(), watched_.end(), [&](const Watched& watched) {
      return watched.route->id == report.instance;
    });
    if (found == watched_.end() || !listens_to(*found->route)) continue;
    found->health.on_report(now, from, asked, std::move(report));
    if (running_ && !found->is_suspended) log_leader_and_quorum(*found, now);
  }
}

void NodeHealth::log_members(Watched& watched) {
  const SharedMembership& current = watched.health.view().membership;
  const SharedMembership before = std::exchange(watched.membership, current);
  if (before == nullptr || before == current) return;
  if (before->members == current->members && before->learners == current->learners) return;
  environment_.log(
      LogLevel::Info,
      label_of(*watched.route) + "members changed from " + environment_.names(before->members) +
          " to " + environment_.names(current->members) +
          (current->learners.empty() ? ""
                                     : "; learners: " + environment_.names(current->learners)));
}

void NodeHealth::log_leader_and_quorum(Watched& watched, Time now) {
  const InstanceHealth::Verdict verdict = watched.health.verdict(now);
  if (verdict.has_quorum && (!watched.had_quorum || watched.outage)) {
    environment_.log(LogLevel::Info,
                     label_of(*watched.route) + (!watched.had_quorum ? "quorum reached"
                                                 : watched.outage == ConditionKind::NoQuorum
                                                     ? "quorum regained"
                                                     : "progress resumed"));
    watched.had_quorum = true;
    watched.outage.reset();
  } else if (!verdict.has_quorum && watched.had_quorum &&
             watched.outage != ConditionKind::NoQuorum) {
    // The evidence of a quorum can expire before the last answers of the failed members do.
    const Condition fault = quorum_fault(watched, verdict, "quorum lost: ");
    if (std::exchange(watched.outage, fault.kind) != fault.kind)
      environment_.log(LogLevel::Warning, fault.detail);
  }
  if (!verdict.leader) return;
  const InstanceHealth::Leader& leader = *verdict.leader;
  const std::optional<InstanceHealth::Leader> before = std::exchange(watched.leader, leader);
  // A configuration master begins a term for every change of members. That is no election.
  const bool same =
      before && before->node == leader.node && (before->term == leader.term || watched.has_master);
  if (same) return;
  ++watched.leader_changes;
  environment_.log(LogLevel::Info, label_of(*watched.route) + environment_.name(leader.node) +
                                       " is the leader (term " + std::to_string(leader.term) + ")");
}

std::optional<Condition> NodeHealth::participation_fault(const InstanceRoute& route) const {
  if (const std::string* const reason = kernel_.suspension(route.id))
    return condition_of(ConditionKind::Suspended, route, "suspended on this node: " + *reason);
  if (const std::string obstacle = losses_.obstacle(route); !obstacle.empty())
    return condition_of(ConditionKind::Recovering, route, obstacle);
  switch (participation(route.id)) {
    case Participation::Voting:
      break;
    case Participation::Unconfirmed:
      return condition_of(ConditionKind::Unconfirmed, route,
                          "waiting for peers to confirm that this node's data is current");
    case Participation::Recovering:
      return condition_of(ConditionKind::Recovering, route, "recovering lost data from its peers");
    case Participation::Refused:
      return condition_of(ConditionKind::DataLost, route,
                          "this node lost data that it cannot restore; see its log");
  }
  return std::nullopt;
}

std::string NodeHealth::missing_members(const Watched& watched,
                                        const InstanceHealth::Verdict& verdict) const {
  const PrincipalSet& members = watched.health.view().membership->members;
  const PrincipalSet missing = members - verdict.available - verdict.recovering;
  std::string reason;
  const auto add = [&](const std::string& clause) {
    reason += (reason.empty() ? "" : ", ") + clause;
  };
  if (verdict.available.size() < majority(members.size())) {
    add(std::to_string(verdict.available.size()) + " of " + std::to_string(members.size()) +
        " members are available" +
        (missing.empty() ? "" : " (not " + environment_.names(missing) + ")"));
  } else {
    // The count would suggest a quorum. What matters is which member is missing, such as the
    // leader.
    PrincipalSet answering{self_};
    for (const auto& [peer, round_trip] : probes_.round_trips(environment_.now())) {
      if (round_trip) answering.insert(peer);
    }
    if (const PrincipalSet silent = missing - answering; !silent.empty())
      add("this node cannot reach " + environment_.names(silent));
    if (const PrincipalSet idle = missing & answering; !idle.empty())
      add(environment_.names(idle) + " cannot vote");
  }
  PrincipalSet rejected;
  missing.for_each([&](PrincipalId peer) {
    if (environment_.rejects(peer, watched.route->id)) rejected.insert(peer);
    const std::string* const objection = codes_.objection(peer, watched.route->id);
    if (objection != nullptr && !reason.contains(*objection)) add(*objection);
  });
  if (!rejected.empty())
    add("messages from " + environment_.names(rejected) + " fail authentication");
  if (!verdict.recovering.empty()) {
    add(environment_.names(verdict.recovering) + (verdict.recovering.size() == 1 ? " is" : " are") +
        " recovering lost data and cannot vote yet");
  }
  return reason;
}

std::string NodeHealth::missing_evidence(const InstanceHealth::View& view) const {
  if (view.is_byzantine) {
    return view.membership->members.contains(self_)
               ? "this replica has executed no recent call of a client"
               : "too few replicas have answered this node's recent calls";
  }
  if (!view.replica) return "a majority is needed";
  if (view.replica->leads) return "too few confirm this node's writes";
  if (!view.replica->follows) return "no leader is known";
  return environment_.name(*view.replica->follows) + " has not confirmed that it can commit";
}

Condition NodeHealth::quorum_fault(const Watched& watched, const InstanceHealth::Verdict& verdict,
                                   const std::string& headline) const {
  PARLEY_ASSERT(!verdict.has_quorum);
  const InstanceHealth::View& view = watched.health.view();
  if (verdict.available == view.membership->members) {
    return condition_of(ConditionKind::NoProgress, *watched.route,
                        "no progress: " + missing_evidence(view));
  }
  const std::optional<PrincipalId> leader =
      view.replica && !view.replica->leads && !view.is_byzantine ? view.replica->follows
                                                                 : std::nullopt;
  const std::string consequence = leader && !verdict.available.contains(*leader)
                                      ? environment_.name(*leader) + " is the last known leader"
                                      : missing_evidence(view);
  return condition_of(ConditionKind::NoQuorum, *watched.route,
                      headline + missing_members(watched, verdict) + ", and " + consequence);
}

/// The node is ready without such an instance, because no client depends on it yet.
bool NodeHealth::is_spare(InstanceId instance) const {
  return environment_.service().serving(instance) != instance || awaits_rollout(kernel_, instance);
}

void NodeHealth::report(std::optional<InstanceId> only, Conditions& out) {
  if (!running_) return out.push_back({ConditionKind::NotRunning, "", "not running"});
  const auto counts = [&](const InstanceRoute& route) {
    return only ? route.id == *only : !is_spare(route.id);
  };
  for (const InstanceRoute& route : tables_.instances) {
    if (!route.hosts.contains(self_) || !counts(route)) continue;
    if (const auto fault = participation_fault(route)) out.push_back(*fault);
  }
  const Time now = environment_.now();
  observe(now);
  if (disk_stalled(now)) {
    out.push_back({ConditionKind::DiskStalled, "",
                   "the disk has not completed a write for " +
                       std::to_string((now - disk_worked_at_) / 1s) + " s"});
  }
  for (const Watched& watched : watched_) {
    if (!counts(*watched.route)) continue;
    const InstanceHealth::Verdict verdict = watched.health.verdict(now);
    if (!verdict.has_quorum) {
      out.push_back(quorum_fault(watched, verdict, "no quorum: "));
    } else if (verdict.far_behind) {
      out.push_back(condition_of(ConditionKind::FarBehind, *watched.route,
                                 "far behind the leader " +
                                     environment_.name(verdict.leader->node) + ", by " +
                                     quantity(verdict.lag, "entry", "entries")));
    } else if (const FeedingBackend* const feed =
                   feeding_backend_in(kernel_.machine(watched.route->id));
               feed != nullptr && feed->is_behind()) {
      out.push_back(condition_of(ConditionKind::FarBehind, *watched.route,
                                 "far behind the leader: this node has no current replica, and "
                                 "has not received the latest events from a member"));
    }
  }
  for (const InstanceRoute& route : tables_.instances) {
    if (!counts(route)) continue;
    const Machine* machine = kernel_.machine(route.id);
    const std::string fault = machine == nullptr ? "" : hierarchy_unready_reason(*machine);
    if (!fault.empty()) out.push_back(condition_of(ConditionKind::OutsideHierarchy, route, fault));
  }
}

Participation NodeHealth::participation(InstanceId instance) const {
  return losses_.participation(instance);
}

const InstanceHealth* NodeHealth::find(InstanceId instance) const {
  for (const Watched& watched : watched_) {
    if (watched.route->id == instance) return &watched.health;
  }
  return nullptr;
}

bool NodeHealth::counts_answering_members(InstanceId instance) const {
  const InstanceHealth* const health = find(instance);
  if (health == nullptr) return true;
  const PrincipalSet missing =
      health->view().membership->members - health->verdict(now()).available;
  return std::ranges::none_of(probes_.round_trips(now()), [&](const auto& each) {
    return each.second.has_value() && missing.contains(each.first);
  });
}

std::size_t NodeHealth::wanted_members(InstanceId instance) const {
  for (const Watched& watched : watched_) {
    if (watched.route->id != instance) continue;
    const std::optional<ReplicaStatus>& replica = watched.health.view().replica;
    if (replica && !replica->wanted.empty()) return replica->wanted.size();
    if (watched.has_master) return watched.route->membership->members.size();
  }
  return 0;
}

PrincipalSet NodeHealth::full_replicas(InstanceId object) const {
  const ReplicaSupervisor* const supervisor = environment_.service().supervisor_of(object);
  const SpaceGate* const gate = supervisor == nullptr ? nullptr : supervisor->space();
  return gate == nullptr ? PrincipalSet{} : gate->full_replicas();
}

MemberChanger::Progress NodeHealth::progress() const {
  return [this](InstanceId instance, PrincipalId node,
                Duration since) -> std::optional<std::uint64_t> {
    const InstanceHealth* const watched = find(instance);
    if (watched == nullptr) return std::nullopt;
    const InstanceReport own = watched->report(now());
    const InstanceReport* const latest = node == self_ ? &own : watched->report_since(node, since);
    if (latest == nullptr || !latest->available) return std::nullopt;
    return latest->committed;
  };
}

const std::vector<NodeHealth::Watched>& NodeHealth::instances() {
  observe(now());
  return watched_;
}

}  // namespace parley

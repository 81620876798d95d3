// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_health.h"

#include <algorithm>
#include <utility>

#include "apps/host/node/history_monitor.h"
#include "apps/host/os/log.h"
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

const std::string* code_objection(const Driver& driver, PrincipalId peer, InstanceId instance) {
  return driver.filter() == nullptr ? nullptr : driver.filter()->objection(peer, instance);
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

NodeHealth::NodeHealth(const Tables& tables, PrincipalId self, EventLoop& loop,
                       const Driver& driver, Links& links)
    : tables_(tables), self_(self), driver_(driver), links_(links), tick_(loop, [this] {
        on_tick();
      }) {}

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
                        .replica = reporter_of(driver_.node().machine(route.id)),
                        .has_master = has_configuration_master(tables_, route),
                        .health = InstanceHealth{route.id, self_}});
  }
  if (running_) observe(SteadyClock::now());
}

void NodeHealth::start() {
  follow_tables();
  running_ = true;
  disk_worked_at_ = SteadyClock::now();
  on_tick();
}

void NodeHealth::stop() {
  running_ = false;
  tick_.cancel();
}

void NodeHealth::on_tick() {
  const Time now = SteadyClock::now();
  const std::uint64_t syncs = driver_.statistics().commit_seconds.count();
  if (std::exchange(syncs_, syncs) != syncs || !driver_.syncing()) disk_worked_at_ = now;
  observe(now);
  ping(now);
  tick_.start_after(health_tick);
}

bool NodeHealth::disk_stalled(Time now) const {
  return driver_.syncing() && driver_.statistics().commit_seconds.count() == syncs_ &&
         now - disk_worked_at_ >= health_window;
}

void NodeHealth::observe(Time now) {
  const Node& node = driver_.node();
  const bool works = running_ && !driver_.has_failed() && !disk_stalled(now);
  for (Watched& watched : watched_) {
    if (node.suspension(watched.route->id) != nullptr) {
      on_suspended(watched, now);
      continue;
    }
    const Participation participation = node.participation(watched.route->id);
    InstanceHealth::View view{.available = works && participation == Participation::Voting,
                              .membership = node.membership(watched.route->id),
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
  watched.health.observe(now, {.membership = driver_.node().membership(route.id),
                               .is_byzantine = is_byzantine_object(tables_, route),
                               .is_suspended = true});
  log_error(name(self_), label_of(route) + participation_fault(route));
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
  links_.dial(peers);
  probes_.on_pings_sent(now, peers);
  const auto stamp = static_cast<std::uint64_t>(now.time_since_epoch().count());
  peers.for_each([&](PrincipalId peer) {
    // Pings would otherwise pile up in the queue of a link that is down.
    if (links_.linked(peer)) links_.send(peer, encode_heartbeat({.to = peer, .stamp = stamp}));
  });
  links_.flush();
}

void NodeHealth::on_heartbeat(PrincipalId from, ByteView frame) {
  std::optional<HealthMessage> heartbeat =
      decode_heartbeat(frame, static_cast<std::uint32_t>(tables_.deployment.principals.size()));
  if (!heartbeat || heartbeat->to != self_ || from == self_) return;
  const Time now = SteadyClock::now();
  observe(now);
  // A peer whose statements this node rejects can neither use it nor count for its quorum.
  const auto listens_to = [&](const InstanceRoute& route) {
    return route.hosts.contains(from) && code_objection(driver_, from, route.id) == nullptr &&
           !driver_.rejected_peers().contains(from, route.id, now);
  };
  if (!heartbeat->is_reply) {
    probes_.on_ping_received(now, from);
    HealthMessage reply{.to = from, .stamp = heartbeat->stamp, .is_reply = true};
    for (const Watched& watched : watched_) {
      if (listens_to(*watched.route)) reply.reports.push_back(watched.health.report(now));
    }
    // The driver flushes the links when the frames of this wake-up are through.
    return links_.send(from, encode_heartbeat(reply));
  }
  if (heartbeat->stamp > static_cast<std::uint64_t>(now.time_since_epoch().count())) return;
  const Time asked{Duration{static_cast<std::int64_t>(heartbeat->stamp)}};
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
  log_info(name(self_),
           label_of(*watched.route) + "members changed from " + names(before->members) + " to " +
               names(current->members) +
               (current->learners.empty() ? "" : "; learners: " + names(current->learners)));
}

void NodeHealth::log_leader_and_quorum(Watched& watched, Time now) {
  const InstanceHealth::Verdict verdict = watched.health.verdict(now);
  if (verdict.has_quorum && watched.had_quorum != true) {
    log_info(name(self_), label_of(*watched.route) +
                              (watched.had_quorum ? "quorum regained" : "quorum reached"));
    watched.had_quorum = true;
  } else if (!verdict.has_quorum && watched.had_quorum == true) {
    log_warning(name(self_),
                label_of(*watched.route) + "quorum lost: " + quorum_fault(watched, verdict));
    watched.had_quorum = false;
  }
  if (!verdict.leader) return;
  const InstanceHealth::Leader& leader = *verdict.leader;
  const std::optional<InstanceHealth::Leader> before = std::exchange(watched.leader, leader);
  // A configuration master begins a term for every change of members. That is no election.
  const bool same =
      before && before->node == leader.node && (before->term == leader.term || watched.has_master);
  if (same) return;
  ++watched.leader_changes;
  log_info(name(self_), label_of(*watched.route) + name(leader.node) + " is the leader (term " +
                            std::to_string(leader.term) + ")");
}

std::string NodeHealth::participation_fault(const InstanceRoute& route) const {
  if (const std::string* const reason = driver_.node().suspension(route.id)) {
    return "suspended on this node: " + *reason;
  }
  switch (driver_.node().participation(route.id)) {
    case Participation::Voting:
      break;
    case Participation::Unconfirmed:
      return "waiting for peers to confirm that this node's data is current";
    case Participation::Recovering:
      return "recovering lost data from its peers";
    case Participation::Refused:
      return "this node lost data that it cannot restore; see its log";
  }
  return {};
}

std::string NodeHealth::quorum_fault(const Watched& watched,
                                     const InstanceHealth::Verdict& verdict) const {
  const InstanceHealth::View& view = watched.health.view();
  const PrincipalSet& members = view.membership->members;
  std::string reason = std::to_string(verdict.available.size()) + " of " +
                       std::to_string(members.size()) + " members are available";
  const PrincipalSet missing = members - verdict.available - verdict.recovering;
  if (!missing.empty()) reason += " (not " + names(missing) + ")";
  PrincipalSet rejected;
  missing.for_each([&](PrincipalId peer) {
    const Time now = SteadyClock::now();
    if (driver_.rejected_peers().contains(peer, watched.route->id, now)) rejected.insert(peer);
    const std::string* const objection = code_objection(driver_, peer, watched.route->id);
    if (objection != nullptr) reason.append(", ").append(*objection);
  });
  if (!rejected.empty()) reason += ", messages from " + names(rejected) + " fail authentication";
  if (!verdict.recovering.empty()) {
    reason += ", " + names(verdict.recovering) + (verdict.recovering.size() == 1 ? " is" : " are") +
              " recovering lost data and cannot vote yet";
  }
  if (view.is_byzantine) {
    return reason + (members.contains(self_)
                         ? ", and this replica has executed no recent call of a client"
                         : ", and too few of them have answered this node's recent calls");
  }
  if (!view.replica) return reason + ", a majority is needed";
  if (view.replica->leads) return reason + ", and too few confirm this node's writes";
  if (!view.replica->follows) return reason + ", and no leader is known";
  return reason + ", and " + name(*view.replica->follows) + " has not confirmed that it can commit";
}

std::string NodeHealth::unready_because(std::optional<InstanceId> only) {
  if (!running_) return "not running";
  const auto counts = [&](const InstanceRoute& route) {
    return only ? route.id == *only
                : !is_spare_(route.id) && !awaits_rollout(driver_.node(), route.id);
  };
  for (const InstanceRoute& route : tables_.instances) {
    if (!route.hosts.contains(self_) || !counts(route)) continue;
    const std::string fault = participation_fault(route);
    if (!fault.empty()) return label_of(route) + fault;
  }
  const Time now = SteadyClock::now();
  observe(now);
  if (disk_stalled(now)) {
    const auto waited = std::chrono::floor<std::chrono::seconds>(now - disk_worked_at_);
    return "the disk has not completed a write for " + std::to_string(waited.count()) + " s";
  }
  for (const Watched& watched : watched_) {
    if (!counts(*watched.route)) continue;
    const InstanceHealth::Verdict verdict = watched.health.verdict(now);
    if (!verdict.has_quorum) {
      return label_of(*watched.route) + "no quorum: " + quorum_fault(watched, verdict);
    }
    if (verdict.far_behind) {
      return label_of(*watched.route) + "far behind the leader " + name(verdict.leader->node) +
             ", by " + quantity(verdict.lag, "entry", "entries");
    }
  }
  for (const InstanceRoute& route : tables_.instances) {
    if (!counts(route)) continue;
    const Machine* machine = driver_.node().machine(route.id);
    const std::string fault = machine == nullptr ? "" : hierarchy_unready_reason(*machine);
    if (!fault.empty()) return label_of(route) + fault;
  }
  return {};
}

const InstanceHealth* NodeHealth::find(InstanceId instance) const {
  for (const Watched& watched : watched_) {
    if (watched.route->id == instance) return &watched.health;
  }
  return nullptr;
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

void NodeHealth::add_metrics(MetricsText& out) {
  using Verdict = InstanceHealth::Verdict;
  const Time now = SteadyClock::now();
  observe(now);
  const auto gauge = [&](const char* metric, const char* help, bool needs_leader, auto value) {
    for (const Watched& watched : watched_) {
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
        [this](const Watched& watched, const Verdict&) {
          return std::max(watched.health.view().membership->members.size(),
                          wanted_members(watched.route->id));
        });
  gauge("parley_has_leader", "1 while this node knows a leader that recently had a quorum.", true,
        [](const Watched&, const Verdict& verdict) { return verdict.leader.has_value(); });
  gauge("parley_is_leader", "1 while this node leads and recently had a quorum.", true,
        [](const Watched&, const Verdict& verdict) { return verdict.is_leader; });
  gauge("parley_replication_lag", "Entries that the leader has committed and this node has not.",
        true, [](const Watched&, const Verdict& verdict) { return verdict.lag; });
  for (const Watched& watched : watched_) {
    const Verdict verdict = watched.health.verdict(now);
    for (const auto& [peer, lag] : verdict.follower_lag) {
      out.gauge("parley_follower_lag_entries",
                "On the leader: entries that it has committed and a member has not applied.",
                {{"instance", watched.route->name}, {"peer", name(peer)}},
                static_cast<double>(lag));
    }
  }
  for (const Watched& watched : watched_) {
    if (watched.replica == nullptr) continue;
    out.counter("parley_leader_changes_total", "Leaders seen, re-elected ones included.",
                {{"instance", watched.route->name}}, static_cast<double>(watched.leader_changes));
  }
}

std::string NodeHealth::name(PrincipalId node) const {
  const auto& principals = tables_.deployment.principals;
  return node.value < principals.size() ? principals[node.value].name : std::to_string(node.value);
}

std::string NodeHealth::names(const PrincipalSet& nodes) const {
  std::string list;
  nodes.for_each([&](PrincipalId node) { list += (list.empty() ? "" : ", ") + name(node); });
  return list;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/recovery_monitor.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/os/log.h"
#include "apps/host/storage/data_loss.h"

namespace parley {
namespace {

constexpr Duration recovery_poll_interval = 50ms;
constexpr Duration first_recovery_reminder = 10s;
/// A suspected fork that is none ends with the next commit.
constexpr Duration fork_suspicion_max = 3s;

const char* describe_finding(recovery::Finding finding) {
  switch (finding) {
    case recovery::Finding::OtherStore:
      return "it is empty or was replaced";
    case recovery::Finding::OlderStart:
      return "it is an outdated copy from before a later start";
    default:
      return "its log lacks records that were acknowledged";
  }
}

}  // namespace

RecoveryMonitor::RecoveryMonitor(EventLoop& loop, const Tables& tables, Driver& driver,
                                 const Stores& stores, std::function<void(const Error&)> refuse)
    : tables_(tables),
      driver_(driver),
      stores_(stores),
      self_(driver.node().self()),
      refuse_(std::move(refuse)),
      timer_(loop, [this] { poll(); }) {}

void RecoveryMonitor::flush() {
  if (driver_.node().recovery_guard() == nullptr) return;
  driver_.request(guard_instance, RecoveryGuard::port_flush, {}, 1s,
                  [](const std::optional<SharedBytes>&) {});
}

std::string RecoveryMonitor::describe_loss(const RecoveryGuard::Loss& loss) const {
  const std::string directory = (std::filesystem::path{tables_.deployment.data_dir} / name(self_));
  if (!loss.reporter) return directory + ": an earlier start found that this directory lost data";
  return fmt::format("{}: this is not the directory that {} last saw this node use: {}", directory,
                     name(*loss.reporter), describe_finding(loss.finding));
}

void RecoveryMonitor::poll() {
  const RecoveryGuard* guard = driver_.node().recovery_guard();
  if (guard == nullptr) return;
  std::erase_if(suspected_since_,
                [&](const auto& each) { return tables_.instance(each.first) == nullptr; });
  const std::optional<RecoveryGuard::Loss>& loss = guard->loss();
  // Not before the refusal is durable, or a restart could find peers that do not object.
  if (guard->participation(guard_instance) == Participation::Refused && driver_.idle()) {
    return refuse_({ErrorCode::Io, describe_loss(*loss) + '\n' +
                                       manual_recovery_steps(tables_, self_).value_or("")});
  }
  if (loss && loss->reporter && !std::exchange(rolled_back_, true)) {
    log_warning(name(self_), describe_loss(*loss));
  }
  for (const InstanceRoute& route : tables_.instances) {
    if (route.hosts.contains(self_) && !guard->has_lost(route.id)) watch_instance(route);
  }
  watch_peers(*guard);
  histories_.poll();
  timer_.start_after(recovery_poll_interval);
}

void RecoveryMonitor::watch_instance(const InstanceRoute& route) {
  if (driver_.node().recovery_guard()->suspects_fork(route.id)) {
    suspected_since_.try_emplace(route.id, SteadyClock::now());
  } else {
    suspected_since_.erase(route.id);
  }
  if (has_conflict(route.id) && conflicts_.insert(route.id).second) {
    log_error(name(self_),
              fmt::format("object {0}: this node holds entries that conflict with those of a peer, "
                          "so acknowledged writes are missing on one side. It keeps its own. Stop "
                          "it and save them with `parley objects salvage`; see "
                          "docs/operating/recovery.md, \"Conflicting histories\"",
                          route.name));
  }
  const bool recovers = driver_.node().participation(route.id) == Participation::Recovering;
  const auto now = SteadyClock::now();
  const auto episode = recovering_.find(route.id);
  if (episode == recovering_.end()) {
    if (!recovers) return;
    recovering_.emplace(route.id, Episode{now, first_recovery_reminder});
    return log_warning(name(self_), "object " + route.name +
                                        ": recovering; this node does not vote until its peers "
                                        "have answered");
  }
  const std::chrono::duration<double> took = now - episode->second.began;
  if (!recovers) {
    recovering_.erase(episode);
    if (driver_.node().participation(route.id) == Participation::Refused) return;
    return log_info(name(self_), fmt::format("object {}: recovered after {:.1f} s, voting again",
                                             route.name, took.count()));
  }
  if (took < episode->second.remind_after) return;
  episode->second.remind_after *= 2;
  log_warning(name(self_),
              fmt::format("object {}: still recovering after {:.0f} s. Recovery needs an intact "
                          "majority without this node, or answers from all other members. If they "
                          "are permanently lost, see `parley objects salvage`",
                          route.name, took.count()));
}

void RecoveryMonitor::watch_peers(const RecoveryGuard& guard) {
  for (const auto& [peer, stale] : guard.stale_peers()) {
    RecoveryGuard::StalePeer& logged = logged_peers_[peer];
    if (logged.token == stale.token && logged.has_voted == stale.has_voted) continue;
    logged = stale;
    const std::string what = fmt::format("{} is not running on its previous data directory: {}",
                                         name(peer), describe_finding(stale.finding));
    if (stale.has_voted) {
      log_error(name(self_),
                what +
                    ". It has voted since then, before any running node could detect this; writes "
                    "that it acknowledged may be missing from the cluster");
    } else {
      log_warning(name(self_), what);
    }
  }
}

/// Backends report it by a note named BACKEND_conflict.
bool RecoveryMonitor::has_conflict(InstanceId instance) const {
  const auto suspected = suspected_since_.find(instance);
  if (suspected != suspected_since_.end() &&
      SteadyClock::now() - suspected->second > fork_suspicion_max) {
    return true;
  }
  const auto& notes = driver_.statistics().notes;
  return std::any_of(notes.begin(), notes.end(), [&](const auto& count) {
    return count.first.first == instance && tables_.deployment.object(instance) != nullptr &&
           std::string_view{count.first.second->name}.ends_with("_conflict");
  });
}

std::string RecoveryMonitor::unready_because(std::optional<InstanceId> only) const {
  const auto suspected = only ? suspected_since_.find(*only) : suspected_since_.begin();
  if (suspected == suspected_since_.end()) return histories_.unready_because(only);
  return "object " + tables_.instance(suspected->first)->name +
         ": this node's entries may conflict with those of its peers; see its log";
}

void RecoveryMonitor::add_metrics(MetricsText& out) const {
  const auto for_each_object = [&](const char* metric, const char* help, const auto& holds) {
    for (const InstanceRoute& route : tables_.instances) {
      if (!route.hosts.contains(self_) || tables_.deployment.object(route.id) == nullptr) continue;
      out.gauge(metric, help, {{"instance", route.name}}, holds(route.id) ? 1 : 0);
    }
  };
  for_each_object("parley_recovering", "1 while the node restores lost data from its peers.",
                  [&](InstanceId instance) {
                    return driver_.node().participation(instance) == Participation::Recovering;
                  });
  for_each_object("parley_history_conflict",
                  "1 if the node holds committed entries that contradict a peer's.",
                  [&](InstanceId instance) {
                    return has_conflict(instance) || histories_.is_excluded(instance);
                  });
  histories_.add_metrics(out);
  const RecoveryGuard* guard = driver_.node().recovery_guard();
  const bool rolled_back = guard != nullptr && guard->loss() && guard->loss()->reporter;
  const std::pair<const char*, unsigned> faults[] = {
      {"torn_tail", stores_.faults().torn_tails.load()},
      {"damaged", stores_.faults().damaged.load()},
      {"rolled_back", rolled_back ? 1 : 0}};
  for (const auto& [kind, count] : faults) {
    out.counter("parley_store_faults_total", "Faults found in the node's stores since it started.",
                {{"kind", kind}}, count);
  }
}

}  // namespace parley

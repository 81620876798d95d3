// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/lost_logs.h"

#include <fmt/format.h>

#include <set>

#include "apps/control/revision/differences.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

constexpr Duration renewal_patience = 10s;
constexpr Duration recovery_request_timeout = std::chrono::hours{24 * 365};

}  // namespace

LostLogs::LostLogs(NodeEnvironment& environment)
    : environment_(environment),
      witness_(environment, [this](InstanceId log) { return is_in(Stage::Lost, log); }),
      timer_(environment.driver().make_timer([this] { on_timer(); })) {}

Status LostLogs::prepare(Boot& boot) {
  follow_tables(boot.recovered);
  has_damaged_store_ = boot.loss == DataLoss::Unbounded;
  for (auto& [id, log] : logs_) {
    log.was_empty = !boot.recovered.contains(id) || last_of(boot.recovered.at(id)).value == 0;
    // A damaged store has been replaced by an empty one.
    if (!log.marker || (!(has_damaged_store_ && *log.was_empty) && !log.marker->exists())) continue;
    const InstanceRoute& route = *tables_.instance(id);
    if (Status recorded = lose(route); !recorded) return recorded;
    if (tables_.deployment.object(id) == nullptr) boot.suspended[id] = obstacle(route);
  }
  return {};
}

void LostLogs::follow_tables(const std::map<InstanceId, Recovered>& logs) {
  witness_.follow_tables(logs);
  std::map<InstanceId, Log> earlier = std::exchange(logs_, {});
  for (const InstanceRoute* route : witnessed_instances(tables_, self_)) {
    const ObjectEntry* const object = tables_.deployment.object(route->id);
    if (object != nullptr && object->clients.contains(self_)) continue;
    logs_.insert(earlier.extract(route->id));
    Log& log = logs_[route->id];
    const std::string name =
        object == nullptr ? std::to_string(route->id.value) : object->storage_name();
    if (recovery::is_durable(tables_, *route))
      log.marker.emplace(environment_.directory(), records::Kind::EmptiedLog, name);
  }
  for (const auto& [id, log] : earlier) {
    if (log.marker) log.marker->discard();
  }
}

void LostLogs::follow_kernel() {
  if (!booted_at_) booted_at_ = environment_.now();
  if (witnessed_instances(tables_, self_).empty()) return timer_->cancel();
  find_losses();
  timer_->start_after(0s);
}

void LostLogs::on_timer() {
  find_losses();
  for (const auto& [id, log] : logs_) {
    const InstanceRoute& route = *tables_.instance(id);
    if (awaits_witnesses(route)) environment_.dial(trusted_witnesses(route));
  }
  witness_.poll();
  timer_->start_after(RecoveryGuard::report_interval);
}

void LostLogs::on_peer_greeted(PrincipalId peer, ByteView part) {
  witness_.on_peer_greeted(peer, environment_.guards_revisions() ? part : ByteView{});
  if (booted_at_) find_losses();
}

bool LostLogs::admit(const Arrived& arrived) {
  const InstanceId id = arrived.frame.instance;
  if (witness_.has_lost(arrived.frame.issuer, id)) return false;
  if (logs_.empty()) return true;
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  if (guard != nullptr && guard->loss() && !std::exchange(knows_guards_loss_, true)) find_losses();
  return !logs_.contains(id) ||
         (!is_in(Stage::Lost, id) && !awaits_witnesses(*tables_.instance(id)));
}

/// A replica needs the reports of its peers to rejoin.
const std::string* LostLogs::objection(PrincipalId peer, InstanceId instance) const {
  static const std::string reason = "a peer lacks data that this node holds";
  return witness_.has_lost(peer, instance) && !witness_.may_rejoin(instance) ? &reason : nullptr;
}

void LostLogs::find_losses() {
  std::set<InstanceId> found;
  for (auto& [id, log] : logs_) {
    const InstanceRoute& route = *tables_.instance(id);
    // The lost disk may also have held a successor that was too young for any mark.
    const ObjectEntry* const object = tables_.deployment.object(id);
    const bool is_lost =
        is_shown_lost(route, log) ||
        (object != nullptr && log.was_empty.has_value() && found.contains(object->predecessor));
    if (is_lost && log.stage == Stage::Intact) {
      if (log.marker) found.insert(id);
      if (const Status recorded = lose(route); !recorded) environment_.shut_down(recorded.error());
    }
    // All nodes that held the volatile state have restarted, so the object begins empty.
    if (!is_lost && log.stage == Stage::Lost && !log.marker) log.stage = Stage::Intact;
    if (log.stage != Stage::Lost || object != nullptr ||
        environment_.kernel().suspension(id) != nullptr)
      continue;
    environment_.driver().post([this, program = id, why = obstacle(route)] {
      environment_.driver().request(program, port_suspend, view_of(why), 1s, [](const auto&) {});
    });
  }
}

bool LostLogs::is_shown_lost(const InstanceRoute& route, const Log& log) const {
  const PrincipalSet& objectors = witness_.objectors(route.id);
  std::size_t liars_max = faulty_max(route.membership->members.size());
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (object.is_byzantine() && !(object.membership.members & objectors).empty())
      liars_max = std::max(liars_max, faulty_max(object.membership.members.size()));
  }
  if (!(objectors & trusted_witnesses(route)).empty() || objectors.size() > liars_max) return true;
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  if (guard == nullptr || !guard->loss() || !log.was_empty || !log.marker) return false;
  // The damage may be in another store. And the right directory may have returned, after the node's
  // objects had recovered on an empty one.
  return *log.was_empty ||
         (!has_damaged_store_ && guard->loss()->finding != recovery::Finding::OtherStore);
}

Status LostLogs::lose(const InstanceRoute& route) {
  Log& log = logs_.at(route.id);
  log.stage = Stage::Lost;
  log.lost_at = environment_.now();
  log.committed.reset();
  if (tables_.deployment.object(route.id) != nullptr)
    environment_.log(LogLevel::Warning, "object " + route.name + ": " + obstacle(route));
  return !log.marker || log.marker->exists() ? Status{} : log.marker->write({});
}

bool LostLogs::is_in(Stage stage, InstanceId instance) const {
  const auto log = logs_.find(instance);
  return log != logs_.end() && log->second.stage == stage;
}

/// A program may tolerate Byzantine nodes, so only the number of its objectors counts.
PrincipalSet LostLogs::trusted_witnesses(const InstanceRoute& route) const {
  const ObjectEntry* const object = tables_.deployment.object(route.id);
  if (object == nullptr) return {};
  return object->is_byzantine() ? object->clients : route.hosts - PrincipalSet{self_};
}

/// Replicas that have all lost their logs must not agree on a state before a witness has spoken.
bool LostLogs::awaits_witnesses(const InstanceRoute& route) const {
  const PrincipalSet trusted = trusted_witnesses(route);
  const PrincipalSet& greeted = witness_.greeted();
  if (greeted.includes(trusted)) return false;
  if (!booted_at_ || environment_.now() < *booted_at_ + RecoveryGuard::grace) return true;
  return (greeted & trusted).empty() && tables_.deployment.object(route.id)->is_byzantine() &&
         !(greeted.includes(route.membership->members - PrincipalSet{self_}) &&
           witness_.objectors(route.id).empty());
}

Participation LostLogs::participation(InstanceId instance) const {
  if (is_in(Stage::Lost, instance) || is_in(Stage::Recovering, instance))
    return Participation::Recovering;
  if (logs_.contains(instance) && awaits_witnesses(*tables_.instance(instance)))
    return Participation::Unconfirmed;
  return environment_.kernel().participation(instance);
}

bool LostLogs::needs_peers(InstanceId instance) const {
  return logs_.contains(instance) && tables_.deployment.object(instance) != nullptr &&
         (is_in(Stage::Lost, instance) || !witness_.objectors(instance).empty());
}

std::size_t LostLogs::intact_members_needed(const InstanceRoute& route) const {
  const PrincipalSet& members = route.membership->members;
  if (tables_.deployment.object(route.id)->is_byzantine())
    return members.size() - faulty_max(members.size());
  return std::min(majority(members.size()), (members - PrincipalSet{self_}).size());
}

bool LostLogs::is_renewable(const InstanceRoute& route) const {
  const ObjectEntry& object = *tables_.deployment.object(route.id);
  // The first apply changes what a reload does, which an ordinary restart must not bring about.
  if (tables_.deployment.revision == 0 && !recovery::is_durable(tables_, route)) return false;
  return route.on_data_loss != OnDataLoss::Recover && environment_.revision_loader() != nullptr &&
         revision::DefinedObject{object, tables_.plugins_of(object)}.immovable_because().empty();
}

PrincipalSet LostLogs::intact_members(const InstanceRoute& route, const InstanceHealth& health) {
  const InstanceHealth::Verdict verdict = health.verdict(environment_.now());
  PrincipalSet available = verdict.available - PrincipalSet{self_};
  // The members may have changed since the initial ones, and such a backend finds them by itself.
  if (route.on_data_loss == OnDataLoss::Recover) return available | witness_.objectors(route.id);
  if (health.view().is_byzantine || !health.view().replica) return available;
  // A lagging member would form a majority with this one, without what both lack.
  Log& log = logs_.at(route.id);
  PrincipalSet current;
  for (const PrincipalId member : available.members()) {
    const InstanceReport* const report = health.report_since(member, log.lost_at);
    if (report == nullptr) continue;
    if (!log.committed && report->leads) log.committed = report->committed;
    if (log.committed && report->committed >= *log.committed) current.insert(member);
  }
  return current;
}

void LostLogs::review(const InstanceRoute& route, const InstanceHealth& health) {
  PARLEY_ASSERT(needs_peers(route.id));
  Log& log = logs_.at(route.id);
  const bool recovers = route.on_data_loss == OnDataLoss::Recover;
  const bool awaits_renewal = log.stage == Stage::Lost && is_renewable(route) &&
                              environment_.now() < log.lost_at + renewal_patience;
  if (awaits_renewal || awaits_witnesses(route) ||
      intact_members(route, health).size() < intact_members_needed(route))
    return;
  witness_.dismiss_objections(route.id);
  if (log.stage != Stage::Lost) return;  // Too few have objected to be believed.
  witness_.on_rejoined(route.id);
  if (log.marker) log.marker->discard();
  log.stage = recovers ? Stage::Recovering : Stage::Rejoined;
  environment_.log(LogLevel::Info,
                   "object " + route.name + ": enough replicas are intact, so this one rejoins");
  if (!recovers) return;
  ServiceDriver& driver = environment_.driver();
  driver.request(route.id, port_recovery, encode(RecoveryRequest{driver.draw_number() / 4 + 1}),
                 recovery_request_timeout, [this, id = route.id](const auto& answer) {
                   if (answer && logs_.contains(id)) logs_.at(id).stage = Stage::Intact;
                 });
}

std::string LostLogs::obstacle(const InstanceRoute& route) const {
  if (!is_in(Stage::Lost, route.id)) return {};
  if (tables_.deployment.object(route.id) == nullptr) {
    return fmt::format(
        "it has lost data that it cannot restore. If the node's last directory still exists, put "
        "it back. Otherwise the other nodes treat this one as crashed, until `parley apply FILE "
        "--delete {}` restarts the program empty on all nodes",
        route.name);
  }
  return fmt::format(
      "this replica has lost its data, and does not vote until {} intact ones answer. If there are "
      "fewer, {}",
      intact_members_needed(route),
      !logs_.at(route.id).marker
          ? "the object begins empty once its other nodes have restarted too"
          : "see \"Recover from the loss of a majority\" in docs/runbooks/backup-restore.md");
}

std::vector<InstanceId> LostLogs::objects_to_renew() const {
  std::vector<InstanceId> lost;
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  for (const ObjectEntry& object : tables_.deployment.objects) {
    const InstanceId id = object.instance;
    if ((guard != nullptr && guard->has_lost(id)) ||
        ((is_in(Stage::Lost, id) || is_in(Stage::Rejoined, id) || witness_.has_rejoined(id)) &&
         is_renewable(*tables_.instance(id))))
      lost.push_back(id);
  }
  return lost;
}

}  // namespace parley

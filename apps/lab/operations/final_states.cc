// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/final_states.h"

#include <set>

#include "apps/lab/operations/restore_check.h"
#include "apps/lab/run/run_setting.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley::operations {
namespace {

/// Nullopt if the node shows no replica. Only the bytes count, and not their order, unless the
/// object's snapshots are canonical.
std::optional<std::uint64_t> digest_at(const RunContext& run, PrincipalId node,
                                       const ObjectEntry& object) {
  if (run.applied(node, object.instance) == 0 ||
      run.nodes.tables_of(node).instance(object.instance) == nullptr)
    return std::nullopt;
  const Object* const replica = run.hosts.service(node).replica(object.instance);
  if (replica == nullptr) return std::nullopt;
  Bytes state;
  replica->snapshot(state);
  const Plugin& type =
      *run.current->plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name);
  if ((type.descriptor->guarantees & PARLEY_GUARANTEE_CANONICAL) == 0) std::ranges::sort(state);
  return fingerprint(state);
}

/// A `.mommie` backend shows no votes, and only a new leader repeats decisions that a crash has
/// taken.
bool awaits_leader(const RunContext& run, const InstanceRoute& object,
                   const PrincipalSet& members) {
  return object.on_data_loss == OnDataLoss::Refuse &&
         std::ranges::all_of(members.members(), [&](PrincipalId member) {
           const ReplicaStatus status = run.status(member, object.id);
           return status.heartbeat > Duration{} && (!status.leads || status.round_confirmed == 0);
         });
}

}  // namespace

void FinalStates::poll() {
  constexpr std::uint64_t polls_per_write = 4;
  check_replays();
  // A replica that has diverged is compared only after a write.
  if (writes_ && prng_.below(polls_per_write) == 0 &&
      (!calm_at_ || (run_.has_diverged && prng_.below(8) == 0)))
    markers_.write(prng_);
  is_done_ = calm_at_ && !run_.is_applying && unsettled().empty();
  if (!is_done_) return run_.hosts.schedule(20ms, [this] { poll(); });
  for (const InstanceRoute& object : run_.objects()) check(object);
}

/// Only a user's plugin can change under a log.
void FinalStates::check_replays() {
  for (const ObjectEntry& object : run_.current->deployment.objects) {
    if (run_.has_diverged || !has_users_plugin(object, run_.current->plugins_of(object))) continue;
    for (const PrincipalId node : (object.hosts() - run_.faulty).members()) {
      const std::optional<std::uint64_t> digest = digest_at(run_, node, object);
      if (!digest || run_.storage.is_stray(node)) continue;
      const std::uint64_t position = run_.applied(node, object.instance);
      if (digests_.try_emplace({object.instance, position}, *digest).first->second == *digest)
        continue;
      run_.violate(Violation{"one_state_per_position",
                             object.name + ": expected the earlier state at position " +
                                 std::to_string(position) + " on " + run_.name(node) +
                                 ", found another"});
    }
  }
}

PrincipalSet FinalStates::hosts_of(const InstanceRoute& object) const {
  return object.hosts - run_.current->deployment.removed() - run_.faulty;
}

/// The members according to the host that has applied the most, or with the latest epoch.
PrincipalSet FinalStates::members_of(const InstanceRoute& object) const {
  const auto progress = [&](PrincipalId host) {
    return std::pair{run_.applied(host, object.id),
                     run_.world.kernel(host)->membership(object.id)->epoch};
  };
  const PrincipalId latest = std::ranges::max(hosts_of(object).members(), {}, progress);
  return run_.world.kernel(latest)->membership(object.id)->members & hosts_of(object);
}

std::string FinalStates::unsettled() const {
  if (!run_.storage.damaged().empty()) return " the repair of a disk";
  for (const InstanceRoute& object : run_.objects()) {
    std::uint64_t latest = 0;
    for (const PrincipalId host : hosts_of(object).members()) {
      if (!run_.votes(host, object.id)) return " node " + run_.name(host) + " does not vote";
      const RecoveryGuard* guard = run_.world.kernel(host)->recovery_guard();
      if (guard != nullptr && guard->suspects_fork(object.id))
        return " node " + run_.name(host) + " suspects a conflict";
      latest = std::max(latest, run_.applied(host, object.id));
    }
    for (const PrincipalId member : members_of(object).members()) {
      const auto* exchange = histories::HistoryExchange::of(*run_.world.kernel(member));
      if (exchange != nullptr && exchange->find(object.id) != nullptr &&
          run_.history(member, object.id) == nullptr) {
        return " node " + run_.name(member) + " has no history id for " + object.name;
      }
      // After a restart, no member may know yet that the end of its log is committed.
      const ReplicaStatus status = run_.status(member, object.id);
      if (status.committed < std::max(latest, status.last))
        return " node " + run_.name(member) + " lags behind in " + object.name;
    }
    if (awaits_leader(run_, object, members_of(object))) return " a leader of " + object.name;
    if (run_.has_diverged && count_states(object) > 1)
      return " the rebuild of a replica of " + object.name;
  }
  return outdated_backups(run_, calm_at_.value_or(Duration{}));
}

std::size_t FinalStates::count_states(const InstanceRoute& object) const {
  std::set<std::uint64_t> digests;
  members_of(object).for_each([&](PrincipalId member) {
    if (const auto digest = digest_at(run_, member, *run_.current->deployment.object(object.id)))
      digests.insert(*digest);
  });
  return digests.size();
}

void FinalStates::check(const InstanceRoute& object) {
  const ObjectEntry& entry = *run_.current->deployment.object(object.id);
  std::size_t replicas = 0;
  for (const PrincipalId member : members_of(object).members()) {
    const Object* replica = run_.hosts.service(member).replica(object.id);
    if (replica == nullptr || run_.applied(member, object.id) == 0) continue;
    if (replicas++ > 0) ++states_compared_;
    const std::vector<bool> present = markers_.find_in(entry, *replica);
    writes_checked_ += present.size();
    for (std::size_t i = 0; i < present.size(); ++i) {
      if (present[i]) continue;
      return run_.violate(
          Violation{"writes_kept", object.name + ": expected the acknowledged key " +
                                       markers_.acknowledged(entry)[i].key + " on " +
                                       run_.name(member) + ", found none"});
    }
  }
  if (const std::size_t states = count_states(object); states > 1)
    run_.violate(Violation{
        "states_equal",
        object.name + ": expected one state on all members, found " + std::to_string(states)});
}

void FinalStates::finish(RunReport& report) {
  run_.add_checks(report, {{.name = "writes_kept",
                            .evaluations = writes_checked_,
                            .unit = "write",
                            .why_not = "no object with `set` and `get` showed its replicas"},
                           {.name = "states_equal",
                            .evaluations = states_compared_,
                            .why_not = "no backend showed the replicas of two members"}});
  if (!digests_.empty())
    run_.add_checks(report, {{.name = "one_state_per_position", .evaluations = digests_.size()}});
  if (backup_settings_of(run_.simulator) != nullptr)
    run_.add_checks(report, {check_restores(run_, markers_, prng_)});
}

}  // namespace parley::operations

// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/final_states.h"

#include <set>

#include "core/api/call.h"
#include "core/kernel/recovery/guard.h"
#include "core/objects/session_object.h"

namespace parley::operations {
namespace {

constexpr Duration key_write_timeout = 500ms;

std::optional<Bytes> set_method(const Object& object, std::uint64_t key) {
  return object.parse_method("set operator" + std::to_string(key) + " 1");
}

std::optional<Bytes> get_method(const Object& object, std::uint64_t key) {
  return object.parse_method("get operator" + std::to_string(key));
}

}  // namespace

const Object& FinalStates::initial_state(InstanceId object) const {
  const Object& outer = *cluster_.tables.initial_state(object);
  const auto* sessions = dynamic_cast<const SessionObject*>(&outer);
  return sessions == nullptr ? outer : sessions->inner();
}

void FinalStates::write(Prng& prng) {
  const std::uint64_t key = ++writes_;
  for (const InstanceRoute& object : cluster_.objects()) {
    const std::optional<Bytes> method = set_method(initial_state(object.id), key);
    if (!method || !get_method(initial_state(object.id), key)) continue;
    const PrincipalId node = object.hosts.members()[prng.below(object.hosts.size())];
    if (!cluster_.world.alive(node)) continue;
    cluster_.hosts.service(node).submit(
        {object.id, port_call, encode_call(Call{.timeout = key_write_timeout, .method = *method})},
        [this, id = object.id, key](const ServiceAnswer& answer) {
          const auto result = answer.value ? decode_result(*answer.value) : std::nullopt;
          if (result && result->kind == CallResultKind::Ok) acknowledged_[id].push_back(key);
        });
  }
}

/// The members according to the host that has applied the most, or with the latest epoch.
PrincipalSet FinalStates::members_of(const InstanceRoute& object) const {
  const auto progress = [&](PrincipalId host) {
    return std::pair{cluster_.applied(host, object.id),
                     cluster_.world.kernel(host)->membership(object.id)->epoch};
  };
  const PrincipalId latest = std::ranges::max(object.hosts.members(), {}, progress);
  return cluster_.world.kernel(latest)->membership(object.id)->members;
}

std::string FinalStates::unsettled() const {
  for (const InstanceRoute& object : cluster_.objects()) {
    std::uint64_t latest = 0;
    for (const PrincipalId host : object.hosts.members()) {
      if (!cluster_.votes(host, object.id))
        return " node " + cluster_.name(host) + " does not vote";
      const RecoveryGuard* guard = cluster_.world.kernel(host)->recovery_guard();
      if (guard != nullptr && guard->suspects_fork(object.id))
        return " node " + cluster_.name(host) + " suspects a conflict";
      latest = std::max(latest, cluster_.applied(host, object.id));
    }
    for (const PrincipalId member : members_of(object).members()) {
      const auto* exchange = histories::HistoryExchange::of(*cluster_.world.kernel(member));
      if (exchange != nullptr && exchange->find(object.id) != nullptr &&
          cluster_.history(member, object.id) == nullptr) {
        return " node " + cluster_.name(member) + " has no history id for " + object.name;
      }
      // After a restart, no member may know yet that the end of its log is committed.
      const ReplicaStatus status = cluster_.status(member, object.id);
      if (status.committed < std::max(latest, status.last))
        return " node " + cluster_.name(member) + " lags behind in " + object.name;
    }
  }
  return {};
}

void FinalStates::check_writes(const InstanceRoute& object, PrincipalId member,
                               const Object& replica) {
  const std::unique_ptr<Object> expected = initial_state(object.id).clone();
  const std::unique_ptr<Object> found = replica.clone();
  for (const std::uint64_t key : acknowledged_[object.id]) {
    expected->apply(*set_method(*expected, key));
    const Bytes get = *get_method(*expected, key);
    ++writes_checked_;
    if (found->describe(found->apply(get)) == expected->describe(expected->apply(get))) continue;
    return cluster_.violate(
        {"writes_kept", object.name + ": expected the acknowledged key operator" +
                            std::to_string(key) + " on " + cluster_.name(member) + ", found none"});
  }
}

void FinalStates::check() {
  for (const InstanceRoute& object : cluster_.objects()) {
    std::set<Bytes> states;
    members_of(object).for_each([&](PrincipalId member) {
      const Object* replica = cluster_.hosts.service(member).replica(object.id);
      if (replica == nullptr || cluster_.applied(member, object.id) == 0) return;
      check_writes(object, member, *replica);
      Bytes state;
      replica->snapshot(state);
      if (!states.empty()) ++states_compared_;
      states.insert(std::move(state));
    });
    if (states.size() > 1) {
      cluster_.violate({"states_equal", object.name +
                                            ": expected one state on all members, found " +
                                            std::to_string(states.size())});
    }
    std::set<std::uint64_t> ids;
    object.hosts.for_each([&](PrincipalId host) {
      const histories::HistoryState* history = cluster_.history(host, object.id);
      if (history == nullptr) return;
      ids.insert(history->id);
      ++ids_compared_;
    });
    if (ids.size() > 1) {
      cluster_.violate({"one_history", object.name + ": expected one history id, found " +
                                           std::to_string(ids.size())});
    }
  }
}

std::vector<CheckTally> FinalStates::tallies() const {
  return {{.name = "writes_kept",
           .evaluations = writes_checked_,
           .unit = "write",
           .why_not = "no object with `set` and `get` showed its replicas"},
          {.name = "states_equal",
           .evaluations = states_compared_,
           .why_not = "no backend showed the replicas of two members"},
          {.name = "one_history",
           .evaluations = ids_compared_,
           .unit = "id",
           .why_not = "no node had a history id"}};
}

}  // namespace parley::operations

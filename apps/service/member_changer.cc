// SPDX-License-Identifier: Apache-2.0
#include "apps/service/member_changer.h"

#include <algorithm>
#include <utility>

#include "core/api/call.h"
#include "core/api/reconfigure.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

using MembersKind = MembersAnswer::Kind;

constexpr Duration removal_poll_interval = 25ms;
constexpr Duration members_time_max = 10s;
/// Less, so that the answer says what became of it.
constexpr Duration master_time_max = 8s;

/// The wire over which the instance's backend asks about its members; null: it
/// decides them itself.
const Wire* master_of(const InstanceRoute& instance) {
  return wire_from(port_configuration, instance.wires);
}

/// Whether the backend's log changes its members.
bool changes_its_members(const Tables& tables, const InstanceRoute& instance) {
  const ObjectEntry* const object = tables.deployment.object(instance.id);
  return object != nullptr &&
         (tables.backend_guarantees(*object) & PARLEY_GUARANTEE_RECONFIGURES) != 0;
}

Membership latest_members(const InstanceRoute& instance, const ConfigurationAnswer& answer) {
  return answer.epochs.empty() ? *instance.membership : answer.epochs.back();
}

/// Whether the node is a member of every epoch from the last completed one on.
bool was_always_member(const InstanceRoute& instance, const ConfigurationAnswer& answer,
                       PrincipalId node) {
  const auto has_node = [&](const Membership& each) { return each.members.contains(node); };
  return std::ranges::all_of(answer.epochs, has_node) &&
         (answer.completed != instance.membership->epoch || has_node(*instance.membership));
}

Error no_change(const std::string& why) {
  return {ErrorCode::Configuration, why + "; nothing was changed"};
}

/// The members after the change, as the next epoch, or as they are if nothing changes. A new member
/// comes last, because it has no data yet.
Result<Membership> members_after(const Deployment& deployment, const InstanceRoute& instance,
                                 const Membership& now, const MemberChange& change) {
  const std::string& name = deployment.principals[change.who.value].name;
  if (now.members.contains(change.who) == change.adds) return now;
  if (!instance.hosts.contains(change.who)) {
    return no_change(
        name + " does not host object " + instance.name +
        ": add it to `standby` in the deployment file and run `parley reload` on every node");
  }
  if (!change.adds && now.members.size() == 1) return no_change(name + " is the last member");
  Membership next = now;
  next.epoch = Epoch{now.epoch.value + 1};
  if (change.adds) {
    next.members.insert(change.who);
    next.learners.erase(change.who);
    next.order.push_back(change.who);
  } else {
    next.members.erase(change.who);
    std::erase(next.order, change.who);
  }
  return next;
}

/// A member that stands in for a failed one first takes its place in the roster, so that the
/// removal of the failed node leaves the size as it is.
Roster roster_after(const Roster& before, const PrincipalSet& members, const MemberChange& change) {
  Roster after{members - before.removed, before.removed};
  before.wanted.for_each([&](PrincipalId node) {
    if (after.wanted.size() < before.wanted.size()) after.wanted.insert(node);
  });
  (change.adds ? after.wanted : after.removed).insert(change.who);
  (change.adds ? after.removed : after.wanted).erase(change.who);
  return after;
}

/// A backend without the key `members_min` keeps no floor.
std::size_t members_min_of(const Tables& tables, const InstanceRoute& instance) {
  if (tables.deployment.object(instance.id) == nullptr) return 1;
  const auto& keys = tables.deployment.object(instance.id)->backend.config.values();
  const auto key = keys.find("members_min");
  const auto* least = key == keys.end() ? nullptr : std::get_if<std::int64_t>(&key->second);
  return least == nullptr ? 1 : static_cast<std::size_t>(*least);
}

/// The floor follows the wanted size down, so that size needs a bound of its own.
std::optional<Error> refuse_shrinking(const std::string& name, std::size_t wanted,
                                      std::size_t members_min) {
  if (wanted == 0) return no_change(name + " is the last wanted member");
  if (wanted >= (members_min == 0 ? 2 : members_min)) return std::nullopt;
  const std::string size = std::to_string(wanted);
  return no_change("without " + name + ", a write would be on only " + size +
                   " of the nodes' disks: add a member first, or set `members_min = " + size + '`');
}

MembersAnswer master_is_silent() {
  return {MembersKind::Unavailable, "the configuration master did not reply; nothing was changed"};
}

MembersAnswer change_timed_out() {
  return {MembersKind::Unknown, "the request timed out; the outcome is unknown"};
}

bool is_ok_outcome(const std::optional<SharedBytes>& value) {
  const auto outcome = value ? decode_outcome(*value) : std::nullopt;
  return outcome && outcome->kind == OutcomeKind::Ok;
}

MembersAnswer lost_to_other_change() {
  return {MembersKind::Busy, "a concurrent membership change was committed first"};
}

}  // namespace

Result<MemberChange> read_member_change(const Deployment& deployment, std::string_view words) {
  const std::size_t gap = words.find(' ');
  const std::string_view verb = words.substr(0, gap);
  const std::string_view name = gap == std::string_view::npos ? "" : words.substr(gap + 1);
  const auto& principals = deployment.principals;
  const auto found = std::find_if(principals.begin(), principals.end(),
                                  [&](const PrincipalEntry& each) { return each.name == name; });
  const bool known_verb = verb == "add" || verb == "remove";
  if (!known_verb || found == principals.end()) {
    return no_change("expected add or remove and the name of a principal, found '" +
                     std::string{words.substr(0, 100)} + "'" +
                     (known_verb ? " (a new principal needs `parley reload` on every node)" : ""));
  }
  return MemberChange{verb == "add",
                      PrincipalId{static_cast<std::uint32_t>(found - principals.begin())}};
}

std::string member_name(const Tables& tables, PrincipalId member) {
  const auto& principals = tables.deployment.principals;
  return member.value < principals.size() ? principals[member.value].name
                                          : std::to_string(member.value);
}

bool has_changing_members(const Tables& tables, const InstanceRoute& instance) {
  return master_of(instance) != nullptr || changes_its_members(tables, instance);
}

MemberChanger::MemberChanger(ServiceDriver& driver, const Tables& tables, Progress progress,
                             Permit permit)
    : driver_(driver),
      tables_(tables),
      progress_(std::move(progress)),
      permit_(std::move(permit)),
      timer_(driver.make_timer([this] { check_removals(); })) {}

void MemberChanger::read(const InstanceRoute& instance, const Done& done) {
  if (master_of(instance) != nullptr) {
    return ask_master(instance, {.instance = instance.id}, [&instance, done](const auto& answer) {
      if (!answer)
        return done({MembersKind::Unavailable, "the configuration master did not reply"});
      done({.members = latest_members(instance, *answer)});
    });
  }
  const auto read_own = [this, &instance, done] {
    done({.members = *driver_.membership(instance.id)});
  };
  if (!changes_its_members(tables_, instance)) return read_own();
  at_leader(instance, done, read_own);
}

void MemberChanger::change(const InstanceRoute& instance, const MemberChange& change,
                           const Done& done) {
  if (!has_changing_members(tables_, instance)) {
    return done({MembersKind::Unsupported, "the backend of object " + instance.name +
                                               " does not support membership changes"});
  }
  if (master_of(instance) == nullptr) {
    return at_leader(instance, done,
                     [this, &instance, change, done] { change_in_log(instance, change, done); });
  }
  ask_master(instance, {.instance = instance.id},
             [this, &instance, change, done](const auto& answer) {
               if (!answer) return done(master_is_silent());
               ask_master(instance, {.instance = Roster::instance_of(instance.id)},
                          [this, &instance, change, done, latest = *answer](const auto& rosters) {
                            if (!rosters) return done(master_is_silent());
                            change_at_master(instance, change, latest, *rosters, done);
                          });
             });
}

/// Runs `then` if this node leads. The pull does not move the leadership, because a new leader may
/// not change the members yet.
void MemberChanger::at_leader(const InstanceRoute& instance, const Done& done, Task then) {
  driver_.request(instance.id, port_pull, encode_call(PullCall{.moves_owner = false}),
                  members_time_max,
                  [done, next = std::move(then)](const std::optional<SharedBytes>& pulled) {
                    if (is_ok_outcome(pulled)) return next();
                    done({.kind = MembersKind::BackendRefused, .outcome = pulled});
                  });
}

/// A change without effect is logged too, because only a commit shows that the members are current.
void MemberChanger::change_in_log(const InstanceRoute& instance, const MemberChange& change,
                                  const Done& done) {
  const SharedMembership now = driver_.membership(instance.id);
  Result<Membership> after = members_after(tables_.deployment, instance, *now, change);
  if (!after) return done({MembersKind::Invalid, after.error().message});
  after->epoch = Epoch{now->epoch.value + 1};
  const Task submit = [this, &instance, now, next = *after, done] {
    if (driver_.membership(instance.id)->members != now->members)
      return done(lost_to_other_change());
    driver_.request(instance.id, port_reconfigure, encode_reconfiguration(next), members_time_max,
                    [next, done](const std::optional<SharedBytes>& outcome) {
                      if (is_ok_outcome(outcome)) return done({.members = next});
                      done({.kind = MembersKind::BackendRefused, .outcome = outcome});
                    });
  };
  when_permitted(instance.id, now->members, done,
                 [this, id = instance.id, now, change, done, submit] {
                   when_quorum_remains(id, *now, change, done, submit);
                 });
}

void MemberChanger::when_permitted(InstanceId instance, const PrincipalSet& members,
                                   const Done& done, Task proceed) {
  if (!permit_) return proceed();
  permit_(instance, members, [done, next = std::move(proceed)](bool is_permitted) {
    if (is_permitted) return next();
    done({MembersKind::Unavailable,
          "too few of its members respond, or they are deciding on a `parley apply`; nothing was "
          "changed"});
  });
}

void MemberChanger::change_at_master(const InstanceRoute& instance, const MemberChange& change,
                                     const ConfigurationAnswer& latest,
                                     const ConfigurationAnswer& rosters, const Done& done) {
  const Membership now = latest_members(instance, latest);
  Result<Membership> after = members_after(tables_.deployment, instance, now, change);
  if (!after) return done({MembersKind::Invalid, after.error().message});
  const Roster before = Roster::from(rosters, instance.membership->members);
  const Epoch version = rosters.epochs.empty() ? rosters.completed : rosters.epochs.back().epoch;
  const bool is_recorded = (change.adds ? before.wanted : before.removed).contains(change.who);
  if (after->epoch == now.epoch && is_recorded && rosters.completed == version)
    return done({.members = now});
  const Roster roster = roster_after(before, now.members, change);
  const std::string name = member_name(tables_, change.who);
  const std::size_t members_min = members_min_of(tables_, instance);
  if (const auto refusal = refuse_shrinking(name, roster.wanted.size(), members_min);
      refusal && roster.wanted.size() < before.wanted.size()) {
    return done({MembersKind::Invalid, refusal->message});
  }
  const bool shrinks = after->members.size() < now.members.size();
  // Until the epoch is completed, not every member has what earlier ones committed. A failed member
  // may be what keeps it from completing, so it can leave if the leader has the state, and a
  // removed node can return to replace it.
  const auto responds = [&](PrincipalId node) {
    return progress_(instance.id, node, driver_.now() - removal_wait_max).has_value();
  };
  const PrincipalId leader = now.order.front();
  const auto may_unblock = [&] {
    if (change.adds) return before.removed.contains(change.who);
    return !responds(change.who) && responds(leader) && was_always_member(instance, latest, leader);
  };
  if (after->epoch != now.epoch && latest.completed != now.epoch && !may_unblock()) {
    return done({MembersKind::Busy, "the previous membership change is still in progress"});
  }
  if (const std::size_t floor = members_floor(roster.wanted.size(), members_min);
      shrinks && after->members.size() < floor) {
    return done({MembersKind::Unavailable,
                 "too few of its members respond: writes need " + std::to_string(floor) +
                     " members without " + name +
                     ", so start or remove the failed ones first; nothing was changed"});
  }
  after->epoch = Epoch{now.epoch.value + 1};
  when_quorum_remains(instance.id, now, change, done,
                      [this, &instance, roster, version, next = *after, done] {
                        store_roster(instance, roster, version, next, done);
                      });
}

/// The roster comes first, because the backend reads it when it enters the epoch `next`. It is
/// marked as completed last, so that a repeated command finishes an interrupted one.
void MemberChanger::store_roster(const InstanceRoute& instance, const Roster& roster, Epoch after,
                                 const Membership& next, const Done& done) {
  const InstanceId id = Roster::instance_of(instance.id);
  const Done complete = [this, &instance, id, after, done](const MembersAnswer& answer) {
    if (answer.kind != MembersKind::Done) return done(answer);
    ask_master(instance, {ConfigurationCallKind::Complete, id, Epoch{after.value + 1}},
               [answer, done](const auto&) { done(answer); });
  };
  const ConfigurationCall call{ConfigurationCallKind::Propose, id, after, roster.wanted.members(),
                               roster.removed.members()};
  ask_master(instance, call, [this, &instance, roster, next, complete](const auto& answer) {
    if (!answer) return complete(change_timed_out());
    const Roster stored = Roster::from(*answer, {});
    if (stored.wanted != roster.wanted || stored.removed != roster.removed)
      return complete(lost_to_other_change());
    propose(instance, next, complete);
  });
}

void MemberChanger::propose(const InstanceRoute& instance, const Membership& next,
                            const Done& done) {
  const ConfigurationCall call{.kind = ConfigurationCallKind::Propose,
                               .instance = instance.id,
                               .epoch = Epoch{next.epoch.value - 1},
                               .order = next.order,
                               .learners = next.learners.members()};
  ask_master(instance, call, [&instance, next, done](const auto& answer) {
    if (!answer) return done(change_timed_out());
    const Membership decided = latest_members(instance, *answer);
    if (decided.epoch != next.epoch || decided.order != next.order) {
      return done({MembersKind::Busy,
                   "the wanted members were changed, but a concurrent membership change was "
                   "committed first; repeat the command to finish"});
    }
    done({.members = decided});
  });
}

void MemberChanger::ask_master(const InstanceRoute& instance, const ConfigurationCall& call,
                               Decided decided) {
  const Wire& master = *master_of(instance);
  const Call wrapped{.mode = CallMode::AtLeastOnce,
                     .timeout = master_time_max,
                     .method = encode_configuration(call)};
  driver_.request(master.to, master.port, encode_call(wrapped), members_time_max,
                  [decided = std::move(decided)](const std::optional<SharedBytes>& value) {
                    const auto result = value ? decode_result(*value) : std::nullopt;
                    const bool ok = result && result->kind == CallResultKind::Ok;
                    decided(ok ? decode_configuration_answer(result->value) : std::nullopt);
                  });
}

void MemberChanger::when_quorum_remains(InstanceId instance, const Membership& now,
                                        const MemberChange& change, const Done& done,
                                        Task proceed) {
  if (change.adds || !now.members.contains(change.who)) return proceed();
  const Duration since = driver_.now();
  std::uint64_t committed = 0;
  now.members.for_each([&](PrincipalId member) {
    committed =
        std::max(committed, progress_(instance, member, since - removal_wait_max).value_or(0));
  });
  removals_.push_back({instance, change.who, now.members - PrincipalSet{change.who}, since,
                       committed, done, std::move(proceed)});
  check_removals();
}

void MemberChanger::check_removals() {
  for (Removal& removal : std::exchange(removals_, {})) {
    if (!settle(removal)) removals_.push_back(std::move(removal));
  }
  if (!removals_.empty()) timer_->start_after(removal_poll_interval);
}

/// Submits or refuses the removal. Returns false if it has to wait longer.
bool MemberChanger::settle(const Removal& removal) const {
  const auto is_ready = [&](PrincipalId node) {
    return progress_(removal.instance, node, removal.since) >= removal.committed;
  };
  std::size_t ready = 0;
  std::string missing;
  for (const PrincipalId member : removal.remaining.members()) {
    if (is_ready(member)) {
      ++ready;
    } else {
      missing += (missing.empty() ? "" : ", ") + member_name(tables_, member);
    }
  }
  const bool keeps_quorum = ready >= majority(removal.remaining.size());
  if (!keeps_quorum && driver_.now() - removal.since < removal_wait_max) return false;
  // The removal of a failed member costs nothing, and may be what lets a chain continue.
  if (keeps_quorum || (ready > 0 && !is_ready(removal.leaving))) {
    removal.proceed();
  } else {
    removal.done({MembersKind::Unavailable,
                  "too few of its members respond and have caught up to form a quorum without " +
                      member_name(tables_, removal.leaving) + " (not ready: " + missing +
                      "); nothing was changed"});
  }
  return true;
}

}  // namespace parley

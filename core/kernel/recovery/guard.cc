// SPDX-License-Identifier: Apache-2.0
//
// How a start of this node is confirmed by its peers, or found to have lost data.
#include "core/kernel/recovery/guard.h"

#include <algorithm>

#include "core/api/configuration.h"
#include "core/base/overloaded.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/policy.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

constexpr TimerId timer_guard_grace{1};
constexpr TimerId timer_guard_retry{2};
constexpr TimerId timer_guard_report{3};
constexpr TimerId timer_guard_torn{5};
constexpr Duration guard_retry_min = 25ms;
constexpr Duration guard_retry_max = 800ms;
constexpr std::uint64_t start_tokens = std::uint64_t{1} << 62;
/// A member of an object with more hosts than this asks only the other members at its start.
constexpr std::size_t asked_hosts_max = 16;
/// A request to a backend is the number of its instance, with this bit for port_suspect_fork.
constexpr std::uint64_t fork_request_bit = std::uint64_t{1} << 16;
/// With this bit, a reply means nothing.
constexpr std::uint64_t silent_request_bit = std::uint64_t{1} << 17;

}  // namespace

RecoveryGuard::RecoveryGuard(const Tables& tables, PrincipalId self,
                             const std::vector<const InstanceRoute*>& objects, DataLoss found,
                             std::unique_ptr<HistoryCheck> histories, bool dismisses_torn_appends)
    : tables_(&tables),
      self_(self),
      found_(found),
      histories_(std::move(histories)),
      dismisses_torn_appends_(dismisses_torn_appends &&
                              !(histories_ && histories_->has_earlier_rules())) {
  if (histories_ && dismisses_torn_appends_) histories_->found_patiently();
  for (const InstanceRoute* route : objects) add_object(*route);
}

void RecoveryGuard::add_object(const InstanceRoute& route) {
  const auto is_later = [&](const Guarded& each) { return each.route->id > route.id; };
  Guarded& added = *objects_.insert(
      std::ranges::find_if(objects_, is_later),
      Guarded{&route, recovery::on_data_loss(*tables_, route, self_), route.membership});
  added.has_history = !histories_;
  if (const Wire* wire = wire_from(port_configuration, route.wires)) added.master = wire->to;
}

void RecoveryGuard::step(const Input& input, Effects& effects) {
  const auto deliver = [&](const Deliver& statement) {
    if (is_untrusted(statement.issuer)) return;
    if (statement.type == recovery::Announcement::type) {
      const auto message = decode<recovery::Announcement>(statement.record);
      if (message) return on_announcement(statement.issuer, *message, effects);
    } else if (statement.type == recovery::Verdict::type) {
      auto message = decode<recovery::Verdict>(statement.record);
      if (message) return on_verdict(statement.issuer, *std::move(message), effects);
    } else if (statement.type == HistoryCheck::type_report && histories_) {
      if (!histories_->on_report(statement.issuer, statement.record, effects)) return;
      // The peer ignores announcements until it has this node's report.
      advance_histories(effects);
      if (!own_.refused) announce(PrincipalSet{statement.issuer}, effects);
      return;
    }
    effects.push_back(Note{&kernel_notes::frame_malformed, {statement.issuer.value}});
  };
  std::visit(overloaded{
                 [&](const Start& start) {
                   background_writes_ = start.background_writes;
                   read_log(start.recovered);
                   effects.push_back(Draw{start_tokens});
                 },
                 [&](const Drawn& drawn) { begin_start(drawn.value + 1, effects); },
                 [&](const Deliver& statement) {
                   if (statement.issuer != self_ && !own_.refused) deliver(statement);
                 },
                 [&](const Submit& submit) { on_submit(submit, effects); },
                 [&](const Answered& answered) { on_backend_reply(answered.request, effects); },
                 [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
                 [](const MembershipChanged&) {},
             },
             input);
  if (histories_ && !std::holds_alternative<Start>(input)) advance_histories(effects);
  if (std::exchange(report_wanted_, false)) {
    effects.push_back(SetTimer{timer_guard_report, report_interval, report_interval});
  }
  // A report writes only the record counts of peers, on which only witnessed votes depend.
  const auto* fired = std::get_if<TimerFired>(&input);
  const bool only_counts =
      fired != nullptr && fired->timer == timer_guard_report && !own_changed_ &&
      std::ranges::none_of(
          objects_, [&](const Guarded& each) { return needs_witnesses(each) && !each.is_waived; });
  write_changes(only_counts && background_writes_ ? WriteMode::Background : WriteMode::Blocking,
                effects);
}

void RecoveryGuard::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_wake) return on_wake(effects);
  if (submit.port == port_flush) report(effects);
  if (submit.port == port_forget_loss && histories_) histories_->forget_loss();
  if (submit.port == port_permit_founding && histories_) histories_->permit_founding();
  if (submit.port == port_await_callers && histories_)
    histories_->await_callers(std::chrono::milliseconds{Reader{submit.value}.varint()});
  effects.push_back(Reply{submit.request, {}});
}

void RecoveryGuard::begin_start(std::uint64_t token, Effects& effects) {
  own_.lineage.add_start(token);
  own_changed_ = true;
  if (histories_) histories_->start(token, history_state_, object_views());
  // The objects have started already. What they appended then must not make up for lost records.
  for (const Guarded& each : objects_) {
    at_start_[each.route->id] += appended(each) - each.last;
  }
  // Traces from before version 8 were recorded with those records counted.
  if (!background_writes_ && (!histories_ || histories_->has_earlier_rules()))
    at_start_ = record_counts();
  freeze_counts();
  if (found_ != DataLoss::None) lose_data(found_ == DataLoss::LastAppend);
  if (own_.refused && (tables_->deployment.isolates_loss ||
                       (histories_ && !histories_->has_earlier_rules() &&
                        recovery::first_unrecoverable(*tables_, self_) == nullptr)))
    lose_data(false);
  if (own_.refused) {
    loss_ = Loss{};
    return effects.push_back(Note{&kernel_notes::refused});
  }
  instruct_backends(effects);
  asked_ = first_peers();
  effects.push_back(SetTimer{timer_guard_grace, grace, grace});
  retry_after_ = guard_retry_min;
  ask_again(effects);
  confirm_objects(effects);
}

/// A start may append records without any peer. They must not make up for lost ones either when a
/// later start meets a peer that remembers the longer log.
void RecoveryGuard::freeze_counts() {
  const recovery::RecordCounts earlier = std::exchange(frozen_, {});
  if (!histories_ || histories_->has_earlier_rules()) return;
  for (const Guarded& each : objects_) {
    std::uint64_t& count = at_start_[each.route->id];
    if (earlier.contains(each.route->id)) count = std::min(count, earlier.at(each.route->id));
    frozen_[each.route->id] = count;
  }
}

/// A member also asks the hosts that it takes for no members: its view may be what it has lost.
PrincipalSet RecoveryGuard::first_peers() const {
  PrincipalSet peers;
  for (const Guarded& each : objects_) {
    const PrincipalSet& members = each.members->members;
    const bool is_outdated =
        !each.route->hosts.includes(members) && tables_->deployment.revision > 0;
    const bool asks_all =
        (members.contains(self_) || is_outdated) && each.route->hosts.size() <= asked_hosts_max;
    peers |= asks_all ? each.route->hosts : members & each.route->hosts;
  }
  peers.erase(self_);
  return peers;
}

bool RecoveryGuard::has_unrepaired_loss() const {
  return std::ranges::any_of(objects_, [&](const Guarded& each) {
    const auto lost = own_.recoveries.find(each.route->id);
    return lost != own_.recoveries.end() && !lost->second.last_append_only;
  });
}

std::vector<HistoryCheck::ObjectView> RecoveryGuard::object_views() const {
  // The lost disk may also have held an object that the node has started since, such as a
  // successor. Traces of 0.3.0 lack this rule.
  const bool may_have_lost_any = !tables_->deployment.founded.empty() && has_unrepaired_loss();
  std::vector<HistoryCheck::ObjectView> views;
  for (const Guarded& each : objects_) {
    const auto found = at_start_.find(each.route->id);
    const auto lost = own_.recoveries.find(each.route->id);
    views.push_back(
        {each.route, each.members, found != at_start_.end() && found->second > 0, each.last > 0,
         may_have_lost_any || (lost != own_.recoveries.end() && !lost->second.last_append_only)});
  }
  return views;
}

void RecoveryGuard::advance_histories(Effects& effects) {
  if (own_.refused) return;
  for (const auto& [id, witness] :
       histories_->advance(object_views(), confirming_, settled_, effects)) {
    // An object that has started since the loss was found was not covered by it.
    if (loss_ && !own_.refused && object(id).policy == OnDataLoss::Refuse) lose_data(false);
    const bool recovers = object(id).policy == OnDataLoss::Recover;
    if (loss_ && (!recovers || own_.recoveries.contains(id))) continue;
    // After an upgrade, peers count every initial member, also one that had written nothing. That
    // is reason to recover this object, and for the others to wait until all members confirm.
    if (recovers && (loss_ || recovery::first_unrecoverable(*tables_, self_, true) != nullptr)) {
      own_.recoveries[id] = {own_.lineage.current().token + ++episodes_, false};
      own_changed_ = own_.torn = true;
      dismisses_torn_appends_ = false;  // No sync mark speaks for an empty directory.
      instruct_backends(effects);
      continue;
    }
    on_objection(witness,
                 {.finding = static_cast<std::uint64_t>(recovery::Finding::OtherStore),
                  .remembered_start = own_.lineage.current().number},
                 effects);
  }
  const SharedBytes before = std::exchange(history_state_, histories_->durable_state());
  own_changed_ = own_changed_ || before != history_state_;
  for (Guarded& each : objects_) {
    each.has_history = !own_.refused && histories_->serves(each.route->id);
    const PrincipalSet& closed = histories_->closed_peers(each.route->id);
    opened_ |= (std::exchange(each.closed, closed) - closed) & confirming_;
  }
  confirm_objects(effects);
}

void RecoveryGuard::name_recovery_peers(Effects& effects) const {
  if (!histories_) return;  // Traces of 0.2.0 lack this request.
  for (const Guarded& each : objects_) {
    const InstanceId instance = each.route->id;
    if (!own_.recoveries.contains(instance)) continue;
    PrincipalSet members;
    for (const auto& [peer, views] : their_members_) {
      if (views.contains(instance)) members |= views.at(instance);
    }
    effects.push_back(Local{port_recovery_peers, RequestId{silent_request_bit | instance.value},
                            written([&](Writer& out) {
                              out.principals(members & each.route->hosts);
                              out.principals(each.route->hosts);
                            })});
  }
}

void RecoveryGuard::lose_data(bool last_append_only) {
  own_changed_ = true;
  for (const Guarded& each : objects_) {
    // No peer accepts a vote before the node has durably joined the history.
    const bool has_no_vote =
        last_append_only && needs_witnesses(each) && !histories_->serves(each.route->id);
    if (each.policy == OnDataLoss::Refuse && !has_no_vote) own_.torn = true;
    if (each.policy != OnDataLoss::Recover) continue;
    const auto earlier = own_.recoveries.find(each.route->id);
    const bool was_worse = earlier != own_.recoveries.end() && !earlier->second.last_append_only;
    own_.recoveries[each.route->id] = {own_.lineage.current().token + ++episodes_,
                                       last_append_only && !was_worse};
  }
  if (last_append_only) return;
  loss_ = Loss{};
  own_.refused = recovery::first_unrecoverable(*tables_, self_) != nullptr;
  if (own_.refused || !tables_->deployment.isolates_loss) return;
  if (histories_) return histories_->on_loss(std::nullopt);
  own_.refused = std::ranges::contains(objects_, OnDataLoss::Refuse, &Guarded::policy);
}

void RecoveryGuard::instruct_backends(Effects& effects) const {
  for (const auto& [instance, request] : own_.recoveries) {
    if (find(instance) == nullptr) continue;
    effects.push_back(Local{port_recovery, RequestId{instance.value}, parley::encode(request)});
  }
  name_recovery_peers(effects);
  for (const auto& [instance, suspected] : own_.forks) {
    if (find(instance) == nullptr) continue;
    effects.push_back(Local{port_suspect_fork, RequestId{fork_request_bit | instance.value}, {}});
  }
}

void RecoveryGuard::on_backend_reply(RequestId request, Effects& effects) {
  const InstanceId instance{static_cast<std::uint16_t>(request.value)};
  if ((request.value & silent_request_bit) != 0) return;
  own_changed_ = true;
  if ((request.value & fork_request_bit) != 0) {
    own_.forks.erase(instance);
  } else if (own_.recoveries.erase(instance) > 0) {
    effects.push_back(Note{&kernel_notes::recovered, {instance.value}});
  }
}

void RecoveryGuard::announce(const PrincipalSet& peers, Effects& effects) const {
  recovery::Announcement message{own_.lineage, at_start_, record_counts()};
  // Release 0.2.0 ignores this entry. It is 1 as long as the node has no history at all.
  if (histories_)
    message.now[guard_instance] =
        std::ranges::none_of(objects_, &Guarded::has_history) && own_.lineage.confirmed.number == 0
            ? 1
            : 0;
  const bool all_confirmed = std::all_of(objects_.begin(), objects_.end(),
                                         [](const Guarded& each) { return each.confirmed; });
  peers.for_each([&](PrincipalId peer) {
    message.wants_answer = !all_confirmed || !confirming_.contains(peer);
    effects.push_back(Send{peer, recovery::Announcement::type, parley::encode(message)});
  });
}

void RecoveryGuard::ask_again(Effects& effects) {
  // Peers that have answered may know of other members by now.
  const bool stuck = settled_ && std::any_of(objects_.begin(), objects_.end(),
                                             [](const Guarded& each) { return !each.confirmed; });
  for (const auto& [peer, views] : their_members_) {
    for (const auto& [instance, members] : views) {
      const Guarded* guarded = find(instance);
      if (stuck && guarded != nullptr) asked_ |= members & guarded->route->hosts;
    }
  }
  asked_.erase(self_);
  const PrincipalSet peers = stuck ? asked_ : asked_ - confirming_;
  if (peers.empty() || own_.refused) {
    retry_after_ = {};
    return;
  }
  announce(peers, effects);
  effects.push_back(SetTimer{timer_guard_retry, retry_after_, retry_after_});
  retry_after_ = std::min(2 * retry_after_, guard_retry_max);
}

void RecoveryGuard::on_timer(TimerId timer, Effects& effects) {
  if (timer == HistoryCheck::timer) return histories_->on_timer();
  if (timer == timer_guard_retry) return ask_again(effects);
  if (timer == timer_guard_torn) return dismiss_torn_append(effects);
  if (timer == timer_guard_report) {
    report_timer_runs_ = false;
    return report(effects);
  }
  settled_ = true;
  const SharedBytes token = written([&](Writer& out) { out.varint(own_.lineage.current().token); });
  for (const Guarded& each : objects_) {
    if (each.policy != OnDataLoss::Recover || own_.refused) continue;
    effects.push_back(
        Local{port_partly_confirmed, RequestId{silent_request_bit | each.route->id.value}, token});
  }
  confirm_objects(effects);
}

bool RecoveryGuard::on_peer_wanted(PrincipalId peer) {
  // A peer that was asked is asked again by the timer.
  if (own_.refused || asked_.contains(peer) || wanted_.contains(peer)) return false;
  if (tables_->deployment.removed().contains(peer)) return false;
  wanted_.insert(peer);
  return true;
}

void RecoveryGuard::on_wake(Effects& effects) {
  confirm_objects(effects);  // The members may have changed.
  if (std::exchange(resumes_recovery_, false)) instruct_backends(effects);
  if (wanted_.empty()) return;
  asked_ |= std::exchange(wanted_, {});
  retry_after_ = guard_retry_min;
  ask_again(effects);
}

void RecoveryGuard::on_verdict(PrincipalId peer, recovery::Verdict verdict, Effects& effects) {
  if (verdict.token != own_.lineage.current().token) return;
  if (static_cast<recovery::Finding>(verdict.finding) != recovery::Finding::Current) {
    // A node of another cluster takes an empty node for one of its own members. This node may have
    // joined its own cluster since. A true objection is repeated when the timer asks again.
    const bool was_empty =
        !verdict.members.empty() && std::ranges::any_of(objects_, &Guarded::has_history);
    if (histories_ && !histories_->has_earlier_rules() && !loss_ &&
        (was_empty || histories_->may_be_foreign(peer))) {
      if (on_peer_wanted(peer)) on_wake(effects);
      return;
    }
    return on_objection(peer, verdict, effects);
  }
  if (!confirming_.contains(peer) && settled_) opened_.insert(peer);
  confirming_.insert(peer);
  torn_peers_.erase(peer);
  if (verdict.remembered_start != 0) torn_peers_.insert(peer);
  their_members_[peer] = std::move(verdict.members);
  name_recovery_peers(effects);
  confirm_objects(effects);
}

void RecoveryGuard::on_objection(PrincipalId peer, const recovery::Verdict& verdict,
                                 Effects& effects) {
  if (verdict.remembered_start < own_.lineage.superseded_below) return;  // Answered already.
  // One recovery makes up for all earlier starts.
  const bool is_new = !loss_.has_value();
  if (is_new) {
    effects.push_back(Note{&kernel_notes::data_lost, {peer.value, verdict.finding}});
    lose_data(false);
    loss_ = Loss{peer, static_cast<recovery::Finding>(verdict.finding)};
  }
  // Peers keep objecting to a node that refuses, whatever becomes of its directory.
  if (own_.refused) return effects.push_back(Note{&kernel_notes::refused});
  if (is_new) instruct_backends(effects);
  if (!verdict.members.empty()) {
    their_members_[peer] = verdict.members;
    asked_.insert(peer);
    if (lacks_sources()) return;
  }
  own_.lineage.supersede(verdict.remembered_start);
  own_changed_ = true;
  announce(confirming_, effects);
  wanted_.insert(peer);
  on_wake(effects);
}

/// Whether this node is empty, and too few members have answered with data for it to recover. It
/// then leaves the peers' memory of its previous directory in force, because that may yet return,
/// for example when several volumes were not mounted.
bool RecoveryGuard::lacks_sources() const {
  if (own_.lineage.confirmed.number > 0 || std::ranges::any_of(objects_, &Guarded::has_history))
    return false;
  PrincipalSet sources;
  for (const auto& [peer, views] : their_members_) {
    const recovery::PeerMemory* const memory = memory_of(peer);
    if (memory == nullptr || !memory->records.contains(guard_instance)) sources.insert(peer);
  }
  bool lacks = false;
  for (const Guarded& each : objects_) {
    // A master may rebuild its object from one member. A local master is checked instead.
    if (each.master && find(*each.master) == nullptr) return false;
    if (each.master || each.policy == OnDataLoss::Rejoin) continue;
    for (const auto& [peer, views] : their_members_) {
      const auto view = views.find(each.route->id);
      if (view == views.end() || !sources.contains(peer)) continue;
      const PrincipalSet& members = view->second;
      // A renewal needs an object that still commits.
      const std::size_t needed =
          each.policy == OnDataLoss::Refuse ? majority(members.size()) : (members.size() + 1) / 2;
      if (!members.contains(self_) || (members & sources).size() >= needed) return false;
      lacks = true;
    }
  }
  return lacks;
}

/// The timer starts again while a backend has not finished, as one with gaps in its log cannot.
void RecoveryGuard::dismiss_torn_append(Effects& effects) {
  torn_timer_runs_ = false;
  for (const Guarded& each : objects_) {
    if (!has_only_torn_append(each)) continue;
    has_dismissed_ = true;
    if (awaits_all_members(each)) {
      own_.torn = false;
      own_changed_ = true;
    } else {
      effects.push_back(Local{
          port_dismiss_torn_append, RequestId{silent_request_bit | each.route->id.value}, {}});
    }
  }
  confirm_objects(effects);
}

bool RecoveryGuard::is_confirmed(const Guarded& guarded, bool needs_all) const {
  if (!guarded.has_history) return false;
  PrincipalSet present = confirming_ | PrincipalSet{self_};
  // A member that has lost data cannot tell whether a torn append held a vote.
  for (const auto& [peer, stale] : stale_peers_) {
    if (stale.is_unaware && doubts_last_vote(guarded)) present.erase(peer);
  }
  // Members that a master chooses go on without a majority of their own, down to a single one.
  if (guarded.master && !needs_all) {
    const Guarded* master = find(*guarded.master);
    const PrincipalSet& members = guarded.members->members;
    return master == nullptr ||
           is_confirmed(*master, own_.torn && master->policy == OnDataLoss::Refuse) ||
           (members.size() > 1 && present.includes(members));
  }
  const auto is_enough = [&](const PrincipalSet& members) {
    return (members & present).size() >= (needs_all ? members.size() : majority(members.size()));
  };
  // The members that this node knows of may all have been replaced while it was down.
  return is_enough(guarded.members->members) ||
         std::any_of(their_members_.begin(), their_members_.end(), [&](const auto& view) {
           const auto members = view.second.find(guarded.route->id);
           return members != view.second.end() && is_enough(members->second);
         });
}

void RecoveryGuard::confirm_objects(Effects& effects) {
  if (!settled_ && confirming_.includes(asked_)) {
    settled_ = true;
    effects.push_back(CancelTimer{timer_guard_grace});
  }
  if (!settled_ || own_.refused) return;
  bool awaits_all = false;
  for (Guarded& each : objects_) {
    if (!torn_timer_runs_ && has_only_torn_append(each) && is_confirmed(each, false)) {
      torn_timer_runs_ = true;
      effects.push_back(SetTimer{timer_guard_torn, torn_append_patience, torn_append_patience});
    }
    if (!each.confirmed && is_confirmed(each, awaits_all_members(each))) {
      if (doubts_last_vote(each) && shares_torn_append_with_minority(each)) give_up(each);
      each.confirmed = true;
      own_changed_ = frozen_.erase(each.route->id) > 0 || own_changed_;
      opened_ |= confirming_;
      // A start that has to recover first does not vote with what the directory holds.
      if (own_.lineage.confirmed.token != own_.lineage.current().token &&
          !own_.recoveries.contains(each.route->id)) {
        own_.lineage.confirm();
        own_changed_ = true;
      }
    }
    awaits_all = awaits_all || (!each.confirmed && each.policy == OnDataLoss::Refuse);
  }
  if (own_.torn && !awaits_all) {
    own_.torn = false;
    own_changed_ = true;
  }
}

/// Whether the peer is a replica of a Byzantine backend, and shares no guarded object.
bool RecoveryGuard::is_untrusted(PrincipalId peer) const {
  const auto may_be_faulty = [&](const ObjectEntry& object) {
    return object.is_byzantine() && object.membership.members.contains(peer);
  };
  const auto shares = [&](const Guarded& each) { return each.route->hosts.contains(peer); };
  return std::ranges::any_of(tables_->deployment.objects, may_be_faulty) &&
         std::ranges::none_of(objects_, shares);
}

const RecoveryGuard::Guarded* RecoveryGuard::find(InstanceId instance) const {
  const auto id_of = [](const Guarded& each) { return each.route->id; };  // In ascending order.
  const auto found = std::ranges::lower_bound(objects_, instance, {}, id_of);
  return found == objects_.end() || id_of(*found) != instance ? nullptr : &*found;
}

RecoveryGuard::Guarded& RecoveryGuard::object(InstanceId instance) {
  const Guarded* found = find(instance);
  PARLEY_ASSERT(found != nullptr);
  return objects_[static_cast<std::size_t>(found - objects_.data())];
}

void RecoveryGuard::on_members(InstanceId instance, SharedMembership members) {
  object(instance).members = std::move(members);
}

bool RecoveryGuard::on_reload(const Tables& tables,
                              const std::vector<const InstanceRoute*>& started,
                              const std::map<InstanceId, Recovered>& logs) {
  tables_ = &tables;
  for (Guarded& each : objects_) each.route = tables.instance(each.route->id);
  const std::size_t stopped = std::erase_if(objects_, [&](const Guarded& each) {
    return each.route == nullptr || !each.route->hosts.contains(self_);
  });
  for (const InstanceRoute* route : started) {
    add_object(*route);
    if (logs.contains(route->id)) on_recovered(route->id, last_of(logs.at(route->id)));
    at_start_[route->id] = appended(object(route->id));
    resumes_recovery_ = resumes_recovery_ || own_.recoveries.contains(route->id);
  }
  for (const InstanceId id : tables.deployment.deleted) own_.recoveries.erase(id);
  asked_ -= tables.deployment.removed();
  if (!started.empty()) wanted_ |= first_peers();
  if (histories_) histories_->on_reload(tables, object_views());
  return stopped > 0 || !started.empty();
}

/// A single member that a master chose could commit without any statement.
bool RecoveryGuard::holds_inputs(InstanceId instance) const {
  if (!settled_ || own_.refused) return true;
  const Guarded* guarded = find(instance);
  return guarded != nullptr && (!guarded->has_history || (guarded->master && !guarded->confirmed));
}

bool RecoveryGuard::is_open(InstanceId instance, PrincipalId peer) const {
  const Guarded* guarded = find(instance);
  return guarded == nullptr || (guarded->confirmed && !own_.refused && confirming_.contains(peer) &&
                                !guarded->closed.contains(peer));
}

Participation RecoveryGuard::participation(InstanceId instance) const {
  if (own_.refused) return Participation::Refused;
  const Guarded* guarded = find(instance);
  if (guarded == nullptr) return Participation::Voting;
  if (awaits_all_members(*guarded) || own_.recoveries.contains(instance))
    return Participation::Recovering;
  return guarded->confirmed && guarded->has_history ? Participation::Voting
                                                    : Participation::Unconfirmed;
}

}  // namespace parley

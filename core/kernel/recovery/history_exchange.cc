// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/recovery/history_exchange.h"

#include <algorithm>

#include "core/kernel/kernel_notes.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/policy.h"

namespace parley::histories {
namespace {

/// The pause between retries grows in steps of this length.
constexpr Duration retry_step = 50ms;
constexpr std::int64_t retry_steps_max = 10;
constexpr recovery::ByInstanceForm<MessageForm<HistoryState>> as_stored_states{};
constexpr recovery::ByInstanceForm<FlagForm> as_lost_objects{};

/// An object in a volatile store is guarded only by the hosts that have no durable store.
bool is_guarded_everywhere(const Tables& tables, const InstanceRoute& route) {
  return tables.catalogue->store(route.store.name)->durable();
}

/// Hosts that can never become members do not count when a history is founded. Nor do the nodes
/// that host an Oracle only to call it, because a hierarchy starts with any number of them.
PrincipalSet bystanders_of(const Tables& tables, const InstanceRoute& route) {
  const std::vector<ObjectEntry>& objects = tables.deployment.objects;
  PrincipalSet bystanders;
  if (const ObjectEntry& own = *tables.deployment.object(route.id); own.has_implied_standbys) {
    bystanders = own.standby;
    for (const ObjectEntry& other : objects) {
      if (!other.has_implied_standbys && !other.is_byzantine()) bystanders -= other.hosts();
    }
  }
  route.hosts.for_each([&](PrincipalId host) {
    if (recovery::on_data_loss(tables, route, host) == OnDataLoss::Rejoin) bystanders.insert(host);
  });
  return bystanders - route.membership->members;
}

/// Whether a disk that the node has lost may have held the object, so that it must not found it.
bool may_have_held(const Deployment& deployment, InstanceId object, const HistoryExchange& node,
                   std::span<const HistoryCheck::ObjectView> hosted) {
  const InstanceId source = deployment.object(object)->predecessor;
  const bool has_rejoined =
      std::ranges::any_of(hosted, [&](const auto& each) { return node.serves(each.route->id); });
  return node.has_lost(source) ||
         (!has_rejoined && (source == InstanceId{} || node.find(source) != nullptr ||
                            std::ranges::contains(deployment.founded, object)));
}

}  // namespace

std::unique_ptr<HistoryCheck> make_history_exchange(const Tables& tables, PrincipalId self,
                                                    Founding founding) {
  return std::make_unique<HistoryExchange>(tables, self, founding, false);
}

std::unique_ptr<HistoryCheck> make_earlier_history_exchange(const Tables& tables, PrincipalId self,
                                                            Founding founding) {
  return std::make_unique<HistoryExchange>(tables, self, founding, true);
}

const HistoryExchange* HistoryExchange::of(const Node& node) {
  const RecoveryGuard* guard = node.recovery_guard();
  return guard == nullptr ? nullptr : dynamic_cast<const HistoryExchange*>(guard->histories());
}

const ObjectHistory* HistoryExchange::find(InstanceId instance) const {
  const auto found = objects_.find(instance);
  return found == objects_.end() ? nullptr : &found->second;
}

void HistoryExchange::start(std::uint64_t token, ByteView stored,
                            std::span<const ObjectView> objects) {
  own_.token = token;
  if (Reader in{stored}; !stored.empty()) {
    stored_ = as_stored_states.read(in);
    if (in.remaining() > 0) lost_ = as_lost_objects.read(in);
    if (in.remaining() > 0) is_loss_repaired_ = in.flag();
    PARLEY_ASSERT(in.finished() && "the stored history ids do not decode");
  }
  add_objects(objects, false);
}

void HistoryExchange::on_reload(const Tables& tables, std::span<const ObjectView> objects) {
  tables_ = &tables;
  std::erase_if(objects_, [&](const auto& entry) {
    return std::ranges::none_of(
        objects, [&](const ObjectView& view) { return view.route->id == entry.first; });
  });
  // Without any history, a node that has missed a whole handover would look like an emptied one.
  const auto has_history = [](const auto& stored) { return stored.second.stage != Stage::Empty; };
  for (const InstanceId deleted : tables.deployment.deleted) {
    auto erased = stored_.extract(deleted);
    if (erased && erased.mapped().stage != Stage::Empty &&
        std::ranges::none_of(stored_, has_history))
      stored_.insert(std::move(erased));
  }
  tables.deployment.removed().for_each([&](PrincipalId peer) {
    peers_.erase(peer);
    foreign_.erase(peer);
  });
  add_objects(objects, true);
}

bool HistoryExchange::cannot_recover(InstanceId instance) const {
  return recovery::on_data_loss(*tables_, *tables_->instance(instance), self_) ==
         OnDataLoss::Refuse;
}

void HistoryExchange::on_loss(std::optional<InstanceId> only) {
  if (!lost_) lost_.emplace();
  is_loss_repaired_ = false;
  for (const auto& [instance, history] : objects_) {
    if (history.state().stage != Stage::Empty && cannot_recover(instance) &&
        only.value_or(instance) == instance)
      (*lost_)[instance] = true;
  }
}

bool HistoryExchange::has_repaired_loss() const {
  const auto is_replaced = [&](InstanceId lost) {
    return std::ranges::any_of(tables_->deployment.objects, [&](const ObjectEntry& each) {
      return each.predecessor == lost && objects_.contains(each.instance) && serves(each.instance);
    });
  };
  return lost_ && std::ranges::all_of(objects_, [&](const auto& each) {
           if (has_lost(each.first)) return !is_loss_repaired_ && is_replaced(each.first);
           return each.second.state().stage != Stage::Empty || !cannot_recover(each.first);
         });
}

/// Any further object is younger than the loss, so the node cannot have voted in it before. The
/// lost objects stay lost until they are deleted.
void HistoryExchange::forget_loss() {
  if (!has_repaired_loss()) return;
  is_loss_repaired_ =
      std::ranges::any_of(objects_, [&](const auto& each) { return has_lost(each.first); });
  if (!is_loss_repaired_) lost_.reset();
}

void HistoryExchange::await_callers(Duration time) {
  for (auto& [instance, history] : objects_) history.await_callers(time);
}

void HistoryExchange::permit_founding() {
  if (founding_ != Founding::Forbidden) return;
  founding_ = Founding::ByAll;
  found_patiently();
  for (auto& [instance, history] : objects_) history.permit_founding();
}

/// After a loss, an empty log does not show that the node never voted in an object. Whoever counted
/// its vote has recorded it as joined, so all other members must report that it is not.
bool HistoryExchange::may_take_part(const InstanceRoute& route, const Surroundings& peers) {
  if (has_lost(route.id)) return false;
  if (!lost_ || is_loss_repaired_ || objects_.at(route.id).state().stage != Stage::Empty ||
      !cannot_recover(route.id))
    return true;
  PrincipalSet silent = (route.hosts - bystanders_of(*tables_, route)) - PrincipalSet{self_};
  for (const auto& [peer, report] : peers.reports) {
    if (peers.foreign.contains(peer)) continue;
    silent.erase(peer);
    if (report.state.stage == Stage::Unidentified || report.state.joined.contains(self_))
      (*lost_)[route.id] = true;
  }
  return silent.empty() && !has_lost(route.id);
}

void HistoryExchange::add_objects(std::span<const ObjectView> objects, bool is_running) {
  // allow_founding = false forbids a new cluster, not a new object in an existing one.
  const bool is_change = is_running || tables_->deployment.revision > 0;
  const Founding founding =
      is_change && founding_ != Founding::Forced ? Founding::ByMajority : founding_;
  const auto is_empty = [](const auto& stored) { return stored.second.stage == Stage::Empty; };
  const auto is_older_data = [&](const ObjectView& view) {
    return view.had_records && !stored_.contains(view.route->id);
  };
  const bool may_be_emptied = !has_earlier_rules_ && std::ranges::all_of(stored_, is_empty) &&
                              std::ranges::none_of(objects, is_older_data);
  for (const ObjectView& view : objects) {
    const InstanceRoute& route = *view.route;
    const HistoryState implied{.stage = view.had_records ? Stage::Unidentified : Stage::Empty};
    objects_.try_emplace(
        route.id,
        ObjectHistory::Setting{.self = self_,
                               .founding = founding,
                               .proposal = own_.token,
                               .initial = route.membership->members,
                               .bystanders = bystanders_of(*tables_, route),
                               .recovers = route.on_data_loss == OnDataLoss::Recover,
                               .may_be_emptied = may_be_emptied,
                               .is_patient = is_patient_ && founding == Founding::ByAll},
        stored_.contains(route.id) ? stored_.at(route.id) : implied);
    // Empty nodes may have decided the handover, and then its revision records no history.
    const bool is_source =
        founding_ == Founding::Forbidden && !has_earlier_rules_ &&
        std::ranges::contains(tables_->deployment.objects, route.id, &ObjectEntry::predecessor);
    if (is_source || std::ranges::contains(tables_->deployment.founded, route.id))
      objects_.at(route.id).on_founded_before(founding_);
  }
}

SharedBytes HistoryExchange::durable_state() const {
  if (stored_.empty() && !lost_) return {};
  return written([&](Writer& out) {
    as_stored_states.write(out, stored_);
    if (lost_) as_lost_objects.write(out, *lost_);
    if (is_loss_repaired_) out.flag(true);
  });
}

HistoryExchange::Peer& HistoryExchange::peer_in_start(PrincipalId peer, std::uint64_t token) {
  if (peers_[peer].token != token) peers_.erase(peer);
  Peer& known = peers_[peer];
  known.token = token;
  return known;
}

bool HistoryExchange::admits(PrincipalId peer, const recovery::Announcement& announcement,
                             recovery::Finding finding) {
  Peer& known = peer_in_start(peer, announcement.lineage.current().token);
  known.finding = finding;
  if (!announcement.now.contains(guard_instance)) {
    known.legacy_records = announcement.now;
    return true;
  }
  if (!known.report) to_ask_.insert(peer);
  return known.report && !is_foreign(known);
}

bool HistoryExchange::on_report(PrincipalId peer, ByteView record, Effects& effects) {
  std::optional<HistoryReport> report = decode<HistoryReport>(record);
  if (!report) {
    effects.push_back(Note{&kernel_notes::frame_malformed, {peer.value}});
    return false;
  }
  if (report->wants_answer) to_answer_.insert(peer);
  Peer& known = peer_in_start(peer, report->token);
  const bool is_first = !known.report;
  if (is_first || report->serial > known.report->serial) known.report = std::move(report);
  return is_first;
}

void HistoryExchange::on_timer() {
  timer_runs_ = false;
  timer_fired_ = true;
  ++retries_;
  for (auto& [instance, history] : objects_) history.on_timer();
}

bool HistoryExchange::is_foreign(const Peer& peer) const {
  return std::ranges::any_of(peer.report->objects, [&](const auto& entry) {
    const ObjectHistory* history = find(entry.first);
    if (history == nullptr) return false;
    const HistoryState& own = history->state();
    const HistoryState& theirs = entry.second.state;
    if (own.stage == Stage::Empty || theirs.stage == Stage::Empty) return false;
    if (own.stage == theirs.stage) return own.stage == Stage::Identified && own.id != theirs.id;
    // Data without an id shows its origin only by the stores that its node has met.
    return peer.finding == recovery::Finding::OtherStore;
  });
}

bool HistoryExchange::may_be_foreign(PrincipalId peer) const {
  const auto known = peers_.find(peer);
  return foreign_.contains(peer) ||
         (known != peers_.end() && !known->second.report && !known->second.legacy_records);
}

/// A peer that has restarted stays foreign until its next report.
void HistoryExchange::find_foreign_peers() {
  for (const auto& [id, peer] : peers_) {
    if (peer.report && is_foreign(peer)) {
      foreign_.insert(id);
    } else if (peer.report || peer.legacy_records) {
      foreign_.erase(id);
    }
  }
}

Surroundings HistoryExchange::surroundings(const InstanceRoute& route,
                                           const PrincipalSet& confirming, bool settled) const {
  Surroundings made{.confirming = confirming & route.hosts,
                    .foreign = foreign_ & route.hosts,
                    .settled = settled};
  // Only an earlier release confirms a start without having exchanged reports.
  made.legacy = made.legacy_with_data = made.confirming;
  for (const auto& [id, peer] : peers_) {
    if (!route.hosts.contains(id)) continue;
    made.legacy.erase(id);
    made.legacy_with_data.erase(id);
    if (peer.finding) made.recognised.insert(id);
    if (peer.report && peer.report->objects.contains(route.id)) {
      made.reports.emplace(id, peer.report->objects.at(route.id));
    } else if (peer.report && is_guarded_everywhere(*tables_, route)) {
      made.absent.insert(id);
    } else if (peer.report || peer.legacy_records) {
      made.legacy.insert(id);
    }
    const auto& records = peer.legacy_records;
    if (records && records->contains(route.id) && records->at(route.id) > 0) {
      made.legacy_with_data.insert(id);
    }
  }
  return made;
}

std::map<InstanceId, PrincipalId> HistoryExchange::advance(std::span<const ObjectView> objects,
                                                           const PrincipalSet& confirming,
                                                           bool settled, Effects& effects) {
  std::map<InstanceId, PrincipalId> witnesses;
  PrincipalSet awaited;
  find_foreign_peers();
  for (ObjectView view : objects) {
    const InstanceId instance = view.route->id;
    if (!has_earlier_rules_ && lost_ && cannot_recover(instance) &&
        may_have_held(tables_->deployment, instance, *this, objects))
      view.has_lost_data = true;
    ObjectHistory& history = objects_.at(instance);
    Surroundings peers = surroundings(*view.route, confirming, settled);
    if (!may_take_part(*view.route, peers)) peers.settled = false;
    const Stage before = history.state().stage;
    if (const std::optional<PrincipalId> found = history.advance(view, peers))
      witnesses[instance] = *found;
    if (history.state().stage != before) find_foreign_peers();
    awaited |= history.awaited(peers);
    // The next start would take the record that an empty backend has appended for older data.
    const HistoryState& state = history.state();
    if (stored_.contains(instance) || state.stage == Stage::Identified || state.promised != 0 ||
        (state.stage == Stage::Empty && (view.has_records || !state.joined.empty()))) {
      stored_[instance] = state;
    }
  }
  for (const ObjectView& view : objects) close_peers(*view.route);
  send_reports(std::move(awaited), effects);
  return witnesses;
}

/// A peer that was empty when it last reported may have joined another history since.
void HistoryExchange::close_peers(const InstanceRoute& route) {
  PrincipalSet& closed = closed_[route.id];
  closed = serves(route.id) ? foreign_ : route.hosts;
  for (const auto& [id, peer] : peers_) {
    if (peer.legacy_records) continue;
    if (!peer.report || (peer.report->objects.contains(route.id)
                             ? peer.report->objects.at(route.id).state.stage == Stage::Empty
                             : is_guarded_everywhere(*tables_, route))) {
      closed.insert(id);
    }
  }
}

void HistoryExchange::send_reports(PrincipalSet awaited, Effects& effects) {
  std::map<InstanceId, ObjectReport> current;
  for (const auto& [instance, history] : objects_) current.emplace(instance, history.report());
  const bool has_changed = current != own_.objects;
  if (has_changed) {
    own_.objects = std::move(current);
    ++own_.serial;
    retries_ = 0;
  }
  for (const auto& [id, peer] : peers_) {
    if (peer.legacy_records) continue;
    if (!peer.report) awaited.insert(id);
    if (has_changed) to_answer_.insert(id);
  }
  if (std::exchange(timer_fired_, false)) to_ask_ |= awaited;
  (to_ask_ | to_answer_).for_each([&](PrincipalId peer) {
    own_.wants_answer = to_ask_.contains(peer);
    effects.push_back(Send{peer, type_report, parley::encode(own_)});
  });
  own_.wants_answer = false;
  to_ask_ = to_answer_ = {};
  const bool listens = std::ranges::any_of(
      objects_, [](const auto& each) { return each.second.listens_for_callers(); });
  if ((awaited.empty() && !listens) || std::exchange(timer_runs_, true)) return;
  if (listens)
    return effects.push_back(SetTimer{timer, ObjectHistory::first_tick, ObjectHistory::first_tick});
  const Duration pause = retry_step * std::min(retries_ + 1, retry_steps_max);
  effects.push_back(SetTimer{timer, pause, 2 * pause});
}

void HistoryExchange::encode(StateWriter& out) const {
  for (const auto& [instance, history] : objects_) history.encode(out);
  as_stored_states.write(out, stored_);
  write_message(out, own_);
  out.varint(peers_.size());
  for (const auto& [id, peer] : peers_) {
    out.principal(id);
    out.varint(peer.token);
    OptionalForm{MessageForm<HistoryReport>{}}.write(out, peer.report);
    out.varint(peer.finding ? static_cast<std::uint64_t>(*peer.finding) + 1 : 0);
    OptionalForm{recovery::as_record_counts}.write(out, peer.legacy_records);
  }
  out.principals(foreign_);
  out.varint(static_cast<std::uint64_t>(retries_));
  out.flag(timer_runs_);
  if (lost_) as_lost_objects.write(out, *lost_);
  if (is_loss_repaired_) out.flag(true);
}

}  // namespace parley::histories

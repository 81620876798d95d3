// SPDX-License-Identifier: Apache-2.0
//
// What only the head of an epoch does: it adds entries, tells everybody that it is
// there, finds out who is not, and makes room for those who came back.
#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// Effect: the log goes on with these, in this epoch. Returns the last one's index.
Index Chain::append_own(EntryKind kind, const std::vector<SharedBytes>& methods, Effects& effects) {
  for (const SharedBytes& method : methods) {
    replica_.append({epoch(), kind, method});
    const Position place = log().tip();
    effects.push_back(Note{&ado_notes::append, {place.time, place.version, 0}, method});
  }
  verified_ = log().last();
  write_log(epoch(), effects);
  return log().last();
}

void Chain::on_heartbeat_timer(Effects& effects) {
  if (!head_) return;
  effects.push_back(SetTimer{timer_heartbeat, options_.heartbeat, options_.heartbeat});
  master_.tick();
  count_silence(effects);
  // Its own reception may be what failed. Without heartbeats the members replace it.
  if (is_isolated()) {
    effects.push_back(Note{&options_.notes->isolated, {epoch()}});
    return suspect(effects);
  }
  tick_transfers(effects);
  probe_feeds(effects);
  const PrincipalSet silent = silent_members();
  if (!silent.empty()) {
    propose_without(silent, effects);
  } else {
    improve_epoch(effects);
  }
  if (++head_->beats >= beats_per_look || (options_.early_send && !facts_.epoch.early)) {
    head_->beats = 0;
    look_for_epoch(effects);
  }
  if (head_->confirmed == head_->round) return begin_round(effects);
  send_heartbeats(effects);
}

void Chain::begin_round(Effects& effects) {
  ++head_->round;
  send_heartbeats(effects);
  confirm_rounds(effects);
}

void Chain::send_heartbeats(Effects& effects) {
  const Heartbeat heartbeat{epoch(), head_->round, commit()};
  for (const auto& [id, member] : head_->members) effects.push_back(message_to(id, heartbeat));
  for (const auto& [id, joiner] : head_->joiners) effects.push_back(message_to(id, heartbeat));
  membership().learners.for_each([&](PrincipalId id) {
    if (id != self_) effects.push_back(message_to(id, heartbeat));
  });
}

void Chain::on_heartbeat_answer(PrincipalId issuer, HeartbeatAnswer message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (!head_) return late(issuer, HeartbeatAnswer::type, effects);
  if (message.round > head_->round) return late(issuer, HeartbeatAnswer::type, effects);
  if (const auto joiner = head_->joiners.find(issuer); joiner != head_->joiners.end()) {
    joiner->second.silent = 0;
  }
  const auto member = head_->members.find(issuer);
  if (member == head_->members.end()) return;
  member->second.silent = 0;
  if (message.round <= member->second.round) return;
  member->second.round = message.round;
  confirm_rounds(effects);
}

/// A round that all members confirmed shows that until it began no later epoch had
/// a head: whoever it is was one of them.
void Chain::confirm_rounds(Effects& effects) {
  std::uint64_t round = head_->round;
  for (const auto& [id, member] : head_->members) round = std::min(round, member.round);
  if (round <= head_->confirmed) return;
  head_->confirmed = round;
  answer_reads(effects);
  // Reads that came during this round need one that begins after them.
  const bool wanted = !head_->reads.empty() && head_->reads.back().round > head_->round;
  if (wanted && round == head_->round) begin_round(effects);
}

ReplicaStatus Chain::replica_status() const {
  ReplicaStatus status{.leads = head_.has_value(),
                       .term = epoch(),
                       .committed = commit(),
                       .last = log().last(),
                       .heartbeat = options_.heartbeat};
  if (!head_) {
    status.follows = head_id();
    return status;
  }
  // Not head_->confirmed, which the first branch raises without an acknowledgement.
  status.round = status.round_confirmed = head_->round;
  for (const auto& [id, member] : head_->members) {
    status.round_confirmed = std::min(status.round_confirmed, member.round);
  }
  return status;
}

/// While writes go on, a joiner behind a long link never has all that is committed. It must be
/// close enough not to stall the chain, and so must its disk.
bool Chain::may_join(PrincipalId joiner, const Listener& listener) const {
  const auto found = feeds_.find(joiner);
  if (found == feeds_.end() || delays_.lags(joiner, self_)) return false;
  const Feed& feed = found->second;
  if (listener.silent > options_.silent_heartbeats_max) return false;
  if (feed.match >= commit()) return true;
  return !feed.probing && feed.match >= log().base() &&
         log().bytes_between(feed.match, commit()) <= join_lag_bytes_max;
}

/// Effect: tells the master that all members have the state; once it knows, asks
/// for an epoch with whoever was caught up, at the end of the order.
void Chain::improve_epoch(Effects& effects) {
  if (master_.busy() || commit() < head_->first) return;
  if (facts_.epoch.completed < epoch()) {
    // The members of epoch 1 were given, and had nothing to take over.
    effects.push_back(Note{&options_.notes->epoch_completed, {epoch()}});
    return ask_master({.kind = ConfigurationCallKind::Complete, .epoch = Epoch{epoch()}}, effects);
  }
  std::vector<PrincipalId> order = membership().order;
  for (const auto& [id, joiner] : head_->joiners) {
    if (may_join(id, joiner)) order.push_back(id);
  }
  if (order.size() > membership().order.size() || is_exhausted()) {
    propose(std::move(order), effects);
  }
}

}  // namespace parley::chain

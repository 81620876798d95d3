// SPDX-License-Identifier: Apache-2.0
//
// Failure detection. The head counts the heartbeats that a node has not answered, and every other
// node watches the head. Delay reports extend both limits.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {
namespace {

/// A node that has not answered in this epoch must first learn of it from the master, and a joiner
/// may be behind a slow link. Both get this many times the usual limit.
constexpr std::uint32_t newcomer_patience = 3;

}  // namespace

void Chain::watch(Effects& effects) {
  watch_extension_.reset();
  effects.push_back(SetTimer{timer_watch, options_.suspect_after,
                             options_.suspect_after + options_.suspect_after / 2});
}

void Chain::on_watch_timer(Effects& effects) {
  if (head_) return;
  const Duration allowance = head_heard_ ? Duration{} : delays_.allowance_for(head_id(), self_);
  if (watch_extension_.grant(timer_watch, allowance, options_.suspect_after, effects)) return;
  watch(effects);
  master_.tick();
  tick_transfers(effects);
  // Who is no member asks the head to be caught up; a member, to be believed alive.
  effects.push_back(message_to(head_id(), Hello{epoch()}));
  // A node that is kept out for its slow disk must notice when the disk has recovered.
  if (!is_member() && delays_.lags(self_, head_id())) replica_.probe_disk();
  if (std::exchange(head_heard_, false)) return;
  is_member() ? suspect(effects) : look_for_epoch(effects);
}

void Chain::on_delay(PrincipalId node, ByteView record, Effects& effects) {
  if (!delays_.take(node, record, effects)) return malformed(node, type_delay, effects);
  if (head_ || !is_member() || node != head_id() || !delays_.lags(node, self_)) return;
  // This node's disk may be just as slow, and not have been used since.
  replica_.probe_disk();
  if (!delays_.is_outlier(node, self_)) return;
  if (!suspecting_) effects.push_back(Note{&options_.notes->slow_disk, {epoch(), node.value}});
  suspect(effects);
}

/// A node that can send but not receive suspects healthy nodes, and its proposal could reach the
/// master. So it first asks the master a question: the answer shows that it can receive.
void Chain::suspect(Effects& effects) {
  suspecting_ = true;
  look_for_epoch(effects);
}

/// Proposes the removal that waited for the master's answer, if it is still called for.
void Chain::act_on_suspicion(Effects& effects) {
  if (!std::exchange(suspecting_, false)) return;
  if (head_) {
    if (is_isolated()) propose_without(silent_members(), effects);
  } else if (!head_heard_ || delays_.is_outlier(head_id(), self_)) {
    propose_without(PrincipalSet{head_id()}, effects);
  }
}

bool Chain::is_silent(PrincipalId node, const Listener& listener) const {
  const std::uint32_t usual =
      options_.silent_heartbeats_max * (listener.round == 0 ? newcomer_patience : 1);
  return listener.silent > usual &&
         listener.silent > usual + delays_.allowance_for(node, self_) / options_.heartbeat;
}

PrincipalSet Chain::silent_members() const {
  PrincipalSet silent;
  for (const auto& [id, member] : head_->members) {
    if (is_silent(id, member)) silent.insert(id);
  }
  return silent;
}

/// Whether there are other members, and this head hears none of them.
bool Chain::is_isolated() const {
  return !head_->members.empty() &&
         std::all_of(head_->members.begin(), head_->members.end(),
                     [&](const auto& member) { return is_silent(member.first, member.second); });
}

/// Counts one heartbeat for every listener, and drops the joiners that are unresponsive.
void Chain::count_silence(Effects& effects) {
  for (auto& [id, member] : head_->members) ++member.silent;
  for (auto joiner = head_->joiners.begin(); joiner != head_->joiners.end();) {
    ++joiner->second.silent;
    if (!is_silent(joiner->first, joiner->second)) {
      ++joiner;
      continue;
    }
    effects.push_back(Note{&options_.notes->joiner_dropped, {joiner->first.value}});
    feeds_.erase(joiner->first);
    joiner = head_->joiners.erase(joiner);
  }
}

}  // namespace parley::chain

// SPDX-License-Identifier: Apache-2.0
//
// Failure detection. The head counts the heartbeats that a node has not answered, and every other
// node watches the head. Delay reports extend both limits.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

void Chain::on_watch_timer(Effects& effects) {
  if (head_ || !watch_expires(effects)) return;
  master_.tick();
  tick_transfers(effects);
  check_path(effects);
  check_leader(effects);
}

/// Proposes the removal that waited for the master's answer, if it is still called for.
void Chain::act_on_suspicion(Effects& effects) {
  if (!std::exchange(suspecting_, false)) return;
  if (head_) {
    if (is_isolated()) propose_without(silent_members(), effects);
  } else if (suspects_leader()) {
    propose_without(PrincipalSet{leader_id()}, effects);
  }
}

bool Chain::is_silent(PrincipalId node, const Listener& listener) const {
  return is_overdue(node, listener.silent, listener.round == 0);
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

/// Counts one heartbeat for every listener, and drops the joiners that are unresponsive, or
/// not needed because a suspected member has returned.
void Chain::count_silence(Effects& effects) {
  for (auto& [id, member] : head_->members) ++member.silent;
  for (auto joiner = head_->joiners.begin(); joiner != head_->joiners.end();) {
    ++joiner->second.silent;
    if (!is_silent(joiner->first, joiner->second) &&
        has_vacancy_for(joiner->first, responding_members())) {
      ++joiner;
      continue;
    }
    effects.push_back(Note{&own_notes_->joiner_dropped, {joiner->first.value}});
    feeds_.erase(joiner->first);
    joiner = head_->joiners.erase(joiner);
  }
}

}  // namespace parley::chain

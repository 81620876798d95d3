// SPDX-License-Identifier: Apache-2.0
//
// Which members hold the state, that is, have every entry that may have been committed. Only such a
// member becomes the head, and a member is removed only if enough of them remain.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// Whether the log has every committed entry, unless the store has lost some. An entry follows all
/// commits of earlier epochs, and no later commit was possible without this member.
bool Chain::was_sent_all() const {
  if (facts_.epoch.eligible.contains(self_)) return true;
  return is_member() && log().tip().time > (absent_in_ == 0 ? epoch() - 1 : absent_in_);
}

/// Another member may have lost data since, so each member checks itself before it takes over.
PrincipalSet Chain::known_holders() const {
  PrincipalSet holders = facts_.epoch.eligible;
  for (const auto& [member, end] : log_ends_) {
    if (end.holds) holders.insert(member);
  }
  for (const auto& [node, feed] : feeds_) {
    if (head_ && feed.match >= head_->first) holders.insert(node);
  }
  if (log().time_at(commit()) == epoch()) holders = membership().members;
  holders.erase(self_);
  if (head_ || holds_state()) holders.insert(self_);
  return holders & membership().members;
}

void Chain::ask_log_ends(const PrincipalSet& members, Effects& effects) const {
  members.for_each([&](PrincipalId to) { effects.push_back(message_to(to, AskLogEnd{epoch()})); });
}

void Chain::on_ask_log_end(PrincipalId issuer, AskLogEnd message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  // After a restart, only the master can tell since when this node has been a member.
  if (!was_sent_all() && absent_in_ == 0) return look_for_epoch(effects);
  await_writes(effects);
  LogEnd end{epoch(), holds_state()};
  if (was_sent_all() && loss() != Loss::Unbounded) end.last = log().tip();
  effects.push_back(message_to(issuer, end));
}

void Chain::on_log_end(PrincipalId issuer, LogEnd message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (!membership().members.contains(issuer)) return late(issuer, LogEnd::type, effects);
  log_ends_.insert_or_assign(issuer, message);
}

/// A power failure may tear the last append of every member, so that none of them could take over.
/// Such a member has lost nothing that exists if no other member has a later log. They answer in an
/// epoch after the loss, so no entry that this node has forgotten can still reach them.
/// The append may also have been acknowledged and then damaged. An emptied or new member cannot
/// rule that out, so a second log must, unless an epoch kept only one copy.
void Chain::check_last_append(const std::vector<Membership>& decided, Effects& effects) {
  if (loss() != Loss::LastAppend || abstains()) return;
  const PrincipalSet others = membership().members - PrincipalSet{self_};
  PrincipalSet awaited = others;
  bool needs_second_log =
      std::ranges::all_of(decided, [](const Membership& each) { return each.members.size() > 1; });
  for (const auto& [member, end] : log_ends_) {
    if (end.last) needs_second_log = false;
    if (end.last.value_or(Position{}) <= log().tip()) awaited.erase(member);
  }
  if (needs_second_log) return ask_log_ends(others, effects);
  if (!awaited.empty()) return ask_log_ends(awaited, effects);
  await_writes(effects);
  finish_recovery(effects);
}

}  // namespace parley::chain

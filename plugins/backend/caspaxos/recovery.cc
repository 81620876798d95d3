// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/recovery.h"

#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {

void Recovery::begin(RequestId request, const RecoveryRequest& loss, Effects& effects) {
  episode_ = Episode{request, loss};
  effects.emplace_back(Note{&notes::recovery_begun, {loss.last_append_only ? 1U : 0U}});
  // An old copy of the store may hold values whose tombstones have been removed.
  if (!loss.last_append_only) member_->erase_all_registers(effects);
  // The node has also forgotten which branches it has used, so it skips a random number of them.
  constexpr std::uint64_t skipped_records_max = std::uint64_t{1} << 32;
  member_->abstain(1 + loss.episode % skipped_records_max);
}

void Recovery::on_peers_hinted(const Submit& submit) {
  Reader in{submit.value};
  if (episode_) episode_->hinted |= as_principals.read(in);
}

bool Recovery::dismiss_torn_append(Effects& effects) {
  if (!episode_ || !episode_->loss.last_append_only) return false;
  finish(effects);
  return true;
}

List Recovery::next_probe() {
  episode_->pings.clear();
  return {.is_probe = true};
}

void Recovery::on_register_statement(const Deliver& deliver, Effects& effects) {
  if (deliver.type == Confirmed::type || deliver.type == Refused::type)
    ++episode_->pings[deliver.issuer];
  effects.emplace_back(Note{&notes::abstained, {deliver.issuer.value, deliver.type.value}});
}

/// A member of release 0.2.0 answers a Confirm but no probe. Beside such a member, a torn last
/// append follows the rule of that release: it was never acknowledged if all members confirm this
/// start. The node delivers statements only from members that have done so.
void Recovery::ping_earlier_release(const Sweep& probe, Effects& effects) {
  constexpr std::uint64_t pings_min = 12;
  const bool is_upgrading = member_->upkeep().steady_ms > 0 && !member_->upkeep().is_upgraded &&
                            member_->floors() == Floors{};
  if (!is_upgrading || !member_->rank() || !episode_->loss.last_append_only || !probe.list.is_probe)
    return;
  bool has_earlier_release = false;
  PrincipalSet silent;
  for (const PrincipalId peer : member_->peers().members()) {
    if (probe.answers.contains(peer)) continue;
    if (episode_->pings[peer] >= pings_min) {
      has_earlier_release = true;
    } else {
      silent.insert(peer);
    }
  }
  send_to_each(
      silent,
      Confirm{Partition{view_partition}, next_ballot(0, *member_->rank(), member_->members()), 0},
      effects);
  if (has_earlier_release && silent.empty()) finish(effects);
}

void Recovery::describe(Listing& listing) const {
  listing.episode = episode_ ? episode_->loss.episode : 0;
  listing.is_lost = episode_ && !episode_->loss.last_append_only;
  listing.highest = member_->highest();
  listing.removed = member_->floors().removed;
  listing.residue = member_->floors().residue;
  const auto proposed = member_->registers().find(view_partition);
  if (proposed == member_->registers().end()) return;
  if (const std::optional<View> next = member_->later_view_in(proposed->second.accepted))
    listing.joining = next->membership->members - member_->view().membership->members;
}

/// Whether the answers suffice. Adds to the sweep any further node that has to answer.
bool Recovery::may_recover_from(Sweep& sweep, Effects& effects) const {
  PrincipalSet present;
  std::size_t intact = 0;
  for (const auto& [node, listing] : sweep.answers) {
    present.insert(node);
    if (!listing.is_lost && member_->view().membership->members.contains(node)) ++intact;
    // If the proposed view was chosen, its new member may be the only node that knows.
    if (sweep.list.is_probe) sweep.asked |= listing.joining;
  }
  const bool is_complete = present.includes(sweep.asked);
  // A node that is not a member only has to be sure of that.
  if (intact >= majority(member_->members()))
    return is_complete || (!member_->rank() && !sweep.asked.contains(member_->self()));
  if (is_complete) effects.emplace_back(Note{&notes::quorum_lost, {intact}});
  return false;
}

std::optional<List> Recovery::on_sweep_end(const Sweep& sweep, Effects& effects) {
  std::optional<List> next = sweep.list.is_probe ? on_probed(sweep, effects) : std::nullopt;
  if (!next) finish(effects);
  return next;
}

std::optional<List> Recovery::on_probed(const Sweep& sweep, Effects& effects) {
  std::map<PrincipalId, std::uint64_t> others;
  Ballot floor = 0;
  for (const auto& [node, listing] : sweep.answers) {
    if (listing.episode != 0 && node != member_->self()) others.emplace(node, listing.episode);
    floor = std::max(floor, listing.highest);
    member_->inherit_removals(listing.removed, listing.residue);
  }
  // A peer that lost data during this probe may have used a ballot after the others answered.
  // The next probe begins after that loss.
  if (member_->rank() && !others.empty() && std::exchange(episode_->others, others) != others)
    return next_probe();
  if (mutated(Mutation::RecoveryWithoutFloor)) floor = 0;
  member_->raise_floor(floor, effects);
  if (!member_->rank() || mutated(Mutation::RecoveryWithoutVotes)) return std::nullopt;
  return List{.floor = floor};
}

void Recovery::finish(Effects& effects) {
  effects.emplace_back(Note{&ado_notes::restored, {member_->floors().all}});
  for (const auto& [partition, reg] : member_->registers()) {
    if (!reg.accepted) continue;
    const Ballot ballot = reg.accepted->ballot;
    effects.emplace_back(Note{&ado_notes::install, {ballot, ballot, 1, tree_of(partition)}});
  }
  member_->write_snapshot(effects);
  member_->resume();
  effects.emplace_back(Note{&notes::recovery_finished, {member_->registers().size()}});
  effects.emplace_back(Reply{episode_->request, {}});
  episode_.reset();
}

void Recovery::encode(StateWriter& out) const {
  out.flag(episode_.has_value());
  if (!episode_) return;
  write_numbers(out, {episode_->request.value, episode_->others.size()});
  for (const auto& [member, episode] : episode_->others)
    write_numbers(out, {member.value, episode});
  out.bytes(parley::encode(episode_->loss));
  out.principals(episode_->hinted);
  out.varint(episode_->pings.size());
  for (const auto& [member, count] : episode_->pings) write_numbers(out, {member.value, count});
}

}  // namespace parley::caspaxos

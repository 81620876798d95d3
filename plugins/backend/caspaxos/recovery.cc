// SPDX-License-Identifier: Apache-2.0
//
// Recovery of a node whose store may have lost data (core/api/recovery.h). The node abstains until
// it has restored both its promises and its votes:
//
// 1. It probes all other members. Each ballot that it promised is on the disk of its proposer, and
//    each ballot in which it proposed is on a quorum, so the highest answer covers them all.
// 2. That ballot becomes the floor of every member. A forgotten vote can then complete a quorum
//    only together with votes that have been cast already.
// 3. It copies the latest vote of each register. A majority must have kept its data.
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {

void CasPaxos::on_recovery_request(const Submit& submit, Effects& effects) {
  const std::optional<RecoveryRequest> loss = decode<RecoveryRequest>(submit.value);
  if (!loss) return effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  if (recovery_ && recovery_->loss.episode == loss->episode) return;
  abort_tasks(effects);
  recovery_ = Recovery{submit.request, *loss};
  effects.emplace_back(Note{&notes::recovery_begun, {loss->last_append_only ? 1U : 0U}});
  // An old copy of the store may hold values whose tombstones have been removed.
  if (!loss->last_append_only) erase_all_registers(effects);
  // The node has also forgotten which branches it has used, so it skips a random number of them.
  constexpr std::uint64_t skipped_records_max = std::uint64_t{1} << 32;
  next_branch_ = branch_limit_ + (1 + loss->episode % skipped_records_max) * branches_per_record;
  probe_for_recovery(effects);
}

void CasPaxos::probe_for_recovery(Effects& effects) {
  recovery_->pings.clear();
  begin_page({Sweep::Purpose::Recover, {}, {.is_probe = true}}, effects);
}

/// A member of release 0.2.0 answers a Confirm but no probe. Beside such a member, a torn last
/// append follows the rule of that release: it was never acknowledged if all members confirm this
/// start. The node delivers statements only from members that have done so.
void CasPaxos::ping_earlier_release(Effects& effects) {
  constexpr std::uint64_t pings_min = 12;
  const Sweep& probe = sweeps_.begin()->second;
  const bool is_upgrading = upkeep_.steady_ms > 0 && !upkeep_.is_upgraded && floors_ == Floors{};
  if (!is_upgrading || !rank_ || !recovery_->loss.last_append_only || !probe.list.is_probe) return;
  bool has_earlier_release = false;
  PrincipalSet silent;
  for (const PrincipalId peer : peers().members()) {
    if (probe.answers.contains(peer)) continue;
    if (recovery_->pings[peer] >= pings_min) {
      has_earlier_release = true;
    } else {
      silent.insert(peer);
    }
  }
  send_to_each(silent, Confirm{Partition{view_partition}, next_ballot(0, *rank_, members()), 0},
               effects);
  if (!has_earlier_release || !silent.empty()) return;
  sweeps_.clear();
  finish_recovery(effects);
}

void CasPaxos::describe_for_recovery(Listing& listing) const {
  listing.episode = recovery_ ? recovery_->loss.episode : 0;
  listing.is_lost = recovery_ && !recovery_->loss.last_append_only;
  listing.highest = highest_;
  listing.removed = floors_.removed;
  listing.residue = floors_.residue;
  const auto proposed = registers_.find(view_partition);
  if (proposed == registers_.end()) return;
  if (const std::optional<View> next = later_view_in(proposed->second.accepted))
    listing.joining = next->membership->members - view_.membership->members;
}

/// Whether the answers suffice. Adds to the sweep any further node that has to answer.
bool CasPaxos::may_recover_from(Sweep& sweep, Effects& effects) const {
  PrincipalSet present;
  std::size_t intact = 0;
  for (const auto& [node, listing] : sweep.answers) {
    present.insert(node);
    if (!listing.is_lost && view_.membership->members.contains(node)) ++intact;
    // If the proposed view was chosen, its new member may be the only node that knows.
    if (sweep.list.is_probe) sweep.asked |= listing.joining;
  }
  const bool is_complete = present.includes(sweep.asked);
  // A node that is not a member only has to be sure of that.
  if (intact >= majority(members())) return is_complete || (!rank_ && !sweep.asked.contains(self_));
  if (is_complete) effects.emplace_back(Note{&notes::quorum_lost, {intact}});
  return false;
}

void CasPaxos::on_recovery_probed(const Sweep& sweep, Effects& effects) {
  std::map<PrincipalId, std::uint64_t> others;
  Ballot floor = 0;
  for (const auto& [node, listing] : sweep.answers) {
    if (listing.episode != 0 && node != self_) others.emplace(node, listing.episode);
    floor = std::max(floor, listing.highest);
    floors_.removed = std::max(floors_.removed, listing.removed);
    floors_.residue.merge(listing.residue);
  }
  // A peer that lost data during this probe may have used a ballot after the others answered.
  // The next probe begins after that loss.
  if (rank_ && !others.empty() && std::exchange(recovery_->others, others) != others)
    return probe_for_recovery(effects);
  if (mutated(Mutation::RecoveryWithoutFloor)) floor = 0;
  floors_.absent = std::max(floors_.absent, floors_.removed);
  raise_floor(floor, effects);
  if (!rank_ || mutated(Mutation::RecoveryWithoutVotes)) return finish_recovery(effects);
  begin_page({Sweep::Purpose::Recover, {}, {.floor = floor}}, effects);
}

/// The copies reach the disk with the snapshot at the end of the recovery.
void CasPaxos::copy_votes(const ListedVotes& votes) {
  for (const auto& [partition, vote] : votes) {
    if (!vote.value) continue;
    Entry& at = entry(partition);
    set_vote(at, Vote{vote.ballot, *vote.value},
             vote.is_committed ? Origin::CommittedCopy : Origin::Copy);
    if (vote.is_committed) at.second.committed = vote.ballot;
  }
}

void CasPaxos::finish_recovery(Effects& effects) {
  effects.emplace_back(Note{&ado_notes::restored, {floors_.all}});
  for (const auto& [partition, reg] : registers_) {
    if (!reg.accepted) continue;
    const Ballot ballot = reg.accepted->ballot;
    effects.emplace_back(Note{&ado_notes::install, {ballot, ballot, 1, tree_of(partition)}});
  }
  // A snapshot must stand for more records than the previous one.
  persist(BranchRecord{branch_limit_}, effects);
  compact(effects);
  effects.emplace_back(Note{&notes::recovery_finished, {registers_.size()}});
  effects.emplace_back(Reply{recovery_->request, {}});
  recovery_.reset();
}

}  // namespace parley::caspaxos

// SPDX-License-Identifier: Apache-2.0
//
// Passes over all registers. For each page, a majority lists its votes, so the latest of them is at
// least as recent as every commit before the request. If that vote is known to be committed, the
// member copies it. Otherwise a chore commits the register's value again.
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

using Purpose = Sweep::Purpose;

constexpr std::size_t page_registers_max = 256;
constexpr std::size_t page_bytes_max = std::size_t{1} << 20;
/// The spread keeps two members from preempting each other's chores forever.
constexpr Duration tasks_period_min = 40ms;
constexpr Duration tasks_period_max = 100ms;
// In periods of timer_tasks.
constexpr std::uint64_t list_repeat_age = 6;
constexpr std::uint64_t probe_age_max = 30;
constexpr std::uint64_t page_age_max = 200;
constexpr std::uint64_t change_age_max = 90;
/// Under load the digests always differ, so the pause between two catch-ups grows with their cost.
constexpr std::uint64_t registers_per_paused_ms = 10;

bool is_within(const Partition& partition, const std::optional<Partition>& until) {
  return !until || partition <= *until;
}

bool has_majority(const PrincipalSet& present, const PrincipalSet& members) {
  return (present & members).size() >= majority(members.size());
}

}  // namespace

/// A cursor is one byte and the last partition of the previous page.
void CasPaxos::on_read_partitions(const Submit& submit, Effects& effects) {
  if (!votes()) return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  Sweep sweep{Purpose::Read, submit.request};
  if (!submit.value.empty()) sweep.list.after = Partition{text_of(submit.value.subspan(1))};
  begin_page(std::move(sweep), effects);
}

void CasPaxos::begin_page(Sweep sweep, Effects& effects) {
  List& list = sweep.list;
  // An answer to an earlier incarnation must not count, and branches are never reused.
  const std::uint64_t id = list.id = new_branch(effects);
  list.era = view_.era;
  list.recovers = sweep.purpose == Purpose::Recover;
  const Listing own = listing_for(list);
  list.until = own.until;
  for (const auto& [partition, vote] : own.votes) list.held.emplace(partition, vote.ballot);
  sweep.asked |= peers();
  ask_silent(sweep, effects);
  sweeps_.emplace(id, std::move(sweep));
  keep_tasks_timer(effects);
  // No answer will come that could advance the sweep.
  if (peers().empty()) effects.emplace_back(SetTimer{timer_tasks, {}, {}});
}

void CasPaxos::ask_silent(const Sweep& sweep, Effects& effects) const {
  PrincipalSet silent = sweep.asked;
  if (recovery_ && sweep.list.is_probe) silent |= recovery_->hinted;
  silent.erase(self_);
  for (const auto& [member, listing] : sweep.answers) silent.erase(member);
  send_to_each(silent, sweep.list, effects);
}

void CasPaxos::on_list(PrincipalId issuer, const List& list, Effects& effects) {
  if (!shares_era(issuer, list.era, effects) || (recovery_ && !list.recovers)) return;
  // The issuer may have lost a tombstone that it has reported.
  if (list.recovers && view_.membership->members.contains(issuer)) removal_.reset();
  raise_floor(list.floor, effects);
  send_to_each({issuer}, listing_for(list), effects);
}

Listing CasPaxos::listing_for(const List& list) const {
  Listing listing{.id = list.id, .until = list.until};
  if (list.recovers) describe_for_recovery(listing);
  if (list.is_probe || !rank_) return listing;
  std::size_t bytes = 0;
  auto at = list.after ? registers_.upper_bound(*list.after) : registers_.begin();
  for (; at != registers_.end() && is_within(at->first, list.until); ++at) {
    const auto& [partition, reg] = *at;
    if (!reg.accepted) continue;
    const Ballot ballot = reg.accepted->ballot;
    ListedVote vote{ballot, reg.committed == ballot, reg.origin == Origin::Copy,
                    proposers_.contains(partition)};
    const auto held = list.held.find(partition);
    if (held == list.held.end() || held->second < ballot) vote.value = reg.accepted->value;
    listing.votes.emplace_hint(listing.votes.end(), partition, std::move(vote));
    bytes += partition.size() + reg.accepted->value.size();
    if (listing.votes.size() < page_registers_max && bytes < page_bytes_max) continue;
    listing.until = partition;
    break;
  }
  return listing;
}

void CasPaxos::on_listing(PrincipalId issuer, Listing listing, Effects& effects) {
  const auto found = sweeps_.find(listing.id);
  if (found == sweeps_.end() || found->second.is_listed || !found->second.asked.contains(issuer)) {
    return effects.push_back(Note{&notes::late, {issuer.value, Listing::type.value}});
  }
  found->second.answers.insert_or_assign(issuer, std::move(listing));
  advance_sweep(found->second, effects);
}

bool CasPaxos::has_enough_answers(const Sweep& sweep) const {
  PrincipalSet present;
  for (const auto& [member, listing] : sweep.answers) present.insert(member);
  if (!has_majority(present, view_.membership->members)) return false;
  if (sweep.purpose != Purpose::AdmitChange) return true;
  const PrincipalSet& next = change_->next.membership->members;
  // An earlier release knows no eras, and does not answer.
  const bool is_upgrading = upkeep_.steady_ms > 0 && !upkeep_.is_upgraded;
  return is_upgrading ? present.includes(next) : has_majority(present, next);
}

/// Acts on the page if enough members have listed it. The sweep may be gone afterwards.
void CasPaxos::advance_sweep(Sweep& sweep, Effects& effects) {
  sweep.answers.insert_or_assign(self_, listing_for(sweep.list));
  if (recovery_ ? !may_recover_from(sweep, effects) : !has_enough_answers(sweep)) return;
  sweep.is_listed = true;
  const ListedVotes latest = latest_votes(sweep);
  if (recovery_) {
    copy_votes(latest);
    return end_page(sweep.list.id, effects);
  }
  for (const auto& [partition, vote] : latest) {
    const bool is_held = vote.is_committed && hold_committed(partition, vote, effects);
    if (sweep.purpose == Purpose::CatchUp && vote.is_busy) continue;
    if (!is_held || (sweep.purpose == Purpose::Rewrite && era_of(vote.ballot) < view_.era)) {
      ++sweep.unfinished;
      begin_chore({Chore::Kind::Rewrite, partition, sweep.list.id}, effects);
    } else if (sweep.purpose == Purpose::Read) {
      sweep.page.states[partition] = local_state(partition).value();
    }
  }
  if (sweep.unfinished == 0) end_page(sweep.list.id, effects);
}

/// Shortens the page to what every answer covers, and returns the latest vote of each register.
ListedVotes CasPaxos::latest_votes(Sweep& sweep) const {
  std::optional<Partition>& until = sweep.list.until;
  for (const auto& [member, listing] : sweep.answers) {
    if (listing.until && is_within(*listing.until, until)) until = listing.until;
  }
  ListedVotes latest;
  std::map<std::pair<std::string_view, Ballot>, std::size_t> voters;
  for (const auto& [member, listing] : sweep.answers) {
    for (const auto& [partition, vote] : listing.votes) {
      if (!is_within(partition, until)) break;
      ListedVote& best = latest[partition];
      const bool is_busy = best.is_busy || vote.is_busy;
      if (vote.ballot > best.ballot) best = vote;
      best.is_busy = is_busy;
      if (vote.ballot < best.ballot) continue;
      // A recovering node decides nothing, so it must not be the first to know of a commit.
      const bool counts = !vote.is_copy && era_of(vote.ballot) == view_.era && !recovery_;
      const bool has_quorum = counts && ++voters[{partition, vote.ballot}] >= quorum(members());
      if (vote.is_committed || has_quorum || mutated(Mutation::CatchUpTrustsAnyVote))
        best.is_committed = true;
    }
  }
  return latest;
}

/// Returns whether the register holds this committed vote now. Such a vote may be copied whatever
/// the register has promised, because every later ballot builds on it.
bool CasPaxos::hold_committed(const Partition& partition, const ListedVote& vote,
                              Effects& effects) {
  const auto found = registers_.find(partition);
  const bool has_vote = found != registers_.end() && found->second.accepted;
  if (has_vote && found->second.accepted->ballot == vote.ballot) {
    learn(*found, *found->second.accepted, effects);
    return true;
  }
  // The listing may be older than a tombstone that this member has removed since.
  const bool may_be_removed = !has_vote && vote.ballot <= floors_.absent;
  if (!vote.value || may_be_removed || proposers_.contains(partition)) return false;
  // Until then, the node may be rolled back to a release that cannot read a CopyRecord.
  if (!upkeep_.is_upgraded) return false;
  Entry& at = entry(partition);
  const Vote copy{vote.ballot, *vote.value};
  set_vote(at, copy, Origin::CommittedCopy);
  persist(CopyRecord{{partition, at.second.promised, copy}, true}, effects);
  effects.emplace_back(
      Note{&ado_notes::install, {copy.ballot, copy.ballot, 1, tree_of(partition)}});
  effects.emplace_back(Note{&notes::caught_up, {copy.ballot, tree_of(partition)}});
  learn(at, copy, effects);
  return true;
}

void CasPaxos::end_page(std::uint64_t id, Effects& effects) {
  Sweep sweep = std::move(sweeps_.extract(id).mapped());
  const List& list = sweep.list;
  if (list.until && !list.is_probe && sweep.purpose != Purpose::Read) {
    return begin_page({sweep.purpose, {}, {.floor = list.floor, .after = list.until}}, effects);
  }
  switch (sweep.purpose) {
    case Purpose::ConfirmView:
      return reply(*sweep.request, {}, effects);
    case Purpose::AdmitChange:
      change_->stage = Change::Stage::Ready;
      return advance_change(effects);
    case Purpose::CatchUp:
      next_catch_up_ms_ = upkeep_.steady_ms + registers_.size() / registers_per_paused_ms;
      return;
    case Purpose::Rewrite:
      effects.emplace_back(Note{&notes::rewritten, {view_.era}});
      on_rewritten(view_.era, effects);
      return gossip(peers(), effects);
    case Purpose::Read:
      sweep.page.states.erase(Partition{view_partition});
      if (list.until) sweep.page.next = '>' + *list.until;
      return reply(*sweep.request, {.value = to_bytes(parley::encode(sweep.page).view())}, effects);
    case Purpose::Recover:
      return list.is_probe ? on_recovery_probed(sweep, effects) : finish_recovery(effects);
  }
}

void CasPaxos::abandon_sweep(std::uint64_t id, Effects& effects) {
  const Sweep sweep = std::move(sweeps_.extract(id).mapped());
  if (sweep.request) reply(*sweep.request, {.kind = OutcomeKind::NoQuorum}, effects);
  if (sweep.purpose == Purpose::AdmitChange) end_change(OutcomeKind::NoQuorum, effects);
}

bool CasPaxos::sweeps_for(Purpose purpose) const {
  return std::ranges::any_of(sweeps_,
                             [&](const auto& each) { return each.second.purpose == purpose; });
}

void CasPaxos::keep_tasks_timer(Effects& effects) {
  if ((sweeps_.empty() && !change_) || std::exchange(tasks_timer_runs_, true)) return;
  effects.emplace_back(SetTimer{timer_tasks, tasks_period_min, tasks_period_max});
}

void CasPaxos::on_tasks_timer(Effects& effects) {
  tasks_timer_runs_ = false;
  const std::uint64_t first_new_id = next_branch_;
  for (auto at = sweeps_.begin(); at != sweeps_.end() && at->first < first_new_id;) {
    const std::uint64_t id = at->first;
    Sweep& sweep = at->second;
    if (++sweep.age > (sweep.list.is_probe ? probe_age_max : page_age_max)) {
      abandon_sweep(id, effects);
    } else if (sweep.is_listed) {
      for (const Partition& partition : std::exchange(sweep.to_retry, {}))
        begin_chore({Chore::Kind::Rewrite, partition, id}, effects);
    } else {
      if (sweep.list.is_probe || sweep.age % list_repeat_age == 0) ask_silent(sweep, effects);
      if (peers().empty()) advance_sweep(sweep, effects);
    }
    at = sweeps_.upper_bound(id);
  }
  if (recovery_ && sweeps_.empty()) probe_for_recovery(effects);
  if (recovery_) ping_earlier_release(effects);
  if (change_ && ++change_->age > change_age_max) end_change(OutcomeKind::Unknown, effects);
  advance_change(effects);
  keep_tasks_timer(effects);
}

/// Ends all that relies on the present members or on this member's votes.
void CasPaxos::abort_tasks(Effects& effects) {
  end_change(OutcomeKind::Unknown, effects);
  while (!sweeps_.empty()) abandon_sweep(sweeps_.begin()->first, effects);
  chores_.clear();
  removal_.reset();
  abort_proposers(effects);
}

}  // namespace parley::caspaxos

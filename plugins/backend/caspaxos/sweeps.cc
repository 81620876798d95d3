// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/sweeps.h"

#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

using Purpose = Sweep::Purpose;

constexpr std::size_t page_registers_max = 256;
constexpr std::size_t page_bytes_max = std::size_t{1} << 20;
/// The spread keeps two members from preempting each other's chores forever.
constexpr Duration tasks_period_min = 40ms;
constexpr Duration tasks_period_max = 100ms;
// In periods of the timer.
constexpr std::uint64_t list_repeat_age = 6;
constexpr std::uint64_t probe_age_max = 30;
constexpr std::uint64_t page_age_max = 200;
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
void Sweeps::on_read_partitions(const Submit& submit, Effects& effects) {
  if (!member_->votes()) return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  Sweep sweep{Purpose::Read, submit.request};
  if (!submit.value.empty()) sweep.list.after = Partition{text_of(submit.value.subspan(1))};
  begin_page(std::move(sweep), effects);
}

void Sweeps::on_digest(std::uint64_t digest, Effects& effects) {
  const bool is_due =
      member_->upkeep().is_upgraded && member_->upkeep().steady_ms > next_catch_up_ms_;
  if (!is_due || !member_->votes() || digest == member_->digest()) return;
  if (!sweeps_for(Purpose::CatchUp) && !sweeps_for(Purpose::Rewrite))
    begin_page({Purpose::CatchUp}, effects);
}

void Sweeps::probe_for_recovery(Effects& effects) {
  begin_page({Purpose::Recover, {}, recovery_->next_probe()}, effects);
}

void Sweeps::advance_recovery(Effects& effects) {
  if (sweeps_.empty()) probe_for_recovery(effects);
  recovery_->ping_earlier_release(sweeps_.begin()->second, effects);
  if (!recovery_->is_active()) sweeps_.clear();
}

void Sweeps::dismiss_torn_append(Effects& effects) {
  if (recovery_->dismiss_torn_append(effects)) sweeps_.clear();
}

void Sweeps::begin_page(Sweep sweep, Effects& effects) {
  List& list = sweep.list;
  // An answer to an earlier incarnation must not count, and branches are never reused.
  const std::uint64_t id = list.id = member_->new_branch(effects);
  list.era = member_->view().era;
  list.recovers = sweep.purpose == Purpose::Recover;
  const Listing own = listing_for(list);
  list.until = own.until;
  for (const auto& [partition, vote] : own.votes) list.held.emplace(partition, vote.ballot);
  sweep.asked = member_->peers() | sweep.next_members;
  ask_silent(sweep, effects);
  sweeps_.emplace(id, std::move(sweep));
  start_timer(effects);
  // No answer will come that could advance the sweep.
  if (member_->peers().empty()) effects.emplace_back(SetTimer{timer, {}, {}});
}

void Sweeps::ask_silent(const Sweep& sweep, Effects& effects) const {
  PrincipalSet silent = sweep.asked;
  if (sweep.list.is_probe) silent |= recovery_->hinted();
  silent.erase(member_->self());
  for (const auto& [member, listing] : sweep.answers) silent.erase(member);
  send_to_each(silent, sweep.list, effects);
}

bool Sweeps::on_list(PrincipalId issuer, const List& list, Effects& effects) {
  if (!member_->shares_era(issuer, list.era, effects) || (recovery_->is_active() && !list.recovers))
    return false;
  member_->raise_floor(list.floor, effects);
  send_to_each({issuer}, listing_for(list), effects);
  return true;
}

Listing Sweeps::listing_for(const List& list) const {
  Listing listing{.id = list.id, .until = list.until};
  if (list.recovers) recovery_->describe(listing);
  if (list.is_probe || !member_->rank()) return listing;
  std::size_t bytes = 0;
  auto at =
      list.after ? member_->registers().upper_bound(*list.after) : member_->registers().begin();
  for (; at != member_->registers().end() && is_within(at->first, list.until); ++at) {
    const auto& [partition, reg] = *at;
    if (!reg.accepted) continue;
    const Ballot ballot = reg.accepted->ballot;
    ListedVote vote{ballot, reg.committed == ballot, reg.origin == Origin::Copy,
                    member_->is_proposing(partition)};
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

SweepResult Sweeps::on_listing(PrincipalId issuer, Listing listing, Effects& effects) {
  const auto found = sweeps_.find(listing.id);
  if (found == sweeps_.end() || found->second.is_listed || !found->second.asked.contains(issuer)) {
    effects.emplace_back(Note{&notes::late, {issuer.value, Listing::type.value}});
    return SweepResult::None;
  }
  found->second.answers.insert_or_assign(issuer, std::move(listing));
  return advance(found->second, effects);
}

bool Sweeps::has_enough_answers(const Sweep& sweep) const {
  PrincipalSet present;
  for (const auto& [member, listing] : sweep.answers) present.insert(member);
  if (!has_majority(present, member_->view().membership->members)) return false;
  if (sweep.purpose != Purpose::AdmitChange) return true;
  const PrincipalSet& next = sweep.next_members;
  // An earlier release knows no eras, and does not answer.
  const bool is_upgrading = member_->upkeep().steady_ms > 0 && !member_->upkeep().is_upgraded;
  return is_upgrading ? present.includes(next) : has_majority(present, next);
}

/// Acts on the page if enough members have listed it. The sweep may be gone afterwards.
SweepResult Sweeps::advance(Sweep& sweep, Effects& effects) {
  sweep.answers.insert_or_assign(member_->self(), listing_for(sweep.list));
  if (recovery_->is_active() ? !recovery_->may_recover_from(sweep, effects)
                             : !has_enough_answers(sweep))
    return SweepResult::None;
  sweep.is_listed = true;
  const ListedVotes latest = latest_votes(sweep);
  if (recovery_->is_active()) {
    member_->copy_votes(latest);
    return end_page(sweep.list.id, effects);
  }
  for (const auto& [partition, vote] : latest) {
    const bool is_held = vote.is_committed && member_->hold_committed(partition, vote, effects);
    if (sweep.purpose == Purpose::CatchUp && vote.is_busy) continue;
    if (!is_held ||
        (sweep.purpose == Purpose::Rewrite && era_of(vote.ballot) < member_->view().era)) {
      ++sweep.unfinished;
      chores_->begin({Chore::Kind::Rewrite, partition, sweep.list.id}, effects);
    } else if (sweep.purpose == Purpose::Read) {
      sweep.page.states[partition] = member_->local_state(partition).value();
    }
  }
  return sweep.unfinished == 0 ? end_page(sweep.list.id, effects) : SweepResult::None;
}

/// Shortens the page to what every answer covers, and returns the latest vote of each register.
ListedVotes Sweeps::latest_votes(Sweep& sweep) const {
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
      const bool counts =
          !vote.is_copy && era_of(vote.ballot) == member_->view().era && !recovery_->is_active();
      const bool has_quorum =
          counts && ++voters[{partition, vote.ballot}] >= quorum(member_->members());
      if (vote.is_committed || has_quorum || mutated(Mutation::CatchUpTrustsAnyVote))
        best.is_committed = true;
    }
  }
  return latest;
}

SweepResult Sweeps::on_chore_end(const Chore& chore, Effects& effects) {
  const auto found = sweeps_.find(chore.sweep);
  if (found == sweeps_.end()) return SweepResult::None;
  Sweep& sweep = found->second;
  if (!chore.succeeded) {
    sweep.to_retry.push_back(chore.partition);
    return SweepResult::None;
  }
  if (sweep.purpose == Purpose::Read && chore.value)
    sweep.page.states[chore.partition] = state_in(*chore.value);
  return --sweep.unfinished == 0 ? end_page(chore.sweep, effects) : SweepResult::None;
}

SweepResult Sweeps::end_page(std::uint64_t id, Effects& effects) {
  Sweep sweep = std::move(sweeps_.extract(id).mapped());
  const List& list = sweep.list;
  if (list.until && !list.is_probe && sweep.purpose != Purpose::Read) {
    begin_page({sweep.purpose, {}, {.floor = list.floor, .after = list.until}}, effects);
    return SweepResult::None;
  }
  switch (sweep.purpose) {
    case Purpose::ConfirmView:
      reply(*sweep.request, {}, effects);
      break;
    case Purpose::AdmitChange:
      return SweepResult::ChangeAdmitted;
    case Purpose::CatchUp:
      next_catch_up_ms_ =
          member_->upkeep().steady_ms + member_->registers().size() / registers_per_paused_ms;
      break;
    case Purpose::Rewrite:
      return SweepResult::Rewritten;
    case Purpose::Read:
      sweep.page.states.erase(Partition{view_partition});
      if (list.until) sweep.page.next = '>' + *list.until;
      reply(*sweep.request, {.value = to_bytes(parley::encode(sweep.page).view())}, effects);
      break;
    case Purpose::Recover:
      if (std::optional<List> next = recovery_->on_sweep_end(sweep, effects))
        begin_page({Purpose::Recover, {}, *std::move(next)}, effects);
  }
  return SweepResult::None;
}

SweepResult Sweeps::abandon(std::uint64_t id, Effects& effects) {
  const Sweep sweep = std::move(sweeps_.extract(id).mapped());
  if (sweep.request) reply(*sweep.request, {.kind = OutcomeKind::NoQuorum}, effects);
  return sweep.purpose == Purpose::AdmitChange ? SweepResult::ChangeRefused : SweepResult::None;
}

void Sweeps::cancel(Purpose purpose) {
  std::erase_if(sweeps_, [&](const auto& each) { return each.second.purpose == purpose; });
}

void Sweeps::abort(Effects& effects) {
  while (!sweeps_.empty()) abandon(sweeps_.begin()->first, effects);
}

bool Sweeps::sweeps_for(Purpose purpose) const {
  return std::ranges::any_of(sweeps_,
                             [&](const auto& each) { return each.second.purpose == purpose; });
}

void Sweeps::start_timer(Effects& effects) {
  if (!std::exchange(timer_runs_, true))
    effects.emplace_back(SetTimer{timer, tasks_period_min, tasks_period_max});
}

std::vector<std::uint64_t> Sweeps::on_timer() {
  timer_runs_ = false;
  std::vector<std::uint64_t> pages;
  pages.reserve(sweeps_.size());
  for (const auto& [id, sweep] : sweeps_) pages.push_back(id);
  return pages;
}

SweepResult Sweeps::age_page(std::uint64_t id, Effects& effects) {
  const auto found = sweeps_.find(id);
  if (found == sweeps_.end()) return SweepResult::None;
  Sweep& sweep = found->second;
  if (++sweep.age > (sweep.list.is_probe ? probe_age_max : page_age_max))
    return abandon(id, effects);
  if (sweep.is_listed) {
    for (const Partition& partition : std::exchange(sweep.to_retry, {}))
      chores_->begin({Chore::Kind::Rewrite, partition, id}, effects);
    return SweepResult::None;
  }
  if (sweep.list.is_probe || sweep.age % list_repeat_age == 0) ask_silent(sweep, effects);
  return member_->peers().empty() ? advance(sweep, effects) : SweepResult::None;
}

void Sweeps::encode(StateWriter& out) const {
  write_numbers(out, {timer_runs_, next_catch_up_ms_, sweeps_.size()});
  for (const auto& [id, sweep] : sweeps_) {
    write_numbers(
        out, {static_cast<std::uint64_t>(sweep.purpose), sweep.request.value_or(RequestId{}).value,
              sweep.age, sweep.is_listed, sweep.answers.size(), sweep.to_retry.size()});
    out.bytes(parley::encode(sweep.list));
    out.bytes(parley::encode(sweep.page));
    out.principals(sweep.asked);
    for (const auto& [member, listing] : sweep.answers) {
      out.principal(member);
      out.bytes(parley::encode(listing));
    }
    for (const Partition& partition : sweep.to_retry) out.text(partition);
  }
}

}  // namespace parley::caspaxos

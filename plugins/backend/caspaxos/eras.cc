// SPDX-License-Identifier: Apache-2.0
//
// Membership changes (CASPaxos, section 2.3). A change adds or removes one member, so the
// majorities of two successive eras intersect, and calls go on meanwhile. Those of eras further
// apart need not intersect. The next change therefore waits until every register has been committed
// in the present era, which also makes a majority refuse the ballots of earlier ones.
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

Note note_of_view(const View& view, Ballot floor) {
  return {&ado_notes::era,
          {floor, view.era, view.membership->epoch.value},
          written([&](Writer& out) { out.principals(view.membership->members); })};
}

}  // namespace

void CasPaxos::on_reconfigure(const Submit& submit, Effects& effects) {
  if (!votes() || change_) return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  const Membership& now = *view_.membership;
  const Membership next = decode_reconfiguration(submit.value).value_or(now);
  const PrincipalSet added = next.members - now.members;
  if (next.epoch <= now.epoch || added.size() + (now.members - next.members).size() > 1 ||
      view_.era == era_max) {
    effects.emplace_back(Note{&notes::change_refused, {next.epoch.value}});
    return reply(submit.request, {.kind = OutcomeKind::Stale}, effects);
  }
  View view{view_.era + 1, std::make_shared<const Membership>(next), view_.joined};
  added.for_each([&](PrincipalId member) { view.joined[member.value] = view.era; });
  change_ = Change{submit.request, std::move(view)};
  keep_tasks_timer(effects);
  advance_change(effects);
}

void CasPaxos::advance_change(Effects& effects) {
  if (!change_) return;
  const bool is_rewritten =
      floors_.rewritten == view_.era || mutated(Mutation::ChangeWithoutRewrite);
  if (change_->stage == Change::Stage::Committed) {
    // Only the rewrite lets the new members tolerate as many lost disks as their number suggests.
    if (is_rewritten) return end_change(OutcomeKind::Ok, effects);
    gossip(peers(), effects);
    constexpr std::uint64_t first_member_age_max = 15;
    if (change_->age > first_member_age_max) rewrite_registers(effects);
  } else if (!is_rewritten) {
    rewrite_registers(effects);
  } else if (change_->stage == Change::Stage::Rewriting) {
    effects.emplace_back(note_of_view(change_->next, 0));
    change_->stage = Change::Stage::Probing;
    const PrincipalSet& next = change_->next.membership->members;
    begin_page({Sweep::Purpose::AdmitChange, {}, {.is_probe = true}, next}, effects);
  } else if (change_->stage == Change::Stage::Ready) {
    change_->stage = Change::Stage::Proposing;
    begin_chore({Chore::Kind::ProposeView, Partition{view_partition}}, effects);
  }
}

void CasPaxos::rewrite_registers(Effects& effects) {
  if (floors_.rewritten == view_.era || mutated(Mutation::ChangeWithoutRewrite)) return;
  if (votes() && !sweeps_for(Sweep::Purpose::Rewrite))
    begin_page({Sweep::Purpose::Rewrite}, effects);
}

void CasPaxos::on_rewritten(Era era, Effects& effects) {
  if (era != view_.era || era == floors_.rewritten) return;
  floors_.rewritten = era;
  persist(floors_, effects);
  advance_change(effects);
}

void CasPaxos::end_change(OutcomeKind kind, Effects& effects) {
  if (!change_) return;
  const bool was_proposed = change_->stage >= Change::Stage::Ready;
  if (kind == OutcomeKind::Unknown && !was_proposed) kind = OutcomeKind::Preempted;
  if (change_->stage == Change::Stage::Committed) kind = OutcomeKind::Ok;
  reply(change_->request, {.kind = kind}, effects);
  change_.reset();
  std::erase_if(
      sweeps_, [](const auto& each) { return each.second.purpose == Sweep::Purpose::AdmitChange; });
}

std::optional<View> CasPaxos::later_view_in(const std::optional<Vote>& vote) const {
  std::optional<View> view = vote ? decode<View>(state_in(vote->value)) : std::nullopt;
  if (view && !view->follows(view_)) view.reset();
  return view;
}

void CasPaxos::gossip(const PrincipalSet& recipients, Effects& effects) const {
  const Gossip message{view_, floors_.residue, votes() ? std::optional{digest_} : std::nullopt,
                       floors_.rewritten};
  send_to_each(recipients - PrincipalSet{self_}, message, effects);
}

void CasPaxos::on_gossip(PrincipalId issuer, const Gossip& message, Effects& effects) {
  const bool misses_rewrite =
      message.view.era == floors_.rewritten && message.rewritten < floors_.rewritten;
  if (message.view.era < view_.era || misses_rewrite) return gossip({issuer}, effects);
  if (message.view.follows(view_)) {
    // A new member must not propose without the residue of the registers that were removed.
    store_residue(message.residue, effects);
    adopt_view(message.view, effects);
  }
  on_rewritten(message.rewritten, effects);
  if (votes() && upkeep_.is_upgraded && message.digest.value_or(digest_) != digest_ &&
      upkeep_.steady_ms > next_catch_up_ms_ && !sweeps_for(Sweep::Purpose::CatchUp) &&
      !sweeps_for(Sweep::Purpose::Rewrite)) {
    begin_page({Sweep::Purpose::CatchUp}, effects);
  }
}

/// If the eras differ, the two nodes exchange their views, and the issuer has to ask again.
bool CasPaxos::shares_era(PrincipalId issuer, Era era, Effects& effects) const {
  if (era == view_.era) return true;
  effects.emplace_back(Note{&notes::other_era, {issuer.value, era}});
  gossip({issuer}, effects);
  return false;
}

/// Precondition: the view is chosen, and follows the present one.
void CasPaxos::adopt_view(const View& view, Effects& effects) {
  const PrincipalSet former = view_.membership->members;
  const bool is_added = set_view(view, effects);
  // A member that forgot the view would accept ballots of the era that it has left.
  persist(view_, effects);
  if (is_added && !recovery_) {
    effects.emplace_back(Note{&ado_notes::restored, {floors_.all}});
    compact(effects);  // A salvage must not find the erased votes either.
  }
  announce_view(effects);
  era_began_ms_ = upkeep_.steady_ms;
  std::optional<Change> own;
  if (change_ && parley::encode(change_->next) == parley::encode(view)) {
    own = std::exchange(change_, std::nullopt);
    own->stage = Change::Stage::Committed;
  }
  if (change_ && change_->next.era == view.era) end_change(OutcomeKind::Stale, effects);
  abort_tasks(effects);
  change_ = std::move(own);
  if (former.contains(self_))
    gossip(former | view.membership->members | view.membership->learners | upkeep_.hosts, effects);
  if (recovery_) return probe_for_recovery(effects);
  if (rank_ == 0U) rewrite_registers(effects);
}

/// Returns whether the view adds this node. Votes from an earlier time as a member are then
/// erased, because the tombstones that superseded them may have been removed.
bool CasPaxos::set_view(const View& view, Effects& effects) {
  abort_proposers(effects);
  const auto joined = view.joined.find(self_.value);
  const bool is_added = joined != view.joined.end() && joined->second > view_.era;
  if (is_added) erase_all_registers(effects);
  view_ = view;
  floors_.all = std::max(floors_.all, view.era << era_shift);
  highest_ = std::max(highest_, floors_.all);
  const std::vector<PrincipalId>& order = view.membership->order;
  const auto place = std::ranges::find(order, self_);
  rank_.reset();
  if (place != order.end()) rank_ = static_cast<std::uint64_t>(place - order.begin());
  return is_added;
}

void CasPaxos::announce_view(Effects& effects) const {
  effects.emplace_back(ChangeMembership{view_.membership});
  effects.emplace_back(note_of_view(view_, view_.era << era_shift));
}

}  // namespace parley::caspaxos

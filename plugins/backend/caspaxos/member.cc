// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/member.h"

#include "core/base/assert.h"
#include "core/base/digest.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {

std::uint64_t tree_of(std::string_view partition) {
  return partition.empty() ? 0 : fingerprint(view_of(partition));
}

Position position_of(const std::optional<Vote>& base) {
  return base ? Position{base->ballot, 1} : Position{};
}

void reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(Reply{request, SharedBytes{encode_outcome(outcome)}});
}

SharedBytes state_in(ByteView value) {
  Reader in{value};
  in.varint();
  return SharedBytes{in.bytes()};
}

Note dropped(const Deliver& deliver) {
  return {&notes::malformed, {deliver.issuer.value, deliver.type.value}};
}

/// Every statement about one register begins with its partition and a ballot.
std::optional<Era> era_in(ByteView record) {
  Reader in{record};
  in.text();
  const Ballot ballot = as_ballot.read(in);
  return in.ok() ? std::optional{era_of(ballot)} : std::nullopt;
}

Note note_of_view(const View& view, Ballot floor) {
  return {&ado_notes::era,
          {floor, view.era, view.membership->epoch.value},
          written([&](Writer& out) { out.principals(view.membership->members); })};
}

void Member::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  if (start.replays_old_trace) rules_.reset();
  set_view({.membership = start.membership}, effects);
  const bool is_readable = recover(start.recovered);
  PARLEY_ASSERT(is_readable && "our own log does not decode");
  if (view_.membership->epoch > start.membership->epoch) announce_view(effects);
}

void Member::on_statement(const Deliver& deliver, Effects& effects) {
  if (rank_.has_value() == (deliver.type == Learn::type)) {
    // After a membership change, the statement may be meant for another role of this node.
    const bool has_changed = view_.era > 0 || era_in(deliver.record).value_or(0) > 0;
    const NoteDeclaration* const why = has_changed ? &notes::late : &notes::malformed;
    return effects.push_back(Note{why, {deliver.issuer.value, deliver.type.value}});
  }
  if (deliver.type == Learn::type) return handle(deliver, *this, &Member::on_learn, effects);
  if (deliver.type == Prepare::type) return handle(deliver, *this, &Member::on_prepare, effects);
  if (deliver.type == Promise::type) return handle(deliver, *this, &Member::on_promise, effects);
  if (deliver.type == Accept::type) return handle(deliver, *this, &Member::on_accept, effects);
  if (deliver.type == Accepted::type) return handle(deliver, *this, &Member::on_accepted, effects);
  if (deliver.type == Refused::type) return handle(deliver, *this, &Member::on_refused, effects);
  if (deliver.type == Committed::type)
    return handle(deliver, *this, &Member::on_committed, effects);
  if (deliver.type == Confirm::type) return handle(deliver, *this, &Member::on_confirm, effects);
  if (deliver.type == Confirmed::type)
    return handle(deliver, *this, &Member::on_confirmed, effects);
  if (deliver.type == type_promise_of_copy)
    return handle(deliver, *this, &Member::on_promise_of_copy, effects);
  effects.push_back(dropped(deliver));
}

void Member::set_upkeep(const Upkeep& upkeep) {
  const bool was_upgraded = std::exchange(upkeep_, upkeep).is_upgraded;
  if (!upkeep.is_upgraded) return;
  if (!abstains_) recent_ = std::max(recent_, highest_);
  if (was_upgraded) return;
  for (Entry& at : registers_) {
    at.second.used_ms = upkeep.steady_ms;
    reviews_.schedule(at, upkeep);
  }
  for (auto& [partition, proposer] : proposers_) proposer.opened_ms = upkeep.steady_ms;
}

std::optional<View> Member::later_view_in(const std::optional<Vote>& vote) const {
  std::optional<View> view = vote ? decode<View>(state_in(vote->value)) : std::nullopt;
  if (view && !view->follows(view_)) view.reset();
  return view;
}

void Member::gossip(const PrincipalSet& recipients, Effects& effects) const {
  const Gossip message{view_, floors_.residue, votes() ? std::optional{digest_} : std::nullopt,
                       floors_.rewritten};
  send_to_each(recipients - PrincipalSet{self_}, message, effects);
}

/// If the eras differ, the two nodes exchange their views, and the issuer has to ask again.
bool Member::shares_era(PrincipalId issuer, Era era, Effects& effects) const {
  if (era == view_.era) return true;
  effects.emplace_back(Note{&notes::other_era, {issuer.value, era}});
  gossip({issuer}, effects);
  return false;
}

/// Precondition: the view is chosen, and follows the present one.
void Member::adopt_view(const View& view, Effects& effects) {
  const bool is_added = set_view(view, effects);
  // A member that forgot the view would accept ballots of the era that it has left.
  persist(view_, effects);
  if (is_added && !abstains_) {
    effects.emplace_back(Note{&ado_notes::restored, {floors_.all}});
    compact(effects);  // A salvage must not find the erased votes either.
  }
  announce_view(effects);
}

/// Returns whether the view adds this node. Votes from an earlier time as a member are then
/// erased, because the tombstones that superseded them may have been removed.
bool Member::set_view(const View& view, Effects& effects) {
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

void Member::announce_view(Effects& effects) const {
  effects.emplace_back(ChangeMembership{view_.membership});
  effects.emplace_back(note_of_view(view_, view_.era << era_shift));
}

std::optional<SharedBytes> Member::local_state(std::string_view partition) const {
  const auto at = registers_.find(partition);
  if (at == registers_.end() || !at->second.accepted) return std::nullopt;
  return state_in(at->second.accepted->value);
}

Member::Proposer* Member::proposer_at(std::string_view partition) {
  const auto found = proposers_.find(partition);
  return found == proposers_.end() ? nullptr : &found->second;
}

PrincipalSet Member::peers() const {
  PrincipalSet others = view_.membership->members;
  others.erase(self_);
  return others;
}

}  // namespace parley::caspaxos

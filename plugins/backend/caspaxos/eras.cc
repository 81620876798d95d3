// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/eras.h"

#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

constexpr std::uint64_t gossip_period_ms = 500;
constexpr std::uint64_t rewrite_delay_per_rank_ms = 5'000;
/// In periods of Sweeps::timer.
constexpr std::uint64_t change_age_max = 90;

}  // namespace

void Eras::on_reconfigure(const Submit& submit, Effects& effects) {
  if (!member_->votes() || change_)
    return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  const Membership& now = *member_->view().membership;
  const Membership next = decode_reconfiguration(submit.value).value_or(now);
  const PrincipalSet added = next.members - now.members;
  if (next.epoch <= now.epoch || added.size() + (now.members - next.members).size() > 1 ||
      member_->view().era == era_max) {
    effects.emplace_back(Note{&notes::change_refused, {next.epoch.value}});
    return reply(submit.request, {.kind = OutcomeKind::Stale}, effects);
  }
  View view{member_->view().era + 1, std::make_shared<const Membership>(next),
            member_->view().joined};
  added.for_each([&](PrincipalId member) { view.joined[member.value] = view.era; });
  change_ = Change{submit.request, std::move(view)};
  sweeps_->start_timer(effects);
  advance_change(effects);
}

void Eras::advance_change(Effects& effects) {
  if (!change_) return;
  const bool is_rewritten =
      member_->floors().rewritten == member_->view().era || mutated(Mutation::ChangeWithoutRewrite);
  if (change_->stage == Change::Stage::Committed) {
    // Only the rewrite lets the new members tolerate as many lost disks as their number suggests.
    if (is_rewritten) return end_change(OutcomeKind::Ok, effects);
    member_->gossip(member_->peers(), effects);
    constexpr std::uint64_t first_member_age_max = 15;
    if (change_->age > first_member_age_max) rewrite_registers(effects);
  } else if (!is_rewritten) {
    rewrite_registers(effects);
  } else if (change_->stage == Change::Stage::Rewriting) {
    effects.emplace_back(note_of_view(change_->next, 0));
    change_->stage = Change::Stage::Probing;
    const PrincipalSet& next = change_->next.membership->members;
    sweeps_->begin_page({Sweep::Purpose::AdmitChange, {}, {.is_probe = true}, next}, effects);
  } else if (change_->stage == Change::Stage::Ready) {
    change_->stage = Change::Stage::Proposing;
    chores_->begin({Chore::Kind::ProposeView, Partition{view_partition}}, effects);
  }
}

void Eras::on_sweep_result(SweepResult result, Effects& effects) {
  switch (result) {
    case SweepResult::None:
      return;
    case SweepResult::ChangeAdmitted:
      change_->stage = Change::Stage::Ready;
      return advance_change(effects);
    case SweepResult::ChangeRefused:
      return end_change(OutcomeKind::NoQuorum, effects);
    case SweepResult::Rewritten:
      effects.emplace_back(Note{&notes::rewritten, {member_->view().era}});
      on_rewritten(member_->view().era, effects);
      return member_->gossip(member_->peers(), effects);
  }
}

void Eras::on_chore_end(const Chore& chore) {
  if (chore.kind == Chore::Kind::ProposeView && proposal() != nullptr)
    change_->stage = Change::Stage::Ready;
}

void Eras::on_view_adopted(Effects& effects) {
  restart_clock();
  if (!change_) return;
  if (parley::encode(change_->next) == parley::encode(member_->view())) {
    change_->stage = Change::Stage::Committed;
  } else {
    const bool has_lost = change_->next.era == member_->view().era;
    end_change(has_lost ? OutcomeKind::Stale : OutcomeKind::Unknown, effects);
  }
}

void Eras::on_timer(Effects& effects) {
  if (change_ && ++change_->age > change_age_max) abort(effects);
  advance_change(effects);
}

bool Eras::gossip_if_due(Effects& effects) {
  const std::uint64_t now = member_->upkeep().steady_ms;
  if (now < next_gossip_ms_) return false;
  next_gossip_ms_ = now + gossip_period_ms;
  PrincipalSet recipients = member_->peers();
  // All members that this node knows of may have been replaced.
  const std::vector<PrincipalId> hosts = member_->upkeep().hosts.members();
  if (member_->view().era > 0 && !hosts.empty())
    recipients.insert(hosts[now / gossip_period_ms % hosts.size()]);
  member_->gossip(recipients, effects);
  return true;
}

void Eras::rewrite_if_due(Effects& effects) {
  const std::uint64_t waited_ms = member_->upkeep().steady_ms - era_began_ms_;
  if (member_->rank() && waited_ms >= *member_->rank() * rewrite_delay_per_rank_ms)
    rewrite_registers(effects);
}

void Eras::rewrite_registers(Effects& effects) {
  if (member_->floors().rewritten == member_->view().era || mutated(Mutation::ChangeWithoutRewrite))
    return;
  if (member_->votes() && !sweeps_->sweeps_for(Sweep::Purpose::Rewrite))
    sweeps_->begin_page({Sweep::Purpose::Rewrite}, effects);
}

void Eras::on_rewritten(Era era, Effects& effects) {
  if (era != member_->view().era || era == member_->floors().rewritten) return;
  member_->mark_rewritten(effects);
  advance_change(effects);
}

void Eras::end_change(OutcomeKind kind, Effects& effects) {
  if (!change_) return;
  const bool was_proposed = change_->stage >= Change::Stage::Ready;
  if (kind == OutcomeKind::Unknown && !was_proposed) kind = OutcomeKind::Preempted;
  if (change_->stage == Change::Stage::Committed) kind = OutcomeKind::Ok;
  reply(change_->request, {.kind = kind}, effects);
  change_.reset();
  sweeps_->cancel(Sweep::Purpose::AdmitChange);
}

void Eras::encode(StateWriter& out) const {
  write_numbers(out, {era_began_ms_, next_gossip_ms_});
  out.flag(change_.has_value());
  if (!change_) return;
  write_numbers(out,
                {change_->request.value, static_cast<std::uint64_t>(change_->stage), change_->age});
  out.bytes(parley::encode(change_->next));
}

}  // namespace parley::caspaxos

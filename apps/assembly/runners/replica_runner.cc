// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/replica_runner.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/runners/runner_notes.h"
#include "apps/service/cluster_versions.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

/// A role that has more to fire than one step allows takes no input, so it gets several chances.
constexpr std::uint32_t restored_offers_max = 4;

}  // namespace

ReplicaRunner::ReplicaRunner(std::unique_ptr<Consensus> consensus, const BackendSpec& spec,
                             std::size_t attestations)
    : RoleRunner(std::move(consensus)),
      behind_(find_role_port(spec.role_outputs, "behind")),
      restored_(find_role_port(spec.role_inputs, "restored")),
      source_((spec.members | spec.clients) - PrincipalSet{spec.self}, spec.hash),
      fetcher_(spec.members - PrincipalSet{spec.self}, attestations, spec.hash) {}

bool ReplicaRunner::are_members_current() const {
  return snapshots_.is_in_charge();
}

std::uint32_t ReplicaRunner::rules_version() const {
  const auto* const state = dynamic_cast<const SessionObject*>(&replica_state());
  return state == nullptr ? 0 : state->settings().version();
}

void ReplicaRunner::start_role(const Start& start, const Recovered& log, Effects& effects) {
  writes_in_background_ = start.background_writes;
  run(Start{start.self, start.membership, log, start.background_writes, start.replays_old_trace},
      effects);
}

void ReplicaRunner::write_snapshot_parts(Effects& effects) {
  const ReplicaStatus status = replica_status();
  const bool was_storing = is_storing_state();
  snapshots_.on_timer(consensus(), snapshot_head(), replica_state(),
                      {status.committed, status.last}, effects);
  if (was_storing && !is_storing_state()) announce_restored(effects);
}

bool ReplicaRunner::step_snapshots(const Input& input, Effects& effects) {
  const auto* const submit = std::get_if<Submit>(&input);
  const auto* const fired = std::get_if<TimerFired>(&input);
  if (fired != nullptr && fired->timer == SteppedSnapshot::timer) {
    write_snapshot_parts(effects);
  } else if (submit == nullptr ||
             (submit->port != port_compaction && submit->port != port_checkpoint)) {
    return false;
  } else if (submit->port == port_compaction) {
    snapshots_.is_in_charge() ? snapshots_.on_order(*submit, consensus(), effects)
                              : effects.push_back(Reply{submit->request, {}});
  } else if (snapshots_.is_in_charge() && !submit->value.empty()) {
    snapshots_.on_checkpoint(submit->request);
  } else if (snapshots_.is_in_charge() && writes_only_parts()) {
    snapshots_.on_checkpoint(submit->request);
    snapshots_.hurry();
    write_snapshot_parts(effects);
  } else {
    snapshots_.abandon();
    on_checkpoint(submit->request, effects);
  }
  return true;
}

void ReplicaRunner::encode_snapshots(StateWriter& out) const {
  if (snapshots_.is_in_charge()) snapshots_.encode(out);
}

bool ReplicaRunner::step_transfer(const Input& input, Effects& effects) {
  if (transfer::is_for_source(input)) {
    const auto current = [this] { return current_state(); };
    source_.step(input, current, effects);
    return true;
  }
  if (transfer::is_for_fetcher(input)) {
    std::optional<transfer::FetchedState> state = fetcher_.step(input, effects);
    if (state) on_fetched(*state, effects);
    return true;
  }
  const auto* fired = std::get_if<TimerFired>(&input);
  if (fired == nullptr || fired->timer != transfer::timer_restored) return false;
  offer_restored(effects);
  return true;
}

bool ReplicaRunner::hear_behind(const Output& output) {
  if (!transfers_state() || output.port != behind_) return false;
  Reader in{output.value};
  const std::uint64_t slot = in.varint();
  if (!in.finished()) return false;
  transfer_marks().wanted = std::max(transfer_marks().wanted, slot);
  covers_behind_ = slot <= slots_covered();
  heard_behind_ = true;
  return true;
}

void ReplicaRunner::follow_role(bool has_started, Effects& effects) {
  if (!snapshots_.is_in_charge() && rules_version() >= cluster_version_current_runners)
    snapshots_.take_over(consensus(), writes_in_background_);
  if (!is_drawing()) snapshots_.review(consensus(), effects);
  if (!transfers_state()) return;
  const TransferMarks& marks = transfer_marks();
  if (marks.wanted > slots_covered()) {
    fetcher_.want(marks.wanted, effects);
  } else {
    fetcher_.stop(effects);
  }
  // A crash may have come between the installation and the input.
  const bool may_not_know = std::exchange(heard_behind_, false) || has_started;
  if (may_not_know && marks.installed > 0 && offers_left_ == 0 && !is_storing_state())
    announce_restored(effects);
}

/// The role's log cannot reproduce the state, so that must be stored before the role hears of it
/// and discards its votes.
void ReplicaRunner::restore_role(Effects& effects) {
  if (is_storing_state() && transfer_marks().installed == slots_covered()) return;
  transfer_marks().installed = slots_covered();
  if (writes_only_parts()) {
    if (!snapshots_.is_in_charge()) snapshots_.take_over(consensus(), writes_in_background_);
    return snapshots_.store_state();
  }
  snapshots_.abandon();
  machine().write_snapshot(effects);
  announce_restored(effects);
}

void ReplicaRunner::on_fetched(transfer::FetchedState& state, Effects& effects) {
  if (state.slot > slots_covered() && takes_state()) {
    // Its copy of the present state would take the memory that the next one needs.
    if (writes_only_parts()) snapshots_.abandon();
    const bool is_installed = install(state, effects);
    if (is_installed) restore_role(effects);
    effects.push_back(
        Note{is_installed ? &runner_notes::transfer_installed : &runner_notes::transfer_unusable,
             {state.slot}});
  }
  follow_role(false, effects);
}

void ReplicaRunner::set_transfer_peers(const PrincipalSet& peers) {
  source_.set_fetchers(peers);
  fetcher_.set_sources(peers);
}

void ReplicaRunner::announce_restored(Effects& effects) {
  offers_left_ = restored_offers_max;
  effects.push_back(SetTimer{transfer::timer_restored, Duration{0}, Duration{0}});
}

void ReplicaRunner::offer_restored(Effects& effects) {
  const std::uint64_t slot = transfer_marks().installed;
  // A role that has gone past the installed state knows of it.
  // One whose state is still being stored hears of it afterwards.
  const bool is_known =
      slots_covered() > slot || is_storing_state() || tell(restored_, slot, effects);
  offers_left_ = is_known || offers_left_ == 0 ? 0 : offers_left_ - 1;
  heard_behind_ = false;
  follow_role(false, effects);
  if (offers_left_ > 0) {
    effects.push_back(SetTimer{transfer::timer_restored, transfer::tick, transfer::tick});
  }
}

void ReplicaRunner::encode_transfer(StateWriter& out) const {
  source_.encode(out);
  fetcher_.encode(out);
  out.varint(offers_left_);
}

}  // namespace parley

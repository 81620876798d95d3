// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/injector.h"

#include <algorithm>

#include "apps/lab/world/simulated_hosts.h"
#include "apps/lab/world/workload.h"

namespace parley {
namespace {

// What is done to a disk or network at its worst, relative to its normal pace.
constexpr std::int64_t slowdown_max = 50;
constexpr std::int32_t drift_beyond_ppm_max = 500'000;
constexpr std::uint64_t bytes_per_second_min = 4'000;
constexpr std::uint64_t bandwidth_doublings = 8;

bool is_share(FaultClass fault) {
  return fault == FaultClass::Loss || fault == FaultClass::Duplicate ||
         fault == FaultClass::Reorder || fault == FaultClass::Corrupt;
}

std::uint64_t stream_of(std::uint64_t seed, FaultClass fault, std::uint64_t ordinal) {
  Fingerprint sum;
  sum.add(seed);
  sum.add(static_cast<std::uint64_t>(fault));
  sum.add(ordinal);
  return sum.value();
}

}  // namespace

Injector::Injector(World& world, const InjectorSetting& setting)
    : world_(world), setting_(setting), network_(world.network().setting) {
  for (const FaultPlan& plan : setting.faults) {
    const auto same = [&](const Entry& entry) { return entry.plan.fault == plan.fault; };
    const auto ordinal =
        static_cast<std::uint64_t>(std::count_if(entries_.begin(), entries_.end(), same));
    entries_.push_back({plan, Prng{stream_of(setting.seed, plan.fault, ordinal)}});
    entries_.back().tempo = 1u << entries_.back().prng.below(tempos_count);
  }
}

void Injector::begin() {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    const Duration from = ticks(entry.plan.ticks.from);
    if (is_share(entry.plan.fault)) {
      const auto share =
          static_cast<std::uint32_t>(entry.prng.below(std::uint64_t{entry.plan.per_million} + 1));
      set_alarm(from, What::StartShare, i, share);
      set_alarm(window_end(entry.plan), What::EndShare, i);
    } else {
      set_alarm(
          from + paced(entry, entry.prng.below(2 * std::uint64_t{entry.plan.every_ticks} + 1)),
          What::Episode, i);
    }
  }
}

Duration Injector::window_end(const FaultPlan& plan) const {
  return ticks(plan.ticks.to == 0 ? setting_.hurt_ticks
                                  : std::min(plan.ticks.to, setting_.hurt_ticks));
}

void Injector::set_alarm(Duration at, What what, std::size_t entry, std::uint32_t detail) {
  const Alarm alarm{Alarm::Owner::Injector, static_cast<std::uint8_t>(what),
                    static_cast<std::uint16_t>(entry), detail};
  world_.alarm(at, alarm.token());
}

void Injector::on_alarm(const Alarm& alarm) {
  if (healed_) return;
  switch (static_cast<What>(alarm.what)) {
    case What::StartShare:
      return set_share(entries_[alarm.entry].plan.fault, alarm.detail);
    case What::EndShare:
      return set_share(entries_[alarm.entry].plan.fault, 0);
    case What::Episode:
      return begin_episode(alarm.entry);
    case What::EndEpisode:
      return end_episode(alarm.entry, PrincipalId{alarm.detail});
  }
}

void Injector::set_share(FaultClass fault, std::uint32_t per_million) {
  NetworkSetting& network = world_.network().setting;
  switch (fault) {
    case FaultClass::Loss:
      network.loss = per_million;
      return;
    case FaultClass::Duplicate:
      network.duplicate = per_million;
      return;
    case FaultClass::Reorder:
      network.reorder = per_million;
      return;
    default:
      network.corrupt = per_million;
      return;
  }
}

void Injector::begin_episode(std::size_t index) {
  Entry& entry = entries_[index];
  Prng& prng = entry.prng;
  if (world_.now() >= window_end(entry.plan)) return;
  const auto every = static_cast<std::uint64_t>(entry.plan.every_ticks);
  set_alarm(world_.now() + paced(entry, 1 + prng.below(2 * every + 1)), What::Episode, index);
  const TickRange& lasts = entry.plan.lasts_ticks;
  const Duration end =
      world_.now() + paced(entry, static_cast<std::uint64_t>(prng.between(lasts.from, lasts.to)));

  PrincipalId node{};
  const FaultClass fault = entry.plan.fault;
  if (!pick_alive(entry, node, fault == FaultClass::CrashRestart)) return;
  switch (fault) {
    case FaultClass::Partition:
      cut_links(entry);
      break;
    case FaultClass::CrashRestart:
      world_.crash(node, entry.plan.torn_writes);
      break;
    case FaultClass::Pause:
      world_.pause(node, std::min(end, ticks(setting_.hurt_ticks)));
      return;
    case FaultClass::Delay:
      world_.network().setting.delay_max = network_.delay_max * prng.between(2, slowdown_max);
      break;
    case FaultClass::SlowDisk:
      world_.slow_disks(prng.between(2, slowdown_max));
      break;
    case FaultClass::ClockDrift: {
      // Only fast, so that of two clocks neither runs faster by more than the bound.
      const auto bound = static_cast<std::int64_t>(setting_.drift_bound_ppm);
      world_.drift(node, static_cast<std::int32_t>(prng.between(0, bound)));
      return;
    }
    case FaultClass::DriftBeyondBound:
      world_.drift(node, static_cast<std::int32_t>(
                             prng.between(-drift_beyond_ppm_max, drift_beyond_ppm_max)));
      return;
    case FaultClass::ChangeMembers:
      if (setting_.change_members) setting_.change_members(prng);
      return;
    case FaultClass::OneWayLink:
    case FaultClass::BlackHole:
      cut_one_link(entry, node);
      break;
    case FaultClass::LimitedBandwidth:
      world_.network().limit_bandwidth(node,
                                       bytes_per_second_min << prng.below(bandwidth_doublings));
      break;
    case FaultClass::WallClockJump:
      if (setting_.hosts == nullptr || !setting_.hosts->jump(node, prng)) return;
      break;
    default:
      if (is_cluster_fault(fault)) return setting_.disturb(fault, node, end - world_.now());
      if (!setting_.damage_disk || !setting_.damage_disk(fault, node, prng)) return;
  }
  set_alarm(end, What::EndEpisode, index, node.value);
}

void Injector::end_episode(std::size_t index, PrincipalId node) {
  Entry& entry = entries_[index];
  switch (is_storage_fault(entry.plan.fault) ? FaultClass::CrashRestart : entry.plan.fault) {
    case FaultClass::WallClockJump:
      return setting_.hosts->correct(node);
    case FaultClass::LimitedBandwidth:
      return world_.network().limit_bandwidth(node, 0);
    case FaultClass::OneWayLink:
    case FaultClass::BlackHole:
    case FaultClass::Partition:
      for (const auto& [from, to] : entry.cut) world_.network().block(from, to, false);
      entry.cut.clear();
      return;
    case FaultClass::CrashRestart:
      start(node);
      return;
    case FaultClass::Delay:
      world_.network().setting.delay_max = network_.delay_max;
      return;
    case FaultClass::SlowDisk:
      world_.slow_disks(1);
      return;
    default:
      return;
  }
}

/// Effect: splits the nodes into two sides, in one direction or in both.
void Injector::cut_links(Entry& entry) {
  if (!entry.cut.empty() || !Network::tells_links_apart(world_.nodes_count())) return;
  const bool one_way = entry.plan.one_way && entry.prng.below(3) == 0;
  std::vector<bool> far(world_.nodes_count());
  for (std::size_t node = 0; node < far.size(); ++node) far[node] = entry.prng.below(2) == 1;
  for (std::uint32_t from = 0; from < far.size(); ++from) {
    for (std::uint32_t to = 0; to < far.size(); ++to) {
      if (far[from] == far[to] || (one_way && far[from])) continue;
      // A link that another partition holds stays that one's to open.
      if (world_.network().blocked(PrincipalId{from}, PrincipalId{to})) continue;
      world_.network().block(PrincipalId{from}, PrincipalId{to}, true);
      entry.cut.emplace_back(PrincipalId{from}, PrincipalId{to});
    }
  }
}

/// Silently drops what the node sends to one other node, and for a black hole the answers too.
void Injector::cut_one_link(Entry& entry, PrincipalId node) {
  const std::uint32_t count = world_.nodes_count();
  if (!entry.cut.empty() || count < 2 || !Network::tells_links_apart(count)) return;
  const auto distance = static_cast<std::uint32_t>(1 + entry.prng.below(count - 1));
  const PrincipalId other{(node.value + distance) % count};
  const auto cut = [&](PrincipalId from, PrincipalId to) {
    if (world_.network().blocked(from, to)) return;
    world_.network().block(from, to, true);
    entry.cut.emplace_back(from, to);
  };
  cut(node, other);
  if (entry.plan.fault == FaultClass::BlackHole) cut(other, node);
}

bool Injector::pick_alive(Entry& entry, PrincipalId& node, bool crashable_only) {
  const std::uint32_t count = world_.nodes_count();
  const auto start = static_cast<std::uint32_t>(entry.prng.below(count));
  for (std::uint32_t i = 0; i < count; ++i) {
    node = PrincipalId{(start + i) % count};
    if (!world_.alive(node)) continue;
    if (!crashable_only || setting_.crashable.contains(node)) return true;
  }
  return false;
}

void Injector::start(PrincipalId node) {
  if (!world_.alive(node)) setting_.start ? setting_.start(node) : world_.restart(node);
}

void Injector::heal() {
  healed_ = true;
  world_.network().unblock_all();
  world_.network().setting = network_;
  world_.network().limit_bandwidth({}, 0);
  world_.slow_disks(1);
  if (setting_.hosts != nullptr) setting_.hosts->correct_all();
  for (std::uint32_t i = 0; i < world_.nodes_count(); ++i) {
    const PrincipalId node{i};
    world_.drift(node, 0);
    start(node);
  }
}

}  // namespace parley

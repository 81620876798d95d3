// SPDX-License-Identifier: Apache-2.0
#include "apps/service/disk/space_policy.h"

#include "apps/service/disk/snapshot_schedule.h"

namespace parley {
namespace {

constexpr std::uint64_t space_margin_max = std::uint64_t{128} << 20;
constexpr std::uint64_t garbage_worth_min = std::uint64_t{256} << 10;
constexpr std::uint64_t last_cleanup_bytes = std::uint64_t{64} << 10;
/// Below this surplus, garbage may be what keeps the largest writes out.
constexpr std::uint64_t large_write_surplus = std::uint64_t{256} << 20;
constexpr Duration garbage_age_max = 2s;
/// How long a store may take to free the files that a snapshot has made obsolete.
constexpr Duration space_settling_time = 700ms;
/// A shortage counts as a full disk after this long, even if the node is still compacting.
constexpr Duration shortage_time_max = 4s;

/// Returns for how long the condition has held.
Duration held_for(bool holds, std::optional<Duration>& since, Duration now) {
  since = holds ? std::optional{since.value_or(now)} : std::nullopt;
  return now - since.value_or(now);
}

}  // namespace

SpacePolicy::Plan SpacePolicy::update(Duration now, const Reading& reading) {
  const std::uint64_t usable = minus_or_zero(reading.room, working_bytes);
  const std::uint64_t spare = minus_or_zero(usable, reading.snapshots);
  Plan plan{.margin = std::min(reading.capacity / 8, space_margin_max)};
  plan.surplus = minus_or_zero(spare, plan.margin);

  const bool has_garbage =
      reading.garbage >= std::max(std::min(plan.margin / 4, spare / 2), garbage_worth_min);
  const bool will_compact = has_garbage && plan.surplus < large_write_surplus;
  const Duration age = held_for(will_compact && !reading.is_compacting, garbage_since_, now);
  plan.compacts = has_garbage && (plan.surplus < reading.garbage / 2 || age >= garbage_age_max);

  // Two thresholds, so that the node does not alternate between refusing and resuming.
  const bool is_short = plan.surplus <= plan.margin / (is_full_ ? 4 : 8);
  if (reading.is_compacting || will_compact || (is_short && !short_since_))
    settles_at_ = now + space_settling_time;
  const Duration shortage = held_for(is_short, short_since_, now);
  is_full_ = is_short && (is_full_ || now >= settles_at_ || shortage >= shortage_time_max);

  // A write takes its size in the log, and again in the next snapshot.
  if (plan.surplus / 2 >= SpaceOffer::ample) return plan;
  plan.offer = {.growth = is_short ? 0 : plan.surplus / 2,
                .cleanup = std::max(spare / 2, std::min(usable / 8, last_cleanup_bytes)),
                .is_freeing = !is_full_ && now < settles_at_};
  return plan;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/state.h"

#include "core/api/managed_object.h"

namespace parley::mvcc {
namespace {

/// About how many keys one method deletes for expired leases, and how many versions it frees.
constexpr std::size_t upkeep_steps = 1'024;
/// More writes than a recovery or a restore can lose.
constexpr std::int64_t revision_jump = 1'000'000'000;
/// Revisions from here on come from the microseconds of a timestamp. They jump by only one second,
/// because a new cluster that continues at the present time must still be ahead of them.
constexpr std::int64_t timed_revision_min = 1'000'000'000'000'000;
constexpr std::int64_t timed_revision_jump = 1'000'000;
/// The year 2109. Its microseconds are still exact in the doubles of JavaScript clients.
constexpr std::uint64_t stamp_ms_max = std::uint64_t{1} << 42;
constexpr std::int64_t age_marks_per_period = 10;

}  // namespace

Upkeep State::upkeep() const {
  if (history.is_sweeping() || leases.first_expired() != nullptr) return Upkeep::Urgent;
  return awaits_time || leases.size() > 0 ? Upkeep::Periodic : Upkeep::None;
}

void State::begin_method(std::uint64_t stamp) {
  ++applied;
  const auto stamp_ms =
      static_cast<std::int64_t>(std::min(stamp & ~stamp_provisional_bit, stamp_ms_max));
  leases.observe(stamp_ms);
  if (awaits_time && stamp_ms > 0 && (stamp & stamp_provisional_bit) == 0) {
    // Two new clusters that are restored from one backup would otherwise repeat their revisions.
    if (stamp_ms * 1'000 > history.revision())
      history.jump_to(stamp_ms * 1'000, last_final_revision());
    awaits_time = false;
  }
  for (std::size_t steps = 0; steps < upkeep_steps && leases.first_expired() != nullptr;)
    steps += 1 + revoke(leases.first_expired()->id);
}

void State::end_method(std::int64_t keep_history_ms, std::size_t changes) {
  compact_by_age(keep_history_ms);
  history.sweep(upkeep_steps + 2 * changes);
}

void State::compact_by_age(std::int64_t keep_history_ms) {
  const std::int64_t now_ms = leases.clock().logged_ms;
  if (keep_history_ms == 0 || now_ms == 0) return age_marks.clear();
  // A mark from the future would stop all compactions until then.
  for (AgeMark& mark : age_marks) mark.stamp_ms = std::min(mark.stamp_ms, now_ms);
  while (!age_marks.empty() && age_marks.front().stamp_ms + keep_history_ms <= now_ms) {
    if (age_marks.front().revision > history.compacted())
      history.compact(age_marks.front().revision);
    age_marks.erase(age_marks.begin());
  }
  const bool is_due = age_marks.empty() ||
                      now_ms - age_marks.back().stamp_ms > keep_history_ms / age_marks_per_period;
  if (is_due && age_marks.size() < age_marks_max) age_marks.push_back({now_ms, history.revision()});
}

std::size_t State::revoke(std::int64_t lease) {
  const std::vector<Version> keys = history.keys_of_lease(lease);
  for (const Version& each : keys) history.erase(each.key());
  history.commit();
  leases.erase(lease);
  return keys.size();
}

/// Until the jump to the time, another recovery may have used the same revisions.
std::int64_t State::last_final_revision() const {
  return awaits_time ? history.compacted() - 1 : history.revision();
}

void State::jump_above(std::int64_t highest, std::int64_t kept_revision) {
  history.jump_to(highest + (highest < timed_revision_min ? revision_jump : timed_revision_jump),
                  kept_revision);
  awaits_time = true;
}

void State::renumber_after(std::int64_t revision) {
  if (revision < history.revision())
    jump_above(history.revision(), std::min(revision, last_final_revision()));
}

void State::leave_behind(const State& other) {
  applied = std::max(applied, other.applied) + revision_jump;
  jump_above(std::max(history.revision(), other.history.revision()), last_final_revision());
  age_marks.clear();
  // Their holders may have renewed them in the other state.
  leases.renew_all();
}

}  // namespace parley::mvcc

// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/progress_watch.h"

#include <algorithm>

namespace parley {
namespace {

constexpr std::uint8_t report_stalled = 1;
constexpr std::uint8_t report_counts = 2;

/// Longer than the exclusion of a failed member takes by default, and short enough for a report to
/// cross a hierarchy of three levels within three seconds.
constexpr Duration stall_time = 1'800ms;
constexpr std::int64_t stall_periods_min = 32;  ///< A round of gossip takes many periods.
constexpr std::int64_t stall_beats_min = 4;

std::uint32_t steps_in_stall_time(Duration step, std::int64_t least) {
  const std::int64_t steps = stall_time / std::max(step, Duration{1});
  return static_cast<std::uint32_t>(std::max(steps, least));
}

}  // namespace

ProgressWatch::ProgressWatch(PrincipalId self, Duration period, Duration heartbeat)
    : self_(self),
      stall_periods_(steps_in_stall_time(period, stall_periods_min)),
      stall_beats_(steps_in_stall_time(heartbeat, stall_beats_min)) {}

void ProgressWatch::configure(const HierarchyPart& part) {
  // The last report stays valid when a leader changes, so that health does not flap. It does not
  // when an entity was renewed, because that entity is a candidate from then on.
  bool is_renewed = part.empty();
  for (std::size_t level = 0; level < std::min(part.size(), part_.size()); ++level) {
    is_renewed = is_renewed || part[level]->renewed != part_[level]->renewed;
  }
  if (is_renewed) counts_above_ = false;
  part_ = part;
  const auto led = std::ranges::count_if(part, [&](const auto& entity) { return leads(*entity); });
  waited_.resize(static_cast<std::size_t>(led));
  stalled_below_ &= hosts_in({part.begin(), part.begin() + led});
  if (waited_.size() == part.size()) stalled_above_ = false;
  if (part.empty()) has_silent_neighbour_ = false;
}

void ProgressWatch::tick(const Stack& stack) {
  for (std::size_t level = 0; level < waited_.size(); ++level) {
    const std::uint32_t counted = std::min(waited_[level] + 1, stall_periods_);
    waited_[level] = std::min(counted, stack.periods_since_round(level + 1).value_or(counted));
  }
}

void ProgressWatch::beat(const Neighbours& neighbours, const Detours& detours) {
  has_silent_neighbour_ = std::ranges::any_of(neighbours.all(), [&](const Neighbour& one) {
    return std::max(one.silence, detours.unanswered(one.host)) >= stall_beats_;
  });
}

std::size_t ProgressWatch::level_with(PrincipalId peer) const {
  const auto found = std::ranges::find_if(part_, [&](const SharedEntity& entity) {
    return std::ranges::find(entity->members, peer, &EntityMember::host) != entity->members.end();
  });
  return static_cast<std::size_t>(found - part_.begin());
}

Bytes ProgressWatch::report_for(PrincipalId peer) const {
  const std::size_t level = level_with(peer);
  if (level == part_.size()) return {};
  // A stall that came from above is not reported back up, or it would never clear.
  const bool stalled = leads(*part_[level]) ? is_stalled() : is_stalled_here();
  Bytes report;
  Writer out{report};
  out.varint(part_[level]->epoch.value);
  out.u8(static_cast<std::uint8_t>((stalled ? report_stalled : 0) |
                                   (counts_from(level + 1) ? report_counts : 0)));
  return report;
}

void ProgressWatch::on_report(PrincipalId from, ByteView report) {
  Reader in{report};
  const Epoch epoch{in.varint()};
  const std::uint8_t flags = in.u8();
  const std::size_t level = level_with(from);
  if (!in.finished() || level == part_.size() || epoch < part_[level]->renewed) return;
  const bool stalled = (flags & report_stalled) != 0;
  if (leads(*part_[level])) {
    stalled_below_.erase(from);
    if (stalled) stalled_below_.insert(from);
  } else if (part_[level]->members.front().host == from) {
    stalled_above_ = stalled;
    counts_above_ = (flags & report_counts) != 0;
  }
}

bool ProgressWatch::counts_from(std::size_t level) const {
  if (part_.empty()) return false;
  for (; level < part_.size(); ++level) {
    const std::vector<EntityMember>& members = part_[level]->members;
    const auto own = std::ranges::find(members, self_, &EntityMember::host);
    if (own == members.end() || !own->full) return false;
  }
  // The leader of a domain has no entity above it until the Oracle above has accepted it.
  return part_.back()->is_root() || (!leads(*part_.back()) && counts_above_);
}

bool ProgressWatch::is_stalled_here() const {
  return has_silent_neighbour_ || !stalled_below_.empty() ||
         std::ranges::find(waited_, stall_periods_) != waited_.end();
}

void ProgressWatch::encode(StateWriter& out) const {
  for (const std::uint32_t periods : waited_) out.varint(periods);
  out.principals(stalled_below_);
  for (const bool flag : {has_silent_neighbour_, stalled_above_, counts_above_}) out.flag(flag);
}

}  // namespace parley

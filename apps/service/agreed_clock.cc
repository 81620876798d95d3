// SPDX-License-Identifier: Apache-2.0
#include "apps/service/agreed_clock.h"

#include <algorithm>

#include "core/api/membership.h"

namespace parley {
namespace {

// Readings are cut to these bounds, so that no sum of them overflows.
constexpr Duration monotonic_reading_max{std::int64_t{1} << 59};  // 18 years.
constexpr Duration wall_reading_max{std::int64_t{5} << 60};       // The year 2152.

/// A peer whose clock is known less exactly than this, or than skew_max, is not counted.
constexpr Duration uncertainty_allowed = 1s;

void write_span(Writer& out, Duration span) {
  out.u64(static_cast<std::uint64_t>(span.count()));
}

Duration read_span(Reader& in, Duration min, Duration max) {
  return std::clamp(Duration{static_cast<std::int64_t>(in.u64())}, min, max);
}

Duration drift_within(Duration span) {
  return span / AgreedClock::drift_max_inverse;
}

Duration wall_offset_of(const ClockReading& reading) {
  return std::clamp(reading.wall, Duration{}, wall_reading_max) - reading.monotonic;
}

}  // namespace

void write_clock_report(Writer& out, const ClockReport& report) {
  out.u64(report.incarnation);
  write_span(out, report.reading.monotonic);
  write_span(out, report.reading.wall);
  out.u8(static_cast<std::uint8_t>(report.source));
  write_span(out, report.time);
  out.u64(report.echo_incarnation);
  write_span(out, report.echo_lead);
}

ClockReport read_clock_report(Reader& in) {
  ClockReport report;
  report.incarnation = in.u64();
  report.reading.monotonic = read_span(in, {}, monotonic_reading_max);
  report.reading.wall = read_span(in, {}, wall_reading_max);
  report.source = static_cast<TimeSource>(in.u8());
  report.time = read_span(in, {}, wall_reading_max);
  report.echo_incarnation = in.u64();
  report.echo_lead = read_span(in, -monotonic_reading_max, monotonic_reading_max);
  if (report.incarnation == 0 || report.source > TimeSource::Agreed) in.fail();
  return report;
}

void AgreedClock::receive(PrincipalId peer, const ClockReport& report, Duration monotonic) {
  Peer& known = peers_[peer];
  const Duration sample = report.reading.monotonic - monotonic;
  Duration lead = sample;
  if (known.report.incarnation == report.incarnation) {
    if (report.reading.monotonic <= known.report.reading.monotonic) return;
    // The report that was delayed least gives the best bound.
    lead = std::max(sample, known.lead_min - drift_within(monotonic - known.received_at));
  }
  // The bounds cross if a monotonic clock stood still, as it may in a paused virtual machine.
  if (report.echo_incarnation == incarnation_ && lead > -report.echo_lead) lead = sample;
  known = {report, monotonic, lead};
}

ClockReport AgreedClock::report_for(PrincipalId peer, const ClockReading& now) const {
  ClockReport report{incarnation_, now, source_, time_at(now.monotonic)};
  if (is_gateway_ && !offset_max_) report.time = {};
  if (const auto found = peers_.find(peer); found != peers_.end()) {
    const Peer& known = found->second;
    report.echo_incarnation = known.report.incarnation;
    report.echo_lead = known.lead_min - drift_within(now.monotonic - known.received_at);
  }
  return report;
}

bool AgreedClock::is_starting(Duration monotonic) const {
  return source_ == TimeSource::Unknown ||
         std::any_of(peers_.begin(), peers_.end(), [&](const auto& each) {
           return each.second.report.source == TimeSource::Unknown &&
                  monotonic - each.second.received_at < report_interval;
         });
}

/// Nullopt if the peer's report is too old or too uncertain to count.
std::optional<AgreedClock::Lead> AgreedClock::lead_of(const Peer& peer, Duration monotonic) const {
  if (mutation_ == ClockMutation::IgnoresDelay) return Lead{peer.lead_min, peer.lead_min};
  if (peer.report.echo_incarnation != incarnation_) return std::nullopt;
  const Duration drift = drift_within(report_age_max);
  const Lead lead{peer.lead_min - drift, -peer.report.echo_lead + drift};
  const Duration age_max = monotonic + lead.max - peer.report.reading.monotonic;
  const bool usable = age_max <= report_age_max && lead.min <= lead.max &&
                      lead.max - lead.min <= std::max(skew_max_, uncertainty_allowed);
  return usable ? std::optional{lead} : std::nullopt;
}

/// The wall clocks of the members that count, minus this node's monotonic clock, in order.
std::vector<Duration> AgreedClock::wall_offsets(const ClockReading& now,
                                                const PrincipalSet& members) const {
  const Duration own = wall_offset_of(now);
  std::vector<Duration> walls;
  if (members.contains(self_)) walls.push_back(own);
  for (const auto& [id, peer] : peers_) {
    const std::optional<Lead> lead = lead_of(peer, now.monotonic);
    if (!lead || !members.contains(id)) continue;
    const Duration theirs = wall_offset_of(peer.report.reading);
    // Synchronised clocks are far more exact than this measurement, which must not blur them.
    const bool may_be_equal = theirs + lead->min <= own && own <= theirs + lead->max;
    walls.push_back(may_be_equal ? own : theirs + lead->middle());
  }
  std::sort(walls.begin(), walls.end());
  return walls;
}

/// Returns false unless so many clocks agree, which must be a majority.
bool AgreedClock::adopt_median(const std::vector<Duration>& walls, std::size_t needed) {
  if (mutation_ == ClockMutation::MinorityAgrees) needed = majority(walls.size());
  source_ = std::min(source_, TimeSource::Holdover);
  for (std::size_t first = 0; first + needed <= walls.size(); ++first) {
    const Duration spread = walls[first + needed - 1] - walls[first];
    if (spread > skew_max_ && mutation_ != ClockMutation::IgnoresSkewMax) continue;
    // Both medians lie among the clocks that agree. The nearer one makes the smaller step.
    const Duration lower = walls[(walls.size() - 1) / 2];
    const Duration upper = walls[walls.size() / 2];
    offset_ =
        source_ == TimeSource::Holdover && offset_ > lower + (upper - lower) / 2 ? upper : lower;
    source_ = TimeSource::Agreed;
    return true;
  }
  return false;
}

/// Takes the time of a peer that has a better source. Among equal sources the latest time wins, as
/// it does in the log. Only a lower bound of it is taken, so that nodes do not push each other on.
void AgreedClock::follow_peers(Duration monotonic) {
  for (const auto& [id, peer] : peers_) {
    const std::optional<Lead> lead = lead_of(peer, monotonic);
    if (!lead || peer.report.source < source_) continue;
    const Duration theirs = peer.report.time - peer.report.reading.monotonic + lead->min;
    offset_ = peer.report.source > source_ ? theirs : std::max(offset_, theirs);
    source_ = peer.report.source;
  }
  source_ = std::min(source_, TimeSource::Holdover);
}

/// `measured`: how many members' clocks count. Members whose reports are too slow for that still
/// show that they run, and writes must go on.
void AgreedClock::start_provisionally(const ClockReading& now, const PrincipalSet& members,
                                      std::size_t measured, Duration logged) {
  std::size_t heard = members.contains(self_) ? 1 : 0;
  Duration earliest = wall_offset_of(now);
  for (const auto& [id, peer] : peers_) {
    if (!members.contains(id) || now.monotonic - peer.received_at > report_age_max) continue;
    ++heard;
    earliest = std::min(earliest, wall_offset_of(peer.report.reading) + peer.lead_min);
  }
  if (heard < majority(members.size())) return;
  if (!majority_heard_at_) majority_heard_at_ = now.monotonic;
  if (measured < members.size() && now.monotonic - *majority_heard_at_ < start_wait) return;
  source_ = TimeSource::Provisional;
  // Without a logged time the earliest clock is the one that expires no key early.
  offset_ = logged > Duration{} ? logged - now.monotonic : earliest;
  if (mutation_ == ClockMutation::StartsFromOwnClock) offset_ = wall_offset_of(now);
}

void AgreedClock::update(const ClockReading& now, const PrincipalSet& members, Duration logged) {
  logged = std::min(logged, wall_reading_max);
  const std::vector<Duration> walls = wall_offsets(now, members);
  const bool is_agreed = adopt_median(walls, majority(members.size()));
  if (mutation_ == ClockMutation::FallsBackToOwnClock && source_ == TimeSource::Holdover) {
    offset_ = wall_offset_of(now);
  } else if (!is_agreed) {
    follow_peers(now.monotonic);
    if (source_ == TimeSource::Unknown) start_provisionally(now, members, walls.size(), logged);
    if (source_ == TimeSource::Provisional) offset_ = std::max(offset_, logged - now.monotonic);
  }
  skew_ = source_ == TimeSource::Unknown ? Duration{} : wall_offset_of(now) - offset_;
}

void AgreedClock::update_gateway(const ClockReading& now, const PrincipalSet& replicas,
                                 const PrincipalSet& heard) {
  is_gateway_ = true;
  const std::size_t faulty = faulty_max(replicas.size());
  const std::size_t needed = std::max(majority(replicas.size()), 2 * faulty + 1);
  const std::vector<Duration> walls = wall_offsets(now, replicas);
  adopt_median(walls, needed);
  if (walls.size() >= needed) offset_max_ = walls[walls.size() - 1 - faulty];
  if (!majority_heard_at_ && (heard & replicas).size() >= needed)
    majority_heard_at_ = now.monotonic;
  if (source_ == TimeSource::Unknown && majority_heard_at_ &&
      now.monotonic - *majority_heard_at_ >= start_wait)
    source_ = TimeSource::Provisional;
  if (source_ <= TimeSource::Provisional)
    offset_ = std::min(wall_offset_of(now), offset_max_.value_or(Duration::max()));
  if (mutation_ == ClockMutation::FallsBackToOwnClock) offset_ = wall_offset_of(now);
  skew_ = wall_offset_of(now) - offset_;
}

Duration AgreedClock::latest_time_at(Duration monotonic, const PrincipalSet& gateways) const {
  Duration offset = offset_;
  for (const auto& [id, peer] : peers_) {
    if (gateways.contains(id))
      offset = std::max(offset, peer.report.time - peer.report.reading.monotonic + peer.lead_min);
  }
  return monotonic + offset;
}

}  // namespace parley

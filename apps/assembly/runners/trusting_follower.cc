// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/trusting_follower.h"

#include <algorithm>
#include <utility>

#include "core/base/digest.h"

namespace parley::feed {
namespace {

// These times count orders.
/// A replica that has answered the last query has the age 1.
constexpr std::uint32_t report_age_silent = 2;
constexpr std::uint32_t report_age_max = 3;
/// How long a slow feeder may take for one part, and other replicas to offer lost events.
constexpr std::uint32_t feeder_patience = 4;
/// As long as a member may lag and still be ready.
constexpr std::uint32_t feed_stall_max = 10;

}  // namespace

std::optional<std::uint64_t> TrustingFollower::position() const {
  return has_begun_ ? std::optional{position_} : std::nullopt;
}

bool TrustingFollower::is_behind() const {
  return !has_begun_ || stalled_for_ >= feed_stall_max;
}

void TrustingFollower::on_order(const FeedOrder& order, Effects& effects) {
  wants_events_ = order.mode == FeedOrder::Mode::Events;
  skips_events_ = order.skips_events;
  for (auto& [replica, report] : reports_) ++report.age;
  std::erase_if(reports_, [](const auto& each) { return each.second.age > report_age_max; });
  if (order.start) {
    restart(*order.start, nullptr);
  } else if (has_begun_) {
    review();
  }
  order.sources.for_each(
      [&](PrincipalId replica) { effects.push_back(message_to(replica, Poll{position_query})); });
  poll(true, effects);
}

void TrustingFollower::restart(std::uint64_t position, std::shared_ptr<const void> history) {
  has_begun_ = true;
  history_ = std::move(history);
  journal_.skip_to(position);
  move_to(position);
  latest_message_ = 0;
  target_ = position;
  stalled_for_ = 0;
}

/// Also drops the parts of an incomplete entry.
void TrustingFollower::move_to(std::uint64_t position) {
  if (std::exchange(position_, position) != position) {
    for (auto& [replica, report] : reports_) report.lacks_events = false;
  }
  cursor_ = last_mark_of(position);
  partial_ = Bytes{};
}

void TrustingFollower::review() {
  const bool has_advanced = std::exchange(has_new_part_, false);
  stalled_for_ = std::min(stalled_for_ + 1, feed_stall_max);
  if (reports_.empty()) return;
  std::uint64_t furthest = 0;
  for (const auto& [replica, report] : reports_) furthest = std::max(furthest, report.position);
  if (furthest < position_) {
    // An object with a volatile store begins again when all its members restart.
    if (is_behind()) restart(furthest, std::make_shared<char>());
    return;
  }
  if (furthest > position_ && !wants_events_) {
    journal_.skip_to(furthest);
    move_to(furthest);
  }
  if (has_advanced || position_ >= std::min(target_, furthest)) {
    target_ = furthest;
    stalled_for_ = 0;
  }
  const auto feeder = feeder_ ? reports_.find(*feeder_) : reports_.end();
  if (stalled_for_ > 0 || feeder == reports_.end() || feeder->second.age >= report_age_silent)
    choose_feeder(furthest);
}

void TrustingFollower::choose_feeder(std::uint64_t furthest) {
  if (!partial_.empty() && stalled_for_ < feeder_patience) return;
  move_to(position_);
  std::optional<std::pair<bool, std::uint64_t>> best;
  for (const auto& [replica, report] : reports_) {
    if (report.lacks_events || (report.position <= position_ && report.position < furthest))
      continue;
    const std::pair merit{report.age < report_age_silent, report.position};
    if (best && merit <= *best) continue;
    best = merit;
    feeder_ = replica;
  }
  if (!best && stalled_for_ >= feeder_patience) restart(furthest, std::make_shared<char>());
}

void TrustingFollower::on_batch(PrincipalId replica, const Batch& batch, Effects& effects) {
  const std::uint64_t reached = batch.through / parts_max;
  if (batch.after == position_query) {
    Report& report = reports_[replica];
    report = {.position = reached, .lacks_events = report.lacks_events};
    if (!has_begun_) restart(reached, std::make_shared<char>());
    if (feeder_) return;
    feeder_ = replica;
    return poll(true, effects);
  }
  if (!has_begun_ || !wants_events_ || (!partial_.empty() && replica != feeder_)) return;
  if (batch.after > cursor_ && batch.parts.empty()) {
    Report& report = reports_[replica];
    report = {.position = reached, .lacks_events = partial_.empty()};
    return move_to(position_);
  }
  if (batch.after != cursor_ || batch.through == cursor_) return;
  take_parts(replica, batch);
  Report& report = reports_[replica];
  report = {.position = std::max(report.position, reached)};
  poll(false, effects);
}

void TrustingFollower::take_parts(PrincipalId replica, const Batch& batch) {
  for (const Part& part : batch.parts) {
    Writer{partial_}.raw(part.bytes);
    if (!part.is_last) continue;
    const std::uint64_t position = part.mark / parts_max;
    if (!append_entry(position, partial_)) return move_to(position_);
    move_to(position);
  }
  if (partial_.empty()) return move_to(batch.through / parts_max);
  // Only this replica has the other parts.
  feeder_ = replica;
  cursor_ = batch.through;
  has_new_part_ = true;
}

/// False: the parts do not belong together, because the feeder has rebuilt the entry in between.
bool TrustingFollower::append_entry(std::uint64_t position, ByteView entry) {
  if (entry.size() < sizeof(std::uint64_t) || position <= position_) return false;
  const ByteView events = entry.first(entry.size() - sizeof(std::uint64_t));
  if (Reader{entry.subspan(events.size())}.u64() != fingerprint(events)) return false;
  Bytes news;
  Writer out{news};
  const std::uint64_t known = latest_message_;
  decode_events(events, [&](const ObjectEvent& event) {
    if (!is_repeated_message(event, known)) write_event(out, event);
    latest_message_ = latest_message(event, latest_message_);
  });
  if (!skips_events_ || position % 2 == 0) journal_.append(position, news);
  return true;
}

void TrustingFollower::poll(bool wants_progress, Effects& effects) const {
  if (wants_events_ && feeder_)
    effects.push_back(message_to(*feeder_, Poll{cursor_, wants_progress}));
}

void TrustingFollower::encode(StateWriter& out) const {
  for (const bool flag : {has_begun_, wants_events_, has_new_part_, feeder_.has_value()})
    out.flag(flag);
  for (const std::uint64_t number : {position_, cursor_, latest_message_, target_})
    out.varint(number);
  out.varint(stalled_for_);
  if (feeder_) out.principal(*feeder_);
  journal_.encode(out);
  for (const auto& [replica, report] : reports_) {
    out.principal(replica);
    out.varint(report.position);
    out.varint(report.age);
    out.flag(report.lacks_events);
  }
}

}  // namespace parley::feed

// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/event_follower.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/runners/runner_notes.h"

namespace parley::feed {

Follower::Follower(const PrincipalSet& replicas, std::size_t needed, std::uint64_t position)
    : needed_(needed), cursor_(last_mark_of(position)) {
  replicas.for_each([&](PrincipalId replica) { claims_.emplace(replica, Batch{}); });
  // A blocking command may have been ordered before this position, and return later.
  journal_.append(position, written([](Writer& out) { write_event(out, {}); }));
}

void Follower::on_timer(Effects& effects) {
  effects.push_back(SetTimer{timer_poll, poll_interval, poll_interval});
  skip_lost_range(effects);
  poll(true, effects);
}

void Follower::on_batch(const Deliver& deliver, Effects& effects) {
  const auto claim = claims_.find(deliver.issuer);
  std::optional<Batch> batch = decode_batch(deliver.record);
  if (claim == claims_.end() || !batch) {
    return effects.push_back(
        Note{&runner_notes::transfer_malformed, {deliver.issuer.value, deliver.type.value}});
  }
  if (batch->through <= cursor_) return;
  claim->second = *std::move(batch);
  move_to(cursor_);
  bool has_news = false;
  do {
    while (take_part()) has_news = true;
  } while (pass_quiet_range());
  if (has_news) poll(false, effects);
}

bool Follower::take_part() {
  const auto offers = [&](const Batch& claim) {
    return claim.after <= cursor_ && !claim.parts.empty();
  };
  for (const auto& each : claims_) {
    if (!offers(each.second)) continue;
    const Part part = each.second.parts.front();
    const auto witnesses = std::ranges::count_if(claims_, [&](const auto& other) {
      return offers(other.second) && other.second.parts.front() == part;
    });
    if (std::cmp_less(witnesses, needed_)) continue;
    Writer{partial_}.raw(part.bytes);
    const std::uint64_t position = part.mark / parts_max;
    if (part.is_last) journal_.append(position, std::exchange(partial_, {}));
    move_to(part.is_last ? last_mark_of(position) : part.mark);
    return true;
  }
  return false;
}

bool Follower::pass_quiet_range() {
  const std::uint64_t end = confirmed([&](const Batch& claim) {
    if (claim.after > cursor_) return cursor_;
    return claim.parts.empty() ? claim.through : claim.parts.front().mark - 1;
  });
  if (end <= cursor_) return false;
  move_to(end);
  return true;
}

/// Of 2f + 1 correct replicas, f + 1 either still have the next event or have lost it.
void Follower::skip_lost_range(Effects& effects) {
  const std::uint64_t end = confirmed([](const Batch& claim) { return claim.after; });
  if (end <= cursor_) return;
  // One of these claims may be a lie, so the other replicas get one more poll.
  if (std::exchange(stuck_at_, cursor_) != cursor_) return;
  effects.push_back(Note{&runner_notes::events_lost, {cursor_ / parts_max, end / parts_max}});
  partial_.clear();
  journal_.skip_to(end / parts_max);
  cursor_ = last_mark_of(end / parts_max);
  for (auto& [replica, claim] : claims_) claim = {};
}

std::uint64_t Follower::confirmed(const std::function<std::uint64_t(const Batch&)>& reach) const {
  std::vector<std::uint64_t> marks;
  marks.reserve(claims_.size());
  for (const auto& [replica, claim] : claims_) marks.push_back(reach(claim));
  std::ranges::sort(marks, std::greater{});
  return marks[needed_ - 1];
}

void Follower::move_to(std::uint64_t mark) {
  cursor_ = mark;
  for (auto& [replica, claim] : claims_) {
    while (!claim.parts.empty() && claim.parts.front().mark <= mark) claim.parts.pop_front();
  }
}

void Follower::poll(bool wants_progress, Effects& effects) const {
  for (const auto& [replica, claim] : claims_) {
    // A replica that was faulty and has been repaired must get to replace its claim.
    if (wants_progress || claim.parts.empty()) {
      effects.push_back(message_to(replica, Poll{cursor_, wants_progress}));
    }
  }
}

void Follower::encode(StateWriter& out) const {
  out.varint(cursor_);
  out.varint(stuck_at_);
  journal_.encode(out);
  for (const auto& [replica, claim] : claims_) {
    out.principal(replica);
    out.bytes(message_to(replica, claim).record);
  }
}

}  // namespace parley::feed

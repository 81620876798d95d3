// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/buffer_budget.h"

#include <algorithm>
#include <utility>

namespace parley::resp {
namespace {

constexpr Duration review_interval = 100ms;
/// A client is evicted for another that has waited this long,
constexpr Duration wait_before_eviction = 200ms;
/// if it has itself made no progress for this long.
constexpr Duration stall_before_eviction = 1s;

}  // namespace

BufferBudget::Share::~Share() {
  cancel();
  set(0);
  excuse(0);
}

bool BufferBudget::Share::acquire(std::size_t bytes) {
  if (bytes <= bytes_) return true;
  wanted_ = bytes;
  if (waiting()) return false;
  const bool is_first = budget_.urgent_.empty();
  if (is_first && budget_.patient_.empty() && budget_.fits(*this, budget_.patient_bytes_max())) {
    return set(bytes), true;
  }
  const bool patient = client_.can_wait(budget_.kind_);
  if (is_first && !patient && budget_.fits(*this, budget_.bytes_max_)) return set(bytes), true;
  join(patient ? budget_.patient_ : budget_.urgent_);
  return false;
}

void BufferBudget::Share::join(std::list<Share*>& line) {
  cancel();
  line_ = &line;
  place_in_line_ = line.insert(line.end(), this);
  waiting_since_ = SteadyClock::now();
  if (!std::exchange(budget_.reviewing_, true)) budget_.review_timer_.start_after(review_interval);
}

void BufferBudget::Share::cancel() {
  if (waiting()) std::exchange(line_, nullptr)->erase(place_in_line_);
}

void BufferBudget::Share::set(std::size_t bytes) {
  if (bytes == bytes_) return;
  std::vector<Share*>& holders = budget_.holders_;
  if (bytes_ == 0) {
    place_in_holders_ = holders.size();
    holders.push_back(this);
    active_at_ = SteadyClock::now();
  } else if (bytes == 0) {
    holders.back()->place_in_holders_ = place_in_holders_;
    holders[place_in_holders_] = holders.back();
    holders.pop_back();
  }
  const bool frees = bytes < bytes_;
  if (bytes < excused_) excuse(bytes);
  budget_.used_ = budget_.used_ - bytes_ + bytes;
  bytes_ = bytes;
  if (frees ? budget_.reviewing_ : budget_.overdrawn()) budget_.serve_soon();
}

void BufferBudget::Share::excuse(std::size_t bytes) {
  budget_.excused_ = budget_.excused_ - excused_ + bytes;
  excused_ = bytes;
}

void BufferBudget::Share::touch() {
  if (bytes_ > 0) active_at_ = SteadyClock::now();
}

BufferBudget::BufferBudget(EventLoop& loop, BufferKind kind, std::size_t bytes_max,
                           Duration wait_max)
    : kind_(kind),
      bytes_max_(bytes_max),
      wait_max_(wait_max),
      serve_timer_(loop, [this] { serve(); }),
      review_timer_(loop, [this] { review(); }) {}

/// A client that is alone always fits, so that no request is too large for the budget.
bool BufferBudget::fits(const Share& share, std::size_t limit) const {
  const std::size_t others = used_ - share.bytes_;
  return others == 0 || others + share.wanted_ <= limit;
}

void BufferBudget::serve_soon() {
  if (!std::exchange(serving_soon_, true)) serve_timer_.start_after({});
}

void BufferBudget::serve() {
  serving_soon_ = false;
  if (overdrawn() && holders_.size() > 1) evict(bytes_max_, {});
  while (!urgent_.empty() || !patient_.empty()) {
    const bool urgent = !urgent_.empty();
    Share& next = *(urgent ? urgent_ : patient_).front();
    if (!fits(next, urgent ? bytes_max_ : patient_bytes_max())) return;
    next.cancel();
    next.set(std::max(next.bytes_, next.wanted_));
    next.touch();
    next.client_.on_granted(kind_);
  }
}

void BufferBudget::review() {
  for (auto place = patient_.begin(); place != patient_.end();) {
    Share& share = **place++;
    if (!share.client_.can_wait(kind_)) share.join(urgent_);
  }
  serve();
  const SteadyClock::time_point now = SteadyClock::now();
  while (wait_max_ > Duration{} && !urgent_.empty() &&
         now - std::max(urgent_.front()->waiting_since_, progressed_at_) > wait_max_) {
    Share& late = *urgent_.front();
    late.cancel();
    late.client_.on_expired(kind_);
  }
  if (!urgent_.empty() && now - urgent_.front()->waiting_since_ >= wait_before_eviction) {
    // Space for a reply is soon returned, so a part of the budget serves any line. A client that
    // gets space for a request may stall in turn, so that line is served all at once.
    std::size_t room = urgent_.front()->wanted_;
    if (kind_ == BufferKind::Requests) {
      room = 0;
      for (const Share* share : urgent_)
        room += share->wanted_ - std::min(share->wanted_, share->bytes_);
    }
    room = std::max(room, bytes_max_ / 4);
    evict(bytes_max_ - std::min(room, bytes_max_), stall_before_eviction);
  }
  reviewing_ = !urgent_.empty() || !patient_.empty();
  if (reviewing_) review_timer_.start_after(review_interval);
}

/// Evicts stalled clients until the rest of them hold at most `used_max`.
void BufferBudget::evict(std::size_t used_max, Duration stalled_min) {
  const SteadyClock::time_point now = SteadyClock::now();
  std::vector<Share*> stalled;
  std::size_t held = 0;
  for (Share* share : holders_) {
    if (share->evicted_ || now - share->active_at_ < stalled_min) continue;
    const bool evictable = share->client_.evictable(kind_);
    if (evictable) stalled.push_back(share);
    if (evictable || share->waiting()) held += share->bytes_;
  }
  std::sort(stalled.begin(), stalled.end(),
            [](const Share* left, const Share* right) { return left->bytes_ > right->bytes_; });
  for (Share* share : stalled) {
    if (held <= used_max) return;
    held -= share->bytes_;
    share->evicted_ = true;
    share->cancel();
    ++evictions_;
    share->client_.on_evicted(kind_);
  }
}

}  // namespace parley::resp

// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/review_queue.h"

namespace parley::caspaxos {

void ReviewQueue::schedule(Entry& at, const Upkeep& now) {
  constexpr std::uint64_t review_period_ms = 1'000;
  if (!now.is_upgraded || at.second.review_ms > 0) return;
  at.second.review_ms = now.steady_ms + review_period_ms;
  reviews_.emplace_back(at.second.review_ms, at.first);
}

void ReviewQueue::schedule_expired(Registers& registers, const Upkeep& now) {
  while (!expiries_.empty() && expiries_.begin()->first <= now.agreed_ms)
    schedule(*registers.find(expiries_.extract(expiries_.begin()).value().second), now);
}

void ReviewQueue::forget_expiry(Entry& at) {
  if (const auto from_ms = std::exchange(at.second.vacant_from_ms, std::nullopt))
    expiries_.erase({*from_ms, at.first});
}

std::optional<ReviewQueue::Review> ReviewQueue::take_due(const Upkeep& now) {
  if (reviews_.empty() || reviews_.front().first > now.steady_ms) return std::nullopt;
  Review due = std::move(reviews_.front());
  reviews_.pop_front();
  return due;
}

void ReviewQueue::encode(StateWriter& out) const {
  out.varint(reviews_.size());
  for (const auto& [due_ms, partition] : reviews_) {
    out.varint(due_ms);
    out.text(partition);
  }
}

}  // namespace parley::caspaxos

// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/leases.h"

#include <cstdlib>

namespace parley::mvcc {
namespace {

constexpr std::int64_t clock_step_ms_max = 1'000;
/// Two timestamps that are further apart say nothing about the time for which the store has served.
constexpr std::int64_t measured_gap_ms_max = 5'000;
/// A lease is renewed and ended by the timestamps of different nodes, whose clocks differ a little.
constexpr std::int64_t lease_grace_ms = 500;

}  // namespace

void LeaseClock::observe(std::int64_t stamp_ms) {
  if (stamp_ms == 0) return;
  const std::int64_t gap = stamp_ms - logged_ms;
  // After a timestamp from the future, the measurement must restart or no lease would ever end.
  if (std::abs(gap) > measured_gap_ms_max) {
    logged_ms = stamp_ms;
  } else if (gap > 0) {
    now_ms += std::min(gap, clock_step_ms_max);
    logged_ms = stamp_ms;
  }
}

const Lease* Leases::find(std::int64_t id) const {
  const Lease* const found = by_id_.last_of([&](const Lease& each) { return each.id <= id; });
  return found != nullptr && found->id == id ? found : nullptr;
}

const Lease* Leases::first_expired() const {
  const auto first = by_deadline_.begin();
  return first && first->deadline_ms + lease_grace_ms <= clock_.now_ms ? &*first : nullptr;
}

Tree<Lease, Leases::ById>::Cursor Leases::from(std::int64_t id) const {
  return by_id_.seek([&](const Lease& each) { return each.id < id; });
}

/// Some time has always passed since the last timestamp, so a new lease of 60 s has 59 left.
std::int64_t Leases::remaining_seconds(const Lease& lease) const {
  return std::max<std::int64_t>(lease.deadline_ms - clock_.now_ms - 1, 0) / 1'000;
}

void Leases::start(std::int64_t id, std::int64_t ttl_seconds) {
  if (const Lease* const old = find(id)) by_deadline_.erase(*old);
  const Lease lease{id, ttl_seconds, clock_.now_ms + ttl_seconds * 1'000};
  by_id_.assign(lease);
  by_deadline_.assign(lease);
}

void Leases::renew_all() {
  const auto all = by_id_;
  for (auto at = all.begin(); at; at.next()) start(at->id, at->ttl_seconds);
}

void Leases::erase(std::int64_t id) {
  const Lease lease = *find(id);
  by_id_.erase(lease);
  by_deadline_.erase(lease);
}

bool Leases::load(const Lease& lease) {
  const Lease* const last = by_id_.last();
  if (lease.id == 0 || lease.ttl_seconds < ttl_seconds_min || lease.ttl_seconds > ttl_seconds_max ||
      (last != nullptr && last->id >= lease.id))
    return false;
  by_id_.assign(lease);
  by_deadline_.assign(lease);
  return true;
}

}  // namespace parley::mvcc

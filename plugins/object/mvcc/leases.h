// SPDX-License-Identifier: Apache-2.0
//
// The leases of the store, and the clock on which they run out. That clock advances only with the
// timestamps in the log, and stops during an outage, when no client could renew its lease. The keys
// of a lease are in the History. A copy takes constant time.
#pragma once

#include <cstdint>
#include <utility>

#include "plugins/object/mvcc/tree.h"

namespace parley::mvcc {

struct Lease {
  std::int64_t id = 0;
  std::int64_t ttl_seconds = 0;
  std::int64_t deadline_ms = 0;  ///< On the lease clock.
};

struct LeaseClock {
  std::int64_t now_ms = 0;
  std::int64_t logged_ms = 0;  ///< The timestamp at which it showed that time. 0: none yet.

  /// A timestamp of 0 is none.
  void observe(std::int64_t stamp_ms);
};

class Leases {
  struct ById {
    static bool less(const Lease& a, const Lease& b) { return a.id < b.id; }
  };
  struct ByDeadline {
    static bool less(const Lease& a, const Lease& b) {
      return std::pair{a.deadline_ms, a.id} < std::pair{b.deadline_ms, b.id};
    }
  };

 public:
  static constexpr std::int64_t ttl_seconds_min = 2;
  static constexpr std::int64_t ttl_seconds_max = 9'000'000'000;
  /// What one lease counts against the quota.
  static constexpr std::uint64_t charge = 128;

  Leases() = default;
  explicit Leases(const LeaseClock& clock) : clock_(clock) {}

  const LeaseClock& clock() const { return clock_; }
  void observe(std::int64_t stamp_ms) { clock_.observe(stamp_ms); }

  std::size_t size() const { return by_id_.size(); }
  // Pointers are valid until the next change.
  const Lease* find(std::int64_t id) const;
  /// The lease that has run out first. Null: none has.
  const Lease* first_expired() const;
  /// In the order of the ids.
  Tree<Lease, ById>::Cursor from(std::int64_t id) const;
  std::int64_t remaining_seconds(const Lease& lease) const;

  /// Grants the lease, or renews it.
  void start(std::int64_t id, std::int64_t ttl_seconds);
  void renew_all();
  /// Precondition: the lease exists.
  void erase(std::int64_t id);
  /// Adds a lease of a snapshot. False: its id is not above all others, or a field is invalid.
  bool load(const Lease& lease);

 private:
  LeaseClock clock_;
  Tree<Lease, ById> by_id_;
  Tree<Lease, ByDeadline> by_deadline_;
};

}  // namespace parley::mvcc

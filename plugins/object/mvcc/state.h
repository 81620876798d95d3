// SPDX-License-Identifier: Apache-2.0
//
// The replicated state of the object, and what happens to it without a request: leases expire, the
// history is compacted by age, and compacted versions are freed. A copy takes constant time.
#pragma once

#include <vector>

#include "plugins/object/mvcc/history.h"
#include "plugins/object/mvcc/leases.h"

namespace parley::mvcc {

/// Snapshots with a larger number are refused, so that no sum overflows.
inline constexpr std::int64_t counter_max = std::int64_t{1} << 62;

/// The store had this revision at this timestamp.
struct AgeMark {
  std::int64_t stamp_ms = 0;
  std::int64_t revision = 0;
};

struct State {
  static constexpr std::size_t age_marks_max = 16;

  History history{};
  Leases leases{};
  std::int64_t applied = 0;  ///< As in Progress.
  bool awaits_time = false;  ///< Since `leave_behind`, no method has had an agreed timestamp.
  std::vector<AgeMark> age_marks{};  ///< Oldest first.

  std::uint64_t charged_bytes() const {
    return history.charged_bytes() + leases.size() * Leases::charge;
  }
  Upkeep upkeep() const;

  /// Precedes the requests of each writing method. `stamp` has the flags of managed_object.h.
  void begin_method(std::uint64_t stamp);
  /// Follows them. `keep_history_ms` of 0 keeps all. `changes` is about how many they have made.
  void end_method(std::int64_t keep_history_ms, std::size_t changes);
  /// Deletes the lease, and its keys in one revision. Returns how many keys it had.
  std::size_t revoke(std::int64_t lease);
  /// Makes this state the successor of one that clients may have seen, but that it does not
  /// continue: it gets higher numbers, and every watch of the other one ends as compacted.
  void leave_behind(const State& other);
  /// Replaces the later revisions of the current keys by one that no client has seen. A comparison
  /// with the revision of a lost write to such a key then fails.
  void renumber_after(std::int64_t revision);

 private:
  void jump_above(std::int64_t highest, std::int64_t kept_revision);
  /// The keys up to this revision keep theirs in a jump.
  std::int64_t last_final_revision() const;
  void compact_by_age(std::int64_t keep_history_ms);
};

}  // namespace parley::mvcc

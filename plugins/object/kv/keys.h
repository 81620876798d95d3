// SPDX-License-Identifier: Apache-2.0
//
// The state of a store, and what one command sees of it at its moment: keys whose
// deadline has come are not there, whether or not they were removed already.
//
// The log decides when a deadline has come: hosts have clocks of their own, and what
// one of them has seen expire must not be there for the next.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/api/managed_object.h"
#include "plugins/object/kv/deletions.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/tree.h"

namespace parley::kv {

/// Where the state stood when it logged the first of a run of provisional stamps.
struct ProvisionalTime {
  std::uint64_t after_version = 0;  ///< Keys of later versions were written under such stamps.
};

struct State {
  Tree tree{};
  std::int64_t now_ms = 0;    ///< The latest stamp of a method that may write.
  std::uint64_t version = 0;  ///< The last one given to a key, never given again.
  // Empty under cluster version 1.
  Deletions deletions{};
  std::optional<ProvisionalTime> provisional{};
  // Set from outside, and not in snapshots.
  std::uint32_t cluster_version = 1;
  std::uint64_t quota = no_memory_quota;

  /// What counts against the quota. Expired keys count until they are removed.
  std::uint64_t memory_used() const { return tree.bytes() + key_charge * tree.size(); }
};

/// When one method happens, with all its commands, and what they took so far.
struct Moment {
  std::int64_t now_ms = 0;  ///< Not before the state's own time.
  /// A key was looked at whose deadline has come by now, and not by the state's time.
  bool ahead_of_state = false;
  std::size_t looked_at = 0;         ///< Keys.
  std::size_t looks_again = 0;       ///< At characters of keys, for patterns.
  std::int64_t agreed_stamp_ms = 0;  ///< The method's own stamp; 0 if it is provisional.
  /// Nothing more is stored once the state takes more than this; the command is then rolled back.
  std::uint64_t memory_ceiling = no_memory_quota;
  bool over_ceiling = false;
};

/// The keys as they are at that moment, which outlives this.
class Keys {
 public:
  Keys(State& state, Moment& moment) : state_(state), moment_(moment) {}

  std::int64_t now_ms() const { return moment_.now_ms; }
  const Tree& tree() const { return state_.tree; }
  /// Whether a command may go through the keys: those before it did not do so for long.
  bool may_search() const {
    return moment_.looked_at < looked_at_max && moment_.looks_again < looks_again_max;
  }
  bool is_live(const Entry& entry) const {
    ++moment_.looked_at;
    if (entry.deadline_ms() > now_ms()) return true;
    moment_.ahead_of_state |= entry.deadline_ms() > state_.now_ms;
    return false;
  }
  /// Null if it is not there. The entry lives until the next change.
  const Entry* find(std::string_view key) const {
    const Entry* const entry = state_.tree.find(key);
    return entry != nullptr && is_live(*entry) ? entry : nullptr;
  }
  std::size_t count() const {
    const std::size_t expired = state_.tree.expired_count(now_ms());
    moment_.ahead_of_state |= expired > state_.tree.expired_count(state_.now_ms);
    moment_.looked_at += expired;
    return state_.tree.size() - expired;
  }
  /// 0 of a key that is not there; else changed by every change of the key.
  std::uint64_t version_of(std::string_view key) const {
    const Entry* const entry = find(key);
    return entry == nullptr ? 0 : entry->version();
  }
  /// A number that differs between states and moments.
  std::uint64_t chance() const {
    return state_.version * 0x9E3779B97F4A7C15 + static_cast<std::uint64_t>(now_ms());
  }

  /// Effect: the key has that value and deadline. A deadline that has come erases.
  void put(std::string_view key, std::string_view value, std::int64_t deadline_ms = no_deadline);
  /// Whether it was there.
  bool erase(std::string_view key);
  void clear();
  /// Effect: the state's time is that of these keys, and some that expired are gone.
  void begin_write();
  /// Removes one expired key. False if there is none.
  bool reclaim_one();
  /// Moves the deadlines of the keys whose version is above `after_version`, and keeps versions.
  void shift_deadlines(std::int64_t by_ms, std::uint64_t after_version);

 private:
  void remove(const Entry& entry);

  State& state_;
  Moment& moment_;
};

}  // namespace parley::kv

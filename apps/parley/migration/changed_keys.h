// SPDX-License-Identifier: Apache-2.0
//
// The keys that must be compared again. A name stands for the keys of that name in all databases,
// because the servers report no database, and MOVE and COPY involve two. A name becomes due once it
// has been left alone for a while, so that a key which changes constantly is read only rarely.
#pragma once

#include <chrono>
#include <unordered_set>
#include <utility>

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

using FollowClock = std::chrono::steady_clock;

class ChangedKeys {
 public:
  void add(std::string name);
  /// Any key may have changed.
  void add_all();

  bool contains(const std::string& name) const;
  bool has_all() const { return has_all_; }
  std::size_t size() const { return recent_.size() + older_.size() + due_.size(); }

  /// Returns `has_all`, for which the caller takes over the responsibility.
  bool take_all() { return std::exchange(has_all_, false); }
  /// Removes and returns a page of the names that are due.
  Words take_due();
  /// Makes the names due that have not changed for about a second, and all every ten seconds.
  void age();
  void make_due();

 private:
  bool has_all_ = true;
  // A name is in at most one of them.
  std::unordered_set<std::string> recent_;
  std::unordered_set<std::string> older_;
  std::unordered_set<std::string> due_;
  FollowClock::time_point aged_at_;
  FollowClock::time_point all_due_at_;
};

}  // namespace parley::migration

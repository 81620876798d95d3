// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a group commit waits for the writers of the previous one. Clients that write
// again as soon as they have a reply just miss a commit that starts at once. They would form two
// groups that take turns, and every write would take two syncs.
//
// The wait ends when as many writes have arrived as the previous commit had, so a single client
// never waits. It is at most a quarter of a commit, and is skipped unless most of the writers came
// back in time after the commit before. Pure.
#pragma once

#include <cstddef>

#include "core/base/duration.h"

namespace parley {

class CommitDelay {
 public:
  /// Clients cannot come back within a small part of a shorter sync.
  static constexpr Duration sync_min = 1500us;

  void on_committed(std::size_t writes, Duration took, Duration now) {
    writers_return_ = 2 * returned_ > expected_;
    expected_ = writes;
    returned_ = 0;
    deadline_ = now + took / 4;
  }
  void on_write(Duration now) {
    if (now <= deadline_) ++returned_;
  }
  bool writers_return() const { return writers_return_; }
  /// How much longer the next commit waits, unless more writes arrive. 0: it may start.
  Duration remaining(Duration now) const {
    return writers_return_ && returned_ < expected_ && now < deadline_ ? deadline_ - now
                                                                       : Duration{};
  }

 private:
  std::size_t expected_ = 0;
  std::size_t returned_ = 0;
  Duration deadline_{};
  bool writers_return_ = false;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Shows on a terminal how far a search through states is, and stops it when its time is over.
#pragma once

#include <fmt/core.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>

namespace parley {

class SearchWatch {
 public:
  /// In seconds; 0 is no limit.
  explicit SearchWatch(std::uint64_t time_limit)
      : time_limit_(time_limit), shown_(isatty(STDERR_FILENO) == 1) {}

  double seconds() const { return std::chrono::duration<double>(Clock::now() - begun_).count(); }

  /// Whether to go on.
  template <class Progress>
  bool operator()(const Progress& so_far) {
    if (shown_) {
      fmt::print(stderr, "\r\033[K{} states, depth {}, {} queued, {} MiB", so_far.states,
                 so_far.depth, so_far.frontier, so_far.memory_bytes >> 20);
    }
    printed_ = shown_;
    return time_limit_ == 0 || seconds() < static_cast<double>(time_limit_);
  }
  void end() const {
    if (printed_) fmt::print(stderr, "\r\033[K");
  }

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point begun_ = Clock::now();
  std::uint64_t time_limit_;
  bool shown_;
  bool printed_ = false;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Enforces --time-limit and --memory-max on work that may never look at them, such as set-up or
// the evaluation of one huge expression. A thread watches the clock and the resident memory of the
// process. Work that polls limit_reached() can stop by itself. Otherwise the watchdog has the
// command print its report, and ends the process. A failed allocation is handled in the same way,
// so std::bad_alloc is never thrown. Only one watchdog may exist at a time.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <new>
#include <string_view>
#include <thread>
#include <vector>

namespace parley {

struct ResourceLimits {
  std::uint64_t seconds = 0;  ///< 0 means no limit.
  /// How much the process may grow. The memory that the machine has left is a limit too.
  std::size_t memory_bytes = SIZE_MAX;
};

class LimitWatchdog {
 public:
  /// Prints the undecided report for the limit, "time" or "memory", and returns the exit code.
  /// It runs while the work continues, so it may read only what is changed inside update().
  using FinalReport = std::function<int(std::string_view limit)>;

  LimitWatchdog(ResourceLimits limits, FinalReport final_report);
  ~LimitWatchdog();
  LimitWatchdog(const LimitWatchdog&) = delete;
  LimitWatchdog& operator=(const LimitWatchdog&) = delete;

  /// Returns "time" or "memory" once the work should stop, and an empty text before. It is cheap.
  std::string_view limit_reached() const { return reached_.load(std::memory_order_relaxed); }

  /// Runs `change`, which must be short, at a time when the final report is not running.
  template <class Change>
  void update(Change&& change) {
    const std::lock_guard lock{mutex_};
    change();
  }

  /// Applies the limits afresh, to the next piece of work.
  void restart();
  /// The time since the construction or the last restart.
  double seconds() const;

 private:
  static void on_allocation_failure();
  void watch();
  [[noreturn]] void end_process(std::string_view limit);

  const FinalReport final_report_;
  const std::uint64_t seconds_max_;
  const std::size_t resident_before_;
  const std::size_t growth_max_;
  mutable std::recursive_mutex mutex_;
  std::condition_variable_any finished_changed_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::atomic<const char*> reached_ = "";
  bool finished_ = false;
  bool reporting_ = false;
  std::vector<char> reserve_;  ///< Freed for the final report when an allocation has failed.
  std::new_handler previous_handler_ = nullptr;
  std::thread thread_;
};

}  // namespace parley

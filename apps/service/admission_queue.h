// SPDX-License-Identifier: Apache-2.0
//
// The calls of one class that wait for room in an AdmissionWindow, in their order of arrival.
// A waiting call has not been sent, so it costs the cluster nothing and is certainly not applied.
#pragma once

#include <deque>
#include <functional>

#include "apps/service/admission_window.h"
#include "core/base/bytes.h"

namespace parley {

/// Each class has its own queue, so that reads and small writes do not wait behind bulk data.
enum class CallClass : std::uint8_t { Read, SmallWrite, LargeWrite, Upload };
inline constexpr std::size_t small_write_size_max = std::size_t{16} << 10;
/// Precondition: `call` is an encoded Call.
CallClass class_of_call(ByteView call);

class AdmissionQueue {
 public:
  static constexpr const char* overloaded = "the cluster is overloaded";

  struct Waiter {
    Duration deadline;
    Duration timeout;
    /// If it is given, the timeout restarts whenever an earlier call succeeds, for as long as this
    /// returns true.
    std::function<bool()> is_awaited;
    /// Exactly one of these two follows. `admit` may call `begin`, and neither calls `wait`.
    std::function<void(Duration deadline)> admit;
    std::function<void(const char* why)> refuse;
  };

  explicit AdmissionQueue(std::size_t calls_max) : window_(calls_max) {}

  bool admits() const { return waiting_.empty() && window_.has_room(); }
  std::size_t waiting() const { return waiting_.size(); }
  const AdmissionWindow& window() const { return window_; }
  std::optional<Duration> succeeded_at() const { return succeeded_at_; }
  void wait(Waiter waiter) { waiting_.push_back(std::move(waiter)); }

  AdmissionWindow::Ticket begin(std::size_t call_size, Duration now) {
    return window_.begin(call_size, now);
  }
  /// Admits the next calls. `reply_size` is nullopt unless the call succeeded.
  void end(const AdmissionWindow::Ticket& ticket, std::optional<std::size_t> reply_size,
           Duration disk_delay, Duration now);
  /// Counts as a success, for calls that take longer than those behind them may wait.
  void note_progress(Duration now) { succeeded_at_ = now; }
  /// Refuses the calls whose time is up.
  void expire(Duration now);
  void refuse_all(const char* why);

 private:
  void extend(Waiter& waiter) const;
  const char* reason_for(const Waiter& waiter, Duration now) const;

  AdmissionWindow window_;
  std::deque<Waiter> waiting_;
  std::optional<Duration> succeeded_at_;
  Duration latency_{};  ///< Of the call that succeeded then.
};

}  // namespace parley

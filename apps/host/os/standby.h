// SPDX-License-Identifier: Apache-2.0
//
// A thread that stands in for another one while that is blocked for longer than expected. Handing
// a quick system call to a second thread costs two wake-ups, which can take longer than the call.
// Here the owner makes the call itself, and the standby takes over only if it does not return.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

namespace parley {

class Standby {
 public:
  /// The standby takes over after one to two periods.
  static constexpr std::chrono::milliseconds period{2};

  /// `turn` does a piece of the owner's work, and returns false if there will be no more. It may
  /// sleep until `wake`, which any thread may call.
  Standby(std::function<bool()> turn, std::function<void()> wake);
  ~Standby();

  /// Runs `work` on the calling thread, and returns when the standby is in no turn.
  void cover(const std::function<void()>& work);

 private:
  void watch();

  std::function<bool()> turn_;
  std::function<void()> wake_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t calls_ = 0;
  std::atomic<bool> is_blocked_ = false;  ///< Changes under the mutex.
  bool takes_turns_ = false;
  bool is_asleep_ = false;  ///< It waits for the next call instead of looking every period.
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace parley

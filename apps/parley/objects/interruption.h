// SPDX-License-Identifier: Apache-2.0
//
// Postpones SIGINT, SIGTERM and SIGHUP, so that a command can undo its work first. The process
// ends when the Interruption is destroyed, or at once if the signal comes a second time.
#pragma once

#include <array>
#include <atomic>
#include <csignal>

namespace parley {

class Interruption {
 public:
  Interruption() {
    for (std::size_t i = 0; i < signals.size(); ++i) {
      before_[i] = std::signal(signals[i], record);
      if (before_[i] == SIG_IGN) static_cast<void>(std::signal(signals[i], SIG_IGN));
    }
  }
  ~Interruption() {
    for (std::size_t i = 0; i < signals.size(); ++i)
      static_cast<void>(std::signal(signals[i], before_[i]));
    if (is_pending()) static_cast<void>(std::raise(pending()));
  }
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

  static bool is_pending() { return pending() != 0; }

 private:
  static constexpr std::array signals{SIGINT, SIGTERM, SIGHUP};

  static std::atomic<int>& pending() {
    static constinit std::atomic<int> number{0};
    return number;
  }
  static void record(int number) {
    pending() = number;
    static_cast<void>(std::signal(number, SIG_DFL));
  }

  std::array<void (*)(int), signals.size()> before_{};
};

}  // namespace parley

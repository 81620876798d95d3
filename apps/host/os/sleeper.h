// SPDX-License-Identifier: Apache-2.0
//
// Puts an event loop to sleep on Boost.Asio, until a descriptor is readable, a deadline passes or a
// signal arrives. It runs none of the loop's tasks. One thread at a time may use it.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "apps/host/os/steady_clock.h"

namespace parley {

class Sleeper {
 public:
  /// The descriptor outlives the sleeper.
  explicit Sleeper(int fd);
  ~Sleeper();

  /// The next sleep ends at this moment, or earlier.
  void wake_by(SteadyClock::time_point deadline);
  void sleep();
  void watch_signals(const std::vector<int>& numbers);
  /// Collects the signals that have arrived, without sleeping.
  void poll();
  std::optional<int> take_signal();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley

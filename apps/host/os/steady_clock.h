// SPDX-License-Identifier: Apache-2.0
//
// The clock of the loop's timers, and with them of leases. Nobody sets it, and it
// goes on while the machine is suspended, which std::chrono::steady_clock does not:
// a lease that ran out in the meantime is over when the machine wakes up.
#pragma once

#include <chrono>

namespace parley {

struct SteadyClock {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<SteadyClock>;
  static constexpr bool is_steady = true;

  static time_point now() noexcept;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/steady_clock.h"

#include <ctime>

namespace parley {

SteadyClock::time_point SteadyClock::now() noexcept {
  timespec time{};
  ::clock_gettime(CLOCK_BOOTTIME, &time);
  return time_point{std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec}};
}

}  // namespace parley

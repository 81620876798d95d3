// SPDX-License-Identifier: Apache-2.0
//
// The clock by which a production node limits the preparation of a method, such as a script.
// It counts processor time, so that a busy machine does not make scripts fail.
#pragma once

#include <ctime>

#include "core/base/duration.h"

namespace parley {

/// The processor time of the calling thread, to a few milliseconds. Reading it is a system call,
/// which this makes once for each tick of the kernel's coarse clock.
inline Duration processor_time() {
  const auto read = [](clockid_t clock) {
    timespec time{};
    ::clock_gettime(clock, &time);
    return std::chrono::seconds{time.tv_sec} + Duration{time.tv_nsec};
  };
  thread_local Duration tick{};
  thread_local Duration used{};
  if (const Duration now = read(CLOCK_MONOTONIC_COARSE); now != tick) {
    tick = now;
    used = read(CLOCK_THREAD_CPUTIME_ID);
  }
  return used;
}

}  // namespace parley

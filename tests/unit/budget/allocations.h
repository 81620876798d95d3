// SPDX-License-Identifier: Apache-2.0
//
// The bytes that this test program has allocated. amplification_test.cc replaces operator new to
// count them.
#pragma once

#include <cstddef>

inline std::size_t allocated_now = 0;
inline std::size_t allocated_peak = 0;
inline std::size_t allocated_total = 0;
inline std::size_t allocated_blocks = 0;  ///< Calls of operator new.

/// The most that `run` holds at one time, beyond what was allocated before it.
template <class Run>
std::size_t peak_of(Run&& run) {
  const std::size_t before = allocated_peak = allocated_now;
  run();
  return allocated_peak - before;
}

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstdlib>

#include "core/api/toolchain.h"

namespace parley {

/// How many seeds or rounds a long randomized test runs: all of them, or a tenth under
/// AddressSanitizer. That build is more than ten times slower and looks for memory errors, while
/// the regular build looks for the rare schedules. `./dev check-release` runs all in both.
inline std::uint64_t repetitions(std::uint64_t count) {
#if defined(__SANITIZE_ADDRESS__) || defined(PARLEY_ADDRESS_SANITIZER)
  return std::getenv("PARLEY_ALL_ROUNDS") != nullptr ? count : (count + 9) / 10;
#else
  return count;
#endif
}

/// The seeds of a simulation that searches for no known bug: all of them for a release and under
/// `./dev campaign seeds`, and otherwise a third, which must still meet the test's coverage checks.
inline std::uint64_t campaign_seeds(std::uint64_t count) {
  return std::getenv("PARLEY_ALL_SEEDS") != nullptr ? count : (count + 2) / 3;
}

}  // namespace parley

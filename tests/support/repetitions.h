// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace parley {

/// How many seeds or rounds a long randomized test runs: all of them, or a tenth under
/// AddressSanitizer. That build is more than ten times slower and looks for memory errors, while
/// the regular build looks for the rare schedules.
constexpr std::uint64_t repetitions(std::uint64_t count) {
#ifdef __SANITIZE_ADDRESS__
  return (count + 9) / 10;
#elif defined(__has_feature)
  return __has_feature(address_sanitizer) ? (count + 9) / 10 : count;
#else
  return count;
#endif
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "core/api/toolchain.h"

namespace parley {

/// How many seeds or rounds a long randomized test runs: all of them, or a tenth under
/// AddressSanitizer. That build is more than ten times slower and looks for memory errors, while
/// the regular build looks for the rare schedules.
constexpr std::uint64_t repetitions(std::uint64_t count) {
#if defined(__SANITIZE_ADDRESS__) || defined(PARLEY_ADDRESS_SANITIZER)
  return (count + 9) / 10;
#else
  return count;
#endif
}

}  // namespace parley

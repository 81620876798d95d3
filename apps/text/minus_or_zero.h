// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>

namespace parley {

constexpr std::uint64_t minus_or_zero(std::uint64_t from, std::uint64_t taken) {
  return from - std::min(from, taken);
}

}  // namespace parley

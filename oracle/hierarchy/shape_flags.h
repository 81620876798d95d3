// SPDX-License-Identifier: Apache-2.0
//
// Bits of HierarchyShape::capabilities that select rules which release 0.3.0 lacks. They are part
// of the logged calls, so an earlier log replays under the rules that wrote it.
#pragma once

#include "core/api/oracle.h"

namespace parley::oracle {

/// Components may know different numbers of components, and the map grows to the largest.
inline constexpr std::uint32_t capability_grows = 2;
/// The last full member stays in the map, so the hierarchy stalls while that member is away.
inline constexpr std::uint32_t capability_stalls = 4;

/// The `epoch` of a Join whose component still has all that it stored in its previous life.
inline constexpr Epoch store_is_intact{1};

constexpr bool grows(const HierarchyShape& shape) {
  return (shape.capabilities & capability_grows) != 0;
}
constexpr bool stalls(const HierarchyShape& shape) {
  return (shape.capabilities & capability_stalls) != 0;
}

}  // namespace parley::oracle

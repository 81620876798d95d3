// SPDX-License-Identifier: Apache-2.0
//
// Distinguishes damage to the last synced append from damage to anything older. After the first,
// StoreFactory::open_damaged keeps all the rest of the store. A node treats both alike, because a
// synced append may have been acknowledged.
#pragma once

#include <string_view>

#include "core/api/store.h"

namespace parley {

/// A store ends StoreReport::detail with this text if all appends before the last sync are intact.
inline constexpr std::string_view last_append_remark = " (only the last synced append is affected)";

/// Whether the report is of damage that loses at most the appends of the last sync.
inline bool only_last_append_damaged(const StoreReport& report) {
  return report.condition == StoreReport::Condition::Damaged &&
         report.detail.ends_with(last_append_remark);
}

}  // namespace parley

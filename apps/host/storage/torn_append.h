// SPDX-License-Identifier: Apache-2.0
//
// Keeps the bytes that opening a store cuts from a torn append, so that an operator can examine
// them. They go to the file `damaged/STORE.torn.N` beside the store. Nothing reads these files, and
// only directories in `damaged/` are stores that were set aside.
#pragma once

#include <filesystem>
#include <string>

#include "core/api/store.h"

namespace parley {

/// A crash loop must not fill the disk, so only this many of a store's copies stay.
inline constexpr unsigned torn_copies_max = 8;

/// Copies the bytes durably, without their trailing zeros, and returns the warning for the log,
/// which also says if the copy has failed. Precondition: the store in `place` is not open yet.
std::string keep_torn_append(const std::filesystem::path& place, const StoreReport& report);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Replaces a store's directory by one that is written next to it. `STORE.repairing` is incomplete,
// and `STORE.repaired` is complete but not in place yet. A start discards the first and installs
// the second, so a crash at any point leaves one whole store.
#pragma once

#include <filesystem>
#include <memory>

#include "core/api/store.h"

namespace parley {

class DiskReserve;

/// Opens an empty store to replace the one in `place`. Fails if the disk lacks the space for
/// `copies` more stores of that size.
Result<std::unique_ptr<Store>> open_replacement(const StoreFactory& factory,
                                                const std::filesystem::path& place,
                                                const Config& config, unsigned copies,
                                                DiskReserve* reserve = nullptr);
/// Precondition: the replacement is closed.
void discard_replacement(const std::filesystem::path& place);
/// Returns where the old files are now. Precondition: the replacement is synced, and both stores
/// are closed.
Result<std::filesystem::path> install_replacement(const std::filesystem::path& place);
/// Finishes or undoes a replacement that a crash interrupted.
Status resume_replacement(const std::filesystem::path& place);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// What the host does about a store that has lost data: it notes the loss on disk before it changes
// anything, and sets damaged files aside. The recovery is the kernel's (core/kernel/recovery).
#pragma once

#include <filesystem>

#include "core/base/result.h"
#include "core/kernel/node.h"

namespace parley {

/// The file `recovery` in a node's directory. Opening a store drops its torn tail, and setting it
/// aside leaves an empty one; the marker keeps the finding until the recovery guard has logged it.
DataLoss read_loss_marker(const std::filesystem::path& directory);
Status write_loss_marker(const std::filesystem::path& directory, DataLoss loss);
void remove_loss_marker(const std::filesystem::path& directory);

/// Moves a store's directory to `damaged/STORE.N` next to it, and returns the new path.
Result<std::filesystem::path> set_store_aside(const std::filesystem::path& store);

}  // namespace parley

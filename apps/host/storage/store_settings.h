// SPDX-License-Identifier: Apache-2.0
//
// The settings of a node's stores, and their files STORE.settings. A store that the objects have
// left may still hold the recovery guard's log, and the deployment then no longer says how to open
// it.
#pragma once

#include <filesystem>

#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley {

/// The objects and programs of one node share each store, so their settings for it must be equal.
/// Checks one node, or all of them.
Status check_store_settings(const Tables& tables, std::optional<PrincipalId> node = std::nullopt);

/// Durably replaces the file if it differs.
Status write_store_settings(const std::filesystem::path& directory, const PluginUse& store);
/// Keys that the file lacks have their defaults, as do all if it is missing or damaged.
Result<PluginUse> read_store_settings(const std::filesystem::path& directory,
                                      const std::string& store, const Catalogue& catalogue);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Moves an open store to another build of its plugin.
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include "core/api/store.h"

namespace parley {

/// A durable store is a RepairableStore, and is opened again. The `logs` of any other store are
/// copied. After an error the store is as before. Precondition: all its changes are synced.
Status upgrade_store(std::unique_ptr<Store>& store, const StoreFactory& next,
                     const std::filesystem::path& place, const Config& config,
                     const std::vector<InstanceId>& logs);

}  // namespace parley

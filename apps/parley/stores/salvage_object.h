// SPDX-License-Identifier: Apache-2.0
//
// `parley objects salvage`: writes an export from the files of one stopped node. It reads a copy
// of the store, so the directory is never changed.
#pragma once

#include "apps/parley/objects/object_commands.h"

namespace parley {

struct SalvageRequest {
  ObjectRequest object{};
  std::filesystem::path directory{};  ///< Of a node, or of one of its stores.
  std::filesystem::path file{};       ///< The export to write.
  bool committed_only = false;
};

/// Prints what the export holds and may lack, and returns the exit code.
int salvage_object(const SalvageRequest& request);

}  // namespace parley

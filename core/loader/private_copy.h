// SPDX-License-Identifier: Apache-2.0
//
// Overwriting a mapped library, as `cp` does, crashes the process that uses it. The loader
// therefore maps a user's plugin from a copy in memory, which nobody else can change.
#pragma once

#include <filesystem>

namespace parley {

/// A path that dlopen accepts for a copy of the plugin file, valid until the process exits. Equal
/// files share one copy. Empty if the file is no complete plugin, if it depends on its own path, or
/// if the system allows no copy.
std::filesystem::path private_copy(const std::filesystem::path& file);

}  // namespace parley

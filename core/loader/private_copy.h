// SPDX-License-Identifier: Apache-2.0
//
// Overwriting a mapped library, as `cp` does, crashes the process that uses it. The loader
// therefore maps a user's plugin from a copy in memory, which nobody else can change.
#pragma once

#include <filesystem>

namespace parley {

struct Plugin;

/// A path that dlopen accepts for a copy of the plugin file, valid until the process exits. Equal
/// files share one copy. Empty if the file is no complete plugin, if it depends on its own path, or
/// if the system allows no copy.
std::filesystem::path private_copy(const std::filesystem::path& file);

/// Where the code of a user's plugin can be read as it was loaded: its copy, or else its file.
/// Empty for a plugin that comes with Parley or from no file.
std::filesystem::path loaded_file_of_user(const Plugin& plugin);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Overwriting a mapped library, as `cp` does, crashes the process that uses it. The loader
// therefore maps a user's plugin from a copy in memory, which nobody else can change.
#pragma once

#include <filesystem>

#include "core/base/bytes.h"

namespace parley {

struct Plugin;

/// A new empty file in memory, whose path is valid until the process exits. Empty if the system
/// allows none.
std::filesystem::path new_memory_file(const std::filesystem::path& name);
bool write_memory_file(const std::filesystem::path& file, ByteView content);

/// Whether the shared object may find other files relative to its own path.
bool mentions_origin(ByteView file);

/// A path that dlopen accepts for a copy of the plugin file, valid until the process exits. Equal
/// files share one copy. Empty if the file is no complete plugin, if it depends on its own path, or
/// if the system allows no copy.
std::filesystem::path private_copy(const std::filesystem::path& file);

/// Marks the plugin as a user's, for loaded_file_of_user.
void set_loaded_file(Plugin& plugin, const std::filesystem::path& code);

/// Where the code of a user's plugin can be read as it was loaded: its copy, or else its file.
/// Empty for a plugin that comes with Parley or from no file.
std::filesystem::path loaded_file_of_user(const Plugin& plugin);

}  // namespace parley

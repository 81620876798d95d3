// SPDX-License-Identifier: Apache-2.0
//
// Small files that a crash must not leave half written.
#pragma once

#include <filesystem>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

/// Effect: the file has this content, durably: written aside, synced, renamed.
Status replace_file(const std::filesystem::path& path, ByteView content);

/// Makes the directory's entries durable.
Status sync_directory(const std::filesystem::path& directory);

/// Creates the directory and its missing parents, and syncs the parent of each.
Status make_directory_durably(const std::filesystem::path& directory);

}  // namespace parley

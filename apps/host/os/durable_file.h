// SPDX-License-Identifier: Apache-2.0
//
// A command may report a file as written only after `commit_file` has succeeded, so that a power
// failure cannot take the file back. Key files have stricter rules of their own (apps/host/keys).
#pragma once

#include <filesystem>
#include <string_view>

#include "core/base/result.h"

namespace parley {

/// Syncs the open file, renames it from `aside` to `path` unless `aside` is empty, and syncs its
/// directory. A pipe or a device needs none of this.
Status commit_file(int fd, const std::filesystem::path& aside, const std::filesystem::path& path);
/// The same for a file that is not open.
Status commit_file(const std::filesystem::path& aside, const std::filesystem::path& path);

/// Writes and commits a file that the user has named. It writes in place, so the path may be a
/// link, a pipe or a device, and an existing file keeps its owner and mode.
Status write_output_file(const std::filesystem::path& path, std::string_view content);

}  // namespace parley

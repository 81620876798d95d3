// SPDX-License-Identifier: Apache-2.0
//
// Recognizes the folders in which examples keep their earlier versions (apps/examples/README.md).
// Those are copies of released files, so they keep their faults, and their relative paths.
#pragma once

#include <filesystem>

namespace parley {

inline bool is_release_folder(const std::filesystem::path& folder) {
  return folder.filename().string().find_first_not_of("0123456789.") == std::string::npos;
}

}  // namespace parley

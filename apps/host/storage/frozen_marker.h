// SPDX-License-Identifier: Apache-2.0
//
// The empty file OBJECT.frozen in a node's directory. It says that the object's snapshot is of a
// frozen state, so that other code may try to start from it. The start itself verifies this.
#pragma once

#include <filesystem>
#include <string>

namespace parley {

inline std::filesystem::path frozen_marker(const std::filesystem::path& directory,
                                           const std::string& object) {
  return directory / (object + ".frozen");
}

inline bool is_marked_frozen(const std::filesystem::path& directory, const std::string& object) {
  std::error_code ignored;
  return std::filesystem::exists(frozen_marker(directory, object), ignored);
}

}  // namespace parley

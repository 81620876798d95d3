// SPDX-License-Identifier: Apache-2.0
//
// Builds a small archive in memory, in the POSIX ustar format that `tar -x` reads.
#pragma once

#include <filesystem>
#include <string>

namespace parley {

struct TarEntry {
  bool is_directory = false;
  unsigned mode = 0;
  const char* owner = "root";
  std::string content{};
};

/// False: the path is too long for the format.
bool append_tar_entry(std::string& archive, const std::filesystem::path& path,
                      const TarEntry& entry);
/// Appends the end of the archive.
std::string finish_tar(std::string archive);

}  // namespace parley

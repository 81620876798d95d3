// SPDX-License-Identifier: Apache-2.0
//
// Reads a user's plugin together with its private libraries, and runs none of their code. A library
// is private if the dynamic linker would find it by a path, a run path or LD_LIBRARY_PATH, and the
// program does not link it too. Any other library is left to the dynamic linker.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/loader/elf_links.h"

namespace parley {

struct BuildFile {
  std::filesystem::path path;
  Bytes content;  ///< Empty if the file cannot be read.
  std::optional<ElfLinks> links;
  /// The folders that the DT_RPATH of this file, and of those that need it, name.
  std::vector<std::filesystem::path> rpath;
};

struct BuildFiles {
  std::vector<BuildFile> files;                  ///< The plugin comes first.
  std::map<std::string, std::size_t> libraries;  ///< The index of each needed name.

  /// Of all contents. It guards against accidents, and is valid only within one process.
  std::string checksum() const;
};

BuildFiles read_build(const std::filesystem::path& plugin);

}  // namespace parley

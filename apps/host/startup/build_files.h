// SPDX-License-Identifier: Apache-2.0
//
// Reads a user's plugin together with its private libraries, and runs none of their code. A library
// is private if the dynamic linker would find it by a path, a run path or LD_LIBRARY_PATH, and the
// program does not link it too. Any other library is left to the dynamic linker.
//
// A build is identified, kept and archived as one packed file, which is itself a plugin file.
// Without private libraries, that is the plugin's own file. Otherwise they follow it:
//
//   PLUGIN  count (bytes of a library)...  count (needed name, index)...  u64 size of PLUGIN  MARK
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/loader/elf_links.h"
#include "core/loader/facts.h"

namespace parley {

struct BuildFile {
  std::filesystem::path path;
  /// Empty if the plugin cannot be read. A library that cannot be packed has its checksum here.
  Bytes content;
  std::optional<ElfLinks> links;
  /// The folders that the DT_RPATH of this file, and of those that need it, name.
  std::vector<std::filesystem::path> rpath;
};

struct BuildFiles {
  std::vector<BuildFile> files;                  ///< The plugin comes first.
  std::map<std::string, std::size_t> libraries;  ///< The index of each needed name.

  Bytes packed() const;
  /// For Plugin::build.
  std::string identity(const PluginFacts& facts) const;
  /// Whether the dynamic linker would find these very libraries for the plugin's path.
  bool has_installed_libraries() const;
};

/// A packed file brings its libraries, and any other gets those that are installed.
BuildFiles read_build(const std::filesystem::path& plugin);

/// The paths at which this process has found private libraries. Any thread may call it.
std::set<std::filesystem::path> private_libraries_seen();

}  // namespace parley

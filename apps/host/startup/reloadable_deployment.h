// SPDX-License-Identifier: Apache-2.0
//
// A deployment file that a process opens when it starts and again at each reload. A library cannot
// be unloaded, so each plugin file is loaded once and kept. A reload is refused if the file of a
// plugin that it uses has been replaced, and a revision loads the new code beside the old.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "apps/assembly/numbering.h"
#include "apps/host/node/reloader.h"
#include "apps/host/startup/opened_deployment.h"

namespace parley {

class ReloadableDeployment {
 public:
  /// `directories` and `application`: as in OpenOptions.
  ReloadableDeployment(std::filesystem::path file, std::vector<std::filesystem::path> directories,
                       const ApplicationObjects* application = nullptr)
      : file_(std::move(file)), directories_(std::move(directories)), application_(application) {}

  const std::filesystem::path& path() const { return file_; }
  /// How to open the file at the start and for a reload.
  OpenOptions reload_options();
  /// The same for a revision, whose objects and programs may have new code.
  OpenOptions revision_options();
  /// Later reloads keep the instance numbers of these tables.
  void on_applied(const Tables& tables) {
    numbering_ = Numbering{.instances = numbering_of(tables.deployment).instances};
  }
  /// Whether the plugin comes from a file of the user, which `keep_plugins` can keep.
  bool is_users(const Plugin& plugin) const;
  /// Durably writes the user's objects and backends in the catalogue as they were loaded, even if
  /// their files have been overwritten since.
  Status keep_plugins(const Catalogue& catalogue, const std::filesystem::path& directory) const;

 private:
  struct LoadedFile {
    PluginKey key;
    std::filesystem::path path;
    Digest digest;
    std::filesystem::path copy{};  ///< Of private_copy. Empty: the file itself is mapped.
    Plugin plugin{};
  };

  LoadedPlugins load(const PluginScan& scan, const std::vector<PluginKey>& wanted,
                     bool takes_new_code);

  std::filesystem::path file_;
  std::vector<std::filesystem::path> directories_;
  const ApplicationObjects* application_;
  std::vector<LoadedFile> files_;
  std::optional<Numbering> numbering_;
};

}  // namespace parley

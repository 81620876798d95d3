// SPDX-License-Identifier: Apache-2.0
//
// A deployment file that a process opens when it starts and again at each reload. A library cannot
// be unloaded, so each build of a plugin is loaded once and kept, beside any earlier one.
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
  /// The folders of the user's plugins.
  std::vector<std::filesystem::path> plugin_folders() const;
  /// For another thread. It shares nothing with this one.
  ReloadableDeployment unloaded_copy() const { return {file_, directories_, application_}; }

  /// How to open the file at the start and for a reload.
  OpenOptions reload_options();
  /// The same for a revision, which has its own numbers.
  OpenOptions revision_options();
  /// Later reloads keep the instance numbers of these tables.
  void on_applied(const Tables& tables) {
    numbering_ = Numbering{.instances = numbering_of(tables.deployment).instances};
  }
  /// The bytes of a user's plugin as they were loaded, even if its file has been overwritten since.
  Result<Bytes> content_of_build(const std::string& pin) const;

 private:
  struct LoadedFile {
    PluginKey key;
    std::filesystem::path path;
    Digest digest;
    Plugin plugin{};
  };

  LoadedPlugins load(const PluginScan& scan, const std::vector<PluginKey>& wanted);

  std::filesystem::path file_;
  std::vector<std::filesystem::path> directories_;
  const ApplicationObjects* application_;
  std::vector<LoadedFile> files_;
  std::optional<Numbering> numbering_;
};

}  // namespace parley

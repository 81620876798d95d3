// SPDX-License-Identifier: Apache-2.0
//
// A deployment file that a process opens when it starts and again at each reload. A library cannot
// be unloaded, so each plugin is loaded once and kept, and a reload is refused if the file of a
// plugin that it uses has been replaced since.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "apps/host/node/reloader.h"
#include "apps/startup/opened_deployment.h"

namespace parley {

class ReloadableDeployment {
 public:
  /// `directories` and `application`: as in OpenOptions.
  ReloadableDeployment(std::filesystem::path file, std::vector<std::filesystem::path> directories,
                       const ApplicationObjects* application = nullptr)
      : file_(std::move(file)), directories_(std::move(directories)), application_(application) {}

  const std::filesystem::path& path() const { return file_; }
  /// As open_deployment.
  std::variant<OpenedDeployment, int> open(std::string* problems = nullptr,
                                           std::string* warnings = nullptr);
  /// Prints nothing. The error has the whole report.
  Result<RereadDeployment> reread();

 private:
  struct LoadedFile {
    std::filesystem::path path;
    Digest digest;
  };

  LoadedPlugins load(const PluginScan& scan, const std::vector<PluginKey>& wanted);

  std::filesystem::path file_;
  std::vector<std::filesystem::path> directories_;
  const ApplicationObjects* application_;
  Catalogue loaded_;
  std::map<PluginKey, LoadedFile> files_;
};

}  // namespace parley

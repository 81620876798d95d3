// SPDX-License-Identifier: Apache-2.0
//
// The deployment file that both drivers run: a key-value store on the backend under test, with the
// journal store and otherwise default settings.
#pragma once

#include <filesystem>
#include <map>

#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/matrix/cluster.h"

namespace parley::matrix {

namespace fs = std::filesystem;

struct NodeAddresses {
  std::string link;
  std::string http;
  std::string resp;
};

struct StoreDeployment {
  /// Copies a plugin into `directory`, and finds the layout that the backend accepts. It runs none
  /// of the plugin's code.
  static Result<StoreDeployment> prepare(const fs::path& file, const Words& settings,
                                         const fs::path& directory);

  /// Writes the file into `directory`, and returns its path.
  fs::path write(const std::string& name = "store") const;
  /// Writes the file, and loads its plugins.
  Result<OpenedDeployment> open() const;

  fs::path directory;
  std::string backend{};  ///< The lines of its table.
  Layout layout{};
  Words mechanisms{"hmac_sha256"};
  std::string signature = "ed25519";               ///< Only a Byzantine backend signs.
  std::map<NodeIndex, NodeAddresses> addresses{};  ///< Empty if no node will listen.
};

/// Empty if the file cannot be read.
std::string file_content(const fs::path& file);
/// The end of a log, for a report.
std::string last_lines(const std::string& log);

}  // namespace parley::matrix

// SPDX-License-Identifier: Apache-2.0
//
// The files of the store that `parley start` runs on this machine: the deployment file, the data
// directory with the keys, and a folder for plugins.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// What is not set has its default in a new store, and stays as it is in an existing one.
struct LocalStoreOptions {
  std::optional<unsigned> replicas;
  std::string api;
  std::optional<unsigned> client_port;  ///< With 0, the system chooses all ports.
  std::string backend;                  ///< The name of a plugin, or a .mommie file.
  std::optional<int> schema;
  std::string mode;  ///< The key of [resp].
};

/// Whether the node has run on this machine, with the deployment's data directory.
bool has_data_here(const Deployment& deployment, const std::string& node);
/// Whether `parley start` runs the node. It does unless the node is on another machine.
bool runs_here(const Deployment& deployment, const std::string& node);

/// Writes the deployment `file`, or checks that the existing one agrees with the options. Then
/// generates the missing keys, and lets a new store be founded. It never changes an existing file,
/// and leaves no invalid new one.
Status prepare_local_store(const std::filesystem::path& file, const LocalStoreOptions& options);

}  // namespace parley

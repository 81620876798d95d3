// SPDX-License-Identifier: Apache-2.0
//
// Finds the stores in the data directory of a stopped node, for the commands that read them.
// A user may name the node's directory, DATA_DIR/NODE, or the directory of one store.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "apps/host/storage/local_record.h"
#include "core/base/result.h"

namespace parley {

class NodeDirectory {
 public:
  /// Fails if the path is no directory, or if its node is running. The node cannot start while
  /// the result exists.
  static Result<NodeDirectory> open(const std::filesystem::path& path);
  NodeDirectory(NodeDirectory&& other) noexcept;
  ~NodeDirectory();

  /// As the user named it, without a trailing slash.
  const std::filesystem::path& path() const { return path_; }
  /// The store plugin whose directory `path` is; nullopt: it is not the directory of a store.
  const std::optional<std::string>& store() const { return store_; }
  /// The content of the node's cluster.toml; nullopt: no copy is intact.
  const std::optional<ClusterRecord>& record() const { return record_; }

 private:
  NodeDirectory() = default;

  std::filesystem::path path_;
  std::optional<std::string> store_;
  std::optional<ClusterRecord> record_;
  int lock_ = -1;
};

/// The built-in store that wrote the files in a directory; nullopt: none did.
std::optional<std::string> store_of_files(const std::filesystem::path& directory);

/// Fails unless a node of the object has a store with its data on this machine.
Status check_object_is_stored(const Deployment& deployment, const ObjectEntry& object);

}  // namespace parley

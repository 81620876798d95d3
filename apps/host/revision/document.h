// SPDX-License-Identifier: Apache-2.0
//
// The content of a revision's document: a deployment file with the sources that it names. It
// defines the nodes, groups and instances. All other settings stay in each node's own file.
#pragma once

#include <filesystem>

#include "apps/control/revision/field_codec.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/deployment/toml_tree.h"

namespace parley::revision {

struct DocumentFiles {
  std::string text{};
  /// By the path relative to the file's folder, and also by an absolute one in the file.
  std::map<std::string, std::string> sources{};

  /// Reads sources from the disk, and adds them. `file` is the path of the deployment file.
  ReadSourceFile recorder(const std::filesystem::path& file);
  /// Reads them from here, as if the deployment file were at `file`.
  ReadSourceFile player(const std::filesystem::path& file) const;
};

auto fields_of(MaybeConst<DocumentFiles> auto& files) {
  return std::tie(files.text, files.sources);
}

/// Whether both files have the same nodes, groups and instances.
bool defines_same_cluster(const std::string& left, const std::string& right);

/// The applied file with the settings of the node's own. Its rules are replaced only
/// with `own_rules`. Nullopt: one of them is not TOML.
std::optional<TomlValue> with_own_settings(const std::string& applied, const std::string& own,
                                           bool own_rules);

/// A file that has this tree.
std::string file_text_of(const TomlValue& tree);

/// A line for each key whose value differs, with both values, and for each source that differs.
std::vector<std::string> differences_between(const DocumentFiles& before,
                                             const DocumentFiles& after);

}  // namespace parley::revision

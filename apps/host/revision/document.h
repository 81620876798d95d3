// SPDX-License-Identifier: Apache-2.0
//
// The content of a revision's document: a deployment file with the sources that it names.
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

  /// Reads sources with `read`, or else from the disk, and adds them. `file` is the path of the
  /// deployment file.
  ReadSourceFile recorder(const std::filesystem::path& file, const ReadSourceFile& read = {});
  /// Reads them from here, as if the deployment file were at `file`.
  ReadSourceFile player(const std::filesystem::path& file) const;
};

auto fields_of(MaybeConst<DocumentFiles> auto& files) {
  return std::tie(files.text, files.sources);
}

/// Empty if the content is malformed.
DocumentFiles files_of(const std::string& content);
std::string content_of(const DocumentFiles& files);

/// A line for each key whose value differs, with both values, and the changed lines of each source.
std::vector<std::string> differences_between(const DocumentFiles& before,
                                             const DocumentFiles& after);
/// The first part of that, for trees.
std::vector<std::string> differences_between(const TomlValue& before, const TomlValue& after);

}  // namespace parley::revision

// SPDX-License-Identifier: Apache-2.0
//
// Chooses the build of each plugin that a document of a revision runs with. A node keeps copies of
// these in DATA_DIR/plugins.kept, because an upgrade overwrites the files that running instances
// need.
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/compose.h"

namespace parley {

class KeptPlugins {
 public:
  using Versions = std::map<std::string, std::string>;
  /// Reads a document. The plugins in `kept`, unless that is empty, replace the installed ones.
  using Load = std::function<Result<revision::Contents>(const FilePath& kept)>;

  KeptPlugins(const FilePath& data_dir, HashFunction hash)
      : root_(data_dir / "plugins.kept"), hash_(hash) {}

  /// For Contents::plugins: those of the objects' plugins that do not come with Parley.
  static Versions versions_in(const Deployment& deployment, const Catalogue& catalogue,
                              const std::function<bool(const Plugin&)>& is_users);

  /// Takes the installed plugins if they have the document's versions, and otherwise kept ones.
  Result<revision::Contents> read(const revision::Document& document, const Load& load) const;
  FilePath folder_of(const std::string& node, const Versions& versions) const;
  /// The node's folders that no document needs.
  std::vector<FilePath> unused(const std::string& node, const revision::Revision& revision) const;

 private:
  FilePath root_;
  HashFunction hash_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// A node's deployment file as values, and what it contributes to the node's settings
// (apps/control/revision/node_settings.h). The driver reads and parses the files, so that the
// simulator can run these rules without TOML.
#pragma once

#include "apps/control/revision/node_settings.h"

namespace parley {

struct DocumentSummary {
  std::string content{};      ///< As in revision::Document.
  std::string definitions{};  ///< Equal for files with the same nodes, groups and instances.
  revision::SettingValues settings{};
};

struct FileProposal {
  std::string path{};
  /// Its settings include a verifier of the password in the password file.
  DocumentSummary document{};
  revision::SettingKeys missing_paths{};  ///< The keys that `needs_existing_path` and have none.
  bool has_errors = false;
  /// The process proposes the file to the cluster, and takes only paths from it.
  bool is_followed = false;
};

/// Whether a node ignores an edit of this path until the path exists.
bool needs_existing_path(const std::string& key);

/// The record after a start or a reload.
revision::NodeSettings with_edits(revision::NodeSettings record, const FileProposal& file);
/// The same with only the edits of directories and certificates.
revision::NodeSettings with_edited_paths(revision::NodeSettings record, const FileProposal& file);
/// The record once the node runs this revision, whose last document is `applied`.
revision::NodeSettings following(revision::NodeSettings record, const FileProposal& file,
                                 const revision::Revision& revision,
                                 const DocumentSummary& applied);

}  // namespace parley

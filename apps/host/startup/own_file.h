// SPDX-License-Identifier: Apache-2.0
//
// A node's deployment file as it is now, and what it contributes to the node's settings
// (apps/control/revision/node_settings.h). The content of the password file counts as a setting.
#pragma once

#include <filesystem>

#include "apps/control/revision/revision_history.h"
#include "apps/host/revision/settings.h"

namespace parley {

class OwnFile {
 public:
  /// A file that cannot be read, or is not TOML, has no edits.
  explicit OwnFile(const std::filesystem::path& path);

  const std::string& text() const { return text_; }
  /// The password in the file that these settings name, seen from this file's folder.
  Result<std::string> read_password(const revision::SettingValues& settings) const;
  /// Its settings. The password's value is one of the known verifiers if that fits.
  revision::SettingValues settings(const revision::NodeSettings& record,
                                   const revision::Revision* revision) const;

  /// The record after a start or a reload. `revision` may be null.
  revision::NodeSettings with_edits(revision::NodeSettings record,
                                    const revision::Revision* revision) const;
  /// The same with only the edits of directories and certificates, except those that are missing.
  revision::NodeSettings with_edited_paths(revision::NodeSettings record) const;
  /// Whether its settings have changed since the node last read it, back to those of an earlier
  /// revision. Such a file is an old copy, and not an edit.
  bool is_old_copy(const revision::NodeSettings& record, const revision::Revision& revision,
                   const std::vector<revision::PastRevision>& history) const;
  /// The record after a start from an old copy.
  revision::NodeSettings without_edits(revision::NodeSettings record,
                                       const revision::Revision& revision) const;
  /// The record once the node runs this revision.
  revision::NodeSettings following(revision::NodeSettings record,
                                   const revision::Revision& revision) const;
  /// The record of the named nodes if they have none. `revision` may be null.
  revision::NodeSettings first_record(const revision::Revision* revision,
                                      const std::vector<std::string>& nodes) const;

 private:
  /// Whether the key is set to a path that does not exist.
  bool is_missing(const std::string& key) const;

  std::filesystem::path path_;
  std::string text_;
  revision::SettingValues values_;
};

/// Those of the revision's last file, with its password.
revision::SettingValues applied_settings(const revision::Revision& revision);

/// The first record that these directories of nodes have.
std::optional<revision::NodeSettings> first_node_settings(const std::vector<FilePath>& directories);

}  // namespace parley

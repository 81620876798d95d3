// SPDX-License-Identifier: Apache-2.0
//
// Reads a node's deployment file as it is now, and the documents of its revisions, into the values
// of apps/control/start/file_proposal.h. The content of the password file counts as a setting.
#pragma once

#include <filesystem>

#include "apps/control/start/file_proposal.h"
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
                                   const revision::Revision& revision) const;
  /// For a node with this record and revision. Its document has no content, because only opening
  /// the file shows its sources.
  FileProposal proposal(const revision::NodeSettings& record,
                        const revision::Revision& revision) const;

 private:
  std::filesystem::path path_;
  std::string text_;
  revision::SettingValues values_;
};

DocumentSummary summary_of(const std::string& content);
/// Those of the revision's last file, with its password.
revision::SettingValues applied_settings(const revision::Revision& revision);

}  // namespace parley

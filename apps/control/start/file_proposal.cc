// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/file_proposal.h"

#include "core/base/assert.h"

namespace parley {

bool needs_existing_path(const std::string& key) {
  return revision::scope_of_setting(key) == revision::SettingScope::Certificate ||
         key == "keys.directory";
}

revision::NodeSettings with_edits(revision::NodeSettings record, const FileProposal& file) {
  const revision::SettingValues& now = file.document.settings;
  const bool has_new_password = revision::setting_in(now, revision::password_setting) !=
                                revision::setting_in(record.file, revision::password_setting);
  if (has_new_password) revision::copy_setting(record.values, now, revision::auth_file_setting);
  record.take_edits(now);
  return record;
}

revision::NodeSettings with_edited_paths(revision::NodeSettings record, const FileProposal& file) {
  revision::SettingValues now = record.file;
  for (const std::string& key : revision::differing_settings(now, file.document.settings)) {
    if (revision::scope_of_setting(key) >= revision::SettingScope::Certificate &&
        !file.missing_paths.contains(key))
      revision::copy_setting(now, file.document.settings, key);
  }
  record.take_edits(now);
  return record;
}

revision::NodeSettings following(revision::NodeSettings record, const FileProposal& file,
                                 const revision::Revision& revision,
                                 const DocumentSummary& applied) {
  if (record.has_followed(revision)) return record;
  PARLEY_ASSERT(applied.content == revision.documents.back().content);
  revision::SettingValues values = revision::with_password_of(revision, applied.settings);
  revision::SettingKeys changed = revision::settings_changed_since(record.revision, revision);
  if (!revision.applied) {
    // As in release 0.3.0, which has proposed it or is still running, the password comes from the
    // node's file, and so does all else unless that file is of other instances.
    const bool is_current = applied.definitions == file.document.definitions;
    // With history ids, it is a renewal or a member change of this release, which reads no file.
    if (!revision.histories) {
      if (is_current) record = with_edits(std::move(record), file);
      revision::copy_setting(values, file.document.settings, revision::password_setting);
    }
    for (const std::string& key : revision::differing_settings(record.values, values)) {
      const bool is_port = key.starts_with("principals.") && key.ends_with(".resp") &&
                           record.values.contains(key) != values.contains(key);
      if (!is_current &&
          (is_port || revision::scope_of_setting(key) == revision::SettingScope::Reference))
        changed.insert(key);
    }
    if (!record.values.contains("backup.directory")) {
      for (const char* key : {"backup.objects", "backup.nodes"}) changed.erase(key);
    }
  }
  record.follow(revision.number, values, changed, file.document.settings);
  return record;
}

}  // namespace parley

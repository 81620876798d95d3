// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/own_file.h"

#include "apps/host/deployment/secret_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/revision/document.h"

namespace parley {

using revision::NodeSettings;
using revision::SettingValues;

OwnFile::OwnFile(const std::filesystem::path& path) : path_(path) {
  if (Result<std::string> text = read_text_file(path, limits::toml_size_max)) {
    text_ = std::move(*text);
    values_ = revision::settings_of(revision::tree_of_file(text_));
  }
}

Result<std::string> OwnFile::read_password(const SettingValues& settings) const {
  const std::optional<TomlValue> file =
      revision::value_of_setting(revision::setting_in(settings, revision::auth_file_setting));
  if (!file) return std::string{};
  const std::optional<std::string> path = configured_path(path_, *file);
  return read_password_file(path.value_or(file->text));
}

SettingValues OwnFile::settings(const NodeSettings& record,
                                const revision::Revision& revision) const {
  if (values_.empty()) return record.file;
  SettingValues values = values_;
  values.erase(revision::password_setting);
  const Result<std::string> password = read_password(values);
  if (!password || password->empty()) return values;
  for (const std::string& known :
       {revision::setting_in(record.file, revision::password_setting), verifier_in(revision),
        revision::setting_in(record.values, revision::password_setting)}) {
    if (!verifies_password(known, *password)) continue;
    values[revision::password_setting] = known;
    return values;
  }
  if (const Result<std::string> made = make_password_verifier(*password))
    values[revision::password_setting] = *made;
  return values;
}

FileProposal OwnFile::proposal(const NodeSettings& record,
                               const revision::Revision& revision) const {
  FileProposal file{path_, {{}, revision::cluster_definition(text_), settings(record, revision)}};
  for (const auto& [key, text] : values_) {
    const auto value = needs_existing_path(key) ? revision::value_of_setting(text) : std::nullopt;
    std::error_code ignored;
    if (value &&
        !std::filesystem::exists(configured_path(path_, *value).value_or(value->text), ignored))
      file.missing_paths.insert(key);
  }
  return file;
}

DocumentSummary summary_of(const std::string& content) {
  const std::string text = revision::files_of(content).text;
  return {content, revision::cluster_definition(text),
          revision::settings_of(revision::tree_of_file(text))};
}

SettingValues applied_settings(const revision::Revision& revision) {
  return with_password_of(revision, summary_of(revision.documents.back().content).settings);
}

}  // namespace parley

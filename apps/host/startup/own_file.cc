// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/own_file.h"

#include "apps/host/deployment/secret_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/revision/document.h"

namespace parley {
namespace {

using revision::NodeSettings;
using revision::SettingScope;
using revision::SettingValues;

std::string verifier_in(const revision::Revision* revision) {
  return revision != nullptr && revision->applied ? revision->applied->password_verifier : "";
}

/// A node that has fetched its revision has reached its peers with its file's values of these keys.
bool connects(const std::string& key, const std::vector<std::string>& nodes) {
  const auto is_listener = [&](const std::string& node) {
    const std::string prefix = "principals." + node + '.';
    return key.starts_with(prefix) && key != prefix + "address";
  };
  return revision::scope_of_setting(key) == SettingScope::Rule || key == "keys.epoch" ||
         std::ranges::any_of(nodes, is_listener);
}

}  // namespace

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
                                const revision::Revision* revision) const {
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

NodeSettings OwnFile::with_edits(NodeSettings record, const revision::Revision* revision) const {
  const SettingValues now = settings(record, revision);
  const bool has_new_password = revision::setting_in(now, revision::password_setting) !=
                                revision::setting_in(record.file, revision::password_setting);
  if (has_new_password) revision::copy_setting(record.values, now, revision::auth_file_setting);
  record.take_edits(now);
  return record;
}

bool OwnFile::is_missing(const std::string& key) const {
  const auto value = revision::value_of_setting(revision::setting_in(values_, key));
  std::error_code ignored;
  return value &&
         !std::filesystem::exists(configured_path(path_, *value).value_or(value->text), ignored);
}

NodeSettings OwnFile::with_edited_paths(NodeSettings record) const {
  if (values_.empty()) return record;
  SettingValues now = record.file;
  for (const std::string& key : revision::differing_settings(record.file, values_)) {
    const SettingScope scope = revision::scope_of_setting(key);
    const bool must_exist = scope == SettingScope::Certificate || key == "keys.directory";
    if (scope >= SettingScope::Certificate && !(must_exist && is_missing(key)))
      revision::copy_setting(now, values_, key);
  }
  record.take_edits(now);
  return record;
}

bool OwnFile::is_old_copy(const NodeSettings& record, const revision::Revision& revision,
                          const std::vector<revision::PastRevision>& history) const {
  const auto has_settings = [&](const SettingValues& other) {
    return std::ranges::all_of(revision::differing_settings(values_, other), [](const auto& key) {
      return key == revision::password_setting ||
             revision::scope_of_setting(key) >= SettingScope::Certificate;
    });
  };
  const auto is_copied = [&](const revision::PastRevision& past) {
    return past.number < revision.number &&
           has_settings(revision::settings_of(
               revision::tree_of_file(revision::files_of(past.content).text)));
  };
  // A node that cannot listen has no other way to get a correction.
  const auto is_listener = [](const std::string& key) {
    return key == revision::password_setting ||
           (key.starts_with("principals.") && !key.ends_with(".address"));
  };
  return revision.applied && !has_settings(record.file) &&
         !std::ranges::all_of(revision::differing_settings(values_, record.file), is_listener) &&
         !has_settings(applied_settings(revision)) && std::ranges::any_of(history, is_copied);
}

NodeSettings OwnFile::without_edits(NodeSettings record, const revision::Revision& revision) const {
  record = with_edited_paths(std::move(record));
  record.file = settings(record, &revision);
  return record;
}

NodeSettings OwnFile::following(NodeSettings record, const revision::Revision& revision) const {
  if (record.revision == revision.number) return record;
  const SettingValues now = settings(record, &revision);
  SettingValues applied = applied_settings(revision);
  revision::SettingKeys changed = revision::settings_changed_since(record.revision, revision);
  if (!revision.applied) {
    // As in release 0.3.0, which has proposed it or is still running, the password comes from the
    // node's file, and so does all else unless that file is of other instances.
    const std::string text = revision::files_of(revision.documents.back().content).text;
    const bool is_current = revision::defines_same_cluster(text, text_);
    // With history ids, it is a renewal or a member change of this release, which reads no file.
    if (!revision.histories) {
      if (is_current) record = with_edits(std::move(record), &revision);
      revision::copy_setting(applied, now, revision::password_setting);
    }
    for (const std::string& key : revision::differing_settings(record.values, applied)) {
      const bool is_port = key.starts_with("principals.") && key.ends_with(".resp") &&
                           record.values.contains(key) != applied.contains(key);
      if (!is_current && (is_port || revision::scope_of_setting(key) == SettingScope::Reference))
        changed.insert(key);
    }
    if (!record.values.contains("backup.directory")) {
      for (const char* key : {"backup.objects", "backup.nodes"}) changed.erase(key);
    }
  }
  record.follow(revision.number, applied, changed, now);
  return record;
}

NodeSettings OwnFile::first_record(const revision::Revision* revision,
                                   const std::vector<std::string>& nodes) const {
  NodeSettings of_file = NodeSettings::of_file(settings({}, revision));
  if (revision == nullptr) return of_file;
  NodeSettings record = following(of_file, *revision);
  for (const auto& [key, value] : of_file.file) {
    // The revision decides whether a node has a port.
    if (connects(key, nodes) && (record.values.contains(key) || !key.ends_with(".resp")))
      record.values[key] = value;
  }
  return record;
}

SettingValues applied_settings(const revision::Revision& revision) {
  const std::string text = revision::files_of(revision.documents.back().content).text;
  SettingValues values = revision::settings_of(revision::tree_of_file(text));
  if (const std::string verifier = verifier_in(&revision); !verifier.empty())
    values[revision::password_setting] = verifier;
  return values;
}

std::optional<NodeSettings> first_node_settings(const std::vector<FilePath>& directories) {
  for (const FilePath& directory : directories) {
    if (std::optional<NodeSettings> record = revision::read_node_settings(directory)) return record;
  }
  return std::nullopt;
}

}  // namespace parley

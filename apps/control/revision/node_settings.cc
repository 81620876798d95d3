// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/node_settings.h"

#include "apps/control/revision/checked_record.h"

namespace parley::revision {

constexpr std::string_view node_settings_file = "settings.own";

auto fields_of(MaybeConst<NodeSettings> auto& s) {
  return std::tie(s.values, s.file, s.first, s.revision);
}

std::string setting_in(const SettingValues& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? std::string{} : found->second;
}

void copy_setting(SettingValues& to, const SettingValues& from, const std::string& key) {
  to.erase(key);
  if (const auto found = from.find(key); found != from.end()) to.insert(*found);
}

SettingKeys differing_settings(const SettingValues& left, const SettingValues& right) {
  SettingKeys keys;
  for (const SettingValues* values : {&left, &right}) {
    for (const auto& [key, value] : *values) {
      if (setting_in(left, key) != setting_in(right, key)) keys.insert(key);
    }
  }
  return keys;
}

SettingKeys settings_changed_since(std::uint64_t number, const Revision& revision) {
  SettingKeys keys;
  if (!revision.applied) return keys;
  for (const auto& [key, changed_in] : revision.applied->changed_in) {
    if (changed_in > number) keys.insert(key);
  }
  return keys;
}

void NodeSettings::take_edits(const SettingValues& file_now) {
  for (const std::string& key : differing_settings(file, file_now))
    copy_setting(values, file_now, key);
  file = file_now;
}

void NodeSettings::follow(std::uint64_t number, const SettingValues& applied,
                          const SettingKeys& changed, const SettingValues& file_now) {
  for (const std::string& key : differing_settings(file, file_now)) {
    // A copy of the previous revision's file must not count as an edit after this one.
    const std::string edited = setting_in(file_now, key);
    if (edited != setting_in(applied, key) && edited != setting_in(values, key)) continue;
    copy_setting(file, file_now, key);
    copy_setting(values, file_now, key);
  }
  for (const std::string& key : changed) copy_setting(values, applied, key);
  revision = number;
}

std::optional<NodeSettings> read_node_settings(const FilePath& directory) {
  return read_checked_record<NodeSettings>(directory / node_settings_file);
}

Status write_node_settings(const FilePath& directory, const NodeSettings& settings) {
  if (read_node_settings(directory) == settings) return {};
  return write_checked_record(directory / node_settings_file, settings);
}

}  // namespace parley::revision

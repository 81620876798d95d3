// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/node_settings.h"

#include <array>

#include "apps/control/records/record.h"

namespace parley::revision {

auto fields_of(MaybeConst<NodeSettings> auto& s) {
  return std::tie(s.values, s.file, s.first, s.revision);
}

/// Every other key has SettingScope::Cluster.
constexpr auto setting_scopes = std::to_array<std::pair<std::string_view, SettingScope>>({
    {"link", SettingScope::Rule},
    {"authentication", SettingScope::Rule},
    {"non_repudiation", SettingScope::Rule},
    {"dissemination", SettingScope::Rule},
    {"frontend", SettingScope::Reference},
    {"resp.object", SettingScope::Reference},
    {"resp.serve", SettingScope::Reference},
    {"backup.objects", SettingScope::Reference},
    {"backup.nodes", SettingScope::Reference},
    {"plugins.call_limit", SettingScope::Restart},
    {"check.refinement", SettingScope::Restart},
    {"check.programs", SettingScope::Restart},
    {"resp.clock_skew_max", SettingScope::Restart},
    {"tls.ca_file", SettingScope::Certificate},
    {"tls.certificate_file", SettingScope::Certificate},
    {"tls.key_file", SettingScope::Certificate},
    {"resp.tls_certificate_file", SettingScope::Certificate},
    {"resp.tls_key_file", SettingScope::Certificate},
    {"deployment.name", SettingScope::Node},
    {"deployment.data_dir", SettingScope::Node},
    {"keys.directory", SettingScope::Node},
    // Another node must not choose the code that this one loads, or the files that it overwrites.
    {"plugins.directories", SettingScope::Node},
    {"trace.file", SettingScope::Node},
});

SettingScope scope_of_setting(const std::string& key) {
  for (const auto& [name, scope] : setting_scopes) {
    if (name == key) return scope;
  }
  return SettingScope::Cluster;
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

std::string verifier_in(const Revision& revision) {
  return revision.applied ? revision.applied->password_verifier : "";
}

SettingValues with_password_of(const Revision& revision, SettingValues values) {
  if (!verifier_in(revision).empty()) values[password_setting] = verifier_in(revision);
  return values;
}

std::vector<SettingValues> settings_to_try(SettingValues own, const SettingValues& applied) {
  std::vector<SettingValues> attempts;
  const auto yield = [&](const std::function<bool(const std::string&)>& is_yielded) {
    for (const std::string& key : differing_settings(own, applied)) {
      if (is_yielded(key)) copy_setting(own, applied, key);
    }
    if (!own.contains("backup.directory"))
      std::erase_if(own, [](const auto& each) { return each.first.starts_with("backup."); });
    if (attempts.empty() || attempts.back() != own) attempts.push_back(own);
  };
  yield([](const std::string&) { return false; });
  yield([](const std::string& key) { return scope_of_setting(key) == SettingScope::Reference; });
  yield([](const std::string& key) { return scope_of_setting(key) == SettingScope::Rule; });
  // A node may get its port in the change that ends its time as a Byzantine replica.
  yield([&](const std::string& key) {
    return key.starts_with("principals.") && key.ends_with(".resp") && !applied.contains(key);
  });
  // These keys name frontends, which the node may have yielded.
  yield([](const std::string& key) {
    return key.starts_with("principals.") &&
           (key.ends_with(".listen") || key.ends_with(".announce"));
  });
  return attempts;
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
  return records::Record{directory, records::Kind::Settings}.find_fields<NodeSettings>();
}

Status write_node_settings(const FilePath& directory, const NodeSettings& settings) {
  return records::Record{directory, records::Kind::Settings}.update_fields(settings);
}

}  // namespace parley::revision

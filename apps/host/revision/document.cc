// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/document.h"

#include <array>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/text_file.h"

namespace parley::revision {
namespace {

constexpr auto cluster_tables =
    std::to_array<std::string_view>({"groups", "topology", "oracle", "object", "program", "dapp"});
constexpr auto rule_tables =
    std::to_array<std::string_view>({"link", "authentication", "non_repudiation", "dissemination"});

std::string relative_to_file(const std::filesystem::path& file, const std::string& source) {
  std::error_code ignored;
  const auto folder = std::filesystem::absolute(file, ignored).lexically_normal().parent_path();
  return std::filesystem::absolute(source, ignored).lexically_normal().lexically_relative(folder);
}

std::optional<TomlValue> tree_of_file(const std::string& text) {
  Diagnostics ignored;
  return parse_toml(text, ignored);
}

std::string cluster_definition(const std::string& text) {
  const TomlValue tree = tree_of_file(text).value_or(TomlValue{});
  std::string definition;
  if (const TomlEntry* principals = tree.find("principals")) {
    for (const TomlEntry& each : principals->value.entries) definition += each.key + ' ';
  }
  for (const std::string_view name : cluster_tables) {
    const TomlEntry* table = tree.find(name);
    definition += '\n' + (table == nullptr ? "" : toml_text(table->value));
  }
  return definition;
}

/// Diagnostics quote the applied file, in which these positions would mean other lines.
void forget_positions(TomlValue& value) {
  value.span = {};
  for (TomlValue& item : value.items) forget_positions(item);
  for (TomlEntry& entry : value.entries) {
    entry.key_span = {};
    forget_positions(entry.value);
  }
}

void copy_entry(TomlValue& to, const TomlValue& from, std::string_view key) {
  std::erase_if(to.entries, [&](const TomlEntry& entry) { return entry.key == key; });
  if (const TomlEntry* entry = from.find(key)) to.entries.push_back(*entry);
}

}  // namespace

ReadSourceFile DocumentFiles::recorder(const std::filesystem::path& file) {
  return [this, file](const std::string& name) {
    Result<std::string> source = read_used_file(name);
    if (!source) return source;
    const std::string folder = std::filesystem::path{name}.parent_path();
    const bool is_absolute = name.starts_with('/') && text.find(folder) != std::string::npos;
    sources[relative_to_file(file, name)] = *source;
    if (is_absolute) sources[name] = *source;
    return source;
  };
}

ReadSourceFile DocumentFiles::player(const std::filesystem::path& file) const {
  return [this, file](const std::string& name) -> Result<std::string> {
    for (const std::string& key :
         {name.starts_with('/') ? name : "", relative_to_file(file, name)}) {
      if (const auto found = sources.find(key); found != sources.end()) return found->second;
    }
    return Error{ErrorCode::Io,
                 "the applied file has no source at this path; keep that file in "
                 "the same folder as the node's own"};
  };
}

bool defines_same_cluster(const std::string& left, const std::string& right) {
  return cluster_definition(left) == cluster_definition(right);
}

std::optional<TomlValue> with_own_settings(const std::string& applied, const std::string& own,
                                           bool own_rules) {
  const std::optional<TomlValue> shared = tree_of_file(applied);
  std::optional<TomlValue> tree = tree_of_file(own);
  if (!shared || !tree) return std::nullopt;
  forget_positions(*tree);
  for (const std::string_view name : cluster_tables) copy_entry(*tree, *shared, name);
  for (const std::string_view name : rule_tables) {
    if (!own_rules) copy_entry(*tree, *shared, name);
  }
  if (tree->find("resp") == nullptr) copy_entry(*tree, *shared, "resp");
  for (TomlEntry& table : tree->entries) {
    const TomlEntry* const theirs = shared->find(table.key);
    if (theirs == nullptr) continue;
    // These keys name instances.
    if (table.key == "resp" || table.key == "backup") {
      for (const char* key : {"object", "objects", "serve"})
        copy_entry(table.value, theirs->value, key);
    }
    if (table.key != "principals") continue;
    TomlValue principals = theirs->value;
    for (TomlEntry& each : principals.entries) {
      const TomlEntry* const known = table.value.find(each.key);
      if (known == nullptr) continue;
      for (const char* key : {"address", "listen", "metrics"})
        copy_entry(each.value, known->value, key);
      if (each.value.find("resp") != nullptr && known->value.find("resp") != nullptr) {
        copy_entry(each.value, known->value, "resp");
      }
    }
    table.value = std::move(principals);
  }
  return tree;
}

}  // namespace parley::revision

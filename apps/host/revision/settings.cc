// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/settings.h"

#include <array>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/schema_defaults.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/revision/founding_key.h"

namespace parley::revision {
namespace {

constexpr auto definition_tables =
    std::to_array<std::string_view>({"groups", "topology", "oracle", "object", "program", "dapp"});
/// The one key of an [[object]] that can change without a new instance or a step of an apply.
constexpr const char* object_setting = "memory_quota";

std::string toml_string(const std::string& text) {
  std::string quoted = "\"";
  for (const std::uint8_t byte : view_of(text)) {
    const bool is_plain = byte >= ' ' && byte != '"' && byte != '\\' && byte != 0x7F;
    quoted +=
        is_plain ? std::string(1, static_cast<char>(byte)) : "\\u00" + to_hex(ByteView{&byte, 1});
  }
  return quoted + '"';
}

void add_settings(const TomlValue& value, const std::string& key, int levels, SettingValues& out) {
  if (levels == 0 || value.kind != TomlValue::Kind::Table) {
    out[key] = exact_text_of(value);
    return;
  }
  for (const TomlEntry& entry : value.entries)
    add_settings(entry.value, key + '.' + entry.key, levels - 1, out);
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

/// Without a value, it removes the key, and the tables that this leaves empty.
void set_setting(TomlValue& table, std::string_view key, const std::optional<TomlValue>& value) {
  const std::string name{key.substr(0, key.find('.'))};
  auto entry = std::ranges::find(table.entries, name, &TomlEntry::key);
  if (entry == table.entries.end()) entry = table.entries.insert(entry, TomlEntry{name, {}, {}});
  if (name.size() < key.size()) {
    set_setting(entry->value, key.substr(name.size() + 1), value);
  } else {
    entry->value = value.value_or(TomlValue{});
  }
  if (!value && entry->value.entries.empty()) table.entries.erase(entry);
}

/// Calls `use` with each [[object]] of the tree, and with the key of that table's setting.
void for_each_object(auto& tree, const auto& use) {
  const auto objects = std::ranges::find(tree.entries, "object", &TomlEntry::key);
  if (objects == tree.entries.end()) return;
  for (auto& table : objects->value.items) {
    if (const TomlEntry* const name = table.find("name"))
      use(table, "object." + name->value.text + '.' + object_setting);
  }
}

}  // namespace

TomlValue tree_of_file(const std::string& text) {
  Diagnostics ignored;
  return with_schema_defaults(parse_toml(text, ignored).value_or(TomlValue{}));
}

SettingValues settings_of(const TomlValue& tree) {
  SettingValues values;
  for (const TomlEntry& table : tree.entries) {
    if (table.key == "schema" || std::ranges::contains(definition_tables, table.key)) continue;
    add_settings(table.value, table.key, table.key == "principals" ? 2 : 1, values);
  }
  for_each_object(tree, [&](const TomlValue& table, const std::string& key) {
    if (const TomlEntry* const entry = table.find(object_setting))
      values[key] = exact_text_of(entry->value);
  });
  values.erase(founding_key);
  return values;
}

TomlValue with_settings(TomlValue tree, const SettingValues& values) {
  const SettingValues present = settings_of(tree);
  for (const std::string& key : differing_settings(present, values)) {
    if (key == password_setting || key.starts_with("object.")) continue;
    if (key.starts_with("principals.")) {
      const std::string address = key.substr(0, key.rfind('.')) + ".address";
      if (!present.contains(address) || !values.contains(address)) continue;
    }
    set_setting(tree, key, value_of_setting(setting_in(values, key)));
  }
  for_each_object(tree, [&](TomlValue& table, const std::string& key) {
    if (setting_in(present, key) != setting_in(values, key))
      set_setting(table, object_setting, value_of_setting(setting_in(values, key)));
  });
  return tree;
}

Result<std::string> with_local_paths(const std::string& text, const std::string& local) {
  const SettingValues theirs = settings_of(tree_of_file(text));
  const SettingValues own = settings_of(tree_of_file(local));
  TomlEditor editor{text};
  for (const std::string& key : differing_settings(theirs, own)) {
    const SettingScope scope = scope_of_setting(key);
    const bool is_other_path =
        scope == SettingScope::Certificate && theirs.contains(key) && own.contains(key);
    if (scope != SettingScope::Node && !is_other_path) continue;
    const TomlEditor::Path path{key.substr(0, key.find('.')), key.substr(key.find('.') + 1)};
    own.contains(key) ? editor.set(path, own.at(key)) : editor.erase(path);
  }
  return editor.result();
}

std::string cluster_definition(const std::string& text) {
  TomlValue tree = tree_of_file(text);
  for_each_object(tree, [](TomlValue& table, const std::string& /*key*/) {
    set_setting(table, object_setting, std::nullopt);
  });
  std::string definition;
  if (const TomlEntry* principals = tree.find("principals")) {
    for (const TomlEntry& each : principals->value.entries) definition += each.key + ' ';
  }
  for (const std::string_view name : definition_tables) {
    const TomlEntry* table = tree.find(name);
    definition += '\n' + (table == nullptr ? "" : exact_text_of(table->value));
  }
  return definition;
}

bool defines_same_cluster(const std::string& left, const std::string& right) {
  return cluster_definition(left) == cluster_definition(right);
}

std::string exact_text_of(const TomlValue& value) {
  if (value.kind == TomlValue::Kind::String) return toml_string(value.text);
  if (value.kind > TomlValue::Kind::String) return toml_text(value);
  std::string text;
  for (const TomlValue& item : value.items)
    text += (text.empty() ? "" : ", ") + exact_text_of(item);
  for (const TomlEntry& entry : value.entries) {
    const std::string key = valid_name(entry.key) ? entry.key : toml_string(entry.key);
    text += (text.empty() ? "" : ", ") + key + " = " + exact_text_of(entry.value);
  }
  return value.kind == TomlValue::Kind::Array ? '[' + text + ']' : '{' + text + '}';
}

std::optional<TomlValue> value_of_setting(const std::string& text) {
  TomlValue tree = tree_of_file("value = " + text);
  if (tree.entries.empty()) return std::nullopt;
  forget_positions(tree);
  return std::move(tree.entries.front().value);
}

}  // namespace parley::revision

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

std::string toml_string(const std::string& text) {
  std::string quoted = "\"";
  for (const std::uint8_t byte : view_of(text)) {
    const bool is_plain = byte >= ' ' && byte != '"' && byte != '\\' && byte != 0x7F;
    quoted +=
        is_plain ? std::string(1, static_cast<char>(byte)) : "\\u00" + to_hex(ByteView{&byte, 1});
  }
  return quoted + '"';
}

/// Unlike toml_text, which is for messages, it loses nothing.
std::string exact_text_of(const TomlValue& value) {
  if (value.kind == TomlValue::Kind::String) return toml_string(value.text);
  if (value.kind > TomlValue::Kind::String) return toml_text(value);
  std::string text;
  for (const TomlValue& item : value.items)
    text += (text.empty() ? "" : ", ") + exact_text_of(item);
  for (const TomlEntry& entry : value.entries)
    text +=
        (text.empty() ? "" : ", ") + toml_string(entry.key) + " = " + exact_text_of(entry.value);
  return value.kind == TomlValue::Kind::Array ? '[' + text + ']' : '{' + text + '}';
}

/// The tables of an array go by their names, or else by their positions.
void flatten_keys(const TomlValue& value, const std::string& path,
                  std::map<std::string, std::string>& keys) {
  const std::string prefix = path.empty() ? "" : path + '.';
  if (!value.items.empty() && value.items.front().kind == TomlValue::Kind::Table) {
    for (std::size_t i = 0; i < value.items.size(); ++i) {
      const TomlEntry* const name = value.items[i].find("name");
      flatten_keys(value.items[i],
                   prefix + (name == nullptr ? std::to_string(i + 1) : name->value.text), keys);
    }
  } else if (value.entries.empty()) {
    keys[path] = exact_text_of(value);
  }
  for (const TomlEntry& entry : value.entries) flatten_keys(entry.value, prefix + entry.key, keys);
}

}  // namespace

std::string file_text_of(const TomlValue& tree) {
  std::string text;
  for (const TomlEntry& entry : tree.entries)
    text += toml_string(entry.key) + " = " + exact_text_of(entry.value) + '\n';
  return text;
}

std::vector<std::string> differences_between(const DocumentFiles& before,
                                             const DocumentFiles& after) {
  std::map<std::string, std::string> was;
  std::map<std::string, std::string> now;
  flatten_keys(tree_of_file(before.text).value_or(TomlValue{}), "", was);
  flatten_keys(tree_of_file(after.text).value_or(TomlValue{}), "", now);
  for (const auto& [key, value] : was) now.emplace(key, "(not set)");
  std::vector<std::string> lines;
  for (const auto& [key, value] : now) {
    const std::string& earlier = was.emplace(key, "(not set)").first->second;
    if (earlier != value)
      lines.emplace_back(key).append(": ").append(earlier).append(" -> ").append(value);
  }
  for (const auto& [name, source] : after.sources) {
    if (before.sources.contains(name) && before.sources.at(name) != source)
      lines.push_back(name + ": the source has changed");
  }
  return lines;
}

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

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/document.h"

#include <sstream>

#include "apps/host/deployment/text_file.h"
#include "apps/host/revision/settings.h"

namespace parley::revision {
namespace {

std::string relative_to_file(const std::filesystem::path& file, const std::string& source) {
  std::error_code ignored;
  const auto folder = std::filesystem::absolute(file, ignored).lexically_normal().parent_path();
  return std::filesystem::absolute(source, ignored).lexically_normal().lexically_relative(folder);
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

/// `store = "x"` is short for `store = { use = "x" }`. Expands the short form where the other file
/// has the long one, so that adding an option does not look like replacing the plugin.
void expand_short_forms(SettingValues& keys, const SettingValues& other) {
  for (const auto& [key, value] : other) {
    constexpr std::string_view suffix = ".use";
    if (!key.ends_with(suffix)) continue;
    if (auto entry = keys.extract(key.substr(0, key.size() - suffix.size())); !entry.empty())
      keys[key] = std::move(entry.mapped());
  }
}

std::vector<std::string> lines_of_source(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

/// Shows the part between the first and the last difference.
void add_source_lines(const std::string& name, const std::string& before, const std::string& after,
                      std::vector<std::string>& out) {
  constexpr std::size_t shown_max = 20;
  std::vector<std::string> was = lines_of_source(before);
  std::vector<std::string> now = lines_of_source(after);
  const auto first = static_cast<std::size_t>(std::ranges::mismatch(was, now).in1 - was.begin());
  while (std::min(was.size(), now.size()) > first && was.back() == now.back()) {
    was.pop_back();
    now.pop_back();
  }
  out.push_back(name + ": the source changes from line " + std::to_string(first + 1));
  for (const auto& [sign, lines] : {std::pair{"  - ", &was}, std::pair{"  + ", &now}}) {
    const std::size_t end = std::min(lines->size(), first + shown_max);
    for (std::size_t i = first; i < end; ++i) out.push_back(sign + (*lines)[i]);
    if (end < lines->size())
      out.push_back(sign + ('(' + std::to_string(lines->size() - end) + " more lines)"));
  }
}

}  // namespace

DocumentFiles files_of(const std::string& content) {
  return decode_fields<DocumentFiles>(view_of(content)).value_or(DocumentFiles{});
}

std::string content_of(const DocumentFiles& files) {
  return std::string{text_of(encode_fields(files))};
}

std::vector<std::string> differences_between(const TomlValue& before, const TomlValue& after) {
  SettingValues was;
  SettingValues now;
  flatten_keys(before, "", was);
  flatten_keys(after, "", now);
  expand_short_forms(was, now);
  expand_short_forms(now, was);
  std::vector<std::string> lines;
  for (const std::string& key : differing_settings(was, now)) {
    lines.push_back(key + ": " + was.emplace(key, unset_setting).first->second + " -> " +
                    now.emplace(key, unset_setting).first->second);
  }
  return lines;
}

std::vector<std::string> differences_between(const DocumentFiles& before,
                                             const DocumentFiles& after) {
  std::vector<std::string> lines =
      differences_between(tree_of_file(before.text), tree_of_file(after.text));
  for (const auto& [name, source] : after.sources) {
    // A source with an absolute path is also stored under its relative one.
    const auto earlier = before.sources.find(name);
    if (earlier != before.sources.end() && earlier->second != source && !name.starts_with('/'))
      add_source_lines(name, earlier->second, source, lines);
  }
  return lines;
}

ReadSourceFile DocumentFiles::recorder(const std::filesystem::path& file,
                                       const ReadSourceFile& read) {
  return [this, file, read](const std::string& name) {
    Result<std::string> source = read ? read(name) : read_used_file(name);
    if (!source) return source;
    const std::string folder = std::filesystem::path{name}.parent_path();
    const bool is_absolute = name.starts_with('/') && text.contains(folder);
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

}  // namespace parley::revision

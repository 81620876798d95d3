// SPDX-License-Identifier: Apache-2.0
//
// Edits the text of a TOML file, and keeps its comments, its order and its layout. It knows tables
// with headers, inline tables and dotted keys. The caller must check what the result means.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "apps/host/deployment/toml_tree.h"
#include "core/base/result.h"

namespace parley {

class TomlEditor {
 public:
  /// Keys from the root. In an array, the key is the position from 0.
  using Path = std::vector<std::string>;

  explicit TomlEditor(std::string text);

  /// Null if there is no such value. The next edit invalidates the pointer.
  const TomlValue* find(const Path& path) const;
  /// A value after `=` as the text spells it; nullopt if there is none.
  std::optional<std::string> written_value(const Path& path) const;
  /// Replaces the value, or adds the key last in its table. `value` is TOML.
  void set(const Path& path, const std::string& value);
  /// Removes the key, if it is there. Its table stays.
  void erase(const Path& path);
  /// Adds an item to an array. A single value becomes an array.
  void append(const Path& path, const std::string& item);
  /// Adds a table with a header at the end of the file.
  void append_table(const std::string& header, const std::string& entries);

  /// The edited text. The error names the first key that could not be edited.
  Result<std::string> result() const;

 private:
  std::size_t offset_of(SourcePlace place) const;
  bool add_key(const TomlValue& table, const std::string& entry);
  /// Changes nothing, and returns false, if the result would not be TOML.
  bool splice(std::size_t begin, std::size_t end, std::string inserted);
  void expect(bool edited, const Path& path);

  std::string text_;
  TomlValue tree_;
  Status status_;
};

/// Replaces a file that people edit atomically, and keeps its mode and owner. Follows symbolic
/// links.
Status rewrite_file(const std::filesystem::path& file, const std::string& text);

}  // namespace parley

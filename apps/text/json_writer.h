// SPDX-License-Identifier: Apache-2.0
//
// Writes JSON as text. The caller keeps the order of calls sensible: a key before
// each value of an object. Bytes that are not UTF-8 become U+FFFD, so the result
// always parses.
#pragma once

#include <concepts>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace parley {

enum class JsonLayout {
  Indented,  ///< Two spaces deep per level.
  OneLine,   ///< For files and streams of one value a line.
};

class JsonWriter {
 public:
  explicit JsonWriter(JsonLayout layout = JsonLayout::Indented) : layout_(layout) {}

  JsonWriter& begin_object() { return open('{'); }
  JsonWriter& end_object() { return close('}'); }
  JsonWriter& begin_array() { return open('['); }
  JsonWriter& end_array() { return close(']'); }
  JsonWriter& key(std::string_view name);
  JsonWriter& text(std::string_view value);
  JsonWriter& number(std::integral auto value) { return word(std::to_string(value)); }
  JsonWriter& boolean(bool value) { return word(value ? "true" : "false"); }
  JsonWriter& null() { return word("null"); }
  /// An array of them.
  JsonWriter& texts(std::span<const std::string> values);

  /// The text, with a newline at its end.
  std::string take() { return std::move(out_) + '\n'; }

 private:
  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  JsonWriter& word(std::string_view word);
  void separate();
  /// Begins a line, where there are lines.
  void next_line();

  JsonLayout layout_;
  std::string out_;
  std::vector<bool> levels_have_items_;
  bool after_key_ = false;
};

/// The text as a JSON string, with its quotes.
std::string json_quoted(std::string_view text);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/text/json_writer.h"

#include "core/base/assert.h"
#include "core/text/text.h"

namespace parley {

JsonWriter& JsonWriter::key(std::string_view name) {
  separate();
  out_ += json_quoted(name);
  out_ += ": ";
  after_key_ = true;
  return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) {
  separate();
  out_ += json_quoted(value);
  return *this;
}

JsonWriter& JsonWriter::texts(std::span<const std::string> values) {
  begin_array();
  for (const std::string& value : values) text(value);
  return end_array();
}

JsonWriter& JsonWriter::word(std::string_view word) {
  separate();
  out_ += word;
  return *this;
}

JsonWriter& JsonWriter::open(char bracket) {
  separate();
  out_ += bracket;
  levels_have_items_.push_back(false);
  return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
  PARLEY_ASSERT(!levels_have_items_.empty());
  const bool had_items = levels_have_items_.back();
  levels_have_items_.pop_back();
  if (had_items) next_line();
  out_ += bracket;
  return *this;
}

void JsonWriter::separate() {
  if (after_key_) {
    after_key_ = false;
    return;
  }
  if (levels_have_items_.empty()) return;
  if (levels_have_items_.back()) out_ += layout_ == JsonLayout::OneLine ? ", " : ",";
  levels_have_items_.back() = true;
  next_line();
}

void JsonWriter::next_line() {
  if (layout_ == JsonLayout::OneLine) return;
  out_ += '\n' + std::string(levels_have_items_.size() * 2, ' ');
}

std::string json_quoted(std::string_view text) {
  constexpr char digits[] = "0123456789abcdef";
  std::string out = "\"";
  while (!text.empty()) {
    const std::size_t size = utf8_sequence_size(text);
    const auto first = static_cast<unsigned char>(text.front());
    if (size == 0) {
      out += "\\ufffd";
    } else if (first == '"' || first == '\\') {
      out += {'\\', text.front()};
    } else if (first == '\n') {
      out += "\\n";
    } else if (first < 0x20 || first == 0x7F) {
      out += {'\\', 'u', '0', '0', digits[first >> 4], digits[first & 15]};
    } else {
      out += text.substr(0, size);
    }
    text.remove_prefix(size == 0 ? 1 : size);
  }
  return out + '"';
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/toml_editor.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "apps/host/os/durable_file.h"
#include "core/base/bytes.h"

namespace parley {
namespace {

std::size_t first_offset_of(std::string_view text) {
  constexpr std::string_view mark = "\xEF\xBB\xBF";  // The byte order mark is in no column.
  return text.starts_with(mark) ? mark.size() : 0;
}

std::optional<TomlValue> parse_edited(std::string_view text) {
  Diagnostics ignored;
  return parse_toml(text.substr(first_offset_of(text)), ignored);
}

const TomlValue* child_value(const TomlValue& parent, const std::string& key) {
  for (std::size_t i = 0; i < parent.items.size(); ++i) {
    if (std::to_string(i) == key) return &parent.items[i];
  }
  const TomlEntry* const entry = parent.find(key);
  return entry == nullptr ? nullptr : &entry->value;
}

std::string dotted_key(const TomlEditor::Path& path) {
  std::string text;
  for (const std::string& key : path) text += (text.empty() ? "" : ".") + key;
  return text;
}

}  // namespace

TomlEditor::TomlEditor(std::string text)
    : text_(std::move(text)), tree_(parse_edited(text_).value_or(TomlValue{})) {}

const TomlValue* TomlEditor::find(const Path& path) const {
  const TomlValue* value = &tree_;
  for (const std::string& key : path) {
    if (value != nullptr) value = child_value(*value, key);
  }
  return value;
}

std::optional<std::string> TomlEditor::written_value(const Path& path) const {
  const TomlValue* const value = find(path);
  if (value == nullptr) return std::nullopt;
  const std::size_t begin = offset_of(value->span.begin);
  return text_.substr(begin, offset_of(value->span.end) - begin);
}

void TomlEditor::set(const Path& path, const std::string& value) {
  if (const TomlValue* const old = find(path))
    return expect(splice(offset_of(old->span.begin), offset_of(old->span.end), value), path);
  const Path parent{path.begin(), path.end() - 1};
  const std::string entry = path.back() + " = " + value;
  const TomlValue* const table = find(parent);
  if (table == nullptr || !add_key(*table, entry))
    append_table('[' + dotted_key(parent) + ']', entry);
  expect(find(path) != nullptr, path);
}

void TomlEditor::erase(const Path& path) {
  const TomlValue* const table = find({path.begin(), path.end() - 1});
  const TomlEntry* const entry = table == nullptr ? nullptr : table->find(path.back());
  if (entry == nullptr) return;
  const std::size_t begin = offset_of(entry->key_span.begin);
  const std::size_t end = offset_of(entry->value.span.end);
  if (text_[offset_of(table->span.begin)] != '{') {
    const std::size_t next_line = std::min(text_.find('\n', end), text_.size() - 1) + 1;
    std::size_t line = offset_of({entry->key_span.begin.line, 1});
    // A last line without a line break takes the one before it along, so that this undoes `set`.
    if (text_[next_line - 1] != '\n' && entry->key_span.begin.line > 1)
      line -= std::string_view{text_}.substr(0, line).ends_with("\r\n") ? 2U : 1U;
    return expect(splice(line, next_line, ""), path);
  }
  // In an inline table, one comma goes with the entry.
  const std::size_t before = text_.find_last_not_of(" \t", begin - 1);
  const std::size_t after = text_.find_first_not_of(" \t", end);
  const bool is_last = text_[after] != ',';
  expect(
      splice(is_last && text_[before] == ',' ? before : before + 1, is_last ? end : after + 1, ""),
      path);
}

void TomlEditor::append(const Path& path, const std::string& item) {
  const TomlValue* const list = find(path);
  if (list == nullptr || (list->kind == TomlValue::Kind::Array && list->items.empty()))
    return set(path, '[' + item + ']');
  if (list->kind == TomlValue::Kind::Array) {
    const std::size_t end = offset_of(list->items.back().span.end);
    return expect(splice(end, end, ", " + item), path);
  }
  set(path, '[' + written_value(path).value_or("") + ", " + item + ']');
}

void TomlEditor::append_table(const std::string& header, const std::string& entries) {
  const std::string gap = text_.ends_with('\n') ? "\n" : "\n\n";
  expect(splice(text_.size(), text_.size(), gap + header + '\n' + entries + '\n'), {header});
}

Result<std::string> TomlEditor::result() const {
  if (!status_) return status_.error();
  return text_;
}

std::size_t TomlEditor::offset_of(SourcePlace place) const {
  std::size_t at = first_offset_of(text_);
  for (; place.line > 1 && at < text_.size(); --place.line)
    at = std::min(text_.find('\n', at), text_.size() - 1) + 1;
  const auto continues_character = [&] { return (view_of(text_)[at] & 0xC0U) == 0x80U; };
  for (; place.column > 1 && at < text_.size(); --place.column) {
    for (++at; at < text_.size() && continues_character();) ++at;
  }
  return at;
}

/// Returns false if only the headers of nested tables define the table.
bool TomlEditor::add_key(const TomlValue& table, const std::string& entry) {
  if (table.kind != TomlValue::Kind::Table) return false;
  const auto is_inline = [&](const TomlValue& value) {
    return text_[offset_of(value.span.begin)] == '{';
  };
  const auto add_line_after = [&](SourcePlace place, const std::string& line) {
    const std::size_t end = std::min(text_.find_first_of("\r\n", offset_of(place)), text_.size());
    return splice(end, end, '\n' + line);
  };
  if (is_inline(table)) {
    const std::size_t end = text_.find_last_not_of(" \t", offset_of(table.span.end) - 2) + 1;
    return splice(end, end, (table.entries.empty() ? " " : ", ") + entry);
  }
  if (table.entries.empty()) return add_line_after(table.span.begin, entry);
  const TomlEntry& last = table.entries.back();
  const std::size_t line = offset_of({last.key_span.begin.line, 1});
  // The indentation, and the leading parts of a dotted key.
  const std::string prefix = text_.substr(line, offset_of(last.key_span.begin) - line);
  if (prefix.contains('[')) return false;
  const TomlValue* value = &last.value;
  while (!value->entries.empty() && !is_inline(*value)) value = &value->entries.back().value;
  return add_line_after(value->span.end, prefix + entry);
}

bool TomlEditor::splice(std::size_t begin, std::size_t end, std::string inserted) {
  if (text_.contains("\r\n")) {
    for (std::size_t at = 0; (at = inserted.find('\n', at)) != std::string::npos; at += 2)
      inserted.insert(at, 1, '\r');
  }
  std::string edited = text_.substr(0, begin) + inserted + text_.substr(end);
  std::optional<TomlValue> tree = parse_edited(edited);
  if (!tree) return false;
  text_ = std::move(edited);
  tree_ = *std::move(tree);
  return true;
}

void TomlEditor::expect(bool edited, const Path& path) {
  if (edited || !status_) return;
  status_ = Error{ErrorCode::Configuration,
                  "cannot edit " + dotted_key(path) + "; write its table with a header of its own"};
}

Status rewrite_file(const std::filesystem::path& file, const std::string& text) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(file, error);
  struct stat facts {};
  if (error || ::stat(real.c_str(), &facts) != 0) return Error{ErrorCode::Io, "it is gone"};
  std::string aside = real.string() + ".XXXXXX";
  const int fd = ::mkostemp(aside.data(), O_CLOEXEC);
  if (fd < 0) return Error{ErrorCode::Io, std::strerror(errno)};
  Status written;
  if (::fchown(fd, facts.st_uid, facts.st_gid) != 0) {
    written = Error{ErrorCode::Io, "its owner would change"};
  } else if (::fchmod(fd, facts.st_mode & ALLPERMS) != 0 ||
             ::write(fd, text.data(), text.size()) != std::ssize(text)) {
    written = Error{ErrorCode::Io, std::strerror(errno)};
  } else {
    written = commit_file(fd, aside, real);
  }
  ::close(fd);
  if (!written) std::filesystem::remove(aside, error);
  return written;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/base_comment.h"

#include <charconv>

namespace parley::revision {
namespace {

constexpr std::string_view base_prefix = "# parley: base revision";

std::size_t after_byte_order_mark(const std::string& text) {
  return text.starts_with("\xEF\xBB\xBF") ? 3 : 0;
}

/// The offset of the comment's line; npos if there is none.
std::size_t find_comment(const std::string& text, std::string_view prefix) {
  for (std::size_t at = text.find(prefix); at != std::string::npos;
       at = text.find(prefix, at + 1)) {
    if (at == after_byte_order_mark(text) || text[at - 1] == '\n') return at;
  }
  return std::string::npos;
}

}  // namespace

std::optional<std::string> comment_after(const std::string& text, std::string_view prefix) {
  const std::size_t at = find_comment(text, prefix);
  if (at == std::string::npos) return std::nullopt;
  return text.substr(at, text.find_first_of("\r\n", at) - at).substr(prefix.size());
}

std::string without_comment(std::string text, std::string_view prefix) {
  const std::size_t at = find_comment(text, prefix);
  if (at == std::string::npos) return text;
  return text.erase(at, std::min(text.find('\n', at), text.size()) - at + 1);
}

std::string with_comment(std::string text, std::string_view prefix, const std::string& rest) {
  const std::string comment = std::string{prefix} + rest;
  if (const std::size_t at = find_comment(text, prefix); at != std::string::npos)
    return text.replace(at, text.find_first_of("\r\n", at) - at, comment);
  const char* const newline = !text.contains("\r\n") ? "\n" : "\r\n";
  return text.insert(after_byte_order_mark(text), comment + newline);
}

Result<std::optional<std::uint64_t>> base_of(const std::string& text) {
  const std::optional<std::string> rest = comment_after(text, base_prefix);
  if (!rest) return std::optional<std::uint64_t>{};
  const std::string& line = *rest;
  const std::size_t begin = std::min(line.find_first_not_of(" \t"), line.size());
  const char* const end = line.data() + (line.find_last_not_of(" \t") + 1);
  std::uint64_t number = 0;
  if (line.data() + begin < end) {
    const auto [stop, failure] = std::from_chars(line.data() + begin, end, number);
    if (failure == std::errc{} && stop == end) return std::optional{number};
  }
  return Error{ErrorCode::Configuration, "expected only a number after the comment '" +
                                             std::string{base_prefix} + "'; correct or remove it"};
}

std::string without_base(std::string text) {
  return without_comment(std::move(text), base_prefix);
}

std::string with_base(std::string text, std::uint64_t number) {
  return with_comment(std::move(text), base_prefix, ' ' + std::to_string(number));
}

}  // namespace parley::revision

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/cpp/cpp_plugin.h"

#include <algorithm>

#include "core/base/codec.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley {

std::string cpp_column(std::string text) {
  text = printable(text);
  std::replace(text.begin(), text.end(), '|', '/');
  return cpp_literal(text);
}

std::string cpp_version(const SourceText& source) {
  const SharedBytes digest =
      written([&](Writer& out) { out.u64(fingerprint(view_of(source.text))); });
  return cpp_literal("source-" + to_hex(digest));
}

std::string source_line(const SourceText& source, std::uint32_t number) {
  std::size_t begin = 0;
  for (std::uint32_t line = 1; line < number; ++line) begin = source.text.find('\n', begin) + 1;
  begin = std::min(source.text.find_first_not_of(" \t", begin), source.text.size());
  return source.text.substr(begin, source.text.find('\n', begin) - begin);
}

void write_cpp_source(const SourceText& source, CppText& out) {
  out.line("/// What this was compiled from, for whoever reads the file without running it.");
  out.line(
      "__attribute__((section(\".parley.source\"), used, retain)) constexpr char source_text[] =");
  std::string_view text = source.text;
  do {
    const std::size_t end = text.find('\n');
    const std::size_t size = end == std::string_view::npos ? text.size() : end + 1;
    out.literal(text.substr(0, size), size == text.size() ? ";" : "");
    text.remove_prefix(size);
  } while (!text.empty());
  out.blank();
}

void write_cpp_source_function(CppText& out) {
  out.line(
      "std::string_view source() const override { return {source_text, sizeof(source_text) - "
      "1}; }");
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/language/source_file.h"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/durable_file.h"
#include "apps/lang/token.h"

namespace parley::language {

Result<SourceText> read_source(const std::string& name) {
  const bool is_stdin = name == "-";
  std::ifstream file;
  if (!is_stdin) file.open(name, std::ios::binary);
  std::istream& in = is_stdin ? std::cin : file;
  std::string text(source_size_max + 1, '\0');
  if (in) in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in.bad() || (!is_stdin && (!file.is_open() || std::filesystem::is_directory(name)))) {
    return Error{ErrorCode::Io, name + ": cannot be read"};
  }
  text.resize(static_cast<std::size_t>(in.gcount()));
  return SourceText{is_stdin ? "stdin" : name, std::move(text)};
}

Result<std::string> read_used_uri(const std::string& uri) {
  constexpr std::string_view scheme = "file://";
  std::string name;
  for (std::size_t i = uri.starts_with(scheme) ? scheme.size() : 0; i < uri.size(); ++i) {
    unsigned char byte = 0;
    const char* digits = uri.data() + i + 1;
    const bool is_escaped = uri[i] == '%' && i + 2 < uri.size() &&
                            std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    name += is_escaped ? static_cast<char>(byte) : uri[i];
    if (is_escaped) i += 2;
  }
  return read_used_file(name);
}

Status replace_source(const std::string& name, const std::string& text) {
  namespace fs = std::filesystem;
  std::error_code failure;
  const fs::path path = fs::canonical(name, failure);  // A link stays one.
  const fs::path aside = path.string() + ".new";
  std::ofstream out{aside, std::ios::binary};
  out << text;
  out.close();
  if (out && !failure) fs::permissions(aside, fs::status(path).permissions(), failure);
  if (out && !failure && commit_file(aside, path)) return {};
  std::error_code ignored;
  fs::remove(aside, ignored);
  return Error{ErrorCode::Io, name + ": cannot be written"};
}

}  // namespace parley::language

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/files.h"

#include <algorithm>

#include "apps/lang/properties/token.h"

namespace parley::properties {
namespace {

constexpr std::string_view file_mark = "\n#pragma pl file \"";
/// How often a source makes somebody read.
constexpr std::size_t reads_max = 50;

/// The name of a file that is called `name` in the file `from`.
std::string beside(std::string_view from, std::string_view name) {
  if (name.starts_with('/')) return std::string{name};
  while (name.starts_with("./")) name.remove_prefix(2);
  std::string_view folder = from.substr(0, from.rfind('/') + 1);
  while (name.starts_with("../") && !folder.empty()) {
    const std::size_t last = folder.substr(0, folder.size() - 1).rfind('/') + 1;
    const std::string_view left = folder.substr(last);
    if (left == "../" || left == "./" || left == "/") break;
    folder = folder.substr(0, last);
    name.remove_prefix(3);
  }
  return std::string{folder}.append(name);
}

}  // namespace

std::string file_name(const SourceText& file) {
  return file.name.substr(file.name.rfind('/') + 1);
}

std::vector<SourceText> files_of(const SourceText& source) {
  std::vector<SourceText> files{{source.name, {}}};
  std::string_view rest = source.text;
  const bool is_too_long = rest.size() > source_size_max;  // It is refused as a whole.
  for (;;) {
    const std::size_t end = is_too_long ? std::string_view::npos : rest.find(file_mark);
    files.back().text = rest.substr(0, end);
    if (end == std::string_view::npos) return files;
    rest.remove_prefix(end + file_mark.size());
    const std::size_t quote = std::min(rest.find('"'), rest.size());
    files.push_back({beside(source.name, rest.substr(0, quote)), {}});
    rest.remove_prefix(std::min(quote + 2, rest.size()));
  }
}

SourceText with_files(SourceText source, const ReadFile& read, Diagnostics& diagnostics) {
  // Named from the source's folder, so that the text does not depend on where that is.
  std::vector<SourceText> files = files_of({file_name(source), source.text});
  std::size_t reads = 0;
  for (std::uint32_t number = 0; number < files.size(); ++number) {
    Diagnostics unsaid;
    const Tokens tokens = tokenize(files[number], unsaid, number);
    for (const Use& use : tokens.uses) {
      const std::string name = beside(files[number].name, use.file);
      const std::string path = beside(source.name, name);
      const auto is_known = [&](auto&& is_it) {
        return std::any_of(files.begin(), files.end(), is_it);
      };
      if (is_known([&](const auto& file) { return beside(source.name, file.name) == path; })) {
        continue;
      }
      if (reads++ == reads_max) {
        diagnostics.error("P0108", use.span,
                          "expected at most " + std::to_string(reads_max) + " other files");
        return source;
      }
      Result<std::string> text = read(path);
      if (!text) {
        diagnostics.error("P0123", use.span, "cannot read " + path + ": " + text.error().message);
        continue;
      }
      // Links and detours give a file several names.
      if (is_known([&](const auto& file) { return file.text == *text; })) continue;
      source.text.append(file_mark).append(name).append("\"\n").append(*text);
      if (source.text.size() > source_size_max) return source;  // The compiler refuses it.
      files.push_back({name, std::move(*text)});
    }
  }
  return source;
}

}  // namespace parley::properties

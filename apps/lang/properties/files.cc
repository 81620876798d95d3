// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/files.h"

#include <algorithm>

#include "apps/lang/properties/front/token.h"

namespace parley::properties {

std::string file_name(const SourceText& file) {
  return file.name.substr(file.name.rfind('/') + 1);
}

std::vector<SourceText> files_of(const SourceText& source) {
  return split_files(source);
}

SourceText with_files(SourceText source, const ReadFile& read, Diagnostics& diagnostics) {
  // Named from the source's folder, so that the text does not depend on where that is.
  std::vector<SourceText> files = files_of({file_name(source), source.text});
  std::size_t reads = 0;
  for (std::uint32_t number = 0; number < files.size(); ++number) {
    Diagnostics unsaid;
    const Tokens tokens = tokenize(files[number], unsaid, number);
    for (const Use& use : tokens.uses) {
      const std::string name = path_beside(files[number].name, use.file);
      const std::string path = path_beside(source.name, name);
      const auto is_known = [&](auto&& is_it) {
        return std::any_of(files.begin(), files.end(), is_it);
      };
      if (is_known([&](const auto& file) { return path_beside(source.name, file.name) == path; })) {
        continue;
      }
      if (reads++ == used_files_max) {
        diagnostics.error("P0108", use.span,
                          "expected at most " + std::to_string(used_files_max) + " other files");
        return source;
      }
      Result<std::string> text = read(path);
      if (!text) {
        diagnostics.error("P0123", use.span, "cannot read " + path + ": " + text.error().message);
        continue;
      }
      // Links and detours give a file several names.
      if (is_known([&](const auto& file) { return file.text == *text; })) continue;
      append_file(source, name, *text);
      if (source.text.size() > source_size_max) return source;  // The compiler refuses it.
      files.push_back({name, std::move(*text)});
    }
  }
  return source;
}

}  // namespace parley::properties

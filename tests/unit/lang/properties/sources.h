// SPDX-License-Identifier: Apache-2.0
//
// Protocols for the tests of this folder.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "apps/lang/properties/compile.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/fixtures/properties/source_files.h"
#include "tests/support/directories.h"
#include "tests/support/release_folder.h"

namespace parley::properties {

using mommie::documented;

inline SourceText tree_file(const std::string& name) {
  return {name, mommie::file_content(std::filesystem::path{source_root()} / name)};
}

/// Every .pf file of the tree that must be right, without what it uses.
inline std::vector<SourceText> good_sources() {
  std::vector<SourceText> sources;
  for (const char* folder : {"apps/examples", "tests/fixtures/properties"}) {
    const std::filesystem::path root = std::filesystem::path{source_root()} / folder;
    for (const auto& entry : std::filesystem::recursive_directory_iterator{root}) {
      if (entry.path().extension() != ".pf" || is_release_folder(entry.path().parent_path()))
        continue;
      sources.push_back({entry.path().string(), mommie::file_content(entry.path())});
    }
  }
  for (const std::string& block : documented("protocols/properties.md", "pf")) {
    sources.push_back({"docs/properties.pf", block});
  }
  std::sort(sources.begin(), sources.end(),
            [](const SourceText& a, const SourceText& b) { return a.text < b.text; });
  return sources;
}

inline std::string report_on(const SourceText& source, const Options& options = {}) {
  Diagnostics diagnostics;
  compile(source, diagnostics, options);
  return render_diagnostics(diagnostics.sorted(), files_of(source));
}

using Codes = std::set<std::string>;
inline Codes codes_of(const std::string& text, const Options& options = {}) {
  Diagnostics diagnostics;
  compile({"x.pf", text}, diagnostics, options);
  Codes codes;
  for (const Diagnostic& diagnostic : diagnostics.sorted()) codes.insert(diagnostic.code);
  return codes;
}

/// The last protocol of a source that must be right; warnings are none of its business.
inline Protocol compiled(const std::string& text) {
  const SourceText source{"x.pf", text};
  Diagnostics diagnostics;
  CompiledSource result = compile(source, diagnostics);
  EXPECT_TRUE(result.ok) << report_on(source);
  if (result.analysis.unit.protocols.empty()) return {};
  return std::move(result.analysis.unit.protocols.back());
}

}  // namespace parley::properties

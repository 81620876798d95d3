// SPDX-License-Identifier: Apache-2.0
//
// The front end as one function: source -> files -> tokens -> tree -> protocols.
#pragma once

#include <algorithm>
#include <iterator>

#include "apps/lang/properties/files.h"
#include "apps/lang/properties/front/analyze.h"
#include "apps/lang/properties/front/parser.h"

namespace parley::properties {

struct CompiledSource {
  Tokens tokens{};      ///< Of the source's own file.
  syntax::Unit tree{};  ///< Of all files.
  Analysis analysis{};
  bool ok = false;  ///< There may be warnings.
};

/// Total: any text may come; with_files() has to have completed it. All faults of a stage are
/// reported; names and types are looked at even where the tree has holes, so that an editor sees
/// everything at once.
inline CompiledSource compile(const SourceText& source, Diagnostics& diagnostics,
                              const Options& options = {}) {
  CompiledSource result;
  std::uint32_t number = 0;
  for (const SourceText& file : files_of(source)) {
    Tokens tokens = tokenize(file, diagnostics, number);
    syntax::Unit tree = parse(tokens, diagnostics);
    std::move(tree.protocols.begin(), tree.protocols.end(),
              std::back_inserter(result.tree.protocols));
    result.tree.extended.push_back(tokens.extended);
    if (number++ == 0) result.tokens = std::move(tokens);
  }
  const bool whole = !diagnostics.has_errors();
  // What a hole in the tree leads to is no news, so those findings are dropped.
  Diagnostics unsaid;
  result.analysis = analyze(result.tree, options, whole ? diagnostics : unsaid);
  result.ok = whole && !diagnostics.has_errors();
  return result;
}

}  // namespace parley::properties

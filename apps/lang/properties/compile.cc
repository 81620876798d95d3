// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/compile.h"

#include <algorithm>
#include <iterator>

namespace parley::properties {

CompiledSource compile(const SourceText& source, Diagnostics& diagnostics, const Options& options) {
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

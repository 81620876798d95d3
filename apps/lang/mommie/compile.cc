// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/compile.h"

namespace parley::mommie {

CompiledSource compile(const SourceText& source, Diagnostics& diagnostics) {
  CompiledSource result;
  ParsedFiles parsed = parse_files(source, true, diagnostics);
  result.tokens = std::move(parsed.tokens);
  result.tree = std::move(parsed.tree);
  const bool whole = !diagnostics.has_errors();
  // What a hole in the tree leads to is no news, so those findings are dropped.
  Diagnostics unsaid;
  result.analysis = analyze(result.tree, whole ? diagnostics : unsaid);
  result.analysis.program.imports = std::move(parsed.imports);
  result.ok = whole && !diagnostics.has_errors();
  return result;
}

CompiledSource compile_imported(const SourceText& source, Diagnostics& diagnostics) {
  ParsedFiles parsed = parse_files(source, false, diagnostics);
  Diagnostics unsaid;
  Analysis analysis = analyze(parsed.tree, unsaid);
  return {std::move(parsed.tokens), std::move(parsed.tree), std::move(analysis)};
}

}  // namespace parley::mommie

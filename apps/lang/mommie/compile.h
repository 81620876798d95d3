// SPDX-License-Identifier: Apache-2.0
//
// The front end as one function: source -> tokens -> tree -> program.
#pragma once

#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/front/parser.h"
#include "apps/lang/mommie/imports.h"

namespace parley::mommie {

struct CompiledSource {
  TokenList tokens{};
  syntax::Program tree{};
  Analysis analysis{};
  bool ok = false;  ///< There may be warnings.
};

/// Total: any text may come. All faults of a stage are reported; names and types are looked
/// at even where the tree has holes, so that an editor sees everything at once. A source that
/// imports files must come from with_imports().
inline CompiledSource compile(const SourceText& source, Diagnostics& diagnostics) {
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

/// For a file without `PROGRAM name;`, which is meant to be imported. Reports only syntax errors
/// and faulty imports, because the file may use names that its importer declares.
inline CompiledSource compile_imported(const SourceText& source, Diagnostics& diagnostics) {
  ParsedFiles parsed = parse_files(source, false, diagnostics);
  Diagnostics unsaid;
  Analysis analysis = analyze(parsed.tree, unsaid);
  return {std::move(parsed.tokens), std::move(parsed.tree), std::move(analysis)};
}

}  // namespace parley::mommie

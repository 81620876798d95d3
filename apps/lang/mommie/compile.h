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
CompiledSource compile(const SourceText& source, Diagnostics& diagnostics);

/// For a file without `PROGRAM name;`, which is meant to be imported. Reports only syntax errors
/// and faulty imports, because the file may use names that its importer declares.
CompiledSource compile_imported(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::mommie

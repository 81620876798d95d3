// SPDX-License-Identifier: Apache-2.0
//
// The front end as one function: source -> files -> tokens -> tree -> protocols.
#pragma once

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
CompiledSource compile(const SourceText& source, Diagnostics& diagnostics,
                       const Options& options = {});

}  // namespace parley::properties

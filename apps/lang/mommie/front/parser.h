// SPDX-License-Identifier: Apache-2.0
//
// Source to tree. Recovers at the next ';' or declaration, so that one run reports what is
// wrong everywhere and an editor always has a tree.
#pragma once

#include <functional>

#include "apps/lang/mommie/front/syntax.h"
#include "apps/lang/mommie/front/token.h"

namespace parley::mommie {

/// Total. The tree of a source with errors has holes (Form::Missing, empty names). This function
/// does not follow imports.
syntax::Program parse(const TokenList& tokens, Diagnostics& diagnostics);

/// Whether a declaration stands in the place of `PROGRAM name;`, as it may in an imported file.
bool begins_with_declaration(const TokenList& tokens);

struct ParseOptions {
  bool needs_header = true;  ///< An imported file may omit `PROGRAM name;`.
  /// Adds the declarations of an imported file to the tree, and returns the number of that file.
  std::function<std::uint32_t(const syntax::Name& file)> follow{};
};

/// Adds the declarations of one file to a tree. The first file names the program.
void parse_into(syntax::Program& program, const TokenList& tokens, const ParseOptions& options,
                Diagnostics& diagnostics);

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// The front end of the .ado language: parses a source, checks it and lowers it to a MOMMIE program.
// It extends MOMMIE's parser and analyzer, which handle all types and expressions.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/ado/module.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/front/token.h"

namespace parley::ado {

struct CompiledSource {
  mommie::TokenList tokens{};
  mommie::SymbolTable symbols{};  ///< The names that the source declares and uses, for editors.
  Module module{};                ///< Usable only if `ok`.
  bool ok = false;                ///< There may be warnings.
  /// The text of each ADO and DApp. Symbol::role is a position in this list.
  std::vector<SourceSpan> declarations{};
  /// The position in Module::objects of each instance that compile() was asked for.
  std::vector<std::uint32_t> instances{};
};

/// Accepts any text. Module::objects has every ADO without type parameters, every instance that
/// the source uses, and each of `instances`, which are written like "DVec[Bytes]".
CompiledSource compile(const SourceText& source, Diagnostics& diagnostics,
                       const std::vector<std::string>& instances = {});

/// The keywords that .ado sources have in addition to mommie::keywords().
const std::vector<std::string>& keywords();

/// The tokens of a source. Whatever is no token is reported and left out.
mommie::TokenList tokenize(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::ado

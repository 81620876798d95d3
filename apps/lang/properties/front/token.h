// SPDX-License-Identifier: Apache-2.0
//
// The words of a .pf source. An operator has one spelling here, whatever the source uses:
// `|`, `∪` and `$\cup$` are all the symbol "∪". Compound operators such as `∪=` are two symbols,
// which may stand apart.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/token.h"

namespace parley::properties {

/// `(R3)` in the margin: the name of what begins last before it.
struct Label {
  std::string text;  ///< Without its parentheses.
  SourceSpan span{};
  std::size_t before = 0;  ///< Number of the token that follows.
};

/// `#pragma pl use "FILE"`: protocols may inherit from those of that file (files.h).
struct Use {
  std::string file;
  SourceSpan span{};  ///< Of its name, with the quotes.
};

/// What is between the braces of `checks { ... }`, in MOMMIE's tokens.
struct ChecksBlock {
  std::size_t token = 0;  ///< Number of the Code token that stands for it, with its braces.
  SourceSpan span{};
  TokenList list{};
};

/// Pragmas are kept as comments.
struct Tokens : TokenList {
  std::vector<Label> labels;
  std::vector<Use> uses;
  /// `#pragma pl ext`: the extensions may be used.
  bool extended = false;
  std::vector<ChecksBlock> checks{};
};

/// Total: whatever is no token is reported and left out. `number`: of the source, in places.
Tokens tokenize(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number = 0);

/// Words that cannot be names.
const std::vector<std::string>& keywords();

/// How tightly a binary operator binds, from 1; 0: it is none.
std::size_t binding_of(std::string_view symbol);
inline constexpr std::size_t comparison_binding = 3;
inline constexpr std::size_t binding_max = 5;

}  // namespace parley::properties

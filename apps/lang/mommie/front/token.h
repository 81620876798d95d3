// SPDX-License-Identifier: Apache-2.0
//
// The words of a .mommie source. Braces and angle brackets are single tokens, so that
// `Set<Set<Nat>>` and `{{a}, {b}}` need no spaces; the parser looks whether two of them
// touch where a pair has a meaning of its own.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/token.h"

namespace parley::mommie {

using parley::Comment;  // `-- to the end of the line`
using parley::Token;
using parley::TokenKind;
using parley::TokenList;

/// Total: whatever is no token is reported and left out. `number` is that of the source in spans.
TokenList tokenize(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number = 0);

/// Reads a block inside a .pf source, from the byte `begin`, which is at `place`, up to the brace
/// that closes the block. The End token is at that brace, or at the end of the text if there is
/// none. The block may also have the comments of a .pf source.
TokenList tokenize_block(std::string_view text, std::size_t begin, const SourceSpan& place,
                         Diagnostics& diagnostics);

/// Reads an .ado source. It has `more_keywords`, the signs ':=', '!' and '?', and also the comments
/// of a .pf source.
TokenList tokenize_ado(const SourceText& source, const std::vector<std::string>& more_keywords,
                       Diagnostics& diagnostics);

bool is_keyword(std::string_view word);
/// Keywords are written so.
std::string in_capitals(std::string word);
const std::vector<std::string>& keywords();
/// Words that are keywords only where no name can stand. The lexer returns them as names.
const std::vector<std::string>& contextual_keywords();

}  // namespace parley::mommie

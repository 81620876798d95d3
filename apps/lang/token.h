// SPDX-License-Identifier: Apache-2.0
//
// The words of a source, whatever its language.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/text/diagnostics.h"
#include "apps/text/source_limit.h"

namespace parley {

enum class TokenKind : std::uint8_t {
  Name,
  Keyword,
  Integer,
  Text,    ///< "..."; `text` is without quotes and escapes.
  Symbol,  ///< An operator or punctuation.
  Code,    ///< Of another language; `text` is what is inside.
  End,
};

struct Token {
  TokenKind kind = TokenKind::End;
  std::string text{};
  SourceSpan span{};
  std::size_t begin = 0;  ///< Bytes of the source.
  std::size_t end = 0;
  bool after_unknown = false;  ///< Right before it stood what is no token.

  bool is(std::string_view symbol_or_keyword) const {
    return (kind == TokenKind::Symbol || kind == TokenKind::Keyword) && text == symbol_or_keyword;
  }
};

/// Stands before token number `before`.
struct Comment {
  std::string text;  ///< With the signs that make it one.
  std::size_t before = 0;
  bool own_line = false;  ///< Nothing but spaces in front of it.
  std::uint32_t line = 0;
};

/// How deep expressions, types and blocks may be inside each other.
inline constexpr std::uint32_t source_nesting_max = 100;
/// How many operators a statement or rule may have: each is a level of its tree.
inline constexpr std::uint32_t source_operators_max = 1'000;

struct TokenList {
  std::vector<Token> tokens;  ///< Ends with one End.
  std::vector<Comment> comments;
};

}  // namespace parley

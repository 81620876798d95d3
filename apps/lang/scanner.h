// SPDX-License-Identifier: Apache-2.0
//
// What every lexer does: it walks over a source, knows the place, and keeps what it found. What is
// wrong with it has a code of the language.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lang/token.h"
#include "core/text/text.h"

namespace parley {

class Scanner {
 protected:
  /// A source that is too long or not UTF-8 is reported, and read as if it were empty.
  /// `source`: its number in places.
  Scanner(std::string_view text, Diagnostics& diagnostics, std::string_view code_too_long,
          std::string_view code_unknown, std::uint32_t source = 0);

  static bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  }
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }

  /// What is pushed next begins here.
  void begin() {
    began_ = at_;
    began_place_ = place_;
  }
  SourceSpan span() const { return {source_, began_place_, place_}; }

  void push(TokenKind kind, std::string text) {
    line_has_token_ = true;
    list_.tokens.push_back({kind, std::move(text), span(), began_, at_, after_unknown_});
    after_unknown_ = false;
  }

  /// Effect: moves on by bytes, counting code points. What lies behind the first byte goes to
  /// `rest`, if given.
  void advance(std::size_t bytes, std::string* rest = nullptr) {
    for (std::size_t i = 0; i < bytes; ++i, ++at_) {
      const char c = text_[at_];
      if (rest != nullptr && i > 0) *rest += c;
      if (c == '\n') {
        ++place_.line;
        place_.column = 1;
      } else if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) {
        ++place_.column;
      }
    }
  }

  /// Whether a space or the end of a line was here. Effect: it is gone.
  bool take_blank();
  /// Effect: a comment goes from here to `end`.
  void take_comment(std::size_t end);
  /// Letters and digits. What is pushed next begins with them.
  std::string take_word();
  // Effect of each: a token.
  void take_integer(std::string_view code_too_long);
  void take_quoted(std::string_view code_open);
  /// One report for a run of bytes that no source contains: up to where `starts_token` holds.
  template <class StartsToken>
  std::string take_unknown(StartsToken&& starts_token);

  std::string_view rest() const { return text_.substr(at_); }

  std::string_view text_;
  Diagnostics& diagnostics_;
  std::uint32_t source_;
  TokenList list_;
  std::size_t at_ = 0;
  SourcePlace place_{1, 1};
  std::size_t began_ = 0;
  SourcePlace began_place_{1, 1};
  bool line_has_token_ = false;
  bool after_unknown_ = false;
};

template <class StartsToken>
std::string Scanner::take_unknown(StartsToken&& starts_token) {
  std::size_t end = at_;
  while (end < text_.size() && !starts_token(end)) ++end;
  std::string found = printable(text_.substr(at_, std::min<std::size_t>(end - at_, 16)));
  advance(std::max<std::size_t>(1, end - at_));
  after_unknown_ = true;
  return found;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/scanner.h"

#include <algorithm>

#include "apps/text/encoding.h"

namespace parley {

Scanner::Scanner(std::string_view text, Diagnostics& diagnostics, std::string_view code_too_long,
                 std::string_view code_unknown, std::uint32_t source)
    : text_(text), diagnostics_(diagnostics), source_(source) {
  if (text_.size() > source_size_max) {
    diagnostics_.error(
        code_too_long, {.source = source},
        "expected a source of at most 256 KiB, found " + std::to_string(text_.size()) + " bytes");
    text_ = {};
  }
  if (std::string fault = encoding_fault(text_); !fault.empty()) {
    diagnostics_.error(code_unknown, {.source = source}, std::move(fault));
    text_ = {};
    after_unknown_ = true;
  }
  if (text_.starts_with("\xEF\xBB\xBF")) at_ = 3;  // The byte order mark of some editors.
}

bool Scanner::take_blank() {
  const char c = text_[at_];
  if (c != '\n' && c != ' ' && c != '\t' && c != '\r') return false;
  if (c == '\n') line_has_token_ = false;
  advance(1);
  return true;
}

void Scanner::take_comment(std::size_t end) {
  // Editors show a lone CR as the end of a line, so what follows it must not be dropped silently.
  if (rest().starts_with("--") || rest().starts_with("//")) {
    end = at_ + std::min(end - at_, rest().substr(0, end - at_).find('\r'));
  }
  std::string words{text_.substr(at_, end - at_)};
  std::erase(words, '\r');  // Of lines that end as on Windows.
  words.erase(words.find_last_not_of(' ') + 1);
  list_.comments.push_back({std::move(words), list_.tokens.size(), !line_has_token_, place_.line});
  advance(end - at_);
}

std::string Scanner::take_word() {
  begin();
  std::size_t end = at_;
  while (end < text_.size() && (is_letter(text_[end]) || is_digit(text_[end]))) ++end;
  std::string word{text_.substr(at_, end - at_)};
  advance(end - at_);
  return word;
}

void Scanner::take_integer(std::string_view code_too_long) {
  begin();
  std::size_t end = at_;
  while (end < text_.size() && is_digit(text_[end])) ++end;
  std::string digits{text_.substr(at_, end - at_)};
  advance(end - at_);
  if (digits.size() > 18) {
    diagnostics_.error(code_too_long, span(), "expected a number of at most 18 digits");
    digits = "0";
  }
  push(TokenKind::Integer, std::move(digits));
}

void Scanner::take_quoted(std::string_view code_open) {
  begin();
  advance(1);
  std::string value;
  while (at_ < text_.size() && text_[at_] != '"' && text_[at_] != '\n') {
    if (text_[at_] == '\\' && at_ + 1 < text_.size()) advance(1);
    value += text_[at_];
    advance(std::max<std::size_t>(1, utf8_sequence_size(rest())), &value);
  }
  const bool closed = at_ < text_.size() && text_[at_] == '"';
  if (closed) advance(1);
  push(TokenKind::Text, std::move(value));
  if (closed) return;
  diagnostics_.error(code_open, span(), "expected a closing quote on the same line");
  after_unknown_ = true;  // It may have swallowed what the parser waits for.
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "apps/lang/mommie/front/token.h"
#include "apps/lang/scanner.h"
#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley::mommie {
namespace {

/// Longest first.
constexpr std::array<std::string_view, 26> symbols = {
    "@@{", "@@}", "<=", ">=", "==", "!=", "<-", "->", "..", "=>", "=", ";", ",",
    ".",   ":",   "(",  ")",  "[",  "]",  "{",  "}",  "<",  ">",  "+", "-", "*"};

/// What others write, longest first, and the word for it here. Nothing else is understood.
struct Foreign {
  std::string_view sign;
  std::string_view word;
};
constexpr std::array<Foreign, 9> foreign_signs = {{{"&&", "AND"},
                                                   {"||", "OR"},
                                                   {"/\\", "AND"},
                                                   {"\\/", "OR"},
                                                   {"&", "AND"},
                                                   {"|", "OR"},
                                                   {"!", "NOT"},
                                                   {"/", "DIV"},
                                                   {"%", "MOD"}}};

class Lexer : Scanner {
 public:
  Lexer(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number)
      : Scanner(source.text, diagnostics, "M0001", "M0005", number) {}

  Lexer(std::string_view text, std::size_t from, const SourceSpan& place, Diagnostics& diagnostics)
      : Scanner(text, diagnostics, "M0001", "M0005", place.source), is_block_(true) {
    at_ = from;
    place_ = place.begin;
    line_has_token_ = true;
  }

  Lexer(const SourceText& source, const std::vector<std::string>& ado_keywords,
        Diagnostics& diagnostics)
      : Scanner(source.text, diagnostics, "M0001", "M0005"), ado_keywords_(&ado_keywords) {}

  TokenList run() {
    while (at_ < text_.size() && !(is_block_ && braces_ == 0 && text_[at_] == '}')) next();
    begin();
    push(TokenKind::End, {});
    return std::move(list_);
  }

 private:
  void next() {
    const char c = text_[at_];
    if (take_blank()) return;
    const bool is_ado = ado_keywords_ != nullptr;
    if (is_ado && ado_symbol()) return;
    if (rest().starts_with("--") || ((is_block_ || is_ado) && rest().starts_with("//"))) {
      take_comment(std::min(text_.find('\n', at_), text_.size()));
    } else if (is_block_ && rest().starts_with("/*")) {
      take_comment(std::min(text_.find("*/", at_ + 2), text_.size() - 2) + 2);
    } else if (is_ado && rest().starts_with("/*")) {
      closed_comment();
    } else if (is_letter(c)) {
      word();
    } else if (is_digit(c)) {
      take_integer("M0002");
    } else if (c == '"') {
      take_quoted("M0003");
    } else if (after_body_cpp() && text_.substr(at_, 3) == "{{{") {
      code();
    } else if (c == '\'' && after_operand()) {
      begin();
      advance(1);
      push(TokenKind::Symbol, "'");
    } else {
      symbol();
    }
  }

  /// Whether an operand has just ended, so that an apostrophe is a prime and not a quote.
  bool after_operand() const {
    if (is_block_ || list_.tokens.empty() || list_.tokens.back().text == "IMPORT") return false;
    const Token& last = list_.tokens.back();
    return last.kind == TokenKind::Name || last.is(")") || last.is("]") || last.is("'");
  }

  void word() {
    std::string word = take_word();
    const bool is_reserved = is_keyword(word) || (ado_keywords_ != nullptr &&
                                                  std::ranges::count(*ado_keywords_, word) > 0);
    push(is_reserved ? TokenKind::Keyword : TokenKind::Name, std::move(word));
  }

  /// Takes a sign that only .ado sources have. `x.m()!== 1` compares the result of a '!' call.
  bool ado_symbol() {
    const std::string_view rest = this->rest();
    const bool is_mark =
        rest.front() == '!' && (!rest.starts_with("!=") || rest.starts_with("!=="));
    const std::size_t size = rest.starts_with(":=") ? 2 : is_mark || rest.front() == '?' ? 1 : 0;
    if (size == 0) return false;
    begin();
    advance(size);
    push(TokenKind::Symbol, std::string{rest.substr(0, size)});
    return true;
  }

  void closed_comment() {
    const std::size_t end = text_.find("*/", at_ + 2);
    if (end != std::string_view::npos) return take_comment(end + 2);
    begin();
    advance(2);
    diagnostics_.error("M0006", span(), "expected '*/' to end this comment");
    advance(text_.size() - at_);
    after_unknown_ = true;
  }

  void code() {
    begin();
    advance(3);
    const std::size_t end = text_.find("}}}", at_);
    if (end == std::string_view::npos) {
      advance(text_.size() - at_);
      diagnostics_.error("M0004", span(), "expected '}}}' after the C++ body");
      push(TokenKind::Code, {});
      after_unknown_ = true;
      return;
    }
    std::string inside{text_.substr(at_, end - at_)};
    advance(end + 3 - at_);
    push(TokenKind::Code, std::move(inside));
  }

  void symbol() {
    begin();
    const char first = text_[at_];
    for (const std::string_view symbol : symbols) {
      if (symbol[0] != first || text_.substr(at_, symbol.size()) != symbol) continue;
      if (symbol == "<-" && at_ > 0 && text_[at_ - 1] == '<') continue;  // As in <<-2, 1>>.
      advance(symbol.size());
      if (symbol == "{") ++braces_;
      if (symbol == "}") --braces_;
      return push(TokenKind::Symbol, std::string{symbol});
    }
    unknown();
  }

  /// Reports what is no token, and goes on as if the word that was meant stood there.
  void unknown() {
    const std::string_view rest = this->rest();
    if (rest.starts_with("//") || rest.starts_with("/*") || rest.front() == '#') {
      const std::size_t end =
          std::min(rest.find(rest.starts_with("/*") ? "*/" : "\n"), rest.size());
      advance(std::min(rest.starts_with("/*") ? end + 2 : end, rest.size()));
      diagnostics_.error("M0006", {source_, began_place_, began_place_},
                         "expected '--' before a comment");
      return;
    }
    for (const Foreign& foreign : foreign_signs) {
      if (!rest.starts_with(foreign.sign)) continue;
      advance(foreign.sign.size());
      diagnostics_.error(
          "M0005", span(),
          "expected " + std::string{foreign.word} + ", found '" + std::string{foreign.sign} + "'");
      return push(TokenKind::Keyword, std::string{foreign.word});
    }
    const std::size_t quote = rest.find_first_of("'\n", 1);
    if (rest.front() == '\'' && quote != std::string_view::npos && rest[quote] == '\'') {
      std::string inside{rest.substr(1, quote - 1)};
      advance(quote + 1);
      diagnostics_.error("M0005", span(), "expected a string in double quotes");
      return push(TokenKind::Text, std::move(inside));
    }
    const std::string found =
        take_unknown([&](std::size_t end) { return starts_token(text_[end]); });
    diagnostics_.error("M0005", span(),
                       "expected a name, keyword or operator, found '" + found + "'");
  }

  static bool starts_token(char c) {
    return is_letter(c) || is_digit(c) ||
           std::string_view{" \t\r\n\";,.:()[]{}<>+-*=!@"}.find(c) != std::string_view::npos;
  }

  bool after_body_cpp() const {
    const std::size_t count = list_.tokens.size();
    return count >= 2 && list_.tokens[count - 1].is("CPP") && list_.tokens[count - 2].is("BODY");
  }

  const std::vector<std::string>* ado_keywords_ = nullptr;  ///< Null in a .mommie source.
  bool is_block_ = false;
  std::ptrdiff_t braces_ = 0;  ///< That are open.
};

}  // namespace

const std::vector<std::string>& keywords() {
  static const std::vector<std::string> list = {
      "AFTER",      "AND",     "ANDWHEN",   "ANY",       "ASSUME",     "AT",       "AUDIT",
      "BECAUSE",    "BODY",    "BOUND",     "BY",        "BYZANTINE",  "CHOOSE",   "CONSTANT",
      "CPP",        "CRASH",   "DEFINE",    "DIV",       "ELSE",       "EXISTS",   "EXTERNAL",
      "FALSE",      "FAULTY",  "FORALL",    "FOR",       "FORGET",     "FUNCTION", "IF",
      "IMPLEMENTS", "IN",      "INPUT",     "INTERSECT", "INVARIANT",  "ISSUER",   "KEY",
      "KNOWN",      "LEADSTO", "LET",       "LOSS",      "ME",         "MINUS",    "MOD",
      "NONE",       "NOONE",   "NOT",       "OBJECT",    "OF",         "ON",       "OR",
      "OUTPUT",     "PROGRAM", "PROPERTY",  "PUBLISH",   "PUBLISHED",  "RECORD",   "RECOVER",
      "ROLE",       "SET",     "SOMETIMES", "START",     "STOP",       "SUBSETEQ", "SYMMETRIC",
      "TEST",       "THEN",    "TIMEOUT",   "TIMER",     "TRANSITION", "TRUE",     "TYPE",
      "UNION",      "UNIQUE",  "UNLESS",    "UNTIL",     "VAR",        "VOLATILE", "WEIGHT",
      "WHEN",       "WHERE"};
  return list;
}

const std::vector<std::string>& contextual_keywords() {
  static const std::vector<std::string> list = {"CALLS", "IMPORT",   "LEMMA", "PROCEDURE",
                                                "PROOF", "SUCCEEDS", "USING"};
  return list;
}

bool is_keyword(std::string_view word) {
  if (word.empty() || word.back() < 'A' || word.back() > 'Z') return false;  // Most names end here.
  const std::vector<std::string>& list = keywords();
  return std::find(list.begin(), list.end(), word) != list.end();
}

std::string in_capitals(std::string word) {
  for (char& c : word) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return word;
}

TokenList tokenize(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number) {
  return Lexer{source, diagnostics, number}.run();
}

TokenList tokenize_ado(const SourceText& source, const std::vector<std::string>& more_keywords,
                       Diagnostics& diagnostics) {
  return Lexer{source, more_keywords, diagnostics}.run();
}

TokenList tokenize_block(std::string_view text, std::size_t begin, const SourceSpan& place,
                         Diagnostics& diagnostics) {
  return Lexer{text, begin, place, diagnostics}.run();
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// The parser's hands, and the top of a source.
#include <algorithm>

#include "apps/lang/mommie/parser_state.h"
#include "core/text/suggestion.h"

namespace parley::mommie::syntax {
namespace {

/// Nothing, unless the word is a keyword in small letters or with a letter wrong.
std::string keyword_meant(const std::string& word) {
  const std::string capitals = in_capitals(word);
  if (is_keyword(capitals)) return "did you mean '" + capitals + "'?";
  return did_you_mean(word, keywords());
}

}  // namespace

Diagnostic* Parser::fault(std::string_view expected) {
  Diagnostic* diagnostic = unexpected("M0010", expected);
  const Token& token = peek();
  if (diagnostic != nullptr && token.kind == TokenKind::Name) {
    diagnostic->suggest(keyword_meant(token.text));
  }
  return diagnostic;
}

void Parser::fault(std::string_view expected, std::string help) {
  Diagnostic* diagnostic = fault(expected);
  if (diagnostic != nullptr && diagnostic->help.empty()) diagnostic->suggest(std::move(help));
}

bool Parser::expect(std::string_view text, std::string_view where) {
  if (accept(text)) {
    if (text == ";") faulty_ = false;  // Whatever was wrong ends here.
    return true;
  }
  Diagnostic* diagnostic = fault("'" + std::string{text} + "' " + std::string{where});
  if (diagnostic == nullptr || !blame_line_before(*diagnostic)) return false;
  if (peek().kind == TokenKind::End) return false;
  diagnostic->message = "expected '" + std::string{text} + "' " + std::string{where};
  diagnostic->help.clear();  // It spoke of what was found.
  const bool begins_item =
      peek().kind == TokenKind::Keyword || peek(1).is("<-") || peek(1).kind == TokenKind::Name;
  if (text == ";" && begins_item) faulty_ = false;
  return false;
}

bool Parser::expect_end(std::string_view text, std::string_view where, const SourceSpan& opened) {
  if (accept(text)) {
    faulty_ = false;  // Whatever was wrong inside ends here.
    return true;
  }
  Diagnostic* diagnostic = fault("'" + std::string{text} + "' " + std::string{where});
  if (diagnostic != nullptr) diagnostic->relate(opened, "opened here");
  return false;
}

bool Parser::expect_pair(std::string_view text, std::string_view where) {
  if (accept_pair(text)) return true;
  fault("'" + std::string{text} + "' " + std::string{where});
  return false;
}

void Parser::capitalize(std::span<const std::string_view> keywords) {
  if (peek().kind != TokenKind::Name) return;
  const std::string word = in_capitals(peek().text);
  if (std::find(keywords.begin(), keywords.end(), word) == keywords.end()) return;
  diagnostics_.error("M0013", peek().span, "expected '" + word + "', found '" + peek().text + "'")
      .suggest("keywords are written in upper case");
  tokens_[at_].kind = TokenKind::Keyword;
  tokens_[at_].text = word;
}

bool Parser::replaced(std::string_view wrong, std::string_view right, std::string_view where) {
  const bool pair = at_pair(wrong);
  if (!at(wrong) && !pair) return false;
  if (!faulty_) {
    diagnostics_
        .error("M0024", peek().span,
               "expected '" + std::string{right} + "' " + std::string{where} + ", found '" +
                   std::string{wrong} + "'")
        .suggest("'=' initializes, '<-' assigns and '==' compares");
  }
  if (pair) take();
  take();
  return true;
}

Name Parser::name(std::string_view what) {
  if (peek().kind == TokenKind::Name) {
    const Token& token = take();
    return {token.text, token.span};
  }
  if (peek().kind == TokenKind::Keyword && !faulty_) {
    faulty_ = true;
    diagnostics_
        .error("M0011", peek().span,
               "expected " + std::string{what} + ", found the keyword '" + peek().text + "'")
        .suggest("a keyword cannot be used as a name");
    // On a line of its own it begins something, and the name is missing.
    const SourceSpan span = peek().span;
    if (at_ > 0 && tokens_[at_ - 1].span.end.line == span.begin.line) take();
    return {{}, span};
  }
  Diagnostic* diagnostic = fault(what);
  if (diagnostic != nullptr && at(":"))
    diagnostic->suggest("the type comes before the name: Nat x");
  return {{}, peek().span};
}

bool Parser::at_line_with(std::span<const std::string_view> words) const {
  const auto is = [&](std::string_view text) {
    return std::find(words.begin(), words.end(), text) != words.end();
  };
  if (peek().kind == TokenKind::Keyword) return is(peek().text);
  return peek().kind == TokenKind::Name && at_line_begin() && is(in_capitals(peek().text));
}

void Parser::recover() {
  // Better places to go on than a brace that may be the fault itself.
  static constexpr std::string_view landmarks[] = {"ROLE",      "TRANSITION", "RECORD",
                                                   "INVARIANT", "PROPERTY",   "TEST"};
  skip_faulty_item([&] { return at_line_with(landmarks); });
}

Program Parser::program() {
  Program program;
  capitalize({"PROGRAM"});
  if (expect("PROGRAM", "at the beginning")) {
    program.name = name("the program's name");
    expect(";", "after the program's name");
  }
  recover();
  while (peek().kind != TokenKind::End) {
    if (at_line_with(declarations)) {
      declaration(program);
      recover();
      continue;
    }
    fault("a declaration (CONSTANT, TYPE, RECORD, ROLE, INVARIANT, PROPERTY, AUDIT or TEST)");
    faulty_ = false;
    // What belongs to a role whose end came too early is not looked at.
    static constexpr std::string_view own[] = {"CONSTANT",  "TYPE",  "RECORD",   "ROLE",
                                               "INVARIANT", "AUDIT", "PROPERTY", "TEST"};
    while (peek().kind != TokenKind::End && !at_line_with(own)) take();
  }
  return program;
}

}  // namespace parley::mommie::syntax

namespace parley::mommie {

syntax::Program parse(const TokenList& tokens, Diagnostics& diagnostics) {
  return syntax::Parser{tokens, diagnostics}.program();
}

}  // namespace parley::mommie

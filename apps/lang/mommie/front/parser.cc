// SPDX-License-Identifier: Apache-2.0
//
// The parser's hands, and the top of a source.
#include <algorithm>

#include "apps/lang/mommie/front/parser_state.h"
#include "apps/text/suggestion.h"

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

const Token& Parser::after_brackets(std::size_t ahead) const {
  for (std::size_t open = 0;; ++ahead) {
    const Token& token = peek(ahead);
    if (token.kind == TokenKind::End || token.is("@@}")) return token;
    if (token.is("(") || token.is("[") || token.is("{")) ++open;
    if (token.is(")") || token.is("]") || token.is("}")) --open;
    if (open == 0) return peek(ahead + 1);
    if (open == 1 && token.is(";")) return tokens_.back();
  }
}

std::string Parser::spelled_since(std::size_t begin) const {
  const auto is_any = [](const Token& token, std::initializer_list<std::string_view> texts) {
    return std::any_of(texts.begin(), texts.end(), [&](auto text) { return token.is(text); });
  };
  std::string text;
  for (std::size_t i = begin; i < at_; ++i) {
    const Token& token = tokens_[i];
    if (i > begin) {
      const Token& before = tokens_[i - 1];
      const bool applies =
          is_any(token, {"(", "["}) && (before.kind == TokenKind::Name || before.is("WEIGHT"));
      const bool touches = applies || is_any(before, {"(", "[", "{", "."}) ||
                           is_any(token, {")", "]", "}", ".", ",", ":"});
      if (!touches) text += ' ';
    }
    const char* quote = token.kind == TokenKind::Text ? "\"" : "";
    text.append(quote).append(token.text).append(quote);
  }
  return text;
}

void Parser::import_file(Program& program, const ParseOptions& options) {
  take();
  const Token& token = take();
  const Name file{token.text, token.span};
  expect(";", "after the file's name");
  const std::uint32_t source = options.follow ? options.follow(file) : 0;
  program.imports.push_back({file, source});
}

void Parser::program(Program& program, const ParseOptions& options) {
  capitalize({"PROGRAM"});
  if (options.needs_header && (at_import() || at_line_with(declarations))) {
    fault("'PROGRAM' at the beginning", "only a file that is imported may omit PROGRAM name;");
    faulty_ = false;
  } else if ((options.needs_header || at("PROGRAM")) && expect("PROGRAM", "at the beginning")) {
    const Name given = name("the program's name");
    if (given.span.source == 0) program.name = given;
    expect(";", "after the program's name");
    // with_imports() and the reader of a backend take the file's name from the tokens.
    if (at_word("SUCCEEDS") && peek(1).kind == TokenKind::Text) {
      take();
      take();
      expect(";", "after the file's name");
    }
  }
  recover();
  while (peek().kind != TokenKind::End) {
    if (at_import() || at_lemma() || at_line_with(declarations)) {
      at_import() ? import_file(program, options) : declaration(program);
      recover();
      continue;
    }
    const bool imports = peek().kind == TokenKind::Name && in_capitals(peek().text) == "IMPORT";
    fault("a declaration (CONSTANT, TYPE, RECORD, ROLE, INVARIANT, PROPERTY, AUDIT or TEST)",
          imports          ? "to import a file, write IMPORT \"file.mommie\";"
          : at_procedure() ? "a PROCEDURE is declared inside a ROLE"
                           : "");
    faulty_ = false;
    // What belongs to a role whose end came too early is not looked at.
    static constexpr std::string_view own[] = {"CONSTANT",  "TYPE",  "RECORD",   "ROLE",
                                               "INVARIANT", "AUDIT", "PROPERTY", "TEST"};
    while (peek().kind != TokenKind::End && !at_line_with(own)) take();
  }
}

}  // namespace parley::mommie::syntax

namespace parley::mommie {

syntax::Program parse(const TokenList& tokens, Diagnostics& diagnostics) {
  syntax::Program program;
  parse_into(program, tokens, {}, diagnostics);
  return program;
}

bool begins_with_declaration(const TokenList& tokens) {
  const Token& first = tokens.tokens.front();
  if (first.kind == TokenKind::Name) return first.text == "IMPORT" || first.text == "LEMMA";
  return std::ranges::any_of(syntax::Parser::declarations,
                             [&](std::string_view word) { return first.is(word); });
}

void parse_into(syntax::Program& program, const TokenList& tokens, const ParseOptions& options,
                Diagnostics& diagnostics) {
  syntax::Parser{tokens, diagnostics}.program(program, options);
}

}  // namespace parley::mommie

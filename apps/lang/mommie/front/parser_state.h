// SPDX-License-Identifier: Apache-2.0
//
// The parser's hands: looking at tokens, taking them, and reporting the first fault of a
// statement while the rest of it is skipped. For the parse_*.cc files, and for the parsers of .ado
// sources and of the checks in .pf sources.
#pragma once

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lang/mommie/front/parser.h"
#include "apps/lang/token_reader.h"

namespace parley::mommie::syntax {

class Parser : protected TokenReader {
 public:
  Parser(const TokenList& list, Diagnostics& diagnostics) : TokenReader(list.tokens, diagnostics) {}
  virtual ~Parser() = default;
  /// Where a declaration begins, and where one of a role does.
  static constexpr std::string_view declarations[] = {"CONSTANT", "ASSUME", "TYPE", "RECORD",
                                                      "VOLATILE", "DEFINE", "ROLE", "INVARIANT",
                                                      "PROPERTY", "AUDIT",  "TEST"};
  static constexpr std::string_view members[] = {"DEFINE",   "VAR",   "VOLATILE", "TIMER",
                                                 "FUNCTION", "INPUT", "OUTPUT",   "TRANSITION",
                                                 "WHEN",     "ON"};

  void program(syntax::Program& program, const ParseOptions& options);

 protected:
  // Declarations.
  void declaration(syntax::Program& program);
  bool at_import() const { return at_word("IMPORT") && peek(1).kind == TokenKind::Text; }
  bool at_lemma() const { return at_word("LEMMA") && peek(1).kind == TokenKind::Name; }
  bool at_hints() const {
    return at_word("USING") && peek(1).kind == TokenKind::Name &&
           (peek(2).is(",") || peek(2).is(";"));
  }
  void import_file(syntax::Program& program, const ParseOptions& options);
  void constant(syntax::Program& program);
  void type_declaration(syntax::Program& program);
  syntax::RecordSource record(bool is_volatile);
  syntax::Definition definition();
  syntax::PropertySource property(bool invariant);
  syntax::AuditSource audit();
  syntax::TestSource test();
  syntax::TestLine test_line();
  syntax::RoleSource role();
  void role_member(syntax::RoleSource& role);
  void timers(syntax::RoleSource& role);
  bool at_procedure() const {
    return at_word("PROCEDURE") && peek(1).kind == TokenKind::Name && peek(2).is("(");
  }
  syntax::Procedure procedure();
  syntax::Variable variable(bool is_volatile);
  syntax::Signature signature(bool has_result);
  std::vector<syntax::Parameter> parameters();
  virtual syntax::TypeName type();
  std::vector<syntax::Name> key();

  // Proofs.
  bool at_proof() const { return at_word("PROOF") && peek(1).is("["); }
  void proof_head(syntax::Pattern& pattern);
  syntax::TypeName proof_type();
  /// Reports the head of a statement in the place of a type, and shows the PROOF that replaces it.
  syntax::TypeName statement_as_type();

  // Transitions.
  syntax::Transition transition();
  void event(syntax::Transition& transition);
  void conditions(syntax::Transition& transition);
  void body(syntax::Transition& transition);
  syntax::Pattern pattern(bool may_omit_verifier = false);
  void pattern_head(syntax::Pattern& pattern, bool may_omit_verifier);
  void issuers(syntax::Pattern& pattern);
  std::vector<syntax::Expression> constraints();
  std::vector<syntax::Statement> block(const SourceSpan& opened, std::string_view end);
  syntax::Statement statement();
  syntax::Statement publish();
  syntax::Statement timer_statement(syntax::StatementForm form);
  void delays(syntax::Statement& start);
  /// Returns the amount. `unit` receives the length of its unit in nanoseconds.
  syntax::Expression delay(std::int64_t& unit);
  syntax::Statement if_statement();
  syntax::Statement for_statement();
  syntax::Statement assignment();
  bool at_declaration_of_local() const;
  bool at_assignment() const;
  bool at_call() const;

  // Expressions, weakest binding first.
  syntax::Expression expression() { return binary(0); }
  syntax::Expression binary(std::size_t level);
  void capitalize_operator(std::size_t level);
  syntax::Expression negation();
  syntax::Expression unary();
  syntax::Expression postfix();
  /// Lets a derived parser continue an expression that has just been read as `x.name`.
  virtual void after_field(syntax::Expression& /*field*/) {}
  virtual syntax::Expression primary();
  syntax::Expression quantifier(syntax::Form form);
  syntax::Expression let();
  syntax::Expression if_expression();
  syntax::Expression braces();
  syntax::Expression brackets();
  syntax::Expression sequence();
  syntax::Expression known(bool published);
  syntax::Expression event_expression(syntax::Form form);
  syntax::Binder binder();
  std::vector<syntax::Expression> arguments(std::string_view end);

  // Tokens.
  /// A contextual keyword, which the lexer takes for a name.
  bool at_word(std::string_view word) const {
    return peek().kind == TokenKind::Name && peek().text == word;
  }
  /// The token after the bracket that closes the one at `peek(ahead)`, within this statement.
  const Token& after_brackets(std::size_t ahead) const;
  /// The tokens from number `begin` up to the current one, with canonical spacing.
  std::string spelled_since(std::size_t begin) const;
  /// Two single tokens that touch, such as `{{`.
  bool at_pair(std::string_view text, std::size_t ahead = 0) const {
    return peek(ahead).is(text.substr(0, 1)) && peek(ahead + 1).is(text.substr(1, 1)) &&
           peek(ahead).end == peek(ahead + 1).begin;
  }
  bool accept_pair(std::string_view text) {
    if (!at_pair(text)) return false;
    take();
    take();
    return true;
  }
  /// Effect: takes it, or reports what stands there instead. If only a ';' is missing at the end
  /// of a line, the next is read as if it stood there.
  bool expect(std::string_view text, std::string_view where);
  /// The same for what closes a bracket that was opened there.
  bool expect_end(std::string_view text, std::string_view where, const SourceSpan& opened);
  bool expect_pair(std::string_view text, std::string_view where);
  syntax::Name name(std::string_view what);

  // Faults.
  /// Reports unless the statement already has a fault: what follows one is guesswork. Null
  /// if it was silent.
  Diagnostic* fault(std::string_view expected);
  /// The same, with what to do where no word is a misspelt one.
  void fault(std::string_view expected, std::string help);
  /// Effect: skips to behind the next ';' of this level, or to the end of the block.
  void recover();
  /// Whether one of these keywords is here; in small letters only where it begins a line.
  bool at_line_with(std::span<const std::string_view> words) const;
  /// Effect: if one of these words is here in small letters, where no name can stand, it is
  /// reported and read as meant.
  void capitalize(std::span<const std::string_view> keywords);
  void capitalize(std::initializer_list<std::string_view> keywords) {
    capitalize(std::span{keywords.begin(), keywords.size()});
  }
  /// Effect: reports the sign of another language and takes it.
  bool replaced(std::string_view wrong, std::string_view right, std::string_view where);

  bool too_deep() {
    return is_too_deep("M0012", "split the expression into named parts with DEFINE");
  }
};

}  // namespace parley::mommie::syntax

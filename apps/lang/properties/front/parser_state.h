// SPDX-License-Identifier: Apache-2.0
//
// The parser's hands: taking tokens, and reporting the first fault of an item while the rest of
// it is skipped. For the parse*.cc files only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "apps/lang/properties/front/parser.h"
#include "apps/lang/token_reader.h"

namespace parley::properties {

class Parser : TokenReader {
 public:
  Parser(const Tokens& list, Diagnostics& diagnostics)
      : TokenReader(list.tokens, diagnostics), list_(list) {}

  syntax::Unit unit();

 private:
  // Protocols and their sections.
  syntax::Protocol protocol();
  void section(syntax::Protocol& protocol);
  bool at_section() const;
  /// Effect: skips from one brace to behind its partner.
  void take_block();
  template <class Parse>
  void items(const SourceSpan& opened, Parse&& parse);
  void attach_labels(syntax::Unit& unit);

  syntax::Method method();
  syntax::Declaration declaration();
  syntax::Declarator declarator();
  syntax::TypeName type();
  std::vector<syntax::Parameter> parameters();
  syntax::Binding binding();
  void trigger(syntax::Binding& binding);
  syntax::Action action();
  syntax::Action if_action();
  syntax::Action for_each();
  syntax::Action call_or_update();
  syntax::Rule rule();
  syntax::Condition condition();
  syntax::Target target();
  void update_operator(syntax::Target& target);

  // Expressions, weakest binding first.
  syntax::Expression expression();
  syntax::Expression binary(std::size_t binding);
  syntax::Expression unary();
  syntax::Expression primary();
  syntax::Expression parenthesised();
  syntax::Expression set();
  syntax::Expression reference();
  syntax::Expression placed_reference();
  syntax::Name fold();
  std::vector<syntax::Expression> arguments();
  std::vector<syntax::Bracket> brackets();
  bool at_place(std::initializer_list<std::string_view> places) const;

  // Tokens.
  bool at_name(std::size_t ahead = 0) const { return peek(ahead).kind == TokenKind::Name; }
  syntax::Name take_name() {
    const Token& token = take();
    return {token.text, token.span};
  }
  syntax::Name name(std::string_view what);
  /// Effect: takes it, or reports what stands there instead.
  bool expect(std::string_view text, std::string_view where);
  void expect_semicolon(std::string_view where);
  /// What closes a block that was opened there.
  void expect_end(const SourceSpan& opened);

  // Faults.
  Diagnostic* fault(std::string_view expected, std::string_view code = "P0101") {
    return unexpected(code, expected);
  }
  /// Effect: of an item with a fault, which began with the token `first`, the rest is skipped: to
  /// behind a ';' in no braces of its own, to the next binding, or to the end of the section.
  void recover(std::size_t first);

  bool too_deep() {
    return is_too_deep("P0108",
                       "split the expression up by assigning its parts to separate properties");
  }

  const Tokens& list_;
};

}  // namespace parley::properties

// SPDX-License-Identifier: Apache-2.0
//
// The parser's hands, protocols and their sections.
#include "apps/lang/properties/front/parser.h"

#include "apps/lang/properties/front/parser_state.h"
#include "apps/text/suggestion.h"

namespace parley::properties {

bool Parser::expect(std::string_view text, std::string_view where) {
  if (accept(text)) return true;
  fault("'" + std::string{text} + "' " + std::string{where});
  return false;
}

void Parser::expect_semicolon(std::string_view where) {
  if (accept(";")) {
    if (depth_ == 0) faulty_ = false;  // Whatever was wrong in the item ends here.
    return;
  }
  Diagnostic* diagnostic = fault("';' " + std::string{where}, "P0103");
  if (diagnostic == nullptr || !blame_line_before(*diagnostic)) return;
  diagnostic->message = "expected ';' " + std::string{where};
}

void Parser::expect_end(const SourceSpan& opened) {
  if (accept("}")) {
    faulty_ = false;  // Whatever was wrong inside ends here.
    return;
  }
  Diagnostic* diagnostic = fault("'}'", "P0106");
  if (diagnostic != nullptr) diagnostic->relate(opened, "opened here");
}

syntax::Name Parser::name(std::string_view what) {
  if (at_name()) return take_name();
  Diagnostic* diagnostic = fault(what);
  if (diagnostic != nullptr && peek().kind == TokenKind::Keyword) {
    diagnostic->suggest("a keyword cannot be used as a name");
  }
  return {{}, peek().span};
}

bool Parser::at_section() const {
  if (at_name() && peek(1).kind == TokenKind::Code) return true;
  return at_any({"interface", "properties", "bindings", "rules", "conditions"}) && peek(1).is("{");
}

void Parser::recover(std::size_t first) {
  operators_ = 0;
  if (!std::exchange(faulty_, false)) return;
  std::size_t open = 0;
  for (std::size_t i = first; i < at_; ++i) {
    if (tokens_[i].is("{")) ++open;
    if (tokens_[i].is("}") && open > 0) --open;
  }
  const auto at_binding = [&] {
    return at("on") && at_ > first && (at_name(1) || peek(1).kind == TokenKind::Keyword);
  };
  const auto at_next = [&] { return at_section() || at("protocol") || at_binding(); };
  while (peek().kind != TokenKind::End && !at_next()) {
    if (open == 0 && (at("}") || accept(";"))) return;
    if (at("{")) ++open;
    if (at("}")) --open;
    take();
  }
}

syntax::Unit Parser::unit() {
  syntax::Unit unit{.extended = {list_.extended}};
  while (peek().kind != TokenKind::End) {
    if (at("protocol")) {
      unit.protocols.push_back(protocol());
      continue;
    }
    fault("a protocol");
    while (peek().kind != TokenKind::End && !at("protocol")) take();
    faulty_ = false;
  }
  if (unit.protocols.empty() && !diagnostics_.has_errors()) fault("a protocol");
  attach_labels(unit);
  return unit;
}

syntax::Protocol Parser::protocol() {
  syntax::Protocol protocol;
  protocol.first = at_;
  const SourceSpan begin = take().span;
  protocol.name = name("the protocol's name");
  if (accept(":")) {
    do {
      protocol.bases.push_back(name("the name of a protocol"));
    } while (accept(","));
  }
  const SourceSpan opened = peek().span;
  if (expect("{", "before the protocol's sections")) {
    while (peek().kind != TokenKind::End && !at("}") && !at("protocol")) section(protocol);
    expect_end(opened);
  }
  faulty_ = false;
  protocol.span = since(begin);
  return protocol;
}

/// Calls `parse` for each item up to the end of the section.
template <class Parse>
void Parser::items(const SourceSpan& opened, Parse&& parse) {
  while (peek().kind != TokenKind::End && !at("}") && !at_section() && !at("protocol")) {
    const std::size_t first = at_;
    parse();
    recover(first);
    if (at_ == first) take();  // Nothing of it was understood.
  }
  expect_end(opened);
}

void Parser::take_block() {
  std::size_t open = 0;
  do {
    if (at("{")) ++open;
    if (at("}")) --open;
    take();
  } while (open > 0 && peek().kind != TokenKind::End);
}

void Parser::section(syntax::Protocol& protocol) {
  if (!at_section()) {
    Diagnostic* diagnostic =
        fault("a section (interface, properties, bindings, rules, conditions, checks)");
    if (diagnostic != nullptr && at_name()) {
      static const std::vector<std::string> sections = {"interface", "properties", "bindings",
                                                        "rules",     "conditions", "checks"};
      const bool is_check =
          peek().text == "INVARIANT" || peek().text == "PROPERTY" || peek().text == "TEST";
      diagnostic->suggest(is_check ? "put it into a section: checks { ... }"
                                   : did_you_mean(peek().text, sections));
    }
    while (peek().kind != TokenKind::End && !at_section() && !at_any({"protocol", "{", "}"}))
      take();
    if (at("{")) take_block();
    faulty_ = false;
    return;
  }
  const std::string kind = take().text;
  if (kind == "checks") {
    const auto block = std::ranges::lower_bound(list_.checks, at_, {}, &ChecksBlock::token);
    take();
    return protocol.checks.push_back(checks::parse_section(block->list, diagnostics_));
  }
  const SourceSpan opened = take().span;
  const auto add = [&](auto& list, auto parse) {
    items(opened, [&] {
      const std::size_t first = at_;
      const SourceSpan begin = peek().span;
      list.push_back((this->*parse)());
      list.back().first = first;
      list.back().span = since(begin);
    });
  };
  if (kind == "interface") return add(protocol.methods, &Parser::method);
  if (kind == "properties") return add(protocol.declarations, &Parser::declaration);
  if (kind == "bindings") return add(protocol.bindings, &Parser::binding);
  if (kind == "rules") return add(protocol.rules, &Parser::rule);
  add(protocol.conditions, &Parser::condition);
}

/// A label names what begins last before it.
void Parser::attach_labels(syntax::Unit& unit) {
  std::vector<syntax::Item*> all;
  for (syntax::Protocol& protocol : unit.protocols) {
    all.push_back(&protocol);
    const auto add = [&](auto& list) {
      for (auto& item : list) all.push_back(&item);
    };
    add(protocol.methods);
    add(protocol.declarations);
    add(protocol.bindings);
    add(protocol.rules);
    add(protocol.conditions);
  }
  std::sort(all.begin(), all.end(), [](const syntax::Item* left, const syntax::Item* right) {
    return left->first < right->first;
  });
  for (const Label& label : list_.labels) {
    const auto after = std::partition_point(all.begin(), all.end(), [&](const syntax::Item* item) {
      return item->first < label.before;
    });
    if (after != all.begin()) (*std::prev(after))->label = {label.text, label.span};
  }
}

syntax::Method Parser::method() {
  syntax::Method method{};
  method.is_callback = accept("callback");
  if (!peek(1).is("(")) method.result = type();
  method.name = name("a method's name");
  method.parameters = parameters();
  expect_semicolon("after the method");
  return method;
}

std::vector<syntax::Parameter> Parser::parameters() {
  std::vector<syntax::Parameter> list;
  if (!expect("(", "before the parameters") || accept(")")) return list;
  do {
    syntax::Parameter parameter{.type = type()};
    parameter.name = name("the parameter's name");
    list.push_back(std::move(parameter));
  } while (accept(","));
  expect(")", "after the parameters");
  return list;
}

syntax::TypeName Parser::type() {
  const Depth depth{*this};
  syntax::TypeName type;
  if (too_deep()) return type;
  type.name = name("a type");
  if (!accept("<")) return type;
  do {
    type.arguments.push_back(this->type());
  } while (accept(","));
  expect(">", "after the types");
  return type;
}

syntax::Declaration Parser::declaration() {
  syntax::Declaration declaration{};
  declaration.attributes = brackets();
  if (at_place({"local", "global", "inner"}) && at_name(1)) declaration.place = take_name();
  declaration.type = type();
  do {
    declaration.properties.push_back(declarator());
  } while (accept(","));
  expect_semicolon("after the property");
  return declaration;
}

syntax::Declarator Parser::declarator() {
  syntax::Declarator declarator{.name = name("a property's name")};
  if (accept("[")) {
    do {
      declarator.indexes.push_back(type());
    } while (accept(","));
    expect("]", "after the types of its indexes");
  }
  if (accept("=")) declarator.first = expression();
  return declarator;
}

syntax::Unit parse(const Tokens& tokens, Diagnostics& diagnostics) {
  return Parser{tokens, diagnostics}.unit();
}

}  // namespace parley::properties

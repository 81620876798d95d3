// SPDX-License-Identifier: Apache-2.0
//
// What a .pf source says, as a tree: names are not looked up yet, and nobody knows whether a
// bracket holds indexes or attributes. The grammar is in docs/protocols/properties-grammar.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/lang/properties/checks/section.h"
#include "apps/text/diagnostics.h"

namespace parley::properties::syntax {

struct Name {
  std::string text;  ///< Empty: missing, and reported; or there is none.
  SourceSpan span{};
};

struct Expression;

/// `[a, b(c)]`: indexes or attributes.
struct Bracket {
  SourceSpan span{};
  std::vector<Expression> items;
};

enum class Form : std::uint8_t {
  Missing,     ///< Reported; stands for anything.
  Integer,     ///< text
  Duration,    ///< text: `200ms`, `4rounds`. Only in attributes.
  Text,        ///< text
  Word,        ///< text: true, false, undefined, ∅
  Reference,   ///< A property or a name: place, fold, peer, text, brackets
  Call,        ///< text ( operands )
  Operator,    ///< text, one or two operands
  If,          ///< operands[0] ? operands[1] : operands[2]
  Pair,        ///< ( operands[0] , operands[1] )
  Set,         ///< { operands }
  Range,       ///< operands[0] .. operands[1], in a set
  Attributed,  ///< brackets, operands[0]
};

struct Expression {
  Form form = Form::Missing;
  SourceSpan span{};
  std::string text{};
  SourceSpan name_span{};  ///< Of `text`, where the expression is longer.
  Name place{};            ///< local global parent children group peers peer
  Name fold{};             ///< children(min): how values are combined.
  Name peer{};             ///< peer(x)
  std::vector<Bracket> brackets{};
  std::vector<Expression> operands{};
};

/// `[attributes] place.property[indexes] [attributes] op`
struct Target {
  Name place{};
  Name property{};
  std::vector<Bracket> brackets{};
  Name op{};  ///< ":=", or what is before '=': "∪", "max".
};

/// Of what a margin label can name.
struct Item {
  std::size_t first = 0;  ///< Number of its first token.
  SourceSpan span{};
  Name label{};
};

struct TypeName {
  Name name{};
  std::vector<TypeName> arguments{};
};

struct Parameter {
  TypeName type{};
  Name name{};
};

struct Method : Item {
  bool is_callback = false;
  std::optional<TypeName> result{};
  Name name{};
  std::vector<Parameter> parameters{};
};

struct Declarator {
  Name name{};
  std::vector<TypeName> indexes{};
  std::optional<Expression> first{};
};

struct Declaration : Item {
  std::vector<Bracket> attributes{};
  Name place{};
  TypeName type{};
  std::vector<Declarator> properties{};
};

enum class ActionForm : std::uint8_t { Block, If, ForEach, Call, Update };

struct Action {
  ActionForm form = ActionForm::Block;
  SourceSpan span{};
  Name name{};  ///< ForEach: what is bound.
  Target target{};
  std::vector<Expression> values{};  ///< Condition, set, call, new value.
  std::vector<Action> body{};        ///< Block: all; ForEach: one; If: one or two.
};

enum class TriggerForm : std::uint8_t { Initialization, Update, Callback };

struct Binding : Item {
  TriggerForm trigger = TriggerForm::Initialization;
  Name name{};  ///< Of the callback or the property.
  std::vector<Bracket> brackets{};
  Name change{};  ///< add, remove, assign
  std::vector<Name> parameters{};
  std::vector<Action> action{};  ///< One.
};

struct Rule : Item {
  std::vector<Bracket> attributes{};  ///< Before the target.
  Target target{};
  std::vector<Bracket> value_attributes{};  ///< Right behind the operator.
  Expression value{};
};

struct Condition : Item {
  std::vector<Bracket> attributes{};
  Name place{};
  Expression value{};
};

struct Protocol : Item {
  Name name{};
  std::vector<Name> bases{};
  std::vector<Method> methods{};
  std::vector<Declaration> declarations{};
  std::vector<Binding> bindings{};
  std::vector<Rule> rules{};
  std::vector<Condition> conditions{};
  std::vector<checks::Section> checks{};
};

struct Unit {
  std::vector<Protocol> protocols{};
  std::vector<bool> extended{};  ///< Of each file, whether it may use the extensions.
};

}  // namespace parley::properties::syntax

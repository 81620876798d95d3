// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/front/token.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"

namespace parley::properties {
namespace {

using syntax::Form;

/// Its operands are moved: an expression may be a thousand levels deep.
template <class... Operands>
Expr made(Op op, Type type, const SourceSpan& span, Operands&&... operands) {
  Expr expr{.op = op, .type = std::move(type), .span = span};
  (expr.operands.push_back(std::forward<Operands>(operands)), ...);
  return expr;
}

std::uint64_t number_of(const std::string& digits) {
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

/// The operands that a value is one of, or is made of; none: it is not about those of its type.
std::span<Expr> parts_of(Expr& expr) {
  const std::span<Expr> operands{expr.operands};
  if (expr.op == Op::If) return operands.subspan(1);
  const bool is_made = expr.op == Op::Union || expr.op == Op::Intersect || expr.op == Op::Without;
  return is_made ? operands : std::span<Expr>{};
}

/// Whether nothing says what the set has members of: ∅, and what is made of it alone.
bool is_open(Expr& expr) {
  if (expr.op == Op::Undefined) return true;
  if (expr.op == Op::Set) return expr.operands.empty();
  const std::span<Expr> parts = parts_of(expr);
  return !parts.empty() && std::all_of(parts.begin(), parts.end(), is_open);
}

void give_type(Expr& expr, const Type& type) {
  expr.type = type;
  for (Expr& part : parts_of(expr)) give_type(part, type);
}

/// Effect: what nothing has given a type takes this one, also in a pair.
void adapt(Expr& expr, const Type& type) {
  if (expr.type.kind == TypeKind::Unknown) expr.type = type;
  if (is_set(type) && expr.type != type && is_open(expr)) give_type(expr, type);
  if (expr.type.kind != TypeKind::Pair || type.kind != TypeKind::Pair) return;
  for (std::size_t i = 0; i < 2; ++i) {
    Type& part = expr.type.arguments[i];
    if (part.kind == TypeKind::Unknown) part = type.arguments[i];
  }
}

struct Function {
  std::string_view name;
  Op op;
  std::array<TypeKind, 2> parameters;  ///< Unknown: there is none.
  TypeKind result;
};
constexpr std::array<Function, 5> functions = {{
    {"maxcontig", Op::Contiguous, {TypeKind::IntSet, TypeKind::Int}, TypeKind::Int},
    {"card", Op::Card, {TypeKind::IntSet, TypeKind::Unknown}, TypeKind::Int},
    {"whole", Op::Whole, {TypeKind::IntSet, TypeKind::Unknown}, TypeKind::Bool},
    {"below", Op::Below, {TypeKind::Int, TypeKind::Unknown}, TypeKind::IntSet},
    {"above", Op::Above, {TypeKind::IntSet, TypeKind::Int}, TypeKind::IntSet},
}};

}  // namespace

Expr Analyzer::fault(const Tree& tree, std::string_view code, std::string message) {
  findings_.error(code, tree.span, std::move(message));
  return made(Op::Undefined, {}, tree.span);
}

Expr Analyzer::expression(const Tree& tree, Scope& scope) {
  switch (tree.form) {
    case Form::Missing:
      return made(Op::Undefined, {}, tree.span);
    case Form::Integer: {
      Expr expr = made(Op::Number, integer(), tree.span);
      expr.number = number_of(tree.text);
      return expr;
    }
    case Form::Duration:
      return fault(tree, "P0201", "a duration is allowed only in delay(...)");
    case Form::Text: {
      Expr expr = made(Op::Text, {.kind = TypeKind::String}, tree.span);
      expr.text = tree.text;
      return expr;
    }
    case Form::Word:
      return word(tree);
    case Form::Reference:
      return tree.place.text.empty() ? name(tree, scope) : flow_value(tree, scope);
    case Form::Call:
      return call(tree, scope);
    case Form::Operator:
      return operation(tree, scope);
    case Form::If:
      return conditional(tree, scope);
    case Form::Pair: {
      extension(tree.span, "a pair");
      Expr first = expression(tree.operands[0], scope);
      Expr second = expression(tree.operands[1], scope);
      Type type{.kind = TypeKind::Pair, .arguments = {first.type, second.type}};
      return made(Op::Pair, std::move(type), tree.span, std::move(first), std::move(second));
    }
    case Form::Set:
      return set(tree, scope);
    case Form::Range:
      return fault(tree, "P0201", "a range is allowed only in a set");
    case Form::Attributed:
      break;
  }
  const std::vector<Attribute> attributes =
      read_attributes(tree.brackets, AttributePlace::Value, findings_);
  return attributed(attributes, tree.operands[0], scope);
}

Expr Analyzer::typed(const Tree& tree, Scope& scope, const Type& expected, std::string_view what) {
  Expr found = expression(tree, scope);
  fit(found, expected, tree.span, what);
  return found;
}

bool Analyzer::fit(Expr& value, const Type& expected, const SourceSpan& span,
                   std::string_view what) {
  adapt(value, expected);
  if (value.type == expected || expected.kind == TypeKind::Unknown) return true;
  findings_.error("P0201", span,
                  "expected " + type_text(expected) + " for " + std::string{what} + ", found " +
                      type_text(value.type));
  return false;
}

bool Analyzer::unify(Expr& left, Expr& right, const SourceSpan& span, std::string_view what) {
  adapt(right, left.type);
  return fit(left, right.type, span, what);
}

Expr Analyzer::word(const Tree& tree) const {
  if (tree.text == "undefined") return made(Op::Undefined, {}, tree.span);
  if (tree.text == "∅") return made(Op::Set, intset(), tree.span);
  Expr expr = made(Op::Bool, boolean(), tree.span);
  expr.number = tree.text == "true" ? 1 : 0;
  return expr;
}

Expr Analyzer::name(const Tree& tree, Scope& scope) {
  if (const Scope::Local* found = local(scope, tree.text)) {
    symbols_.use(tree.name_span, found->symbol);
    if (!tree.brackets.empty()) {
      return fault(tree, "P0203", "'" + tree.text + "' is not a property, so it cannot be indexed");
    }
    Expr expr = made(Op::Slot, (*scope.frame)[found->slot].type, tree.span);
    expr.index = found->slot;
    return expr;
  }
  if (const auto found = properties_.find(tree.text); found != properties_.end()) {
    symbols_.use(tree.name_span, found->second.symbol);
    return own_property(tree, found->second.index, scope);
  }
  return builtin_value(tree, scope);
}

Expr Analyzer::builtin_value(const Tree& tree, Scope& scope) {
  static constexpr std::array<std::pair<std::string_view, TypeKind>, 6> surroundings = {{
      {"Epoch", TypeKind::Int},
      {"View", TypeKind::Int},
      {"Self", TypeKind::Address},
      {"Peers", TypeKind::AddressSet},
      {"Size", TypeKind::Int},
      {"Now", TypeKind::Int},
  }};
  if (tree.text == "full") return made(Op::FullSet, intset(), tree.span);
  for (std::uint32_t i = 0; i < surroundings.size(); ++i) {
    if (surroundings[i].first != tree.text) continue;
    extension(tree.span, tree.text);
    if (scope.place == Scope::Place::Constant) {
      return fault(tree, "P0201", "expected a constant, found '" + tree.text + "'");
    }
    if (tree.text == "Now" && !scope.delayed) {
      return fault(tree, "P0122", "'Now' is allowed only inside a [delay] expression");
    }
    Expr expr = made(Op::Surrounding, {.kind = surroundings[i].second}, tree.span);
    expr.index = i;
    return expr;
  }
  if (!tree.text.empty()) unknown({tree.text, tree.name_span}, "a property", &scope);
  return made(Op::Undefined, {}, tree.span);
}

Expr Analyzer::own_property(const Tree& tree, std::uint32_t number, Scope& scope) {
  if (scope.place == Scope::Place::Constant) {
    return fault(tree, "P0201", "expected a constant, found the property '" + tree.text + "'");
  }
  Expr expr = made(Op::Property, protocol_.properties[number].type, tree.span);
  expr.index = number;
  expr.operands = indexes_of(tree.brackets, protocol_.properties[number], tree.name_span, scope);
  return expr;
}

std::vector<Expr> Analyzer::indexes_of(const std::vector<syntax::Bracket>& brackets,
                                       const Property& property, const SourceSpan& span,
                                       Scope& scope) {
  std::vector<Expr> indexes;
  const std::size_t count = property.indexes.size();
  const std::size_t found = brackets.empty() ? 0 : brackets[0].items.size();
  if (count == 0 && found == 0) return indexes;
  if (found != count) {
    findings_
        .error("P0203", brackets.empty() ? span : brackets[0].span,
               "expected " + std::to_string(count) + " indexes of '" + property.name + "', found " +
                   std::to_string(found))
        .suggest(count == 0 ? "put an attribute before the expression that it applies to" : "");
    return indexes;
  }
  for (std::size_t i = 0; i < count; ++i) {
    indexes.push_back(typed(brackets[0].items[i], scope, property.indexes[i], "an index"));
    if (indexes.back().op == Op::Slot) scope.keys.push_back(indexes.back().index);
  }
  if (brackets.size() > 1) {
    findings_.error("P0121", brackets[1].span,
                    "put an attribute before the expression that it applies to");
  }
  return indexes;
}

Expr Analyzer::call(const Tree& tree, Scope& scope) {
  if (upcalls_.contains(tree.text) || callbacks_.contains(tree.text)) return ask(tree, scope);
  const bool is_part = tree.text == "fst" || tree.text == "snd";
  const auto* function = std::find_if(functions.begin(), functions.end(),
                                      [&](const Function& one) { return one.name == tree.text; });
  if (!is_part && function == functions.end()) {
    std::vector<std::string> names = builtin_functions();
    for (const auto& [name, upcall] : upcalls_) names.push_back(name);
    findings_.error("P0118", tree.name_span, "expected a function, found '" + tree.text + "'")
        .suggest(did_you_mean(tree.text, names));
    return made(Op::Undefined, {}, tree.span);
  }
  extension(tree.name_span, tree.text);
  const std::size_t count = is_part || function->parameters[1] == TypeKind::Unknown ? 1 : 2;
  if (tree.operands.size() != count) {
    return fault(tree, "P0111",
                 "expected " + quantity(count, "value") + " for '" + tree.text + "', found " +
                     std::to_string(tree.operands.size()));
  }
  if (is_part) {
    Expr pair = expression(tree.operands[0], scope);
    if (pair.type.kind != TypeKind::Pair) {
      return fault(tree, "P0201", "expected a pair, found " + type_text(pair.type));
    }
    const Type part = pair.type.arguments[tree.text == "fst" ? 0 : 1];
    return made(tree.text == "fst" ? Op::First : Op::Second, part, tree.span, std::move(pair));
  }
  Expr expr = made(function->op, {.kind = function->result}, tree.span);
  for (std::size_t i = 0; i < count; ++i) {
    // card() takes both kinds of sets.
    Expr value = expression(tree.operands[i], scope);
    const bool fits = (function->op == Op::Card || function->op == Op::Whole) && is_set(value.type);
    if (!fits) {
      fit(value, {.kind = function->parameters[i]}, tree.operands[i].span, "'" + tree.text + "'");
    }
    expr.operands.push_back(std::move(value));
  }
  return expr;
}

Expr Analyzer::conditional(const Tree& tree, Scope& scope) {
  extension(tree.span, "a conditional expression");
  Expr condition = typed(tree.operands[0], scope, boolean(), "the condition");
  Expr then = expression(tree.operands[1], scope);
  Expr otherwise = expression(tree.operands[2], scope);
  unify(then, otherwise, tree.operands[1].span, "both branches");
  Type type = then.type;
  return made(Op::If, std::move(type), tree.span, std::move(condition), std::move(then),
              std::move(otherwise));
}

Expr Analyzer::set(const Tree& tree, Scope& scope) {
  Expr expr = made(Op::Set, intset(), tree.span);
  for (const Tree& member : tree.operands) {
    if (member.form == Form::Range) {
      Expr range = made(Op::Range, intset(), member.span);
      for (const Tree& end : member.operands) {
        range.operands.push_back(typed(end, scope, integer(), "the end of a range"));
      }
      expr.operands.push_back(std::move(range));
      continue;
    }
    Expr value = expression(member, scope);
    if (expr.operands.empty() && value.type.kind == TypeKind::Address) {
      expr.type.kind = TypeKind::AddressSet;
    }
    fit(value, member_of(expr.type), member.span, "a member");
    expr.operands.push_back(std::move(value));
  }
  return expr;
}

Expr Analyzer::operation(const Tree& tree, Scope& scope) {
  const std::string& op = tree.text;
  if (tree.operands.size() == 1) {
    if (op == "-") return fault(tree, "P0201", "numbers in a protocol cannot be negative");
    return made(Op::Not, boolean(), tree.span, typed(tree.operands[0], scope, boolean(), "'¬'"));
  }
  if (op == "∧" || op == "∨") {
    Expr left = typed(tree.operands[0], scope, boolean(), "'" + op + "'");
    Expr right = typed(tree.operands[1], scope, boolean(), "'" + op + "'");
    return made(op == "∧" ? Op::And : Op::Or, boolean(), tree.span, std::move(left),
                std::move(right));
  }
  Expr left = expression(tree.operands[0], scope);
  Expr right = expression(tree.operands[1], scope);
  const bool compares = binding_of(op) == comparison_binding;
  return compares ? comparison(tree, std::move(left), std::move(right))
                  : arithmetic(tree, std::move(left), std::move(right));
}

Expr Analyzer::comparison(const Tree& tree, Expr left, Expr right) {
  const std::string& op = tree.text;
  const auto maybe_not = [&](bool negated, Expr expr) {
    return negated ? made(Op::Not, boolean(), tree.span, std::move(expr)) : std::move(expr);
  };
  if (op == "==" || op == "≠") {
    if (left.op == Op::Undefined || right.op == Op::Undefined) {
      Expr& value = left.op == Op::Undefined ? right : left;
      return maybe_not(op == "==", made(Op::Defined, boolean(), tree.span, std::move(value)));
    }
    unify(left, right, tree.span, "'" + op + "'");
    return maybe_not(op == "≠",
                     made(Op::Equal, boolean(), tree.span, std::move(left), std::move(right)));
  }
  if (op == "∈" || op == "∉") {
    const bool of_addresses = left.type.kind == TypeKind::Address;
    if (of_addresses && is_open(right)) give_type(right, {.kind = TypeKind::AddressSet});
    const bool fits = is_set(right.type) && left.type == member_of(right.type);
    const bool is_known =
        left.type.kind != TypeKind::Unknown && right.type.kind != TypeKind::Unknown;
    if (!fits && is_known) {
      findings_.error("P0201", tree.span,
                      "expected a member and its set, found " + type_text(left.type) + " and " +
                          type_text(right.type));
    }
    return maybe_not(op == "∉",
                     made(Op::In, boolean(), tree.span, std::move(left), std::move(right)));
  }
  unify(left, right, tree.span, "'" + op + "'");
  const TypeKind kind = left.type.kind;
  const bool of_sets = op == "⊆" || op == "⊇";
  const bool fits = of_sets ? is_set(left.type) : is_ordered(left.type);
  if (!fits && kind != TypeKind::Unknown && left.type == right.type) {
    findings_.error("P0201", tree.span,
                    "expected " + std::string{of_sets ? "sets" : "numbers"} + " for '" + op +
                        "', found " + type_text(left.type));
  }
  if (op == "≥" || op == ">" || op == "⊇") std::swap(left, right);
  const Op made_op = of_sets ? Op::SubsetEq : op == "<" || op == ">" ? Op::Less : Op::AtMost;
  return made(made_op, boolean(), tree.span, std::move(left), std::move(right));
}

Expr Analyzer::arithmetic(const Tree& tree, Expr left, Expr right) {
  static constexpr std::array<std::pair<std::string_view, Op>, 7> operators = {{
      {"∪", Op::Union},
      {"∩", Op::Intersect},
      {"∖", Op::Without},
      {"+", Op::Plus},
      {"-", Op::Minus},
      {"*", Op::Times},
      {"/", Op::Divide},
  }};
  const auto* found = std::find_if(operators.begin(), operators.end(),
                                   [&](const auto& one) { return one.first == tree.text; });
  const Op op = found == operators.end() ? Op::Plus : found->second;
  const bool of_sets = op <= Op::Without;
  if (unify(left, right, tree.span, "'" + tree.text + "'")) {
    const bool fits = of_sets ? is_set(left.type) : left.type.kind == TypeKind::Int;
    if (!fits && left.type.kind != TypeKind::Unknown) {
      findings_
          .error("P0201", tree.span,
                 "expected " + std::string{of_sets ? "sets" : "numbers"} + " for '" + tree.text +
                     "', found " + type_text(left.type))
          .suggest(!is_set(left.type) ? ""
                   : op == Op::Minus  ? "the difference of sets is '∖'"
                   : op == Op::Plus   ? "the union of sets is '∪'"
                                      : "");
    }
  }
  Type type = of_sets ? left.type : integer();
  return made(op, std::move(type), tree.span, std::move(left), std::move(right));
}

}  // namespace parley::properties

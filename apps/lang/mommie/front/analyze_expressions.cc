// SPDX-License-Identifier: Apache-2.0
//
// Operators, quantifiers, collections, and what is KNOWN.
#include <algorithm>
#include <map>

#include "apps/lang/mommie/front/analyzer.h"

namespace parley::mommie {

using syntax::Form;

Expr Analyzer::typed(const Tree& tree, Scope& scope, const Type& expected, std::string_view what) {
  Expr result = expression(tree, scope, expected);
  settle(result, expected);
  // A TEST lists the values that Byzantine members may try. The model checks their proofs.
  if (mismatch(result, expected, what) == nullptr && scope.test == nullptr) {
    check_proofs(result, expected, what);
  }
  return result;
}

std::vector<Expr> Analyzer::conjuncts(const Tree& tree, Scope& scope) {
  std::vector<Expr> list;
  if (tree.form == Form::Operator && tree.text == "AND") {
    for (const Tree& operand : tree.operands) {
      std::vector<Expr> more = conjuncts(operand, scope);
      std::move(more.begin(), more.end(), std::back_inserter(list));
    }
  } else {
    list.push_back(typed(tree, scope, boolean(), "a condition"));
  }
  return list;
}

Expr Analyzer::set_of_principals(const Tree& tree, Scope& scope, std::string_view what) {
  Expr result = expression(tree, scope, set_of(principal()));
  if (result.type.kind != TypeKind::Principal) {
    settle(result, set_of(principal()));
    mismatch(result, set_of(principal()), what);
    return result;
  }
  Expr set{.op = Op::Set, .type = set_of(principal()), .span = result.span};
  set.operands.push_back(std::move(result));
  return set;
}

Expr Analyzer::expression(const Tree& tree, Scope& scope, const Type& expected) {
  switch (tree.form) {
    case Form::Missing:
    case Form::Method:
    case Form::Mode:
      return {.span = tree.span};
    case Form::Integer: {
      const std::int64_t number = std::stoll(tree.text);
      Type type{.kind = TypeKind::Int, .low = 0};
      return literal(type, Value{number}, tree.span);
    }
    case Form::Text:
      return literal({.kind = TypeKind::Bytes}, Value::text(tree.text), tree.span);
    case Form::Name:
      return name(tree, scope, expected);
    case Form::Word:
      return word(tree, scope);
    case Form::Field:
      return field(tree, scope);
    case Form::Index:
      return index(tree, scope);
    case Form::Call:
      return call(tree, scope, expected);
    case Form::Operator:
      return operation(tree, scope, expected);
    case Form::If:
      return condition(tree, scope, expected);
    case Form::Let:
      return binding(tree, Op::Let, scope, expected);
    case Form::ForAll:
      return binding(tree, Op::ForAll, scope, expected);
    case Form::Exists:
      return binding(tree, Op::Exists, scope, expected);
    case Form::SetOf:
      return binding(tree, Op::SetOf, scope, expected);
    case Form::MapOf:
      return binding(tree, Op::MapOf, scope, expected);
    case Form::Set:
    case Form::Seq:
      return collection(tree, scope, expected);
    case Form::Choose:
      diagnostics_
          .error("M0140", tree.span,
                 "CHOOSE is allowed only as the whole right-hand side of '<-' in a body")
          .suggest("write 'Type x <- CHOOSE y IN set;' and then use x");
      return {.span = tree.span};
    case Form::Known:
    case Form::KnownSet:
    case Form::Published:
    case Form::PublishedSet:
      return known(tree, scope);
    case Form::InputEvent:
    case Form::OutputEvent:
      return event(tree, scope);
    case Form::Next:
      return primed(tree, scope, expected);
  }
  return {.span = tree.span};
}

Expr Analyzer::index(const Tree& tree, Scope& scope) {
  Expr whole{.op = Op::At, .span = tree.span};
  whole.operands.push_back(expression(tree.operands[0], scope));
  const Type type = whole.operands.front().type;
  if (type.kind == TypeKind::Map || type.kind == TypeKind::Seq) {
    const bool map = type.kind == TypeKind::Map;
    whole.operands.push_back(typed(tree.operands[1], scope,
                                   map ? without_proofs(type.arguments[0]) : integer(),
                                   map ? "the key" : "the position, from 0"));
    whole.type = type.arguments.back();
    return whole;
  }
  if (type.kind != TypeKind::Unknown) {
    diagnostics_.error("M0141", tree.span,
                       "expected a map or a sequence before '[', found " + text(type));
  }
  return {.span = tree.span};
}

Expr Analyzer::operation(const Tree& tree, Scope& scope, const Type& expected) {
  static const std::map<std::string, Op> operators = {{"=>", Op::Implies},
                                                      {"OR", Op::Or},
                                                      {"AND", Op::And},
                                                      {"==", Op::Equal},
                                                      {"!=", Op::Differs},
                                                      {"<", Op::Less},
                                                      {">", Op::Less},
                                                      {"<=", Op::AtMost},
                                                      {">=", Op::AtMost},
                                                      {"IN", Op::In},
                                                      {"SUBSETEQ", Op::SubsetEq},
                                                      {"UNION", Op::Union},
                                                      {"INTERSECT", Op::Intersect},
                                                      {"MINUS", Op::Without},
                                                      {"..", Op::Range},
                                                      {"+", Op::Plus},
                                                      {"-", Op::Minus},
                                                      {"*", Op::Times},
                                                      {"DIV", Op::Div},
                                                      {"MOD", Op::Mod},
                                                      {"NOT", Op::Not}};
  const auto found = operators.find(tree.text);
  if (found == operators.end()) return {.span = tree.span};  // '<=' of a type, reported before.
  switch (found->second) {
    case Op::Not:
    case Op::And:
    case Op::Or:
    case Op::Implies: {
      Expr whole{.op = found->second, .type = boolean(), .span = tree.span};
      for (const Tree& operand : tree.operands) {
        whole.operands.push_back(expression(operand, scope, boolean()));
        Diagnostic* wrong = mismatch(whole.operands.back(), boolean(), "'" + tree.text + "'");
        if (wrong == nullptr) continue;
        // The other side of `CARD(N) => 3` is no news.
        if (tree.text == "=>") wrong->suggest("'=>' is implication; write '>=' to compare");
        return {.type = boolean(), .span = tree.span};
      }
      return whole;
    }
    case Op::Equal:
    case Op::Differs:
    case Op::Less:
    case Op::AtMost:
    case Op::In:
    case Op::SubsetEq:
      return comparison(tree, found->second, scope);
    case Op::Union:
    case Op::Intersect:
    case Op::Without:
      return set_operation(tree, found->second, scope, expected);
    default:
      return arithmetic(tree, found->second, scope, expected);
  }
}

Expr Analyzer::comparison(const Tree& tree, Op op, Scope& scope) {
  Expr whole{.op = op, .type = boolean(), .span = tree.span};
  Expr left = expression(tree.operands[0], scope);
  if (op == Op::In) {
    Expr right = typed(tree.operands[1], scope, set_of(without_proofs(left.type)), "the set");
    settle(left, right.type.arguments.empty() ? Type{} : right.type.arguments.front());
    whole.operands = {std::move(left), std::move(right)};
    return whole;
  }
  Expr right = expression(tree.operands[1], scope, left.type);
  settle(left, right.type);
  settle(right, left.type);
  if (!fits(right.type, left.type)) {
    diagnostics_.error("M0142", tree.span,
                       "expected two values of one type around '" + tree.text + "', found " +
                           text(left.type) + " and " + text(right.type));
  } else if (op == Op::Less || op == Op::AtMost) {
    mismatch(left, integer(), "'" + tree.text + "'");
  } else if (op == Op::SubsetEq) {
    mismatch(left, set_of({}), "SUBSETEQ");
  }
  // a > b is b < a: later stages know half as many operators.
  if (tree.text == ">" || tree.text == ">=") std::swap(left, right);
  whole.operands = {std::move(left), std::move(right)};
  return whole;
}

Expr Analyzer::set_operation(const Tree& tree, Op op, Scope& scope, const Type& expected) {
  Expr whole{.op = op, .span = tree.span};
  Expr left = expression(tree.operands[0], scope, expected);
  if (op == Op::Without && left.type.kind == TypeKind::Map) {
    whole.type = left.type;
    Expr keys = typed(tree.operands[1], scope, set_of(without_proofs(left.type.arguments[0])),
                      "the keys to remove");
    whole.operands = {std::move(left), std::move(keys)};
    return whole;
  }
  Expr right = expression(tree.operands[1], scope, left.type);
  settle(left, right.type);
  settle(right, left.type);
  mismatch(left, set_of({}), "'" + tree.text + "'");
  mismatch(right, left.type, "'" + tree.text + "'");
  whole.type = op == Op::Union ? common_type(left.type, right.type) : left.type;
  whole.operands = {std::move(left), std::move(right)};
  return whole;
}

Expr Analyzer::arithmetic(const Tree& tree, Op op, Scope& scope, const Type& expected) {
  const std::string what = "'" + tree.text + "'";
  Expr whole{
      .op = tree.operands.size() == 1 ? Op::Negate : op, .type = integer(), .span = tree.span};
  bool natural_operands = true;
  bool is_wrong = false;  // Of the other side nothing is known then.
  for (const Tree& operand : tree.operands) {
    const bool may_join = op == Op::Plus && whole.operands.empty();
    Expr value = expression(operand, scope,
                            may_join && expected.kind == TypeKind::Seq ? expected : integer());
    if (may_join && (value.type.kind == TypeKind::Seq || value.type.kind == TypeKind::Bytes)) {
      return concatenation(tree, std::move(value), scope);
    }
    settle(value, integer());
    Diagnostic* wrong = is_wrong ? nullptr : mismatch(value, integer(), what);
    if (wrong != nullptr) {
      is_wrong = true;
      if (value.type.kind == TypeKind::Set)
        wrong->suggest("for sets, use UNION, INTERSECT or MINUS");
      if (value.type.kind == TypeKind::Seq)
        wrong->suggest("use APPEND(sequence, x) to add x to a sequence");
    }
    natural_operands &= value.type.is_natural();
    whole.operands.push_back(std::move(value));
  }
  if (is_wrong) return {.span = tree.span};
  if (natural_operands && whole.op != Op::Minus && whole.op != Op::Negate) whole.type = natural();
  if (op == Op::Range) whole.type = set_of(whole.type);
  return whole;
}

Expr Analyzer::condition(const Tree& tree, Scope& scope, const Type& expected) {
  Expr whole{.op = Op::If, .span = tree.span};
  Expr test = typed(tree.operands[0], scope, boolean(), "the condition");
  Expr yes = expression(tree.operands[1], scope, expected);
  Expr no = expression(tree.operands[2], scope, yes.type);
  settle(yes, no.type);
  settle(no, yes.type);
  mismatch(no, yes.type, "the value after ELSE");
  whole.type = common_type(yes.type, no.type);
  whole.operands = {std::move(test), std::move(yes), std::move(no)};
  return whole;
}

Binding Analyzer::binder(const syntax::Binder& source, Scope& scope, bool is_set) {
  Binding binding;
  Expr value = expression(source.value.front(), scope);
  Type type = value.type;
  if (is_set) {
    mismatch(value, set_of({}), "the range of '" + source.name.text + "'");
    type = type.kind == TypeKind::Set ? type.arguments.front() : Type{};
  }
  binding.slot = add_slot(scope, source.name, std::move(type));
  scope.locals.back().is_let = !is_set;
  binding.value.push_back(std::move(value));
  return binding;
}

Expr Analyzer::binding(const Tree& tree, Op op, Scope& scope, const Type& expected) {
  Expr whole{.op = op, .span = tree.span};
  const std::size_t visible = scope.locals.size();
  for (const syntax::Binder& source : tree.binders) {
    whole.binders.push_back(binder(source, scope, op != Op::Let));
  }
  const Type member = expected.arguments.empty() ? Type{} : expected.arguments.back();
  const bool quantifies = op == Op::ForAll || op == Op::Exists;
  if (quantifies) {
    whole.operands.push_back(typed(tree.operands[0], scope, boolean(), "the quantified condition"));
    whole.type = boolean();
  } else {
    whole.operands.push_back(
        expression(tree.operands[0], scope, op == Op::Let ? expected : member));
    whole.type = whole.operands.front().type;
  }
  if (op == Op::SetOf) {
    whole.operands.push_back(tree.operands.size() > 1
                                 ? typed(tree.operands[1], scope, boolean(), "the condition")
                                 : literal(boolean(), Value::boolean(true), tree.span));
    whole.type = set_of(whole.type);
  } else if (op == Op::MapOf) {
    const Type key = (*scope.frame)[whole.binders.front().slot].type;
    whole.type = {.kind = TypeKind::Map, .arguments = {key, whole.type}};
  }
  scope.locals.resize(visible);
  return whole;
}

Expr Analyzer::collection(const Tree& tree, Scope& scope, const Type& expected) {
  const bool set = tree.form == Form::Set;
  // `{}` is the empty map, too.
  if (set && tree.operands.empty() && expected.kind == TypeKind::Map) {
    return {.op = Op::Set, .type = expected, .span = tree.span};
  }
  Expr whole{.op = set ? Op::Set : Op::Seq, .span = tree.span};
  Type member = expected.arguments.empty() ? Type{} : expected.arguments.front();
  for (const Tree& operand : tree.operands) {
    whole.operands.push_back(expression(operand, scope, member));
    if (member.kind == TypeKind::Unknown) member = whole.operands.back().type;
    mismatch(whole.operands.back(), member, "a member");
  }
  // The expected type is only a hint. Whether the members are proofs depends on them alone.
  Type found;
  for (const Expr& operand : whole.operands) found = common_type(std::move(found), operand.type);
  member = with_proofs_of(completed(std::move(member), found), found);
  for (Expr& operand : whole.operands) settle(operand, member);
  whole.type = of(set ? TypeKind::Set : TypeKind::Seq, std::move(member));
  return whole;
}

Expr Analyzer::known(const Tree& tree, Scope& scope) {
  static const std::map<Form, Op> ops = {{Form::Known, Op::Known},
                                         {Form::KnownSet, Op::KnownSet},
                                         {Form::Published, Op::Published},
                                         {Form::PublishedSet, Op::PublishedSet}};
  const Op op = ops.at(tree.form);
  const bool published = op == Op::Published || op == Op::PublishedSet;
  if (scope.in_proof) return not_constant(tree);
  if (published ? !scope.has_world : scope.role == nowhere) {
    diagnostics_.error("M0143", tree.span,
                       published ? "PUBLISHED is not allowed in a role; use KNOWN for the "
                                   "statements that a node has received"
                                 : "KNOWN is allowed only in a role; use PUBLISHED here");
    return {.span = tree.span};
  }
  const std::size_t visible = scope.locals.size();
  Expr whole{.op = op, .type = boolean(), .span = tree.span};
  whole.patterns.push_back(pattern(tree.patterns.front(), scope));
  scope.locals.resize(visible);
  if (op == Op::KnownSet || op == Op::PublishedSet) {
    const Pattern& pattern = whole.patterns.front();
    if (pattern.merges() && !pattern.any_fields.empty()) report_any_field(tree.span, pattern);
    whole.type = set_of((*scope.frame)[pattern.record_slot].type);
  }
  return whole;
}

namespace {

/// The event, and those of the same name in later roles. Values select the roles by their types.
std::vector<Expr> same_events(const Program& program, const Expr& first, bool has_values) {
  const auto ports = first.is_output ? &Role::outputs : &Role::inputs;
  const Signature& wanted = (program.roles[first.role].*ports)[first.index];
  std::vector<Expr> events{first};
  for (std::uint32_t role = first.role + 1; role < program.roles.size(); ++role) {
    const std::vector<Signature>& declared = program.roles[role].*ports;
    const auto found = std::ranges::find(declared, wanted.name, &Signature::name);
    if (found == declared.end()) continue;
    if (has_values &&
        !std::ranges::equal(found->parameters, wanted.parameters, {}, &Slot::type, &Slot::type))
      continue;
    events.emplace_back(first).role = role;
    events.back().index = static_cast<std::uint32_t>(found - declared.begin());
  }
  return events;
}

Expr members_of_all(const Program& program, std::span<const Expr> events) {
  const Expr& members = program.roles[events.front().role].members;
  if (events.size() == 1) return members;
  return {.op = Op::Union,
          .type = members.type,
          .span = members.span,
          .operands = {members, members_of_all(program, events.subspan(1))}};
}

Expr any_event(std::span<const Expr> events, const std::vector<Expr>& operands) {
  Expr first = events.front();
  first.operands = operands;
  if (events.size() == 1) return first;
  return {.op = Op::Or,
          .type = first.type,
          .span = first.span,
          .operands = {first, any_event(events.subspan(1), operands)}};
}

}  // namespace

Expr Analyzer::event(const Tree& tree, Scope& scope) {
  const bool output = tree.form == Form::OutputEvent;
  if (!scope.has_world) {
    diagnostics_.error("M0144", tree.span,
                       "an INPUT or OUTPUT event is allowed only in a property");
    return {.span = tree.span};
  }
  for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
    const auto& table = output ? role_names_[role].outputs : role_names_[role].inputs;
    const auto found = table.find(tree.text);
    if (found == table.end()) continue;
    use(tree.name_span, found->second.symbol);
    const Signature& signature = output ? program_.roles[role].outputs[found->second.index]
                                        : program_.roles[role].inputs[found->second.index];
    Expr whole{.op = Op::Happened,
               .type = boolean(),
               .span = tree.span,
               .index = found->second.index,
               .role = role,
               .is_output = output};
    const std::vector<Expr> events = same_events(program_, whole, !tree.operands.empty());
    // A name that the cause of a LEADSTO uses first stands for whatever it was.
    const auto operand = [&](const Tree& part, const Type& type, std::string_view what) {
      const bool fresh = scope.binds != nullptr && part.form == Form::Name && !local(part, scope) &&
                         !global_name(part);
      if (fresh) {
        Binding bound{.slot = add_slot(scope, {part.text, part.span}, type)};
        if (type.kind == TypeKind::Principal && what == "who") {
          bound.value.push_back(members_of_all(program_, events));
        }
        scope.binds->binders.push_back(std::move(bound));
      }
      return typed(part, scope, type, what);
    };
    if (tree.binders.empty()) {
      diagnostics_
          .error("M0145", tree.span, "expected 'AT' and the node at which the event happens")
          .suggest("such as " + std::string{output ? "OUTPUT " : "INPUT "} + tree.text + " AT c");
      return {.span = tree.span};
    }
    whole.operands.push_back(operand(tree.binders.front().value.front(), principal(), "who"));
    if (!tree.operands.empty() && tree.operands.size() != signature.parameters.size()) {
      diagnostics_.error("M0129", tree.span,
                         "expected " + std::to_string(signature.parameters.size()) +
                             " values or none, found " + std::to_string(tree.operands.size()));
      return {.span = tree.span};
    }
    for (std::size_t i = 0; i < tree.operands.size(); ++i) {
      const Slot& parameter = signature.parameters[i];
      whole.operands.push_back(operand(tree.operands[i], parameter.type, parameter.name));
    }
    return any_event(events, whole.operands);
  }
  diagnostics_.error(
      "M0146", tree.name_span,
      "no role has an " + std::string{output ? "OUTPUT" : "INPUT"} + " '" + tree.text + "'");
  return {.span = tree.span};
}

}  // namespace parley::mommie

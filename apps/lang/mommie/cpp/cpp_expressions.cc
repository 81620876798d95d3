// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/cpp/cpp_expressions.h"

#include <algorithm>

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

constexpr std::size_t short_text = 70;

bool calls_external(const Expr& expression) {
  bool found = false;
  for_each_expression(expression, [&](const Expr& part) { found |= part.op == Op::External; });
  return found;
}

/// Whether C++ may evaluate the operands in any order, where a component would notice.
bool needs_order(const Expr& expression) {
  switch (expression.op) {
    case Op::And:
    case Op::Or:
    case Op::Implies:
    case Op::If:
    case Op::RecordOf:
    case Op::Set:
    case Op::Seq:
      return false;  // These have one.
    default:
      return std::count_if(expression.operands.begin(), expression.operands.end(), calls_external) >
             1;
  }
}

const char* operator_of(Op op) {
  switch (op) {
    case Op::Equal:
      return " == ";
    case Op::Differs:
      return " != ";
    case Op::Less:
      return " < ";
    case Op::AtMost:
      return " <= ";
    case Op::Union:
      return " | ";
    case Op::Intersect:
      return " & ";
    default:
      return " - ";
  }
}

std::string lines_text(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + ' ';
  return text;
}

}  // namespace

bool is_path(const Expr& expression) {
  switch (expression.op) {
    case Op::Constant:
    case Op::Local:
    case Op::Me:
    case Op::Variable:
      return true;
    case Op::Field:
      return is_path(expression.operands[0]);
    default:
      return false;
  }
}

bool CppExpressions::reads_updated(const Expr& expression) const {
  bool found = false;
  for_each_expression(expression, [&](const Expr& part) {
    found |= part.op == Op::Local && is_updated(part.index);
  });
  return found;
}

std::string CppExpressions::conjunction(const std::vector<Expr>& conjuncts) const {
  if (conjuncts.size() == 1) return print(conjuncts.front());
  std::string text;
  for (const Expr& conjunct : conjuncts) {
    text += (text.empty() ? "" : " && ") + operand(conjunct, Binds::And);
  }
  return text.empty() ? "true" : text;
}

std::string CppExpressions::list(const std::vector<Expr>& expressions) const {
  std::string text;
  for (const Expr& expression : expressions) text += (text.empty() ? "" : ", ") + print(expression);
  return text;
}

std::string CppExpressions::operand(const Expr& expression, Binds loosest) const {
  Printed whole = printed(expression);
  return whole.binds <= loosest ? std::move(whole.text) : '(' + whole.text + ')';
}

std::string CppExpressions::fitted(const Expr& expression, const Type& type) const {
  if (!may_not_fit(program_, expression, type)) return print(expression);
  return "fitted(" + print(expression) + ", " + types_.numbers(type) + ')';
}

std::string CppExpressions::called(const std::string& function, const Expr& call) const {
  std::string arguments = list(call.operands);
  const bool may_miss = call.op == Op::At || call.op == Op::Nth || call.op == Op::Least ||
                        call.op == Op::Greatest || call.op == Op::Choose;
  const std::string least = may_miss ? types_.least(call.type) : std::string{};
  if (!least.empty()) arguments += ", " + least;
  return function + '(' + arguments + ')';
}

std::string CppExpressions::name_of(const Expr& expression) const {
  const std::uint32_t index = expression.index;
  switch (expression.op) {
    case Op::Constant:
      return names_.constants[index];
    case Op::Local:
      return frame_.slots[index];
    case Op::Me:
      return "me";
    case Op::Variable:
      return names_.roles[expression.role].variables[index];
    case Op::External:
      return names_.roles[expression.role].functions[index];
    default:
      return expression.role == nowhere ? names_.definitions[index]
                                        : names_.roles[expression.role].definitions[index];
  }
}

CppExpressions::Printed CppExpressions::printed(const Expr& expression) const {
  if (needs_order(expression)) return {in_order(expression)};
  switch (expression.op) {
    case Op::Literal:
      return {types_.literal(expression.type, expression.value)};
    case Op::Constant:
    case Op::Local:
    case Op::Me:
    case Op::Variable:
      return {name_of(expression)};
    case Op::Definition:
    case Op::External:
      return {called(name_of(expression), expression)};
    case Op::Field: {
      const Expr& record = expression.operands[0];
      return {primary(record) + '.' + names_.fields[record.type.index][expression.index]};
    }
    case Op::Not:
      return {'!' + operand(expression.operands[0], Binds::Primary), Binds::Unary};
    case Op::And:
    case Op::Or:
    case Op::Implies:
    case Op::If:
      return logic(expression);
    case Op::Equal:
    case Op::Differs:
    case Op::Less:
    case Op::AtMost:
      return comparison(expression);
    case Op::Union:
    case Op::Intersect:
    case Op::Without:
      return {operand(expression.operands[0], Binds::Primary) + operator_of(expression.op) +
                  operand(expression.operands[1], Binds::Primary),
              Binds::Unary};
    case Op::Let:
      return {let(expression)};
    case Op::ForAll:
    case Op::Exists:
      return {quantified(expression, 0)};
    case Op::In:
      // Whether a map has a key is asked without a set of all.
      if (const Expr& set = expression.operands[1]; set.op == Op::Keys) {
        return {
            primary(set.operands[0]) + ".find(" + print(expression.operands[0]) + ") != nullptr",
            Binds::Comparison};
      }
      return {collection(expression)};
    case Op::Known:
    case Op::KnownSet:
      return {frame_.known(expression, *this)};
    default:
      return {collection(expression)};
  }
}

CppExpressions::Printed CppExpressions::logic(const Expr& expression) const {
  const auto part = [&](std::size_t i, Binds loosest) {
    return operand(expression.operands[i], loosest);
  };
  // A mixture of && and || has parentheses, as compilers ask for.
  const auto beside_or = [&](const Expr& one) {
    Printed whole = printed(one);
    return whole.binds == Binds::And || whole.binds > Binds::Or ? '(' + whole.text + ')'
                                                                : std::move(whole.text);
  };
  switch (expression.op) {
    case Op::And:
      return {part(0, Binds::And) + " && " + part(1, Binds::And), Binds::And};
    case Op::Or:
      return {beside_or(expression.operands[0]) + " || " + beside_or(expression.operands[1]),
              Binds::Or};
    case Op::Implies:
      return {'!' + part(0, Binds::Primary) + " || " + beside_or(expression.operands[1]),
              Binds::Or};
    default:
      return {part(0, Binds::Or) + " ? " + part(1, Binds::Or) + " : " + part(2, Binds::Choice),
              Binds::Choice};
  }
}

CppExpressions::Printed CppExpressions::comparison(const Expr& expression) const {
  const Expr& left = expression.operands[0];
  const Expr& right = expression.operands[1];
  const std::string left_text = operand(left, Binds::Primary);
  const std::string right_text = operand(right, Binds::Primary);
  // Compilers take the comparison of a value with itself for a mistake.
  if (left_text == right_text && is_path(left)) {
    return {expression.op == Op::Equal || expression.op == Op::AtMost ? "true" : "false"};
  }
  return {left_text + operator_of(expression.op) + right_text, Binds::Comparison};
}

/// Operands one after the other, each in a name of its own.
std::string CppExpressions::in_order(const Expr& expression) const {
  CppExpressions inside = *this;
  CppScope scope{&frame_.scope};
  Expr call = expression;
  std::string text = "[&] { ";
  for (Expr& operand : call.operands) {
    const auto slot = static_cast<std::uint32_t>(inside.frame_.slots.size());
    inside.frame_.slots.push_back(scope.claim("operand"));
    text += "const " + types_.name(operand.type) + ' ' + inside.slot(slot) + " = " +
            print(operand) + "; ";
    operand = {.op = Op::Local, .type = operand.type, .index = slot};
  }
  return text + "return " + inside.print(call) + "; }()";
}

CppExpressions CppExpressions::with(std::uint32_t slot, std::string name) const {
  CppExpressions result = *this;
  result.frame_.slots[slot] = std::move(name);
  return result;
}

std::string CppExpressions::declared(std::uint32_t slot, std::string_view user) const {
  const Type& type = (*frame_.frame)[slot].type;
  const std::string& name = frame_.slots[slot];
  return (uses_name(user, name) ? "" : "[[maybe_unused]] ") +
         (is_small(type) ? "const " + types_.name(type) : types_.parameter(type)) + ' ' + name;
}

std::string CppExpressions::let(const Expr& expression) const {
  return "[&] { " + lines_text(returned(expression)) + "}()";
}

std::vector<std::string> CppExpressions::returned(const Expr& expression) const {
  if (expression.op == Op::Let) {
    std::vector<std::string> lines = returned(expression.operands[0]);
    std::string user = lines_text(lines);
    for (auto binding = expression.binders.rbegin(); binding != expression.binders.rend();
         ++binding) {
      const Type& type = (*frame_.frame)[binding->slot].type;
      std::string line =
          std::string{uses_name(user, slot(binding->slot)) ? "" : "[[maybe_unused]] "} + "const " +
          types_.name(type) + ' ' + slot(binding->slot) + " = " + print(binding->value.front()) +
          ';';
      user += line;
      lines.insert(lines.begin(), std::move(line));
    }
    return lines;
  }
  std::string whole = "return " + print(expression) + ';';
  if (expression.op != Op::If || whole.size() < short_text) return {std::move(whole)};
  std::vector<std::string> lines{"if (" + print(expression.operands[0]) + ") {"};
  for (std::string& line : returned(expression.operands[1])) lines.push_back("  " + line);
  lines.push_back("}");
  for (std::string& line : returned(expression.operands[2])) lines.push_back(std::move(line));
  return lines;
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/term.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

bool is_among(const Terms& terms, const Term& term) {
  return std::ranges::find(terms, term) != terms.end();
}

Term make_term(TermNode node) {
  for (const Term& operand : node.operands) {
    node.size = std::min(node.size + operand->size, std::size_t{1} << 40);
    for (const Term& one : free_variables(operand)) {
      if (!is_among(node.bound, one) && !is_among(node.free, one)) node.free.push_back(one);
    }
  }
  return std::make_shared<const TermNode>(std::move(node));
}

Term builtin(std::string name, std::string sort, Terms operands) {
  return make_term({TermKind::Builtin, std::move(name), std::move(sort), std::move(operands)});
}

bool is_identical(const Term& left, const Term& right) {
  return left == right ||
         (left->kind == right->kind && left->kind != TermKind::Variable &&
          left->size == right->size && left->name == right->name && left->bound == right->bound &&
          std::ranges::equal(left->operands, right->operands, is_identical));
}

Terms flattened(const Term& term, std::string_view name) {
  return term->is(name) ? term->operands : Terms{term};
}

Term connective(const Terms& terms, bool is_conjunction) {
  const char* name = is_conjunction ? "and" : "or";
  Terms kept;
  for (const Term& term : terms) {
    for (const Term& part : flattened(term, name)) {
      if (part->kind != TermKind::Literal) {
        kept.push_back(part);
      } else if (is_true(part) != is_conjunction) {
        return part;
      }
    }
  }
  if (kept.empty()) return truth(is_conjunction);
  return kept.size() == 1 ? kept.front() : builtin(name, "Bool", std::move(kept));
}

}  // namespace

Term literal(std::string name, std::string sort) {
  return make_term({TermKind::Literal, std::move(name), std::move(sort)});
}

Term truth(bool value) {
  return literal(value ? "true" : "false", "Bool");
}

Term number(std::int64_t value) {
  return literal(std::to_string(value), "Int");
}

Term variable(std::string sort) {
  return make_term({TermKind::Variable, "", std::move(sort)});
}

Term symbol(std::string name, std::string sort, Terms arguments) {
  return make_term({TermKind::Symbol, std::move(name), std::move(sort), std::move(arguments)});
}

bool is_true(const Term& term) {
  return term->kind == TermKind::Literal && term->name == "true";
}

bool is_false(const Term& term) {
  return term->kind == TermKind::Literal && term->name == "false";
}

std::optional<std::int64_t> number_of(const Term& term) {
  if (term->kind != TermKind::Literal || term->sort != "Int") return std::nullopt;
  return std::stoll(term->name);
}

Term negation(const Term& term) {
  if (term->kind == TermKind::Literal) return truth(is_false(term));
  if (term->is("not")) return term->operands.front();
  if (!term->is("or")) return builtin("not", "Bool", {term});
  Terms parts;
  for (const Term& operand : term->operands) parts.push_back(negation(operand));
  return all(parts);
}

Term all(const Terms& terms) {
  return connective(terms, true);
}

Term any(const Terms& terms) {
  return connective(terms, false);
}

Term implies(const Term& premise, const Term& conclusion) {
  return any({negation(premise), conclusion});
}

Term equal(const Term& left, const Term& right) {
  if (is_identical(left, right)) return truth(true);
  if (left->kind == TermKind::Literal && right->kind == TermKind::Literal) return truth(false);
  if (is_true(left)) return right;
  if (is_false(left)) return negation(right);
  if (is_true(right)) return left;
  return is_false(right) ? negation(left) : builtin("=", "Bool", {left, right});
}

Term at_most(const Term& left, const Term& right) {
  if (number_of(left) && number_of(right)) return truth(number_of(left) <= number_of(right));
  return is_identical(left, right) ? truth(true) : builtin("<=", "Bool", {left, right});
}

Term less(const Term& first, const Term& second) {
  return negation(at_most(second, first));
}

Term either(const Term& condition, const Term& then, const Term& otherwise) {
  if (is_true(condition) || is_identical(then, otherwise)) return then;
  if (is_false(condition)) return otherwise;
  if (then->sort != "Bool") return builtin("ite", then->sort, {condition, then, otherwise});
  if (is_true(then)) return any({condition, otherwise});
  return any({all({condition, then}), all({negation(condition), otherwise})});
}

Term arithmetic(const std::string& name, const Term& left, const Term& right) {
  const std::optional<std::int64_t> first = number_of(left);
  const std::optional<std::int64_t> second = number_of(right);
  std::int64_t result = 0;
  if (first && second &&
      ((name == "+" && !__builtin_add_overflow(*first, *second, &result)) ||
       (name == "*" && !__builtin_mul_overflow(*first, *second, &result)) ||
       (name == "-" && !__builtin_sub_overflow(*first, *second, &result)))) {
    return number(result);
  }
  if ((name == "+" && second == 0) || (name == "div" && second == 1)) return left;
  return builtin(name, "Int", {left, right});
}

Term count_true(const Terms& conditions) {
  Term sum = number(0);
  for (const Term& one : conditions) sum = arithmetic("+", either(one, number(1), number(0)), sum);
  return sum;
}

Substitution solve_one(const Terms& variables, const Term& body) {
  for (const Term& part : flattened(body, "and")) {
    if (is_among(variables, part)) return {{part, truth(true)}};
    if (part->is("not") && is_among(variables, part->operands[0])) {
      return {{part->operands[0], truth(false)}};
    }
    for (std::size_t side = 0; part->is("=") && side < 2; ++side) {
      const Term& unknown = part->operands[side];
      const Term& value = part->operands[1 - side];
      if (is_among(variables, unknown) && !has_variable(value, unknown)) return {{unknown, value}};
    }
  }
  return {};
}

Term exists(const Terms& variables, const Term& body) {
  Terms used = variables;
  std::erase_if(used, [&](const Term& one) { return !has_variable(body, one); });
  if (used.empty()) return body;
  if (body->is("or")) {
    Terms cases;
    for (const Term& operand : body->operands) cases.push_back(exists(used, operand));
    return any(cases);
  }
  if (const Substitution value = solve_one(used, body); !value.empty()) {
    return exists(used, substitute(body, value));
  }
  Terms inside;
  Terms outside;
  for (const Term& part : flattened(body, "and")) {
    const auto is_used = [&](const Term& one) { return has_variable(part, one); };
    (std::ranges::any_of(used, is_used) ? inside : outside).push_back(part);
  }
  outside.push_back(make_term({TermKind::Exists, "", "Bool", {all(inside)}, std::move(used)}));
  return all(outside);
}

Term for_all(const Terms& variables, const Term& body) {
  return variables.empty() ? body : negation(exists(variables, negation(body)));
}

Terms conjuncts_of(const Term& term) {
  return flattened(term, "and");
}

Term with_pattern(Terms variables, const Term& body) {
  Terms uncovered = variables;
  Terms atoms;
  Terms parts;
  for (const Term& part : conjuncts_of(body)) {
    const auto is_bound = [&](const Term& one) { return is_among(variables, one); };
    if (part->kind != TermKind::Symbol || std::ranges::none_of(part->operands, is_bound)) {
      parts.push_back(part);
      continue;
    }
    Terms arguments = part->operands;
    for (Term& argument : arguments) {
      std::erase(uncovered, argument);
      if (argument->operands.empty()) continue;
      // Matching knows no arithmetic, so the pattern takes any value and the body compares it.
      parts.push_back(equal(variables.emplace_back(variable(argument->sort)), argument));
      argument = variables.back();
    }
    parts.push_back(atoms.emplace_back(with_operands(part, arguments)));
  }
  Term annotated = all(parts);
  if (uncovered.empty()) {
    annotated = builtin("!", "Bool",
                        {annotated, builtin(":pattern", "Bool", {}), builtin("", "Bool", atoms)});
  }
  return make_term({TermKind::Exists, "", "Bool", {annotated}, std::move(variables)});
}

Terms free_variables(const Term& term) {
  return term->kind == TermKind::Variable ? Terms{term} : term->free;
}

bool has_variable(const Term& term, const Term& wanted) {
  return term == wanted || is_among(term->free, wanted);
}

Term with_operands(const Term& term, Terms operands) {
  if (term->kind == TermKind::Symbol) return symbol(term->name, term->sort, std::move(operands));
  if (term->is("not")) return negation(operands[0]);
  if (term->is("and") || term->is("or")) return connective(operands, term->is("and"));
  if (term->is("=")) return equal(operands[0], operands[1]);
  if (term->is("<=")) return at_most(operands[0], operands[1]);
  if (term->is("ite")) return either(operands[0], operands[1], operands[2]);
  return arithmetic(term->name, operands[0], operands[1]);
}

Terms rename(const Terms& variables, Substitution& renaming) {
  Terms renamed;
  for (const Term& one : variables) renamed.push_back(renaming[one] = variable(one->sort));
  return renamed;
}

Term substitute(const Term& term, const Substitution& values) {
  if (const auto found = values.find(term); found != values.end()) return found->second;
  const auto is_replaced = [&](const Term& one) { return values.contains(one); };
  if (std::ranges::none_of(term->free, is_replaced)) return term;
  if (term->kind == TermKind::Exists) {
    Substitution inner = values;
    const Terms bound = rename(term->bound, inner);
    return exists(bound, substitute(term->operands[0], inner));
  }
  Terms operands;
  for (const Term& operand : term->operands) operands.push_back(substitute(operand, values));
  return with_operands(term, std::move(operands));
}

void for_each_subterm(const Term& term, const std::function<void(const Term&)>& visit) {
  visit(term);
  for (const Term& operand : term->operands) for_each_subterm(operand, visit);
}

void add_symbols(const Term& term, std::set<std::string>& names) {
  for_each_subterm(term, [&](const Term& part) {
    if (part->kind == TermKind::Symbol) names.insert(part->name);
  });
}

std::string TermPrinter::print(const Term& term) {
  std::string out;
  append(term, out);
  return out;
}

void TermPrinter::append(const Term& term, std::string& out) {
  if (term->kind == TermKind::Variable) {
    const auto entry = numbers_.try_emplace(term, numbers_.size()).first;
    out.append(term->sort).append("$").append(std::to_string(entry->second));
    return;
  }
  if (term->operands.empty()) {
    out += term->name.starts_with('-') ? "(- " + term->name.substr(1) + ')' : term->name;
    return;
  }
  out.append("(").append(term->name);
  if (term->kind == TermKind::Exists) {
    out += "exists (";
    for (const Term& one : term->bound) {
      out.append("(").append(print(one)).append(" ").append(one->sort).append(")");
    }
    out += ')';
  }
  for (const Term& operand : term->operands) append(operand, out += ' ');
  out += ')';
}

}  // namespace parley::mommie::prover

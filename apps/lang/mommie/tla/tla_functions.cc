// SPDX-License-Identifier: Apache-2.0
//
// Calls of EXTERNAL functions whose results the model chooses: all that do not return Bytes. Each
// result becomes an existential quantifier in front of the statement that contains the call.
#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

/// The results that a TEST allows. A type that it cannot enumerate has only its least value.
Term TlaWriter::results(const Test& test, const Type& type, std::uint32_t enclosing) {
  if (listed_domain(test, type) != nullptr) return values(type);
  switch (type.kind) {
    case TypeKind::Record: {
      NamedTerms fields;
      for (const Slot& slot : program_.records[type.index].fields) {
        fields.emplace_back(tla_field(slot.name), results(test, slot.type, type.index));
      }
      return record_set(fields);
    }
    case TypeKind::Set:
      return prefixed("SUBSET ", results(test, type.arguments.front(), enclosing));
    case TypeKind::Digest:
      if (closes_cycle(program_, type, enclosing)) return set({least(type)});
      [[fallthrough]];
    case TypeKind::Option:
      return call(uses("Options"), {results(test, type.arguments.front(), enclosing)});
    default:
      if (type.kind == TypeKind::Int && !is_enumerable_range(type)) return set({least(type)});
      if (std::optional<Term> usual = usual_values(type)) return *std::move(usual);
      return set({least(type)});
  }
}

/// `around` are the quantifiers and LETs that enclose the expression. A call inside a quantifier
/// has one result for each value of the bound names.
void TlaWriter::choose_results(const Expr& whole, std::vector<Head> around, Place& place) {
  if (!chooses_result(whole)) return;
  for (const Binding& binding : whole.binders) {
    choose_results(binding.value.front(), around, place);
    around.push_back({place.slots[binding.slot].layout.text(0),
                      expression(binding.value.front(), place), whole.op != Op::Let});
  }
  for (const Expr& operand : whole.operands) choose_results(operand, around, place);
  for (const Pattern& pattern : whole.patterns) choose_results(pattern, around, place);
  if (!is_chosen_call(whole)) return;
  const std::string name = bind("result", place);
  Term possible = names_.roles[whole.role].functions[whole.index];
  Terms bound;
  for (const Head& head : around) {
    if (head.exists) bound.emplace_back(head.name);
  }
  if (!bound.empty()) {
    const Term calls = added_under(around, {.members = {tuple(bound)}});
    possible = "[" + calls.layout + " -> " + possible.layout + "]";
    if (!place.branch.empty())
      possible = if_else(conjunction(place.branch), possible, set({"<<>>"}));
  }
  place.heads->push_back({name, possible, true});
  place.results[whole.span.begin] = bound.empty() ? Term{name} : applied(name, tuple(bound));
}

void TlaWriter::choose_results(const Pattern& pattern, const std::vector<Head>& around,
                               Place& place) {
  choose_results(pattern.issuers, around, place);
  if (pattern.merges()) choose_results(pattern.count, around, place);
  for (const Expr& constraint : pattern.constraints) choose_results(constraint, around, place);
}

void TlaWriter::choose_results(const Statement& statement, Place& place) {
  for (const Expr& key : statement.key) choose_results(key, {}, place);
  for (const Expr& value : statement.values) choose_results(value, {}, place);
  if (statement.verifiers) choose_results(*statement.verifiers, {}, place);
  if (statement.auditors) choose_results(*statement.auditors, {}, place);
  for (const Pattern& pattern : statement.patterns) choose_results(pattern, {}, place);
}

bool is_chosen_call(const Expr& expression) {
  return expression.op == Op::External && expression.type.kind != TypeKind::Bytes;
}

bool chooses_result(const Expr& expression) {
  bool found = false;
  for_each_expression(expression, [&](const Expr& part) { found |= is_chosen_call(part); });
  return found;
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// [issuers, verifier, auditor] Type name {{ constraints }} over sets of statements.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// Whether the condition may differ among the statements that a quorum merges.
bool is_of_one(const Expr& condition, const Pattern& pattern) {
  bool found = false;
  for_each_expression(condition, [&](const Expr& part) {
    found |= part.op == Op::Field && part.operands[0].op == Op::Local &&
             part.operands[0].index == pattern.record_slot &&
             std::binary_search(pattern.any_fields.begin(), pattern.any_fields.end(), part.index);
  });
  return found;
}

bool mentions(const std::vector<Expr>& list, std::uint32_t slot) {
  bool found = false;
  for (const Expr& one : list) {
    for_each_expression(
        one, [&](const Expr& part) { found |= part.op == Op::Local && part.index == slot; });
  }
  return found;
}

/// Who issued it is no news if it is always the same.
bool is_fixed(const Expr& issuer) {
  return issuer.op == Op::Constant || issuer.op == Op::Me || issuer.op == Op::Local;
}

}  // namespace

/// Those that the pattern looks at.
Term TlaWriter::statements(const Pattern& pattern, Place& place) {
  const std::string type = tla_field(program_.records[pattern.record].name);
  if (place.role != nowhere) {
    if (needs_.shape.watched[pattern.record] && !place.ignores_known)
      return field(applied("known", place.self), type);
    const bool is_carried = needs_.shape.is_carried(pattern.record);
    // Whoever their verifiers are, another statement may carry those that end a publication.
    if (is_carried && place.ignores_known) return field("pool", type);
    const std::string from =
        is_carried && place.arriving == "pool" ? all_arriving("self") : place.arriving;
    return call(uses("For"), {place.self, field(from, type)});
  }
  const Term all = field("pool", type);
  if (!pattern.verifiers) return all;
  if (pattern.verifiers->op == Op::Set && pattern.verifiers->operands.size() == 1) {
    return call(uses("For"), {expression(pattern.verifiers->operands[0], place), all});
  }
  const std::string one = bind("said", place);
  return filtered(
      one, all,
      infix(expression(*pattern.verifiers, place), "\\subseteq", field(one, "verifiers")));
}

PatternTerms TlaWriter::pattern(const Pattern& pattern, Place& place, bool in_action) {
  Term said = statements(pattern, place);
  Terms evaluated;
  if (is_partial(pattern.issuers)) evaluated.push_back(expression(pattern.issuers, place));
  if (place.role == nowhere && pattern.verifiers && is_partial(*pattern.verifiers)) {
    evaluated.push_back(expression(*pattern.verifiers, place));
  }
  said = after_evaluating(evaluated, said);
  const Term name = place.slots[pattern.record_slot];
  const std::string text = name.layout.text(0);
  if (pattern.merges() && !pattern.any_fields.empty())
    return agreeing(pattern, said, place, in_action);

  PatternTerms result;
  Term issuers = expression(pattern.issuers, place);
  switch (pattern.form) {
    case IssuerForm::Principal:
      result.heads = {{text, call(uses("From"), {issuers, said}), true}};
      if (!is_fixed(pattern.issuers)) result.identity.push_back(issuers);
      place.slots[pattern.issuers_slot] = issuers;
      break;
    case IssuerForm::AnyOf: {
      const Term issuer = place.slots[pattern.issuers_slot];
      result.heads = {{issuer.layout.text(0), issuers, true},
                      {text, call(uses("From"), {issuer, said}), true}};
      result.identity.push_back(issuer);
      break;
    }
    case IssuerForm::Quorum:
    case IssuerForm::Weight:
      result.heads = {{text, call(uses("FromAny"), {issuers, said}), true}};
      break;
  }
  result.identity.push_back(name);
  for (const Expr& constraint : pattern.constraints) {
    result.conditions.push_back(in_action ? guard(constraint, place)
                                          : expression(constraint, place));
  }
  if (pattern.merges())
    quorum(pattern, call(uses("Vouching"), {name, issuers, said}), result, place);
  return result;
}

/// Effect: there must be enough of those who vouch, and the rest of the program can name them.
void TlaWriter::quorum(const Pattern& pattern, const Term& vouching, PatternTerms& result,
                       Place& place) {
  Term who = vouching;
  if (pattern.names_issuers) {
    who = place.slots[pattern.issuers_slot];
    result.heads.push_back({who.layout.text(0), vouching});
  }
  const Term count = expression(pattern.count, place);
  result.conditions.push_back(
      pattern.form == IssuerForm::Quorum
          ? infix(call("Cardinality", {who}), ">=", count)
          : infix(call(uses("Sum"), {who, names_.constants[pattern.weights]}), ">", count));
}

/// A quorum whose members agree on some fields: it is known by these.
PatternTerms TlaWriter::agreeing(const Pattern& pattern, const Term& said, Place& place,
                                 bool in_action) {
  const Record& of = program_.records[pattern.record];
  const Term name = place.slots[pattern.record_slot];
  const Term issuers = expression(pattern.issuers, place);
  const std::string one = bind("one", place);
  const std::string issuer = bind("member", place);
  NamedTerms agreed;
  for (std::uint32_t i = 0; i < of.fields.size(); ++i) {
    if (std::binary_search(pattern.any_fields.begin(), pattern.any_fields.end(), i)) continue;
    const std::string field_name = tla_field(of.fields[i].name);
    agreed.emplace_back(field_name, field(one, field_name));
  }
  PatternTerms result;
  const Term projection = record(agreed);
  result.heads = {{name.layout.text(0),
                   image(projection, {{one, call(uses("FromAny"), {issuers, said})}}), true}};
  result.identity = {name};
  Terms own{infix(projection, "=", name)};
  for (const Expr& constraint : pattern.constraints) {
    const bool of_one = is_of_one(constraint, pattern) || may_be_undefined(program_, pattern);
    place.slots[pattern.record_slot] = of_one ? Term{one} : name;
    (of_one ? own : result.conditions)
        .push_back(in_action && !of_one ? guard(constraint, place) : expression(constraint, place));
  }
  place.slots[pattern.record_slot] = name;
  const Term vouches =
      any_match(pattern, {{one, call(uses("From"), {issuer, said}), true}}, conjunction(own));
  quorum(pattern, filtered(issuer, issuers, vouches), result, place);
  return result;
}

/// MOMMIE evaluates the constraints for every statement, even after one has matched.
Term TlaWriter::any_match(const Pattern& pattern, const std::vector<Head>& heads,
                          const Term& condition) const {
  if (!may_be_undefined(program_, pattern)) return under(heads, condition);
  return infix("TRUE", "\\in", added_under(heads, {.members = {condition}}));
}

Term TlaWriter::exists(const Pattern& pattern, Place& place) {
  const PatternTerms terms = this->pattern(pattern, place);
  return any_match(pattern, terms.heads, conjunction(terms.conditions));
}

/// The records of all matches.
Term TlaWriter::records(const Pattern& pattern, Place& place) {
  const Term name = place.slots[pattern.record_slot];
  PatternTerms terms = this->pattern(pattern, place);
  const Term condition = conjunction(terms.conditions);
  const bool partial = may_be_undefined(program_, pattern);
  if (pattern.form == IssuerForm::AnyOf && partial) {
    const Term of_issuer = eagerly(filtered(name, terms.heads.back().value, condition), true);
    return added_under({terms.heads.front()}, {.sets = {of_issuer}});
  }
  if (pattern.form == IssuerForm::AnyOf) {
    const Term said = statements(pattern, place);
    const Term issuers = terms.heads.front().value;
    const Term from = call(uses("FromAny"), {issuers, said});
    if (!mentions(pattern.constraints, pattern.issuers_slot)) {
      return terms.conditions.empty() ? from : filtered(name, from, condition);
    }
    const Term mine = infix(name, "\\in", terms.heads.back().value);
    return filtered(name, from, under({terms.heads.front()}, conjunction({mine, condition})));
  }
  const Term from = terms.heads.front().value;
  terms.heads.erase(terms.heads.begin());
  if (terms.conditions.empty()) return from;
  return eagerly(filtered(name, from, under(terms.heads, condition)), partial);
}

}  // namespace parley::mommie

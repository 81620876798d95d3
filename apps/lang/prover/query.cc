// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/query.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

bool is_connective(const Term& term) {
  return term->is("not") || term->is("and") || term->is("or");
}

/// Rebuilds a connective. `change` gets each operand with its polarity.
Term map_operands(const Term& term, bool is_positive,
                  const std::function<Term(const Term&, bool)>& change) {
  if (!is_connective(term)) return term;
  Terms operands;
  for (const Term& one : term->operands)
    operands.push_back(change(one, is_positive != term->is("not")));
  return with_operands(term, std::move(operands));
}

/// Replaces the outermost existential quantifiers with free variables.
Term with_witnesses(const Term& term, bool is_positive) {
  if (term->kind != TermKind::Exists || !is_positive)
    return map_operands(term, is_positive, with_witnesses);
  Substitution witnesses;
  rename(term->bound, witnesses);
  return with_witnesses(substitute(term->operands[0], witnesses), true);
}

/// Gives each conclusion of a universal formula its own quantifier, and so its own limits.
Term split_conclusions(const Term& term, bool is_positive) {
  if (term->kind != TermKind::Exists) return map_operands(term, is_positive, split_conclusions);
  Terms parts = conjuncts_of(split_conclusions(term->operands[0], is_positive));
  if (is_positive) return exists(term->bound, all(parts));
  Terms cases;
  for (const Term& conclusion : conjuncts_of(negation(parts.back()))) {
    parts.back() = negation(conclusion);
    cases.push_back(exists(term->bound, all(parts)));
  }
  return any(cases);
}

/// Merges nested quantifiers of one kind, so that a solver can instantiate them together.
Term merged_quantifiers(const Term& term, bool is_positive) {
  if (term->kind != TermKind::Exists) return map_operands(term, is_positive, merged_quantifiers);
  Terms bound = term->bound;
  const Term body = merged_quantifiers(term->operands[0], is_positive);
  Terms parts = conjuncts_of(body);
  for (Term& part : parts) {
    if (part->kind != TermKind::Exists) continue;
    Substitution renaming;
    for (const Term& one : rename(part->bound, renaming)) bound.push_back(one);
    part = substitute(part->operands[0], renaming);
  }
  return exists(bound, all(parts));
}

Term with_patterns(const Term& term, bool is_positive) {
  if (term->kind != TermKind::Exists) return map_operands(term, is_positive, with_patterns);
  const Term body = with_patterns(term->operands[0], is_positive);
  return with_pattern(term->bound, body);
}

bool is_quorum(const Term& term) {
  return term->sort.starts_with("Quorum");
}

/// Principals are witnesses for quorums, so only the reverse makes a cycle for a principal.
bool has_witness_for(const Term& term, bool is_positive, const Term& wanted) {
  if (!has_variable(term, wanted)) return false;
  if (term->kind == TermKind::Exists && is_positive &&
      (wanted->sort != "Principal" || std::ranges::any_of(term->bound, is_quorum))) {
    return true;
  }
  return std::ranges::any_of(term->operands, [&](const Term& one) {
    return has_witness_for(one, is_positive != term->is("not"), wanted);
  });
}

bool is_limited(const Term& term) {
  return term->sort != "Bool" && !term->sort.starts_with("Enum.");
}

/// This predicate could be true for all values, so guarding a quantifier with it proves nothing
/// new.
Term is_candidate(const Term& term) {
  return symbol("candidate." + term->sort, "Bool", {term});
}

bool is_about_every_quorum(const Term& term, bool is_positive) {
  return (!is_positive && std::ranges::any_of(term->bound, is_quorum)) ||
         std::ranges::any_of(term->operands, [&](const Term& one) {
           return is_about_every_quorum(one, is_positive != term->is("not"));
         });
}

Term limited(const Term& term, bool is_positive, Instances instances) {
  const auto limit = [&](const Term& one, bool sign) { return limited(one, sign, instances); };
  if (is_connective(term)) return map_operands(term, is_positive, limit);
  if (term->kind != TermKind::Exists) {
    // The condition of an IF has both polarities, so it gets no limits. Its quorums must still be
    // candidates, or no other formula would apply to them.
    Terms operands;
    for (const Term& one : term->operands) operands.push_back(limited(one, true, Instances::All));
    return operands == term->operands ? term : with_operands(term, std::move(operands));
  }
  const Term& body = term->operands[0];
  Terms parts{limit(body, is_positive)};
  for (const Term& bound : term->bound) {
    const bool applies = instances == Instances::Few ||
                         (instances == Instances::More &&
                          (bound->sort != "Bytes" || is_about_every_quorum(term, false)));
    // Every quorum is a candidate, also one that a lemma provides. The solver matches on that fact.
    if (is_quorum(bound) ||
        (applies && !is_positive && is_limited(bound) && has_witness_for(body, false, bound))) {
      parts.push_back(is_candidate(bound));
    }
  }
  return exists(term->bound, all(parts));
}

/// Declares the sorts, symbols and free variables of terms.
class Declarations {
 public:
  explicit Declarations(const Universe& universe) : enumerated_(universe.declarations()) {}

  std::string print(const Term& term) {
    for_each_subterm(term, [&](const Term& part) {
      declare_sort(part->sort);
      if (part->kind == TermKind::Symbol) declare(part->name, part);
      if (part->kind == TermKind::Literal && !enumerated_.contains(part->sort) &&
          declare(part->name, part)) {
        texts_.push_back(part->name);
      }
    });
    for (const Term& one : free_variables(term)) declare(printer_.print(one), one);
    return printer_.print(term);
  }

  std::string text() const {
    std::string result = sorts_ + functions_;
    if (texts_.size() < 2) return result;
    result += "(assert (distinct";
    for (const std::string& name : texts_) result += ' ' + name;
    return result + "))\n";
  }

 private:
  void declare_sort(const std::string& sort) {
    if (!declared_.insert(sort).second) return;
    const auto found = enumerated_.find(sort);
    sorts_ += found == enumerated_.end() ? "(declare-sort " + sort + " 0)\n" : found->second;
  }

  bool declare(const std::string& name, const Term& term) {
    if (!declared_.insert(name).second) return false;
    functions_ += "(declare-fun " + name + " (";
    for (const Term& operand : term->operands) functions_ += ' ' + operand->sort;
    functions_ += ") " + term->sort + ")\n";
    return true;
  }

  std::map<std::string, std::string> enumerated_;
  TermPrinter printer_;
  std::set<std::string> declared_;
  std::vector<std::string> texts_;  ///< The literals of Bytes.
  std::string sorts_;
  std::string functions_;
};

}  // namespace

void Query::add(const Term& formula) {
  if (is_true(formula) || std::ranges::find(formulas_, formula) != formulas_.end()) return;
  formulas_.push_back(formula);
  add_symbols(formula, symbols_);
}

void Query::add_subject(const Term& formula) {
  const Term subject = with_witnesses(formula, true);
  add(subject);
  const auto note = [&](const Term& term) {
    const auto is_free = [&](const Term& one) { return has_variable(subject, one); };
    const auto is_same = [&](const Term& one) { return is_true(equal(one, term)); };
    if (is_limited(term) && std::ranges::all_of(free_variables(term), is_free) &&
        std::ranges::none_of(candidates_, is_same)) {
      candidates_.push_back(term);
    }
  };
  for_each_subterm(subject, [&](const Term& part) {
    if (part->kind == TermKind::Variable || part->sort == "Bytes") note(part);
    if (part->kind != TermKind::Symbol || is_constant(part)) return;
    note(part);
    for (const Term& argument : part->operands) note(argument);
  });
}

void Query::add_relevant(const std::vector<Axiom>& axioms) {
  std::size_t known = 0;
  do {
    known = symbols_.size();
    for (const Axiom& axiom : axioms) {
      if (std::ranges::includes(symbols_, axiom.subjects)) add(axiom.formula);
    }
  } while (known != symbols_.size());
}

void Query::add_case(const Term& formula) {
  cases_.push_back(formula);
  add_symbols(formula, symbols_);
}

void Query::add_observed(const Term& term) {
  // A solver cannot evaluate a term with quantifiers, but it can evaluate a name for it.
  add(equal(observed_.emplace_back(variable(term->sort)), term));
}

void Query::limit_instances(Instances instances) {
  for (Term& formula : formulas_)
    formula = limited(split_conclusions(formula, true), true, instances);
  for (const Term& term : candidates_) add(is_candidate(term));
}

std::string Query::script() const {
  Declarations declarations{universe_};
  const auto assertion = [&](const Term& formula) {
    return "(assert " +
           declarations.print(universe_.is_small()
                                  ? formula
                                  : with_patterns(merged_quantifiers(formula, true), true)) +
           ")\n";
  };
  std::string body;
  for (const Term& formula : formulas_) body += assertion(formula);
  for (const Term& formula : cases_)
    body += "(push 1)\n" + assertion(formula) + "(check-sat)\n(pop 1)\n";
  if (cases_.empty()) body += "(check-sat)\n";
  for (const Term& name : observed_) body += "(get-value (" + declarations.print(name) + "))\n";
  return declarations.text() + body;
}

}  // namespace parley::mommie::prover

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/transition_system.h"

#include <algorithm>

namespace parley::mommie::prover {
namespace {

/// Makes the formula an axiom of the queries that read any part of the value.
void add_about(const Symbolic& value, const Term& formula, std::vector<Axiom>& axioms) {
  std::set<std::string> names;
  for_each_term(value, [&](const Term& term) { add_symbols(term, names); });
  for (const std::string& name : names) axioms.push_back({formula, {name}});
}

void add_obligations(const Obligations& more, Obligations& obligations) {
  for (const auto& [place, claims] : more) obligations[place].push_back(all(claims));
}

}  // namespace

Term translate_assumptions(Translator& translator) {
  const Program& program = translator.encoding.program;
  Terms assumed{translator.conjunction(program.assumptions),
                translator.conjunction(program.fault_assumptions)};
  for (std::size_t i = 0; i < program.constants.size(); ++i) {
    assumed.push_back(translator.has_type(program.constants[i].type,
                                          translator.encoding.constants[i], Typing::Complete));
  }
  return all(assumed);
}

TransitionSystem::TransitionSystem(const Program& program,
                                   const std::vector<std::uint32_t>& properties, UniverseSize size)
    : encoding(program, size),
      steps(translate_steps(encoding)),
      routine_lemmas(guess_routine_lemmas(encoding, steps[initial_step].after)) {
  Translator translator{encoding, encoding.before};
  assumptions = translate_assumptions(translator);
  for (std::size_t i = 0; i < program.constants.size(); ++i) {
    const Symbolic& value = encoding.constants[i];
    add_about(value, translator.has_type(program.constants[i].type, value, Typing::Limits),
              types[Typing::Limits]);
  }
  for (const auto& cell : encoding.cells) {
    const CellId& id = cell.first;
    const Symbolic owners =
        id.kind == CellKind::Variable ? encoding.members[id.role] : encoding.universe.principals();
    for (const Typing typing : {Typing::Fields, Typing::Complete, Typing::Limits}) {
      const Term fact = every_member(owners, [&](const Symbolic& who) {
        return translator.has_type(cell.second.type, encoding.read(encoding.before, id, who.term),
                                   typing);
      });
      add_about(encoding.before[id], fact, types[typing]);
    }
  }
  for (const std::uint32_t number : properties) {
    translator.obligations.clear();
    const Property& property = program.properties[number];
    premises_[number] =
        property.kind == PropertyKind::Step ? truth(true) : translator.formula(property.parts[0]);
    if (!encoding.is_model || !property.is_lemma)
      add_obligations(translator.obligations, steps[idle_step].obligations);
  }
}

Translator TransitionSystem::translator_after(std::size_t step, std::uint32_t property) {
  const bool is_of_steps = encoding.program.properties[property].kind == PropertyKind::Step;
  Translator translator{encoding, is_of_steps ? encoding.before : steps[step].after};
  translator.next = &steps[step].after;
  translator.path.push_back(steps[step].guard);
  return translator;
}

Term TransitionSystem::conclusion(const Goal& goal, const Expr& part) {
  return translator_after(goal.step, goal.property).formula(part);
}

Term TransitionSystem::conclusion(std::size_t step, std::uint32_t property) {
  Term& result = conclusions_[{step, property}];
  if (result) return result;
  const Property& declared = encoding.program.properties[property];
  const bool is_of_steps = declared.kind == PropertyKind::Step;
  if (is_of_steps && step == initial_step) return result = truth(true);
  Translator translator = translator_after(step, property);
  result = translator.formula(declared.parts[0]);
  if (is_of_steps) add_obligations(translator.obligations, steps[step].obligations);
  return result;
}

Term TransitionSystem::violation(const Goal& goal) {
  if (goal.property != nowhere) return violation(goal, conclusion(goal.step, goal.property));
  return violation(goal, all(steps[goal.step].obligations[goal.obligation]));
}

Term TransitionSystem::violation(const Goal& goal, const Term& part) const {
  const Step& step = steps[goal.step];
  // An obligation has the part of the guard that precedes its expression.
  return all({step.facts, goal.property == nowhere ? truth(true) : step.guard, negation(part)});
}

std::vector<Goal> TransitionSystem::goals() {
  std::vector<Goal> result;
  for (const auto& [property, before] : premises_) {
    if (!encoding.refusals.empty()) return {};
    std::set<std::string> assumed;
    for (const Term& part : conjuncts_of(before)) assumed.insert(shape_of(part));
    for (std::size_t step = 0; step < steps.size(); ++step) {
      Terms parts = conjuncts_of(conclusion(step, property));
      if (!encoding.refusals.empty()) return {};
      std::erase_if(parts, [&](const Term& part) {
        return is_true(part) || (step != initial_step && assumed.contains(shape_of(part)));
      });
      // In a generated model, the parts are many and easy, so one query is faster.
      if (encoding.is_model && !parts.empty()) parts = {all(parts)};
      if (!parts.empty()) result.push_back({step, property, {}, parts});
    }
  }
  for (std::size_t step = 0; step < steps.size(); ++step) {
    for (const auto& [place, claims] : steps[step].obligations)
      result.push_back({step, nowhere, place, {all(claims)}});
  }
  // A goal about generated code fails only along with one that explains the failure better.
  std::ranges::stable_partition(result, [&](const Goal& goal) {
    return (goal.property == nowhere ? goal.obligation.first
                                     : encoding.program.properties[goal.property].span)
        .somewhere();
  });
  return result;
}

Term TransitionSystem::routine_premise(std::size_t lemma) const {
  return every_member(encoding.universe.principals(), [&](const Symbolic& who) {
    return routine_lemmas[lemma].holds_at(encoding.before, who.term);
  });
}

}  // namespace parley::mommie::prover

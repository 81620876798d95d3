// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/search/small_steps.h"

#include <algorithm>
#include <charconv>

#include "apps/lang/prover/sequences.h"

namespace parley::mommie::prover {
namespace {

void add_statements(const Value& records, PrincipalId issuer, std::vector<Said>& statements) {
  for (const Value& record : records.list()) {
    auto place = std::ranges::lower_bound(statements, record, std::less{}, &Said::record);
    if (place == statements.end() || place->record != record)
      place = statements.insert(place, {record, {}});
    place->issuers.insert(issuer);
  }
}

}  // namespace

SmallSteps::SmallSteps(const Program& program, const ProofReport& failed, UniverseSize size,
                       bool assumes_no_overflow, Solver& solver)
    : program_(program),
      system_(program, failed.properties, size),
      solver_(solver),
      violations_(system_.steps.size()) {
  for (const auto& [property, premise] : system_.premises()) premises_.push_back(premise);
  for (const std::size_t lemma : failed.routine_positions)
    premises_.push_back(system_.routine_premise(lemma));
  for (const Goal& goal : system_.goals()) {
    if (is_about_overflow(goal) && assumes_no_overflow) continue;
    if (is_about_overflow(goal)) may_overflow_.insert(goal.step);
    violations_[goal.step].push_back(system_.violation(goal));
  }
}

SmallSteps::Reader SmallSteps::number_reader(const Term& term, StateReader& reader) const {
  const auto [entry, is_new] = reader.positions.try_emplace(shape_of(term), reader.observed.size());
  if (is_new) reader.observed.push_back(term);
  return [position = entry->second](const Answers& answers) { return Value{answers[position]}; };
}

/// The members in the order of their families. With `is_pair`, they have the two types.
SmallSteps::Reader SmallSteps::members_reader(const Symbolic& set, const std::vector<Type>& types,
                                              bool is_pair, StateReader& reader) const {
  std::vector<std::vector<Reader>> families;
  for (const Family& family : set.families) {
    // The members of a loop over a range are missing. At worst, the search then gives up.
    if (!family.variables.empty()) continue;
    std::vector<Reader>& parts = families.emplace_back(1, number_reader(family.guard, reader));
    parts.push_back(
        value_reader(types[0], is_pair ? family.member.parts[0] : family.member, reader));
    if (is_pair) parts.push_back(value_reader(types[1], family.member.parts[1], reader));
  }
  return [families, is_pair](const Answers& answers) {
    Value::List members;
    for (const std::vector<Reader>& parts : families) {
      if (!parts[0](answers).truth()) continue;
      members.push_back(is_pair ? Value{Value::List{parts[1](answers), parts[2](answers)}}
                                : parts[1](answers));
    }
    return Value::set(std::move(members));
  };
}

SmallSteps::Reader SmallSteps::value_reader(const Type& type, const Symbolic& value,
                                            StateReader& reader) const {
  const Universe& universe = system_.encoding.universe;
  if (value.is_set)
    return members_reader(value, type.arguments, type.kind == TypeKind::Map, reader);
  if (value.is_sequence) {
    const Reader entries =
        members_reader(entries_of(value), {{TypeKind::Int}, type.arguments[0]}, true, reader);
    return [entries](const Answers& answers) {
      Value::List elements = entries(answers).list();
      for (Value& element : elements) element = Value{element.list()[1]};
      return Value{std::move(elements)};
    };
  }
  if (universe.is_opaque(type)) {
    return [own = number_reader(value.term, reader),
            blank = number_reader(universe.blank(type).term, reader)](const Answers& answers) {
      return Value{own(answers) == blank(answers) ? Value::List{} : Value::List{own(answers)}};
    };
  }
  if (type.kind == TypeKind::Bytes) {
    return [own = number_reader(value.term, reader), &universe](const Answers& answers) {
      const auto position = static_cast<std::size_t>(own(answers).number());
      return position < universe.texts().size() ? universe.texts()[position] : own(answers);
    };
  }
  if (value.term) return number_reader(value.term, reader);
  std::vector<Reader> parts;
  for (std::size_t i = 0; i < value.parts.size(); ++i) {
    const Type part = type.kind == TypeKind::Record
                          ? system_.encoding.program.records[type.index].fields[i].type
                      : i == 0 ? Type{TypeKind::Int}
                               : type.arguments[0];
    parts.push_back(value_reader(part, value.parts[i], reader));
  }
  return [parts, kind = type.kind](const Answers& answers) {
    Value::List list;
    for (const Reader& part : parts) list.push_back(part(answers));
    // The tag of an option says that it has a value, and that of a digest that it has none.
    if (kind == TypeKind::Option && !list[0].truth()) return Value{Value::List{}};
    if (kind == TypeKind::Option || (kind == TypeKind::Digest && !list[0].truth()))
      list.erase(list.begin());
    return Value{std::move(list)};
  };
}

SmallSteps::StateReader SmallSteps::state_reader(const State& state) const {
  const Encoding& encoding = system_.encoding;
  StateReader reader;
  const auto add = [&](const Type& type, const Symbolic& value, auto store) {
    reader.parts.emplace_back(
        [one = value_reader(type, value, reader), store](
            const Answers& answers, StateSample& sample) { store(one(answers), sample); });
  };
  for (std::size_t i = 0; i < program_.constants.size(); ++i) {
    add(program_.constants[i].type, encoding.constants[i],
        [](const Value& value, StateSample& sample) { sample.constants.push_back(value); });
  }
  add({.kind = TypeKind::Set, .arguments = {{.kind = TypeKind::Principal}}}, encoding.faulty,
      [](const Value& value, StateSample& sample) {
        sample.faulty_members = value.as_principals();
      });
  PrincipalId who{0};
  for (const Family& principal : encoding.universe.principals().families) {
    for (const auto& [id, cell] : encoding.cells) {
      if (id.kind == CellKind::Timer || id.kind == CellKind::Addressed) continue;
      add(cell.type, encoding.read(state, id, principal.member.term),
          [at = id, who](const Value& value, StateSample& sample) {
            if (at.kind == CellKind::Variable) {
              sample.variables[{at.role, at.index, who}] = value;
            } else if (at.kind == CellKind::Published) {
              add_statements(value, who, sample.statements[at.index]);
            } else {
              sample.events[{at.kind == CellKind::Output, at.role, at.index, who}] = value;
            }
          });
    }
    ++who.value;
  }
  return reader;
}

/// Empty if the solver has given too few values, or one beyond 64 bits.
std::optional<StateSample> SmallSteps::read(const StateReader& reader, std::size_t first) const {
  const std::vector<std::string>& values = solver_.values();
  if (values.size() < first + reader.observed.size()) return std::nullopt;
  Answers answers(reader.observed.size());
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const std::string& text = values[first + i];
    if (std::from_chars(text.data(), text.data() + text.size(), answers[i]).ec != std::errc{})
      return std::nullopt;
  }
  StateSample sample;
  sample.statements.resize(program_.records.size());
  for (const auto& part : reader.parts) part(answers, sample);
  return sample;
}

const Term& SmallSteps::formula(const Guess& guess, std::size_t step) {
  Term& result = formulas_[{guess.text, step}];
  if (result) return result;
  Encoding& encoding = system_.encoding;
  Translator translator{encoding, step == nowhere ? encoding.before : system_.steps[step].after};
  result = translator.formula(guess.claim.parts[0]);
  if (step != nowhere && step != initial_step && is_true(equal(result, formula(guess, nowhere))))
    result = truth(true);
  return result;
}

FailedStep SmallSteps::breaking_properties(std::size_t step, const GuessList& assumed) {
  return ask(step, any(violations_[step]), assumed, false);
}

FailedStep SmallSteps::breaking_guesses(std::size_t step, const GuessList& assumed,
                                        const GuessList& claimed) {
  Terms claims;
  for (const Guess* guess : claimed) claims.push_back(formula(*guess, step));
  const Step& taken = system_.steps[step];
  return ask(step, all({taken.facts, taken.guard, negation(all(claims))}), assumed, true);
}

FailedStep SmallSteps::ask(std::size_t step, const Term& violation, const GuessList& assumed,
                           bool is_about_guesses) {
  if (is_false(violation)) return {Answer::Unsatisfiable};
  const Encoding& encoding = system_.encoding;
  Query query{encoding.universe};
  query.add(violation);
  query.add(system_.assumptions);
  if (step != initial_step) {
    for (const Term& premise : premises_) query.add(premise);
    for (const Guess* guess : assumed) query.add(formula(*guess, nowhere));
  }
  const auto observe = [&](std::size_t key, const State& state) -> const StateReader& {
    if (!readers_.contains(key)) readers_.emplace(key, state_reader(state));
    for (const Term& term : readers_.at(key).observed) query.add_observed(term);
    return readers_.at(key);
  };
  const StateReader& before = observe(nowhere, encoding.before);
  const StateReader* after = is_about_guesses ? &observe(step, system_.steps[step].after) : nullptr;
  query.add_relevant(system_.types[Typing::Complete]);
  if (!is_about_guesses && may_overflow_.contains(step))
    query.add_relevant(system_.types[Typing::Limits]);
  query.add_relevant(encoding.counting.axioms());
  if (!encoding.refusals.empty()) return {};
  const std::string title = is_about_guesses ? "the guesses in " : "the properties in ";
  const Answer answer = solver_.ask(query, effort, title + system_.steps[step].name).front();
  if (answer != Answer::Satisfiable) return {answer};
  std::optional<StateSample> first = read(before, 0);
  std::optional<StateSample> second =
      after != nullptr ? read(*after, before.observed.size()) : StateSample{};
  if (!first || !second) return {};
  return {answer, *std::move(first), *std::move(second)};
}

}  // namespace parley::mommie::prover

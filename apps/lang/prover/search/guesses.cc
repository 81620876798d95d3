// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/search/guesses.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <set>

#include "apps/lang/joined_files.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/overflow.h"

namespace parley::mommie::prover {
namespace {

/// The forms of guesses, in the order in which they are tried.
struct Form {
  bool is_pair;
  std::size_t size;
  bool has_remote;
};
constexpr std::array<Form, 14> guess_forms{{{false, 0, false},
                                            {false, 1, false},
                                            {false, 2, false},
                                            {true, 0, false},
                                            {true, 1, false},
                                            {true, 2, false},
                                            {false, 1, true},
                                            {false, 2, true},
                                            {false, 3, false},
                                            {true, 3, false},
                                            {true, 2, true},
                                            {false, 3, true},
                                            {true, 3, true},
                                            {false, 4, false}}};

const Expr& guard_of(const Property& topic) {
  return topic.parts[0].operands[0].operands[0];
}

const std::vector<Expr>& conditions_in(const Property& topic) {
  return topic.parts[0].operands[0].operands[1].operands[0].operands;
}

Expr connected(Op op, std::vector<Expr> operands) {
  return {.op = op, .type = {.kind = TypeKind::Bool}, .operands = std::move(operands)};
}

std::string joined_by(const std::vector<std::string>& parts, const char* word) {
  std::string text;
  for (const std::string& part : parts) text.append(text.empty() ? "" : word).append(part);
  return text;
}

/// Extends `chosen` by at most `size` positions, so that each set has one of them. `order` has the
/// preferred positions first. The search is fastest if the smallest sets come first.
template <class Set>
bool hit_all(const std::vector<Set>& sets, const std::vector<std::size_t>& order, std::size_t size,
             std::vector<std::size_t>& chosen) {
  if (sets.empty() || size == 0) return sets.empty();
  Set candidates = sets.front();
  for (std::size_t i = 1; size == 1 && i < sets.size() && candidates.any(); ++i)
    candidates &= sets[i];
  if (candidates.none()) return false;
  Set tried;
  for (const std::size_t position : order) {
    if (!candidates[position]) continue;
    std::vector<Set> rest;
    for (const Set& set : sets) {
      if (!set[position]) rest.push_back(set & ~tried);
    }
    chosen.push_back(position);
    if (hit_all(rest, order, size - 1, chosen)) return true;
    chosen.pop_back();
    tried.set(position);
  }
  return false;
}

}  // namespace

SourceText with_declarations(const SourceText& joined, const std::string& text) {
  const std::string own = split_files(joined).front().text;
  return {joined.name,
          own + (own.ends_with('\n') ? "" : "\n") + text + joined.text.substr(own.size())};
}

Guesses::Guesses(const SourceText& source, const Program& program, bool has_byzantine,
                 bool assumes_no_overflow)
    : source_(source),
      program_(program),
      has_byzantine_(has_byzantine),
      assumes_no_overflow_(assumes_no_overflow) {
  for (Topic& topic : topics_of(program, has_byzantine)) tables_.push_back({std::move(topic)});
}

/// Each condition has a line of its own, so that one with an error can be left out.
void Guesses::compile_topic(Table& table) const {
  table.is_compiled = true;
  std::vector<Condition>& conditions = table.topic.conditions;
  const std::string name = unused_name(program_, "Topic");
  const std::string own = split_files(with_declarations(source_, "")).front().text;
  const auto first_line = static_cast<std::size_t>(std::ranges::count(own, '\n')) + 2;
  while (!conditions.empty()) {
    std::string text = "LEMMA " + name + " == FORALL " + table.topic.binders + " : " +
                       (table.topic.guard.empty() ? "TRUE" : table.topic.guard) + " => <<";
    for (const Condition& one : conditions) text.append("\n").append(one.text) += ',';
    Diagnostics diagnostics;
    CompiledSource compiled =
        compile(with_declarations(source_, text + "\nTRUE>> != <<>>;\n"), diagnostics);
    Program& program = compiled.analysis.program;
    std::set<SourceSpan> faults;
    for (const Diagnostic& one : diagnostics.sorted()) {
      if (one.severity == Severity::Error) faults.insert(one.primary.span);
    }
    if (compiled.ok && !assumes_no_overflow_)
      faults = overflow_risks(program, declared_constants(program), has_byzantine_);
    const std::size_t count = conditions.size();
    for (std::size_t i = count; i-- > 0;) {
      const auto is_here = [&](const SourceSpan& place) {
        return place.source == 0 && place.begin.line == first_line + i;
      };
      if (std::ranges::any_of(faults, is_here))
        conditions.erase(conditions.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (conditions.size() < count) continue;
    if (!compiled.ok) return;
    table.compiled = std::move(*std::ranges::find(program.properties, name, &Property::name));
    for (std::size_t i = 0; i < count; ++i) table.usable.set(i);
    return;
  }
}

bool Guesses::for_each_binding(const Table& table, StateSample& state, const Visit& visit) {
  const Property& topic = table.compiled.value();
  const std::vector<Binding>& binders = topic.parts[0].binders;
  Evaluator evaluator{program_, state.constants, &state};
  evaluator.enter(topic.frame);
  const std::function<bool(std::size_t)> bind = [&](std::size_t next) {
    ++work_;
    if (next == binders.size()) return !evaluator.holds(guard_of(topic)) || visit(evaluator);
    const Value set = evaluator.evaluate(binders[next].value[0]);
    return std::ranges::all_of(set.list(), [&](const Value& member) {
      evaluator.slot(binders[next].slot) = member;
      return bind(next + 1);
    });
  };
  return bind(0);
}

Guesses::Row Guesses::row_at(const Table& table, Evaluator& evaluator, Row& undefined) {
  const std::vector<Expr>& conditions = conditions_in(table.compiled.value());
  Row row;
  evaluator.take_undefined();
  for (std::size_t i = 0; i < table.topic.conditions.size(); ++i) {
    row[i] = evaluator.holds(conditions[i]);
    if (evaluator.take_undefined()) undefined.set(i);
  }
  work_ += conditions.size();
  return row;
}

std::vector<Guesses::Row> Guesses::rows_in(Table& table, StateSample& state) {
  if (!table.is_compiled) compile_topic(table);
  std::vector<Row> rows;
  if (!table.compiled) return rows;
  for_each_binding(table, state, [&](Evaluator& evaluator) {
    Row undefined;
    const Row row = row_at(table, evaluator, undefined);
    // A lemma must be defined in every state, reachable or not.
    table.usable &= ~undefined;
    if (!std::ranges::contains(rows, row)) rows.push_back(row);
    return true;
  });
  return rows;
}

bool Guesses::is_refuted(Table& table, const Row& target, const Choice& choice) {
  const std::vector<Expr>& conditions = conditions_in(table.compiled.value());
  const Visit holds_at = [&](Evaluator& evaluator) {
    const auto differs = [&](std::size_t i) { return evaluator.holds(conditions[i]) != target[i]; };
    work_ += choice.size();
    if (std::ranges::any_of(choice, differs)) return true;
    Row undefined;
    table.rows.push_back(row_at(table, evaluator, undefined));
    table.usable &= ~undefined;
    return false;
  };
  for (auto state = admitted_.begin(); state != admitted_.end(); ++state) {
    if (for_each_binding(table, *state, holds_at)) continue;
    admitted_.splice(admitted_.begin(), admitted_, state);
    return true;
  }
  return false;
}

std::optional<Guesses::Choice> Guesses::choose(Table& table, const Row& target, std::size_t size,
                                               bool has_remote) {
  const std::vector<Condition>& conditions = table.topic.conditions;
  Row allowed;
  for (std::size_t i = 0; i < conditions.size(); ++i)
    allowed[i] =
        has_remote || !(target[i] ? conditions[i].is_opposite_remote : conditions[i].is_remote);
  std::vector<std::size_t> order(conditions.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](std::size_t i) {
    return target[i] ? conditions[i].opposite_cost : conditions[i].cost;
  });
  while (!is_exhausted()) {
    std::vector<Row> differences;
    differences.reserve(table.rows.size());
    for (const Row& row : table.rows)
      differences.push_back((row ^ target) & table.usable & allowed);
    std::ranges::stable_sort(differences, {}, [](const Row& row) { return row.count(); });
    work_ += differences.size() * size;
    Choice choice;
    if (!hit_all(differences, order, size, choice)) break;
    if (!is_refuted(table, target, choice)) return choice;
  }
  return std::nullopt;
}

Guess Guesses::guess_of(const Table& table, const Row& target, const Choice& choice) {
  const Topic& topic = table.topic;
  std::vector<std::string> premises;
  std::vector<std::string> conclusions;
  if (!topic.guard.empty()) premises.push_back(topic.guard);
  Expr body{.type = {.kind = TypeKind::Bool}, .value = Value::boolean(false)};
  const bool has_conclusion =
      std::ranges::any_of(choice, [&](std::size_t i) { return !target[i]; });
  for (const std::size_t i : choice) {
    const Expr& condition = conditions_in(table.compiled.value())[i];
    body = connected(Op::Or,
                     {std::move(body), target[i] ? connected(Op::Not, {condition}) : condition});
    if (!target[i]) {
      conclusions.push_back(topic.conditions[i].text);
    } else if (!has_conclusion && i == choice.back()) {
      conclusions.push_back(topic.conditions[i].opposite);
    } else {
      premises.push_back(topic.conditions[i].text);
    }
  }
  Guess guess{"FORALL " + topic.binders + " : " + joined_by(premises, " AND ") +
                  (premises.empty() ? "" : " => ") +
                  (conclusions.empty() ? "FALSE" : joined_by(conclusions, " OR ")),
              table.compiled.value()};
  guess.claim.parts[0].operands[0].operands[1] = std::move(body);
  return guess;
}

std::optional<Guess> Guesses::excluding(StateSample& state) {
  std::vector<std::optional<std::vector<Row>>> targets(tables_.size());
  for (const Form& form : guess_forms) {
    for (std::size_t i = 0; i < tables_.size() && !is_exhausted(); ++i) {
      Table& table = tables_[i];
      if (table.topic.is_pair != form.is_pair) continue;
      std::optional<std::vector<Row>>& rows = targets[i];
      if (!rows) rows = rows_in(table, state);
      for (const Row& target : *rows) {
        if (const std::optional<Choice> choice = choose(table, target, form.size, form.has_remote))
          return guess_of(table, target, *choice);
      }
    }
  }
  return std::nullopt;
}

bool Guesses::holds(const Guess& guess, StateSample& state) const {
  Evaluator evaluator{program_, state.constants, &state};
  evaluator.enter(guess.claim.frame);
  return evaluator.holds(guess.claim.parts[0]);
}

}  // namespace parley::mommie::prover

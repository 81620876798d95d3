// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/compositional/local_steps.h"

#include <algorithm>

#include "apps/lang/mommie/execute.h"
#include "apps/lang/mommie/uses.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::check {

Numbers interface_columns(const Instance& instance, const Columns& columns) {
  const Program& program = *instance.program;
  const ModelShape& shape = instance.shape;
  // Byzantine members reuse these parts of any statement (values_of.cc).
  const auto is_reused = [&](const Type& part) {
    return part.kind == TypeKind::Digest ||
           (part.kind == TypeKind::Seq && has_evidence(program, part));
  };
  Numbers found{columns.lives, columns.faulty, columns.revealed};
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    const auto carries = [&](const std::vector<Carrier>& carriers) {
      return std::ranges::contains(carriers, record, &Carrier::record);
    };
    const Type type{.kind = TypeKind::Record, .index = record};
    if (shape.awaited[record] || program.records[record].proved ||
        std::ranges::any_of(shape.carriers, carries) ||
        (!instance.may_lie.empty() && has_part(program, type, is_reused))) {
      found.push_back(columns.published + record);
    }
    if (shape.is_audited(record)) found.push_back(columns.audited + record);
  }
  return found;
}

Numbers unread_columns(const Instance& instance, const Columns& columns,
                       const std::vector<bool>& visible) {
  const Program& program = *instance.program;
  Numbers found;
  for (std::uint32_t record = 0; record < program.records.size(); ++record)
    found.push_back(columns.published + record);
  for (std::uint32_t number = 0; number < program.roles.size(); ++number) {
    const Role& role = program.roles[number];
    const Columns::OfRole& own = columns.roles[number];
    const UsesOf uses_of{program, number};
    Uses of_triggers;
    for (const Transition& transition : role.transitions) {
      for_each_condition(transition, [&](const Expr& part) { of_triggers |= uses_of(part); });
    }
    for (std::uint32_t i = 0; i < role.variables.size(); ++i) {
      if ((of_triggers.variables & variable_bit(i)) == 0) found.push_back(own.variables + i);
    }
    for (std::uint32_t i = 0; i < role.inputs.size(); ++i) found.push_back(own.taken + i);
    for (std::uint32_t i = 0; i < role.outputs.size(); ++i) found.push_back(own.made + i);
    for (std::uint32_t i = 0; i < role.transitions.size(); ++i) {
      if (role.transitions[i].trigger == TriggerForm::Statements) found.push_back(own.fired + i);
    }
  }
  const Numbers interface = interface_columns(instance, columns);
  std::erase_if(found, [&](std::uint32_t column) {
    return visible[column] || std::ranges::contains(interface, column);
  });
  return found;
}

LocalSteps::LocalSteps(Shared& shared, std::uint32_t member) : shared_(shared), member_(member) {
  for (const Act& act : shared.behaviour.acts(member).list) {
    trigger_columns_.push_back(shared.behaviour.trigger_columns(act));
    Numbers& dropped = dropped_reads_.emplace_back();
    if (act.kind != ActKind::Fire) continue;
    const Program& program = *shared.instance.program;
    const UsesOf uses_of{program, act.role};
    Uses uses;
    for_each_expression(shared.behaviour.transition(act),
                        [&](const Expr& part) { uses |= uses_of(part); });
    for (std::uint32_t i = 0; i < program.roles[act.role].variables.size(); ++i) {
      const std::uint32_t column = shared.states.columns.roles[act.role].variables + i;
      const bool is_read = (uses.variables & variable_bit(i)) != 0;
      if (is_read && std::ranges::contains(shared.dropped_columns, column))
        dropped.push_back(column);
    }
  }
  counts_.resize(trigger_columns_.size());
}

const Numbers& LocalSteps::project(std::uint32_t state, const Numbers& columns) {
  const std::uint32_t* row = shared_.states.rows[member_][state];
  projection_.clear();
  for (const std::uint32_t column : columns) projection_.push_back(row[column]);
  return projection_;
}

const LocalSteps::Facts& LocalSteps::examine(std::uint32_t state) {
  if (state >= facts_.size()) facts_.resize(shared_.states.rows[member_].size());
  Facts& facts = facts_[state];
  facts.interface = interfaces_.number_of(project(state, shared_.interface_columns));
  if (facts.interface == examples_.size()) examples_.push_back(state);
  const std::uint32_t look = looks_.number_of(project(state, shared_.visible_columns));
  first_looks_.resize(looks_.size(), state);
  facts.look = first_looks_[look];
  facts.is_beyond =
      facts.look == state ? shared_.rules.is_beyond(member_, state) : facts_[facts.look].is_beyond;
  if (facts.is_beyond || shared_.states.failure(member_, state) == Failure::Byzantine)
    facts.questions = 0;
  return facts;
}

std::uint32_t LocalSteps::weight(std::uint32_t interface) const {
  std::size_t sum = 0;
  for (const std::uint32_t cell : interfaces_[interface]) {
    const Value& value = shared_.states.values[cell];
    sum += value.list().size() + static_cast<std::size_t>(value.number());
  }
  return static_cast<std::uint32_t>(sum);
}

const Numbers& LocalSteps::questions(std::uint32_t state, const Pool& pool) {
  if (facts(state).questions != nowhere) return question_lists_[facts_[state].questions];
  Numbers asked;
  for (std::size_t act = 0; act < trigger_columns_.size(); ++act) {
    project(state, trigger_columns_[act]);
    projection_.push_back(static_cast<std::uint32_t>(act));
    const std::uint32_t question = question_keys_.number_of(projection_);
    if (question == questions_.size()) {
      questions_.push_back({memo_.ask(), state, static_cast<std::uint16_t>(act)});
      look_up(question, pool);
    }
    if (!questions_[question].depends_on_pool && questions_[question].answer == 0) continue;
    asked.push_back(question);
    if (act < shared_.behaviour.acts(member_).starts) ++facts_[state].starts;
  }
  facts_[state].questions = question_lists_.number_of(asked);
  return question_lists_[facts_[state].questions];
}

std::uint32_t LocalSteps::look_up(std::uint32_t number, const Pool& pool) {
  Question& question = questions_[number];
  question.pool = pool.number;
  question.answer = memo_.find(question.memo, [&](Cell cell) {
    return shared_.states.cell(cell.member, pool.row[cell.member], cell.column);
  });
  if (question.answer != Memo::none) return question.answer;
  ++shared_.performed;
  Behaviour& behaviour = shared_.behaviour;
  const Act& act = behaviour.acts(member_).list[question.act];
  Numbers offers;
  for (const Value& offer : behaviour.offers(pool.row.data(), member_, question.state, act)) {
    offers.push_back(offers_.number_of({question.act, shared_.states.values.number_of(offer)}));
  }
  for (const CellRead& read : behaviour.reads()) {
    PARLEY_ASSERT(std::ranges::count(shared_.interface_columns, read.cell.column) == 1);
    question.depends_on_pool = true;
  }
  question.answer = answers_.number_of(offers);
  memo_.learn(question.memo, behaviour.reads(), question.answer);
  return question.answer;
}

const Act& LocalSteps::act_of(std::uint32_t offer) const {
  return shared_.behaviour.acts(member_).list[offers_[offer][0]];
}

void LocalSteps::need_bindings(std::uint32_t offer) {
  const Act& act = act_of(offer);
  if (act.kind != ActKind::Fire) return;
  const std::uint32_t column = shared_.states.columns.roles[act.role].fired + act.transition;
  if (std::ranges::contains(shared_.dropped_columns, column)) shared_.needed_columns.insert(column);
}

/// Whether the steps by which the state was found include the offer.
bool LocalSteps::has_taken(std::uint32_t state, std::uint32_t offer) const {
  for (; facts_[state].parent != nowhere; state = facts_[state].parent) {
    if (moves_[facts_[state].first_move].offer == offer) return true;
  }
  return false;
}

std::uint32_t LocalSteps::take(std::uint32_t state, std::uint32_t offer, const Pool& pool) {
  if (const Numbers& reads = dropped_reads_[offers_[offer][0]]; !reads.empty()) {
    shared_.needed_columns.insert(reads.begin(), reads.end());
    return 0;
  }
  ++shared_.performed;
  Numbers row = pool.row;
  row[member_] = state;
  const Value& value = shared_.states.values[offers_[offer][1]];
  const std::vector<Outcome>& outcomes =
      shared_.behaviour.take(row.data(), member_, act_of(offer), value, &shared_.dropped_columns);
  const auto begin = static_cast<std::uint32_t>(outcomes.empty() ? 0 : moves_.size());
  for (const Outcome& outcome : outcomes) {
    const bool is_new = !is_examined(outcome.state);
    const std::uint32_t look = facts(outcome.state).look;
    const bool is_fault =
        outcome.undefined ||
        (look != facts_[state].look && !shared_.rules.allows(member_, state, outcome.state));
    if (is_new) {
      facts_[outcome.state].parent = state;
      facts_[outcome.state].first_move = static_cast<std::uint32_t>(moves_.size());
      if (has_taken(state, offer)) need_bindings(offer);
    }
    moves_.push_back({outcome.state, offer, static_cast<std::uint32_t>(moves_.size() - begin),
                      outcome.undefined, is_fault});
  }
  if (!outcomes.empty()) moves_.push_back({nowhere});
  counts_[offers_[offer][0]] += outcomes.size();
  first_moves_.add(state, offer, begin);
  return begin;
}

std::optional<std::uint32_t> LocalSteps::repeat_exactly(const Move& move, const Numbers& exact) {
  const Value& value = shared_.states.values[offers_[move.offer][1]];
  const std::vector<Outcome>& outcomes =
      shared_.behaviour.take(exact.data(), member_, act_of(move.offer), value, nullptr);
  if (!outcomes.empty()) return outcomes[move.outcome].state;
  need_bindings(move.offer);
  PARLEY_ASSERT(!shared_.needed_columns.empty());
  return std::nullopt;
}

std::size_t LocalSteps::memory() const {
  return shared_.states.rows[member_].memory() + facts_.capacity() * sizeof(Facts) +
         interfaces_.memory() + looks_.memory() + question_keys_.memory() +
         questions_.capacity() * sizeof(Question) + question_lists_.memory() + memo_.memory() +
         answers_.memory() + first_moves_.memory() + moves_.capacity() * sizeof(Move);
}

}  // namespace parley::mommie::check

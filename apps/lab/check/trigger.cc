// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/trigger.h"

#include <algorithm>
#include <set>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie::check {
namespace {

using Slots = std::set<std::uint32_t>;

void add_slots(const Expr& expression, Slots& slots) {
  for_each_expression(expression, [&](const Expr& part) {
    if (part.op == Op::Local) slots.insert(part.index);
  });
}

Slots slots_of(const Expr& expression) {
  Slots slots;
  add_slots(expression, slots);
  return slots;
}

/// What must be bound before the clause can be matched. Who is in a quorum depends on all of
/// its conditions; those of a single statement can be looked at later.
Slots needs_of(const Pattern& clause) {
  Slots slots = slots_of(clause.issuers);
  if (clause.merges()) {
    add_slots(clause.count, slots);
    for (const Expr& constraint : clause.constraints) add_slots(constraint, slots);
  }
  slots.erase(clause.record_slot);
  slots.erase(clause.issuers_slot);
  return slots;
}

/// Whether the condition has a value in every state, so that it may be looked at before those
/// that stand before it.
bool is_total(const Expr& expression) {
  bool total = true;
  for_each_expression(expression, [&](const Expr& part) {
    switch (part.op) {
      case Op::At:
      case Op::Nth:
      case Op::Least:
      case Op::Greatest:
      case Op::Tail:
      case Op::Div:
      case Op::Mod:
      case Op::Definition:
        total = false;
        break;
      default:
        break;
    }
  });
  return total;
}

}  // namespace

Trigger::Trigger(const Transition& transition) : transition_(&transition) {
  order_clauses();
  place_conditions();
}

void Trigger::order_clauses() {
  Slots unbound;  // Of clauses that are not matched yet.
  for (const Pattern& clause : transition_->clauses) {
    unbound.insert({clause.record_slot, clause.issuers_slot});
  }
  std::vector<const Pattern*> left;
  for (const Pattern& clause : transition_->clauses) left.push_back(&clause);
  while (!left.empty()) {
    auto next = std::find_if(left.begin(), left.end(), [&](const Pattern* clause) {
      const Slots needs = needs_of(*clause);
      return std::none_of(needs.begin(), needs.end(),
                          [&](std::uint32_t slot) { return unbound.contains(slot); });
    });
    if (next == left.end()) next = left.begin();  // Two quorums that need each other never hold.
    unbound.erase((*next)->record_slot);
    unbound.erase((*next)->issuers_slot);
    parts_.push_back({**next});
    left.erase(next);
  }
}

void Trigger::place_conditions() {
  // The number of parts that must be matched before the condition can be decided.
  const auto place_of = [&](const Expr& condition) {
    const Slots slots = slots_of(condition);
    std::size_t place = 0;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      const Pattern& pattern = parts_[i].pattern;
      if (slots.contains(pattern.record_slot) || slots.contains(pattern.issuers_slot))
        place = i + 1;
    }
    return place;
  };
  const auto put = [&](std::size_t place, const Expr& condition) {
    if (place == 0) return first_.push_back(condition);
    Part& part = parts_[place - 1];
    (part.pattern.merges() ? part.then : part.pattern.constraints).push_back(condition);
  };
  for (Part& part : parts_) {
    if (part.pattern.merges()) continue;
    for (const Expr& constraint : std::exchange(part.pattern.constraints, {})) {
      put(std::max(place_of(constraint), static_cast<std::size_t>(&part - parts_.data()) + 1),
          constraint);
    }
  }
  std::size_t before = 0;
  for (const Expr& guard : transition_->guards) {
    const std::size_t place = place_of(guard);
    before = std::max(before, place);
    put(is_total(guard) ? place : before, guard);
  }
  for (Part& part : parts_) {
    part.unconstrained = part.pattern;
    part.unconstrained.constraints.clear();
  }
}

void Trigger::for_each_binding(Evaluator& evaluator, MemberView& view,
                               std::optional<std::uint32_t> issuer,
                               const std::function<void()>& visit) const {
  if (evaluator.all_hold(first_)) go_on(0, {evaluator, view, issuer, visit});
}

void Trigger::go_on(std::size_t number, const Search& search) const {
  Evaluator& evaluator = search.evaluator;
  const auto is_known = [&](const Unless& unless) {
    const std::vector<Said> known = search.view.said_for(unless.pattern, evaluator);
    return !evaluator.matches(unless.pattern, known).empty();
  };
  if (number == parts_.size()) {
    if (std::none_of(transition_->unless.begin(), transition_->unless.end(), is_known)) {
      search.visit();
    }
    return;
  }
  const Part& part = parts_[number];
  const std::vector<Said> fitting =
      search.view.fitting(part.pattern, evaluator, number == 0 ? search.issuer : std::nullopt);
  for (const Said& match : evaluator.matches(part.unconstrained, fitting)) {
    evaluator.bind(part.pattern, match);
    if (evaluator.all_hold(part.then)) go_on(number + 1, search);
  }
}

Value Trigger::identity(Evaluator& evaluator) const {
  Value::List clauses;
  for (const Pattern& clause : transition_->clauses) {
    const Value& record = evaluator.slot(clause.record_slot);
    if (clause.merges()) {
      clauses.push_back(univalent(evaluator.program(), clause, record));
    } else {
      clauses.emplace_back(Value::List{record, evaluator.slot(clause.issuers_slot)});
    }
  }
  return Value{std::move(clauses)};
}

}  // namespace parley::mommie::check

// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/trigger.h"

#include <algorithm>

#include "apps/lang/mommie/trigger_order.h"

namespace parley::mommie::check {

Trigger::Trigger(const Transition& transition) : transition_(&transition) {
  TriggerOrder order{transition};
  first_ = std::move(order.first);
  for (TriggerOrder::Part& part : order.parts) {
    parts_.push_back({part.pattern, part.pattern, std::move(part.then)});
    parts_.back().unconstrained.constraints.clear();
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

// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/state_view.h"

#include <algorithm>

#include "apps/lab/check/values_of.h"

namespace parley::mommie::check {
namespace {

/// Equal records once, with all their issuers.
class Merged {
 public:
  void add(const Value& record, PrincipalId issuer) { issuers_[record].insert(issuer); }
  std::vector<Said> take() {
    std::vector<Said> list;
    for (auto& [record, issuers] : issuers_) list.push_back({record, std::move(issuers)});
    return list;
  }

 private:
  std::map<Value, PrincipalSet> issuers_;
};

}  // namespace

const Value& StateView::read(std::uint32_t member, std::uint32_t column) const {
  const std::uint32_t number = states_.cell(member, state_[member], column);
  note(member, column, number);
  return states_.values[number];
}

void StateView::note(std::uint32_t member, std::uint32_t column, std::uint32_t matters) const {
  const Cell cell{static_cast<std::uint16_t>(member), static_cast<std::uint16_t>(column)};
  if (member == me_) return;
  const auto all_of_it = [&](const CellRead& before) {
    return before.cell == cell && before.matters == before.value;
  };
  if (std::any_of(reads_.begin(), reads_.end(), all_of_it)) return;
  reads_.push_back({cell, states_.cell(member, state_[member], column), matters});
}

bool StateView::is_byzantine(std::uint32_t member) const {
  return instance_.may_lie.contains(PrincipalId{member}) &&
         static_cast<Failure>(read(member, states_.columns.faulty).number()) == Failure::Byzantine;
}

const Value& StateView::statements_of(std::uint32_t issuer, std::uint32_t record) const {
  if (!instance_.shape.awaited[record] || !is_byzantine(issuer)) {
    return read(issuer, states_.columns.published + record);
  }
  Value revealed;
  if (instance_.uses_listed_values[record]) {
    for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
      if (member != issuer) revealed = set_union(revealed, read(member, states_.columns.revealed));
    }
  }
  return states_.byzantine.of(record, revealed);
}

std::vector<Said> StateView::published(std::uint32_t record, const PrincipalSet& issuers,
                                       const PrincipalSet& verifiers) const {
  Merged merged;
  (issuers & instance_.issuers[record]).for_each([&](PrincipalId issuer) {
    for (const Value& statement : statements_of(issuer.value, record).list()) {
      if (!statement.list()[1].as_principals().includes(verifiers)) continue;
      merged.add(statement.list()[0], issuer);
    }
  });
  return merged.take();
}

std::vector<Said> StateView::said(std::uint32_t record) const {
  return published(record, instance_.issuers[record], {});
}

Value StateView::variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const {
  return read(who.value, states_.columns.roles[role].variables + index);
}

bool StateView::happened(const Expr& event, PrincipalId who, const Value::List& values) const {
  const Columns::OfRole& columns = states_.columns.roles[event.role];
  const std::uint32_t first = event.is_output ? columns.made : columns.taken;
  const Value::List& all = read(who.value, first + event.index).list();
  return values.empty() ? !all.empty() : contains(all, Value{values});
}

PrincipalSet StateView::faulty_among(const PrincipalSet& members) const {
  PrincipalSet set;
  if (instance_.faulty.size() == 1) return set;
  members.for_each([&](PrincipalId member) {
    if (read(member.value, states_.columns.faulty).truth()) set.insert(member);
  });
  return set;
}

PrincipalSet StateView::faulty() const {
  return faulty_among(instance_.everybody());
}

Value StateView::external(std::uint32_t role, std::uint32_t function,
                          const Value::List& arguments) {
  const Signature& signature = instance_.program->roles[role].functions[function];
  if (signature.result.kind != TypeKind::Bytes) {
    return least_value(*instance_.program, signature.result);
  }
  Value::List term{Value::text(signature.name)};
  term.insert(term.end(), arguments.begin(), arguments.end());
  return Value{std::move(term)};
}

std::uint64_t StateView::choose(std::uint64_t /*bound*/) {
  PARLEY_ASSERT(false);  // CHOOSE stands in bodies only.
  return 0;
}

std::vector<Said> MemberView::said_for(const Pattern& pattern, Evaluator& evaluator) const {
  const PrincipalSet issuers = evaluator.evaluate(pattern.issuers).as_principals();
  if (!instance_.shape.watched[pattern.record]) {
    return published(pattern.record, issuers, PrincipalSet{PrincipalId{me_}});
  }
  Merged merged;
  const std::uint32_t column = states_.columns.known + pattern.record;
  for (const Value& statement : states_.value(me_, state_[me_], column).list()) {
    const PrincipalId issuer = statement.list()[2].as_principal();
    if (issuers.contains(issuer)) merged.add(statement.list()[0], issuer);
  }
  return merged.take();
}

std::vector<Said> MemberView::fitting(const Pattern& pattern, Evaluator& evaluator,
                                      std::optional<std::uint32_t> issuer) {
  PrincipalSet issuers = evaluator.evaluate(pattern.issuers).as_principals();
  if (issuer) issuers &= PrincipalSet{PrincipalId{*issuer}};
  Merged merged;
  const auto take = [&](const Value& record, PrincipalId who) {
    evaluator.bind(pattern, {record, PrincipalSet{who}});
    if (!evaluator.all_hold(pattern.constraints)) return false;
    merged.add(record, who);
    return true;
  };
  if (instance_.shape.watched[pattern.record]) {
    const std::uint32_t column = states_.columns.known + pattern.record;
    for (const Value& statement : states_.value(me_, state_[me_], column).list()) {
      const PrincipalId who = statement.list()[2].as_principal();
      if (issuers.contains(who)) take(statement.list()[0], who);
    }
  } else {
    const std::uint32_t column = states_.columns.published + pattern.record;
    (issuers & instance_.issuers[pattern.record]).for_each([&](PrincipalId who) {
      if (is_byzantine(who.value)) {
        for (const Value& statement : statements_of(who.value, pattern.record).list()) {
          take(statement.list()[0], who);
        }
        return;
      }
      Value::List fitting;
      for (const Value& statement : states_.value(who.value, state_[who.value], column).list()) {
        if (!statement.list()[1].as_principals().contains(PrincipalId{me_})) continue;
        if (take(statement.list()[0], who)) fitting.push_back(statement.list()[0]);
      }
      note(who.value, column, states_.values.number_of(Value{std::move(fitting)}));
    });
  }
  return merged.take();
}

std::uint64_t MemberView::choose(std::uint64_t bound) {
  if (chosen_ == choices_.size()) choices_.push_back({0, bound});
  PARLEY_ASSERT(choices_[chosen_].bound == bound);
  return choices_[chosen_++].taken;
}

Value MemberView::external(std::uint32_t role, std::uint32_t function,
                           const Value::List& arguments) {
  const Signature& signature = instance_.program->roles[role].functions[function];
  if (signature.result.kind == TypeKind::Bytes) {
    return StateView::external(role, function, arguments);
  }
  Value::List results = *values_of(instance_, signature.result, {.least_if_unlisted = true});
  if (results.empty()) results.push_back(least_value(*instance_.program, signature.result));
  calls_.push_back({&signature, arguments, results[choose(results.size())]});
  return calls_.back().result;
}

bool MemberView::next_choices() {
  chosen_ = 0;
  while (!choices_.empty() && ++choices_.back().taken == choices_.back().bound) choices_.pop_back();
  return !choices_.empty();
}

std::vector<Said> PropertyView::said_for(const Pattern& pattern, Evaluator& evaluator) const {
  const PrincipalSet issuers = evaluator.evaluate(pattern.issuers).as_principals();
  const PrincipalSet verifiers =
      pattern.verifiers ? evaluator.evaluate(*pattern.verifiers).as_principals() : PrincipalSet{};
  return published(pattern.record, issuers, verifiers);
}

}  // namespace parley::mommie::check

// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/state_view.h"

#include <algorithm>

#include "apps/lab/check/forgery.h"
#include "apps/lab/check/values_of.h"

namespace parley::mommie::check {
namespace {

/// Equal records once, with all their issuers.
class Merged {
 public:
  void add(const Value& record, PrincipalId issuer) { issuers_[record].insert(issuer); }
  void add_to_all(const PrincipalSet& more) {
    for (auto& [record, issuers] : issuers_) issuers |= more;
  }
  std::vector<Said> take() {
    std::vector<Said> list;
    for (auto& [record, issuers] : issuers_) list.push_back({record, std::move(issuers)});
    return list;
  }

 private:
  std::map<Value, PrincipalSet> issuers_;
};

/// Whether a set of tuples has one that begins with the record.
bool has_statement_of(const Value& statements, const Value& record) {
  return std::ranges::any_of(statements.list(),
                             [&](const Value& one) { return one.list()[0] == record; });
}

/// Appends the values of type `part` that the value is or contains.
void collect_parts(const Program& program, const Type& type, const Value& value, const Type& part,
                   Value::List& found) {
  if (type == part) return found.push_back(value);
  if (type.kind == TypeKind::Bytes || type.kind == TypeKind::Digest) return;
  const Value::List& members = value.list();
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (type.kind == TypeKind::Record) {
      collect_parts(program, program.records[type.index].fields[i].type, members[i], part, found);
    } else if (type.kind == TypeKind::Map) {
      collect_parts(program, type.arguments[0], members[i].list()[0], part, found);
      collect_parts(program, type.arguments[1], members[i].list()[1], part, found);
    } else {
      collect_parts(program, type.arguments[0], members[i], part, found);
    }
  }
}

}  // namespace

const Value& StateView::read(std::uint32_t member, std::uint32_t column) const {
  const std::uint32_t number = states_.cell(member, state_[member], column);
  note(member, column, number);
  return states_.values[number];
}

void StateView::note(std::uint32_t member, std::uint32_t column, std::uint32_t matters) const {
  const std::uint32_t noted = first_ == nullptr ? member : member + instance_.members_count();
  const Cell cell{static_cast<std::uint16_t>(noted), static_cast<std::uint16_t>(column)};
  std::vector<CellRead>& reads = first_ == nullptr ? reads_ : first_->reads_;
  if (member == me_ && !notes_own_) return;
  const auto all_of_it = [&](const CellRead& before) {
    return before.cell == cell && before.matters == before.value;
  };
  if (std::any_of(reads.begin(), reads.end(), all_of_it)) return;
  reads.push_back({cell, states_.cell(member, state_[member], column), matters});
}

bool StateView::is_byzantine(std::uint32_t member) const {
  return instance_.may_lie.contains(PrincipalId{member}) &&
         static_cast<Failure>(read(member, states_.columns.faulty).number()) == Failure::Byzantine;
}

const Value& StateView::statements_of(std::uint32_t issuer, std::uint32_t record) const {
  if (!instance_.shape.awaited[record] || !is_byzantine(issuer)) {
    return read(issuer, states_.columns.published + record);
  }
  if (!instance_.is_forged(record)) return states_.byzantine.of(record, revealed(record));
  Value::List statements = Forgery{instance_, states_, *this, record}.all();
  const Value everybody = Value::principals(instance_.everybody());
  for (Value& one : statements) one = Value{Value::List{one, everybody}};
  return states_.values[states_.values.number_of(Value{std::move(statements)})];
}

std::int64_t StateView::crashes() const {
  std::int64_t sum = 0;
  for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
    sum += read(member, states_.columns.lives).number();
  }
  return sum;
}

PrincipalSet StateView::byzantine() const {
  PrincipalSet found;
  instance_.may_lie.for_each([&](PrincipalId member) {
    if (is_byzantine(member.value)) found.insert(member);
  });
  return found;
}

Value StateView::revealed(std::uint32_t record) const {
  Value all;
  if (!instance_.uses_listed_values[record]) return all;
  for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
    all = set_union(all, read(member, states_.columns.revealed));
  }
  return all;
}

Value::List StateView::published_parts(const Type& type, bool statements_only) const {
  const Program& program = *instance_.program;
  Value all;
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    const Type whole{.kind = TypeKind::Record, .index = record};
    if (statements_only ? whole != type : !contains_type(program, whole, type)) continue;
    const std::uint32_t column = states_.columns.published + record;
    instance_.issuers[record].for_each([&](PrincipalId issuer) {
      Value::List parts;
      for (const Value& one : states_.value(issuer.value, state_[issuer.value], column).list()) {
        collect_parts(program, whole, one.list()[0], type, parts);
      }
      const Value found = Value::set(std::move(parts));
      note(issuer.value, column, states_.values.number_of(found));
      all = set_union(all, found);
    });
  }
  return all.list();
}

bool StateView::is_proved(const ProofType& proof, const Value& record) const {
  PrincipalSet issuers = byzantine();
  (instance_.issuers[proof.record] - issuers).for_each([&](PrincipalId issuer) {
    if (has_statement_of(read(issuer.value, states_.columns.published + proof.record), record)) {
      issuers.insert(issuer);
    }
  });
  return Evaluator{*instance_.program, instance_.constants}.proves(proof, record, issuers);
}

const ForgeryPlan& StateView::plan_of(const Pattern& pattern) const {
  return states_.plans.try_emplace(&pattern, *instance_.program, pattern).first->second;
}

Value::List StateView::forged_for(const Pattern& pattern, const Evaluator& evaluator,
                                  PrincipalId issuer) const {
  if (instance_.is_forged(pattern.record)) {
    return Forgery{instance_, states_, *this, pattern.record}.fitting(pattern, evaluator, issuer);
  }
  Value::List records = statements_of(issuer.value, pattern.record).list();
  for (Value& one : records) one = Value{one.list()[0]};
  return records;
}

bool StateView::only_join(const Pattern& pattern, Evaluator& evaluator,
                          const PrincipalSet& issuers) const {
  return pattern.merges() && plan_of(pattern).is_plain_quorum &&
         !evaluator.enough(pattern, issuers);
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
  for (const Value& statement : states_.value(me_, own_state_, column).list()) {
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
    for (const Value& statement : states_.value(me_, own_state_, column).list()) {
      const PrincipalId who = statement.list()[2].as_principal();
      if (issuers.contains(who)) take(statement.list()[0], who);
    }
    return merged.take();
  }
  const std::uint32_t column = states_.columns.published + pattern.record;
  const bool is_carried = instance_.shape.is_carried(pattern.record);
  PrincipalSet byzantine;
  (issuers & instance_.issuers[pattern.record]).for_each([&](PrincipalId who) {
    if (is_byzantine(who.value)) return static_cast<void>(byzantine.insert(who));
    // Which other cells are read depends on all of this one.
    if (is_carried) read(who.value, column);
    Value::List fitting;
    for (const Value& statement : states_.value(who.value, state_[who.value], column).list()) {
      const Value& record = statement.list()[0];
      const bool is_addressed = statement.list()[1].as_principals().contains(me());
      if (!is_addressed && !is_shown(pattern.record, who, record)) continue;
      if (take(record, who)) fitting.push_back(record);
    }
    // A statement that does not fit still matters if it made a constraint undefined.
    if (evaluator.take_undefined()) {
      evaluator.mark_undefined(evaluator.undefined_at());
      read(who.value, column);
    }
    note(who.value, column, states_.values.number_of(Value{std::move(fitting)}));
  });
  if (!byzantine.empty() && only_join(pattern, evaluator, byzantine)) {
    merged.add_to_all(byzantine);
    return merged.take();
  }
  byzantine.for_each([&](PrincipalId who) {
    for (const Value& record : forged_for(pattern, evaluator, who)) take(record, who);
  });
  return merged.take();
}

bool MemberView::holds(const Carrier& carrier, const Value& outer, std::uint32_t record,
                       const Value& fields) const {
  bool found = false;
  instance_.held.in_fields(carrier.record, outer, [&](const Type& type, const Value& inner) {
    found = found || (type.index == record && type.proof == carrier.proof && inner == fields);
  });
  return found;
}

bool MemberView::may_sign(const ProofType& proof, PrincipalId issuer, const Value& fields) const {
  Evaluator evaluator{*instance_.program, instance_.constants};
  evaluator.enter(proof.frame);
  return evaluator.evaluate(proof.issuers).as_principals().contains(issuer) &&
         (proof.issuer_field == nowhere ||
          fields.list()[proof.issuer_field].as_principal() == issuer);
}

bool MemberView::is_shown(std::uint32_t record, PrincipalId issuer, const Value& fields) const {
  const auto names_me = [&](const Value& statement) {
    return statement.list()[1].as_principals().contains(me());
  };
  const auto may_learn = [&](const Carrier& carrier) {
    if (carrier.proof != nowhere) {
      const ProofType& proof = instance_.program->proofs[carrier.proof];
      return may_sign(proof, issuer, fields) && is_proved(proof, fields);
    }
    return std::ranges::any_of(
        read(issuer.value, states_.columns.audited + record).list(),
        [&](const Value& audited) { return audited.list()[0] == fields && names_me(audited); });
  };
  return std::ranges::any_of(instance_.shape.carriers[record], [&](const Carrier& carrier) {
    if (!may_learn(carrier)) return false;
    bool shown = !byzantine().empty();
    instance_.issuers[carrier.record].for_each([&](PrincipalId sender) {
      if (shown) return;
      for (const Value& outer : statements_of(sender.value, carrier.record).list()) {
        shown = shown || (names_me(outer) && holds(carrier, outer.list()[0], record, fields));
      }
    });
    return shown;
  });
}

PrincipalSet MemberView::known_issuers(std::uint32_t record, const Value& fields) const {
  PrincipalSet issuers;
  for (const Value& statement : read(me_, states_.columns.known + record).list()) {
    if (statement.list()[0] == fields) issuers.insert(statement.list()[2].as_principal());
  }
  return issuers;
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
  if (!instance_.is_forged(pattern.record)) return published(pattern.record, issuers, verifiers);
  const PrincipalSet forgers = issuers & byzantine();
  Merged merged;
  for (const Said& said : published(pattern.record, issuers - forgers, verifiers)) {
    said.issuers.for_each([&](PrincipalId issuer) { merged.add(said.record, issuer); });
  }
  if (only_join(pattern, evaluator, forgers)) {
    merged.add_to_all(forgers);
    return merged.take();
  }
  forgers.for_each([&](PrincipalId who) {
    for (const Value& record : forged_for(pattern, evaluator, who)) merged.add(record, who);
  });
  return merged.take();
}

}  // namespace parley::mommie::check

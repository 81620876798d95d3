// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/execute.h"

#include <algorithm>

namespace parley::mommie {
namespace {

class Execution {
 public:
  Execution(std::uint32_t role, Evaluator& evaluator, std::vector<Value>& variables, Deeds& deeds)
      : role_(evaluator.program().roles[role]),
        evaluator_(evaluator),
        variables_(variables),
        deeds_(deeds) {}

  std::uint64_t changed = 0;

  void block(const std::vector<Statement>& statements) {
    for (const Statement& statement : statements) run(statement);
  }

 private:
  void run(const Statement& statement) {
    switch (statement.kind) {
      case StatementKind::Let:
      case StatementKind::Update:
        evaluator_.slot(statement.index) = value(statement, 0);
        break;
      case StatementKind::Assign:
        assign(statement);
        break;
      case StatementKind::Publish:
        deeds_.publish(statement, principals(statement.verifiers), principals(statement.auditors),
                       value(statement, 0));
        break;
      case StatementKind::Output:
        output(statement);
        break;
      case StatementKind::Start:
        start(statement);
        break;
      case StatementKind::Stop:
        deeds_.stop(statement.index, timer_key(statement));
        break;
      case StatementKind::If:
        block(value(statement, 0).truth() ? statement.body : statement.otherwise);
        break;
      case StatementKind::For: {
        const Value all = value(statement, 0);
        for (const Value& one : all.list()) {
          evaluator_.slot(statement.index) = one;
          block(statement.body);
        }
        break;
      }
      case StatementKind::Forget:
        deeds_.forget(statement,
                      evaluator_.evaluate(statement.patterns.front().issuers).as_principals(),
                      values(statement));
        break;
    }
  }

  void assign(const Statement& statement) {
    // Only transitions on a condition need to know whether a value really changed. Other programs
    // report every assignment, as compiled ones do, because the engine's log depends on it.
    if (!evaluator_.has_condition_transitions()) changed |= variable_bit(statement.index);
    Value& variable = variables_[statement.index];
    const Type& type = role_.variables[statement.index].type;
    const std::size_t size = variable.list().size();
    if (changed_in_place(statement, variable, type)) {
      if (variable.list().size() != size) changed |= variable_bit(statement.index);
      return;
    }
    Value next = evaluator_.fitted(statement.key.empty() ? type : type.arguments[1],
                                   value(statement, 0), statement.values[0].span);
    if (statement.key.empty()) {
      if (variable == next) return;
      variable = std::move(next);
    } else {
      const Expr& where = statement.key.front();
      const Value key =
          evaluator_.fitted(type.arguments[0], evaluator_.evaluate(where), where.span);
      if (const Value* old = at_key(variable.list(), key); old != nullptr && *old == next) return;
      put_pair(variable, key, std::move(next));
    }
    changed |= variable_bit(statement.index);
  }

  /// Whether the statement changes a collection in one place. Effect: it has, without a copy of
  /// all the rest.
  bool changed_in_place(const Statement& statement, Value& variable, const Type& type) {
    const Expr& value = statement.values[0];
    const bool is_of_itself = statement.key.empty() && value.operands.size() == 2 &&
                              value.operands[0].op == Op::Variable &&
                              value.operands[0].index == statement.index;
    if (!is_of_itself) return false;
    const Expr& other = value.operands[1];
    if (value.op == Op::Append) {
      Value last = evaluator_.fitted(type.arguments[0], evaluator_.evaluate(other), other.span);
      variable.own_list().push_back(std::move(last));
      return true;
    }
    if (value.op == Op::Without && type.kind == TypeKind::Map) {
      const Value keys = evaluator_.evaluate(other);
      Value::List& pairs = variable.own_list();
      const auto key_of = [](const Value& pair) -> const Value& { return pair.list().front(); };
      for (const Value& key : keys.list()) {
        const auto place = std::ranges::lower_bound(pairs, key, {}, key_of);
        if (place != pairs.end() && key_of(*place) == key) pairs.erase(place);
      }
      return true;
    }
    if (value.op != Op::Union || other.op != Op::Set || other.operands.size() != 1) return false;
    const Expr& one = other.operands[0];
    Value member = evaluator_.fitted(type.arguments[0], evaluator_.evaluate(one), one.span);
    if (contains(variable.list(), member)) return true;
    Value::List& members = variable.own_list();
    members.insert(std::upper_bound(members.begin(), members.end(), member), std::move(member));
    return true;
  }

  std::optional<Value> timer_key(const Statement& statement) {
    if (statement.key.empty()) return std::nullopt;
    const Expr& key = statement.key.front();
    return evaluator_.fitted(role_.timer_keys[statement.index].value_or(key.type),
                             evaluator_.evaluate(key), key.span);
  }

  void start(const Statement& statement) {
    const std::optional<Value> key = timer_key(statement);
    const auto delay = [&](std::size_t i, std::int64_t unit) {
      if (statement.values.empty()) return Duration{unit};
      const std::int64_t count = std::max<std::int64_t>(value(statement, i).number(), 0);
      return Duration{unit > 0 && count > timer_delay_max / unit ? timer_delay_max : count * unit};
    };
    const Duration min = delay(0, statement.after_min);
    deeds_.start(statement.index, key, min, std::max(min, delay(1, statement.after_max)));
  }

  void output(const Statement& statement) {
    Value::List list = values(statement);
    const std::vector<Slot>& parameters = role_.outputs[statement.index].parameters;
    for (std::size_t i = 0; i < list.size(); ++i) {
      list[i] = evaluator_.fitted(parameters[i].type, std::move(list[i]), statement.values[i].span);
    }
    deeds_.output(statement.index, std::move(list));
  }

  Value value(const Statement& statement, std::size_t i) {
    return evaluator_.evaluate(statement.values[i]);
  }
  Value::List values(const Statement& statement) {
    Value::List list;
    for (const Expr& expression : statement.values) list.push_back(evaluator_.evaluate(expression));
    return list;
  }
  PrincipalSet principals(const std::optional<Expr>& set) {
    return set ? evaluator_.evaluate(*set).as_principals() : PrincipalSet{};
  }

  const Role& role_;
  Evaluator& evaluator_;
  std::vector<Value>& variables_;
  Deeds& deeds_;
};

/// Returns the variables that are assigned on some path, and adds those assigned twice to `again`.
std::uint64_t follow_assignments(const std::vector<Statement>& block, std::uint64_t& again) {
  std::uint64_t assigned = 0;
  for (const Statement& statement : block) {
    const std::uint64_t own =
        statement.kind == StatementKind::Assign ? variable_bit(statement.index) : 0;
    const std::uint64_t inner =
        follow_assignments(statement.body, again) | follow_assignments(statement.otherwise, again);
    again |= statement.kind == StatementKind::For ? inner : assigned & (own | inner);
    assigned |= own | inner;
  }
  return assigned;
}

}  // namespace

std::uint64_t reassigned_variables(const Transition& transition) {
  if (transition.trigger != TriggerForm::Condition) return 0;
  std::uint64_t again = 0;
  follow_assignments(transition.body, again);
  // A body that always increments a counter needs no comparison, which may copy a large value.
  const auto increments = [&](const Statement& one) {
    if (one.kind != StatementKind::Assign || (again & variable_bit(one.index)) != 0) return false;
    const Expr& sum = one.values[0];
    return sum.op == Op::Plus && sum.operands[0].op == Op::Variable &&
           sum.operands[0].index == one.index && sum.operands[1].op == Op::Literal &&
           sum.operands[1].value.number() > 0;
  };
  return std::ranges::any_of(transition.body, increments) ? 0 : again;
}

std::uint64_t execute(const std::vector<Statement>& block, std::uint32_t role, Evaluator& evaluator,
                      std::vector<Value>& variables, Deeds& deeds) {
  Execution execution{role, evaluator, variables, deeds};
  execution.block(block);
  return execution.changed;
}

}  // namespace parley::mommie

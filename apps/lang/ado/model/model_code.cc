// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/model/model_code.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/undefined.h"

namespace parley::ado::model {

using mommie::Statement;
using mommie::StatementKind;

Expr operation(Op op, Type type, Exprs operands) {
  return {.op = op, .type = std::move(type), .operands = std::move(operands)};
}

Expr literal(const Type& type, std::int64_t value) {
  return {.type = type, .value = mommie::Value{value}};
}

Expr boolean(bool value) {
  return literal({TypeKind::Bool}, value ? 1 : 0);
}

Expr integer(std::size_t value) {
  return literal({TypeKind::Int}, static_cast<std::int64_t>(value));
}

Expr bytes(std::string_view text) {
  return {.type = {TypeKind::Bytes}, .value = mommie::Value::text(text)};
}

Expr equal(Expr left, Expr right) {
  return operation(Op::Equal, {TypeKind::Bool}, {std::move(left), std::move(right)});
}

Expr differ(Expr left, Expr right) {
  return operation(Op::Differs, {TypeKind::Bool}, {std::move(left), std::move(right)});
}

Expr less(Expr left, Expr right) {
  return operation(Op::Less, {TypeKind::Bool}, {std::move(left), std::move(right)});
}

Expr negation(Expr condition) {
  return operation(Op::Not, {TypeKind::Bool}, {std::move(condition)});
}

namespace {

Expr connected(Op op, Exprs conditions) {
  if (conditions.empty()) return boolean(op == Op::And);
  Expr whole = std::move(conditions.front());
  for (std::size_t i = 1; i < conditions.size(); ++i) {
    Expr next = operation(op, {TypeKind::Bool}, {});
    next.operands.push_back(std::move(whole));
    next.operands.push_back(std::move(conditions[i]));
    whole = std::move(next);
  }
  return whole;
}

bool has_equal_ranges(const Type& left, const Type& right) {
  return left == right && left.low == right.low && left.high == right.high &&
         std::ranges::equal(left.arguments, right.arguments, has_equal_ranges);
}

}  // namespace

Expr all_of(Exprs conditions) {
  return connected(Op::And, std::move(conditions));
}
Expr any_of(Exprs conditions) {
  return connected(Op::Or, std::move(conditions));
}

Expr one_of(const Expr& value, const Exprs& candidates) {
  if (candidates.size() == 1) return equal(value, candidates.front());
  return operation(Op::In, {TypeKind::Bool},
                   {value, operation(Op::Set, set_of(value.type), candidates)});
}

Expr conditional(Expr condition, Expr then, Expr otherwise) {
  const Type type = then.type;
  return operation(Op::If, type, {std::move(condition), std::move(then), std::move(otherwise)});
}

Expr successor(Expr number) {
  return operation(Op::Plus, {TypeKind::Int}, {std::move(number), integer(1)});
}

Expr predecessor(Expr number) {
  return operation(Op::Minus, {TypeKind::Int}, {std::move(number), integer(1)});
}

Expr size_of(Expr collection) {
  return operation(Op::Card, {TypeKind::Int}, {std::move(collection)});
}

Expr is_empty(Expr collection) {
  return equal(size_of(std::move(collection)), integer(0));
}

Expr element(Expr sequence, Expr position) {
  const Type type = sequence.type.arguments.front();
  return operation(Op::At, type, {std::move(sequence), std::move(position)});
}

Expr with_member(Expr set, Expr member) {
  const Type type = set.type;
  return operation(Op::Union, type,
                   {std::move(set), operation(Op::Set, type, {std::move(member)})});
}

Expr comprehension(const Expr& bound, Expr set, Expr member, Expr condition) {
  const Type type = set_of(member.type);
  Expr whole = operation(Op::SetOf, type, {std::move(member), std::move(condition)});
  whole.binders.push_back({bound.index, {std::move(set)}});
  return whole;
}

std::uint32_t add_slot(mommie::Frame& frame, mommie::Slot slot) {
  const std::string stem = slot.name + '_';
  for (int number = 2; std::ranges::count(frame, slot.name, &mommie::Slot::name) > 0; ++number) {
    slot.name = stem + std::to_string(number);
  }
  frame.push_back(std::move(slot));
  return static_cast<std::uint32_t>(frame.size() - 1);
}

Type Records::declare(std::string name, const mommie::Frame& fields) {
  mommie::Record record{.name = std::move(name)};
  for (const mommie::Slot& field : fields) add_slot(record.fields, field);
  program_.records.push_back(std::move(record));
  return {TypeKind::Record, static_cast<std::uint32_t>(program_.records.size() - 1)};
}

Expr Records::make(const Type& type, Exprs fields) const {
  PARLEY_ASSERT(fields.size() == program_.records[type.index].fields.size());
  Expr record = operation(Op::RecordOf, type, std::move(fields));
  record.index = type.index;
  return record;
}

Expr Records::field(const Expr& record, std::size_t index) const {
  if (record.op == Op::RecordOf) return record.operands[index];
  Expr part =
      operation(Op::Field, program_.records[record.type.index].fields[index].type, {record});
  part.index = static_cast<std::uint32_t>(index);
  return part;
}

Exprs Records::fields(const Expr& record) const {
  Exprs all;
  for (std::size_t i = 0; i < program_.records[record.type.index].fields.size(); ++i) {
    all.push_back(field(record, i));
  }
  return all;
}

Expr Records::changed(const Expr& record, const std::map<std::size_t, Expr>& changes) const {
  Exprs all = fields(record);
  for (const auto& [index, value] : changes) all[index] = value;
  return make(record.type, std::move(all));
}

Expr Records::least(const Type& type) const {
  switch (type.kind) {
    case TypeKind::Record: {
      Exprs all;
      for (const mommie::Slot& slot : program_.records[type.index].fields) {
        all.push_back(least(slot.type));
      }
      return make(type, std::move(all));
    }
    case TypeKind::Set:
    case TypeKind::Map:
      return operation(Op::Set, type, {});
    case TypeKind::Seq:
      return operation(Op::Seq, type, {});
    case TypeKind::Option:
      return operation(Op::None, type, {});
    default:
      return {.type = type, .value = mommie::least_value(program_, type)};
  }
}

/// Only records and variables check their ranges, so the value passes through a record.
Expr Records::fitted(const Type& type, Expr value) {
  if (!mommie::may_not_fit(program_, value, type)) return value;
  const std::string name = "range check";
  const auto found = std::ranges::find_if(program_.records, [&](const mommie::Record& record) {
    return record.name == name && has_equal_ranges(record.fields.front().type, type);
  });
  const auto index = static_cast<std::uint32_t>(found - program_.records.begin());
  if (found == program_.records.end()) declare(name, {{"value", type}});
  return operation(Op::Field, type, {make({TypeKind::Record, index}, {std::move(value)})});
}

Expr Code::bound(const std::string& name, const Type& type) {
  return {.op = Op::Local, .type = type, .index = add_slot(frame_, {name, type})};
}

Expr Code::let(const std::string& name, Expr value) {
  const mommie::Slot slot{name, value.type};
  return let(slot, std::move(value));
}

Expr Code::let(const mommie::Slot& slot, Expr value) {
  Expr local = bound(slot.name, slot.type);
  block_->push_back({.index = local.index, .values = {std::move(value)}});
  return local;
}

Expr Code::choose(const std::string& name, Expr set) {
  const Type type = set.type.arguments.front();
  return let(name, operation(Op::Choose, type, {std::move(set)}));
}

void Code::assign(const Expr& target, Expr value) {
  block_->push_back({.kind = target.op == Op::Local ? StatementKind::Update : StatementKind::Assign,
                     .index = target.index,
                     .values = {std::move(value)}});
}

void Code::output(std::uint32_t output, Exprs values) {
  block_->push_back({.kind = StatementKind::Output, .index = output, .values = std::move(values)});
}

std::vector<Statement> Code::nested(const Block& block) {
  std::vector<Statement> inner;
  std::vector<Statement>* const outer = std::exchange(block_, &inner);
  if (block) block();
  block_ = outer;
  return inner;
}

void Code::when(Expr condition, const Block& then, const Block& otherwise) {
  Statement branch{.kind = StatementKind::If, .values = {std::move(condition)}};
  branch.body = nested(then);
  branch.otherwise = nested(otherwise);
  block_->push_back(std::move(branch));
}

void Code::each(const Expr& bound, Expr collection, const Block& body) {
  Statement loop{
      .kind = StatementKind::For, .index = bound.index, .values = {std::move(collection)}};
  loop.body = nested(body);
  block_->push_back(std::move(loop));
}

struct Code::Included {
  const mommie::Role& role;
  const mommie::Frame& frame;
  const Exprs& variables;
  const OnOutput& on_output;
  Exprs locals;  ///< By slot of `frame`: the local that stands for it.
};

void Code::include(const mommie::Role& role, std::uint32_t transition, const Exprs& arguments,
                   const Exprs& variables, const OnOutput& on_output) {
  const mommie::Transition& source = role.transitions[transition];
  PARLEY_ASSERT(source.guards.empty() && source.parameters.size() == arguments.size());
  Included from{role, source.frame, variables, on_output, Exprs(source.frame.size())};
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    from.locals[source.parameters[i]] = let(source.frame[source.parameters[i]], arguments[i]);
  }
  copy(source.body, from);
}

void Code::copy(const std::vector<Statement>& block, Included& from) {
  for (const Statement& statement : block) copy(statement, from);
}

void Code::copy(const Statement& statement, Included& from) {
  Exprs values;
  for (const Expr& value : statement.values) values.push_back(copy(value, from));
  const std::uint32_t index = statement.index;
  switch (statement.kind) {
    case StatementKind::Let:
      from.locals[index] = let(from.frame[index], values.front());
      return;
    case StatementKind::Update:
      return assign(from.locals[index], values.front());
    case StatementKind::Assign: {
      const Expr& target = from.variables[index];
      const Type& type = target.type;
      if (statement.key.empty()) return assign(target, records_.fitted(type, values.front()));
      const Expr key = records_.fitted(type.arguments[0], copy(statement.key.front(), from));
      const Expr value = records_.fitted(type.arguments[1], values.front());
      return assign(target, operation(Op::Put, type, {target, key, value}));
    }
    case StatementKind::Output:
      for (std::size_t i = 0; i < values.size(); ++i) {
        values[i] = records_.fitted(from.role.outputs[index].parameters[i].type, values[i]);
      }
      return from.on_output(index, std::move(values));
    case StatementKind::If:
      return when(
          values.front(), [&] { copy(statement.body, from); },
          [&] { copy(statement.otherwise, from); });
    case StatementKind::For:
      from.locals[index] = bound(from.frame[index].name, from.frame[index].type);
      return each(from.locals[index], values.front(), [&] { copy(statement.body, from); });
    default:
      PARLEY_ASSERT(false && "an .ado source has no other statements");
  }
}

Expr Code::copy(Expr expression, Included& from) {
  rename(expression, from);
  return expression;
}

void Code::rename(Expr& expression, Included& from) {
  PARLEY_ASSERT(expression.op != Op::Definition || expression.role == mommie::nowhere);
  for (mommie::Binding& binding : expression.binders) {
    for (Expr& value : binding.value) rename(value, from);
    const mommie::Slot& slot = from.frame[binding.slot];
    from.locals[binding.slot] = bound(slot.name, slot.type);
    binding.slot = from.locals[binding.slot].index;
  }
  for (Expr& operand : expression.operands) rename(operand, from);
  if (expression.op != Op::Local && expression.op != Op::Variable) return;
  const Expr& local = (expression.op == Op::Local ? from.locals : from.variables)[expression.index];
  PARLEY_ASSERT(local.op == Op::Local);
  expression.op = Op::Local;
  expression.index = local.index;
  expression.role = mommie::nowhere;
}

}  // namespace parley::ado::model

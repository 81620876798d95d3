// SPDX-License-Identifier: Apache-2.0
//
// Builds and rewrites expressions and statements of the IR.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/lang/ado/front/tree.h"
#include "apps/lang/mommie/front/analyzer.h"

namespace parley::ado::front {

using mommie::Analyzer;
using mommie::Binding;
using mommie::boolean;
using mommie::Constant;
using mommie::counted;
using mommie::Definition;
using mommie::Enumeration;
using mommie::Expr;
using mommie::Frame;
using mommie::integer;
using mommie::literal;
using mommie::natural;
using mommie::nowhere;
using mommie::of;
using mommie::Op;
using mommie::principal;
using mommie::Program;
using mommie::PropertyKind;
using mommie::Record;
using mommie::record_type;
using mommie::Role;
using mommie::Scope;
using mommie::set_of;
using mommie::Slot;
using mommie::Statement;
using mommie::StatementKind;
using mommie::Symbol;
using mommie::SymbolTable;
using mommie::SymbolUse;
using mommie::Transition;
using mommie::TriggerForm;
using mommie::Type;
using mommie::TypeKind;
using mommie::Value;
using mommie::Variable;

inline std::uint32_t size_of(const auto& list) {
  return static_cast<std::uint32_t>(list.size());
}

std::vector<std::string> names_of(const auto& list) {
  std::vector<std::string> names;
  names.reserve(list.size());
  for (const auto& one : list) names.push_back(one.name);
  return names;
}

inline Type bytes_type() {
  return {.kind = TypeKind::Bytes};
}

inline Expr number_term(std::int64_t number, const SourceSpan& span) {
  return literal(natural(), Value{number}, span);
}

inline Expr slot_term(const Frame& frame, std::uint32_t slot, const SourceSpan& span) {
  return {.op = Op::Local, .type = frame[slot].type, .span = span, .index = slot};
}

template <class... Operands>
Expr term(Op op, Type type, const SourceSpan& span, Operands... operands) {
  Expr whole{.op = op, .type = std::move(type), .span = span};
  (whole.operands.push_back(std::move(operands)), ...);
  return whole;
}

/// A Let or an Update.
inline Statement slot_statement(StatementKind kind, std::uint32_t slot, Expr value,
                                const SourceSpan& span) {
  Statement result{.kind = kind, .span = span, .index = slot};
  result.values.push_back(std::move(value));
  return result;
}

inline Statement if_statement(Expr condition, std::vector<Statement> body) {
  Statement result{.kind = StatementKind::If, .span = condition.span, .body = std::move(body)};
  result.values.push_back(std::move(condition));
  return result;
}

inline bool writes_slot(const Statement& statement) {
  return statement.kind == StatementKind::Let || statement.kind == StatementKind::Update;
}

/// Calls `change` on every node, innermost first.
template <class Change>
void rewrite(Expr& expression, Change&& change) {
  for (Expr& operand : expression.operands) rewrite(operand, change);
  for (Binding& binding : expression.binders) rewrite(binding.value.front(), change);
  change(expression);
}

/// Makes the expression read shared variables from the record in slot 0 of the frame.
inline void read_from_record(Expr& expression, const Frame& frame) {
  rewrite(expression, [&](Expr& part) {
    if (part.op != Op::Variable) return;
    part.op = Op::Field;
    part.role = nowhere;
    part.operands.push_back(slot_term(frame, 0, part.span));
  });
}

/// Adds the name to `taken`, with a number at its end if it is already there.
inline std::string distinct_name(std::set<std::string>& taken, const std::string& wanted) {
  std::string name = wanted;
  for (std::size_t i = taken.size(); !taken.insert(name).second; ++i) {
    name = wanted + '_' + std::to_string(i);
  }
  return name;
}

}  // namespace parley::ado::front

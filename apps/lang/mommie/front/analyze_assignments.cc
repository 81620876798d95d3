// SPDX-License-Identifier: Apache-2.0
//
// Assignments. Later stages can assign a whole local, a whole variable, or one entry of a map
// variable. Any deeper target is lowered to one of these, with RecordOf and Put.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

Expr Analyzer::reusable(Expr value, std::string_view name, std::vector<Statement>& out,
                        Scope& scope) {
  const Expr* root = &value;
  while (root->op == Op::Field) root = &root->operands.front();
  for (const Op simple : {Op::Literal, Op::Constant, Op::Local, Op::Me, Op::Variable}) {
    if (root->op == simple) return value;
  }
  Expr local{.op = Op::Local,
             .type = value.type,
             .span = value.span,
             .index = hidden_slot(scope, name, value.type)};
  out.push_back({.kind = StatementKind::Let, .span = value.span, .index = local.index});
  out.back().values.push_back(std::move(value));
  return local;
}

/// A variable comes first, so that `x <- x` stores an input's value x in the variable x.
std::optional<Expr> Analyzer::assignment_base(const syntax::Name& name, const Scope& scope) {
  const RoleNames& names = role_names_[scope.role];
  if (const auto found = names.variables.find(name.text); found != names.variables.end()) {
    use(name.span, found->second.symbol);
    return Expr{.op = Op::Variable,
                .type = program_.roles[scope.role].variables[found->second.index].type,
                .span = name.span,
                .index = found->second.index,
                .role = scope.role};
  }
  if (name.text.empty()) return std::nullopt;
  const auto local = std::find_if(scope.locals.rbegin(), scope.locals.rend(),
                                  [&](const Scope::Local& one) { return one.name == name.text; });
  const bool is_local = local != scope.locals.rend();
  if (is_local && local->is_assignable) {
    use(name.span, local->symbol);
    return Expr{.op = Op::Local,
                .type = (*scope.frame)[local->slot].type,
                .span = name.span,
                .index = local->slot};
  }
  diagnostics_
      .error("M0160", name.span,
             "expected a VAR of the role before '<-', found '" + name.text + "'")
      .suggest(is_local
                   ? "a name from the trigger or from FOR cannot be assigned; copy it first: " +
                         text((*scope.frame)[local->slot].type) + " copy <- " + name.text + ';'
                   : nearest(name.text, names.variables));
  return std::nullopt;
}

std::optional<Expr> Analyzer::selected(Expr whole, const syntax::Selector& selector, Scope& scope) {
  const Type type = whole.type;
  if (type.kind == TypeKind::Unknown) return std::nullopt;
  const SourceSpan span = whole.span;
  Expr part{.op = selector.key.empty() ? Op::Field : Op::At, .span = selector.span};
  part.operands.push_back(std::move(whole));
  if (part.op == Op::At) {
    const bool is_map = type.kind == TypeKind::Map;
    if (!is_map && type.kind != TypeKind::Seq) {
      diagnostics_.error("M0161", span,
                         "expected a map or a sequence before '[', found " + text(type));
      return std::nullopt;
    }
    part.operands.push_back(typed(selector.key.front(), scope,
                                  is_map ? type.arguments[0] : integer(),
                                  is_map ? "the key" : "the position, from 0"));
    part.type = type.arguments.back();
    return part;
  }
  const std::string& field = selector.field.text;
  if (type.kind != TypeKind::Record) {
    diagnostics_.error("M0124", span,
                       "expected a record before '." + field + "', found " + text(type));
    return std::nullopt;
  }
  const Record& record = program_.records[type.index];
  if (type.proof != nowhere) {
    diagnostics_.error("M0210", selector.span, "a field of a proof cannot be assigned")
        .suggest("its issuers signed the record as it is; copy it to a plain '" + record.name +
                 "' first");
    return std::nullopt;
  }
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < record.fields.size(); ++i) {
    names.push_back(record.fields[i].name);
    if (names.back() != field) continue;
    use(selector.field.span, field_symbols_[type.index][i]);
    part.index = i;
    part.type = record.fields[i].type;
    return part;
  }
  diagnostics_
      .error("M0125", selector.field.span, "'" + record.name + "' has no field '" + field + "'")
      .suggest(did_you_mean(field, names))
      .note("its fields are " + listed(names, "and"));
  return std::nullopt;
}

Expr Analyzer::replaced(const Expr& part, Expr value) const {
  const Expr& whole = part.operands.front();
  if (part.op == Op::At) {
    Expr put{.op = Op::Put, .type = whole.type, .span = part.span, .operands = part.operands};
    put.operands.push_back(std::move(value));
    return put;
  }
  Expr record{.op = Op::RecordOf, .type = whole.type, .span = part.span, .index = whole.type.index};
  const std::vector<Slot>& fields = program_.records[record.index].fields;
  for (std::uint32_t i = 0; i < fields.size(); ++i) {
    record.operands.push_back({.op = Op::Field,
                               .type = fields[i].type,
                               .span = part.span,
                               .index = i,
                               .operands = {whole}});
  }
  record.operands[part.index] = std::move(value);
  return record;
}

void Analyzer::assign(const syntax::Statement& source, std::vector<Statement>& out, Scope& scope) {
  std::optional<Expr> base = assignment_base(source.name, scope);
  if (!base) return;
  const bool is_variable = base->op == Op::Variable;
  Statement result{.kind = is_variable ? StatementKind::Assign : StatementKind::Update,
                   .span = source.span,
                   .index = base->index};
  // The selectors that the statement itself can express.
  const std::size_t direct =
      is_variable && base->type.kind == TypeKind::Map && !source.path.empty() ? 1 : 0;
  const bool is_nested = source.path.size() > direct;
  Expr target = *std::move(base);
  std::size_t target_size = 1;
  for (const syntax::Selector& selector : source.path) {
    std::optional<Expr> part = selected(std::move(target), selector, scope);
    if (!part) return;
    target = *std::move(part);
    if (!is_nested) continue;
    const bool is_entry = target.op == Op::At;
    if (is_entry) target.operands[1] = reusable(std::move(target.operands[1]), "key", out, scope);
    const std::size_t copies =
        is_entry ? 1 : program_.records[target.operands[0].type.index].fields.size();
    target_size += 1;
    if (is_entry) for_each_expression(target.operands[1], [&](const Expr&) { ++target_size; });
    if (!may_expand(copies * target_size, source.span)) return;
  }
  Expr value = assigned_value(source, target.type, scope);
  // CHOOSE must remain the whole value of a Let or an Assign.
  if ((is_nested || !is_variable) && value.op == Op::Choose)
    value = reusable(std::move(value), "choice", out, scope);
  const Expr* part = &target;
  for (std::size_t depth = source.path.size(); depth > direct; --depth) {
    value = replaced(*part, std::move(value));
    part = &part->operands.front();
  }
  if (direct == 1) result.key.push_back(part->operands[1]);
  result.values.push_back(std::move(value));
  out.push_back(std::move(result));
}

}  // namespace parley::mommie

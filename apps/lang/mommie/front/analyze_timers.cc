// SPDX-License-Identifier: Apache-2.0
//
// Timers, their keys and their delays.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"

namespace parley::mommie {
namespace {

void find_keyed_timers(const std::vector<syntax::Statement>& block, std::set<std::string>& names) {
  for (const syntax::Statement& statement : block) {
    if (!statement.key.empty()) names.insert(statement.name.text);
    find_keyed_timers(statement.body, names);
    find_keyed_timers(statement.otherwise, names);
  }
}

/// The type of a key whose first use has this type. A later use may have any number.
Type inferred_key(Type type) {
  if (type.kind == TypeKind::Int) return integer();
  if (type.kind == TypeKind::Digest) return type;
  for (Type& argument : type.arguments) argument = inferred_key(std::move(argument));
  return type;
}

}  // namespace

/// A timer that is declared without a key takes the type of its key from the first START or STOP
/// that gives one. Until then, that type is unknown.
void Analyzer::declare_timers(const syntax::RoleSource& source, Role& role) {
  std::set<std::string> keyed;
  for (const syntax::Procedure& one : source.procedures) find_keyed_timers(one.body, keyed);
  for (const syntax::Transition& one : source.transitions) find_keyed_timers(one.body, keyed);
  for (const syntax::Timer& timer : source.timers) {
    std::optional<Type> key;
    if (!timer.key.empty()) {
      key = type(timer.key.front());
      refuse_proofs(*key, timer.key.front().span, "the key of a timer");
    } else if (keyed.contains(timer.name.text)) {
      key = Type{};
    }
    role.timers.push_back(timer.name.text);
    role.timer_keys.push_back(std::move(key));
  }
}

bool Analyzer::awaits_timer_key(const syntax::Transition& source, std::uint32_t role) const {
  if (source.event != syntax::EventForm::Timeout) return false;
  const auto found = role_names_[role].timers.find(source.event_name.text);
  if (found == role_names_[role].timers.end()) return false;
  const std::optional<Type>& key = program_.roles[role].timer_keys[found->second.index];
  return key && key->kind == TypeKind::Unknown;
}

void Analyzer::timeout_key(const syntax::Transition& source, Transition& result, Scope& scope) {
  const std::optional<Type> key = program_.roles[scope.role].timer_keys[result.event];
  const std::string& timer = source.event_name.text;
  const bool is_named = !source.parameters.empty();
  if (!key && !is_named) return;
  if (!key || (key->kind == TypeKind::Unknown && !diagnostics_.has_errors())) {
    diagnostics_
        .error("M0214", source.event_name.span,
               key ? "cannot infer the type of the key of '" + timer + "'"
                   : "the timer '" + timer + "' has no key")
        .suggest("declare the type of its key, such as TIMER " + timer + "[Principal];");
  }
  const Type type = key.value_or(Type{});
  result.parameters.push_back(is_named ? add_slot(scope, source.parameters.front(), type)
                                       : hidden_slot(scope, "key", type));
}

void Analyzer::timer_key(const syntax::Statement& source, Statement& result, Scope& scope) {
  std::optional<Type>& key = program_.roles[scope.role].timer_keys[result.index];
  if (!key) return;
  if (source.key.empty()) {
    diagnostics_.error("M0214", source.name.span, "expected a key for '" + source.name.text + "'")
        .suggest("the timer has one instance for each key: write " + source.name.text + "[key]");
    return;
  }
  result.key.push_back(typed(source.key.front(), scope, without_proofs(*key), "the timer's key"));
  if (key->kind != TypeKind::Unknown) return;
  key = inferred_key(without_proofs(result.key.front().type));
  refuse_proofs(*key, result.key.front().span, "the key of a timer");
}

void Analyzer::timer(const syntax::Statement& source, std::vector<Statement>& out, Scope& scope) {
  const bool starts = source.form == syntax::StatementForm::Start;
  Statement result{.kind = starts ? StatementKind::Start : StatementKind::Stop,
                   .span = source.span,
                   .after_min = source.after_min,
                   .after_max = source.after_max};
  const auto& table = role_names_[scope.role].timers;
  const auto found = table.find(source.name.text);
  if (found == table.end()) {
    diagnostics_
        .error("M0165", source.name.span, "the role has no TIMER '" + source.name.text + "'")
        .suggest(nearest(source.name.text, table));
    return;
  }
  use(source.name.span, found->second.symbol);
  result.index = found->second.index;
  timer_key(source, result, scope);
  for (const Tree& amount : source.values) {
    result.values.push_back(typed(amount, scope, integer(), "the duration"));
  }
  if (result.values.size() == 1) {
    const Expr amount = reusable(std::move(result.values.front()), "delay", out, scope);
    result.values = {amount, amount};
  }
  out.push_back(std::move(result));
}

}  // namespace parley::mommie

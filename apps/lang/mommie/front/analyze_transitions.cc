// SPDX-License-Identifier: Apache-2.0
//
// Triggers, and the patterns in them.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/front/durable.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

using syntax::Form;

Transition Analyzer::transition(const syntax::Transition& source, std::uint32_t role) {
  Transition result{.name = source.name.text, .span = source.span, .name_span = source.name.span};
  if (result.name.empty()) result.name = "Line" + std::to_string(source.span.begin.line);
  Scope scope{.frame = &result.frame, .role = role, .has_me = true};
  trigger(source, result, scope);
  const std::size_t visible = scope.locals.size();
  for (const syntax::Unless& one : source.unless) {
    result.unless.push_back({pattern(one.pattern, scope), one.reason});
    scope.locals.resize(visible);
  }
  for (const Tree& guard : source.guards) {
    std::vector<Expr> more = conjuncts(guard, scope);
    std::move(more.begin(), more.end(), std::back_inserter(result.guards));
  }
  scope.in_body = true;
  result.body = block(source.body, scope);
  result.cpp = source.cpp;
  result.cpp_span = source.cpp_span;
  result.durable = is_durable(program_, program_.roles[role], result);
  for_each_expression(result, [&](const Expr& part) { result.chooses |= part.op == Op::Choose; });
  check_any_fields(result);
  if (result.trigger != TriggerForm::Condition) return result;
  if (result.guards.empty()) {
    result.guards.push_back(literal(boolean(), Value::boolean(true), result.span));
  }
  check_condition_trigger(result);
  return result;
}

void Analyzer::check_condition_trigger(const Transition& transition) {
  bool assigns = false;
  for_each_statement(transition.body, [&](const Statement& statement) {
    assigns |= statement.kind == StatementKind::Assign;
  });
  if (assigns || diagnostics_.has_errors()) return;
  diagnostics_
      .error("M0215", transition.name_span,
             "'" + transition.name + "' waits for a condition alone, but assigns no variable")
      .suggest(
          "the transition fires whenever its condition holds, so its body must change a "
          "variable that makes the condition false");
}

void Analyzer::input_values(const syntax::Transition& source, Transition& result, Scope& scope) {
  const Signature& signature = program_.roles[scope.role].inputs[result.event];
  if (signature.parameters.size() != source.parameters.size()) {
    std::string given;
    for (const Slot& parameter : signature.parameters) {
      given += (given.empty() ? "" : ", ") + parameter.name;
    }
    diagnostics_
        .error("M0151", source.event_name.span,
               "expected " + counted(signature.parameters.size(), "name") + " for '" +
                   signature.name + "', found " + std::to_string(source.parameters.size()))
        .relate(signature.span, "declared here")
        .suggest("such as WHEN INPUT " + signature.name + '(' + given + ')');
  }
  for (std::size_t i = 0; i < source.parameters.size(); ++i) {
    const bool declared = i < signature.parameters.size();
    result.parameters.push_back(
        add_slot(scope, source.parameters[i], declared ? signature.parameters[i].type : Type{}));
  }
}

void Analyzer::trigger(const syntax::Transition& source, Transition& result, Scope& scope) {
  using syntax::EventForm;
  const Role& role = program_.roles[scope.role];
  const RoleNames& names = role_names_[scope.role];
  const bool input = source.event == EventForm::Input;
  switch (source.event) {
    case EventForm::None:
    case EventForm::Statement:
      result.trigger = TriggerForm::Statements;
      break;
    case EventForm::Start:
      result.trigger = TriggerForm::Start;
      break;
    case EventForm::Recover:
      result.trigger = TriggerForm::Recover;
      break;
    case EventForm::Condition:
      result.trigger = TriggerForm::Condition;
      break;
    case EventForm::Input:
    case EventForm::Timeout: {
      result.trigger = input ? TriggerForm::Input : TriggerForm::Timeout;
      const auto& table = input ? names.inputs : names.timers;
      const auto found = table.find(source.event_name.text);
      if (found == table.end()) {
        if (source.event_name.text.empty()) break;
        diagnostics_
            .error("M0150", source.event_name.span,
                   "role '" + role.name + "' has no " + (input ? "INPUT" : "TIMER") + " '" +
                       source.event_name.text + "'")
            .suggest(nearest(source.event_name.text, table));
        break;
      }
      use(source.event_name.span, found->second.symbol);
      result.event = found->second.index;
      input ? input_values(source, result, scope) : timeout_key(source, result, scope);
      break;
    }
  }
  if (source.clauses.size() > clauses_max) {
    diagnostics_.error(
        "M0159", source.clauses[clauses_max].span,
        "expected at most " + std::to_string(clauses_max) + " statements in one trigger");
  }
  // The names of all clauses first: the paper's `m == req` stands before the clause of `req`.
  result.clauses.resize(source.clauses.size());
  for (std::size_t i = 0; i < source.clauses.size(); ++i) {
    declare_clause(source.clauses[i], result.clauses[i], scope);
  }
  for (std::size_t i = 0; i < source.clauses.size(); ++i) {
    finish_clause(source.clauses[i], result.clauses[i], scope);
  }
}

Pattern Analyzer::pattern(const syntax::Pattern& source, Scope& scope) {
  Pattern result;
  declare_clause(source, result, scope);
  finish_clause(source, result, scope);
  return result;
}

void Analyzer::declare_clause(const syntax::Pattern& source, Pattern& pattern, Scope& scope) {
  pattern.span = source.span;
  if (program_.patterns_count == patterns_max) {
    diagnostics_.error("M0159", source.span,
                       "expected at most " + std::to_string(patterns_max) + " patterns");
  }
  pattern.number = program_.patterns_count++;
  pattern.record = nowhere;
  const auto type = types_.find(source.type.text);
  if (type != types_.end() && type->second.type.kind == TypeKind::Record) {
    pattern.record = type->second.type.index;
    use(source.type.span, type->second.symbol);
  } else {
    // Of a hole in the tree nobody hears, but what follows has to know.
    diagnostics_
        .error("M0152", source.type.span, "expected a RECORD, found '" + source.type.text + "'")
        .suggest(nearest(source.type.text, types_));
  }
  const bool merges = source.issuer_form != syntax::IssuerForm::One;
  const Type issuers = merges ? set_of(principal()) : principal();
  pattern.names_issuers = source.issuers_name.has_value();
  pattern.issuers_slot = source.issuers_name ? add_slot(scope, *source.issuers_name, issuers)
                                             : hidden_slot(scope, "issuer", issuers);
  const bool sound = pattern.record != nowhere;
  Type record = sound ? record_type(pattern.record) : Type{};
  if (sound && source.is_proof) {
    record = proof_type(source, true);
    pattern.proof = record.proof;
  }
  std::string hidden = sound ? program_.records[pattern.record].name : "record";
  if (!hidden.empty()) hidden[0] = static_cast<char>(hidden[0] | 0x20);
  pattern.record_slot =
      source.name ? add_slot(scope, *source.name, record) : hidden_slot(scope, hidden, record);
}

void Analyzer::finish_clause(const syntax::Pattern& source, Pattern& pattern, Scope& scope) {
  source.is_proof ? proof_clause(source, pattern, scope) : issuers(source, pattern, scope);
  if (source.verifier) {
    pattern.verifiers = set_of_principals(*source.verifier, scope, "the verifier");
    const bool me = source.verifier->form == Form::Word && source.verifier->text == "ME";
    if (scope.has_me && !me) {
      diagnostics_.error("M0153", source.verifier->span, "expected ME as the verifier")
          .suggest("a node can match only statements that are addressed to it");
    }
  }
  if (source.auditor) {
    const bool noone = source.auditor->form == Form::Word && source.auditor->text == "NOONE";
    if (!noone) pattern.auditors = set_of_principals(*source.auditor, scope, "the auditor");
  }
  if (pattern.record == nowhere) return;
  const Pattern* outer = std::exchange(scope.pattern, &pattern);
  for (const Tree& one : source.constraints) constraint(one, pattern, scope);
  std::sort(pattern.any_fields.begin(), pattern.any_fields.end());
  scope.pattern = outer;
  if (!pattern.merges()) return;
  for (const Expr& one : pattern.constraints) {
    for_each_expression(one, [&](const Expr& part) {
      const bool issuers = part.op == Op::Local && part.index == pattern.issuers_slot;
      if (issuers) report_quorum_issuer(part.span);
    });
  }
}

/// Whoever compares a field with itself meant a variable of that name.
void Analyzer::report_hidden_variable(const Expr& constraint, const Pattern& pattern) {
  if (constraint.operands.size() != 2) return;
  const std::uint32_t field = plain_field(constraint.operands[0], pattern);
  if (field == nowhere || field != plain_field(constraint.operands[1], pattern)) return;
  const Record& record = program_.records[pattern.record];
  diagnostics_
      .error("M0136", constraint.span,
             "'" + record.fields[field].name + "' refers to the field of '" + record.name +
                 "' on both sides")
      .suggest("inside {{ }} a field hides a variable of the same name; compare them in a WHERE");
}

void Analyzer::report_quorum_issuer(const SourceSpan& span) {
  diagnostics_
      .error("M0158", span, "the constraints of a quorum pattern cannot depend on its issuers")
      .suggest("name the issuers, as in 'q: R >= 2', and test them in a WHERE");
}

/// The issuers of a quorum may differ in its ANY fields, so that its one record says nothing
/// of these.
void Analyzer::check_any_fields(const Transition& transition) {
  if (transition.clauses.size() > clauses_max) return;  // Reported, and of no end here.
  for (const Pattern& quorum : transition.clauses) {
    if (!quorum.merges() || quorum.any_fields.empty()) continue;
    const auto is_record = [&](const Expr& part) {
      return part.op == Op::Local && part.index == quorum.record_slot;
    };
    const Expr* looked_into = nullptr;  // The record, where one of its fields is read.
    const auto look = [&](const Expr& part) {
      const bool is_field = part.op == Op::Field && is_record(part.operands[0]);
      if (is_field) looked_into = &part.operands[0];
      const bool is_any = is_field && std::binary_search(quorum.any_fields.begin(),
                                                         quorum.any_fields.end(), part.index);
      const bool is_whole = is_record(part) && &part != looked_into;
      if (is_any || is_whole) report_any_field(part.span, quorum);
    };
    for (const Pattern& clause : transition.clauses) {
      if (&clause != &quorum) for_each_expression(clause, look);
    }
    for (const Unless& unless : transition.unless) for_each_expression(unless.pattern, look);
    for (const Expr& guard : transition.guards) for_each_expression(guard, look);
    for_each_statement(transition.body,
                       [&](const Statement& statement) { for_each_expression(statement, look); });
  }
}

void Analyzer::report_any_field(const SourceSpan& span, const Pattern& quorum) {
  const Record& record = program_.records[quorum.record];
  std::vector<std::string> fields;
  for (const std::uint32_t field : quorum.any_fields) fields.push_back(record.fields[field].name);
  diagnostics_
      .error("M0157", span, "the quorum's issuers need not agree on " + listed(fields, "and"))
      .relate(quorum.span, "ANY is used here")
      .suggest("use KNOWN SET OF [r: R == 1, ME, NOONE] " + record.name +
               " to read each issuer's statement");
}

void Analyzer::issuers(const syntax::Pattern& source, Pattern& pattern, Scope& scope) {
  using Source = syntax::IssuerForm;
  if (source.issuer_form == Source::One) {
    if (is_undeclared(source.issuers, scope)) {
      const std::string& name = source.issuers.text;
      const std::string meant = nearest(name, [&] { return visible_names(scope); });
      diagnostics_.error("M0123", source.issuers.span, "'" + name + "' is not declared")
          .suggest(!meant.empty()
                       ? meant
                       : "to name one member of a set, write [" + name + ": N == 1, ME, NOONE]");
      add_slot(scope, {name, source.issuers.span}, principal());  // As it was meant.
      pattern.issuers = {.span = source.issuers.span};
      return;
    }
    Expr who = expression(source.issuers, scope, source.any_of_set ? set_of(principal()) : Type{});
    if (source.any_of_set || who.type.kind == TypeKind::Set) {
      pattern.form = IssuerForm::AnyOf;
      mismatch(who, set_of(principal()), "the set of possible issuers");
      if (!source.any_of_set) {
        diagnostics_.error("M0154", who.span, "expected one issuer or a quorum, found a set")
            .suggest("write 'c: " + std::string{"C == 1'"} +
                     " for any one member, or 'R >= 2' for a quorum of two");
      }
    } else {
      mismatch(who, principal(), "the issuer");
    }
    pattern.issuers = std::move(who);
    return;
  }
  pattern.form = source.issuer_form == Source::Weight ? IssuerForm::Weight : IssuerForm::Quorum;
  pattern.count = typed(source.count, scope, integer(), "the number of issuers");
  if (pattern.form == IssuerForm::Weight) {
    const Type weights{.kind = TypeKind::Map, .arguments = {principal(), natural()}};
    Expr map = typed(source.issuers, scope, weights, "the weights");
    if (map.op != Op::Constant) {
      diagnostics_.error("M0155", map.span, "expected a CONSTANT Map<Principal, Nat> of weights");
    }
    pattern.weights = map.index;
    pattern.issuers = {.op = Op::Keys, .type = set_of(principal()), .span = map.span};
    pattern.issuers.operands.push_back(std::move(map));
    return;
  }
  pattern.issuers = typed(source.issuers, scope, set_of(principal()), "the quorum's members");
  if (source.issuer_form == Source::MoreThan) {
    // R > n is R >= n + 1: later stages know one of them.
    Expr more{.op = Op::Plus, .type = integer(), .span = pattern.count.span};
    more.operands = {std::move(pattern.count),
                     literal(natural(), Value{std::int64_t{1}}, more.span)};
    pattern.count = std::move(more);
  }
}

void Analyzer::constraint(const Tree& source, Pattern& pattern, Scope& scope) {
  const auto is_any = [](const Tree& tree) {
    return tree.form == Form::Word && tree.text == "ANY";
  };
  const bool any = source.form == Form::Operator && source.text == "==" &&
                   (is_any(source.operands[0]) || is_any(source.operands[1]));
  if (!any) {
    std::vector<Expr> more = conjuncts(source, scope);
    for (const Expr& one : more) report_hidden_variable(one, pattern);
    std::move(more.begin(), more.end(), std::back_inserter(pattern.constraints));
    return;
  }
  const Tree& field = source.operands[is_any(source.operands[0]) ? 1 : 0];
  const auto& fields = program_.records[pattern.record].fields;
  const auto found = std::find_if(fields.begin(), fields.end(),
                                  [&](const Slot& slot) { return slot.name == field.text; });
  if (found == fields.end() || field.form != Form::Name) {
    diagnostics_.error(
        "M0156", field.span,
        "expected a field of '" + program_.records[pattern.record].name + "' before '== ANY'");
    return;
  }
  if (pattern.proof != nowhere) {
    diagnostics_.error("M0212", source.span, "a PROOF cannot have a field that is ANY")
        .suggest("all issuers of a proof have signed the same record; remove this constraint");
    return;
  }
  pattern.any_fields.push_back(static_cast<std::uint32_t>(found - fields.begin()));
  use(field.span, field_symbols_[pattern.record][pattern.any_fields.back()]);
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// What must hold, the instances to check it on, and what the program needs of others.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/walk.h"
#include "apps/text/suggestion.h"

namespace parley::mommie {
namespace {

/// Whether there is no end to the type's values.
bool has_no_end(const Program& program, const Type& type) {
  const auto is_endless_part = [&](const Type& part) { return has_no_end(program, part); };
  switch (type.kind) {
    case TypeKind::Int:
      return type.is_endless();
    case TypeKind::Bytes:
    case TypeKind::Seq:
    case TypeKind::Digest:
      return true;
    case TypeKind::Record: {
      const auto& fields = program.records[type.index].fields;
      return std::any_of(fields.begin(), fields.end(),
                         [&](const Slot& field) { return is_endless_part(field.type); });
    }
    default:
      return std::any_of(type.arguments.begin(), type.arguments.end(), is_endless_part);
  }
}

}  // namespace

void Analyzer::properties() {
  std::map<std::string, Named> invariants;
  const std::size_t first = program_.properties.size();
  for (const syntax::PropertySource& source : source_.properties) {
    Property property{
        .name = source.name.text, .span = source.name.span, .is_lemma = source.is_lemma};
    claim(global_names_, source.name);
    switch (source.form) {
      case syntax::PropertyForm::Invariant:
        property.kind = PropertyKind::Invariant;
        break;
      case syntax::PropertyForm::LeadsTo:
        property.kind = PropertyKind::LeadsTo;
        break;
      case syntax::PropertyForm::Sometimes:
        property.kind = PropertyKind::Sometimes;
        break;
    }
    const bool invariant = property.kind == PropertyKind::Invariant;
    const char* keyword = source.is_lemma ? "LEMMA " : invariant ? "INVARIANT " : "PROPERTY ";
    const std::uint32_t symbol =
        declare(Symbol::Kind::Property, source.name, keyword + source.name.text);
    Scope scope{.frame = &property.frame, .has_world = true, .may_prime = invariant};
    for (const Tree& part : source.parts) {
      const bool cause = property.kind == PropertyKind::LeadsTo && property.parts.empty();
      scope.binds = cause ? &property : nullptr;
      property.parts.push_back(typed(part, scope, boolean(), "a property"));
    }
    for (const Expr& part : property.parts) {
      for_each_expression(part, [&](const Expr& one) {
        if (one.op == Op::Next) property.kind = PropertyKind::Step;
      });
    }
    if (property.kind == PropertyKind::Invariant) {
      invariants.emplace(property.name,
                         Named{static_cast<std::uint32_t>(program_.properties.size()), symbol});
    }
    program_.properties.push_back(std::move(property));
  }
  for (std::size_t i = 0; i < source_.properties.size(); ++i) {
    for (const syntax::Name& hint : source_.properties[i].hints) {
      if (const auto found = invariants.find(hint.text); found != invariants.end()) {
        use(hint.span, found->second.symbol);
        program_.properties[first + i].hints.push_back(found->second.index);
        continue;
      }
      diagnostics_
          .error("M0221", hint.span,
                 "expected a LEMMA or an INVARIANT without primes, found '" + hint.text + "'")
          .suggest(nearest(hint.text, invariants));
    }
  }
}

void Analyzer::audits() {
  for (const syntax::AuditSource& source : source_.audits) {
    Audit audit{.name = source.name.text, .span = source.name.span};
    const auto type = types_.find(source.record.text);
    if (type == types_.end() || type->second.type.kind != TypeKind::Record) {
      diagnostics_.error("M0152", source.record.span,
                         "expected a RECORD, found '" + source.record.text + "'");
      continue;
    }
    use(source.record.span, type->second.symbol);
    audit.record = type->second.type.index;
    Record& record = program_.records[audit.record];
    for (const syntax::Name& part : source.key) {
      const auto field = std::find_if(record.fields.begin(), record.fields.end(),
                                      [&](const Slot& slot) { return slot.name == part.text; });
      if (part.text != "ISSUER" && field == record.fields.end()) {
        diagnostics_.error("M0110", part.span,
                           "expected a field of '" + record.name + "', found '" + part.text + "'");
        continue;
      }
      audit.key.push_back(part.text == "ISSUER"
                              ? nowhere
                              : static_cast<std::uint32_t>(field - record.fields.begin()));
      if (audit.key.back() != nowhere) {
        use(part.span, field_symbols_[audit.record][audit.key.back()]);
      }
    }
    record.auditable = true;
    record.auditable_because = source.name.span;
    program_.audits.push_back(std::move(audit));
  }
}

void Analyzer::tests() {
  for (const syntax::TestSource& source : source_.tests) {
    Test test{.name = source.name.text, .span = source.name.span};
    claim(global_names_, source.name);
    declare(Symbol::Kind::Test, source.name, "TEST " + source.name.text);
    Scope scope{.frame = &test.frame, .has_world = true, .test = &test};
    std::map<std::string, SourceSpan> said;  // By what a line says something of, once.
    bool is_misspelt = false;                // So no constant is known to be left out.
    for (const syntax::TestLine& line : source.lines) {
      test_line(line, test, scope);
      is_misspelt |= line.word == "=" && !has_values(line.name.text);
      if (line.values.empty() || line.word == "SYMMETRIC" || line.word == "BOUND") continue;
      const auto [before, is_first] = said.emplace(line.word + line.name.text, line.span);
      if (is_first) continue;
      diagnostics_.error("M0174", line.span, "the test already has this setting")
          .relate(before->second, "first set here");
    }
    for (std::uint32_t constant = 0; constant < program_.constants.size(); ++constant) {
      const bool given =
          program_.constants[constant].value ||
          std::any_of(test.constants.begin(), test.constants.end(),
                      [&](const Test::Given& one) { return one.constant == constant; });
      if (given || is_misspelt) continue;
      diagnostics_
          .error("M0170", source.name.span,
                 "expected a value for '" + program_.constants[constant].name + "' in the test")
          .relate(program_.constants[constant].span, "declared here");
    }
    program_.tests.push_back(std::move(test));
  }
}

void Analyzer::test_line(const syntax::TestLine& line, Test& test, Scope& scope) {
  test.mentions_loss |= line.word == "LOSS";
  if (line.values.empty()) return;  // LOSS, which is always possible, or a fault.
  if (line.word == "=") return test_value(line, test, scope);
  if (line.word == "INPUT" || line.word == "TIMEOUT") return test_event(line, test, scope);
  if (line.word == "SYMMETRIC") {
    Expr set = expression(line.values.front(), scope);
    mismatch(set, set_of({}), "SYMMETRIC");
    test.symmetric.push_back(std::move(set));
    return;
  }
  if (line.word == "BOUND") {
    test.bounds.push_back(typed(line.values.front(), scope, boolean(), "BOUND"));
    return;
  }
  Expr count = typed(line.values.front(), scope, natural(), "the limit");
  if (line.word == "CRASH") {
    test.crashes = std::move(count);
    return;
  }
  const bool stops = line.word == "STOP";
  (stops ? test.stops : test.byzantine) = std::move(count);
  if (line.values.size() > 1) {
    (stops ? test.stops_among : test.byzantine_among) =
        typed(line.values[1], scope, set_of(principal()), "the nodes that may be faulty");
  }
}

void Analyzer::test_event(const syntax::TestLine& line, Test& test, Scope& scope) {
  const bool input = line.word == "INPUT";
  Expr count = typed(line.values.front(), scope, natural(), "the limit");
  bool found = false;
  for (std::uint32_t role = 0; role < role_names_.size(); ++role) {
    const auto& table = input ? role_names_[role].inputs : role_names_[role].timers;
    const auto event = table.find(line.name.text);
    if (event == table.end()) continue;
    found = true;
    use(line.name.span, event->second.symbol);
    (input ? test.inputs : test.timeouts).push_back({role, event->second.index, count});
  }
  if (!found && !line.name.text.empty()) {
    diagnostics_.error("M0171", line.name.span,
                       "no role has an " + line.word + " '" + line.name.text + "'");
  }
}

bool Analyzer::has_values(const std::string& name) const {
  const std::vector<std::string>& built_in = builtin_types();
  return constants_.contains(name) || types_.contains(name) ||
         std::find(built_in.begin(), built_in.end(), name) != built_in.end();
}

void Analyzer::test_value(const syntax::TestLine& line, Test& test, Scope& scope) {
  const std::string& name = line.name.text;
  if (const auto constant = constants_.find(name); constant != constants_.end()) {
    use(line.name.span, constant->second.symbol);
    const Type& type = program_.constants[constant->second.index].type;
    Expr value = typed(line.values.front(), scope, type, "'" + name + "'");
    test.constants.push_back({constant->second.index, std::move(value)});
    return;
  }
  if (!has_values(name)) {
    diagnostics_
        .error("M0173", line.name.span,
               "expected a CONSTANT or a type before '=', found '" + name + "'")
        .suggest(nearest(name, [&] {
          std::vector<std::string> names = builtin_types();
          for (const auto& [other, what] : types_) names.push_back(other);
          for (const auto& [other, what] : constants_) names.push_back(other);
          return names;
        }));
    return;
  }
  const syntax::TypeName of{.name = line.name, .span = line.name.span};
  Type type = this->type(of);
  if (type.kind == TypeKind::Unknown) return;
  Expr values = typed(line.values.front(), scope, set_of(type), "the values of '" + name + "'");
  test.domains.push_back({std::move(type), std::move(values)});
}

void Analyzer::needs() {
  mark_proved_records();
  mark_relayed_records();
  const auto auditable = [&](const Pattern& pattern) {
    Record& record = program_.records[pattern.record];
    if (!pattern.auditors || record.auditable) return;
    record.auditable = true;
    record.auditable_because = pattern.span;
  };
  std::vector<bool> published(program_.records.size());
  std::vector<bool> forgotten(program_.records.size());
  const auto each_transition = [&](auto&& visit) {
    for (const Role& role : program_.roles) {
      for (const Transition& transition : role.transitions) visit(transition);
    }
  };
  each_transition([&](const Transition& transition) {
    for (const Pattern& clause : transition.clauses) auditable(clause);
    for_each_expression(transition, [&](const Expr& expression) {
      for (const Pattern& pattern : expression.patterns) auditable(pattern);
    });
    for_each_statement(transition.body, [&](const Statement& statement) {
      if (statement.kind == StatementKind::Publish) published[statement.index] = true;
      if (statement.kind == StatementKind::Forget) forgotten[statement.index] = true;
    });
  });
  // What is declared of a statement must be enough for what is done with it.
  each_transition([&](const Transition& transition) {
    for_each_statement(transition.body, [&](const Statement& statement) {
      if (statement.kind != StatementKind::Publish || statement.auditors) return;
      const Record& record = program_.records[statement.index];
      if (!record.auditable) return;
      diagnostics_
          .error("M0180", statement.span,
                 "'" + record.name +
                     "' is published with NOONE as its auditors, but third parties must be able to "
                     "verify it")
          .relate(record.auditable_because, "required by this")
          .suggest("replace NOONE with the set of auditors");
    });
  });
  std::vector<std::string> growing;
  for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
    if (!published[record] || forgotten[record]) continue;
    if (has_no_end(program_, record_type(record))) growing.push_back(program_.records[record].name);
  }
  if (!growing.empty()) {
    diagnostics_
        .warning(
            "M0181", source_.name.span,
            "statements are never forgotten, so a node's memory grows: " + listed(growing, "and"))
        .suggest("use FORGET to drop statements whose KEY is below a number");
  }
}

}  // namespace parley::mommie

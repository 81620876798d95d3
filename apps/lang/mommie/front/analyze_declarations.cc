// SPDX-License-Identifier: Apache-2.0
//
// Types, records, constants, and what a role has besides its transitions.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/front/parser.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

std::uint32_t count(const auto& list) {
  return static_cast<std::uint32_t>(list.size());
}

constexpr std::size_t parts_max = 10'000;
constexpr std::size_t endless = parts_max + 1;

/// Whether this node of an expression sees more than one node of the deployment does.
bool looks_at_world(const Program& program, const Expr& part) {
  switch (part.op) {
    case Op::Published:
    case Op::PublishedSet:
    case Op::Faulty:
    case Op::Happened:
    case Op::VariableOf:
    case Op::DefinitionOf:
      return true;
    case Op::Definition:
      return part.role == nowhere && program.definitions[part.index].has_world;
    default:
      return false;
  }
}

bool mentions_faulty(const syntax::Expression& tree) {
  const auto in_binder = [](const syntax::Binder& binder) {
    return std::ranges::any_of(binder.value, mentions_faulty);
  };
  return (tree.form == syntax::Form::Word && tree.text == "FAULTY") ||
         std::ranges::any_of(tree.operands, mentions_faulty) ||
         std::ranges::any_of(tree.binders, in_binder);
}

/// The type with a digest in the place of each record that is being measured.
Type by_digest(Type type, const std::vector<std::size_t>& record_parts) {
  if (type.kind == TypeKind::Record && record_parts[type.index] == endless) {
    return of(TypeKind::Digest, record_type(type.index));
  }
  if (type.kind == TypeKind::Digest) return type;
  for (Type& argument : type.arguments) argument = by_digest(std::move(argument), record_parts);
  return type;
}

}  // namespace

void Analyzer::declare_types() {
  // Records first by name, so that types and fields may mention them in any order.
  for (const syntax::RecordSource& record : source_.records) {
    const std::uint32_t symbol =
        declare(Symbol::Kind::Record, record.name, "RECORD " + record.name.text);
    if (claim(global_names_, record.name)) {
      types_.emplace(record.name.text, NamedType{record_type(count(program_.records)), symbol});
    }
    program_.records.push_back(
        {.name = record.name.text, .span = record.name.span, .is_volatile = record.is_volatile});
  }
  for (const syntax::TypeSource& declared : source_.types) {
    Type type;
    if (!declared.alias.empty()) {
      type = this->type(declared.alias.front());
    } else {
      type = {.kind = TypeKind::Enum, .index = count(program_.enumerations)};
      Enumeration enumeration{.name = declared.name.text};
      for (const syntax::Name& member : declared.members) {
        if (!claim(global_names_, member)) continue;
        const std::uint32_t symbol = declare(Symbol::Kind::Value, member,
                                             declared.name.text + ' ' + member.text, nowhere, type);
        enum_members_.emplace(member.text,
                              EnumMember{type.index, count(enumeration.members), symbol});
        enumeration.members.push_back(member.text);
      }
      program_.enumerations.push_back(std::move(enumeration));
    }
    const std::uint32_t symbol = declare(Symbol::Kind::Type, declared.name,
                                         "TYPE " + declared.name.text + " = " + text(type));
    if (claim(global_names_, declared.name))
      types_.emplace(declared.name.text, NamedType{type, symbol});
  }
}

void Analyzer::declare_records() {
  for (std::uint32_t number = 0; number < source_.records.size(); ++number) {
    const syntax::RecordSource& source = source_.records[number];
    Record& record = program_.records[number];
    std::map<std::string, SourceSpan> taken;
    field_symbols_.emplace_back();
    for (const syntax::Parameter& field : source.fields) {
      claim(taken, field.name);
      Type type = this->type(field.type);
      const std::uint32_t symbol =
          declare(Symbol::Kind::Field, field.name,
                  text(type) + ' ' + record.name + '.' + field.name.text, nowhere, type);
      symbols_.symbols[symbol].record = number;
      field_symbols_.back().push_back(symbol);
      record.fields.push_back({field.name.text, std::move(type)});
    }
    for (const syntax::Name& part : source.key) {
      const auto field = std::find_if(record.fields.begin(), record.fields.end(),
                                      [&](const Slot& slot) { return slot.name == part.text; });
      if (part.text == "ISSUER") {
        record.key.push_back(nowhere);
      } else if (field != record.fields.end()) {
        record.key.push_back(static_cast<std::uint32_t>(field - record.fields.begin()));
        use(part.span, field_symbols_.back()[record.key.back()]);
      } else if (!part.text.empty()) {
        diagnostics_.error("M0110", part.span,
                           "expected a field of '" + record.name + "', found '" + part.text + "'");
      }
    }
  }
  record_parts_.resize(program_.records.size());
  for (std::uint32_t record = 0; record < program_.records.size(); ++record) measure(record, 0);
}

std::size_t Analyzer::measure(const Type& type, std::uint32_t depth) {
  if (type.kind == TypeKind::Digest) return 1;
  std::size_t parts = type.kind == TypeKind::Record ? measure(type.index, depth) : 1;
  for (const Type& argument : type.arguments) parts += measure(argument, depth);
  return std::min(parts, endless);
}

std::size_t Analyzer::measure(std::uint32_t record, std::uint32_t depth) {
  if (record_parts_[record] != 0) return record_parts_[record];
  if (depth > source_nesting_max) return endless;
  record_parts_[record] = endless;  // Whoever comes back here has found a circle.
  std::size_t parts = 1;
  for (std::size_t i = 0; i < program_.records[record].fields.size(); ++i) {
    Type& type = program_.records[record].fields[i].type;
    const std::size_t more = measure(type, depth + 1);
    if (parts + more < endless) {
      parts += more;
      continue;
    }
    Type instead = by_digest(type, record_parts_);
    const bool is_recursive = instead != type;
    // The first record of a chain has no parent.
    if (instead.kind == TypeKind::Digest) instead = of(TypeKind::Option, std::move(instead));
    diagnostics_
        .error("M0111", source_.records[record].fields[i].type.span,
               "'" + program_.records[record].name + "' contains itself or is too large")
        .suggest(is_recursive
                     ? "a record cannot contain itself, but it can contain a digest: " +
                           text(instead) + ' ' + program_.records[record].fields[i].name + ';'
                     : "refer to the other record by its digest or by its key");
    type = {};
  }
  return record_parts_[record] = parts;
}

void Analyzer::declare_constants() {
  for (const syntax::Variable& source : source_.constants) {
    Constant constant{
        .name = source.name.text, .span = source.name.span, .type = type(source.type)};
    const std::uint32_t symbol =
        declare(Symbol::Kind::Constant, source.name,
                "CONSTANT " + text(constant.type) + ' ' + source.name.text, nowhere, constant.type);
    refuse_proofs(constant.type, source.type.span, "a constant");
    if (!source.first.empty()) {
      Frame frame;
      Scope scope{.frame = &frame};
      constant.value = typed(source.first.front(), scope, constant.type, "the constant");
      refuse_digests(*constant.value, "the value of a constant");
    }
    if (claim(global_names_, source.name)) {
      constants_.emplace(constant.name, Named{count(program_.constants), symbol});
    }
    program_.constants.push_back(std::move(constant));
  }
}

void Analyzer::assumption(const Tree& tree) {
  const bool is_about_faults = mentions_faulty(tree) && !source_.roles.empty();
  // A conjunct about constants alone must be enforced, even beside one about FAULTY.
  if (is_about_faults && tree.form == syntax::Form::Operator && tree.text == "AND") {
    for (const Tree& conjunct : tree.operands) assumption(conjunct);
    return;
  }
  Frame frame;
  Scope scope{.frame = &frame, .has_world = is_about_faults};
  std::vector<Expr>& list = is_about_faults ? program_.fault_assumptions : program_.assumptions;
  list.push_back(typed(tree, scope, boolean(), "an assumption"));
  if (!is_about_faults) return refuse_digests(list.back(), "an assumption");
  for_each_expression(list.back(), [&](const Expr& part) {
    if (part.op == Op::Faulty || !looks_at_world(program_, part)) return;
    diagnostics_.error("M0222", part.span, "an assumption may use only constants and FAULTY");
  });
}

Signature Analyzer::signature(const syntax::Signature& source, Symbol::Kind kind,
                              std::uint32_t role) {
  Signature signature{.name = source.name.text, .span = source.name.span};
  std::string description;
  if (kind == Symbol::Kind::Function) {
    signature.result = type(source.result);
    refuse_proofs(signature.result, source.result.span, "the result of an EXTERNAL function");
    description = text(signature.result) + ' ';
  }
  description += source.name.text + '(';
  for (const syntax::Parameter& parameter : source.parameters) {
    if (!signature.parameters.empty()) description += ", ";
    Type type = this->type(parameter.type);
    if (kind == Symbol::Kind::Input) refuse_proofs(type, parameter.type.span, "an input");
    description += text(type) + ' ' + parameter.name.text;
    signature.parameters.push_back({parameter.name.text, std::move(type)});
  }
  declare(kind, source.name, description + ')', role);
  return signature;
}

Definition Analyzer::definition_head(const syntax::Definition& source, std::uint32_t role) {
  Definition head{.name = source.name.text,
                  .span = source.name.span,
                  .parameters_count = count(source.parameters)};
  std::string description = "DEFINE " + source.name.text;
  for (const syntax::Parameter& parameter : source.parameters) {
    head.frame.push_back({parameter.name.text, type(parameter.type)});
    description += (head.frame.size() == 1 ? "(" : ", ") + text(head.frame.back().type) + ' ' +
                   parameter.name.text;
  }
  if (!source.parameters.empty()) description += ')';
  if (role == nowhere) claim(global_names_, source.name);
  declare(Symbol::Kind::Definition, source.name, std::move(description), role);
  return head;
}

/// Definitions are analyzed in source order, so one may use those above it, and none itself.
Definition Analyzer::definition(const syntax::Definition& source, std::uint32_t role,
                                std::uint32_t number) {
  Definition result{.name = source.name.text,
                    .span = source.name.span,
                    .parameters_count = count(source.parameters)};
  Scope scope{.frame = &result.frame,
              .role = role,
              .has_me = role != nowhere,
              .has_world = role == nowhere,
              .defines = number};
  for (const syntax::Parameter& parameter : source.parameters) {
    add_slot(scope, parameter.name, type(parameter.type));
  }
  result.value = expression(source.value, scope);
  result.reads_state = role != nowhere;
  for_each_expression(result.value, [&](const Expr& part) {
    result.has_world |= role == nowhere && looks_at_world(program_, part);
  });
  return result;
}

void Analyzer::declare_role(const syntax::RoleSource& source, std::uint32_t number) {
  Role role{.name = source.name.text, .span = source.name.span};
  role.implements_object = source.implements_object;
  role.calls_object = source.calls_object;
  const std::uint32_t symbol = declare(Symbol::Kind::Role, source.name, "ROLE " + source.name.text);
  if (claim(global_names_, source.name)) roles_.emplace(role.name, Named{number, symbol});

  RoleNames names;
  std::map<std::string, SourceSpan> taken;
  const auto next_symbol = [&] { return count(symbols_.symbols); };
  for (const syntax::Variable& variable : source.variables) {
    Variable result{.name = variable.name.text,
                    .span = variable.name.span,
                    .type = type(variable.type),
                    .is_volatile = variable.is_volatile};
    if (claim(taken, variable.name)) {
      names.variables.emplace(result.name, Named{count(role.variables), next_symbol()});
    }
    declare(Symbol::Kind::Variable, variable.name,
            std::string{variable.is_volatile ? "VOLATILE " : ""} + "VAR " + text(result.type) +
                ' ' + result.name,
            number, result.type);
    role.variables.push_back(std::move(result));
  }
  declare_timers(source, role);
  for (std::uint32_t i = 0; i < source.timers.size(); ++i) {
    const syntax::Name& timer = source.timers[i].name;
    if (claim(taken, timer)) names.timers.emplace(timer.text, Named{i, next_symbol()});
    const std::optional<Type>& key = role.timer_keys[i];
    const bool shows_key = key && key->kind != TypeKind::Unknown;
    declare(Symbol::Kind::Timer, timer,
            "TIMER " + timer.text + (shows_key ? '[' + text(*key) + ']' : ""), number);
  }
  const auto signatures = [&](const auto& list, Symbol::Kind kind, auto& table, auto& into) {
    for (const syntax::Signature& one : list) {
      if (claim(taken, one.name)) table.emplace(one.name.text, Named{count(into), next_symbol()});
      into.push_back(signature(one, kind, number));
    }
  };
  signatures(source.functions, Symbol::Kind::Function, names.functions, role.functions);
  signatures(source.inputs, Symbol::Kind::Input, names.inputs, role.inputs);
  signatures(source.outputs, Symbol::Kind::Output, names.outputs, role.outputs);
  for (const syntax::Definition& one : source.definitions) {
    if (claim(taken, one.name)) {
      names.definitions.emplace(one.name.text, Named{count(role.definitions), next_symbol()});
    }
    role.definitions.push_back(definition_head(one, number));
  }
  for (std::uint32_t i = 0; i < source.procedures.size(); ++i) {
    const syntax::Name& procedure = source.procedures[i].name;
    if (claim(taken, procedure)) names.procedures.emplace(procedure.text, Named{i, next_symbol()});
    declare(Symbol::Kind::Procedure, procedure, "PROCEDURE " + procedure.text, number);
  }
  role_names_.push_back(std::move(names));
  program_.roles.push_back(std::move(role));
}

void Analyzer::define_role(const syntax::RoleSource& source, std::uint32_t number) {
  Frame members;
  Scope outside{.frame = &members};
  program_.roles[number].members =
      typed(source.members, outside, set_of(principal()), "the role's members");
  refuse_digests(program_.roles[number].members, "the members of a role");
  for (std::size_t i = 0; i < source.definitions.size(); ++i) {
    Definition result = definition(source.definitions[i], number, static_cast<std::uint32_t>(i));
    program_.roles[number].definitions[i] = std::move(result);
  }
  for (std::size_t i = 0; i < source.variables.size(); ++i) {
    Variable& variable = program_.roles[number].variables[i];
    if (source.variables[i].first.empty()) {
      diagnostics_
          .error("M0112", source.variables[i].name.span,
                 "expected an initial value for '" + variable.name + "'")
          .suggest("every variable needs one: VAR " + text(variable.type) + ' ' + variable.name +
                   " = ...;");
      continue;
    }
    Frame frame;
    Scope scope{.frame = &frame, .has_me = true};
    Expr first =
        typed(source.variables[i].first.front(), scope, variable.type, "the initial value");
    program_.roles[number].variables[i].first = std::move(first);
  }
  define_transitions(source, number);
  progress(number);
}

void Analyzer::define_transitions(const syntax::RoleSource& source, std::uint32_t number) {
  procedures_checked_.assign(source.procedures.size(), Checked::No);
  for (std::uint32_t i = 0; i < source.procedures.size(); ++i) check_procedure(number, i);
  program_.roles[number].transitions.resize(source.transitions.size());
  std::map<std::string, SourceSpan> taken;
  std::vector<std::size_t> postponed;
  const auto define = [&](std::size_t i) {
    Transition result = transition(source.transitions[i], number);
    program_.roles[number].transitions[i] = std::move(result);
  };
  const auto awaits = [&](std::size_t i) {
    return awaits_timer_key(source.transitions[i], number);
  };
  for (std::size_t i = 0; i < source.transitions.size(); ++i) {
    awaits(i) ? postponed.push_back(i) : define(i);
    const syntax::Name& name = source.transitions[i].name;
    if (name.text.empty()) continue;
    claim(taken, name);
    declare(Symbol::Kind::Transition, name, "TRANSITION " + name.text, number);
  }
  while (!postponed.empty()) {
    auto next = std::find_if_not(postponed.begin(), postponed.end(), awaits);
    if (next == postponed.end()) next = postponed.begin();  // Its definition reports the cause.
    define(*next);
    postponed.erase(next);
  }
}

}  // namespace parley::mommie

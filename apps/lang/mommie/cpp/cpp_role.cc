// SPDX-License-Identifier: Apache-2.0
//
// What a role has and does, without its patterns and bodies.
#include "apps/lang/mommie/cpp/cpp_role.h"

#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/interpreter.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

template <class List, class Print>
std::string braced(const List& list, Print&& print) {
  std::string text = "{";
  for (const auto& one : list) text += (text.size() == 1 ? "" : ", ") + print(one);
  return text + '}';
}

std::string joins_text(const std::vector<std::vector<JoinStep>>& joins) {
  return braced(joins, [](const std::vector<JoinStep>& steps) {
    return braced(steps, [](const JoinStep& step) {
      return "{.clause = " + std::to_string(step.clause) +
             ", .index = " + std::to_string(step.index) + '}';
    });
  });
}

std::string transition_text(const TransitionShape& shape, const std::string& note) {
  const auto number = [](std::uint16_t one) { return std::to_string(one); };
  std::string text = "{.name = " + cpp_literal(shape.name) + ", .fired = &" + note;
  switch (shape.trigger) {
    case TriggerKind::Statements:
      break;
    case TriggerKind::Submit:
      text += ", .trigger = TriggerKind::Submit, .port = PortId{" + number(shape.port.value) + '}';
      break;
    case TriggerKind::Timeout:
      text += ", .trigger = TriggerKind::Timeout, .timer = TimerId{" +
              std::to_string(shape.timer.value) + '}';
      break;
    case TriggerKind::Start:
      text += ", .trigger = TriggerKind::Start";
      break;
    case TriggerKind::Recover:
      text += ", .trigger = TriggerKind::Recover";
      break;
    case TriggerKind::Condition:
      text += ", .trigger = TriggerKind::Condition";
      break;
  }
  text += ", .patterns = " + braced(shape.patterns, number);
  text += ", .joins = " + joins_text(shape.joins);
  if (shape.reads != 0) text += ", .reads = " + cpp_bits(shape.reads);
  if (!shape.watches.empty()) text += ", .watches = " + braced(shape.watches, number);
  if (shape.waits_on_key) text += ", .waits_on_key = true";
  text += shape.durable ? ", .durable = true" : ", .durable = false";
  if (shape.chooses) text += ", .chooses = true";
  return text + "},";
}

}  // namespace

CppRole::CppRole(const Program& program, const CppNames& names, std::uint32_t role,
                 std::string source)
    : program_(program),
      names_(names),
      role_(program.roles[role]),
      own_(names.roles[role]),
      number_(role),
      source_(std::move(source)),
      uses_of_(program, role),
      plan_(plan_role(program, role)) {}

CppExpressions CppRole::expressions(const Frame& frame, std::set<std::uint32_t> updated) const {
  CppFrame of{frame, own_.scope};
  of.updated = std::move(updated);
  of.known = [this](const Expr& expression, const CppExpressions& in) {
    return known(expression, in);
  };
  return {program_, names_, std::move(of)};
}

CppText CppRole::write() {
  write_notes();
  out_.line("/// ROLE " + role_.name + ", " + line_of(program_, role_.span) + '.');
  const std::string base = has_cpp_bodies(role_) ? "CheckedRole" : "CompiledRole";
  out_.open("class " + own_.type + " final : public " + base + '<' + own_.type + ", " +
            names_.shared + '>');
  out_.access("public:");
  out_.line("using " + base + "::" + base + ';');
  out_.blank();
  write_shape();
  write_inputs();
  write_timer_keys();
  write_named_principals();
  write_proofs();
  write_proves();
  write_key();
  write_admits();
  write_enough();
  write_group_keys();
  write_index_keys();
  write_binding_keys();
  write_conditions();
  write_bodies();
  write_variables();
  out_.blank();
  out_.access("private:");
  write_definitions();
  write_events();
  write_forgetting();
  write_until();
  write_agreements();
  for (std::uint16_t i = 0; i < plan_.transitions.size(); ++i) {
    if (!plan_.transitions[i].quorums.empty()) write_quorums(i);
  }
  write_declarations();
  out_.close("};");
  out_.blank();
  return std::move(out_);
}

void CppRole::write_notes() {
  for (std::size_t i = 0; i < role_.transitions.size(); ++i) {
    const Transition& transition = role_.transitions[i];
    std::string fields = plan_.transitions[i].has_event ? "me" : "";
    for (const Pattern& clause : transition.clauses) {
      if (!fields.empty()) fields += ' ';
      fields += transition.frame[clause.issuers_slot].name;
    }
    out_.line("constexpr NoteDeclaration " + own_.notes[i] + "{" +
              cpp_literal(fired_note(program_, transition)) + ", " +
              cpp_literal(transition.name + " of a " + role_.name + " fired.") + ", " +
              cpp_literal(fields) + "};");
  }
  out_.blank();
}

void CppRole::write_shape() {
  const RoleShape shape = shape_of(program_, plan_);
  CppText body;
  body.open("static const RoleShape table =");
  if (!shape.transitions.empty()) {
    body.open(".transitions =");
    for (std::size_t i = 0; i < shape.transitions.size(); ++i) {
      body.line(transition_text(shape.transitions[i], own_.notes[i]));
    }
    body.close("},");
  }
  if (!shape.patterns.empty()) {
    body.open(".patterns =");
    for (std::size_t i = 0; i < shape.patterns.size(); ++i) {
      const PatternShape& pattern = shape.patterns[i];
      body.line("{.type = " + names_.records[pattern.type.value] + "::statement_type" +
                    (pattern.merges ? ", .merges = true" : "") +
                    (pattern.groups ? ", .groups = true" : "") + "},",
                line_of(program_, plan_.patterns[i].pattern->span));
    }
    body.close("},");
  }
  const auto index = [](const IndexShape& one) {
    return "{.pattern = " + std::to_string(one.pattern) + '}';
  };
  if (!shape.indexes.empty()) body.line(".indexes = " + braced(shape.indexes, index) + ',');
  const auto write_types = [&](const std::string& member, const std::vector<StatementType>& types) {
    const auto name = [&](StatementType type) {
      return names_.records[type.value] + "::statement_type";
    };
    if (!types.empty()) body.line('.' + member + " = " + braced(types, name) + ',');
  };
  write_types("volatile_types", shape.volatile_types);
  write_types("proved_types", shape.proved_types);
  write_types("relayed_types", shape.relayed_types);
  write_types("carrier_types", shape.carrier_types);
  body.close("};");
  body.line("return table;");
  out_.function("const RoleShape& shape", {}, " const override", body);
}

/// Where the records that the role forgets are, by their KEYs.
void CppRole::write_key() {
  const CppTypes types{program_, names_};
  CppText cases;
  for (std::size_t i = 0; i < program_.records.size(); ++i) {
    if (!plan_.forgets[i]) continue;
    const Record& record = program_.records[i];
    const auto field = [&](std::uint32_t part) {
      return "as<" + names_.records[i] + ">(said)." + names_.fields[i][part];
    };
    cases.open("case " + std::to_string(i) + ':');
    cases.line("RecordKey found{.number = static_cast<std::uint64_t>(" + field(record.key.back()) +
               ")};");
    if (record.key.size() > 1) cases.line("Writer prefix{found.prefix};");
    for (std::size_t part = 0; part + 1 < record.key.size(); ++part) {
      const std::uint32_t number = record.key[part];
      cases.line("write_value(prefix, " +
                 (number == nowhere ? "issuer"
                                    : field(number) + beside(types, record.fields[number].type)) +
                 ");");
    }
    cases.line("return found;");
    cases.close();
  }
  if (cases.empty()) return;
  CppText body;
  body.open("switch (type.value)");
  body.append(cases);
  body.line("default: return std::nullopt;");
  body.close();
  out_.function("std::optional<RecordKey> key",
                {{"StatementType", "type"}, {"PrincipalId", "issuer"}, {"const Record&", "said"}},
                " const override", body);
}

void CppRole::write_inputs() {
  if (role_.inputs.empty()) return;
  CppText cases;
  cases.open("switch (port.value)");
  const CppTypes types{program_, names_};
  for (std::size_t i = 0; i < role_.inputs.size(); ++i) {
    const Signature& input = role_.inputs[i];
    out_.blank();
    out_.line("/// INPUT " + input.name + ", " + line_of(program_, input.span) + '.');
    out_.open("struct " + own_.input_types[i]);
    write_members(input.parameters, own_.input_fields[i], types, out_);
    out_.close("};");
    cases.line("case " + std::to_string(i) + ": return decoded_values<" + own_.input_types[i] +
               ">(values);");
  }
  cases.line("default: return nullptr;");
  cases.close();
  out_.function("SharedRecord decode_input", {{"PortId", "port"}, {"ByteView", "values"}},
                " const override", cases);
  out_.blank();
}

void CppRole::write_timer_keys() {
  const CppTypes types{program_, names_};
  CppText body;
  for (std::size_t i = 0; i < role_.timer_keys.size(); ++i) {
    const std::optional<Type>& key = role_.timer_keys[i];
    if (!key) continue;
    body.line("if (which == " + own_.timers[i] + ") return parley::decoded_timer_key<" +
              types.name(*key) + ">(bytes" + beside(types, *key) + ");");
  }
  if (body.empty()) return;
  body.line("return nullptr;");
  out_.function("SharedRecord decode_timer_key", {{"TimerId", "which"}, {"ByteView", "bytes"}},
                " const override", body);
}

void CppRole::write_named_principals() {
  if (plan_.principals.empty()) return;
  const Frame no_slots;
  const CppExpressions in = expressions(no_slots);
  CppText body;
  body.line("take_undefined();");
  for (const auto& [name, value] : plan_.principals) {
    body.line("if (which == " + cpp_literal(name) + ") return ProgramFunctions::if_defined(" +
              in.print(value) + ");");
  }
  body.line("return std::nullopt;");
  out_.function("std::optional<PrincipalId> principal_named", {{"std::string_view", "which"}},
                " const override", body);
}

void CppRole::write_variables() {
  CppText visits;
  const CppTypes types{program_, names_};
  for (std::size_t i = 0; i < role_.variables.size(); ++i) {
    const Variable& variable = role_.variables[i];
    visits.line("visit({" + cpp_literal(variable.name) + (variable.is_volatile ? ", true" : "") +
                "}, role." + own_.variables[i] + beside(types, variable.type) + ");");
  }
  out_.blank();
  out_.function("static void variables", {{"auto&", "role"}, {"auto&&", "visit"}}, "", visits);
}

void CppRole::write_declarations() {
  for (std::size_t i = 0; i < role_.timers.size(); ++i) {
    out_.line("static constexpr TimerId " + own_.timers[i] + '{' + std::to_string(i) + "};");
  }
  for (std::size_t i = 0; i < role_.variables.size(); ++i) {
    const Variable& variable = role_.variables[i];
    const Frame frame = frame_of(variable.first);
    const CppExpressions in = expressions(frame);
    const std::string type = in.types().name(variable.type);
    const std::string first = in.fitted(variable.first, variable.type);
    out_.line(type + ' ' + own_.variables[i] + (first == type + "{}" ? "{}" : " = " + first) + ';',
              "VAR, " + line_of(program_, variable.span));
  }
}

void CppRole::write_definitions() {
  for (std::size_t i = 0; i < role_.definitions.size(); ++i) {
    write_definition(role_.definitions[i], own_.definitions[i],
                     expressions(role_.definitions[i].frame), out_);
  }
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// What transitions do, and the functions by which they do it.
#include <algorithm>

#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/cpp/cpp_role.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/execute.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

std::uint64_t variables_assigned(const std::vector<Statement>& block) {
  std::uint64_t variables = 0;
  for_each_statement(block, [&](const Statement& statement) {
    if (statement.kind == StatementKind::Assign) variables |= variable_bit(statement.index);
  });
  return variables;
}

/// Writes a copy of the assigned variables. Returns the expression for those that differ from it.
std::string compare_variables(const std::vector<std::string>& variables, std::uint64_t assigned,
                              CppText& out) {
  std::string copied;
  std::string changed = "std::uint64_t{0}";
  std::size_t count = 0;
  for (std::uint32_t i = 0; i < variables.size(); ++i) {
    if ((assigned & variable_bit(i)) == 0) continue;
    copied += (copied.empty() ? "" : ", ") + variables[i];
    changed += " | (std::get<" + std::to_string(count++) + ">(values) == " + variables[i] +
               " ? 0 : std::uint64_t{" + cpp_bits(variable_bit(i)) + "})";
  }
  if (count > 0) out.line("const auto values = std::make_tuple(" + copied + ");");
  return changed;
}

/// `200ms`
std::string duration(std::int64_t nanoseconds) {
  constexpr std::pair<std::int64_t, const char*> units[] = {
      {1'000'000'000, "s"}, {1'000'000, "ms"}, {1'000, "us"}, {1, "ns"}};
  for (const auto& [unit, name] : units) {
    if (nanoseconds % unit == 0) return std::to_string(nanoseconds / unit) + name;
  }
  return {};
}

}  // namespace

void CppRole::write_bodies() {
  CppText cases;
  cases.open("switch (which)");
  for (std::size_t i = 0; i < role_.transitions.size(); ++i) {
    const Transition& transition = role_.transitions[i];
    const bool counts = !plan_.transitions[i].quorums.empty();
    const std::string match = counts ? "counted" : "match";
    cases.open("case " + std::to_string(i) + ':');
    if (counts) {
      cases.line("std::vector<Match> counted(match.begin(), match.end());");
      cases.line(own_.counts[i] + "(counted);");
    }
    const std::uint64_t assigned = variables_assigned(transition.body);
    std::string changed =
        reports_exact_changes() ? "ProgramFunctions::take_changed()" : cpp_bits(assigned);
    if (transition.cpp) {
      if (reports_exact_changes()) changed = compare_variables(own_.variables, assigned, cases);
      cases.line("check(" + cpp_literal(transition.name) + ", [&](" + own_.type +
                 "& role) { role." + own_.transitions[i] + '(' + match + "); }, [&](" + own_.type +
                 "& role) { role." + own_.specs[i] + '(' + match + "); });");
    } else {
      if (const std::uint64_t compared = reassigned_variables(transition); compared != 0) {
        changed = "(ProgramFunctions::take_changed() & ~std::uint64_t{" + cpp_bits(compared) +
                  "}) | " + compare_variables(own_.variables, compared, cases);
      }
      cases.line(own_.transitions[i] + '(' + match + ");");
    }
    cases.line("return " + changed + ';');
    cases.close();
  }
  cases.line("default: return 0;");
  cases.close();
  out_.blank();
  out_.line("/// Returns the variables that it may have changed, as bits.");
  out_.function("std::uint64_t run", {{"std::uint16_t", "which"}, {"Binding", "match"}}, "", cases);
  for (std::uint16_t i = 0; i < role_.transitions.size(); ++i) write_body(i);
}

void CppRole::write_body(std::uint16_t number) {
  const Transition& transition = role_.transitions[number];
  std::set<std::uint32_t> updated;
  for_each_statement(transition.body, [&](const Statement& statement) {
    if (statement.kind == StatementKind::Update) updated.insert(statement.index);
  });
  const CppExpressions in = expressions(transition.frame, std::move(updated));
  CppText body;
  block(transition.body, in, body);
  const std::vector<CppParameter> parameters{{"Binding", "match"}};
  out_.blank();
  out_.line("/// TRANSITION " + transition.name + ", " + line_of(program_, transition.span) + '.');
  out_.function("void " + (transition.cpp ? own_.specs[number] : own_.transitions[number]),
                parameters, "", unpacked(number, in, body));
  if (!transition.cpp) return;
  CppText cpp;
  cpp.verbatim(*transition.cpp, file_of(program_, transition.cpp_span, source_),
               transition.cpp_span.begin.line);
  out_.line("/// Its BODY CPP.");
  out_.function("void " + own_.transitions[number], parameters, "",
                unpacked(number, in, names_.with_earlier_names(program_, *transition.cpp, cpp)));
}

void CppRole::block(const std::vector<Statement>& block, const CppExpressions& in, CppText& out) {
  // The last one first, so that a value knows whether somebody uses it.
  std::vector<CppText> texts(block.size());
  for (std::size_t i = block.size(); i > 0; --i) {
    const bool used = block[i - 1].kind == StatementKind::Let &&
                      std::any_of(texts.begin() + static_cast<std::ptrdiff_t>(i), texts.end(),
                                  [&](const CppText& text) {
                                    return text.mentions(in.slot(block[i - 1].index));
                                  });
    statement(block[i - 1], in, used, texts[i - 1]);
  }
  for (const CppText& text : texts) out.append(text);
}

void CppRole::statement(const Statement& statement, const CppExpressions& in, bool used,
                        CppText& out) {
  const auto value = [&](std::size_t i) { return in.print(statement.values[i]); };
  switch (statement.kind) {
    case StatementKind::Let:
      out.line(let(statement, in, used));
      break;
    case StatementKind::Assign:
      assign(statement, {.op = Op::Variable, .index = statement.index, .role = number_},
             role_.variables[statement.index].type, in, out);
      break;
    case StatementKind::Update:  // A local has no range to fit.
      assign(statement, {.op = Op::Local, .index = statement.index},
             without_ranges(in.type_of(statement.index)), in, out);
      break;
    case StatementKind::Publish:
      out.line(publish(statement, in));
      break;
    case StatementKind::Output:
      out.line(own_.outputs[statement.index] + '(' + in.list(statement.values) + ");");
      break;
    case StatementKind::Start:
    case StatementKind::Stop:
      out.line(timer(statement, in));
      break;
    case StatementKind::If:
      out.open("if (" + value(0) + ')');
      block(statement.body, in, out);
      if (!statement.otherwise.empty()) {
        out.otherwise();
        block(statement.otherwise, in, out);
      }
      out.close();
      break;
    case StatementKind::For: {
      CppText body;
      block(statement.body, in, body);
      const std::string all = in.iterated(statement.values[0], variables_assigned(statement.body));
      out.open("for (" + in.declared(statement.index, body.joined()) + " : " + all + ')');
      out.append(body);
      out.close();
      break;
    }
    case StatementKind::Forget:
      out.line(forget(statement, in));
      break;
  }
}

std::string CppRole::let(const Statement& statement, const CppExpressions& in, bool used) const {
  const Expr& value = statement.values[0];
  const std::string& name = in.slot(statement.index);
  const Type& type = in.type_of(statement.index);
  if (in.is_updated(statement.index)) {
    return "[[maybe_unused]] " + in.types().name(type) + ' ' + name + " = " + in.print(value) + ';';
  }
  // A reference to what does not change is as good as a copy.
  bool stays = is_path(value) && !in.reads_updated(value);
  for_each_expression(value, [&](const Expr& part) { stays &= part.op != Op::Variable; });
  return (used ? "" : "[[maybe_unused]] ") +
         (stays || is_small(type) ? in.declared(statement.index, name)
                                  : "const " + in.types().name(type) + ' ' + name) +
         " = " + in.print(value) + ';';
}

void CppRole::assign(const Statement& statement, const Expr& target, const Type& type,
                     const CppExpressions& in, CppText& out) {
  const std::string name = in.print(target);
  const Expr& value = statement.values[0];
  const bool reports = target.op == Op::Variable && reports_exact_changes();
  const std::string reported = '(' + cpp_bits(variable_bit(target.index)) + ", " + name + ", ";
  if (!statement.key.empty()) {
    const std::string next = in.fitted(value, type.arguments[1]);
    const std::string key = in.fitted(statement.key.front(), type.arguments[0]);
    return out.line((reports ? "ProgramFunctions::assign" + reported : name + ".put(") + key +
                    ", " + next + ");");
  }
  const auto is_itself = [&](const Expr& part) {
    return part.op == target.op && part.index == target.index;
  };
  if (is_itself(value)) return;
  const auto edit = [&](const std::string& function, const std::string& member) {
    const std::string call = name + '.' + function + '(' + member + ");";
    out.line(reports ? "ProgramFunctions::resize" + reported + "[&] { " + call + " });" : call);
  };
  // A collection that changes in one place is not made anew.
  if (!value.operands.empty() && is_itself(value.operands[0])) {
    if (value.op == Op::Append)
      return edit("append", in.fitted(value.operands[1], type.arguments[0]));
    if (value.op == Op::Tail && !reports)
      return out.line(name + " = tail(std::move(" + name + "));");
    const bool single = (value.op == Op::Union || value.op == Op::Without) &&
                        value.operands[1].op == Op::Set && value.operands[1].operands.size() == 1;
    if (single) {
      const Expr& member = value.operands[1].operands[0];
      // What the type has not, the set has not either: it is not made to fit.
      return value.op == Op::Union ? edit("insert", in.fitted(member, type.arguments[0]))
                                   : edit("erase", in.print(member));
    }
  }
  const std::string next = in.fitted(value, type);
  out.line(reports ? "ProgramFunctions::assign" + reported + next + ");"
                   : name + " = " + next + ';');
}

bool CppRole::reports_exact_changes() const {
  return has_trigger(program_, TriggerForm::Condition);
}

std::string CppRole::timer(const Statement& statement, const CppExpressions& in) const {
  const std::string& name = own_.timers[statement.index];
  std::string key;
  for (const Expr& given : statement.key) {
    const Type type = role_.timer_keys[statement.index].value_or(given.type);
    key = "parley::timer_key(" + in.fitted(given, type) + beside(in.types(), type) + ')';
  }
  if (statement.kind == StatementKind::Stop) {
    return "stop(" + name + (key.empty() ? "" : ", " + key) + ");";
  }
  const auto delay = [&](std::size_t i, std::int64_t unit) {
    if (statement.values.empty()) return duration(unit);
    return "parley::timer_delay(" + in.print(statement.values[i]) + ", " + duration(unit) + ')';
  };
  const std::string min = delay(0, statement.after_min);
  const std::string max = delay(1, statement.after_max);
  if (key.empty() && statement.values.empty()) {
    return "start(" + name + ", " + min + (max == min ? "" : ", " + max) + ");";
  }
  return "start({" + name + ", " + (key.empty() ? "std::nullopt" : key) + ", " + min + ", " + max +
         "});";
}

std::string CppRole::publish(const Statement& statement, const CppExpressions& in) const {
  const auto is_set_of = [](const std::optional<Expr>& set, std::size_t size) {
    return set && set->op == Op::Set && set->operands.size() == size;
  };
  const auto set = [&](const std::optional<Expr>& principals) -> std::string {
    return principals ? in.print(*principals) : "Set<PrincipalId>{}";
  };
  std::string audience = is_set_of(statement.verifiers, 1)
                             ? in.print(statement.verifiers->operands[0])
                             : set(statement.verifiers);
  const bool noone = !statement.auditors || is_set_of(statement.auditors, 0);
  if (!noone) audience = '{' + set(statement.verifiers) + ", " + set(statement.auditors) + '}';
  std::string text = "publish(" + audience + ", " + in.print(statement.values[0]);
  for (const Pattern& until : statement.patterns) {
    const Lookup& lookup = *plan_.lookups[plan_.number_of(until)];
    text += ", " + own_.untils.at(until.number) + '(';
    for (const std::uint32_t slot : slots_of(lookup.sought)) {
      text += (text.back() == '(' ? "" : ", ") + in.slot(slot);
    }
    text += ')';
  }
  return text + ");";
}

std::string CppRole::forget(const Statement& statement, const CppExpressions& in) const {
  const Pattern& pattern = statement.patterns.front();
  const std::string issuers = in.print(pattern.issuers);
  return own_.forgets[statement.index] + '(' +
         (pattern.form == IssuerForm::Principal ? "Set<PrincipalId>{" + issuers + '}' : issuers) +
         ", " + in.list(statement.values) + ");";
}

void CppRole::write_events() {
  const CppTypes types{program_, names_};
  const auto signature = [&](const Signature& one, std::vector<CppParameter>& parameters,
                             bool fits) {
    CppText body;
    const CppScope scope{&own_.scope};
    CppScope inside{&scope};
    for (const Slot& slot : one.parameters) {
      const std::string name = inside.claim(slot.name);
      const std::string numbers = beside(types, slot.type);
      parameters.push_back({types.parameter(slot.type), name});
      const bool may_not = fits && !numbers.empty() && slot.type.kind != TypeKind::Enum;
      body.line("write_value(out, " + (may_not ? "fitted(" + name + numbers + ')' : name) +
                numbers + ");");
    }
    return "[&](Writer& " + std::string{body.empty() ? "/*out*/" : "out"} + ") { " + body.joined() +
           '}';
  };
  for (std::size_t i = 0; i < role_.outputs.size(); ++i) {
    const Signature& output = role_.outputs[i];
    std::vector<CppParameter> parameters;
    CppText body;
    body.line("output(PortId{" + std::to_string(i) + "}, " + signature(output, parameters, true) +
              ");");
    out_.line("/// OUTPUT, " + line_of(program_, output.span) + '.');
    out_.function("void " + own_.outputs[i], parameters, "", body);
  }
  for (std::size_t i = 0; i < role_.functions.size(); ++i) {
    const Signature& function = role_.functions[i];
    std::vector<CppParameter> parameters;
    CppText body;
    body.line("return external<" + types.name(function.result) + ">(" + cpp_literal(function.name) +
              ", " + signature(function, parameters, false) + beside(types, function.result) +
              ");");
    out_.line("/// FUNCTION, " + line_of(program_, function.span) + '.');
    out_.function(types.name(function.result) + ' ' + own_.functions[i], parameters, "", body);
  }
}

/// A function for each type of record that the role forgets.
void CppRole::write_forgetting() {
  std::set<std::uint32_t> forgotten;
  for (const Transition& transition : role_.transitions) {
    for_each_statement(transition.body, [&](const Statement& statement) {
      if (statement.kind == StatementKind::Forget) forgotten.insert(statement.index);
    });
  }
  const CppTypes types{program_, names_};
  for (const std::uint32_t number : forgotten) {
    const Record& record = program_.records[number];
    CppScope inside{&own_.scope};
    std::vector<CppParameter> parameters{{"const Set<PrincipalId>&", "issuers"}};
    CppText prefix;
    for (const std::uint32_t part : record.key) {
      if (part == nowhere) {
        prefix.line("write_value(out, issuer);");
        continue;
      }
      const Slot& field = record.fields[part];
      parameters.push_back({types.parameter(field.type), inside.claim(field.name)});
      if (part == record.key.back()) continue;
      const std::string numbers = beside(types, field.type);
      const std::string& name = parameters.back().name;
      prefix.line("write_value(out, " +
                  (numbers.empty() ? name : "fitted(" + name + numbers + ')') + numbers + ");");
    }
    CppText body;
    body.line("forget(" + names_.records[number] + "::statement_type, [&](Writer& " +
              (prefix.empty() ? "/*out*/" : "out") + ") { " + prefix.joined() + "}, " +
              parameters.back().name + ");");
    out_.line("/// FORGET: all whose KEY is below.");
    if (record.key.front() == nowhere) {
      CppText each;
      each.open("for (const PrincipalId issuer : issuers)");
      each.append(body);
      each.close();
      body = std::move(each);
    }
    out_.function("void " + own_.forgets[number], parameters, "", body);
  }
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// What transitions do, and the functions by which they do it.
#include <algorithm>

#include "apps/lang/mommie/cpp_records.h"
#include "apps/lang/mommie/cpp_role.h"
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
    if (transition.cpp) {
      cases.line("check(" + cpp_literal(transition.name) + ", [&](" + own_.type +
                 "& role) { role." + own_.transitions[i] + '(' + match + "); }, [&](" + own_.type +
                 "& role) { role." + own_.specs[i] + '(' + match + "); });");
    } else {
      cases.line(own_.transitions[i] + '(' + match + ");");
    }
    cases.line("return " + cpp_bits(variables_assigned(transition.body)) + ';');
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
  const CppExpressions in = expressions(transition.frame);
  CppText body;
  block(transition.body, in, body);
  const std::vector<CppParameter> parameters{{"Binding", "match"}};
  out_.blank();
  out_.line("/// TRANSITION " + transition.name + ", " + line_of(transition.span) + '.');
  out_.function("void " + (transition.cpp ? own_.specs[number] : own_.transitions[number]),
                parameters, "", unpacked(number, in, body));
  if (!transition.cpp) return;
  CppText cpp;
  cpp.verbatim(*transition.cpp, source_, transition.cpp_span.begin.line);
  out_.line("/// Its BODY CPP.");
  out_.function("void " + own_.transitions[number], parameters, "", unpacked(number, in, cpp));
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
      assign(statement, in, out);
      break;
    case StatementKind::Publish:
      out.line(publish(statement, in));
      break;
    case StatementKind::Output:
      out.line(own_.outputs[statement.index] + '(' + in.list(statement.values) + ");");
      break;
    case StatementKind::Start: {
      const bool ranges = statement.after_max != statement.after_min;
      out.line("start(" + own_.timers[statement.index] + ", " + duration(statement.after_min) +
               (ranges ? ", " + duration(statement.after_max) : "") + ");");
      break;
    }
    case StatementKind::Stop:
      out.line("stop(" + own_.timers[statement.index] + ");");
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
  // A reference to what does not change is as good as a copy.
  bool stays = is_path(value);
  for_each_expression(value, [&](const Expr& part) { stays &= part.op != Op::Variable; });
  return (used ? "" : "[[maybe_unused]] ") +
         (stays || is_small(type) ? in.declared(statement.index, name)
                                  : "const " + in.types().name(type) + ' ' + name) +
         " = " + in.print(value) + ';';
}

void CppRole::assign(const Statement& statement, const CppExpressions& in, CppText& out) {
  const std::string& name = own_.variables[statement.index];
  const Type& type = role_.variables[statement.index].type;
  const Expr& value = statement.values[0];
  if (!statement.key.empty()) {
    const std::string next = in.fitted(value, type.arguments[1]);
    const std::string key = in.fitted(statement.key.front(), type.arguments[0]);
    out.line(name + ".put(" + key + ", " + next + ");");
    return;
  }
  const auto is_itself = [&](const Expr& part) {
    return part.op == Op::Variable && part.index == statement.index;
  };
  if (is_itself(value)) return;
  const auto one = [&](const Expr& part) {
    return '(' + in.fitted(part, type.arguments[0]) + ");";
  };
  // A collection that changes in one place is not made anew.
  if (!value.operands.empty() && is_itself(value.operands[0])) {
    if (value.op == Op::Append) return out.line(name + ".append" + one(value.operands[1]));
    if (value.op == Op::Tail) return out.line(name + " = tail(std::move(" + name + "));");
    const bool single = (value.op == Op::Union || value.op == Op::Without) &&
                        value.operands[1].op == Op::Set && value.operands[1].operands.size() == 1;
    if (single) {
      const Expr& member = value.operands[1].operands[0];
      // What the type has not, the set has not either: it is not made to fit.
      return out.line(value.op == Op::Union ? name + ".insert" + one(member)
                                            : name + ".erase(" + in.print(member) + ");");
    }
  }
  out.line(name + " = " + in.fitted(value, type) + ';');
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
    out_.line("/// OUTPUT, " + line_of(output.span) + '.');
    out_.function("void " + own_.outputs[i], parameters, "", body);
  }
  for (std::size_t i = 0; i < role_.functions.size(); ++i) {
    const Signature& function = role_.functions[i];
    std::vector<CppParameter> parameters;
    CppText body;
    body.line("return external<" + types.name(function.result) + ">(" + cpp_literal(function.name) +
              ", " + signature(function, parameters, false) + beside(types, function.result) +
              ");");
    out_.line("/// FUNCTION, " + line_of(function.span) + '.');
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

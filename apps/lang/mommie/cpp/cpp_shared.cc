// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>
#include <set>

#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/plan.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// How a constant is read from the plugin's configuration.
std::string configured(const Constant& constant, const std::string& name, const CppTypes& types) {
  const std::string key = '(' + cpp_literal(constant.name) + ')';
  const Type& type = constant.type;
  const bool group = type.kind == TypeKind::Set && type.arguments[0].kind == TypeKind::Principal;
  if (group) return name + "(config.group" + key + ')';
  switch (type.kind) {
    case TypeKind::Bool:
      return name + "(config.boolean" + key + ')';
    case TypeKind::Int:
      return name + "(config.integer" + key + ')';
    case TypeKind::Bytes:
      return name + "(text(config.text" + key + "))";
    case TypeKind::Principal:
      return name + "(only(config.group" + key + "))";
    default:
      return name + "(configured<" + types.name(type) + ">(config.text" + key +
             beside(types, type) + "))";
  }
}

/// Visits the expressions that a node may evaluate, without the definitions outside of roles.
template <class Visit>
void for_each_expression_run(const Program& program, Visit&& visit) {
  for (const ProofType& proof : program.proofs) {
    for_each_expression(proof.issuers, visit);
    for_each_expression(proof.count, visit);
  }
  for (std::uint32_t i = 0; i < program.definitions.size(); ++i) {
    if (names_principal(program.definitions[i])) visit(Expr{.op = Op::Definition, .index = i});
  }
  for (const Role& role : program.roles) {
    for_each_expression(role.members, visit);
    for (const Variable& variable : role.variables) for_each_expression(variable.first, visit);
    for (const Definition& definition : role.definitions)
      for_each_expression(definition.value, visit);
    for (const Transition& transition : role.transitions) for_each_expression(transition, visit);
  }
}

/// Definitions outside of roles that a node may run. The others are for properties.
std::set<std::uint32_t> definitions_run(const Program& program) {
  std::set<std::uint32_t> found;
  const std::function<void(const Expr&)> add = [&](const Expr& part) {
    if (part.op != Op::Definition || part.role != nowhere) return;
    if (!found.insert(part.index).second) return;
    for_each_expression(program.definitions[part.index].value, add);
  };
  for_each_expression_run(program, add);
  return found;
}

/// For what a BODY CPP did otherwise than its specification.
void write_words(const Program& program, const CppNames& names, CppText& out) {
  CppText cases;
  cases.line("const SharedRecord record = decode_record(type, bytes);");
  cases.line("if (record == nullptr) return \"malformed record\";");
  cases.open("switch (type.value)");
  for (std::size_t i = 0; i < program.records.size(); ++i) {
    cases.line("case " + std::to_string(i) + ": return " + cpp_literal(program.records[i].name) +
               " + in_words::of(as<" + names.records[i] + ">(*record));");
  }
  cases.line("default: return {};");
  cases.close();
  out.function("static std::string record_in_words",
               {{"StatementType", "type"}, {"ByteView", "bytes"}}, "", cases);
}

}  // namespace

void write_definition(const Definition& definition, const std::string& name,
                      const CppExpressions& in, CppText& out) {
  std::vector<CppParameter> parameters;
  for (std::uint32_t i = 0; i < definition.parameters_count; ++i) {
    parameters.push_back({in.types().parameter(definition.frame[i].type), in.slot(i)});
  }
  CppText body;
  for (std::string& line : in.returned(definition.value)) body.line(std::move(line));
  out.line("/// DEFINE, " + line_of(in.types().program(), definition.span) + '.');
  out.function(in.types().name(definition.value.type) + ' ' + name, parameters, " const", body);
}

Frame frame_of(const Expr& alone) {
  Frame frame;
  for_each_expression(alone, [&](const Expr& part) {
    for (const Binding& binding : part.binders) {
      if (frame.size() <= binding.slot) frame.resize(binding.slot + 1, {"value", {}});
      const Type& type = binding.value.front().type;
      frame[binding.slot].type = part.op == Op::Let ? type : type.arguments.front();
    }
  });
  return frame;
}

bool computes_digests(const Program& program) {
  bool found = false;
  const auto look = [&](const Expr& part) { found |= part.op == Op::DigestOf; };
  for_each_expression_run(program, look);
  for (const std::uint32_t number : definitions_run(program)) {
    for_each_expression(program.definitions[number].value, look);
  }
  return found;
}

bool has_cpp_bodies(const Role& role) {
  return std::any_of(role.transitions.begin(), role.transitions.end(),
                     [](const Transition& transition) { return transition.cpp.has_value(); });
}

bool has_cpp_bodies(const Program& program) {
  return std::any_of(program.roles.begin(), program.roles.end(),
                     [](const Role& role) { return has_cpp_bodies(role); });
}

CppText cpp_shared(const Program& program, const CppNames& names) {
  const CppTypes types{program, names};
  CppText out;
  std::string constants;
  for (std::size_t i = 0; i < program.constants.size(); ++i) {
    constants +=
        (i == 0 ? " : " : ", ") + configured(program.constants[i], names.constants[i], types);
  }
  out.line("/// What all roles share.");
  out.open("class " + names.shared + " : public ProgramFunctions");
  out.access("public:");
  out.line("explicit " + names.shared + "(const Config&" + (constants.empty() ? "" : " config") +
           ')' + constants + " {}");
  out.blank();
  CppText decoders;
  decoders.open("switch (type.value)");
  for (std::size_t i = 0; i < program.records.size(); ++i) {
    decoders.line("case " + std::to_string(i) + ": return decoded<" + names.records[i] +
                  ">(bytes);");
  }
  decoders.line("default: return nullptr;");
  decoders.close();
  out.line("/// Null: it is no record of this program.");
  out.function("static SharedRecord decode_record",
               {{"StatementType", "type"}, {"ByteView", "bytes"}}, "", decoders);
  if (has_cpp_bodies(program)) write_words(program, names, out);
  out.blank();
  const auto over = [&](const Frame& frame) {
    return CppExpressions{program, names, CppFrame{frame, names.scope}};
  };
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    const Expr& members = program.roles[i].members;
    const Frame frame = frame_of(members);
    out.line("Set<PrincipalId> " + names.roles[i].members + "() const { return " +
             over(frame).print(members) + "; }");
  }
  out.blank();
  out.access("protected:");
  write_proof_finders(program, names, out);
  for (const std::uint32_t number : definitions_run(program)) {
    const Definition& definition = program.definitions[number];
    write_definition(definition, names.definitions[number], over(definition.frame), out);
  }
  for (std::size_t i = 0; i < program.constants.size(); ++i) {
    const Constant& constant = program.constants[i];
    out.line(types.name(constant.type) + ' ' + names.constants[i] + ';',
             line_of(program, constant.span));
  }
  out.close("};");
  out.blank();
  return out;
}

}  // namespace parley::mommie

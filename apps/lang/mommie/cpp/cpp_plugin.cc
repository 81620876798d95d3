// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "apps/lang/cpp/cpp_plugin.h"
#include "apps/lang/joined_files.h"
#include "apps/lang/mommie/cpp/cpp.h"
#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/front/analyze.h"
#include "core/text/text.h"

namespace parley::mommie {
namespace {

const char* field_type(const Type& type) {
  const bool group = type.kind == TypeKind::Principal ||
                     (type.kind == TypeKind::Set && type.arguments[0].kind == TypeKind::Principal);
  if (group) return "PARLEY_FIELD_GROUP";
  if (type.kind == TypeKind::Bool) return "PARLEY_FIELD_BOOL";
  return type.kind == TypeKind::Int ? "PARLEY_FIELD_INT" : "PARLEY_FIELD_STRING";
}

/// The default as a deployment would write it. None where it is made of other constants: a
/// plugin's description is read before anything of it runs.
std::optional<std::string> default_of(const Constant& constant) {
  if (!constant.value || constant.value->op != Op::Literal) return std::nullopt;
  const Value& value = constant.value->value;
  switch (constant.type.kind) {
    case TypeKind::Bool:
      return value.truth() ? "true" : "false";
    case TypeKind::Int:
      return std::to_string(value.number());
    case TypeKind::Bytes: {
      std::string text{text_of(value.bytes())};
      const bool fits = is_printable(text) && text.find('|') == std::string::npos;
      return fits ? std::optional{std::move(text)} : std::nullopt;
    }
    default:
      return std::nullopt;
  }
}

std::string names_of(const std::vector<Signature>& signatures) {
  std::string list;
  for (const Signature& one : signatures)
    list += (list.empty() ? "" : ", ") + cpp_literal(one.name);
  return '{' + list + '}';
}

/// Returns whether there are any.
bool write_notes(const CppNames& names, CppText& out) {
  std::string list;
  for (const CppNames::RoleNames& role : names.roles) {
    for (const std::string& note : role.notes) list += (list.empty() ? "&" : ", &") + note;
  }
  if (list.empty()) return false;
  out.line("constexpr const NoteDeclaration* notes[] = {" + list + "};");
  out.blank();
  return true;
}

void write_needs(const Program& program, const CppNames& names, const SourceText& source,
                 CppText& out) {
  out.open("constexpr StatementNeed statement_needs[] =");
  for (std::size_t i = 0; i < program.records.size(); ++i) {
    const Record& record = program.records[i];
    const SourceSpan& because = record.auditable ? record.auditable_because : record.span;
    out.line('{' + names.records[i] + "::statement_type, " + cpp_literal(record.name) + ", " +
             (record.auditable ? "true" : "false") + ", " +
             cpp_literal(line_with_place(source, because)) + "},");
  }
  out.close("};");
  out.blank();
}

/// Inside a factory, its members would hide a class of the same name.
std::string in_full(const Program& program, const std::string& name) {
  return plugin_namespace(program) + "::" + name;
}

/// Declares `program`, from which a factory makes its roles.
void declare_program(const Program& program, const CppNames& names, const std::string& config,
                     CppText& out) {
  const bool checks = has_cpp_bodies(program);
  const bool hashes = computes_digests(program);
  out.line((checks || hashes ? "" : "const ") + in_full(program, names.shared) + " program{" +
           config + "};");
  if (checks) out.line("program.checks_bodies |= spec.checks_bodies;");
  if (hashes) out.line("program.ProgramFunctions::use_hash(spec.hash);");
}

/// Declares `role`, which consists of all roles that the node plays.
void choose_roles(const Program& program, const CppNames& names, CppText& out) {
  const bool may_combine = program.roles.size() > 1;
  out.line(may_combine ? "std::vector<::parley::RolePart> parts;" : "std::unique_ptr<Role> role;");
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    const Role& role = program.roles[i];
    const std::string made =
        "std::make_unique<" + in_full(program, names.roles[i].type) + ">(program, spec.self)";
    std::string part = "parts.push_back({" + made;
    for (const std::size_t count : {role.inputs.size(), role.outputs.size(), role.timers.size()}) {
      part.append(", ").append(std::to_string(count));
    }
    out.open("if (program." + names.roles[i].members + "().contains(spec.self))");
    out.line(may_combine ? part + "});" : "role = " + made + ';');
    out.close();
  }
  if (may_combine)
    out.line("std::unique_ptr<Role> role = ::parley::combine_roles(std::move(parts));");
}

void write_factory(const Program& program, const CppNames& names, CppText& out) {
  CppText roles;
  roles.line("const " + in_full(program, names.shared) + " program{config};");
  std::string list;
  CppText create;
  declare_program(program, names, "spec.config", create);
  choose_roles(program, names, create);
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    const CppNames::RoleNames& role = names.roles[i];
    list += (i == 0 ? "{" : ", {") + cpp_literal(program.roles[i].name) + ", program." +
            role.members + "(), " + names_of(program.roles[i].inputs) + ", " +
            names_of(program.roles[i].outputs) + '}';
  }
  create.line(
      "return spec.engine({.role = std::move(role), .component = spec.component, .hash = "
      "spec.hash});");
  roles.line("return {" + list + "};");
  out.open("class Factory final : public ProgramFactory");
  out.access("public:");
  out.function("std::vector<RoleMembers> roles", {{"const Config&", "config"}}, " const override",
               roles);
  out.line(std::string{"std::span<const StatementNeed> needs() const override { return "} +
           (program.records.empty() ? "{}" : "statement_needs") + "; }");
  out.function("std::unique_ptr<Machine> create", {{"const ProgramSpec&", "spec"}},
               " const override", create);
  write_cpp_source_function(out);
  out.close("};");
  out.blank();
}

void write_backend_role(const Program& program, const CppNames& names, std::size_t number,
                        CppText& out) {
  out.line("named.role_inputs = " + names_of(program.roles[number].inputs) + ';');
  out.line("named.role_outputs = " + names_of(program.roles[number].outputs) + ';');
  out.line("return spec.role_backend(std::make_unique<" +
           in_full(program, names.roles[number].type) + ">(program, spec.self), named);");
}

/// The roles' members are the object's members and clients, so a deployment gives no constants
/// for them.
void write_backend_factory(const Program& program, const CppNames& names, CppText& out) {
  CppText create;
  create.line("auto constants = spec.config.values();");
  for (const Role& role : program.roles) {
    if (!(role.implements_object || role.calls_object) || role.members.op != Op::Constant) continue;
    create.line("constants.insert_or_assign(" +
                cpp_literal(program.constants[role.members.index].name) +
                (role.calls_object ? ", spec.clients);" : ", spec.members);"));
  }
  declare_program(program, names, "Config{std::move(constants)}", create);
  create.line("BackendSpec named = spec;");
  const auto client = std::ranges::find_if(program.roles, &Role::calls_object);
  if (client != program.roles.end()) {
    create.open("if (spec.clients.contains(spec.self))");
    write_backend_role(program, names, static_cast<std::size_t>(client - program.roles.begin()),
                       create);
    create.close();
  }
  write_backend_role(program, names, *object_role(program), create);
  out.open("class Factory final : public BackendFactory");
  out.access("public:");
  out.line("std::uint32_t invokes_per_pull_max() const override { return 0; }");
  out.function("std::unique_ptr<Machine> create", {{"const BackendSpec&", "spec"}},
               " const override", create);
  write_cpp_source_function(out);
  out.close("};");
  out.blank();
}

std::string description(const Program& program, const SourceText& source) {
  const bool has_clients = std::ranges::any_of(program.roles, &Role::calls_object);
  const bool byzantine =
      has_clients || std::any_of(program.tests.begin(), program.tests.end(),
                                 [](const Test& test) { return test.byzantine.has_value(); });
  const bool object = object_role(program).has_value();
  return std::string{"PluginDescription{.kind = "} +
         (object ? "PARLEY_KIND_BACKEND" : "PARLEY_KIND_PROGRAM") +
         ", .name = " + cpp_literal(plugin_name(program)) + ", .version = " + cpp_version(source) +
         ", .maturity = PARLEY_PROGRAM_MATURITY" + ", .fault_model = PARLEY_FAULT_MODEL_" +
         (byzantine ? "BYZANTINE" : "CRASH") +
         (object ? ", .guarantees = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG" : "") +
         (object && has_clients ? " | PARLEY_GUARANTEE_BYZANTINE" : "") +
         ", .summary = " + cpp_column("Compiled from " + source.name + '.') + '}';
}

}  // namespace

void write_fields(const std::vector<Constant>& constants, const Program& program, CppText& out) {
  out.open("constexpr ::parley_field fields[] =");
  for (const Constant& constant : constants) {
    const Type& type = constant.type;
    const std::optional<std::string> given = default_of(constant);
    const bool bounded =
        type.kind == TypeKind::Int && (type.low != Type{}.low || type.high != Type{}.high);
    out.line('{' + cpp_literal(constant.name) + ", " + field_type(type) + ", " +
             (given ? "0, " + cpp_literal(*given) : "1, nullptr") + ", " +
             (bounded ? cpp_number(type.low) + ", " + cpp_number(type.high) : "0, 0") + ", " +
             cpp_column("CONSTANT " + type_text(program, type) + ' ' + constant.name) + "},");
  }
  out.close("};");
  out.blank();
}

std::optional<std::uint32_t> object_role(const Program& program) {
  for (std::uint32_t role = 0; role < program.roles.size(); ++role) {
    if (program.roles[role].implements_object) return role;
  }
  return std::nullopt;
}

CppText cpp_plugin(const Program& program, const CppNames& names, const SourceText& source) {
  const std::optional<std::uint32_t> object = object_role(program);
  std::vector<Constant> constants = program.constants;
  for (const Role& role : program.roles) {
    if (!(role.implements_object || role.calls_object) || role.members.op != Op::Constant) continue;
    const std::string& given = program.constants[role.members.index].name;
    std::erase_if(constants, [&](const Constant& each) { return object && each.name == given; });
  }
  CppText out;
  if (!constants.empty()) write_fields(constants, program, out);
  const bool has_notes = write_notes(names, out);
  write_cpp_source(source, out);
  if (object) {
    write_backend_factory(program, names, out);
  } else {
    if (!program.records.empty()) write_needs(program, names, source, out);
    write_factory(program, names, out);
  }
  out.line("#ifndef PARLEY_PROGRAM_MATURITY");
  out.line("#define PARLEY_PROGRAM_MATURITY PARLEY_MATURITY_EXPERIMENTAL");
  out.line("#endif");
  std::string text = description(program, source);
  if (!constants.empty()) text = "with_fields(" + text + ", fields)";
  if (has_notes) text = "with_notes(" + text + ", notes)";
  out.line("constexpr PluginDescription description = " + text + ';');
  out.blank();
  return out;
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/cpp/cpp.h"

#include "apps/lang/ado/meaning.h"
#include "apps/lang/cpp/cpp_plugin.h"
#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/cpp/cpp_role.h"

namespace parley::ado {
namespace {

void write_object_factory(const mommie::CppNames& names, std::uint32_t role,
                          const std::string& space, CppText& out) {
  CppText create;
  create.line("const ::" + space + "::" + names.shared + " program{config};");
  create.line("return std::make_unique<::" + space + "::" + names.roles[role].type +
              ">(program, PrincipalId{});");
  out.open("class Factory final : public ::parley::RoleObjectFactory");
  out.access("public:");
  out.function("std::unique_ptr<Role> create_role", {{"const Config&", "config"}},
               " const override", create);
  out.line(
      "std::string_view ado_source() const override { return {source_text, sizeof(source_text) - "
      "1}; }");
  out.close("};");
  out.blank();
}

void write_object_description(const CompiledObject& compiled, const SourceText& source,
                              const std::string& name, CppText& out) {
  const mommie::Program& program = compiled.module->program;
  std::vector<mommie::Constant> constants;
  for (const std::uint32_t used : used_constants(program, {&compiled.type().role, 1})) {
    constants.push_back(program.constants[used]);
  }
  if (!constants.empty()) mommie::write_fields(constants, program, out);
  const std::string description =
      "PluginDescription{.kind = PARLEY_KIND_OBJECT, .name = " + cpp_literal(name) +
      ", .version = " + cpp_version(source) +
      ", .fault_model = PARLEY_FAULT_MODEL_ANY, .guarantees = "
      "PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL, .summary = " +
      cpp_column("ADO " + compiled.type().name + ", compiled from " + source.name + '.') + '}';
  out.line("constexpr PluginDescription description = " +
           (constants.empty() ? description : "with_fields(" + description + ", fields)") + ';');
  out.blank();
}

}  // namespace

std::string emit_cpp(const CompiledObject& compiled, const SourceText& source,
                     const std::string& name, bool exports) {
  const mommie::Program program = program_of_object(compiled);
  const std::uint32_t role = compiled.type().role;
  const mommie::CppNames names{program};
  const std::string space = "parley::" + name + "_object";
  const std::string file = source.name.substr(source.name.rfind('/') + 1);
  CppText code;
  code.line("namespace " + space + " {");
  code.blank();
  code.append(mommie::cpp_records(program, names));
  code.append(mommie::cpp_shared(program, names));
  code.append(mommie::CppRole{program, names, role, source.name}.write());
  const SourceText embedded{file, plugin_source(source.text, compiled.type().name)};
  write_cpp_source(embedded, code);
  write_object_factory(names, role, space, code);
  write_object_description(compiled, embedded, name, code);
  code.line("}  // namespace " + space);

  CppText out;
  out.line("// Generated from " + comment(source.name) + ". Do not edit.");
  out.line("// GCC 12 reports a false overread when it inlines the comparison of two Bytes.");
  out.line("#ifndef __clang__");
  out.line("#pragma GCC diagnostic ignored \"-Wstringop-overread\"");
  out.line("#endif");
  out.line("#include <algorithm>");
  out.line("#include <functional>");
  out.blank();
  out.line("#include \"core/api/plugin_export.h\"");
  out.line("#include \"core/api/role_object.h\"");
  out.line("#include \"plugins/kit/role/compiled_role.h\"");
  out.blank();
  out.append(names.scope.without_macros(code));
  if (exports) {
    out.blank();
    out.line("PARLEY_EXPORT_PLUGIN(" + space + "::description, parley::ObjectFactory, " + space +
             "::Factory);");
  }
  return out.render(name + ".cc");
}

}  // namespace parley::ado

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/cpp/cpp.h"

#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/cpp/cpp_role.h"
#include "core/text/text.h"

namespace parley::mommie {
namespace {

CppText unexported(const Program& program, const SourceText& source) {
  const CppNames names{program};
  const std::string space = plugin_namespace(program);
  CppText out;
  out.line("// Compiled from " + comment(source.name) + ": change that, not this.");
  out.line("#include <algorithm>");
  out.line("#include <functional>");
  out.blank();
  if (has_cpp_bodies(program)) out.line("#include \"plugins/kit/role/checked_body.h\"");
  if (object_role(program)) out.line("#include \"core/api/backend.h\"");
  if (program.roles.size() > 1 && !object_role(program)) {
    out.line("#include \"plugins/kit/role/combined_role.h\"");
  }
  out.line("#include \"plugins/kit/role/compiled_role.h\"");
  out.line("#include \"core/api/plugin_export.h\"");
  out.line("#include \"core/api/program.h\"");
  out.blank();
  CppText code;
  code.line("namespace " + space + " {");
  code.blank();
  code.append(cpp_records(program, names));
  code.append(cpp_shared(program, names));
  for (std::uint32_t role = 0; role < program.roles.size(); ++role) {
    code.append(CppRole{program, names, role, source.name}.write());
  }
  code.append(cpp_plugin(program, names, source));
  code.line("}  // namespace " + space);
  out.append(names.scope.without_macros(code));
  return out;
}

std::string file_name(const Program& program) {
  return plugin_name(program) + ".cc";
}

}  // namespace

std::string plugin_name(const Program& program) {
  return snake_case(program.name);
}

std::string plugin_namespace(const Program& program) {
  return "parley::" + plugin_name(program) + (object_role(program) ? "_backend" : "_program");
}

std::string emit_cpp_unexported(const Program& program, const SourceText& source) {
  return unexported(program, source).render(file_name(program));
}

std::string emit_cpp(const Program& program, const SourceText& source) {
  const std::string space = plugin_namespace(program);
  CppText out = unexported(program, source);
  out.blank();
  out.line("PARLEY_EXPORT_PLUGIN(" + space + "::description, parley::" +
           (object_role(program) ? "BackendFactory" : "ProgramFactory") + ", " + space +
           "::Factory);");
  return out.render(file_name(program));
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/cpp/cpp.h"

#include "apps/lang/cpp/cpp_plugin.h"
#include "apps/lang/properties/cpp/cpp_agent.h"

namespace parley::properties {
namespace {

CppText unexported(const Unit& unit, const SourceText& source, const std::string& name) {
  const std::string space = plugin_namespace(name);
  CppText out;
  out.line("namespace " + space + " {");
  out.blank();
  const std::vector<SourceText> files = files_of(source);
  CppScope outside{reserved_by_agents()};
  std::string protocols;
  for (const Protocol& protocol : unit.protocols) {
    if (protocol.is_base) continue;
    const CppAgent agent{protocol, files, outside};
    out.append(agent.write());
    protocols += (protocols.empty() ? "" : ", ") + ("std::make_shared<const CompiledProtocol<" +
                                                    space + "::" + agent.type() + ">>()");
  }
  write_cpp_source(source, out);
  out.open("class Factory final : public AgentsProgram");
  out.access("public:");
  out.line("Factory() : AgentsProgram(Protocols{" + protocols + "}) {}");
  write_cpp_source_function(out);
  out.close("};");
  out.blank();
  out.line(
      "constexpr PluginDescription description = with_fields(PluginDescription{.kind = "
      "PARLEY_KIND_PROGRAM, .name = " +
      cpp_literal(name) + ", .version = " + cpp_version(source) +
      ", .fault_model = PARLEY_FAULT_MODEL_CRASH, .summary = " +
      cpp_column("Compiled from " + source.name + '.') + "}, parley::agents_program_fields);");
  out.blank();
  out.line("}  // namespace " + space);

  CppText file;
  file.line("// Compiled from " + comment(source.name) + ": change that, not this.");
  file.line("#include \"core/api/agents_program.h\"");
  file.line("#include \"plugins/kit/agent/compiled_agent.h\"");
  file.line("#include \"core/api/plugin_export.h\"");
  file.blank();
  file.append(outside.without_macros(out));
  return file;
}

}  // namespace

std::string plugin_namespace(const std::string& name) {
  return "parley::" + name + "_program";
}

std::string emit_cpp_unexported(const Unit& unit, const SourceText& source,
                                const std::string& name) {
  return unexported(unit, source, name).render(name + ".cc");
}

std::string emit_cpp(const Unit& unit, const SourceText& source, const std::string& name) {
  const std::string space = plugin_namespace(name);
  CppText out = unexported(unit, source, name);
  out.blank();
  out.line("PARLEY_EXPORT_PLUGIN(" + space + "::description, parley::ProgramFactory, " + space +
           "::Factory);");
  return out.render(name + ".cc");
}

}  // namespace parley::properties

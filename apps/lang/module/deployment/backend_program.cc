// SPDX-License-Identifier: Apache-2.0
//
// The `backend` of an [[object]] that is a program: a compiled plugin, or a source to interpret.
#include <algorithm>

#include "apps/lang/module/deployment/program_definition.h"
#include "apps/lang/module/deployment/source_file.h"
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/logged_constants.h"
#include "apps/lang/mommie/succession.h"
#include "core/kernel/program_lineage.h"

namespace parley {
namespace {

/// The numbers and flags that must not change either, each as " NAME=VALUE".
std::string logged_values(const mommie::Program& program, const Config& config) {
  const mommie::Constants values = mommie::constants_of(program, config);
  std::string text;
  for (const std::uint32_t index : mommie::logged_constants(program)) {
    const mommie::Constant& constant = program.constants[index];
    if (constant.type.kind != mommie::TypeKind::Int && constant.type.kind != mommie::TypeKind::Bool)
      continue;
    text.append(" ")
        .append(constant.name)
        .append("=")
        .append(std::to_string(values[index].number()));
  }
  return text;
}

/// The directories of other programs were written without a digest by release 0.1.0.
bool needs_program_digest(const mommie::Program& program) {
  return std::ranges::any_of(program.roles, [](const mommie::Role& role) {
    const auto has = [](const std::vector<mommie::Signature>& ports, std::string_view name) {
      return std::ranges::find(ports, name, &mommie::Signature::name) != ports.end();
    };
    return role.calls_object ||
           (role.implements_object && has(role.outputs, "behind") && has(role.inputs, "restored"));
  });
}

Bytes tag_of_program(const SourceText& source) {
  return to_bytes(view_of("program " + digest_of_program(source)));
}

/// Why the deployment's constants do not suffice for the program; empty if they do.
std::string unknown_constant(mommie::Program program, const Config& config) {
  std::erase_if(program.constants, [&](const mommie::Constant& constant) {
    return constant.value && !config.values().contains(constant.name);
  });
  const mommie::Constant* const missing = mommie::missing_constant(program, config);
  return missing == nullptr ? ""
                            : "expected constant '" + missing->name + "' to stay, with its type";
}

Result<ProgramLineage::Earlier> read_earlier_program(const SourceText& source,
                                                     const ReadProgram& present) {
  Diagnostics faults;
  mommie::CompiledSource compiled = mommie::compile(source, faults);
  mommie::Program& program = compiled.analysis.program;
  std::string why = compiled.ok ? mommie::Succession{program, present.text->program()}.obstacle()
                                : "it has errors, which `parley check` shows";
  if (why.empty()) why = unknown_constant(program, present.constants);
  if (why.empty() &&
      !(needs_program_digest(program) && needs_program_digest(present.text->program()))) {
    why =
        "expected both programs to be Byzantine or to transfer state, so that a directory names "
        "its program";
  }
  if (!why.empty())
    return Error{ErrorCode::Configuration, "cannot succeed '" + source.name + "': " + why};
  const auto backend = std::make_shared<const mommie::InterpretedBackend>(std::move(program));
  const auto role = [&](bool is_client) -> ProgramLineage::EarlierRole {
    const mommie::Succession succession{backend->program(), present.text->program()};
    const mommie::Succession::Roles roles = succession.roles_of_backend(is_client);
    return {[backend](const BackendSpec& spec) { return backend->create_role(spec); },
            [backend, text = present.text, succession, roles](ByteView stored, ByteView initial) {
              return succession.carry_variables(roles, stored, initial);
            },
            succession.equal_indexes(roles)};
  };
  return ProgramLineage::Earlier{
      digest_of_program(source) + logged_values(backend->program(), present.constants),
      tag_of_program(source), role(false), role(true)};
}

/// Sets the object's digests and its `lineage`.
Status identify_program(const ReadProgram& read, ObjectEntry& object) {
  Diagnostics faults;
  const std::vector<SourceText> programs =
      mommie::programs_in({object.backend.name, std::string{read.text->source()}}, faults);
  if (faults.has_errors()) return Error{ErrorCode::Configuration, faults.sorted().front().message};
  object.source_digest =
      digest_of_program(programs.front()) + logged_values(read.text->program(), read.constants);
  if (needs_program_digest(read.text->program())) object.program_digest = object.source_digest;
  if (programs.size() == 1) return {};
  ProgramLineage lineage{tag_of_program(programs.front())};
  for (const SourceText& source : std::span{programs}.subspan(1)) {
    Result<ProgramLineage::Earlier> earlier = read_earlier_program(source, read);
    if (!earlier) return earlier.error();
    lineage.earlier.push_back(std::move(*earlier));
  }
  lineage.earlier.back().tag.clear();
  object.lineage = std::make_shared<const ProgramLineage>(std::move(lineage));
  return {};
}

}  // namespace

std::optional<std::uint64_t> read_backend_program(TableReader& table, ObjectEntry& object) {
  Reading& reading = table.reading();
  const TomlEntry* entry = table.entry("backend");
  table.record("backend", entry);
  const PluginSchema* plugin = named_plugin(reading, PARLEY_KIND_BACKEND, entry->value);
  const std::optional<SourceText> source =
      plugin != nullptr ? plugin->program
                        : read_source_file(reading, entry->value.find("source")->value,
                                           "the path of a .mommie file");
  if (!source) return std::nullopt;
  const std::string& name = plugin != nullptr ? plugin->name : source->name;
  TomlValue constants{.kind = TomlValue::Kind::Table, .span = entry->value.span};
  std::ranges::copy_if(
      entry->value.entries, std::back_inserter(constants.entries),
      [&](const TomlEntry& each) { return each.key != (plugin != nullptr ? "use" : "source"); });
  ReadProgram read{.instance = object.name,
                   .user = "the backend of object '" + object.name + '\'',
                   .is_plugin = plugin != nullptr,
                   .place = constants.span};
  const GivenConstants given{.table = constants,
                             .path = table.path() + ".backend",
                             .title = "backend '" + name + '\'',
                             .members = &object.membership.members,
                             .clients = &object.clients};
  if (!read_program(reading, *source, given, read)) return std::nullopt;
  const mommie::Program& program = read.text->program();
  if (std::ranges::none_of(program.roles, &mommie::Role::implements_object)) {
    reading.diagnostics
        .error(codes::bad_plugin_use, constants.span,
               given.title + ": expected a program with a role that IMPLEMENTS OBJECT")
        .suggest("deploy any other program in a [[program]] table");
    return std::nullopt;
  }
  object.backend = {name, read.constants};
  object.layout = program_layout(program);
  if (const Status identified = identify_program(read, object); !identified) {
    reading.diagnostics.error(codes::bad_plugin_use, constants.span,
                              given.title + ": " + identified.error().message);
    return std::nullopt;
  }
  const std::uint64_t guarantees =
      plugin != nullptr ? plugin->guarantees : mommie::backend_guarantees(program);
  reading.backends.push_back(std::move(read));
  return guarantees;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/deployment/source_plugin.h"

#include <utility>
#include <vector>

#include "apps/host/deployment/read_deployment.h"
#include "apps/lang/ado/object.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "core/api/toolchain.h"
#include "parley_api_digest.h"

namespace parley {
namespace {

/// The descriptor that a compiled program has in its file, and what it points to.
struct SourcePlugin {
  SourcePlugin(std::shared_ptr<const void> made, std::string name,
               std::vector<const NoteDeclaration*> declared)
      : program(std::move(made)), file(std::move(name)), notes(std::move(declared)) {
    descriptor.notes = notes.data();
    descriptor.notes_count = static_cast<std::uint32_t>(notes.size());
    descriptor.name = file.c_str();
  }

  std::shared_ptr<const void> program;  ///< The factory.
  std::string file;
  std::vector<const NoteDeclaration*> notes;
  parley_plugin descriptor{.magic = parley_plugin_magic,
                           .abi_major = parley_abi_major,
                           .abi_minor = parley_abi_minor,
                           .struct_size = sizeof(parley_plugin),
                           .kind = PARLEY_KIND_PROGRAM,
                           .version = "source",
                           .maturity = PARLEY_MATURITY_EXPERIMENTAL,
                           .fault_model = PARLEY_FAULT_MODEL_ANY,
                           .api_digest = parley_api_digest_of(PARLEY_KIND_PROGRAM),
                           .toolchain = PARLEY_TOOLCHAIN,
                           .summary = "Interpreted from its source."};
};

Plugin plugin_of(std::shared_ptr<const ProgramFactory> program, const std::string& file,
                 std::vector<const NoteDeclaration*> notes) {
  const ProgramFactory* factory = program.get();
  auto plugin = std::make_shared<SourcePlugin>(std::move(program), file, std::move(notes));
  // The catalogue hands it out as const again.
  return {&plugin->descriptor, std::shared_ptr<void>{plugin, const_cast<ProgramFactory*>(factory)}};
}

}  // namespace

Plugin source_plugin(std::shared_ptr<const mommie::InterpretedProgram> program) {
  std::vector<const NoteDeclaration*> notes;
  for (const NoteDeclaration& note : program->notes()) notes.push_back(&note);
  const std::string& file = program->file();
  return plugin_of(std::move(program), file, std::move(notes));
}

Plugin source_plugin(std::shared_ptr<const properties::InterpretedProtocols> protocols) {
  const std::string& file = protocols->file();
  return plugin_of(std::move(protocols), file, {});
}

Plugin backend_source_plugin(const mommie::InterpretedProgram& program) {
  auto backend = std::make_shared<mommie::InterpretedBackend>(program.program(),
                                                              std::string{program.source()});
  std::vector<const NoteDeclaration*> notes;
  for (const NoteDeclaration& note : backend->notes()) notes.push_back(&note);
  BackendFactory* factory = backend.get();
  auto plugin =
      std::make_shared<SourcePlugin>(std::move(backend), program.file(), std::move(notes));
  plugin->descriptor.kind = PARLEY_KIND_BACKEND;
  plugin->descriptor.api_digest = parley_api_digest_of(PARLEY_KIND_BACKEND);
  plugin->descriptor.guarantees = mommie::backend_guarantees(program.program());
  return {&plugin->descriptor, std::shared_ptr<void>{plugin, factory}};
}

void add_ado_plugins(const DeploymentReading& reading, Catalogue& catalogue) {
  for (const AdoObjectUse& use : reading.ado_objects) {
    std::shared_ptr<const RoleObjectFactory> compiled;
    std::string build;
    if (!use.plugin.empty()) {
      const Plugin* loaded = catalogue.find(PARLEY_KIND_OBJECT, use.plugin);
      compiled = ado::role_factory_of(loaded == nullptr ? nullptr : loaded->factory);
      if (compiled == nullptr) continue;  // make_tables reports the missing type.
      build = loaded->build;
    }
    auto made = std::make_shared<ado::AdoFactory>(use.definition, std::move(compiled));
    ObjectFactory* factory = made.get();
    auto plugin = std::make_shared<SourcePlugin>(std::move(made), use.definition->identity(),
                                                 std::vector<const NoteDeclaration*>{});
    plugin->descriptor.kind = PARLEY_KIND_OBJECT;
    plugin->descriptor.api_digest = parley_api_digest_of(PARLEY_KIND_OBJECT);
    plugin->descriptor.guarantees = PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL;
    // Objects with equal identities share the first one's factory.
    catalogue.add({&plugin->descriptor, std::shared_ptr<void>{plugin, factory}, {}, build});
  }
}

}  // namespace parley

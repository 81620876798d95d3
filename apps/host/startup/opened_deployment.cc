// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/opened_deployment.h"

#include <fmt/core.h>

#include <utility>

#include "apps/assembly/make_tables.h"
#include "apps/host/deployment/setting_warnings.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/startup/failure.h"
#include "apps/host/storage/local_record.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"

namespace parley {
namespace {

void add_uses(std::vector<PluginKey>& keys, const std::vector<AuthenticationRule>& rules) {
  for (const AuthenticationRule& rule : rules) {
    for (const PluginUse& use : rule.mechanisms) {
      keys.emplace_back(PARLEY_KIND_AUTHENTICATOR, use.name);
    }
  }
}

/// The plugins that the deployment names; no other file's code is run.
std::vector<PluginKey> named_plugins(const DeploymentReading& reading) {
  const Deployment& deployment = *reading.deployment;
  std::vector<PluginKey> keys;
  add_uses(keys, deployment.authentication);
  add_uses(keys, deployment.non_repudiation);
  for (const DisseminationRule& rule : deployment.dissemination) {
    for (const DisseminationStage& stage : rule.stages) {
      keys.emplace_back(kind_of(stage), stage.disseminator.name);
    }
  }
  for (const TopologyEntry& topology : deployment.topologies) {
    keys.emplace_back(PARLEY_KIND_TOPOLOGY, topology.topology.name);
  }
  for (const ObjectEntry& object : deployment.objects) {
    const auto ado = std::ranges::find(reading.ado_objects, object.name, &AdoObjectUse::object);
    const std::string& type = ado == reading.ado_objects.end() ? object.object.name : ado->plugin;
    if (!type.empty()) keys.emplace_back(PARLEY_KIND_OBJECT, type);
    const bool is_source = std::ranges::any_of(reading.backends, [&](const Plugin& each) {
      return each.descriptor->name == object.backend.name;
    });
    if (!is_source) keys.emplace_back(PARLEY_KIND_BACKEND, object.backend.name);
    keys.emplace_back(PARLEY_KIND_STORE, object.store.name);
  }
  // A store that the objects have left may still hold the recovery guard's log.
  for (const ClusterRecord& record : local_records(local_file(deployment.data_dir), deployment)) {
    for (const auto& [store, number] : record.stores) keys.emplace_back(PARLEY_KIND_STORE, store);
  }
  for (std::size_t i = 0; i < reading.programs.size(); ++i) {
    const ProgramEntry& program = deployment.programs[i];
    if (!program.store.name.empty()) keys.emplace_back(PARLEY_KIND_STORE, program.store.name);
    if (!reading.programs[i]) keys.emplace_back(PARLEY_KIND_PROGRAM, program.program.name);
    if (!program.component.name.empty()) {
      keys.emplace_back(PARLEY_KIND_COMPONENT, program.component.name);
    }
  }
  return keys;
}

PluginScan scan_for(const std::filesystem::path& file, const OpenOptions& options) {
  // Without this warning, a built-in plugin would silently take the place of the user's version.
  for (const std::filesystem::path& directory : options.directories) {
    if (std::error_code ignored; std::filesystem::is_directory(directory, ignored)) continue;
    fmt::print(stderr, "parley: warning: --directory: no directory at {}\n", directory.string());
  }
  PluginScan scan = scan_plugins(plugin_directories(
      options.directories.empty() ? configured_plugin_directories(file) : options.directories));
  if (options.kept_plugins.empty()) return scan;
  for (PluginFile& kept : scan_plugins(PluginSearchPath{{options.kept_plugins}}).files) {
    if (!kept.usable()) continue;  // A C++ plugin has been rebuilt for this release.
    std::erase_if(scan.files, [&](const PluginFile& each) {
      return each.facts && each.facts->kind == kept.facts->kind &&
             each.facts->name == kept.facts->name;
    });
    scan.files.push_back(std::move(kept));
  }
  return scan;
}

DeploymentReading read_for(const std::filesystem::path& file, const PluginSchemas& schemas,
                           const OpenOptions& options) {
  const ReadOptions read{.exploration = options.exploration,
                         .check_secrets = options.check_secrets,
                         .numbering = options.numbering,
                         .stored_numbering = options.exploration ? nullptr : stored_numbering,
                         .tree = options.tree,
                         .read_source = options.read_source};
  if (options.text == nullptr) return read_deployment(file, schemas, read);
  return read_deployment(SourceText{file.string(), *options.text}, schemas, read);
}

/// Adds the application's classes. A command has none, and gets a second catalogue with stand-ins.
Result<std::unique_ptr<const Catalogue>> add_application(Deployment& deployment,
                                                         Catalogue& catalogue,
                                                         const ApplicationObjects* supplied) {
  std::unique_ptr<Catalogue> with_stand_ins;
  ApplicationObjects wanted;
  if (catalogue.object(application_type) == nullptr) wanted = name_application_objects(deployment);
  if (supplied != nullptr) {
    if (Status fits = check_supplied(wanted, *supplied); !fits) return fits.error();
    if (!wanted.empty()) catalogue.add(application_plugin(*supplied));
  } else if (!wanted.empty()) {
    with_stand_ins = std::make_unique<Catalogue>(catalogue);
    with_stand_ins->add(application_plugin(std::move(wanted)));
  }
  return {std::move(with_stand_ins)};
}

/// Reports the warnings that need the plugins. Returns them as JSON, after those of the reading.
std::string review_settings(const DeploymentReading& reading, const Catalogue& catalogue,
                            const OpenOptions& options) {
  if (!options.reviews_settings && options.warnings == nullptr) return {};
  std::vector<Diagnostic> found = setting_warnings(reading, catalogue);
  if (options.warnings != nullptr) {
    *options.warnings += render_diagnostics(found, reading.sources);
  } else if (!options.json) {
    say_what_is_wrong(found, reading.sources, false);
  }
  found.insert(found.begin(), reading.diagnostics.begin(), reading.diagnostics.end());
  return diagnostics_json(found, reading.sources);
}

}  // namespace

void say_what_is_wrong(std::span<const Diagnostic> diagnostics, std::span<const SourceText> sources,
                       bool json) {
  if (json) {
    fmt::print("{}", diagnostics_json(diagnostics, sources));
  } else {
    fmt::print(stderr, "{}", render_diagnostics(diagnostics, sources));
  }
}

void say_what_is_wrong(const LoadedPlugins& plugins, bool json) {
  for (const std::string& warning : plugins.warnings) {
    fmt::print(stderr, "parley: warning: {}\n", printable(warning));
  }
  std::string all;
  for (const PluginRefusal& refusal : plugins.refusals) {
    all += (all.empty() ? "" : "\n") + refusal.message();
  }
  if (!all.empty()) fail(exit_code::configuration, all, json);
}

DeploymentReading read_without_secrets(const std::filesystem::path& file,
                                       const std::vector<std::string>& plugin_folders) {
  std::vector<std::filesystem::path> directories{plugin_folders.begin(), plugin_folders.end()};
  if (directories.empty()) directories = configured_plugin_directories(file);
  const PluginScan scan = scan_plugins(plugin_directories(directories));
  return read_deployment(file, schemas_of(scan),
                         {.check_secrets = false, .stored_numbering = stored_numbering});
}

std::string config_hash_of(const std::string& text) {
  const Digest digest = sha256(view_of(revision::without_base(text)));
  return to_hex(ByteView{digest.bytes}.first(8));
}

int exit_code_of(const DeploymentReading& reading) {
  return reading.source_is_bad ? exit_code::bad_source : exit_code::configuration;
}

Result<std::shared_ptr<const Tables>> OpenedDeployment::tables(ProcessorClock clock,
                                                               PluginObserver observer) const {
  return make_tables(deployment, *catalogue, &sha256, exploration, {clock, observer});
}

Result<std::shared_ptr<const Tables>> OpenedDeployment::tables_to_inspect() const {
  if (with_stand_ins == nullptr) return tables();
  return make_tables(deployment, *with_stand_ins, &sha256, exploration);
}

std::variant<OpenedDeployment, int> open_deployment(const std::filesystem::path& file,
                                                    const OpenOptions& options) {
  const PluginScan scan = scan_for(file, options);
  const PluginSchemas schemas = schemas_of(scan);
  DeploymentReading reading = read_for(file, schemas, options);
  if (options.problems == nullptr) {
    say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  } else if (!reading.ok()) {
    *options.problems += reading.report();
  } else if (options.warnings != nullptr) {
    *options.warnings += reading.report();
  }
  if (!reading.ok()) return exit_code_of(reading);

  std::vector<PluginKey> wanted = named_plugins(reading);
  if (options.exploration) wanted.emplace_back(PARLEY_KIND_AUTHENTICATOR, "ideal");
  LoadedPlugins plugins = options.load ? options.load(scan, wanted) : load_plugins(scan, wanted);
  if (options.problems == nullptr) {
    say_what_is_wrong(plugins, options.json);
  } else {
    for (const PluginRefusal& one : plugins.refusals) *options.problems += one.message() + '\n';
  }
  if (options.warnings != nullptr) {
    for (const std::string& one : plugins.warnings) *options.warnings += printable(one) + '\n';
  }
  if (!plugins.refusals.empty()) return exit_code::configuration;

  for (auto& program : reading.programs) {
    // Of two that have the same source, one is enough.
    if (program) plugins.catalogue.add(*std::move(program));
  }

  add_ado_objects(reading, plugins.catalogue);

  std::map<std::string, std::string> backend_sources;
  for (const Plugin& backend : reading.backends) {
    plugins.catalogue.add(backend);
    const char* name = backend.descriptor->name;
    backend_sources.emplace(name, plugins.catalogue.backend(name)->source());
  }
  for (const ObjectEntry& object : reading.deployment->objects) {
    const PluginSchema* backend = schemas.find(PARLEY_KIND_BACKEND, object.backend.name);
    if (backend == nullptr || backend->program.text.empty()) continue;
    backend_sources.emplace(backend->name, backend->program.text);
  }

  auto stand_ins = add_application(*reading.deployment, plugins.catalogue, options.application);
  if (!stand_ins) {
    *options.problems += stand_ins.error().message;
    return exit_code::configuration;
  }

  std::string warnings = review_settings(reading, plugins.catalogue, options);
  return OpenedDeployment{
      .catalogue = std::make_unique<const Catalogue>(std::move(plugins.catalogue)),
      .deployment = *std::move(reading.deployment),
      .config_hash = config_hash_of(reading.sources.front().text),
      .exploration = options.exploration,
      .backend_sources = std::move(backend_sources),
      .with_stand_ins = std::move(*stand_ins),
      .warnings_json = std::move(warnings)};
}

}  // namespace parley

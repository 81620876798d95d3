// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/opened_deployment.h"

#include <fmt/format.h>

#include <utility>

#include "apps/assembly/make_tables.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/plugin_pin.h"
#include "apps/control/revision/proof_assumptions.h"
#include "apps/host/deployment/codes.h"
#include "apps/host/deployment/setting_warnings.h"
#include "apps/host/node/memory_capacity.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/build_files.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/host_directories.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/pinned_builds.h"
#include "apps/host/storage/local_record.h"
#include "apps/service/resp_settings.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// The definitions of a file, and the settings that all hosts should have in common.
std::string shared_content_of(const std::string& text) {
  const TomlValue tree = revision::tree_of_file(text);
  TomlValue definitions = revision::with_settings(tree, {});
  std::erase_if(definitions.entries, [](const TomlEntry& entry) {
    return entry.value.kind == TomlValue::Kind::Table && entry.value.entries.empty();
  });
  std::string content = revision::exact_text_of(definitions);
  for (const auto& [key, value] : revision::settings_of(tree)) {
    const revision::SettingScope scope = revision::scope_of_setting(key);
    if (scope == revision::SettingScope::Node) continue;
    content += '\n' + key;
    if (scope != revision::SettingScope::Certificate) content += '=' + value;
  }
  return content;
}

/// The plugin files that the deployment names.
std::vector<PluginKey> named_plugins(const DeploymentReading& reading, const PluginScan& scan) {
  std::vector<PluginKey> keys;
  const auto add = [&](parley_kind kind, const std::string& name) {
    if (scan.find(kind, name) != nullptr) keys.emplace_back(kind, name);
  };
  for (const UsedPlugin& each : used_plugins(*reading.deployment)) add(each.kind, each.use->name);
  for (const AdoObjectUse& ado : reading.ado_objects) add(PARLEY_KIND_OBJECT, ado.plugin);
  return keys;
}

/// Why the plugins must not be loaded, with one line for each; empty if they may. A file that is
/// to be admitted gets its checksum first, so that nothing else can be loaded in its place.
std::string objections_to(const std::vector<PluginKey>& wanted, PluginScan& scan,
                          const DeploymentReading& reading, const OpenOptions& options,
                          const std::map<std::string, std::string>& missing_builds) {
  std::string lines;
  for (const auto& [kind, name] : std::set<PluginKey>{wanted.begin(), wanted.end()}) {
    PluginFile& file =
        scan.files[static_cast<std::size_t>(scan.find(kind, name) - scan.files.data())];
    if (const auto why = missing_builds.find(plugin_key(kind, name)); why != missing_builds.end()) {
      lines += why->second + '\n';
    } else if (options.admit && file.load_copy) {
      file.checksum = read_build(file.path).identity(*file.facts);
      const Status admitted = options.admit(file, *reading.deployment);
      if (!admitted) lines += admitted.error().message + '\n';
    }
  }
  return lines;
}

int report_objections(const std::string& lines, const OpenOptions& options) {
  if (options.problems == nullptr)
    return fail(exit_code::configuration, lines.substr(0, lines.size() - 1), options.json);
  *options.problems += lines;
  return exit_code::configuration;
}

/// Loads no other file's code than that of the named plugins.
std::variant<LoadedPlugins, int> load_named(std::vector<PluginKey> wanted, const PluginScan& scan,
                                            const Deployment& deployment,
                                            const OpenOptions& options) {
  // A store that the objects have left may still hold the recovery guard's log.
  for (const ClusterRecord& record : local_records(local_file(deployment.data_dir), deployment)) {
    for (const auto& [store, number] : record.stores) wanted.emplace_back(PARLEY_KIND_STORE, store);
  }
  if (options.exploration) wanted.emplace_back(PARLEY_KIND_AUTHENTICATOR, "ideal");
  LoadedPlugins plugins = options.load ? options.load(scan, wanted) : load_isolated(scan, wanted);
  if (options.problems == nullptr) {
    say_what_is_wrong(plugins, options.json);
  } else {
    for (const PluginRefusal& one : plugins.refusals) *options.problems += one.message() + '\n';
  }
  if (options.warnings != nullptr) {
    for (const std::string& one : plugins.warnings) *options.warnings += printable(one) + '\n';
  }
  if (!plugins.refusals.empty()) return exit_code::configuration;
  return plugins;
}

revision::PluginPins pins_of(const std::vector<PluginKey>& keys, const Catalogue& catalogue) {
  revision::PluginPins pins;
  for (const auto& [kind, name] : keys) {
    const Plugin* const plugin = catalogue.find(kind, name);
    if (plugin != nullptr && !plugin->build.empty())
      pins[plugin_key(kind, name)] = revision::pin_of(*plugin);
  }
  return pins;
}

PluginScan scan_for(const std::filesystem::path& file, const OpenOptions& options) {
  // Without this warning, a built-in plugin would silently take the place of the user's version.
  for (const std::filesystem::path& directory : options.directories) {
    if (std::error_code ignored; std::filesystem::is_directory(directory, ignored)) continue;
    fmt::print(stderr, "parley: warning: --directory: no directory at {}\n", directory.string());
  }
  return scan_plugins(plugin_directories(
      options.directories.empty() ? configured_plugin_directories(file) : options.directories));
}

DeploymentReading read_for(const std::filesystem::path& file, const PluginSchemas& schemas,
                           const OpenOptions& options) {
  const ReadOptions read{.exploration = options.exploration,
                         .check_secrets = options.check_secrets && !options.observes,
                         .observes = options.observes,
                         .numbering = options.numbering,
                         .stored_numbering = options.exploration ? nullptr : stored_numbering,
                         .tree = options.tree,
                         .read_source = options.read_source};
  DeploymentReading reading =
      options.text == nullptr
          ? read_deployment(file, schemas, read)
          : read_deployment(SourceText{file.string(), *options.text}, schemas, read);
  if (options.reviews_settings || options.warnings != nullptr)
    report_violations(reading, options.enforces_assumptions);
  return reading;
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

OpenedDeployment observed_deployment(Deployment deployment) {
  return {.catalogue = std::make_unique<const Catalogue>(), .deployment = std::move(deployment)};
}

}  // namespace

void report_violations(DeploymentReading& reading, bool enforces) {
  if (!reading.ok() || reading.assumptions == nullptr || reading.assumptions->violations().empty())
    return;
  const Deployment& deployment = *reading.deployment;
  const bool refuses =
      enforces && deployment.allow_founding &&
      (deployment.founding != Deployment::FoundingRule::Never || reading.is_founded_by_start) &&
      local_records(local_file(deployment.data_dir), deployment).empty();
  Diagnostics all;
  for (Diagnostic& each : reading.diagnostics) all.add(std::move(each));
  for (Diagnostic violation : reading.assumptions->violations()) {
    if (refuses && violation.code == codes::proof_does_not_apply) {
      violation.severity = Severity::Error;
      reading.deployment.reset();
    }
    all.add(std::move(violation));
  }
  reading.diagnostics = all.sorted();
}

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
                                       const std::vector<std::string>& plugin_folders,
                                       bool observes) {
  std::vector<std::filesystem::path> directories{plugin_folders.begin(), plugin_folders.end()};
  if (directories.empty()) directories = configured_plugin_directories(file);
  PluginScan scan = scan_plugins(plugin_directories(directories));
  const ReadOptions options{
      .check_secrets = false, .observes = observes, .stored_numbering = stored_numbering};
  DeploymentReading reading = read_deployment(file, schemas_of(scan), options);
  // The nodes keep serving whatever has happened to the plugin folder.
  const auto take_running = reading.ok() ? nullptr : running_builds(file);
  if (!take_running) return reading;
  take_running(scan);
  return read_deployment(file, schemas_of(scan), options);
}

FileDigests digests_of_file(const std::string& text) {
  const auto hash_of = [](const std::string& content) {
    const Digest digest = sha256(view_of(revision::without_base(content)));
    return to_hex(ByteView{digest.bytes}.first(8));
  };
  const bool differs_by_host = text.find(host_directories_comment) != std::string::npos;
  const std::string common = revision::without_founding(text);
  return {.shared = hash_of(differs_by_host ? shared_content_of(common) : common),
          .exact = hash_of(text),
          .omits_host_paths = differs_by_host};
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

std::string OpenedDeployment::quota_warning(std::span<const PrincipalId> nodes) const {
  const auto has_quota = [&](const ObjectEntry& object) {
    return configured_quota(deployment, object.name) > 0;
  };
  if (std::ranges::none_of(deployment.objects, has_quota) || nodes.empty()) return {};
  const auto made = tables_to_inspect();
  if (!made) return {};  // The caller's own checks report that error.
  for (const PrincipalId node : nodes) {
    std::string warning = configured_quota_warning(**made, {node, nodes.size()});
    if (!warning.empty()) return warning;
  }
  return {};
}

std::variant<OpenedDeployment, int> open_deployment(const std::filesystem::path& file,
                                                    const OpenOptions& options) {
  PluginScan scan = scan_for(file, options);
  std::map<std::string, std::string> missing_builds;
  if (options.choose_builds) missing_builds = options.choose_builds(scan);
  const PluginSchemas schemas = schemas_of(scan);
  DeploymentReading reading = read_for(file, schemas, options);
  if (options.problems == nullptr) {
    say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  } else if (!reading.ok()) {
    *options.problems += reading.report();
  } else if (options.warnings != nullptr) {
    *options.warnings += reading.report();
  }
  if (!reading.ok()) {
    for (const auto& [key, why] : missing_builds) report_objections(why + '\n', options);
    return exit_code_of(reading);
  }
  if (options.observes) return observed_deployment(*std::move(reading.deployment));
  const std::vector<PluginKey> named = named_plugins(reading, scan);
  const std::string objections = objections_to(named, scan, reading, options, missing_builds);
  if (!objections.empty()) return report_objections(objections, options);
  auto loading = load_named(named, scan, *reading.deployment, options);
  if (const int* const exit = std::get_if<int>(&loading)) return *exit;
  auto& plugins = std::get<LoadedPlugins>(loading);
  revision::PluginPins pins = pins_of(named, plugins.catalogue);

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
      .digests = digests_of_file(reading.sources.front().text),
      .exploration = options.exploration,
      .backend_sources = std::move(backend_sources),
      .with_stand_ins = std::move(*stand_ins),
      .warnings_json = std::move(warnings),
      .plugins = std::move(pins),
      .assumptions = std::move(reading.assumptions),
      .is_founded_by_start = reading.is_founded_by_start};
}

}  // namespace parley

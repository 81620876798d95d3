// SPDX-License-Identifier: Apache-2.0
//
// Recognizes the parts of a deployment that need the languages, and loads the module for them.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/host/languages/languages.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

/// Only a hierarchy detects the failure of its components.
void check_presence(Reading& reading) {
  const Deployment& deployment = reading.deployment;
  for (std::size_t i = 0; i < deployment.objects.size(); ++i) {
    const ObjectEntry& object = deployment.objects[i];
    const bool is_watched = wire_from(port_presence, object.wires) != nullptr;
    if (!is_watched || hierarchy_of(object, deployment.programs) != deployment.programs.end()) {
      continue;
    }
    reading.diagnostics
        .error(codes::bad_configuration, reading.object_places[i],
               "object '" + object.name +
                   "': no program runs on all of its nodes, so its Oracle cannot detect their "
                   "failures")
        .suggest("make all of these nodes members of a [[program]] with a topology");
  }
}

}  // namespace

bool need_languages(Reading& reading, SourceSpan place) {
  const Result<const Languages*> languages = load_languages();
  if (languages) {
    reading.languages = *languages;
    return true;
  }
  reading.diagnostics
      .error(codes::unreadable, place,
             "cannot load the language module: " + languages.error().message)
      .suggest("install all of Parley from one build; in a source tree, run ./dev build");
  reading.rules_doubtful = true;
  return false;
}

void read_programs_and_dapps(Reading& reading, TableReader& root) {
  const auto can_read = [&](std::string_view key) {
    const TomlEntry* entry = root.entry(key);
    return entry != nullptr && need_languages(reading, entry->key_span);
  };
  if (can_read("program")) reading.languages->read_programs(root);
  if (!reading.diagnostics.has_errors()) check_presence(reading);
  if (can_read("dapp")) reading.languages->read_dapps(root);
}

void add_ado_objects(const DeploymentReading& reading, Catalogue& catalogue) {
  if (!reading.ado_objects.empty()) loaded_languages().add_ado_objects(reading, catalogue);
}

bool names_backend_program(const Reading& reading, const TomlValue& backend) {
  if (backend.find("use") == nullptr && backend.find("source") != nullptr) return true;
  const PluginSchema* plugin = named_plugin(reading, PARLEY_KIND_BACKEND, backend);
  return plugin != nullptr && !plugin->program.text.empty();
}

bool names_ado(const Reading& reading, const TomlValue& type) {
  if (type.find("use") == nullptr && type.find("source") != nullptr) return true;
  const PluginSchema* plugin = named_plugin(reading, PARLEY_KIND_OBJECT, type);
  return plugin != nullptr && !plugin->program.text.empty();
}

void check_ado_backend(Reading& reading, const ObjectEntry& object, SourceSpan place) {
  const PluginSchema* backend = reading.plugins.find(PARLEY_KIND_BACKEND, object.backend.name);
  if (backend == nullptr || ado_object_named(reading, object.name) == nullptr) return;
  const bool has_partitions = backend->has(PARLEY_GUARANTEE_PARTITIONS);
  if (backend->has(PARLEY_GUARANTEE_LOG) && !has_partitions) return;
  reading.diagnostics
      .error(codes::needs_log, place,
             "object '" + object.name +
                 "': an ADO needs one log of all its methods, but backend '" + backend->name +
                 "' " +
                 (has_partitions ? "replicates each partition of an object separately"
                                 : "commits only one method"))
      .suggest("use a backend that keeps a log, such as \"multi_paxos\"");
}

const ado::ObjectDefinition* ado_object_named(const Reading& reading, std::string_view name) {
  const auto found = std::ranges::find(reading.ado_objects, name, &AdoObjectUse::object);
  return found == reading.ado_objects.end() ? nullptr : found->definition.get();
}

}  // namespace parley

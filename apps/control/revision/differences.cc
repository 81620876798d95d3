// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/differences.h"

#include "core/kernel/dapp_factory.h"

namespace parley::revision {
namespace {

bool is_same_use(const PluginUse& was, const PluginUse& now) {
  return was.name == now.name && was.config == now.config;
}

std::string version_in(const Catalogue& catalogue, parley_kind kind, const PluginUse& use) {
  const Plugin* plugin = catalogue.find(kind, use.name);
  const bool has_version = plugin != nullptr && plugin->descriptor->version != nullptr;
  return has_version ? plugin->descriptor->version : "";
}

std::string without_folder(const PluginUse& use) {
  return use.name.substr(use.name.rfind('/') + 1);
}

bool is_same_topology(const std::string& name, const Deployment& before, const Deployment& after) {
  const auto was = std::ranges::find(before.topologies, name, &TopologyEntry::name);
  const auto now = std::ranges::find(after.topologies, name, &TopologyEntry::name);
  if (was == before.topologies.end() || now == after.topologies.end()) return true;
  return is_same_use(was->topology, now->topology) && was->fanout == now->fanout &&
         was->period == now->period && was->token_bytes_max == now->token_bytes_max;
}

}  // namespace

Capabilities DefinedObject::capabilities() const {
  return {backend_name_of(entry),
          catalogue.find(PARLEY_KIND_BACKEND, entry.backend.name)->descriptor->guarantees};
}

std::string DefinedObject::immovable_because() const {
  if (entry.object.name == "oracle") return "an Oracle cannot be handed over";
  const std::string reason{capabilities().reason_against(Capability::WholeState)};
  if (reason.empty()) return {};
  return "backend " + backend_name_of(entry) + " supports no handover, because " + reason;
}

ObjectDifferences differences(const DefinedObject& was, const DefinedObject& now) {
  ObjectDifferences found;
  const auto compare = [&](const std::string& what, parley_kind kind, PluginUse ObjectEntry::*key) {
    const PluginUse& before = was.entry.*key;
    const PluginUse& after = now.entry.*key;
    if (before.name != after.name) {
      found.definition.push_back(what + ' ' + without_folder(before) + " -> " +
                                 without_folder(after));
      return;
    }
    if (kind == PARLEY_KIND_STORE) return;  // A node opens each store only once.
    if (before.config != after.config) found.definition.push_back("settings of its " + what);
    const std::string from = version_in(was.catalogue, kind, before);
    const std::string to = version_in(now.catalogue, kind, after);
    if (from != to) found.versions.push_back(without_folder(after) + ' ' + from + " -> " + to);
  };
  compare("type", PARLEY_KIND_OBJECT, &ObjectEntry::object);
  found.changes_code = !found.definition.empty() || !found.versions.empty();
  compare("backend", PARLEY_KIND_BACKEND, &ObjectEntry::backend);
  compare("store", PARLEY_KIND_STORE, &ObjectEntry::store);
  const std::string& backend = now.entry.backend.name;
  if (was.entry.backend.name != backend) return found;
  const bool is_same_source =
      was.entry.program_digest.empty()
          ? was.catalogue.backend(backend)->source() == now.catalogue.backend(backend)->source()
          : was.entry.program_digest == now.entry.program_digest;
  if (!is_same_source) found.definition.emplace_back("program of its backend");
  if (was.entry.clients != now.entry.clients) found.definition.emplace_back("clients");
  return found;
}

bool is_same_program(const ProgramEntry& was, const Contents& before, const ProgramEntry& now,
                     const Contents& after) {
  return is_same_use(was.program, now.program) && is_same_use(was.component, now.component) &&
         was.store.name == now.store.name && was.topology == now.topology &&
         is_same_topology(now.topology, before.deployment, after.deployment) &&
         before.catalogue->program(was.program.name)->source() ==
             after.catalogue->program(now.program.name)->source();
}

bool is_same_dapp(const DAppEntry& was, const DAppEntry& now) {
  return was.factory->code_digest() == now.factory->code_digest() &&
         was.calls_max == now.calls_max &&
         std::ranges::equal(was.parts, now.parts, {}, &DAppEntry::Part::objects,
                            &DAppEntry::Part::objects);
}

}  // namespace parley::revision

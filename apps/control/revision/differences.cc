// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/differences.h"

#include "apps/assembly/backend_probe.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/assembly/program_upgrade.h"
#include "apps/control/code/object_code.h"
#include "apps/control/file_path.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/open_membership.h"
#include "core/kernel/program_lineage.h"

namespace parley::revision {
namespace {

bool is_same_use(const PluginUse& was, const PluginUse& now) {
  return was.name == now.name && was.config == now.config;
}

PluginPin pin_in(const Catalogue& catalogue, parley_kind kind, const PluginUse& use) {
  const Plugin* plugin = catalogue.find(kind, use.name);
  return plugin == nullptr ? PluginPin{} : PluginPin::parse(pin_of(*plugin));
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
  return capabilities_of(entry, catalogue);
}

std::string DefinedObject::immovable_because() const {
  if (entry.object.name == "oracle") return "an Oracle cannot be handed over";
  const std::string reason{capabilities().reason_against(Capability::WholeState)};
  if (reason.empty()) return {};
  return "backend " + backend_name_of(entry) + " supports no handover, because " + reason;
}

std::string describe_upgrade(const Plugin& was, const Plugin& now) {
  const PluginPin from = PluginPin::parse(pin_of(was));
  const PluginPin to = PluginPin::parse(pin_of(now));
  return from.version == to.version ? from.describe() + " -> " + to.describe()
                                    : from.version + " -> " + to.version;
}

std::string replay_obstacle(const DefinedObject& was, const DefinedObject& now) {
  const PluginPin backend_before = pin_in(was.catalogue, PARLEY_KIND_BACKEND, was.entry.backend);
  const PluginPin backend_after = pin_in(now.catalogue, PARLEY_KIND_BACKEND, now.entry.backend);
  if (backend_before.digest != backend_after.digest &&
      backend_before.version == backend_after.version)
    return "its backend " + now.entry.backend.name + " needs a new version to read the same log";
  const PluginUse& type = now.entry.object;
  const PluginPin before = pin_in(was.catalogue, PARLEY_KIND_OBJECT, type);
  const PluginPin after = pin_in(now.catalogue, PARLEY_KIND_OBJECT, type);
  if (before.digest == after.digest || now.capabilities().declares(PARLEY_GUARANTEE_PARTITIONS))
    return {};
  const auto declared = [&](const DefinedObject& object) {
    return object.catalogue.object(type.name)
        ->log_compatibility(object.entry.object.config)
        .version;
  };
  const auto code = [&](const PluginPin& pin, const DefinedObject& object) {
    const std::string compatible = declared(object);
    return ObjectCode{type.name,
                      pin.version,
                      compatible.empty() ? pin.version : compatible,
                      {},
                      build_in(object.catalogue, PARLEY_KIND_OBJECT, type.name)};
  };
  // An unchanged version is no declaration.
  if ((before.version != after.version || !declared(now).empty()) &&
      are_compatible(code(before, was), code(after, now)))
    return {};
  return "plugin " + type.name + " must declare that it is compatible with version " +
         before.version + ", under a new version, to replay the log";
}

ObjectDifferences differences(const DefinedObject& was, const DefinedObject& now,
                              bool compares_builds) {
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
    const PluginPin from = pin_in(was.catalogue, kind, before);
    const PluginPin to = pin_in(now.catalogue, kind, after);
    if (from.version == to.version && (from.digest == to.digest || !compares_builds)) return;
    found.versions.push_back(without_folder(after) + ' ' +
                             describe_upgrade(*was.catalogue.find(kind, before.name),
                                              *now.catalogue.find(kind, after.name)));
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

ProgramDifferences differences(const ProgramEntry& was, const Contents& before,
                               const ProgramEntry& now, const Contents& after) {
  if (was.store.name != now.store.name) return {true, "its store changes"};
  if (was.topology != now.topology ||
      !is_same_topology(now.topology, before.deployment, after.deployment))
    return {true, "its topology changes"};
  // The name of the file is part of a directory's record.
  if (file_stem(was.program.name) != file_stem(now.program.name))
    return {true, "it becomes another program"};
  const PrincipalSet* const from = open_members(was, before.deployment, *before.catalogue);
  const PrincipalSet* const to = open_members(now, after.deployment, *after.catalogue);
  const bool changes_members = from != nullptr && to != nullptr && *from != *to;
  if (changes_members && (*from & *to).empty())
    return {true, "it keeps none of its nodes; replace them in two steps"};
  if (was.program.name == now.program.name &&
      code_of_program(was, before.deployment, *before.catalogue) ==
          code_of_program(now, after.deployment, *after.catalogue))
    return {.changes_members = changes_members};
  if (!now.topology.empty() && now.wires.empty())
    return {true, "without an Oracle, no component can rejoin its hierarchy"};
  return {true, upgrade_obstacle(was, *before.catalogue, now, *after.catalogue), changes_members};
}

bool is_same_dapp(const DAppEntry& was, const DAppEntry& now) {
  return was.factory->code_digest() == now.factory->code_digest() &&
         was.calls_max == now.calls_max &&
         std::ranges::equal(was.parts, now.parts, {}, &DAppEntry::Part::objects,
                            &DAppEntry::Part::objects);
}

std::string state_dropped_by(const ProgramEntry& was, const ProgramEntry& now) {
  if (now.definition == nullptr) return {};
  std::string text;
  for (const std::string& name : now.definition->dropped(*was.definition))
    text += (text.empty() ? "program " + now.name + " no longer has " : ", ") + name;
  return text.empty() ? text : text + ", and drops what is stored for that";
}

bool DefinedObject::is_on_disk() const {
  const Plugin* store = catalogue.find(PARLEY_KIND_STORE, entry.store.name);
  return store != nullptr && (store->descriptor->guarantees & PARLEY_GUARANTEE_DURABLE) != 0;
}

std::vector<std::string> lost_capabilities(const DefinedObject& was, const DefinedObject& now) {
  const Capabilities before = was.capabilities();
  const Capabilities after = now.capabilities();
  std::vector<std::string> lost;
  for (const CapabilityName& each : capability_names()) {
    if (!after.has(each.capability) && before.has(each.capability))
      lost.push_back(now.entry.name + " loses a capability: " + after.refusal(each.capability));
  }
  return lost;
}

std::vector<std::string> lost_protections(const Contents& running, const Contents& wanted) {
  const auto authenticates = [](const Contents& file) {
    return std::ranges::all_of(file.deployment.authentication, [&](const AuthenticationRule& rule) {
      return std::ranges::all_of(rule.mechanisms, [&](const PluginUse& use) {
        const Plugin* const plugin = file.catalogue->find(PARLEY_KIND_AUTHENTICATOR, use.name);
        return plugin != nullptr &&
               (plugin->descriptor->guarantees & PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK) == 0;
      });
    });
  };
  std::vector<std::string> lost;
  if (authenticates(running) && !authenticates(wanted))
    lost.emplace_back("nodes no longer authenticate all of their messages");
  if (!resp_of(running.deployment).auth_file.empty() &&
      resp_of(wanted.deployment).auth_file.empty())
    lost.emplace_back("clients no longer need the password");
  for (const FrontendEntry& was : frontends_of(running.deployment).entries) {
    const FrontendEntry* const now = find_frontend(wanted.deployment, was.name);
    if (now != nullptr && !was.tls.client_ca.empty() && now->tls.client_ca.empty())
      lost.push_back("clients of the port " + was.name + " no longer need a certificate");
  }
  return lost;
}

}  // namespace parley::revision

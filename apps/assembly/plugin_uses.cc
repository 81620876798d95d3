// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/plugin_uses.h"

#include "apps/checkers/trace/config_codec.h"
#include "apps/service/frontend/frontend_settings.h"
#include "core/api/frontend.h"
#include "core/kernel/open_membership.h"
#include "core/kernel/program_lineage.h"

namespace parley {

std::vector<UsedPlugin> used_plugins(const Deployment& deployment) {
  std::vector<UsedPlugin> used;
  const auto add = [&](parley_kind kind, const PluginUse& use, const ObjectEntry* of = nullptr) {
    if (!use.name.empty()) used.push_back({kind, &use, of});
  };
  for (const auto* rules : {&deployment.authentication, &deployment.non_repudiation}) {
    for (const AuthenticationRule& rule : *rules) {
      for (const PluginUse& use : rule.mechanisms) add(PARLEY_KIND_AUTHENTICATOR, use);
    }
  }
  for (const DisseminationRule& rule : deployment.dissemination) {
    for (const DisseminationStage& stage : rule.stages) add(kind_of(stage), stage.disseminator);
  }
  for (const TopologyEntry& each : deployment.topologies) add(PARLEY_KIND_TOPOLOGY, each.topology);
  for (const ObjectEntry& object : deployment.objects) {
    add(PARLEY_KIND_OBJECT, object.object, &object);
    add(PARLEY_KIND_BACKEND, object.backend, &object);
    add(PARLEY_KIND_STORE, object.store);
  }
  for (const ProgramEntry& program : deployment.programs) {
    add(PARLEY_KIND_PROGRAM, program.program);
    add(PARLEY_KIND_COMPONENT, program.component);
    add(PARLEY_KIND_STORE, program.store);
  }
  for (const FrontendEntry& entry : frontends_of(deployment).entries)
    add(PARLEY_KIND_FRONTEND, entry.plugin);
  return used;
}

Status check_frontend_plugins(const Deployment& deployment, const Catalogue& catalogue) {
  for (const FrontendEntry& entry : frontends_of(deployment).entries) {
    const auto* const factory =
        catalogue.factory<FrontendFactory>(PARLEY_KIND_FRONTEND, entry.plugin.name);
    const auto object = std::ranges::find(deployment.objects, entry.object, &ObjectEntry::name);
    if (factory == nullptr || object == deployment.objects.end()) continue;
    const std::string needed = factory->object_type();
    if (needed.empty() || needed == object->object.name) continue;
    return Error{ErrorCode::Configuration, entry.title() + ": expected an object of type " +
                                               needed + ", found '" + object->name + "' of type " +
                                               object->object.name};
  }
  return {};
}

std::string plugin_key(parley_kind kind, std::string_view name) {
  return std::string{kind_name(kind)}.append(" ").append(name);
}

std::string build_in(const Catalogue& catalogue, parley_kind kind, std::string_view name) {
  const Plugin* const plugin = catalogue.find(kind, name);
  return plugin == nullptr ? "" : plugin->build;
}

std::map<InstanceId, std::string> builds_of_objects(const Deployment& deployment,
                                                    const Catalogue& catalogue) {
  std::map<InstanceId, std::string> builds;
  for (const ObjectEntry& object : deployment.objects) {
    const Catalogue& own = object.plugins == nullptr ? catalogue : *object.plugins;
    builds[object.instance] = build_in(own, PARLEY_KIND_OBJECT, object.object.name) + ' ' +
                              build_in(own, PARLEY_KIND_BACKEND, object.backend.name);
  }
  return builds;
}

void add_plugins(Catalogue& to, const Catalogue& from) {
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_FRONTEND; ++kind) {
    for (const Plugin* plugin : from.of_kind(static_cast<parley_kind>(kind))) to.add(*plugin);
  }
}

std::uint64_t code_of_program(const ProgramEntry& program, const Deployment& deployment,
                              const Catalogue& catalogue) {
  return fingerprint(written([&](Writer& out) {
    out.text(program.definition == nullptr ? program.program.name : program.definition->digest());
    out.text(build_in(catalogue, PARLEY_KIND_PROGRAM, program.program.name));
    const bool is_open = open_members(program, deployment, catalogue) != nullptr;
    write_config(out, is_open ? constants_without_members(program) : program.program.config);
    out.text(program.component.name);
    out.text(build_in(catalogue, PARLEY_KIND_COMPONENT, program.component.name));
    write_config(out, program.component.config);
    for (const TopologyEntry& each : deployment.topologies) {
      if (each.name == program.topology)
        out.text(build_in(catalogue, PARLEY_KIND_TOPOLOGY, each.topology.name));
    }
  }));
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/configuration.h"

#include <algorithm>
#include <array>

#include "apps/text/units.h"
#include "core/kernel/dapp_factory.h"

namespace parley::dashboard {
namespace {

constexpr std::array link_words = {"tcp", "udp", "multicast", "tls"};

/// The rules that apply to one pair of nodes.
struct RouteRules {
  LinkKind link = LinkKind::Tcp;
  const AuthenticationRoute* authentication = nullptr;
  const AuthenticationRoute* non_repudiation = nullptr;
  const DisseminationRoute* dissemination = nullptr;
  friend bool operator==(const RouteRules&, const RouteRules&) = default;
};

struct RouteBlock {
  RouteRules rules;
  PrincipalSet from;
  PrincipalSet to;
};

RouteRules rules_of(const Tables& tables, InstanceId instance, PrincipalId from, PrincipalId to) {
  const std::vector<LinkRule>& links = tables.deployment.links;
  const auto link = std::ranges::find_if(
      links, [&](const LinkRule& rule) { return rule.scope.covers(from, to); });
  return {.link = link == links.end() ? LinkKind::Tcp : link->kind,
          .authentication = tables.authentication(from, to, instance, false),
          .non_repudiation = tables.authentication(from, to, instance, true),
          .dissemination = &tables.dissemination(from, instance, {to})};
}

/// A node's route to itself takes part in the grouping, so that "all to all" becomes one block.
std::vector<RouteBlock> blocks_of(const Tables& tables, InstanceId instance,
                                  const PrincipalSet& nodes) {
  std::vector<RouteBlock> blocks;
  nodes.for_each([&](PrincipalId from) {
    std::vector<RouteBlock> row;
    nodes.for_each([&](PrincipalId to) {
      const RouteRules rules = rules_of(tables, instance, from, to);
      if (rules.authentication == nullptr) return;  // Such statements cannot be sent.
      auto same = std::ranges::find(row, rules, &RouteBlock::rules);
      if (same == row.end()) same = row.insert(same, {rules, {from}, {}});
      same->to.insert(to);
    });
    for (RouteBlock& block : row) {
      if (block.to == block.from) continue;
      const auto same = std::ranges::find_if(blocks, [&](const RouteBlock& other) {
        return other.rules == block.rules && other.to == block.to;
      });
      if (same == blocks.end()) {
        blocks.push_back(std::move(block));
      } else {
        same->from.insert(from);
      }
    }
  });
  return blocks;
}

std::vector<std::string> node_names(const Tables& tables, const PrincipalSet& nodes) {
  std::vector<std::string> names;
  nodes.for_each(
      [&](PrincipalId node) { names.push_back(tables.deployment.principals[node.value].name); });
  return names;
}

std::vector<std::string> mechanism_names(const Tables& tables, const AuthenticationRoute* route) {
  std::vector<std::string> names;
  if (route == nullptr) return names;
  for (const std::uint8_t index : route->accepts) names.push_back(tables.mechanisms[index].name);
  return names;
}

std::vector<RouteStage> stages_of(const Tables& tables, const DisseminationRoute& route,
                                  const std::string& instance) {
  const auto& rules = tables.dissemination_rules;
  std::size_t rule = 0;
  while (rule < rules.size() && &rules[rule].route != &route) ++rule;
  std::vector<RouteStage> stages;
  for (std::size_t i = 0; i < route.stages.size(); ++i) {
    if (tables.deployment.dissemination[rule].stages[i].idle_for.contains(instance)) continue;
    const StageRoute& stage = route.stages[i];
    stages.push_back({.escalate_after = duration_text(stage.escalate_after)});
    if (stage.owned_factory != nullptr) stages.back().disseminator = "collect";
    for (const Plugin* plugin : tables.catalogue->of_kind(PARLEY_KIND_DISSEMINATOR)) {
      if (plugin->factory.get() != stage.factory) continue;
      stages.back().disseminator = plugin->descriptor->name;
    }
  }
  return stages;
}

/// An interpreted program has the path of its source as its name.
std::string without_folder(const std::string& plugin) {
  return plugin.substr(plugin.rfind('/') + 1);
}

InstanceStatus describe_instance(const Deployment& deployment, const InstanceRoute& route) {
  if (const ObjectEntry* object = deployment.object(route.id))
    return describe_object(deployment, *object);
  if (const DAppEntry* dapp = dapp_of(deployment, route.id)) {
    return {.name = route.name, .kind = "dapp", .plugins = {dapp->dapp.name}};
  }
  const ProgramEntry& program = *deployment.program(route.id);
  InstanceStatus instance{.name = route.name,
                          .kind = program.topology.empty() ? "program" : "hierarchy",
                          .plugins = {without_folder(program.program.name)}};
  for (const TopologyEntry& topology : deployment.topologies) {
    if (topology.name == program.topology) instance.plugins.push_back(topology.topology.name);
  }
  instance.plugins.push_back(program.component.name);
  instance.plugins.push_back(program.store.name);
  std::erase(instance.plugins, "");
  return instance;
}

}  // namespace

InstanceStatus describe_object(const Deployment& deployment, const ObjectEntry& object) {
  InstanceStatus instance{
      .name = object.name,
      .kind = "object",
      .plugins = {object.object.name, without_folder(object.backend.name), object.store.name}};
  object.clients.for_each([&](PrincipalId client) {
    instance.clients.push_back(deployment.principals[client.value].name);
  });
  if (object.is_byzantine()) instance.faulty_max = faulty_max(object.membership.members.size());
  return instance;
}

std::vector<InstanceStatus> describe_instances(const Tables& tables, const PrincipalSet& shown) {
  std::vector<InstanceStatus> instances;
  for (const InstanceRoute& route : tables.instances) {
    if ((route.hosts & shown).empty()) continue;
    instances.push_back(describe_instance(tables.deployment, route));
  }
  return instances;
}

std::vector<Route> describe_routes(const Tables& tables, const PrincipalSet& shown) {
  std::vector<Route> routes;
  for (const InstanceRoute& instance : tables.instances) {
    for (const RouteBlock& block : blocks_of(tables, instance.id, instance.hosts & shown)) {
      routes.push_back(
          {.instance = instance.name,
           .from = node_names(tables, block.from),
           .to = node_names(tables, block.to),
           .link = link_words.at(static_cast<std::size_t>(block.rules.link)),
           .mechanisms = mechanism_names(tables, block.rules.authentication),
           .non_repudiation = mechanism_names(tables, block.rules.non_repudiation),
           .dissemination = stages_of(tables, *block.rules.dissemination, instance.name)});
    }
  }
  return routes;
}

std::vector<LoadedPlugin> describe_plugins(const Catalogue& catalogue) {
  std::vector<LoadedPlugin> plugins;
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_FRONTEND; ++kind) {
    for (const Plugin* plugin : catalogue.of_kind(static_cast<parley_kind>(kind))) {
      const parley_plugin& descriptor = *plugin->descriptor;
      plugins.push_back(
          {kind_name(descriptor.kind), without_folder(descriptor.name), descriptor.version});
    }
  }
  return plugins;
}

}  // namespace parley::dashboard

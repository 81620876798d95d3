// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/served_by_node.h"

#include <algorithm>
#include <utility>

#include "apps/service/resp_settings.h"
#include "core/kernel/dapp_factory.h"

namespace parley::resp {
namespace {

constexpr std::size_t other_nodes_named_max = 8;

std::shared_ptr<const Served> resolve_served(ObjectService& service, const std::string& name) {
  const Tables& tables = service.tables();
  const Deployment& deployment = tables.deployment;
  const InstanceRoute* const named = tables.instance(name);
  if (named == nullptr) return nullptr;
  const InstanceRoute* const route = tables.instance(service.serving(named->id));
  const auto elsewhere = [&](const PrincipalSet& callable) {
    return callable.contains(service.self()) ? std::string{}
                                             : where_to_connect(deployment, callable);
  };
  if (const DAppEntry* const dapp = dapp_of(deployment, route->id)) {
    return std::make_shared<Served>(Served{.name = name,
                                           .instance = route->id,
                                           .target = service.target(route->id),
                                           .elsewhere = elsewhere(dapp->hosts)});
  }
  if (deployment.object(route->id) == nullptr) return nullptr;
  const ObjectEntry& entry = *deployment.object(route->id);
  return std::make_shared<Served>(Served{.name = name,
                                         .instance = route->id,
                                         .target = service.target(route->id),
                                         .type = entry.object.name,
                                         .backend = backend_name_of(entry),
                                         .is_client = entry.is_byzantine(),
                                         .elsewhere = elsewhere(entry.callers())});
}

}  // namespace

std::string where_to_connect(const Deployment& deployment, const PrincipalSet& callable) {
  std::string text;
  std::size_t named = 0;
  callable.for_each([&](PrincipalId node) {
    const PrincipalEntry& principal = deployment.principals[node.value];
    if (!has_redis_port(deployment, node) || named++ >= other_nodes_named_max) return;
    text.append(text.empty() ? "connect to " : ", ").append(principal.name);
  });
  return text.empty() ? "no node that does has a Redis port" : text;
}

ProgramNames served_programs(const Deployment& deployment, const RespSettings& resp) {
  ProgramNames names;
  for (const ProgramEntry& program : deployment.programs) {
    if (std::ranges::contains(resp.serve, program.name)) names.insert(program.name);
  }
  return names;
}

ServedNames served_by_node(ObjectService& service, const RespSettings& resp) {
  ServedNames names;
  const auto add = [&](const std::string& name) {
    if (auto served = resolve_served(service, name)) names.emplace(name, std::move(served));
  };
  add(resp.object);
  for (const std::string& name : resp.serve) add(name);
  return names;
}

PortFacts facts_of_object(ObjectService& service, InstanceId object) {
  object = service.serving(object);
  const Deployment& deployment = service.tables().deployment;
  const ObjectEntry& entry = *deployment.object(object);
  const CallTarget& target = service.target(object);
  return {.node = deployment.principals[service.self().value].name,
          .deployment = deployment.name,
          .object_name = std::string{base_name(entry.name)},
          .object_type = entry.object.name,
          .backend = backend_name_of(entry),
          .object = *target.empty_object(),
          .replicated = *target.replicated(),
          .wrapped = target.has_sessions(),
          .commands = *target.commands(),
          .is_client = entry.is_byzantine(),
          .instance = object,
          .mutation = service.mutation(),
          .capabilities = service.capabilities(entry),
          .ordered_pipelines = resp_of(deployment).ordered_pipelines,
          .closes_on_outage = resp_of(deployment).closes_on_outage,
          .like_valkey = resp_of(deployment).like_valkey,
          .is_standalone = resp_of(deployment).is_standalone,
          .all_primaries = resp_of(deployment).all_primaries};
}

}  // namespace parley::resp

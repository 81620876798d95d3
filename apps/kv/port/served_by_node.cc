// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/port/served_by_node.h"

#include <utility>

#include "apps/service/resp_settings.h"
#include "core/kernel/dapp_factory.h"

namespace parley::resp {
namespace {

constexpr std::size_t other_nodes_named_max = 8;

std::string where_to_connect(const Deployment& deployment, const PrincipalSet& callable) {
  std::string text;
  std::size_t named = 0;
  callable.for_each([&](PrincipalId node) {
    const PrincipalEntry& principal = deployment.principals[node.value];
    if (principal.resp.empty() || named++ >= other_nodes_named_max) return;
    text.append(text.empty() ? "connect to " : ", ").append(principal.name);
  });
  return text.empty() ? "no node that does has a Redis port" : text;
}

std::shared_ptr<const Served> resolve_served(const Tables& tables, const std::string& name,
                                             PrincipalId self) {
  const Deployment& deployment = tables.deployment;
  const InstanceRoute* const route = tables.instance(name);
  if (route == nullptr) return nullptr;
  const auto elsewhere = [&](const PrincipalSet& callable) {
    return callable.contains(self) ? std::string{} : where_to_connect(deployment, callable);
  };
  if (const DAppEntry* const dapp = dapp_of(deployment, route->id)) {
    const auto position = static_cast<std::size_t>(dapp - deployment.dapps.data());
    return std::make_shared<Served>(Served{.name = name,
                                           .instance = route->id,
                                           .target = CallTarget::of_dapp(*tables.dapps[position]),
                                           .elsewhere = elsewhere(dapp->hosts)});
  }
  const std::size_t position = route->id.value - 1U;
  if (position >= deployment.objects.size()) return nullptr;
  const ObjectEntry& entry = deployment.objects[position];
  return std::make_shared<Served>(
      Served{.name = name,
             .instance = route->id,
             .target = CallTarget::of_object(*tables.objects[position]),
             .type = entry.object.name,
             .backend = entry.backend.name.substr(entry.backend.name.rfind('/') + 1),
             .is_client = entry.is_byzantine(),
             .elsewhere = elsewhere(entry.is_byzantine() ? entry.clients : entry.hosts())});
}

}  // namespace

ServedNames served_by_node(const Tables& tables, const RespSettings& resp, PrincipalId self) {
  ServedNames names;
  const auto add = [&](const std::string& name) {
    if (auto served = resolve_served(tables, name, self)) names.emplace(name, std::move(served));
  };
  add(resp.object);
  for (const std::string& name : resp.serve) add(name);
  return names;
}

}  // namespace parley::resp

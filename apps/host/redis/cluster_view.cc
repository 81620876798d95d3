// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/cluster_view.h"

#include "apps/control/health/node_health.h"
#include "apps/host/node/node_service.h"
#include "apps/kv/command_words.h"
#include "apps/service/resp_settings.h"
#include "core/api/store.h"

namespace parley::resp {
namespace {

/// Its port is 0 if clients cannot reach it there.
ClusterView::Node announced_node(const Deployment& deployment, PrincipalId node,
                                 std::string_view port) {
  const std::string address = announced_address(deployment, node, port);
  std::string host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  const std::int64_t number = integer_of(address.substr(address.rfind(':') + 1)).value_or(0);
  return {deployment.principals[node.value].name, std::move(host),
          static_cast<std::uint16_t>(number)};
}

}  // namespace

ClusterView view_of_store(const ClientPortParts& parts, std::string_view port) {
  const InstanceRoute* const store = parts.tables.instance(resp_of(parts.tables.deployment).object);
  if (store == nullptr) return view_of_cluster(parts, std::nullopt, port);
  return view_of_cluster(parts, parts.objects.serving(store->id), port);
}

ClusterView view_of_cluster(const ClientPortParts& parts, std::optional<InstanceId> object,
                            std::string_view port) {
  // Clients of the store must not be turned away because another object has failed.
  ClusterView view{.deployment = parts.tables.deployment.name,
                   .unready_because = parts.service.unready_because(object)};
  const Tables& tables = parts.driver.node().tables();
  view.all_primaries = resp_of(tables.deployment).all_primaries;
  if (const InstanceRoute* const route = tables.instance(resp_of(tables.deployment).object)) {
    const auto* const store = tables.catalogue->store(route->store.name);
    view.is_durable = store != nullptr && store->durable();
  }
  PrincipalSet listed{parts.self};
  InstanceHealth::Verdict verdict;
  if (const InstanceHealth* health = object ? parts.service.health().find(*object) : nullptr) {
    verdict = health->verdict(parts.service.health().now());
    listed |= health->view().membership->members;
    view.members_count = health->view().membership->members.size();
    view.offset = health->view().replica.value_or(ReplicaStatus{}).committed;
  }
  if (verdict.leader) {
    listed.insert(verdict.leader->node);
    view.term = verdict.leader->term;
  }
  listed.for_each([&](PrincipalId id) {
    const bool is_self = id == parts.self;
    if (id.value >= tables.deployment.principals.size()) return;
    ClusterView::Node node = announced_node(tables.deployment, id, port);
    const bool has_port = node.port != 0;
    if (!is_self && !has_port) return;
    node.available = is_self ? view.is_ready() && has_port : verdict.available.contains(id);
    if (is_self) view.self = view.nodes.size();
    if (has_port && verdict.leader && verdict.leader->node == id) view.leader = view.nodes.size();
    view.nodes.push_back(std::move(node));
  });
  return view;
}

}  // namespace parley::resp

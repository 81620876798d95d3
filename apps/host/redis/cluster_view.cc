// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/cluster_view.h"

#include "apps/control/health/node_health.h"
#include "apps/host/node/node_service.h"
#include "apps/kv/command_words.h"
#include "apps/service/resp_settings.h"
#include "core/api/store.h"

namespace parley::resp {
namespace {

std::string host_part_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

/// A port that listens on all interfaces is reached under the name that the other nodes use.
ClusterView::Node announced_node(const PrincipalEntry& principal, const std::string& bound) {
  std::string host = host_part_of(principal.resp);
  if (host.empty() || host == "0.0.0.0" || host == "::") host = host_part_of(principal.address);
  const std::int64_t port = integer_of(bound.substr(bound.rfind(':') + 1)).value_or(0);
  return {principal.name, std::move(host), static_cast<std::uint16_t>(port)};
}

}  // namespace

ClusterView view_of_cluster(const ClientPortParts& parts, const PortFacts& facts,
                            InstanceId object) {
  // Clients of the store must not be turned away because another object has failed.
  const auto only = facts.has_object() ? std::optional{object} : std::nullopt;
  ClusterView view{.deployment = facts.deployment,
                   .unready_because = parts.service.unready_because(only)};
  const Tables& tables = parts.driver.node().tables();
  view.all_primaries = resp_of(tables.deployment).all_primaries;
  if (const InstanceRoute* const route = tables.instance(facts.object_name)) {
    const auto* const store = tables.catalogue->store(route->store.name);
    view.is_durable = store != nullptr && store->durable();
  }
  PrincipalSet listed{parts.self};
  InstanceHealth::Verdict verdict;
  if (const InstanceHealth* health =
          facts.has_object() ? parts.service.health().find(object) : nullptr) {
    verdict = health->verdict(parts.service.health().now());
    listed |= health->view().membership->members;
    view.members_count = health->view().membership->members.size();
    view.offset = health->view().replica.value_or(ReplicaStatus{}).committed;
  }
  if (verdict.leader) {
    listed.insert(verdict.leader->node);
    view.term = verdict.leader->term;
  }
  const std::vector<PrincipalEntry>& principals =
      parts.driver.node().tables().deployment.principals;
  listed.for_each([&](PrincipalId id) {
    const bool is_self = id == parts.self;
    if (id.value >= principals.size()) return;
    const PrincipalEntry& principal = principals[id.value];
    ClusterView::Node node = announced_node(principal, is_self ? facts.address : principal.resp);
    if (!is_self && node.port == 0) return;
    node.available = is_self ? view.is_ready() : verdict.available.contains(id);
    if (is_self) view.self = view.nodes.size();
    if (verdict.leader && verdict.leader->node == id) view.leader = view.nodes.size();
    view.nodes.push_back(std::move(node));
  });
  return view;
}

}  // namespace parley::resp

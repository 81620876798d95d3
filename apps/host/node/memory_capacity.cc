// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/memory_capacity.h"

#include <algorithm>

#include "apps/host/os/memory_limits.h"
#include "apps/service/memory_shares.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

/// The host of an address, with one name for every loopback address.
std::string machine_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  return host.starts_with("127.") || host == "[::1]" ? "localhost" : host;
}

/// The limits of now, but with the idle address space of the first call. An apply maps plugins and
/// runs further threads for a while, which would otherwise lower the quotas.
MemoryLimits steady_memory_limits() {
  MemoryLimits limits = read_memory_limits();
  if (!limits.address_space) return limits;
  static const std::uint64_t idle = limits.idle_address_space;
  const std::uint64_t whole = *limits.address_space + limits.idle_address_space;
  if (*limits.address_space > 0) limits.address_space = whole - std::min(whole, idle);
  limits.idle_address_space = idle;
  return limits;
}

}  // namespace

std::uint64_t memory_capacity(const Tables& tables, const InstanceRoute& route,
                              const LocalNode& node) {
  const std::vector<PrincipalEntry>& principals = tables.deployment.principals;
  const std::string own = machine_of(principals[node.self.value].address);
  const std::uint64_t in_process = std::min(node.nodes_in_process, route.hosts.size());
  std::uint64_t on_machine = 0;
  route.hosts.for_each([&](PrincipalId host) {
    if (machine_of(principals[host.value].address) == own) ++on_machine;
  });
  return default_memory_quota(steady_memory_limits(),
                              {.nodes_in_process = in_process,
                               .nodes_on_machine = std::max(on_machine, in_process),
                               .copies_state = !never_copies_state(tables, route)});
}

std::string configured_quota_warning(const Tables& tables, const LocalNode& node) {
  const RespSettings& resp = resp_of(tables.deployment);
  MemoryShares shares;
  for (const ObjectEntry& object : tables.deployment.objects) {
    const InstanceRoute* const route = tables.instance(object.instance);
    if (resp.memory_quota == 0 || base_name(object.name) != resp.object || route == nullptr ||
        !route->hosts.contains(node.self) || object.clients.contains(node.self))
      continue;
    shares.set(resp.object, route->id, {memory_capacity(tables, *route, node), resp.memory_quota});
  }
  const std::string warning = shares.warning(tables.deployment.principals[node.self.value].name);
  return warning.empty() ? warning : warning + "; lower [resp] memory_quota, or add memory";
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/memory_capacity.h"

#include <algorithm>

#include "apps/host/os/copy_guard.h"
#include "apps/host/os/heap.h"
#include "apps/host/os/memory_limits.h"
#include "apps/service/memory_shares.h"
#include "apps/service/resp_settings.h"
#include "apps/text/minus_or_zero.h"
#include "plugins/kit/backend/stored_records.h"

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

std::size_t nodes_on_machine_of(const Deployment& deployment, PrincipalId self,
                                const PrincipalSet& nodes) {
  const std::string own = machine_of(deployment.principals[self.value].address);
  std::size_t count = 0;
  nodes.for_each([&](PrincipalId node) {
    if (machine_of(deployment.principals[node.value].address) == own) ++count;
  });
  return std::max<std::size_t>(count, 1);
}

namespace {

MemorySharing sharing_of(const Tables& tables, const InstanceRoute& route, const LocalNode& node) {
  const std::uint64_t in_process = std::min(node.nodes_in_process, route.hosts.size());
  const std::uint64_t on_machine = nodes_on_machine_of(tables.deployment, node.self, route.hosts);
  return {.nodes_in_process = in_process,
          .nodes_on_machine = std::max(on_machine, in_process),
          .copies_state = !never_copies_state(tables, route)};
}

std::uint32_t thousandths(std::uint64_t part, std::uint64_t whole) {
  return static_cast<std::uint32_t>(part * 1000 / std::max<std::uint64_t>(whole, 1 << 20));
}

}  // namespace

MemoryCapacity memory_capacity(const Tables& tables, const InstanceRoute& route,
                               const LocalNode& node) {
  const MemoryLimits limits = steady_memory_limits();
  MemorySharing sharing = sharing_of(tables, route, node);
  const std::uint64_t twice = default_memory_quota(limits, sharing);
  const ObjectEntry* const object = tables.deployment.object(route.id);
  sharing.bounds_copies = !node.is_embedded && object != nullptr &&
                          (tables.backend_guarantees(*object) & guarantee_holds_one_state) != 0;
  return {default_memory_quota(limits, sharing), twice};
}

MemoryMeter::MemoryMeter(const Tables& tables, const InstanceRoute& route, const LocalNode& node) {
  const MemoryLimits limits = steady_memory_limits();
  const MemorySharing sharing = sharing_of(tables, route, node);
  resident_max_ = std::min(limits.physical, limits.cgroup.value_or(UINT64_MAX)) /
                  sharing.nodes_on_machine * sharing.nodes_in_process;
  mapped_max_ = limits.address_space;
  idle_mapped_ = limits.idle_address_space;
}

MemoryLoad MemoryMeter::load() const {
  const ProcessMemory used = read_process_memory();
  const auto share_without = [&](std::uint64_t gaps, std::uint64_t retained) {
    const std::uint64_t mapped = minus_or_zero(used.mapped, idle_mapped_ + gaps + retained);
    return std::max(thousandths(minus_or_zero(used.resident, gaps), resident_max_),
                    mapped_max_ ? thousandths(mapped, *mapped_max_) : 0);
  };
  const std::uint32_t resident = share_without(0, 0);
  // The allocator's statistics take a while to collect.
  if (resident <= MemoryPressure::hurry_above) return {resident, resident};
  const HeapUse heap = read_heap_use().value_or(HeapUse{});
  // Pages that HeapMapper had to leave mapped take new data, and no wait would free them.
  return {share_without(0, heap.retained),
          share_without(heap.fragmented + heap.releasable, heap.retained)};
}

std::string configured_quota_warning(const Tables& tables, const LocalNode& node) {
  MemoryShares shares;
  for (const ObjectEntry& object : tables.deployment.objects) {
    const InstanceRoute* const route = tables.instance(object.instance);
    const std::uint64_t quota = configured_quota(tables.deployment, object.name);
    if (quota == 0 || route == nullptr || !route->hosts.contains(node.self) ||
        object.clients.contains(node.self))
      continue;
    const MemoryCapacity capacity = memory_capacity(tables, *route, node);
    shares.set(
        base_name(object.name), route->id,
        {.capacity = capacity.once, .configured = quota, .capacity_for_two = capacity.twice});
  }
  const std::string warning = shares.warning(tables.deployment.principals[node.self.value].name);
  return warning.empty() ? warning : warning + "; lower memory_quota, or add memory";
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// How much data of an object this machine can hold, given the memory limits of this process and the
// nodes that share them. A running node, `parley config check` and `parley plan` all ask here, so
// they agree. apps/service/memory_shares.h divides the result among a node's objects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "apps/service/memory_pressure.h"
#include "core/kernel/tables.h"

namespace parley {

struct LocalNode {
  PrincipalId self;
  std::size_t nodes_in_process = 1;  ///< They share the limit of the address space.
  bool is_embedded = false;          ///< The rest of the process's memory is an application's.
};

/// How many of `nodes` have the same host in their address as `self`. At least 1.
std::size_t nodes_on_machine_of(const Deployment& deployment, PrincipalId self,
                                const PrincipalSet& nodes);

struct MemoryCapacity {
  std::uint64_t once = 0;   ///< As MemoryUse::capacity,
  std::uint64_t twice = 0;  ///< and as MemoryUse::capacity_for_two.
};
MemoryCapacity memory_capacity(const Tables& tables, const InstanceRoute& route,
                               const LocalNode& node);

/// Measures this process against the memory from which its capacities follow.
class MemoryMeter {
 public:
  MemoryMeter(const Tables& tables, const InstanceRoute& route, const LocalNode& node);
  MemoryLoad load() const;

 private:
  std::uint64_t resident_max_;
  std::optional<std::uint64_t> mapped_max_;  ///< Beyond what an idle node maps.
  std::uint64_t idle_mapped_;
};

/// A warning with its remedy if the node cannot hold a configured quota, or else an empty text.
std::string configured_quota_warning(const Tables& tables, const LocalNode& node);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// How much data of an object this machine can hold, given the memory limits of this process and the
// nodes that share them. A running node, `parley config check` and `parley plan` all ask here, so
// they agree. apps/service/memory_shares.h divides the result among a node's objects.
#pragma once

#include <cstdint>
#include <string>

#include "core/kernel/tables.h"

namespace parley {

struct LocalNode {
  PrincipalId self;
  std::size_t nodes_in_process = 1;  ///< They share the limit of the address space.
};

/// As MemoryUse::capacity.
std::uint64_t memory_capacity(const Tables& tables, const InstanceRoute& route,
                              const LocalNode& node);

/// A warning with its remedy if the node cannot hold `[resp] memory_quota`, or else an empty text.
std::string configured_quota_warning(const Tables& tables, const LocalNode& node);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The limits that follow from a node's memory and settings, as it prints them for its operator.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/service/client_memory.h"
#include "apps/service/resp_settings.h"

namespace parley::resp {

struct EffectiveLimit {
  std::string name;  ///< As in docs/clients/redis-memory.md.
  std::uint64_t bytes = 0;
};

/// For a node that holds one store at its quota, at the latest cluster version.
std::vector<EffectiveLimit> limits_of_full_store(const RespSettings& settings,
                                                 const ClientMemory& memory);

std::string describe_limits(const std::vector<EffectiveLimit>& limits);

}  // namespace parley::resp

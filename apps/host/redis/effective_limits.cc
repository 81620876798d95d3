// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/effective_limits.h"

#include <algorithm>

#include "apps/host/redis/client_buffers.h"
#include "apps/service/reply_size.h"
#include "apps/text/comma_separated.h"

namespace parley::resp {
namespace {

/// The plugin `kv` enforces this limit. tests/unit/budget/replicas_test.cc compares the two.
std::uint64_t reply_limit_of_full_store(const ClientMemory& memory) {
  constexpr std::uint64_t one_value = std::uint64_t{65} << 20;
  const std::uint64_t working = memory.has_spare_room() ? memory.stored : memory.stored / 7 * 3;
  return std::clamp<std::uint64_t>(std::max(working / 2, std::min(memory.stored, one_value)),
                                   call_reply_bytes_max, largest_reply_bytes);
}

}  // namespace

std::vector<EffectiveLimit> limits_of_full_store(const RespSettings& settings,
                                                 const ClientMemory& memory) {
  const std::uint64_t quota = memory.stored;
  const RequestLimits parsed = request_limits(settings, memory.limit);
  const BufferLimits buffers = buffer_limits(settings, memory.available());
  const auto upload = std::min<std::uint64_t>(
      {parsed.request_max, large_method_size_max, memory.upload_size_max(quota, quota)});
  return {{"quota", quota},
          {"argument", std::min<std::uint64_t>(parsed.bulk_max, upload)},
          {"request", std::min(upload, memory.call_size_max(false))},
          {"transaction", std::min(upload, memory.call_size_max(true))},
          {"reply", reply_limit_of_full_store(memory)},
          {"pipeline", buffers.pipeline},
          {"request buffers", buffers.requests},
          {"reply buffers", buffers.replies}};
}

std::string describe_limits(const std::vector<EffectiveLimit>& limits) {
  std::vector<std::string> parts;
  parts.reserve(limits.size());
  for (const auto& [name, bytes] : limits) {
    const bool is_small = bytes >> 20 == 0;
    parts.push_back(name + ' ' + std::to_string(bytes >> (is_small ? 10 : 20)) +
                    (is_small ? " KiB" : " MiB"));
  }
  return "guaranteed size limits: " + comma_separated(parts);
}

}  // namespace parley::resp

// SPDX-License-Identifier: Apache-2.0
#include "apps/service/memory_shares.h"

#include <algorithm>

#include "core/kernel/tables.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

/// Objects are counted in whole units, so that quotas do not change with every write.
constexpr std::uint64_t share_unit = std::uint64_t{1} << 20;

/// One log entry can replace all data, and keeps the old values until it has been applied. No
/// replica may refuse that entry for its own lack of memory, so objects share only what fits twice.
std::uint64_t safe_capacity(const MemoryUse& use) {
  return use.capacity_for_two == 0 ? use.capacity : std::min(use.capacity, use.capacity_for_two);
}

/// The units that an object withholds from one with `capacity`.
std::uint64_t withheld_units(const MemoryUse& use, std::uint64_t capacity) {
  const std::uint64_t own = safe_capacity(use);
  // A configured quota is reserved. If it could reserve everything, then an ambitious setting would
  // stop all other objects although the memory is unused.
  const std::uint64_t reserved = std::min(use.configured, own / 8 * 7);
  const std::uint64_t held = std::min(std::max(use.used, reserved), own);
  // The last unit is not counted. Every object may store one unit, even beside a full one, and
  // doing so must not push that one over its quota.
  const std::uint64_t units = held == 0 ? 0 : (held - 1) / share_unit;
  return units * (capacity / share_unit) / std::max<std::uint64_t>(own / share_unit, 1);
}

std::string whole_mebibytes(std::uint64_t bytes) {
  return std::to_string((bytes + share_unit - 1) / share_unit) + " MiB";
}

}  // namespace

void MemoryShares::set(std::string_view object, InstanceId instance, const MemoryUse& use) {
  Instance& known = instances_[instance];
  known.object = object;
  known.use = use;
}

std::uint64_t MemoryShares::available_to(const Instance& own) const {
  const std::uint64_t capacity = safe_capacity(own.use);
  if (capacity == no_memory_quota) return capacity;
  std::map<std::string_view, std::uint64_t> withheld;
  for (const auto& [id, other] : instances_) {
    if (other.object == own.object) continue;
    std::uint64_t& units = withheld[other.object];
    units = std::max(units, withheld_units(other.use, capacity));
  }
  std::uint64_t left = capacity;
  for (const auto& [object, units] : withheld) left -= std::min(left, units * share_unit);
  return std::max(left, std::min(capacity, share_unit));
}

std::uint64_t MemoryShares::quota_of(InstanceId instance) const {
  const Instance& own = instances_.at(instance);
  return own.use.configured > 0 ? own.use.configured : available_to(own);
}

std::uint64_t MemoryShares::room_for_two(InstanceId instance) const {
  const auto own = instances_.find(instance);
  if (own == instances_.end()) return 0;
  const MemoryUse& use = own->second.use;
  return safe_capacity(use) < use.capacity ? available_to(own->second) : 0;
}

std::string MemoryShares::warning(std::string_view node) const {
  for (const auto& [id, each] : instances_) {
    if (each.use.configured == 0) continue;
    const std::uint64_t available = available_to(each);
    if (each.use.configured <= available) continue;
    const bool is_alone = available == safe_capacity(each.use);
    const bool fits_once = is_alone && each.use.configured <= each.use.capacity;
    return "memory_quota is " + whole_mebibytes(each.use.configured) + ", but " +
           std::string{node} + " can safely hold only " + whole_mebibytes(available) + " of " +
           each.object + (is_alone ? "" : " beside its other objects") +
           ", and may run out of memory" + (fits_once ? " in a large command or transaction" : "");
  }
  return {};
}

bool never_copies_state(const Tables& tables, const InstanceRoute& route) {
  const auto* const object = dynamic_cast<const SessionObject*>(tables.initial_state(route.id));
  if (object == nullptr || object->managed() == nullptr) return false;
  // A volatile store holds its snapshots in memory, and a trace begins with the whole log.
  const StoreFactory* const store = tables.catalogue->store(route.store.name);
  return object->managed()->shares_memory() && route.streams_recovery && store != nullptr &&
         store->durable() && tables.deployment.trace.file.empty();
}

bool is_quota_worth_logging(std::uint64_t logged, std::uint64_t quota, bool is_configured) {
  if (quota == logged) return false;
  if (is_configured || logged == no_memory_quota) return true;
  return std::max(logged, quota) - std::min(logged, quota) > std::max(logged / 8, 8 * share_unit);
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The settings of CONFIG SET that are part of the replicated state, so that they hold on every node
// and survive restarts. Each is a number. Only those that differ from their default are stored.
#pragma once

#include "plugins/object/kv/notifications.h"

namespace parley::kv {

enum class Setting : std::uint8_t {
  KeyspaceEvents,
  ScriptEffects,
  ScriptInstructions,
  ScriptMemory,
  ScriptMilliseconds,
  CacheDatabases,  ///< One bit for each database.
  CachePolicy      ///< The index of an EvictionPolicy.
};

enum class EvictionOrder : std::uint8_t { Recency, Frequency, Random, Deadline };

struct EvictionPolicy {
  std::string_view name;
  EvictionOrder order;
  bool needs_deadline;  ///< Only keys that expire are evicted.
};

class Settings {
 public:
  std::uint64_t get(Setting setting) const;
  /// Precondition: the value is within the setting's range.
  void set(Setting setting, std::uint64_t value);
  bool notifies(EventClass kind) const { return (event_classes_ & bit_of(kind)) != 0; }

  /// One bit for each database whose keys may be evicted. Under `noeviction` there is none.
  std::uint32_t caches() const { return caches_; }
  bool has_caches() const { return caches_ != 0; }
  bool is_cache(std::size_t database) const { return (caches_ >> database & 1U) != 0; }
  const EvictionPolicy& eviction_policy() const;
  /// A copy whose two settings of eviction are those of `other`.
  Settings with_caches_of(const Settings& other) const;

  /// For snapshots. The key of an entry is a name, and its version is the value.
  const Tree& entries() const { return entries_; }
  /// Adds the next entry of a snapshot. Returns false if it is out of order, or invalid under that
  /// cluster version.
  [[nodiscard]] bool append(std::string_view name, std::uint64_t value,
                            std::uint32_t cluster_version);

 private:
  Tree entries_;
  std::uint64_t event_classes_ = 0;  ///< A copy of KeyspaceEvents, which every write reads.
  std::uint32_t caches_ = 0;         ///< These two are copies for the same reason.
  std::uint32_t policy_ = 0;
};

}  // namespace parley::kv

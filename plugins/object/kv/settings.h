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
  ScriptMilliseconds
};

class Settings {
 public:
  std::uint64_t get(Setting setting) const;
  /// Precondition: the value is within the setting's range.
  void set(Setting setting, std::uint64_t value);
  bool notifies(EventClass kind) const { return (event_classes_ & bit_of(kind)) != 0; }

  /// For snapshots. The key of an entry is a name, and its version is the value.
  const Tree& entries() const { return entries_; }
  /// Adds the next entry of a snapshot. Returns false if it is invalid or out of order.
  [[nodiscard]] bool append(std::string_view name, std::uint64_t value);

 private:
  Tree entries_;
  std::uint64_t event_classes_ = 0;  ///< A copy of KeyspaceEvents, which every write reads.
};

}  // namespace parley::kv

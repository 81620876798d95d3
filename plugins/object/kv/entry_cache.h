// SPDX-License-Identifier: Apache-2.0
//
// Values that were computed from entries. The cache is an owner of each entry, so no write changes
// one in place, and a value never becomes stale. Replicas have different caches: no reply and no
// charge may depend on one.
#pragma once

#include <map>

#include "plugins/object/kv/entry.h"

namespace parley::kv {

template <class Value>
class EntryCache {
 public:
  EntryCache() = default;
  /// A copy is empty, and an assignment has no effect, so that copying a State stays cheap.
  EntryCache(const EntryCache& /*other*/) noexcept {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment,cert-oop54-cpp): it changes nothing.
  EntryCache& operator=(const EntryCache& /*other*/) noexcept { return *this; }

  /// Null if there is none. A value lives until it is erased, or until `trim` or `clear`.
  const Value* find(const Entry& entry) const {
    const auto found = items_.find(&entry);
    return found == items_.end() ? nullptr : &found->second.value;
  }
  const Value& put(const Entry& entry, Value value) {
    return items_.try_emplace(&entry, Item{EntryPointer{entry}, std::move(value)})
        .first->second.value;
  }
  void erase(const Entry& entry) { items_.erase(&entry); }
  void trim() {
    if (items_.size() > size_max) clear();
  }
  void clear() { items_.clear(); }

 private:
  static constexpr std::size_t size_max = 64;
  struct Item {
    EntryPointer source;
    Value value;
  };

  std::map<const Entry*, Item> items_;
};

}  // namespace parley::kv

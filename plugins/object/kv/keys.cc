// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/keys.h"

#include <vector>

#include "plugins/object/kv/limits.h"

namespace parley::kv {

void Keys::put(std::string_view key, std::string_view value, std::int64_t deadline_ms) {
  if (deadline_ms <= now_ms()) {
    if (const Entry* const entry = state_.tree.find(key)) remove(*entry);
    return;
  }
  if (moment_.over_ceiling) return;
  state_.tree.put(EntryPointer::make(key, value, ++state_.version, deadline_ms));
  moment_.over_ceiling = state_.memory_used() > moment_.memory_ceiling;
}

bool Keys::erase(std::string_view key) {
  const Entry* const entry = state_.tree.find(key);
  if (entry == nullptr) return false;
  const bool was_there = is_live(*entry);
  remove(*entry);
  return was_there;
}

void Keys::remove(const Entry& entry) {
  if (state_.cluster_version > 1) state_.deletions.add(hash_of(entry.key()), entry.version());
  state_.tree.erase(entry.key());
}

void Keys::clear() {
  if (state_.cluster_version > 1 && state_.tree.size() > 0) {
    state_.deletions = Deletions{state_.version};
  }
  state_.tree = Tree{};
}

void Keys::begin_write() {
  state_.now_ms = now_ms();
  for (std::size_t left = expired_per_write_max; left > 0; --left) {
    if (!reclaim_one()) return;
  }
}

bool Keys::reclaim_one() {
  const Entry* const expired = state_.tree.first_expired(now_ms());
  if (expired != nullptr) remove(*expired);
  return expired != nullptr;
}

void Keys::shift_deadlines(std::int64_t by_ms, std::uint64_t after_version) {
  // An entry stays where it is until its own key is replaced.
  std::vector<const Entry*> entries;
  for (Walk walk{state_.tree}; const Entry* const entry = walk.next();) {
    if (entry->expires() && entry->version() > after_version) entries.push_back(entry);
  }
  for (const Entry* const entry : entries) {
    std::int64_t deadline = 0;
    if (__builtin_add_overflow(entry->deadline_ms(), by_ms, &deadline)) deadline = no_deadline;
    state_.tree.put(EntryPointer::make(entry->key(), entry->value(), entry->version(),
                                       std::clamp<std::int64_t>(deadline, 1, no_deadline - 1)));
  }
}

}  // namespace parley::kv

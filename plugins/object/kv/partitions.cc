// SPDX-License-Identifier: Apache-2.0
//
// The store under a backend that keeps one state for each key (core/api/partitioned_object.h).
#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/script/effects.h"

namespace parley::kv {
namespace {

/// Visits the keys that have not expired by the state's time, with their databases.
template <class Visit>
void for_each_live_entry(const State& state, Visit&& visit) {
  for (std::size_t database = 0; database < state.databases_in_use(); ++database) {
    for (Tree::Cursor at = state.database(database).begin(); at; at.next()) {
      if (at->last_deadline_ms() > state.now_ms) visit(database, *at);
    }
  }
}

void copy_entry(const Entry& entry, std::size_t database, State& into) {
  into.volatile_hashes[database] += volatile_count(entry);
  into.database_to_change(database).put(
      hash_of(entry.key()),
      EntryPointer::make_like(entry.key(), entry, ++into.version, entry.deadline_ms()));
}

}  // namespace

std::string_view partition_of(std::string_view key) {
  return key.empty() || key.size() > key_size_max ? std::string_view{"\0", 1} : key;
}

std::uint64_t KeyValues::vacant_from_ms() const {
  std::int64_t latest = 0;
  for_each_live_entry(state_, [&](std::size_t, const Entry& entry) {
    latest = std::max(latest, entry.last_deadline_ms());
  });
  return latest == no_deadline ? UINT64_MAX : static_cast<std::uint64_t>(latest);
}

void KeyValues::enter_partition(ByteView partition, std::uint64_t counter) {
  state_.partition = SharedBytes{partition};
  if (counter == 0) return;
  // A watched key may have been among the removed ones.
  state_.version = counter;
  state_.deletions = Deletions{counter};
  state_.has_unlogged_version = true;
}

void KeyValues::merge_partition(const Object& part) {
  for_each_live_entry(
      static_cast<const KeyValues&>(part).state_,
      [&](std::size_t database, const Entry& entry) { copy_entry(entry, database, state_); });
}

Result<std::map<std::string, Bytes>> KeyValues::split_partitions() const {
  // Stored scripts are left out, since a client sends a script again after NOSCRIPT.
  for (Tree::Cursor at = state_.scripts.begin(); at; at.next()) {
    if (!at->key().starts_with(script::library_prefix)) continue;
    return Error{ErrorCode::Configuration,
                 "it has libraries of functions, which are not supported by a backend that keeps "
                 "one register for each key"};
  }
  std::multimap<std::string_view, std::pair<std::size_t, const Entry*>> entries;
  for_each_live_entry(state_, [&](std::size_t database, const Entry& entry) {
    entries.emplace(partition_of(entry.key()), std::pair{database, &entry});
  });
  std::map<std::string, Bytes> parts;
  for (auto at = entries.begin(); at != entries.end();) {
    const std::string_view name = at->first;
    State part;
    for (; at != entries.end() && at->first == name; ++at)
      copy_entry(*at->second.second, at->second.first, part);
    write_snapshot(part, parts[std::string{name}]);
  }
  return parts;
}

}  // namespace parley::kv

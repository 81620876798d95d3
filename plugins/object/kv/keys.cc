// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/keys.h"

#include <vector>

#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/stream/stream.h"

namespace parley::kv {
namespace {

constexpr Tree no_keys;

bool keeps_key(const Collection& collection) {
  return collection.size() > 0 || collection.type() == Type::Stream;
}

void shift_streams(Tree& keys, std::int64_t by_ms, std::uint64_t after_version) {
  std::vector<std::size_t> positions;
  for (Tree::Cursor at = keys.begin(); at; at.next()) {
    if (type_of(*at) == Type::Stream && at->version() > after_version)
      positions.push_back(at.rank());
  }
  for (const std::size_t position : positions) {
    static_cast<streams::Stream*>(keys.own(keys.at(position)).collection())->shift_times(by_ms);
  }
}

}  // namespace

const Tree& State::database(std::size_t number) const {
  if (number == 0) return tree;
  return more_databases.empty() ? no_keys : more_databases[number - 1];
}

Tree& State::database_to_change(std::size_t number) {
  if (number == 0) return tree;
  more_databases.resize(databases_count - 1);
  return more_databases[number - 1];
}

std::size_t Keys::count() const {
  const std::size_t expired = tree().expired_count(now_ms());
  moment_.ahead_of_state |= expired > tree().expired_count(state_.now_ms);
  moment_.looked_at += expired;
  return tree().size() - expired;
}

/// `make` takes the version of the new entry.
template <class Make>
void Keys::put_made(std::string_view key, std::int64_t deadline_ms, Make&& make) {
  if (deadline_ms <= now_ms()) {
    if (const Entry* const entry = tree().find(hash_of(key), key)) remove(*entry);
    return;
  }
  if (moment_.over_ceiling) return;
  note_change(key);
  const EntryPointer entry = make(++state_.version);
  const std::uint64_t hash = hash_of(key);
  Tree& keys = tree_to_change();
  const Tree::Cursor at = keys.lower_bound(hash, key);
  const bool replaces = at.is(hash, key);
  const bool was_stream = replaces && type_of(*at) == Type::Stream;
  replaces ? keys.replace(at, entry) : keys.insert(at, hash, entry);
  if (was_stream || entry->collection() != nullptr) signal(entry->key());
  moment_.over_ceiling =
      moment_.memory_ceiling != no_memory_quota && state_.memory_used() > moment_.memory_ceiling;
}

void Keys::put(std::string_view key, std::string_view value, std::int64_t deadline_ms) {
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return EntryPointer::make_sized(key, value, value.size(), version, deadline_ms);
  });
}

void Keys::put_like(std::string_view key, const Entry& source, std::int64_t deadline_ms) {
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return EntryPointer::make_like(key, source, version, deadline_ms);
  });
}

void Keys::store(std::string_view key, std::unique_ptr<Collection> collection,
                 std::int64_t deadline_ms) {
  if (!keeps_key(*collection)) return static_cast<void>(erase(key));
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return EntryPointer::make(key, std::move(collection), version, deadline_ms);
  });
}

Entry* Keys::own(std::string_view key) {
  const std::uint64_t hash = hash_of(key);
  const Tree::Cursor at = tree().lower_bound(hash, key);
  return at.is(hash, key) && is_live(*at) ? &tree_to_change().own(at) : nullptr;
}

void Keys::finish_change(Entry& owned, std::uint64_t bytes_before) {
  note_change(owned.key());
  tree_to_change().recount(bytes_before, owned);
  owned.set_version(++state_.version);
  if (owned.collection() != nullptr && !keeps_key(*owned.collection())) return remove(owned);
  moment_.over_ceiling |=
      moment_.memory_ceiling != no_memory_quota && state_.memory_used() > moment_.memory_ceiling;
}

Entry& Keys::resize_string(std::string_view key, std::size_t size) {
  Entry* const entry = own(key);
  if (entry != nullptr) {
    const std::uint64_t bytes_before = entry->bytes();
    if (entry->resize_value(size)) {
      finish_change(*entry, bytes_before);
      return *entry;
    }
  }
  const std::uint64_t hash = hash_of(key);
  Tree& keys = tree_to_change();
  keys.put(hash, entry == nullptr ? EntryPointer::make_sized(key, {}, size, 0, no_deadline)
                                  : EntryPointer::make_sized(key, entry->value(), size, 0,
                                                             entry->deadline_ms()));
  Entry& made = keys.own(keys.lower_bound(hash, key));
  finish_change(made, made.bytes());
  return made;
}

bool Keys::erase(std::string_view key) {
  const Entry* const entry = tree().find(hash_of(key), key);
  if (entry == nullptr) return false;
  const bool was_there = is_live(*entry);
  remove(*entry);
  return was_there;
}

void Keys::note_change(std::string_view key) {
  if (moment_.changed_awaited_keys != nullptr && state_.waits.is_awaited(database_, key)) {
    moment_.changed_awaited_keys->insert({database_, std::string{key}});
  }
}

void Keys::note_change_of_all() {
  if (moment_.changed_awaited_keys == nullptr) return;
  const Tree& waits = state_.waits.entries();
  moment_.meter.record(cost::insertion * waits.size() + cost::of_bytes(waits.bytes()));
  *moment_.changed_awaited_keys = state_.waits.keys();
}

void Keys::remove(const Entry& entry) {
  note_change(entry.key());
  if (state_.cluster_version > 1) state_.deletions.add(deletion_hash(entry.key()), entry.version());
  if (state_.has_collections()) ++state_.version;
  if (type_of(entry) == Type::Stream) signal(entry.key());
  tree_to_change().erase(hash_of(entry.key()), entry.key());
}

void Keys::clear() {
  if (tree().empty()) return;
  if (state_.cluster_version > 1) state_.deletions = Deletions{state_.version};
  if (state_.has_collections()) ++state_.version;
  if (tree().collections_count() > 0) state_.events.signal_all();
  note_change_of_all();
  tree_to_change() = Tree{};
}

void Keys::swap_with(std::size_t other_database) {
  note_change_of_all();
  Tree& other = state_.database_to_change(other_database);
  std::swap(tree_to_change(), other);
  state_.swap_version = ++state_.version;
  state_.events.signal_all();
}

void Keys::signal(std::string_view key) {
  state_.events.signal(static_cast<std::uint32_t>(database_), key);
}

void Keys::begin_write() {
  state_.now_ms = now_ms();
  if (!state_.waits.empty()) state_.waits.reclaim(now_ms());
  for (std::size_t left = expired_per_write_max; left > 0; --left) {
    if (!reclaim_one()) return;
  }
}

bool Keys::reclaim_one() {
  for (std::size_t number = 0; number < state_.databases_in_use(); ++number) {
    const Entry* const expired = state_.database(number).first_expired(now_ms());
    if (expired == nullptr) continue;
    in(number).remove(*expired);
    return true;
  }
  return false;
}

void Keys::shift_times(std::int64_t by_ms, std::uint64_t after_version) {
  state_.waits.shift(by_ms);
  for (std::size_t number = 0; number < state_.databases_in_use(); ++number) {
    Tree& keys = state_.database_to_change(number);
    if (state_.cluster_version >= version_with_waits) shift_streams(keys, by_ms, after_version);
    // An entry stays where it is until its own key is replaced.
    std::vector<const Entry*> entries;
    for (Tree::Cursor at = keys.begin(); at; at.next()) {
      if (at->expires() && at->version() > after_version) entries.push_back(&*at);
    }
    for (const Entry* const entry : entries) {
      std::int64_t deadline = 0;
      if (__builtin_add_overflow(entry->deadline_ms(), by_ms, &deadline)) deadline = no_deadline;
      keys.put(hash_of(entry->key()),
               EntryPointer::make_like(entry->key(), *entry, entry->version(),
                                       std::clamp<std::int64_t>(deadline, 1, no_deadline - 1)));
    }
  }
}

}  // namespace parley::kv

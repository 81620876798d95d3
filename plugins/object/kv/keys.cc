// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/keys.h"

#include <vector>

#include "plugins/object/kv/garbage.h"
#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/packing.h"
#include "plugins/object/kv/savepoint.h"
#include "plugins/object/kv/stream/stream.h"

namespace parley::kv {
namespace {

constexpr Tree no_keys;

bool keeps_key(const Collection& collection) {
  return collection.size() > 0 || collection.type() == Type::Stream;
}

/// What a copy of the entry does not share with it, or one page that a change then copies.
std::uint64_t bytes_of_copy(const Entry& entry) {
  if (entry.collection() != nullptr) return 0;
  return std::min<std::uint64_t>(entry.bytes() - entry.saved_bytes(), string_page_size);
}

/// Moves the times within streams and hashes, and returns whether there were any.
bool shift_collections(Tree& keys, std::int64_t by_ms, std::uint64_t after_version) {
  std::vector<std::size_t> positions;
  for (Tree::Cursor at = keys.begin(); at; at.next()) {
    if (at->collection() == nullptr || at->version() <= after_version) continue;
    if (type_of(*at) == Type::Stream || at->collection()->by_deadline() != nullptr)
      positions.push_back(at.rank());
  }
  for (const std::size_t position : positions) {
    Collection& collection = *keys.own(keys.at(position)).collection();
    if (collection.type() == Type::Stream) {
      static_cast<streams::Stream&>(collection).shift_times(by_ms);
    } else {
      static_cast<Hash&>(collection).shift_deadlines(by_ms);
      keys.refresh_deadline(keys.at(position));
    }
  }
  return !positions.empty();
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

Tree& Keys::tree_to_change(std::string_view key) {
  if (moment_.savepoint != nullptr) moment_.savepoint->keep(database_, key);
  return state_.database_to_change(database_);
}

Tree& Keys::whole_tree_to_change() {
  if (moment_.savepoint != nullptr) moment_.savepoint->keep_all();
  return state_.database_to_change(database_);
}

bool Keys::outlives_first_deadline(const Entry& entry) const {
  if (const std::int64_t last_ms = entry.last_deadline_ms(); last_ms <= expired_to_ms()) {
    moment_.ahead_of_state |= last_ms > state_.now_ms;
    return false;
  }
  const Collection& fields = *entry.collection();
  moment_.ahead_of_state |=
      fields.expired_count(expired_to_ms()) > fields.expired_count(state_.now_ms);
  return true;
}

std::uint64_t Keys::version_of(std::string_view key) const {
  const Entry* const entry = find(key);
  if (entry == nullptr) return 0;
  // A field that expires changes its hash before a write removes it. The step is far larger than
  // the number of versions that can be given out during a WATCH.
  constexpr std::uint64_t expired_field_step = std::uint64_t{1} << 36;
  const std::size_t expired =
      entry->collection() != nullptr ? entry->collection()->expired_count(expired_to_ms()) : 0;
  return (std::max({entry->version(), state_.swap_version, state_.swap_version_of(database_)}) +
          expired * expired_field_step) &
         INT64_MAX;
}

std::size_t Keys::count() const {
  const std::size_t expired = tree().expired_count(expired_to_ms());
  moment_.ahead_of_state |= expired > tree().expired_count(state_.now_ms);
  moment_.looked_at += expired;
  return tree().size() - expired;
}

/// `make` takes the version of the new entry.
template <class Make>
void Keys::put_made(std::string_view key, std::int64_t deadline_ms, Make&& make) {
  if (deadline_ms <= expired_to_ms()) {
    moment_.require_log();  // The deadline may not have passed in the log.
    forget_pops(key);
    const Entry* const old = tree().find(hash_of(key), key);
    if (old == nullptr) return;
    if (old->last_deadline_ms() <= expired_to_ms()) return remove_expired(*old);
    remove(*old);
    if (!moment_.like_valkey) return notify(EventClass::Generic, "del", key);
    ++state_.expired.keys;
    return notify(EventClass::Expired, "expired", key);
  }
  if (moment_.over_ceiling) return;
  note_change(key);
  const EntryPointer entry = make(++state_.version);
  state_.built_bytes += state_.charge_of(*entry);
  const std::uint64_t hash = hash_of(key);
  Tree& keys = tree_to_change(key);
  const Tree::Cursor at = keys.lower_bound(hash, key);
  const bool replaces = at.is(hash, key);
  const bool was_stream = replaces && type_of(*at) == Type::Stream;
  const bool has_expired = replaces && at->last_deadline_ms() <= expired_to_ms();
  if (has_expired) notify_expired(*at);
  if (has_expired || !replaces) notify(EventClass::New, "new", key);
  volatile_hashes() += volatile_count(*entry) - (replaces ? volatile_count(*at) : 0);
  if (Garbage* const garbage = replaces ? moment_.garbage_to_use() : nullptr) garbage->add(*at);
  replaces ? keys.replace(at, entry) : keys.insert(at, hash, entry);
  if (was_stream || !entry->is_string()) signal(entry->key());
  moment_.over_ceiling =
      moment_.memory_ceiling != no_memory_quota && state_.memory_used() > moment_.memory_ceiling;
}

void Keys::put(std::string_view key, std::string_view value, std::int64_t deadline_ms) {
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return EntryPointer::make_sized(key, value, value.size(), version, deadline_ms);
  });
}

void Keys::put_like(std::string_view key, const Entry& source, std::int64_t deadline_ms) {
  if (!state_.pops.empty() && &source != tree().find(hash_of(key), key)) forget_pops(key);
  const std::uint64_t built_bytes = state_.built_bytes + bytes_of_copy(source);
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return EntryPointer::make_like(key, source, version, deadline_ms);
  });
  state_.built_bytes = built_bytes;  // The new entry shares the rest with the source.
}

void Keys::set_deadline(std::string_view key, const Entry& entry, std::int64_t deadline_ms) {
  put_like(key, entry, deadline_ms);
  if (deadline_ms > expired_to_ms())
    notify(EventClass::Generic, deadline_ms == no_deadline ? "persist" : "expire", key);
}

void Keys::store(std::string_view key, std::unique_ptr<Collection> collection,
                 std::int64_t deadline_ms) {
  if (!keeps_key(*collection)) return static_cast<void>(erase_and_notify(key));
  forget_pops(key);
  create(key, std::move(collection), deadline_ms);
}

void Keys::create(std::string_view key, std::unique_ptr<Collection> collection,
                  std::int64_t deadline_ms) {
  put_made(key, deadline_ms, [&](std::uint64_t version) {
    return make_collection_entry(key, std::move(collection), version, deadline_ms);
  });
}

Tree::Cursor Keys::seek(std::string_view key) const {
  const std::uint64_t hash = hash_of(key);
  const Tree::Cursor at = tree().lower_bound(hash, key);
  return at.is(hash, key) && is_live(*at) ? at : Tree::Cursor{};
}

Entry* Keys::own(std::string_view key) {
  const Tree::Cursor at = seek(key);
  return at ? &own(at) : nullptr;
}

Entry& Keys::own(const Tree::Cursor& at) {
  Entry& owned = tree_to_change(at->key()).own(at);
  state_.built_bytes += bytes_of_copy(owned);
  if (owned.first_deadline_ms() <= expired_to_ms()) remove_expired_fields(owned, SIZE_MAX);
  return owned;
}

Entry& Keys::replace(EntryPointer entry) {
  state_.built_bytes += state_.charge_of(*entry);
  Tree& keys = tree_to_change(entry->key());
  const Tree::Cursor at = keys.lower_bound(hash_of(entry->key()), entry->key());
  keys.replace(at, std::move(entry));
  return keys.own(at);
}

Entry& Keys::unpack(const Entry& packed, PackedDraft& draft) {
  const EntryPointer* const cached = draft.is_changed() ? nullptr : state_.unpacked.find(packed);
  EntryPointer twin = cached != nullptr
                          ? *cached
                          : EntryPointer::make(packed.key(), draft.unpacked(), packed.version(),
                                               packed.deadline_ms());
  state_.unpacked.erase(packed);
  return replace(std::move(twin));
}

void Keys::store_draft(std::string_view key, const Entry* packed, PackedDraft& draft) {
  if (packed == nullptr) {
    return put_made(key, no_deadline, [&](std::uint64_t version) {
      return draft.make_entry(key, version, no_deadline);
    });
  }
  Entry& owned = replace(draft.make_entry(key, packed->version(), packed->deadline_ms()));
  finish_change(owned, Tree::Size::of(owned));
}

void Keys::pack(const Entry& owned) {
  if (!is_packable(owned)) return;
  EntryPointer packed = packed_twin(owned);
  state_.unpacked.put(*packed, EntryPointer{owned});
  tree_to_change(owned.key()).put(hash_of(owned.key()), std::move(packed));
}

const Entry& Keys::twin_of(const Entry& packed) const {
  const EntryPointer* const cached = state_.unpacked.find(packed);
  return cached == nullptr ? *state_.unpacked.put(packed, unpacked_twin(packed)) : **cached;
}

/// The twins need no budget as long as the quota has room for all of them.
bool Keys::hold_unpacked(std::string_view key) const {
  if (!state_.counts_savings() || state_.memory_used() + state_.unpacked_size() <= state_.quota)
    return true;
  const Entry* const entry = tree().find(hash_of(key), key);
  return entry == nullptr || !entry->is_packed() || moment_.meter.hold(entry->bytes() + key_charge);
}

void Keys::refresh_deadline(const Entry& owned) {
  tree_to_change(owned.key())
      .refresh_deadline(tree().lower_bound(hash_of(owned.key()), owned.key()));
}

void Keys::remove_expired_fields(Entry& owned, std::size_t count_max) {
  invalidate(owned.key(), {});
  const auto before = Tree::Size::of(owned);
  auto& hash = static_cast<Hash&>(*owned.collection());
  const std::size_t size_before = hash.size();
  hash.erase_expired(expired_to_ms(), count_max);
  state_.expired.fields += size_before - hash.size();
  volatile_hashes() += volatile_count(owned) - 1;
  refresh_deadline(owned);
  finish_change(owned, before);
  notify(EventClass::Hash, "hexpired", owned.key());
}

void Keys::remove_expired(const Entry& entry) {
  const EntryPointer kept{entry};
  // An expiry is no change by the client whose command comes upon it.
  invalidate(entry.key(), {});
  remove(entry);
  notify_expired(*kept);
}

void Keys::notify_expired(const Entry& entry) {
  forget_pops(entry.key());
  if (entry.deadline_ms() == entry.last_deadline_ms()) {
    ++state_.expired.keys;
    return notify(EventClass::Expired, "expired", entry.key());
  }
  state_.expired.fields += entry.collection()->size();
  notify(EventClass::Hash, "hexpired", entry.key());
  notify(EventClass::Generic, "del", entry.key());
}

void Keys::finish_change(Entry& owned, Tree::Size before) {
  note_change(owned.key());
  tree_to_change(owned.key()).recount(before, owned);
  state_.built_bytes += owned.bytes() - std::min<std::uint64_t>(owned.bytes(), before.bytes);
  owned.set_version(++state_.version);
  if (owned.collection() != nullptr && !keeps_key(*owned.collection())) return remove(owned);
  moment_.over_ceiling |=
      moment_.memory_ceiling != no_memory_quota && state_.memory_used() > moment_.memory_ceiling;
}

Entry& Keys::resize_string(std::string_view key, std::size_t size) {
  Entry* const entry = own(key);
  if (entry != nullptr) {
    const auto before = Tree::Size::of(*entry);
    if (entry->resize_value(size)) {
      finish_change(*entry, before);
      return *entry;
    }
  }
  const std::uint64_t hash = hash_of(key);
  Tree& keys = tree_to_change(key);
  const bool is_new = entry == nullptr;
  const Entry* const old = is_new ? keys.find(hash, key) : nullptr;
  const EntryPointer expired = old == nullptr ? EntryPointer{} : EntryPointer{*old};
  if (old != nullptr) volatile_hashes() -= volatile_count(*old);
  keys.put(hash,
           is_new ? EntryPointer::make_sized(key, {}, size, 0, no_deadline)
                  : EntryPointer::make_sized(key, entry->value(), size, 0, entry->deadline_ms()));
  Entry& made = keys.own(keys.lower_bound(hash, key));
  state_.built_bytes += size;
  finish_change(made, Tree::Size::of(made));
  if (expired.get() != nullptr) notify_expired(*expired);
  if (is_new) notify(EventClass::New, "new", key);
  return made;
}

bool Keys::erase(std::string_view key) {
  // The key may be absent only because its last element was popped.
  forget_pops(key);
  const Entry* const entry = tree().find(hash_of(key), key);
  if (entry == nullptr) return false;
  const bool was_there = is_live(*entry);
  was_there ? remove(*entry) : remove_expired(*entry);
  return was_there;
}

bool Keys::erase_and_notify(std::string_view key) {
  if (!erase(key)) return false;
  notify(EventClass::Generic, "del", key);
  return true;
}

void Keys::evict(const Entry& entry) {
  const EntryPointer kept{entry};
  std::optional<Events> unchanged;
  if (state_.eviction_mutation == EvictionMutation::NoInvalidation) unchanged = state_.events;
  // The client whose write needs the space has not changed this key, so NOLOOP does not apply.
  invalidate(entry.key(), {});
  forget_pops(entry.key());
  remove(entry);
  if (unchanged) state_.events = *std::move(unchanged);
  ++state_.evicted_keys;
  notify(EventClass::Evicted, "evicted", kept->key());
}

void Keys::invalidate(std::string_view key, std::string_view origin) {
  if (!state_.audience.tracks_keys()) return;
  state_.events.append({ObjectEvent::Kind::KeyChanged, 0, key, origin, state_.version + 1});
}

void Keys::note_change(std::string_view key) {
  moment_.require_log();
  invalidate(key, moment_.origin);
  if (moment_.changed_awaited_keys != nullptr && state_.waits.is_awaited(database_, key)) {
    moment_.changed_awaited_keys->insert({database_, std::string{key}});
  }
}

void Keys::invalidate_all() {
  if (state_.audience.tracks_keys())
    state_.events.append({.kind = ObjectEvent::Kind::AllChanged, .revision = state_.version + 1});
}

void Keys::note_change_of_all() {
  if (moment_.changed_awaited_keys == nullptr) return;
  const Tree& waits = state_.waits.entries();
  moment_.meter.record(cost::insertion * waits.size() + cost::of_bytes(waits.bytes()));
  *moment_.changed_awaited_keys = state_.waits.keys();
}

void Keys::remove(const Entry& entry) {
  note_change(entry.key());
  const std::uint64_t version = std::max(entry.version(), state_.swap_version_of(database_));
  if (state_.cluster_version >= version_with_quota)
    state_.deletions.add(deletion_hash(entry.key()), version);
  volatile_hashes() -= volatile_count(entry);
  if (state_.has_collections()) ++state_.version;
  if (type_of(entry) == Type::Stream) signal(entry.key());
  if (Garbage* const garbage = moment_.garbage_to_use()) garbage->add(entry);
  tree_to_change(entry.key()).erase(hash_of(entry.key()), entry.key());
}

void Keys::clear() {
  invalidate_all();
  moment_.meter.record(state_.pops.entries().size());
  state_.pops.forget_database(database_);
  if (tree().empty()) return;
  if (state_.cluster_version >= version_with_quota) state_.deletions = Deletions{state_.version};
  if (state_.has_collections()) ++state_.version;
  if (tree().collections_count() > 0) state_.events.signal_all();
  note_change_of_all();
  if (Garbage* const garbage = moment_.garbage_to_use()) garbage->add(tree());
  whole_tree_to_change() = Tree{};
  volatile_hashes() = 0;
}

void Keys::swap_with(std::size_t other_database) {
  invalidate_all();
  note_change_of_all();
  Tree& other = state_.database_to_change(other_database);
  std::swap(whole_tree_to_change(), other);
  std::swap(volatile_hashes(), state_.volatile_hashes[other_database]);
  moment_.meter.record(cost::of_parsing(state_.pops.swap_databases(database_, other_database)));
  ++state_.version;
  if (moment_.like_valkey) {
    state_.swap_versions.resize(databases_count);
    state_.swap_versions[database_] = state_.swap_versions[other_database] = state_.version;
  } else {
    state_.swap_version = state_.version;
  }
  state_.events.signal_all();
}

void Keys::signal(std::string_view key) {
  state_.events.signal(static_cast<std::uint32_t>(database_), key);
}

void Keys::begin_write() {
  if (moment_.dry_run != nullptr) return;
  state_.now_ms = now_ms();
  if (!state_.waits.empty()) state_.waits.reclaim(now_ms());
  if (!state_.pops.empty()) state_.pops.reclaim(now_ms());
  if (!state_.audience.empty() && state_.audience.reclaim(now_ms())) {
    state_.events.append(
        {ObjectEvent::Kind::MessagesLost, 0, "__redis__:invalidate", {}, state_.version + 1});
  }
  for (std::size_t left = expired_per_write_max; left > 0; --left) {
    if (!reclaim_one()) return;
  }
}

bool Keys::reclaim_one() {
  if (moment_.dry_run != nullptr) return false;
  for (std::size_t number = 0; number < state_.databases_in_use(); ++number) {
    const Entry* const expired = state_.database(number).first_expired(expired_to_ms());
    if (expired == nullptr) continue;
    if (expired->last_deadline_ms() <= expired_to_ms()) {
      in(number).remove_expired(*expired);
    } else {
      Tree& keys = in(number).tree_to_change(expired->key());
      Entry& owned = keys.own(keys.lower_bound(hash_of(expired->key()), expired->key()));
      in(number).remove_expired_fields(owned, expired_fields_per_key);
      if (is_packable(owned)) keys.put(hash_of(owned.key()), packed_twin(owned));
    }
    return true;
  }
  return false;
}

void Keys::shift_times(std::int64_t by_ms, std::uint64_t after_version) {
  state_.waits.shift(by_ms);
  state_.pops.shift(by_ms, after_version + 1);
  state_.audience.shift(by_ms);
  bool has_moved = false;
  for (std::size_t number = 0; number < state_.databases_in_use(); ++number) {
    Tree& keys = in(number).whole_tree_to_change();
    if (state_.cluster_version >= version_with_waits)
      has_moved |= shift_collections(keys, by_ms, after_version);
    // An entry stays where it is until its own key is replaced.
    std::vector<const Entry*> entries;
    for (Tree::Cursor at = keys.begin(); at; at.next()) {
      if (at->expires() && at->version() > after_version) entries.push_back(&*at);
    }
    for (const Entry* const entry : entries) {
      keys.put(hash_of(entry->key()),
               EntryPointer::make_like(entry->key(), *entry, entry->version(),
                                       shifted_deadline(entry->deadline_ms(), by_ms)));
    }
    has_moved |= !entries.empty();
  }
  if (has_moved && state_.cluster_version >= version_with_tracked_shifts) invalidate_all();
}

}  // namespace parley::kv

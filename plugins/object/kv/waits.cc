// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/waits.h"

#include <algorithm>

#include "core/base/codec.h"
#include "plugins/object/kv/limits.h"

namespace parley::kv {
namespace {

struct WaitName {
  std::size_t database;
  std::string_view key;
  std::string_view client;
};

std::string wait_name(const DatabaseKey& key, std::string_view client) {
  static_assert(databases_count <= 0x80, "the number of a database is a varint of one byte");
  constexpr std::size_t usual_head_size = 4;
  std::string name;
  name.reserve(usual_head_size + key.key.size() + client.size());
  name += static_cast<char>(key.database);
  std::size_t size = key.key.size();  // As a varint.
  for (; size >= 0x80; size >>= 7) name += static_cast<char>(size | 0x80);
  name += static_cast<char>(size);
  name.append(key.key).append(client);
  return name;
}

/// The database of a malformed name is out of range.
WaitName wait_name_of(const Entry& entry) {
  Reader in{view_of(entry.key())};
  const WaitName name{in.varint(), in.text(), text_of(in.rest())};
  return in.ok() ? name : WaitName{databases_count, {}, {}};
}

Waits::Wait wait_of(std::string_view client, const Entry& entry) {
  Waits::Wait wait{client, entry.value(), entry.deadline_ms(), entry.version()};
  if (!wait.wanted.starts_with('\0')) return wait;
  Reader in{view_of(wait.wanted.substr(1))};
  wait.arrival = in.varint();
  wait.wanted = text_of(in.rest());
  return wait;
}

/// What orders Waits::by_arrival_ after the hash of the key.
struct WaitPlace {
  std::size_t database;
  std::string_view key;
  std::string_view wanted{};
  std::uint64_t arrival = 0;
  std::string_view client{};
  friend auto operator<=>(const WaitPlace&, const WaitPlace&) = default;
};

WaitPlace wait_place_of(const Entry& entry) {
  const WaitName name = wait_name_of(entry);
  const Waits::Wait wait = wait_of(name.client, entry);
  return {name.database, name.key, wait.wanted, wait.arrival, name.client};
}

/// The first entry of the index that is not before the place.
Tree::Cursor seek_wait(const Tree& index, const WaitPlace& place) {
  const std::uint64_t order = hash_of(place.key);
  std::size_t first = index.lower_bound(order).rank();
  for (std::size_t end = index.lower_bound(order + 1).rank(); first < end;) {
    const std::size_t middle = first + (end - first) / 2;
    if (wait_place_of(*index.at(middle)) < place) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return index.at(first);
}

/// nullopt unless the cursor is at a wait for this key.
std::optional<Waits::Wait> wait_at(const Tree::Cursor& at, const DatabaseKey& key) {
  if (!at) return std::nullopt;
  const WaitName name = wait_name_of(*at);
  if (name.database != key.database || name.key != key.key) return std::nullopt;
  return wait_of(name.client, *at);
}

}  // namespace

bool Waits::is_awaited(std::size_t database, std::string_view key) const {
  const std::uint64_t order = hash_of(key);
  Tree::Cursor at = tree_.lower_bound(order);
  if (!at || at.order() != order) return false;
  const std::string prefix = wait_name({database, std::string{key}}, {});
  at = tree_.lower_bound(order, prefix);
  return at && at->key().starts_with(prefix);
}

std::set<DatabaseKey> Waits::keys() const {
  std::set<DatabaseKey> all;
  for (Tree::Cursor at = tree_.begin(); at; at.next()) {
    const WaitName name = wait_name_of(*at);
    all.insert({name.database, std::string{name.key}});
  }
  return all;
}

std::optional<Waits::Wait> Waits::first_by_name(const DatabaseKey& key,
                                                const Accepts& accepts) const {
  for (Tree::Cursor at = tree_.lower_bound(hash_of(key.key), wait_name(key, {}));; at.next()) {
    const std::optional<Wait> wait = wait_at(at, key);
    if (!wait || (!wait->client.empty() && accepts(*wait))) return wait;
  }
}

std::optional<Waits::Wait> Waits::first_by_arrival(const DatabaseKey& key, std::string_view wanted,
                                                   const Accepts& accepts) const {
  for (Tree::Cursor at = seek_wait(by_arrival_, {key.database, key.key, wanted, 1});; at.next()) {
    const std::optional<Wait> wait = wait_at(at, key);
    if (!wait || wait->wanted != wanted) return std::nullopt;
    if (accepts(*wait)) return wait;
  }
}

std::optional<Waits::Wait> Waits::first_by_wanted(const DatabaseKey& key,
                                                  const Accepts& accepts) const {
  for (Tree::Cursor at = seek_wait(by_arrival_, {key.database, key.key});;) {
    const std::optional<Wait> wait = wait_at(at, key);
    if (!wait || accepts(*wait)) return wait;
    at.next();
    if (const std::optional<Wait> next = wait_at(at, key); next && next->wanted == wait->wanted)
      at = seek_wait(by_arrival_, {key.database, key.key, std::string{wait->wanted} + '\0'});
  }
}

std::optional<Waits::Wait> Waits::find(const DatabaseKey& key, std::string_view client) const {
  const Entry* const entry = tree_.find(hash_of(key.key), wait_name(key, client));
  if (entry == nullptr) return std::nullopt;
  return wait_of(client, *entry);
}

void Waits::put(const DatabaseKey& key, const Wait& wait) {
  if (tree_.bytes() + key_charge * tree_.size() > bytes_max) return;
  Bytes value;
  Writer out{value};
  if (wait.arrival > 0) {
    out.u8(0);
    out.varint(wait.arrival);
  }
  out.raw(view_of(wait.wanted));
  const std::uint64_t order = hash_of(key.key);
  const EntryPointer entry = EntryPointer::make(wait_name(key, wait.client), text_of(value),
                                                wait.behind_version, wait.until_ms);
  erase_named(order, entry->key());
  tree_.put(order, entry);
  index(order, entry);
}

void Waits::index(std::uint64_t order, EntryPointer entry) {
  const WaitPlace place = wait_place_of(*entry);
  if (!place.client.empty())
    by_arrival_.insert(seek_wait(by_arrival_, place), order, std::move(entry));
}

void Waits::erase_named(std::uint64_t order, std::string_view name) {
  const Tree::Cursor at = tree_.lower_bound(order, name);
  if (!at.is(order, name)) return;
  const WaitPlace place = wait_place_of(*at);
  if (!place.client.empty()) by_arrival_.erase(seek_wait(by_arrival_, place));
  tree_.erase(at);
}

void Waits::erase(const DatabaseKey& key, std::string_view client) {
  erase_named(hash_of(key.key), wait_name(key, client));
}

void Waits::erase_each(const Waits& copy, const DatabaseKey& key, const Accepts& accepts) {
  copy.first_by_name(key, [&](const Wait& wait) {
    if (accepts(wait)) erase(key, wait.client);
    return false;
  });
}

std::optional<Waits::Hold> Waits::hold_of(const DatabaseKey& key) const {
  const Entry* const entry = tree_.find(hash_of(key.key), wait_name(key, {}));
  if (entry == nullptr) return std::nullopt;
  return Hold{entry->value(), static_cast<std::int64_t>(entry->version())};
}

void Waits::begin_hold(const DatabaseKey& key, const Wait& cause, std::int64_t now_ms) {
  tree_.put(hash_of(key.key),
            EntryPointer::make(wait_name(key, {}), cause.client, static_cast<std::uint64_t>(now_ms),
                               cause.until_ms));
}

void Waits::reclaim(std::int64_t now_ms) {
  for (std::size_t left = expired_per_write_max; left > 0 && !empty(); --left) {
    const Entry* const expired = tree_.first_expired(now_ms);
    if (expired == nullptr) return;
    erase_named(hash_of(wait_name_of(*expired).key), expired->key());
  }
}

void Waits::shift(std::int64_t by_ms) {
  const Tree before = std::exchange(tree_, {});
  by_arrival_ = {};
  for (Tree::Cursor at = before.begin(); at; at.next()) {
    if (wait_name_of(*at).client.empty()) continue;
    const std::int64_t until_ms =
        std::clamp<std::int64_t>(at->deadline_ms() + by_ms, 1, stamp_ms_max);
    const EntryPointer entry = EntryPointer::make_like(at->key(), *at, at->version(), until_ms);
    tree_.put(at.order(), entry);
    index(at.order(), entry);
  }
}

bool Waits::append(EntryPointer entry) {
  const WaitName name = wait_name_of(*entry);
  const std::uint64_t order = hash_of(name.key);
  const bool is_valid =
      name.database < databases_count && entry->deadline_ms() <= 2 * stamp_ms_max &&
      entry->version() <= std::uint64_t{INT64_MAX} && tree_.append_sorted(order, entry);
  if (is_valid) index(order, std::move(entry));
  return is_valid;
}

}  // namespace parley::kv

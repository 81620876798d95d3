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
  Bytes name;
  Writer out{name};
  out.varint(key.database);
  out.text(key.key);
  return std::string{text_of(name)}.append(client);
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

std::vector<Waits::Wait> Waits::of(const DatabaseKey& key) const {
  std::vector<Wait> found;
  const std::string prefix = wait_name(key, {});
  Tree::Cursor at = tree_.lower_bound(hash_of(key.key), prefix);
  for (; at && at->key().starts_with(prefix); at.next()) {
    const std::string_view client = at->key().substr(prefix.size());
    if (!client.empty()) found.push_back(wait_of(client, *at));
  }
  return found;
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
  tree_.put(hash_of(key.key), EntryPointer::make(wait_name(key, wait.client), text_of(value),
                                                 wait.behind_version, wait.until_ms));
}

void Waits::erase(const DatabaseKey& key, std::string_view client) {
  tree_.erase(hash_of(key.key), wait_name(key, client));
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
    tree_.erase(hash_of(wait_name_of(*expired).key), expired->key());
  }
}

void Waits::shift(std::int64_t by_ms) {
  const Tree before = std::exchange(tree_, {});
  for (Tree::Cursor at = before.begin(); at; at.next()) {
    if (wait_name_of(*at).client.empty()) continue;
    const std::int64_t until_ms =
        std::clamp<std::int64_t>(at->deadline_ms() + by_ms, 1, stamp_ms_max);
    tree_.put(at.order(), EntryPointer::make_like(at->key(), *at, at->version(), until_ms));
  }
}

bool Waits::append(EntryPointer entry) {
  const WaitName name = wait_name_of(*entry);
  const std::uint64_t order = hash_of(name.key);
  return name.database < databases_count && entry->deadline_ms() <= 2 * stamp_ms_max &&
         entry->version() <= std::uint64_t{INT64_MAX} &&
         tree_.append_sorted(order, std::move(entry));
}

}  // namespace parley::kv

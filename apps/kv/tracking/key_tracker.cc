// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/tracking/key_tracker.h"

#include <algorithm>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

std::size_t tracked_bytes(std::string_view key) {
  constexpr std::size_t overhead = 192;
  return overhead + key.size();
}

std::size_t tracked_hash(std::string_view key) {
  return std::hash<std::string_view>{}(key);
}

/// Visits the entries whose name is a prefix of `key`, the longest first. Each lookup shortens the
/// key, so the number of other names matters only logarithmically.
template <class Names, class Visit>
void for_each_prefix_of(std::string_view key, const Names& names, const Visit& visit) {
  for (auto found = names.upper_bound(key); found != names.begin();
       found = names.upper_bound(key)) {
    const auto& [name, value] = *std::prev(found);
    const auto common =
        static_cast<std::size_t>(std::ranges::mismatch(name, key).in1 - name.begin());
    if (common == name.size()) visit(name, value);
    if (name.empty()) return;
    key = key.substr(0, std::min(common, name.size() - 1));
  }
}

}  // namespace

void KeyTracker::enable(Client client, TrackingMode mode, std::uint64_t revision) {
  Tracked& tracked = clients_.try_emplace(client, Tracked{.revision = revision}).first->second;
  for (const std::string& prefix : mode.prefixes) {
    if (prefixes_[prefix].insert(client).second) prefix_bytes_ += size_of_prefix(prefix);
  }
  tracked.mode.prefixes.merge(mode.prefixes);
  mode.prefixes = std::move(tracked.mode.prefixes);
  tracked.mode = std::move(mode);
}

void KeyTracker::disable(Client client) {
  const TrackingMode* const mode = mode_of(client);
  if (mode == nullptr) return;
  for (const std::string& prefix : mode->prefixes) {
    std::set<Client>& listeners = prefixes_.at(prefix);
    listeners.erase(client);
    prefix_bytes_ -= size_of_prefix(prefix);
    if (listeners.empty()) prefixes_.erase(prefix);
  }
  forget_all(client);
  owed_.erase(client);
  clients_.erase(client);
}

TrackingMode* KeyTracker::mode_of(Client client) {
  const auto found = clients_.find(client);
  return found == clients_.end() ? nullptr : &found->second.mode;
}

void KeyTracker::remember(Client client, std::string_view key) {
  const auto tracked = clients_.find(client);
  if (tracked == clients_.end()) return;
  tracked->second.used_by_call.insert(tracked_hash(key));
  if (tracked->second.keys.contains(key)) return;
  const auto entry = readers_.try_emplace(std::string{key}).first;
  entry->second.insert(client);
  tracked->second.keys.insert(entry->first);
  bytes_ += tracked_bytes(key);
  evict();
}

void KeyTracker::on_read(std::string_view key, std::string_view origin) {
  const auto client =
      static_cast<Client>(integer_of(origin.substr(origin.find(':') + 1)).value_or(0));
  const TrackingMode* const mode = mode_of(client);
  if (mode != nullptr && mode->own_origin == origin && !mode->broadcasts) remember(client, key);
}

void KeyTracker::evict() {
  while (bytes_ > bytes_max || (keys_max > 0 && std::ssize(readers_) > keys_max)) {
    auto next = readers_.lower_bound(evicted_);
    if (next == readers_.end()) next = readers_.begin();
    evicted_ = next->first;
    const Client client = *next->second.begin();
    forget(client, evicted_);
    if (Invalidations* const owed = owe(client, evicted_)) owed->keys.push_back(evicted_);
  }
}

void KeyTracker::forget(Client client, std::string_view key) {
  bytes_ -= tracked_bytes(key);
  clients_.at(client).keys.erase(key);
  const auto entry = readers_.find(key);
  entry->second.erase(client);
  if (entry->second.empty()) readers_.erase(entry);
}

void KeyTracker::forget_all(Client client) {
  const std::set<std::string_view>& keys = clients_.at(client).keys;
  while (!keys.empty()) forget(client, *keys.begin());
}

KeyTracker::Invalidations* KeyTracker::owe(Client client, std::string_view key) {
  owed_.insert(client);
  Invalidations& owed = clients_.at(client).owed;
  owed.bytes += sizeof(std::string) + key.size();
  if (owed.bytes > owed_bytes_max) owed = {.of_all = true};
  return owed.of_all ? nullptr : &owed;
}

void KeyTracker::on_changed(std::string_view key, std::string_view origin, std::uint64_t revision) {
  // A client's own change leaves the key remembered, because the client may have read it since.
  const auto concerns = [&](Client client) {
    const Tracked& tracked = clients_.at(client);
    return revision > tracked.revision &&
           (!tracked.mode.skips_own || origin != tracked.mode.own_origin);
  };
  for_each_prefix_of(key, prefixes_, [&](const std::string& prefix, const auto& listeners) {
    for (const Client client : listeners) {
      Invalidations* const owed = concerns(client) ? owe(client, key) : nullptr;
      if (owed != nullptr) owed->by_prefix[prefix].emplace(key);
    }
  });
  const auto entry = readers_.find(key);
  if (entry == readers_.end()) return;
  for (const Client client : std::vector<Client>(entry->second.begin(), entry->second.end())) {
    if (!concerns(client)) continue;
    if (Tracked& tracked = clients_.at(client); origin == tracked.mode.own_origin)
      tracked.used_by_call.insert(tracked_hash(key));
    forget(client, key);
    if (Invalidations* const owed = owe(client, key)) owed->keys.emplace_back(key);
  }
}

void KeyTracker::on_all_changed(std::uint64_t revision) {
  for (const Client client : clients(revision == 0 ? UINT64_MAX : revision)) invalidate_all(client);
}

void KeyTracker::invalidate_all(Client client) {
  forget_all(client);
  clients_.at(client).owed = {.of_all = true};
  owed_.insert(client);
}

KeyTracker::Invalidations KeyTracker::take(Client client) {
  Tracked& tracked = clients_.at(client);
  tracked.used_by_call.clear();
  return std::exchange(tracked.owed, {});
}

KeyTracker::Invalidations KeyTracker::take_before_reply(Client client) {
  Tracked& tracked = clients_.at(client);
  Invalidations early;
  for (std::string& key : std::exchange(tracked.owed.keys, {})) {
    Invalidations& part = tracked.used_by_call.contains(tracked_hash(key)) ? tracked.owed : early;
    part.keys.push_back(std::move(key));
  }
  return early;
}

std::vector<KeyTracker::Client> KeyTracker::clients(std::uint64_t revision) const {
  std::vector<Client> found;
  for (const auto& [client, tracked] : clients_) {
    if (tracked.revision < revision) found.push_back(client);
  }
  return found;
}

std::set<KeyTracker::Client> KeyTracker::receivers(std::uint64_t revision) const {
  std::set<Client> found;
  for (const Client client : clients(revision)) {
    found.insert(client);
    if (const Client target = clients_.at(client).mode.redirect; target != 0) found.insert(target);
  }
  return found;
}

std::size_t KeyTracker::items_count() const {
  std::size_t count = 0;
  for (const auto& [client, tracked] : clients_) count += tracked.keys.size();
  return count;
}

}  // namespace parley::resp

// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/watch_index.h"

#include <algorithm>

namespace parley::etcd {
namespace {

mvcc::Text shared_prefix(const mvcc::KeyRange& keys) {
  if (keys.is_single()) return keys.key;
  if (keys.is_open()) return {};
  const auto [in_key, in_end] = std::ranges::mismatch(keys.key, keys.end);
  // The range from "a/" to "a0" has no key that begins with "a0".
  const bool ends_at_next_byte =
      in_key != keys.key.end() && keys.end.end() - in_end == 1 &&
      static_cast<unsigned char>(*in_key) + 1 == static_cast<unsigned char>(*in_end);
  return {keys.key.begin(), ends_at_next_byte ? in_key + 1 : in_key};
}

}  // namespace

void WatchIndex::add(const mvcc::KeyRange& keys, std::uint64_t watch) {
  const auto [entry, is_new] = by_prefix_.try_emplace(std::string{shared_prefix(keys)});
  entry->second.insert(watch);
  if (is_new) ++prefixes_by_size_[entry->first.size()];
}

void WatchIndex::remove(const mvcc::KeyRange& keys, std::uint64_t watch) {
  const auto entry = by_prefix_.find(shared_prefix(keys));
  if (entry == by_prefix_.end() || entry->second.erase(watch) == 0 || !entry->second.empty())
    return;
  if (--prefixes_by_size_.at(entry->first.size()) == 0)
    prefixes_by_size_.erase(entry->first.size());
  by_prefix_.erase(entry);
}

void WatchIndex::visit_candidates(mvcc::Text key, const Visit& visit) const {
  for (const auto& [size, count] : prefixes_by_size_) {
    if (size > key.size()) return;
    const auto entry = by_prefix_.find(key.substr(0, size));
    if (entry != by_prefix_.end()) std::ranges::for_each(entry->second, visit);
  }
}

}  // namespace parley::etcd

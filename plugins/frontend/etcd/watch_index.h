// SPDX-License-Identifier: Apache-2.0
//
// Finds the watches that a changed key may concern, without looking at all of them. A watch is
// filed under the longest prefix that all keys of its range share. That is exact for the watches of
// a prefix, and nearly so for those of one key.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "plugins/object/mvcc/wire/operation.h"

namespace parley::etcd {

class WatchIndex {
 public:
  using Visit = std::function<void(std::uint64_t watch)>;

  bool empty() const { return by_prefix_.empty(); }
  void add(const mvcc::KeyRange& keys, std::uint64_t watch);
  /// The watch need not be in the index.
  void remove(const mvcc::KeyRange& keys, std::uint64_t watch);
  /// It may also visit watches whose range lacks the key. `visit` must not change the index.
  void visit_candidates(mvcc::Text key, const Visit& visit) const;

 private:
  std::map<std::string, std::set<std::uint64_t>, std::less<>> by_prefix_;
  std::map<std::size_t, std::size_t> prefixes_by_size_;  ///< How many there are.
};

}  // namespace parley::etcd

// SPDX-License-Identifier: Apache-2.0
//
// The blocked clients of all nodes, by the keys that they wait for. A wait gives its client no
// element. It only makes later commands leave the element alone until the client's node has taken
// it (waiting.h), so a client that has left costs a delay and never a job.
//
// Every wait has a lease, which removes those of a node that has crashed. A copy is O(1).
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "plugins/object/kv/tree.h"

namespace parley::kv {

struct DatabaseKey {
  std::size_t database = 0;
  std::string key{};
  friend auto operator<=>(const DatabaseKey&, const DatabaseKey&) = default;
};

class Waits {
 public:
  /// Waits do not count against the quota. Beyond this size, new ones are not recorded.
  static constexpr std::uint64_t bytes_max = std::uint64_t{32} << 20;

  /// Its views are valid until the next change.
  struct Wait {
    std::string_view client;  ///< Not empty.
    std::string_view wanted;  ///< Which elements of the key the client can take.
    std::int64_t until_ms;
    /// While the key has this version, its elements are for clients that came earlier. 0: none.
    std::uint64_t behind_version = 0;
    /// Orders the clients of different nodes. 0: the client takes no turns.
    std::uint64_t arrival = 0;
  };
  /// Since when commands on a key have been deferred, and for which client.
  struct Hold {
    std::string_view client;
    std::int64_t since_ms;
  };

  bool empty() const { return tree_.empty(); }
  bool is_awaited(std::size_t database, std::string_view key) const;
  std::set<DatabaseKey> keys() const;
  /// These three return the first wait of the key that is accepted, and visit no later one.
  using Accepts = std::function<bool(const Wait&)>;
  std::optional<Wait> first_by_name(const DatabaseKey& key, const Accepts& accepts) const;
  /// Visits only the clients that take turns for `wanted`.
  std::optional<Wait> first_by_arrival(const DatabaseKey& key, std::string_view wanted,
                                       const Accepts& accepts) const;
  /// Visits one wait for each value of `wanted`.
  std::optional<Wait> first_by_wanted(const DatabaseKey& key, const Accepts& accepts) const;
  std::optional<Wait> find(const DatabaseKey& key, std::string_view client) const;
  void put(const DatabaseKey& key, const Wait& wait);
  void erase(const DatabaseKey& key, std::string_view client);
  /// Erases the clients whose waits in `copy`, which is another object, are accepted.
  void erase_each(const Waits& copy, const DatabaseKey& key, const Accepts& accepts);

  std::optional<Hold> hold_of(const DatabaseKey& key) const;
  void begin_hold(const DatabaseKey& key, const Wait& cause, std::int64_t now_ms);
  void end_hold(const DatabaseKey& key) { erase(key, {}); }

  /// Removes a few waits whose leases have ended.
  void reclaim(std::int64_t now_ms);
  /// Moves the leases, and ends the holds.
  void shift(std::int64_t by_ms);

  // For snapshots. An entry is named `database:varint key:text client`, and a hold has no client.
  // Its value is `wanted`, after `0 arrival:varint` if the client takes turns.
  const Tree& entries() const { return tree_; }
  /// False if the entry is malformed or out of order.
  bool append(EntryPointer entry);

 private:
  void index(std::uint64_t order, EntryPointer entry);
  void erase_named(std::uint64_t order, std::string_view name);

  Tree tree_;
  /// The same entries without the holds. Those of one key are sorted by `wanted` and arrival.
  Tree by_arrival_;
};

}  // namespace parley::kv

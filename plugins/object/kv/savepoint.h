// SPDX-License-Identifier: Apache-2.0
//
// What a command, script or transaction needs to be rolled back. A copy of the State would share
// the trees of the keys, so every write would copy a path of nodes, which is longer in a larger
// store. A savepoint copies only the rest of the State, and keeps the entries that are replaced.
// Savepoints nest, and end in the reverse order of their creation.
#pragma once

#include "plugins/object/kv/commands.h"

namespace parley::kv {

class Savepoint {
 public:
  /// The call outlives this. Precondition: no Edit is open.
  explicit Savepoint(Call& call);
  Savepoint(const Savepoint&) = delete;
  Savepoint& operator=(const Savepoint&) = delete;
  ~Savepoint();

  /// Keys calls this before it changes, adds or removes the key.
  void keep(std::size_t database, std::string_view key);
  /// Keys calls this before it changes a whole database. Precondition: no Edit is open.
  void keep_all();

  /// The entry that the key had at the start, even if it had expired. Null if there was none.
  const Entry* find(std::size_t database, std::string_view key) const;
  /// The blocked clients at the start.
  const Waits& waits() const { return before_.waits; }

  /// Restores the state. Afterwards the savepoint may only be destroyed.
  void roll_back();

 private:
  bool covers(std::uint64_t order, std::string_view key) const;

  Call& call_;
  Savepoint* outer_;
  State before_;  ///< Without its keys.
  // Both are ordered by the hash of the key, and then by its database.
  Tree replaced_;
  Tree absent_;  ///< These entries only name their keys.
  /// All databases at the first `keep_all`, to which the two trees above still have to be applied.
  std::vector<Tree> databases_;
};

}  // namespace parley::kv

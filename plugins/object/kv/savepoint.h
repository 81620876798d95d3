// SPDX-License-Identifier: Apache-2.0
//
// What a transaction needs to be rolled back. A copy of the State would do, but it shares the trees
// of the keys, so that every write would copy a path of nodes. For a few commands that name their
// keys, a savepoint instead keeps the entries that they replace.
#pragma once

#include "plugins/object/kv/commands.h"

namespace parley::kv {

class Savepoint {
 public:
  /// The call outlives this.
  Savepoint(Call& call, const Transaction& transaction);
  Savepoint(const Savepoint&) = delete;
  Savepoint& operator=(const Savepoint&) = delete;
  ~Savepoint() { call_.moment.savepoint = nullptr; }

  /// Keys calls this before it changes, adds or removes the key.
  void keep(std::size_t database, std::string_view key);
  /// At most once.
  void roll_back();

 private:
  struct Kept {
    std::size_t database;
    std::uint64_t hash;
    EntryPointer entry;  ///< It only names the key if that was absent.
    bool was_absent;
  };

  Call& call_;
  State before_;  ///< Without its keys if Moment::savepoint is set.
  std::vector<Kept> kept_;
};

}  // namespace parley::kv

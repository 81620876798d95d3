// SPDX-License-Identifier: Apache-2.0
//
// Deleted databases and large values whose memory has not been freed yet. Freeing a million keys
// takes a fifth of a second, so a command only hands them over, and the host frees them in slices.
// Garbage is outside the replicated state: no reply, charge or snapshot depends on it.
//
// The data and the garbage together never grow while there is garbage, because a command that adds
// data frees as much. A store that is flushed and filled again therefore needs no second quota.
#pragma once

#include <vector>

#include "plugins/object/kv/tree.h"

namespace parley::kv {

struct State;

class Garbage {
 public:
  /// Encloses a command that may write, and frees what the rule above requires when it ends.
  class Scope {
   public:
    /// `garbage` may be null. Both outlive this.
    Scope(Garbage* garbage, const State& state);
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
    ~Scope();

   private:
    Garbage* garbage_;
    const State& state_;
    std::uint64_t bytes_max_;  ///< Of the data and the garbage.
  };

  /// Shares the trees of a large value, so that dropping its entry takes constant time.
  void add(const Entry& entry);
  /// The same for the keys of a database.
  void add(const Tree& keys);
  /// Takes the keys of a clone that ends, which may be the last owner of much data. Nobody knows
  /// how much, so only the latest such clone is kept, and it is exempt from the rule above.
  void add_clone(State& state);
  /// Frees about a thousand entries. Returns false if there was no garbage.
  bool free_slice();

 private:
  struct Item {
    std::vector<Tree> parts{};
    std::uint64_t bytes = 0;  ///< As State::unpacked_size, less what has been freed.
  };

  void add(Item item);
  std::uint64_t free_node(Item& item);
  void free_slice_of(Item& item);
  void settle_arrivals();
  void shrink_to(std::uint64_t bytes);

  Item clone_{};
  std::vector<Item> items_;
  std::size_t arrivals_ = 0;  ///< How many of the last items have had no slice yet.
  std::uint64_t bytes_ = 0;   ///< Of all items.
};

}  // namespace parley::kv

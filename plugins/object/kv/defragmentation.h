// SPDX-License-Identifier: Apache-2.0
//
// Moves entries and tree nodes out of sparsely used pages, so that the allocator can release those.
// Only addresses change, so each replica does this on its own. Whatever a clone shares stays where
// it is, which keeps the clone's cursors valid.
#pragma once

#include <functional>

#include "core/base/bytes.h"
#include "plugins/object/kv/tree.h"

namespace parley::kv {

struct State;

/// One short step of a pass over the keyspace.
class Defragmentation {
 public:
  using Test = std::function<bool(const void*)>;

  /// As ManagedObject::defragment.
  static bool step(State& state, Bytes& cursor, const Test& should_move);

  bool should_move(const void* block) const { return should_move_(block); }
  void count_visit() { ++visits_; }
  bool is_over() const { return visits_ >= visits_max; }

  /// Continues in the tree with this number, of those in the current key's value. Returns false if
  /// the step ended within it.
  bool visit(std::uint64_t number, Tree& tree, const Tree::Twin& twin = {});
  void end_value() { tree_ = index_ = 0; }

 private:
  static constexpr std::size_t visits_max = 256;

  explicit Defragmentation(const Test& should_move) : should_move_(should_move) {}

  const Test& should_move_;
  std::size_t visits_ = 0;
  std::uint64_t tree_ = 0;
  std::uint64_t index_ = 0;
};

}  // namespace parley::kv

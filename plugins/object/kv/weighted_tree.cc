// SPDX-License-Identifier: Apache-2.0
//
// The operations that only a weighted Tree has. Precondition of all: the tree is not empty.
#include <algorithm>
#include <type_traits>

#include "plugins/object/kv/tree.h"

namespace parley::kv {

Tree Tree::weighted(std::size_t weight, EntryPointer entry) {
  Tree tree;
  tree.insert(tree.end(), weight, std::move(entry));
  tree.root_.node->is_weighted = true;
  return tree;
}

/// `choose` takes the Children or Slots of a node, and returns the index of one.
template <class Choose>
Tree::Cursor Tree::descend(const Choose& choose) const {
  PARLEY_ASSERT(!empty() && root_.node->is_weighted);
  Cursor cursor;
  Node* node = root_.node;
  cursor.depth_ = static_cast<std::uint8_t>(node->height + 1);
  while (node->height > 0) {
    const std::size_t slot = choose(std::span{node->items<Child>(), node->count});
    cursor.nodes_[node->height] = node;
    cursor.slots_[node->height] = static_cast<std::uint8_t>(slot);
    node = node->items<Child>()[slot].node;
  }
  cursor.nodes_[0] = node;
  cursor.slots_[0] = static_cast<std::uint8_t>(choose(std::span{node->items<Slot>(), node->count}));
  return cursor;
}

Tree::Cursor Tree::at_weight(std::size_t& position) const {
  std::size_t total = weight();
  return descend([&](auto items) {
    std::size_t slot = 0;
    if (position + items.back().order >= total) {
      slot = items.size() - 1;
      position -= total - items.back().order;
    } else {
      while (position >= items[slot].order) position -= items[slot++].order;
    }
    total = items[slot].order;
    return slot;
  });
}

Tree::Cursor Tree::last_where(const std::function<bool(const Entry&)>& holds) const {
  const auto first_holds = [&]<class Item>(const Item& item) {
    if constexpr (std::is_same_v<Item, Slot>) {
      return holds(*item.entry);
    } else {
      Node* node = item.node;
      while (node->height > 0) node = node->items<Child>()->node;
      return holds(*node->items<Slot>()->entry);
    }
  };
  return descend([&](auto items) {
    const auto later = items.subspan(1);
    return static_cast<std::size_t>(std::ranges::partition_point(later, first_holds) -
                                    later.begin());
  });
}

std::size_t Tree::Cursor::weight_before() const {
  std::size_t weight = 0;
  for (const Slot& each : std::span{nodes_[0]->items<Slot>(), slots_[0]}) weight += each.order;
  for (std::size_t height = 1; height < depth_; ++height) {
    for (const Child& each : std::span{nodes_[height]->items<Child>(), slots_[height]})
      weight += each.order;
  }
  return weight;
}

void Tree::replace(const Cursor& at, std::size_t weight, EntryPointer entry) {
  const std::uint64_t change = weight - at.order();
  replace(at, std::move(entry));  // Nothing shares the path afterwards.
  Child* child = &root_;
  for (; child->node->height > 0;
       child = &child->node->items<Child>()[at.slots_[child->node->height]])
    child->order += change;
  child->order += change;
  child->node->items<Slot>()[at.slots_[0]].order = weight;
}

}  // namespace parley::kv

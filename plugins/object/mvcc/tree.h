// SPDX-License-Identifier: Apache-2.0
//
// A sorted set as a B+ tree whose copies share their nodes, so that copying takes constant time and
// a change copies one path. Each branch knows how many items it has, and a bound on their marks.
// The shape depends on the order of the changes, so no result may depend on it.
//
// A search takes a predicate `precedes`, which holds for a prefix of the items.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace parley::mvcc {

/// `Order` has `static bool less(a, b)`, and may have `static std::int64_t mark(item)`.
template <class Item, class Order>
class Tree {
  struct Node;
  struct Branch {
    std::shared_ptr<Node> node{};
    std::size_t count = 0;
    std::int64_t mark = 0;  ///< No item has a higher one. Erasing does not lower it.
  };
  struct Node {
    std::vector<Item> items;       ///< In an inner node: the first item of each branch.
    std::vector<Branch> branches;  ///< A leaf has none.
  };

 public:
  static constexpr std::size_t width_max = 32;

  /// Valid until the tree changes.
  class Cursor {
   public:
    explicit operator bool() const { return depth_ > 0; }
    const Item& operator*() const { return path_[depth_ - 1].node->items[path_[depth_ - 1].index]; }
    const Item* operator->() const { return &**this; }
    void next() {
      ++path_[depth_ - 1].index;
      settle();
    }

   private:
    friend class Tree;
    struct Step {
      const Node* node;
      std::size_t index;
    };

    /// Moves from the end of a node to the next item.
    void settle() {
      while (depth_ > 0 && path_[depth_ - 1].index == path_[depth_ - 1].node->items.size()) {
        if (--depth_ > 0) ++path_[depth_ - 1].index;
      }
      while (depth_ > 0 && !path_[depth_ - 1].node->branches.empty()) {
        const Step last = path_[depth_ - 1];
        path_.at(depth_++) = {last.node->branches[last.index].node.get(), 0};
      }
    }

    std::array<Step, 16> path_{};
    std::size_t depth_ = 0;
  };

  std::size_t size() const { return root_.count; }

  /// At the first item for which `precedes` is false.
  template <class Precedes>
  Cursor seek(const Precedes& precedes) const {
    Cursor cursor;
    for (const Node* node = root_.node.get(); node != nullptr;) {
      const bool is_leaf = node->branches.empty();
      const std::size_t index = is_leaf ? split_of(*node, precedes) : branch_of(*node, precedes);
      cursor.path_.at(cursor.depth_++) = {node, index};
      node = is_leaf ? nullptr : node->branches[index].node.get();
    }
    cursor.settle();
    return cursor;
  }
  Cursor begin() const {
    return seek([](const Item&) { return false; });
  }

  /// The last item for which `precedes` holds. Null: none.
  template <class Precedes>
  const Item* last_of(const Precedes& precedes) const {
    for (const Node* node = root_.node.get(); node != nullptr;) {
      const std::size_t split = split_of(*node, precedes);
      if (split == 0) return nullptr;
      if (node->branches.empty()) return &node->items[split - 1];
      node = node->branches[split - 1].node.get();
    }
    return nullptr;
  }
  const Item* last() const {
    return last_of([](const Item&) { return true; });
  }

  /// For how many items `precedes` holds.
  template <class Precedes>
  std::size_t rank(const Precedes& precedes) const {
    std::size_t count = 0;
    const Node* node = root_.node.get();
    while (node != nullptr && !node->branches.empty()) {
      const std::size_t index = branch_of(*node, precedes);
      for (std::size_t i = 0; i < index; ++i) count += node->branches[i].count;
      node = node->branches[index].node.get();
    }
    return node == nullptr ? 0 : count + split_of(*node, precedes);
  }

  /// Visits the items with the ranks from `first` to before `end` whose mark is above `mark`.
  template <class Visit>
  void visit_marked(std::size_t first, std::size_t end, std::int64_t mark,
                    const Visit& visit) const {
    visit_marked(root_, 0, {first, end, mark}, visit);
  }

  /// Adds the item, or replaces an equal one.
  void assign(const Item& item) {
    if (root_.node == nullptr) root_.node = std::make_shared<Node>();
    const bool appends = assign(root_, item, true);
    if (root_.node->items.size() <= width_max) return;
    auto above = std::make_shared<Node>(Node{{root_.node->items.front()}, {root_}});
    root_.node = std::move(above);
    split(*root_.node, 0, appends);
  }

  /// Precondition: the tree has an equal item, of which `item` is not a reference.
  void erase(const Item& item) {
    erase(root_, item);
    shorten();
  }

  /// Removes about `count` items from the front, a whole leaf at a time.
  void drop_front(std::size_t count) {
    for (std::size_t dropped = 0; dropped < count && size() > 0; shorten())
      dropped += drop_first_leaf(root_);
  }

  /// Frees up to `budget` nodes that no copy shares, and lowers the budget by them. Returns whether
  /// the tree is empty. Until it is, no other function may be used.
  bool dismantle(std::size_t& budget) { return dismantle(root_, budget); }

 private:
  struct Window {
    std::size_t first;
    std::size_t end;
    std::int64_t mark;
  };

  static std::int64_t mark_of(const Item& item) {
    if constexpr (requires { Order::mark(item); }) {
      return Order::mark(item);
    } else {
      return 0;
    }
  }

  template <class Precedes>
  static std::size_t split_of(const Node& node, const Precedes& precedes) {
    return static_cast<std::size_t>(std::ranges::partition_point(node.items, precedes) -
                                    node.items.begin());
  }
  template <class Precedes>
  static std::size_t branch_of(const Node& node, const Precedes& precedes) {
    return std::max<std::size_t>(split_of(node, precedes), 1) - 1;
  }
  template <class Vector>
  static auto place(Vector& all, std::size_t index) {
    return all.begin() + static_cast<std::ptrdiff_t>(index);
  }
  template <class Vector>
  static void move_tail(Vector& from, std::size_t index, Vector& to) {
    if (from.empty()) return;
    to.insert(to.end(), std::make_move_iterator(place(from, index)),
              std::make_move_iterator(from.end()));
    from.erase(place(from, index), from.end());
  }

  static Node& writable(Branch& branch) {
    if (branch.node.use_count() > 1) branch.node = std::make_shared<Node>(*branch.node);
    return *branch.node;
  }

  static void summarize(Branch& branch) {
    const Node& node = *branch.node;
    branch.count = node.branches.empty() ? node.items.size() : 0;
    branch.mark = 0;
    for (std::size_t i = 0; i < branch.count; ++i)
      branch.mark = std::max(branch.mark, mark_of(node.items[i]));
    for (const Branch& each : node.branches) {
      branch.count += each.count;
      branch.mark = std::max(branch.mark, each.mark);
    }
  }

  /// A tree that grows at its end keeps full nodes behind.
  static void split(Node& parent, std::size_t index, bool appends) {
    Node& full = writable(parent.branches[index]);
    const std::size_t kept = appends ? width_max : width_max / 2;
    Branch sibling{std::make_shared<Node>()};
    move_tail(full.items, kept, sibling.node->items);
    move_tail(full.branches, kept, sibling.node->branches);
    full.items.shrink_to_fit();
    summarize(parent.branches[index]);
    summarize(sibling);
    parent.items.insert(place(parent.items, index + 1), sibling.node->items.front());
    parent.branches.insert(place(parent.branches, index + 1), std::move(sibling));
  }

  /// Returns whether the item is the last of the tree.
  static bool assign(Branch& branch, const Item& item, bool is_last_branch) {
    Node& node = writable(branch);
    branch.mark = std::max(branch.mark, mark_of(item));
    const std::size_t after =
        split_of(node, [&](const Item& each) { return !Order::less(item, each); });
    const bool replaces = after > 0 && !Order::less(node.items[after - 1], item);
    const bool is_last = is_last_branch && after == node.items.size();
    if (replaces) node.items[after - 1] = item;
    if (node.branches.empty()) {
      if (!replaces) node.items.insert(place(node.items, after), item);
      branch.count = node.items.size();
      return is_last;
    }
    if (after == 0) node.items.front() = item;
    const std::size_t index = std::max<std::size_t>(after, 1) - 1;
    Branch& below = node.branches[index];
    branch.count -= below.count;
    const bool appends = assign(below, item, is_last);
    branch.count += below.count;
    if (below.node->items.size() > width_max) split(node, index, appends);
    return appends;
  }

  static void erase(Branch& branch, const Item& item) {
    Node& node = writable(branch);
    const std::size_t after =
        split_of(node, [&](const Item& each) { return !Order::less(item, each); });
    PARLEY_ASSERT(after > 0);
    const std::size_t index = after - 1;
    const bool is_listed = !Order::less(node.items[index], item);
    --branch.count;
    if (node.branches.empty()) {
      PARLEY_ASSERT(is_listed);
      return remove(node, index);
    }
    erase(node.branches[index], item);
    if (node.branches[index].count == 0) return remove(node, index);
    if (is_listed) node.items[index] = node.branches[index].node->items.front();
    if (index + 1 < node.items.size()) join_if_sparse(node, index);
    if (index > 0) join_if_sparse(node, index - 1);
  }

  static void remove(Node& node, std::size_t index) {
    node.items.erase(place(node.items, index));
    if (!node.branches.empty()) node.branches.erase(place(node.branches, index));
  }

  static void join_if_sparse(Node& parent, std::size_t index) {
    Branch& left = parent.branches[index];
    Branch& right = parent.branches[index + 1];
    if (left.node->items.size() + right.node->items.size() > width_max * 3 / 4) return;
    move_tail(writable(right).items, 0, writable(left).items);
    move_tail(right.node->branches, 0, left.node->branches);
    left.count += right.count;
    left.mark = std::max(left.mark, right.mark);
    remove(parent, index + 1);
  }

  static std::size_t drop_first_leaf(Branch& branch) {
    if (branch.node->branches.empty()) return std::exchange(branch, {}).count;
    Node& node = writable(branch);
    const std::size_t dropped = drop_first_leaf(node.branches.front());
    branch.count -= dropped;
    if (node.branches.front().count == 0) {
      remove(node, 0);
    } else {
      node.items.front() = node.branches.front().node->items.front();
    }
    return dropped;
  }

  static bool dismantle(Branch& branch, std::size_t& budget) {
    if (branch.node.use_count() == 1) {
      std::vector<Branch>& below = branch.node->branches;
      while (!below.empty() && dismantle(below.back(), budget)) below.pop_back();
      if (!below.empty() || budget == 0) return false;
      --budget;
    }
    branch = {};
    return true;
  }

  void shorten() {
    if (root_.count == 0) root_ = {};
    while (root_.node != nullptr && root_.node->branches.size() == 1)
      root_ = Branch{root_.node->branches.front()};
  }

  template <class Visit>
  static void visit_marked(const Branch& branch, std::size_t rank, const Window& window,
                           const Visit& visit) {
    if (branch.mark <= window.mark || rank >= window.end || rank + branch.count <= window.first)
      return;
    for (const Branch& each : branch.node->branches) {
      visit_marked(each, rank, window, visit);
      rank += each.count;
    }
    if (!branch.node->branches.empty()) return;
    for (const Item& item : branch.node->items) {
      if (rank >= window.first && rank < window.end && mark_of(item) > window.mark) visit(item);
      ++rank;
    }
  }

  Branch root_;
};

}  // namespace parley::mvcc

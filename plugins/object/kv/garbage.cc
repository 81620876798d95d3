// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/garbage.h"

#include <algorithm>
#include <span>
#include <utility>

#include "plugins/object/kv/keys.h"

namespace parley::kv {
namespace {

/// A smaller value has at most about a thousand allocations, and is freed at once.
constexpr std::uint64_t garbage_bytes_min = std::uint64_t{64} << 10;
constexpr std::size_t garbage_slice_nodes_max = 16;
constexpr std::uint64_t garbage_slice_bytes_max = std::uint64_t{256} << 10;

}  // namespace

std::vector<Tree> Tree::trees_of(const Entry& entry) {
  if (entry.pages() != nullptr) return {*entry.pages()};
  return entry.collection() == nullptr ? std::vector<Tree>{} : entry.collection()->trees();
}

std::uint64_t Tree::dismantle(Tree tree, std::vector<Tree>& parts) {
  const Tree dropped = std::move(tree);  // Its end frees the root.
  Node* const node = dropped.root_.node;
  if (node == nullptr || node->owners > 1) return 0;
  if (node->height > 0) {
    for (const Child& child : std::span{node->items<Child>(), node->count}) {
      if (child.node == nullptr || child.node->owners > 1) continue;
      parts.emplace_back().root_ = child;
      ++child.node->owners;
    }
    return 0;
  }
  std::uint64_t freed = 0;
  for (const Slot& slot : std::span{node->items<Slot>(), node->count}) {
    if (slot.entry->owners_ > 1) continue;
    const std::uint64_t bytes = slot.entry->bytes();
    const std::vector<Tree> held =
        bytes < garbage_bytes_min ? std::vector<Tree>{} : trees_of(*slot.entry);
    parts.insert(parts.end(), held.begin(), held.end());
    freed += sizeof(Entry) + (held.empty() ? bytes : 0);
  }
  return freed;
}

Garbage::Scope::Scope(Garbage* garbage, const State& state)
    : garbage_(garbage),
      state_(state),
      bytes_max_(garbage == nullptr ? 0 : garbage->bytes_ + state.unpacked_size()) {}

Garbage::Scope::~Scope() {
  if (garbage_ == nullptr || garbage_->items_.empty()) return;
  garbage_->shrink_to(bytes_max_ - std::min(bytes_max_, state_.unpacked_size()));
}

void Garbage::add(const Entry& entry) {
  if (entry.bytes() >= garbage_bytes_min) add(Item{Tree::trees_of(entry), entry.bytes()});
}

void Garbage::add(const Tree& keys) {
  const std::uint64_t bytes = keys.bytes() + key_charge * keys.size();
  if (bytes >= garbage_bytes_min) add(Item{{keys}, bytes});
}

void Garbage::add_clone(State& state) {
  Item item;
  for (std::size_t number = 0; number < state.databases_in_use(); ++number) {
    if (!state.database(number).empty())
      item.parts.push_back(std::move(state.database_to_change(number)));
  }
  // Most clones share nearly everything, and do not displace the one that is kept.
  free_slice_of(item);
  if (!item.parts.empty()) clone_ = std::move(item);
}

void Garbage::add(Item item) {
  if (item.parts.empty()) return;
  bytes_ += item.bytes;
  items_.push_back(std::move(item));
  ++arrivals_;
}

std::uint64_t Garbage::free_node(Item& item) {
  Tree part = std::move(item.parts.back());
  item.parts.pop_back();
  const std::uint64_t freed = Tree::dismantle(std::move(part), item.parts);
  const std::uint64_t credit = item.parts.empty() ? item.bytes : std::min(freed, item.bytes);
  item.bytes -= credit;
  bytes_ -= credit;
  return freed;
}

void Garbage::free_slice_of(Item& item) {
  std::uint64_t freed = 0;
  for (std::size_t left = garbage_slice_nodes_max;
       left > 0 && freed < garbage_slice_bytes_max && !item.parts.empty(); --left)
    freed += free_node(item);
}

/// An arrival may share nearly all its nodes with live data, as after RENAME or EXPIRE. Its first
/// slice disposes of it, so that it does not force the freeing of real garbage.
void Garbage::settle_arrivals() {
  const auto first = items_.end() - static_cast<std::ptrdiff_t>(std::exchange(arrivals_, 0));
  for (Item& item : std::span{first, items_.end()}) free_slice_of(item);
  items_.erase(
      std::remove_if(first, items_.end(), [](const Item& item) { return item.parts.empty(); }),
      items_.end());
}

void Garbage::shrink_to(std::uint64_t bytes) {
  settle_arrivals();
  while (bytes_ > bytes) {
    free_node(items_.back());
    if (items_.back().parts.empty()) items_.pop_back();
  }
}

bool Garbage::free_slice() {
  settle_arrivals();
  if (!clone_.parts.empty()) {
    free_slice_of(clone_);
    return true;
  }
  if (items_.empty()) return false;
  free_slice_of(items_.back());
  if (items_.back().parts.empty()) items_.pop_back();
  return true;
}

}  // namespace parley::kv

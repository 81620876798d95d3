// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/defragmentation.h"

#include <algorithm>
#include <cstring>
#include <new>

#include "core/base/codec.h"
#include "plugins/object/kv/keys.h"

namespace parley::kv {

// The cursor names a key, not a position, because keys come and go between steps.
bool Defragmentation::step(State& state, Bytes& cursor, const Test& should_move) {
  Defragmentation run{should_move};
  state.unpacked.clear();
  state.estimates.clear();
  Reader in{cursor};
  std::size_t database = in.varint();
  if (database >= state.databases_in_use()) return false;
  std::size_t index = 0;
  if (const std::string_view key = in.text(); in.ok()) {
    const Tree::Cursor at = state.database(database).lower_bound(hash_of(key), key);
    index = at.rank();
    run.tree_ = in.varint();
    run.index_ = in.varint();
    if (!at.is(hash_of(key), key)) run.end_value();
  }
  Tree& keys = state.database_to_change(database);
  index = keys.defragment(index, run, {});
  cursor.clear();
  Writer out{cursor};
  if (index >= keys.size()) {
    out.varint(++database);
    return database < state.databases_in_use();
  }
  out.varint(database);
  out.text(keys.at(index)->key());
  out.varint(run.tree_);
  out.varint(run.index_);
  return true;
}

bool Defragmentation::visit(std::uint64_t number, Tree& tree, const Tree::Twin& twin) {
  if (number < tree_) return true;
  index_ = tree.defragment(number == tree_ ? index_ : 0, *this, twin);
  tree_ = number;
  return index_ >= tree.size();
}

std::size_t Tree::defragment(std::size_t index, Defragmentation& run, const Twin& twin) {
  while (index < size() && !run.is_over()) {
    const Cursor path = at(index);
    Child* child = &root_;
    std::size_t first = 0;  // The index of the first entry below the child.
    while (child->node->owners == 1) {
      if (run.should_move(child->node)) reallocate(*child);
      if (child->node->height == 0) break;
      const std::size_t slot = path.slots_[child->node->height];
      child = child->node->items<Child>();
      for (std::size_t i = 0; i < slot; ++i, ++child) first += child->size;
    }
    const std::size_t end = first + child->size;
    for (; child->node->owners == 1 && index < end; ++index) {
      if (!defragment_slot(child->node->items<Slot>()[index - first], run, twin)) return index;
      run.count_visit();
    }
    index = end;
    run.count_visit();
  }
  return index;
}

bool Tree::defragment_slot(Slot& slot, Defragmentation& run, const Twin& twin) {
  auto& entry = const_cast<Entry&>(*slot.entry);
  if (entry.owners_ == 1) {
    if (!entry.defragment_value(run)) return false;
    if (run.should_move(&entry)) slot.entry = entry.reallocate();
  } else if (entry.owners_ == 2 && twin && run.should_move(&entry)) {
    const Cursor other = twin(entry);
    const auto is_shared = [](const Node* node) { return node != nullptr && node->owners > 1; };
    if (!other || &*other != &entry || std::ranges::any_of(other.nodes_, is_shared)) return true;
    slot.entry = other.nodes_[0]->items<Slot>()[other.slots_[0]].entry = entry.reallocate();
  }
  return true;
}

bool Entry::defragment_value(Defragmentation& run) {
  if (has_collection_ == 0 && has_pages_ == 0) return true;
  if (!(has_pages_ != 0 ? run.visit(0, *pages()) : collection()->defragment(run))) return false;
  run.end_value();
  if (!run.should_move(held())) return true;
  void* const copy =
      has_pages_ != 0 ? static_cast<void*>(new Tree{*pages()}) : collection()->clone().release();
  delete collection_pointer();
  delete pages();
  std::memcpy(reinterpret_cast<char*>(this + 1) + field_size * expires_,
              static_cast<const void*>(&copy), field_size);
  return true;
}

}  // namespace parley::kv

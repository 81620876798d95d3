// SPDX-License-Identifier: Apache-2.0
//
// A Redis list: a tree that is used only by position, so access by index takes logarithmic time.
// An element is the key of its entry. Every function that takes an index requires a valid one.
#pragma once

#include "plugins/object/kv/collection.h"

namespace parley::kv {

class List final : public Collection {
 public:
  static constexpr Type type_id = Type::List;

  /// See read_collection.
  static std::unique_ptr<List> read(PartReader& in, std::uint64_t charge_max);

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<List>(*this); }
  std::size_t size() const override { return elements_.size(); }
  std::uint64_t charged_bytes() const override { return collection_charge + charge_of(elements_); }
  std::string_view encoding() const override { return "btree"; }
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override { return run.visit(0, elements_); }

  const Tree& tree() const { return elements_; }

  /// Inserts before the index, which may be size().
  void insert(std::size_t index, EntryPointer element) {
    elements_.insert(elements_.at(index), 0, std::move(element));
  }
  void push_back(std::string_view element) { insert(size(), EntryPointer::make(element)); }
  void replace(std::size_t index, std::string_view element) {
    elements_.replace(elements_.at(index), EntryPointer::make(element));
  }
  void erase(std::size_t first, std::size_t count) { elements_.erase_range(first, count); }

 private:
  Tree elements_;
};

}  // namespace parley::kv

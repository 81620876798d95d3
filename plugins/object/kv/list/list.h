// SPDX-License-Identifier: Apache-2.0
//
// A Redis list: a Sequence with a record for each element. Every function that takes an index
// requires a valid one.
#pragma once

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/sequence.h"

namespace parley::kv {

class List final : public Collection {
 public:
  static constexpr Type type_id = Type::List;

  /// See read_collection.
  static std::unique_ptr<List> read(PartReader& in, ChargeLimit charge_max);

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<List>(*this); }
  std::size_t size() const override { return elements_.size(); }
  std::uint64_t charged_bytes() const override {
    return collection_charge + elements_.bytes() + element_charge * size();
  }
  std::uint64_t saved_bytes() const override;
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override { return elements_.defragment(run); }
  std::vector<Tree> trees() const override { return {elements_.chunks()}; }

  const Sequence& elements() const { return elements_; }

  /// Inserts before the index, which may be size().
  void insert(std::size_t index, std::string_view element) { elements_.insert(index, element); }
  void push_back(std::string_view element) { insert(size(), element); }
  void replace(std::size_t index, std::string_view element) {
    erase(index, 1);
    insert(index, element);
  }
  void erase(std::size_t first, std::size_t count) { elements_.erase(first, count); }

 private:
  Sequence elements_;
};

}  // namespace parley::kv

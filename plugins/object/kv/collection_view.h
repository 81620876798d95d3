// SPDX-License-Identifier: Apache-2.0
//
// Reads a hash, set or sorted set in the form in which it is stored, so that a command has one
// implementation for packed bytes and for trees. An absent key reads as an empty collection. A view
// is valid until its key changes.
#pragma once

#include <optional>
#include <string_view>

#include "plugins/object/kv/keys.h"
#include "plugins/object/kv/packed_elements.h"

namespace parley::kv {

class CollectionView {
 public:
  /// Of an absent key.
  CollectionView() = default;
  /// Looks up the key, which should have this type.
  CollectionView(const Keys& keys, std::string_view key, Type type);
  // Precondition of these two: the type can be packed.
  explicit CollectionView(const Entry& entry);
  explicit CollectionView(const Collection& collection)
      : collection_(&collection), packed_(collection.type()) {}

  /// If so, the view is empty.
  bool wrong_type() const { return wrong_type_; }
  /// Null if the key is absent or has another type, or if the view was made of a Collection.
  const Entry* entry() const { return entry_; }
  /// It includes expired fields, so it is 0 only if there is no collection.
  std::size_t size() const { return collection_ == nullptr ? packed_.size() : collection_->size(); }
  bool empty() const { return size() == 0; }
  std::size_t expired_count(std::int64_t now_ms) const {
    return collection_ == nullptr ? 0 : collection_->expired_count(now_ms);
  }

  std::optional<Element> find(std::string_view key) const;
  /// Also nullopt if the element has expired.
  std::optional<Element> find_live(std::string_view key, std::int64_t now_ms) const {
    const std::optional<Element> element = find(key);
    return element && element->deadline_ms() > now_ms ? element : std::nullopt;
  }
  /// Precondition: the position exists.
  Element at(std::size_t index) const {
    return collection_ == nullptr ? packed_.at(index) : Element::of(*tree().at(index));
  }
  /// Returns what `use` returns for the elements by position, which are a Tree or DecodedElements.
  /// Pointers to them must not outlive that call.
  template <class Use>
  auto with_elements(const Use& use) const {
    return collection_ == nullptr ? use(DecodedElements{packed_}) : use(tree());
  }

  // As in SortedSet. Precondition: the view has no other type.
  std::size_t rank_of(const Element& member) const;
  std::size_t count_below(double score, bool or_equal) const;

 private:
  const Tree& tree() const;

  const Entry* entry_ = nullptr;
  const Collection* collection_ = nullptr;  ///< If it is null, `packed_` has the elements.
  PackedElements packed_{Type::Set};        ///< It always has the type.
  bool wrong_type_ = false;
};

}  // namespace parley::kv

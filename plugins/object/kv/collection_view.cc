// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/collection_view.h"

#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv {

CollectionView::CollectionView(const Keys& keys, std::string_view key, Type type) {
  const Entry* const entry = keys.find(key);
  if (entry == nullptr) return;
  if (type_of(*entry) == type) {
    *this = CollectionView{*entry};
  } else {
    wrong_type_ = true;
  }
}

CollectionView::CollectionView(const Entry& entry)
    : entry_(&entry),
      collection_(entry.collection()),
      packed_(entry.is_packed() ? PackedElements{entry} : PackedElements{type_of(entry)}) {
  PARLEY_ASSERT(can_be_packed(packed_.type()));
}

const Tree& CollectionView::tree() const {
  if (packed_.type() == Type::Hash) return static_cast<const Hash*>(collection_)->tree();
  if (packed_.type() == Type::Set) return static_cast<const Set*>(collection_)->tree();
  return static_cast<const SortedSet*>(collection_)->tree();
}

std::optional<Element> CollectionView::find(std::string_view key) const {
  if (collection_ == nullptr) return packed_.find(key);
  if (packed_.type() != Type::SortedSet) return Element::of(tree().find(hash_of(key), key));
  return Element::of(static_cast<const SortedSet*>(collection_)->find(key));
}

std::size_t CollectionView::rank_of(const Element& member) const {
  return collection_ == nullptr ? packed_.index_of(member.key())
                                : static_cast<const SortedSet*>(collection_)->rank_of(member);
}

std::size_t CollectionView::count_below(double score, bool or_equal) const {
  if (collection_ == nullptr) return packed_.count_below(score, or_equal);
  return static_cast<const SortedSet*>(collection_)->count_below(score, or_equal);
}

}  // namespace parley::kv

// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/sorted_set/sorted_set.h"

#include <cmath>
#include <utility>

#include "plugins/object/kv/elements.h"

namespace parley::kv {
namespace sorted_sets {
namespace {

constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63;

/// Maps the bits of scores to integers that compare as the scores do.
std::uint64_t order_of(std::uint64_t bits) {
  return (bits & sign_bit) != 0 ? ~bits : bits | sign_bit;
}

}  // namespace
}  // namespace sorted_sets

std::unique_ptr<SortedSet> SortedSet::read(PartReader& in, ChargeLimit charge_max) {
  return read_elements<SortedSet>(in, charge_max, [&](SortedSet& set) {
    const std::uint64_t bits = in.u64();
    const EntryPointer entry = EntryPointer::make(read_element_text(in), {}, bits);
    return bits != sorted_sets::sign_bit && !std::isnan(score_of(*entry)) &&
           set.by_score_.append_sorted(sorted_sets::order_of(bits), entry) &&
           set.by_member_.put(hash_of(entry->key()), entry);
  });
}

std::uint64_t SortedSet::write(Writer& out, std::uint64_t position, std::size_t size) const {
  return write_elements(by_score_, out, position, size, [&](const Entry& entry) {
    out.u64(entry.version());
    out.text(entry.key());
  });
}

bool SortedSet::defragment(Defragmentation& run) {
  const auto twin = [this](const Entry& member) {
    return by_member_.lower_bound(hash_of(member.key()), member.key());
  };
  return run.visit(0, by_score_, twin) && run.visit(1, by_member_);
}

std::size_t SortedSet::rank_of(const Element& member) const {
  return by_score_.lower_bound(sorted_sets::order_of(member.version()), member.key()).rank();
}

std::size_t SortedSet::count_below(double score, bool or_equal) const {
  const std::uint64_t order = sorted_sets::order_of(bits_of(score));
  return by_score_.lower_bound(or_equal ? order + 1 : order).rank();
}

bool SortedSet::put(std::string_view member, double score) {
  const std::uint64_t hash = hash_of(member);
  const std::uint64_t bits = bits_of(score);
  EntryPointer entry = EntryPointer::make(member, {}, bits);
  const Tree::Cursor at = by_member_.lower_bound(hash, member);
  const bool is_new = !at.is(hash, member);
  if (is_new) {
    by_member_.insert(at, hash, entry);
  } else {
    by_score_.erase(sorted_sets::order_of(at->version()), member);
    by_member_.replace(at, entry);
  }
  by_score_.put(sorted_sets::order_of(bits), std::move(entry));
  return is_new;
}

bool SortedSet::erase(std::string_view member) {
  const std::uint64_t hash = hash_of(member);
  const Tree::Cursor at = by_member_.lower_bound(hash, member);
  if (!at.is(hash, member)) return false;
  by_score_.erase(sorted_sets::order_of(at->version()), member);
  by_member_.erase(at);
  return true;
}

void SortedSet::erase_ranks(std::size_t first, std::size_t count) {
  if (count == size()) {
    by_member_ = Tree{};
  } else {
    Tree::Cursor at = by_score_.at(first);
    for (std::size_t left = count; left > 0; --left, at.next()) {
      by_member_.erase(hash_of(at->key()), at->key());
    }
  }
  by_score_.erase_range(first, count);
}

}  // namespace parley::kv

// SPDX-License-Identifier: Apache-2.0
//
// A Redis sorted set: two trees that share their entries. One is ordered by hash_of(member), and
// the other by score and then by member. A member is the key of its entry, and the entry's version
// holds the bits of the score. No score is NaN, and -0 is stored as 0.
#pragma once

#include <bit>

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/packed_elements.h"

namespace parley::kv {

class SortedSet final : public Collection {
 public:
  static constexpr Type type_id = Type::SortedSet;
  /// Redis's default for zset-max-listpack-entries.
  static constexpr std::size_t small_size_max = 128;
  /// What a member is charged on top of its bytes.
  static constexpr std::uint64_t member_charge = 2 * element_charge;

  /// See read_collection.
  static std::unique_ptr<SortedSet> read(PartReader& in, ChargeLimit charge_max);
  static double score_of(const Entry& member) { return std::bit_cast<double>(member.version()); }
  static double score_of(const Element& member) { return std::bit_cast<double>(member.version()); }
  static std::uint64_t bits_of(double score) {
    return score == 0 ? 0 : std::bit_cast<std::uint64_t>(score);
  }

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<SortedSet>(*this); }
  std::size_t size() const override { return by_score_.size(); }
  std::uint64_t charged_bytes() const override {
    return collection_charge + by_score_.bytes() + member_charge * size();
  }
  std::uint64_t saved_bytes() const override { return saved_by_packing(by_score_, sizeof(double)); }
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override;
  std::vector<Tree> trees() const override { return {by_member_, by_score_}; }

  /// The members by rank.
  const Tree& tree() const { return by_score_; }
  const Tree& by_member() const { return by_member_; }
  /// Null if there is no such member.
  const Entry* find(std::string_view member) const {
    return by_member_.find(hash_of(member), member);
  }
  /// Precondition: the member is in this set.
  std::size_t rank_of(const Element& member) const;
  /// The number of members with a lower score, and with `or_equal` also those with this score.
  std::size_t count_below(double score, bool or_equal) const;

  /// Sets the member's score. True if the member is new. Precondition: the score is not NaN.
  bool put(std::string_view member, double score);
  bool erase(std::string_view member);
  /// Precondition: these ranks exist.
  void erase_ranks(std::size_t first, std::size_t count);

 private:
  Tree by_member_;
  Tree by_score_;
};

}  // namespace parley::kv

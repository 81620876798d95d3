// SPDX-License-Identifier: Apache-2.0
//
// A Redis set: a tree of members, ordered by hash_of(member). A member is the key of its entry.
// Small sets of integers are sorted when they are read, because Redis returns them in that order.
#pragma once

#include <vector>

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/packed_elements.h"

namespace parley::kv {

class Set final : public Collection {
 public:
  static constexpr Type type_id = Type::Set;
  /// Redis's default for set-max-intset-entries.
  static constexpr std::size_t small_size_max = 512;

  /// See read_collection.
  static std::unique_ptr<Set> read(PartReader& in, ChargeLimit charge_max);
  /// Sorts the members by value if they are few and all are integers. False if they are not.
  static bool sort_integers(std::vector<const Entry*>& members);
  static bool sort_integers(std::vector<const Element*>& members);

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<Set>(*this); }
  std::size_t size() const override { return members_.size(); }
  std::uint64_t charged_bytes() const override { return collection_charge + charge_of(members_); }
  std::uint64_t saved_bytes() const override { return saved_by_packing(members_, 0); }
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override { return run.visit(0, members_); }
  std::vector<Tree> trees() const override { return {members_}; }

  const Tree& tree() const { return members_; }

  /// True if the member is new.
  bool add(std::string_view member);
  /// Adds the entry of another set without copying it.
  void share(const Entry& member) { members_.put(hash_of(member.key()), EntryPointer{member}); }
  bool erase(std::string_view member) { return members_.erase(hash_of(member), member); }

 private:
  Tree members_;
};

}  // namespace parley::kv

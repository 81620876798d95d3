// SPDX-License-Identifier: Apache-2.0
//
// A Redis hash: a tree of fields, ordered by hash_of(field). The version of each entry is a
// sequence number, from which a small hash recovers the order of insertion. A second tree orders
// the fields that have a deadline. Expired fields stay until a write removes them, so a read must
// skip them.
#pragma once

#include <bit>
#include <vector>

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/packed_elements.h"

namespace parley::kv {

class Hash final : public Collection {
 public:
  static constexpr Type type_id = Type::Hash;
  /// Redis's default for hash-max-listpack-entries.
  static constexpr std::size_t small_size_max = 512;

  Hash() = default;
  explicit Hash(std::uint64_t next_sequence) : next_sequence_(next_sequence) {}
  Hash(const Hash& other);
  Hash& operator=(const Hash&) = delete;

  /// What each field of a packed hash is charged for its sequence number.
  static std::uint64_t sequence_charge(std::uint64_t next_sequence) {
    return static_cast<std::uint64_t>(std::bit_width(next_sequence)) / 7 + 1;
  }
  /// See read_collection.
  static std::unique_ptr<Hash> read(PartReader& in, ChargeLimit charge_max);

  Type type() const override { return type_id; }
  std::unique_ptr<Collection> clone() const override { return std::make_unique<Hash>(*this); }
  std::size_t size() const override { return fields_.size(); }
  std::uint64_t charged_bytes() const override {
    return collection_charge + charge_of(fields_) + element_charge * fields_.expiring_count();
  }
  std::uint64_t saved_bytes() const override;
  std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const override;
  bool defragment(Defragmentation& run) override;
  std::vector<Tree> trees() const override {
    return {fields_, by_deadline_ ? *by_deadline_ : Tree{}};
  }
  const Tree* by_deadline() const override { return by_deadline_.get(); }

  /// The key of each entry is a field.
  const Tree& tree() const { return fields_; }
  bool is_small() const { return size() <= small_size_max; }
  /// All fields: in the order of insertion if the hash is small, otherwise in the tree's.
  std::vector<const Entry*> in_order(Meter& meter) const { return in_order(meter, fields_); }
  static std::vector<const Entry*> in_order(Meter& meter, const Tree& fields);
  static std::vector<const Element*> in_order(Meter& meter, const DecodedElements& fields);
  /// Null if there is no such field.
  const Entry* find(std::string_view field) const { return fields_.find(hash_of(field), field); }

  /// Sets the field's value and deadline. True if the field is new.
  bool put(std::string_view field, std::string_view value, std::int64_t deadline_ms = no_deadline);
  bool erase(std::string_view field);
  /// Removes at most `count_max` expired fields, the earliest first.
  void erase_expired(std::int64_t now_ms, std::size_t count_max = SIZE_MAX);
  void shift_deadlines(std::int64_t by_ms);

 private:
  void index_deadline(const EntryPointer& field);
  void forget_deadline(const Entry& field);

  Tree fields_;
  std::unique_ptr<Tree> by_deadline_;  ///< Null instead of empty, which keeps most hashes small.
  std::uint64_t next_sequence_ = 0;
};

}  // namespace parley::kv

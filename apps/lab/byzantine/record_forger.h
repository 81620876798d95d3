// SPDX-License-Identifier: Apache-2.0
//
// Makes well-typed records of one program out of the values that Byzantine nodes have seen. It
// knows the record types and nothing about the protocol.
//
// A story is the set of false values that one audience is told. Once a value has a replacement in a
// story, every later record that contains the value or its digest gets the same replacement. The
// statements of several phases and several nodes then support each other.
#pragma once

#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "apps/lab/byzantine/targets.h"
#include "core/base/prng.h"

namespace parley {

struct TypedRecord {
  StatementType type{};
  mommie::Value value{};
};

class RecordForger {
 public:
  /// `target` outlives it.
  RecordForger(const TargetProgram& target, HashFunction hash, Prng prng)
      : target_(target), hash_(hash), prng_(prng) {}

  /// nullopt: the bytes are no record of the program.
  std::optional<TypedRecord> decode(StatementType type, ByteView bytes) const;
  SharedBytes encode(const TypedRecord& record) const;

  /// Keeps the record and all values in it as material.
  void observe(const TypedRecord& record);
  /// The record as the story has it so far.
  TypedRecord retell(const TypedRecord& record, std::uint32_t story);
  /// Changes one field of the record, and adds the change to the story.
  TypedRecord falsify(const TypedRecord& record, std::uint32_t story);
  /// A record of any type, in which numbers may be extreme.
  TypedRecord invent();
  /// A record of that type that was seen, or that consists of values that were seen.
  TypedRecord recombine(StatementType type);
  /// The record with a seen or a nearby value in one of its fields. It is part of no story.
  TypedRecord vary(TypedRecord record);
  /// The record with other statements in one of its collections of proofs: any that were seen, and
  /// any number that `signer` makes up. Nullopt if it has no such collection.
  std::optional<TypedRecord> reassemble(TypedRecord record, PrincipalId signer);
  /// The record with `to` in each of its own fields that names `from`.
  TypedRecord renamed(TypedRecord record, PrincipalId from, PrincipalId to) const;
  /// The record with `issuer` in the first of its own fields that names a principal.
  TypedRecord claimed_by(TypedRecord record, PrincipalId issuer) const;

 private:
  /// A type, and the kind of material that suits it. Numbers are kept by the name of their field,
  /// so that a view number is replaced with another view number.
  struct Place {
    const mommie::Type& type;
    std::uint64_t kind;
  };
  struct Recent {
    std::vector<mommie::Value> values;
    std::size_t next = 0;
  };

  static Place place_of(const mommie::Type& type, std::string_view field = {});
  const std::vector<mommie::Slot>& fields(const mommie::Type& record) const {
    return target_.program.records[record.index].fields;
  }
  mommie::Value digest_of(const mommie::Type& type, const mommie::Value& value) const;

  void observe(const Place& place, const mommie::Value& value);
  std::optional<mommie::Value> recall(const Place& place);
  mommie::Value retell(const mommie::Type& type, const mommie::Value& value, std::uint32_t story);
  /// Adds the replacement to the story, and the same for the digests of both values.
  void replace(const mommie::Type& type, const mommie::Value& truth, const mommie::Value& told,
               std::uint32_t story);
  std::size_t pick_field(const mommie::Type& record);

  mommie::Value any(const Place& place);
  mommie::Value other(const Place& place, const mommie::Value& old);
  mommie::Value other_number(const mommie::Type& type, std::int64_t old);
  mommie::Value other_bytes(const mommie::Type& type, const mommie::Value& old);
  mommie::Value other_record(const mommie::Type& type, mommie::Value old);
  mommie::Value other_collection(const mommie::Type& type, const mommie::Value& old);

  const TargetProgram& target_;
  HashFunction hash_;
  Prng prng_;
  bool is_inventing_ = false;
  std::map<std::uint64_t, Recent> seen_;  ///< By Place::kind.
  /// Replacements by story, Place::kind and true value.
  std::map<std::tuple<std::uint32_t, std::uint64_t, mommie::Value>, mommie::Value> stories_;
};

}  // namespace parley

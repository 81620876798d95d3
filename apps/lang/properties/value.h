// SPDX-License-Identifier: Apache-2.0
//
// A value of a property or expression. Undefined is a value, too: the least one.
#pragma once

#include <compare>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "apps/lang/properties/ir.h"
#include "plugins/kit/agent/agent_records.h"

namespace parley::properties {

class Value {
 public:
  using PairOf = std::pair<Value, Value>;

  Value() = default;  ///< Undefined.
  explicit Value(IntegerSet set) : held_(std::move(set)) {}
  static Value number(std::uint64_t number) { return Value{number}; }
  static Value truth(bool truth) { return Value{std::uint64_t{truth ? 1U : 0U}}; }
  static Value address(EntityId id) { return Value{std::uint64_t{id.value}}; }
  static Value set(IntegerSet set) { return Value{std::move(set)}; }
  static Value text(std::string text) { return Value{std::move(text)}; }
  static Value pair(Value first, Value second);

  bool defined() const { return !std::holds_alternative<std::monostate>(held_); }
  bool is_set() const { return std::holds_alternative<IntegerSet>(held_); }
  // Preconditions: the value is of that type.
  std::uint64_t number() const { return std::get<std::uint64_t>(held_); }
  bool truth() const { return number() != 0; }
  const IntegerSet& set() const { return std::get<IntegerSet>(held_); }
  IntegerSet& set() { return std::get<IntegerSet>(held_); }
  const std::string& text() const { return std::get<std::string>(held_); }
  const PairOf& pair() const { return *std::get<std::shared_ptr<const PairOf>>(held_); }

  /// Total order within a type; sets by their ranges, which is enough for keys.
  friend std::strong_ordering operator<=>(const Value& left, const Value& right);
  friend bool operator==(const Value& left, const Value& right) { return (left <=> right) == 0; }

 private:
  template <class Held>
  explicit Value(Held held) : held_(std::move(held)) {}

  std::variant<std::monostate, std::uint64_t, IntegerSet, std::string,
               std::shared_ptr<const PairOf>>
      held_;
};

/// For what is done alike with values whose types are known (plugins/kit/agent/agent_values.h).
inline IntegerSet* set_in(Value& value) {
  return value.is_set() ? &value.set() : nullptr;
}
inline const IntegerSet* set_in(const Value& value) {
  return value.is_set() ? &value.set() : nullptr;
}

/// What an aggregate folds to; undefined operands count for nothing.
Value folded(Fold fold, const Value& left, const Value& right);
/// Whether going from one value to the other is allowed under [mono], as far as both are known.
bool keeps(Mono mono, const Value& before, const Value& after);

/// Precondition: the value is defined, and of the type. Sets are cut to `ranges_max` ranges.
void write(Writer& out, const Type& type, const Value& value, std::size_t ranges_max);
void write(RecordWriter& out, const Type& type, const Value& value, std::size_t ranges_max);
/// Total: fails the reader where the bytes are no value of the type.
Value read(Reader& in, const Type& type);
Value read(RecordReader& in, const Type& type);

}  // namespace parley::properties

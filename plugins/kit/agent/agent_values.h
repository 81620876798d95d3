// SPDX-License-Identifier: Apache-2.0
//
// Values of protocols over properties, and what is done with them: the same for interpreted and
// for compiled protocols.
//
//   bool     bool               intset      IntegerSet
//   int      std::uint64_t      addrset     IntegerSet, of number_of(address)
//   address  EntityId           pair<a, b>  std::pair<a, b>
//   string   std::string        undefined   an empty std::optional
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "core/api/hierarchy.h"
#include "core/api/integer_set.h"
#include "core/base/duration.h"

namespace parley {

/// What combines two values of members. Each is commutative and associative.
enum class Fold : std::uint8_t {
  None,
  Union,
  Intersect,
  Min,
  Max,
  And,
  Or,
  Plus,  ///< Not idempotent, nor is Times.
  Times,
  First,  ///< Of the lowest seat that has one, down to the component; seats travel with it.
};

/// [mono]: what is older than what one has is refused.
enum class Mono : std::uint8_t {
  None,
  Fresh,  ///< Older by version. Its value may go back: something retires it.
  Up,     ///< Also by value: sets do not shrink, numbers do not fall.
  Down,
};

enum class UpdateOp : std::uint8_t {
  Assign,
  Insert,  ///< Of one member into a set.
  Remove,
  Union,
  Intersect,
  Without,
  Plus,
  Minus,
  Times,
  Min,
  Max,
  And,
  Or,
};

/// Address sets are sets of ids plus one, for integer sets begin at 1.
constexpr std::uint64_t number_of(EntityId id) {
  return std::uint64_t{id.value} + 1;
}
constexpr EntityId address_of(std::uint64_t number) {
  return EntityId{static_cast<std::uint32_t>(number - 1)};
}

// Numbers have no sign, and stop at 0 and at the greatest.

constexpr std::uint64_t saturating_add(std::uint64_t left, std::uint64_t right) {
  return right > IntegerSet::everything - left ? IntegerSet::everything : left + right;
}
constexpr std::uint64_t saturating_subtract(std::uint64_t left, std::uint64_t right) {
  return left > right ? left - right : 0;
}
constexpr std::uint64_t saturating_multiply(std::uint64_t left, std::uint64_t right) {
  std::uint64_t product = 0;
  return __builtin_mul_overflow(left, right, &product) ? IntegerSet::everything : product;
}

constexpr std::optional<std::uint64_t> divide(std::uint64_t left, std::uint64_t right) {
  return right == 0 ? std::nullopt : std::optional{left / right};
}

/// Its members greater than the number.
inline IntegerSet above(IntegerSet set, std::uint64_t number) {
  set.erase(IntegerSet::of(1, number));
  return set;
}

/// The set inside of a value, which may be of any type; null: it is none.
inline IntegerSet* set_in(IntegerSet& value) {
  return &value;
}
inline const IntegerSet* set_in(const IntegerSet& value) {
  return &value;
}
template <class T>
IntegerSet* set_in(const T& /*value*/) {
  return nullptr;
}

/// Effect: `held` is the fold of both.
inline void fold_value(Fold fold, IntegerSet& held, const IntegerSet& other) {
  if (fold == Fold::Union) held |= other;
  if (fold == Fold::Intersect) held &= other;
}
template <class T>
void fold_value(Fold fold, T& held, const T& other) {
  // Of truths the lesser is their ∧, the greater their ∨.
  const bool is_least = fold == Fold::Min || fold == Fold::And;
  const bool is_greatest = fold == Fold::Max || fold == Fold::Or;
  if ((is_least && other < held) || (is_greatest && held < other)) held = other;
  if constexpr (std::is_same_v<T, std::uint64_t>) {
    if (fold == Fold::Plus) held = saturating_add(held, other);
    if (fold == Fold::Times) held = saturating_multiply(held, other);
  }
}

/// Whether going from one value to the other is allowed under [mono], as far as both are known.
inline bool keeps(Mono mono, const IntegerSet& before, const IntegerSet& after) {
  if (mono == Mono::Up) return before.subset_of(after);
  return mono != Mono::Down || after.subset_of(before);
}
template <class T>
bool keeps(Mono mono, const T& before, const T& after) {
  if (mono == Mono::Up) return !(after < before);
  return mono != Mono::Down || !(before < after);
}

/// What is not known cannot become less.
constexpr bool is_decrease(UpdateOp op) {
  return op == UpdateOp::Remove || op == UpdateOp::Intersect || op == UpdateOp::Without ||
         op == UpdateOp::Minus || op == UpdateOp::Times;
}

constexpr Fold fold_of(UpdateOp op) {
  switch (op) {
    case UpdateOp::Plus:
      return Fold::Plus;
    case UpdateOp::Times:
      return Fold::Times;
    case UpdateOp::Min:
      return Fold::Min;
    case UpdateOp::Max:
      return Fold::Max;
    case UpdateOp::And:
      return Fold::And;
    case UpdateOp::Or:
      return Fold::Or;
    default:
      return Fold::None;
  }
}

// Effect of each: `held op= operand`. What accumulates in a set stays known as far as it was,
// whatever was cut on the way here.

inline void update_value(UpdateOp op, IntegerSet& held, const IntegerSet& operand) {
  if (op == UpdateOp::Assign) held = operand;
  if (op == UpdateOp::Union) held.insert(operand);
  if (op == UpdateOp::Without) held.erase(operand);
  if (op == UpdateOp::Intersect) held &= operand;
}
inline void update_value(UpdateOp op, IntegerSet& held, std::uint64_t member) {
  op == UpdateOp::Insert ? held.insert(member) : held.erase(member);
}
template <class T>
void update_value(UpdateOp op, T& held, const T& operand) {
  if (op == UpdateOp::Assign) held = operand;
  if constexpr (std::is_same_v<T, std::uint64_t>) {
    if (op == UpdateOp::Minus) held = saturating_subtract(held, operand);
  }
  fold_value(fold_of(op), held, operand);
}

// As bytes. Of a pair, one after the other. Sets are cut to `ranges_max` ranges; those of one
// record have a form of their own (agent_records.h). From UINT32_MAX on, no set is cut.

inline constexpr std::size_t agent_text_size_max = 4'096;

inline void write_set(Writer& out, const IntegerSet& set, bool /*is_cut*/ = false) {
  set.write(out);
}
inline void read_set(Reader& in, IntegerSet& set) {
  set.assign(in);
}

template <class Out, class T>
void write_agent_value(Out& out, const T& value, std::size_t ranges_max) {
  if constexpr (std::is_same_v<T, bool>) {
    out.flag(value);
  } else if constexpr (std::is_same_v<T, std::uint64_t>) {
    out.varint(value);
  } else if constexpr (std::is_same_v<T, EntityId>) {
    out.varint(value.value);
  } else if constexpr (std::is_same_v<T, std::string>) {
    out.text(value);
  } else if constexpr (std::is_same_v<T, IntegerSet>) {
    if (value.ranges().size() <= ranges_max) return write_set(out, value, ranges_max < UINT32_MAX);
    IntegerSet shorter = value;
    shorter.cut(ranges_max);
    write_set(out, shorter, true);
  } else {
    write_agent_value(out, value.first, ranges_max);
    write_agent_value(out, value.second, ranges_max);
  }
}

/// Total: fails the reader where the bytes are no value of the type.
template <class In, class T>
void read_agent_value(In& in, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    value = in.flag();
  } else if constexpr (std::is_same_v<T, std::uint64_t>) {
    value = in.varint();
  } else if constexpr (std::is_same_v<T, EntityId>) {
    const std::uint64_t id = in.varint();
    if (id > UINT32_MAX) in.fail();
    value = EntityId{static_cast<std::uint32_t>(id)};
  } else if constexpr (std::is_same_v<T, std::string>) {
    const std::string_view text = in.text();
    if (text.size() > agent_text_size_max) in.fail();
    value.assign(text.substr(0, agent_text_size_max));
  } else if constexpr (std::is_same_v<T, IntegerSet>) {
    read_set(in, value);
  } else {
    read_agent_value(in, value.first);
    read_agent_value(in, value.second);
  }
}

}  // namespace parley

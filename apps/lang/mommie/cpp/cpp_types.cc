// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/cpp/cpp_types.h"

#include <limits>

#include "apps/lang/cpp/cpp_text.h"

namespace parley::mommie {
namespace {

constexpr std::int64_t number_max = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t number_min = std::numeric_limits<std::int64_t>::min();

std::string numbers_between(std::int64_t low, std::int64_t high) {
  if (low == number_min && high == number_max) return {};
  if (low == 0 && high == number_max) return "naturals";
  return "Numbers{" + cpp_number(low) + ", " + cpp_number(high) + '}';
}

}  // namespace

std::string cpp_number(std::int64_t number) {
  // There are no negative literals, only negated ones.
  if (number == number_min) return "std::numeric_limits<std::int64_t>::min()";
  return std::to_string(number);
}

std::string cpp_bits(std::uint64_t bits) {
  std::string digits;
  for (; bits != 0; bits >>= 4) digits.insert(digits.begin(), "0123456789abcdef"[bits & 15]);
  return "0x" + (digits.empty() ? "0" : digits);
}

bool is_small(const Type& type) {
  return type.kind == TypeKind::Bool || type.kind == TypeKind::Int ||
         type.kind == TypeKind::Principal || type.kind == TypeKind::Enum;
}

std::string CppTypes::name(const Type& type) const {
  const auto argument = [&](std::size_t i) { return name(type.arguments[i]); };
  switch (type.kind) {
    case TypeKind::Unknown:
    case TypeKind::Bool:
      return "bool";
    case TypeKind::Int:
      return "std::int64_t";
    case TypeKind::Bytes:
      return "SharedBytes";
    case TypeKind::Digest:
      return "parley::Digest";  // A program may have a record named Digest.
    case TypeKind::Principal:
      return "PrincipalId";
    case TypeKind::Enum:
      return names_.enumerations[type.index];
    case TypeKind::Record:
      return names_.records[type.index];
    case TypeKind::Set:
      return "Set<" + argument(0) + '>';
    case TypeKind::Seq:
      return "Seq<" + argument(0) + '>';
    case TypeKind::Option:
      return "std::optional<" + argument(0) + '>';
    case TypeKind::Map:
      return "Map<" + argument(0) + ", " + argument(1) + '>';
  }
  return {};
}

std::string CppTypes::parameter(const Type& type) const {
  return is_small(type) ? name(type) : "const " + name(type) + '&';
}

std::string CppTypes::numbers(const Type& type) const {
  switch (type.kind) {
    case TypeKind::Int:
      return numbers_between(type.low, type.high);
    case TypeKind::Enum: {
      const std::size_t count = program_.enumerations[type.index].members.size();
      return numbers_between(0, static_cast<std::int64_t>(count) - 1);
    }
    case TypeKind::Set:
    case TypeKind::Seq:
    case TypeKind::Option:
      return numbers(type.arguments[0]);
    case TypeKind::Map: {
      const std::string key = numbers(type.arguments[0]);
      const std::string value = numbers(type.arguments[1]);
      if (key.empty() && value.empty()) return {};
      const auto given = [](const std::string& one) { return one.empty() ? "Numbers{}" : one; };
      return "Pairs{" + given(key) + ", " + given(value) + '}';
    }
    default:
      return {};
  }
}

std::string CppTypes::least(const Type& type) const {
  if (type.kind != TypeKind::Int || (type.low <= 0 && type.high >= 0)) return {};
  return cpp_number(type.low > 0 ? type.low : type.high);
}

std::string CppTypes::literal(const Type& type, const Value& value) const {
  switch (type.kind) {
    case TypeKind::Bool:
      return value.truth() ? "true" : "false";
    case TypeKind::Int:
      return cpp_number(value.number());
    case TypeKind::Enum:
      return name(type) +
             "::" + names_.members[type.index][static_cast<std::size_t>(value.number())];
    case TypeKind::Bytes:
      return value.bytes().empty() ? "SharedBytes{}"
                                   : "text(" + cpp_literal(text_of(value.bytes())) + ')';
    default:
      return name(type) + "{}";
  }
}

}  // namespace parley::mommie

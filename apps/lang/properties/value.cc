// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/value.h"

#include <algorithm>

namespace parley::properties {
namespace {

/// A value whose type is known.
template <class T, class In>
T read_as(In& in) {
  T value{};
  read_agent_value(in, value);
  return value;
}

template <class Out>
void write_typed(Out& out, const Type& type, const Value& value, std::size_t ranges_max) {
  switch (type.kind) {
    case TypeKind::Unknown:
      return;
    case TypeKind::Bool:
    case TypeKind::Int:
    case TypeKind::Address:
      return write_agent_value(out, value.number(), ranges_max);
    case TypeKind::IntSet:
    case TypeKind::AddressSet:
      return write_agent_value(out, value.set(), ranges_max);
    case TypeKind::String:
      return write_agent_value(out, value.text(), ranges_max);
    case TypeKind::Pair:
      write_typed(out, type.arguments[0], value.pair().first, ranges_max);
      return write_typed(out, type.arguments[1], value.pair().second, ranges_max);
  }
}

template <class In>
Value read_typed(In& in, const Type& type) {
  switch (type.kind) {
    case TypeKind::Unknown:
      return {};
    case TypeKind::Bool:
      return Value::truth(read_as<bool>(in));
    case TypeKind::Int:
      return Value::number(read_as<std::uint64_t>(in));
    case TypeKind::Address:
      return Value::address(read_as<EntityId>(in));
    case TypeKind::IntSet:
    case TypeKind::AddressSet:
      return Value::set(read_as<IntegerSet>(in));
    case TypeKind::String:
      return Value::text(read_as<std::string>(in));
    case TypeKind::Pair: {
      Value first = read_typed(in, type.arguments[0]);
      return Value::pair(std::move(first), read_typed(in, type.arguments[1]));
    }
  }
  return {};
}

}  // namespace

Value Value::pair(Value first, Value second) {
  return Value{std::make_shared<const PairOf>(std::move(first), std::move(second))};
}

std::strong_ordering operator<=>(const Value& left, const Value& right) {
  if (left.held_.index() != right.held_.index()) return left.held_.index() <=> right.held_.index();
  switch (left.held_.index()) {
    case 0:
      return std::strong_ordering::equal;
    case 1:
      return left.number() <=> right.number();
    case 2:
      return left.set() <=> right.set();
    case 3:
      return left.text() <=> right.text();
    default: {
      const auto first = left.pair().first <=> right.pair().first;
      return first != 0 ? first : left.pair().second <=> right.pair().second;
    }
  }
}

Value folded(Fold fold, const Value& left, const Value& right) {
  if (!left.defined()) return right;
  if (!right.defined()) return left;
  Value held = left;
  if (held.is_set()) {
    fold_value(fold, held.set(), right.set());
  } else if (fold == Fold::Plus || fold == Fold::Times) {
    std::uint64_t number = left.number();
    fold_value(fold, number, right.number());
    return Value::number(number);
  } else {
    fold_value(fold, held, right);
  }
  return held;
}

bool keeps(Mono mono, const Value& before, const Value& after) {
  if (!before.defined() || !after.defined()) return true;
  if (before.is_set()) return parley::keeps(mono, before.set(), after.set());
  return parley::keeps<Value>(mono, before, after);
}

void write(Writer& out, const Type& type, const Value& value, std::size_t ranges_max) {
  write_typed(out, type, value, ranges_max);
}
void write(RecordWriter& out, const Type& type, const Value& value, std::size_t ranges_max) {
  write_typed(out, type, value, ranges_max);
}

Value read(Reader& in, const Type& type) {
  return read_typed(in, type);
}
Value read(RecordReader& in, const Type& type) {
  return read_typed(in, type);
}

}  // namespace parley::properties

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/value.h"

#include <algorithm>
#include <atomic>
#include <iterator>

namespace parley::mommie {
namespace {

/// The first pair whose key is not before `key`.
Value::List::const_iterator pair_from(const Value::List& map, const Value& key) {
  return std::lower_bound(map.begin(), map.end(), key, [](const Value& pair, const Value& wanted) {
    return pair.list().front() < wanted;
  });
}

template <class Combine>
Value combined(const Value& left, const Value& right, Combine combine) {
  const Value::List& a = left.list();
  const Value::List& b = right.list();
  Value::List result;
  combine(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(result));
  return Value{std::move(result)};
}

}  // namespace

Value Value::principals(const PrincipalSet& set) {
  List members;
  set.for_each([&](PrincipalId member) { members.push_back(principal(member)); });
  return Value{std::move(members)};
}

Value Value::set(List members) {
  std::sort(members.begin(), members.end());
  members.erase(std::unique(members.begin(), members.end()), members.end());
  return Value{std::move(members)};
}

PrincipalSet Value::as_principals() const {
  PrincipalSet set;
  if (!is_list()) set.insert(as_principal());
  for (const Value& member : list()) set.insert(member.as_principal());
  return set;
}

const SharedBytes& Value::bytes() const {
  static const SharedBytes none;
  const auto* bytes = std::get_if<SharedBytes>(&held_);
  return bytes == nullptr ? none : *bytes;
}

const Value::List& Value::list() const {
  static const List none;
  const auto* shared = std::get_if<SharedList>(&held_);
  return shared == nullptr ? none : **shared;
}

Value::List& Value::own_list() {
  auto* shared = std::get_if<SharedList>(&held_);
  if (shared == nullptr || shared->use_count() != 1) *this = Value{List{list()}};
  // Whoever had it before, maybe in another thread, is done with it.
  std::atomic_thread_fence(std::memory_order_acquire);
  return *std::get<SharedList>(held_);
}

std::strong_ordering operator<=>(const Value& left, const Value& right) {
  if (left.held_.index() != right.held_.index()) return left.held_.index() <=> right.held_.index();
  if (const auto* number = std::get_if<std::int64_t>(&left.held_)) {
    return *number <=> std::get<std::int64_t>(right.held_);
  }
  if (const auto* bytes = std::get_if<SharedBytes>(&left.held_)) {
    return *bytes <=> std::get<SharedBytes>(right.held_);
  }
  const auto& a = std::get<Value::SharedList>(left.held_);
  const auto& b = std::get<Value::SharedList>(right.held_);
  if (a == b) return std::strong_ordering::equal;
  return std::lexicographical_compare_three_way(a->begin(), a->end(), b->begin(), b->end());
}

bool contains(const Value::List& set, const Value& member) {
  return std::binary_search(set.begin(), set.end(), member);
}

const Value* at_key(const Value::List& map, const Value& key) {
  const auto found = pair_from(map, key);
  if (found == map.end() || found->list().front() != key) return nullptr;
  return &found->list().back();
}

void put_pair(Value& map, const Value& key, Value value) {
  Value::List& pairs = map.own_list();
  const auto place = pairs.begin() + (pair_from(pairs, key) - pairs.cbegin());
  Value pair{Value::List{key, std::move(value)}};
  if (place != pairs.end() && place->list().front() == key) {
    *place = std::move(pair);
  } else {
    pairs.insert(place, std::move(pair));
  }
}

Value set_union(const Value& left, const Value& right) {
  return combined(left, right, [](auto... range) { std::set_union(range...); });
}

Value set_intersection(const Value& left, const Value& right) {
  return combined(left, right, [](auto... range) { std::set_intersection(range...); });
}

Value set_difference(const Value& left, const Value& right) {
  return combined(left, right, [](auto... range) { std::set_difference(range...); });
}

bool is_subset(const Value& part, const Value& whole) {
  const Value::List& a = part.list();
  const Value::List& b = whole.list();
  return std::includes(b.begin(), b.end(), a.begin(), a.end());
}

}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// Relates the values of a .mommie model to those on a node. They differ in digests, which a model
// represents by their arguments, and in that a model has only the values of its TEST.
#pragma once

#include <algorithm>
#include <set>

#include "apps/lab/check/values_of.h"
#include "apps/lab/conformance/stand_in_hash.h"
#include "apps/lang/mommie/encode.h"

namespace parley::testing {

/// Calls `visit(type, part)` for each field, member, key or mapped value, which it may change.
template <class Visit>
void for_each_part(const mommie::Program& program, const mommie::Type& type, mommie::Value& value,
                   const Visit& visit) {
  mommie::Value::List& parts = value.own_list();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (type.kind == mommie::TypeKind::Record) {
      visit(program.records[type.index].fields[i].type, parts[i]);
    } else if (type.kind == mommie::TypeKind::Map) {
      for (std::size_t k = 0; k < 2; ++k) visit(type.arguments[k], parts[i].own_list()[k]);
    } else {
      visit(type.arguments.front(), parts[i]);
    }
  }
}

inline mommie::Value on_node(const mommie::Program& program, const mommie::Type& type,
                             mommie::Value value) {
  if (value.list().empty()) return value;
  for_each_part(program, type, value, [&](const mommie::Type& inner, mommie::Value& part) {
    part = on_node(program, inner, part);
  });
  if (type.kind == mommie::TypeKind::Set || type.kind == mommie::TypeKind::Map)
    return mommie::Value::set(value.list());
  if (type.kind != mommie::TypeKind::Digest) return value;
  Bytes bytes;
  Writer out{bytes};
  mommie::encode(program, mommie::without_ranges(type.arguments.front()), value.list()[0], out);
  return mommie::digest_value(stand_in_hash(bytes));
}

/// The values from which, as `parley check` states, Byzantine members build their records: those
/// of the TEST, and those that a correct member has published.
class AssumedValues {
 public:
  explicit AssumedValues(const mommie::check::Instance& model) : model_(model) {}

  void reveal(StatementType type, ByteView record) {
    for_each_leaf(type, record, [&](const mommie::Type& leaf, const mommie::Value& value) {
      revealed_.insert({leaf.kind, value});
    });
  }
  bool cover(StatementType type, ByteView record) const {
    bool covered = true;
    for_each_leaf(type, record, [&](const mommie::Type& leaf, const mommie::Value& value) {
      const auto listed = mommie::check::values_of(model_, leaf).value_or(mommie::Value::List{});
      covered &= revealed_.contains({leaf.kind, value}) ||
                 std::ranges::any_of(listed, [&](const mommie::Value& one) {
                   return on_node(*model_.program, leaf, one) == value;
                 });
    });
    return covered;
  }

 private:
  using Visit = std::function<void(const mommie::Type&, mommie::Value&)>;

  void for_each_leaf(StatementType type, ByteView record, const Visit& visit) const {
    const mommie::Type whole{mommie::TypeKind::Record, type.value};
    Reader in{record};
    mommie::Value decoded = mommie::decode(*model_.program, whole, in);
    const Visit descend = [&](const mommie::Type& inner, mommie::Value& part) {
      part.is_list() ? for_each_part(*model_.program, inner, part, descend) : visit(inner, part);
    };
    if (in.finished()) descend(whole, decoded);
  }

  const mommie::check::Instance& model_;
  std::set<std::pair<mommie::TypeKind, mommie::Value>> revealed_;
};

}  // namespace parley::testing

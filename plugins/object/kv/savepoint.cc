// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/savepoint.h"

#include <utility>

#include "plugins/object/kv/garbage.h"

namespace parley::kv {
namespace {

std::uint64_t savepoint_order(std::size_t database, std::uint64_t hash) {
  return hash * databases_count + database;
}

}  // namespace

Savepoint::Savepoint(Call& call)
    : call_(call), outer_(std::exchange(call.moment.savepoint, this)), before_(call.state) {
  for (std::size_t number = 0; number < before_.databases_in_use(); ++number)
    before_.database_to_change(number) = {};
}

Savepoint::~Savepoint() {
  if (call_.moment.savepoint != this) return;  // It was rolled back.
  call_.moment.savepoint = outer_;
  // The outermost savepoint is the last owner of what the commands have deleted.
  Garbage* const garbage = call_.moment.garbage_to_use();
  if (garbage == nullptr) return;
  for (Tree::Cursor at = replaced_.begin(); at; at.next()) garbage->add(*at);
  for (const Tree& keys : databases_) garbage->add(keys);
}

/// A savepoint covers at least what the savepoints within it do.
bool Savepoint::covers(std::uint64_t order, std::string_view key) const {
  return !databases_.empty() || replaced_.find(order, key) != nullptr ||
         absent_.find(order, key) != nullptr;
}

void Savepoint::keep(std::size_t database, std::string_view key) {
  const std::uint64_t hash = hash_of(key);
  const std::uint64_t order = savepoint_order(database, hash);
  if (covers(order, key)) return;
  const Entry* const entry = call_.state.database(database).find(hash, key);
  // A second owner makes Tree::own copy the entry instead of changing it in place.
  const EntryPointer kept = entry == nullptr ? EntryPointer::make(key) : EntryPointer{*entry};
  Savepoint* each = this;
  do {
    (entry == nullptr ? each->absent_ : each->replaced_).put(order, kept);
    each = each->outer_;
  } while (each != nullptr && !each->covers(order, key));
}

void Savepoint::keep_all() {
  for (Savepoint* each = this; each != nullptr && each->databases_.empty(); each = each->outer_) {
    each->databases_.reserve(databases_count);
    for (std::size_t number = 0; number < databases_count; ++number)
      each->databases_.push_back(call_.state.database(number));
  }
}

const Entry* Savepoint::find(std::size_t database, std::string_view key) const {
  const std::uint64_t hash = hash_of(key);
  const std::uint64_t order = savepoint_order(database, hash);
  if (const Entry* const entry = replaced_.find(order, key)) return entry;
  if (absent_.find(order, key) != nullptr) return nullptr;
  const Tree& keys = databases_.empty() ? call_.state.database(database) : databases_[database];
  return keys.find(hash, key);
}

void Savepoint::roll_back() {
  PARLEY_ASSERT(call_.moment.savepoint == this);
  call_.moment.savepoint = outer_;
  State& state = call_.state;
  for (std::size_t number = 0; number < before_.databases_in_use(); ++number) {
    before_.database_to_change(number) =
        std::move(databases_.empty() ? state.database_to_change(number) : databases_[number]);
  }
  state = std::move(before_);
  for (Tree::Cursor at = absent_.begin(); at; at.next()) {
    // A database that was not in use has been dropped as a whole.
    if (const std::size_t database = at.order() % databases_count;
        database < state.databases_in_use())
      state.database_to_change(database).erase(at.order() / databases_count, at->key());
  }
  for (Tree::Cursor at = replaced_.begin(); at; at.next()) {
    state.database_to_change(at.order() % databases_count)
        .put(at.order() / databases_count, EntryPointer{*at});
  }
}

}  // namespace parley::kv

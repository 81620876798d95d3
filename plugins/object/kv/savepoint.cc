// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/savepoint.h"

#include <algorithm>
#include <utility>

namespace parley::kv {
namespace {

/// Beyond this, searching the kept entries would cost more than it saves.
constexpr std::size_t savepoint_words_max = 96;

/// False of scripts, and of commands on whole databases.
bool changes_only_single_keys(std::uint32_t cluster_version, Words words) {
  const CommandSpec* const spec =
      known_command(cluster_version, address_of(cluster_version, words).words[0]);
  return spec != nullptr && spec->first_key > 0;
}

}  // namespace

Savepoint::Savepoint(Call& call, const Transaction& transaction)
    : call_(call), before_(call.state) {
  PARLEY_ASSERT(call.moment.savepoint == nullptr);
  const auto is_simple = [&](Words words) {
    return changes_only_single_keys(before_.cluster_version, words);
  };
  if (call.words.size() > savepoint_words_max ||
      !std::ranges::all_of(transaction.commands, is_simple))
    return;
  for (std::size_t number = 0; number < before_.databases_in_use(); ++number)
    before_.database_to_change(number) = {};
  kept_.reserve(transaction.commands.size());
  call.moment.savepoint = this;
}

void Savepoint::keep(std::size_t database, std::string_view key) {
  const std::uint64_t hash = hash_of(key);
  for (const Kept& each : kept_) {
    if (each.hash == hash && each.database == database && each.entry->key() == key) return;
  }
  const Entry* const entry = call_.state.database(database).find(hash, key);
  kept_.push_back({database, hash,
                   entry == nullptr ? EntryPointer::make(key) : EntryPointer{*entry},
                   entry == nullptr});
}

void Savepoint::roll_back() {
  State& state = call_.state;
  if (std::exchange(call_.moment.savepoint, nullptr) != nullptr) {
    for (const auto& [database, hash, entry, was_absent] : kept_) {
      Tree& keys = state.database_to_change(database);
      was_absent ? keys.erase(hash, entry->key()) : keys.put(hash, entry);
    }
    for (std::size_t number = 0; number < before_.databases_in_use(); ++number)
      before_.database_to_change(number) = state.database(number);
  }
  state = std::move(before_);
}

}  // namespace parley::kv

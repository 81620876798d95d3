// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/read_counts.h"

#include "plugins/object/kv/key_positions.h"

namespace parley::kv {

bool is_hit(const Keys& keys, std::uint64_t hash, std::string_view key) {
  const Entry* const entry = keys.tree().find(hash, key);
  return entry != nullptr && entry->last_deadline_ms() > keys.expired_to_ms();
}

void ReadScope::count() const {
  // WATCH does not use a value.
  if (spec_.group == "transactions") return;
  const Moment& moment = call_.moment;
  HitCounts& counts = moment.script == nullptr ? moment.reads->own : moment.reads->of_scripts;
  std::size_t keys_count = 0;
  for_each_key(spec_, call_.words, [&](std::string_view) { ++keys_count; });
  const std::size_t lookups_count = moment.found_count + moment.missed_count;
  if (keys_count == 1 && lookups_count > 0 && (moment.found_count == 0 || moment.missed_count == 0))
    return counts.add({moment.missed_count == 0 ? 1U : 0U, moment.found_count == 0 ? 1U : 0U});
  if (keys_count == lookups_count) return counts.add({moment.found_count, moment.missed_count});
  // The command has ended early, has looked at a key twice, or has read keys that it does not name.
  for_each_key(spec_, call_.words, [&](std::string_view key) {
    ++(is_hit(call_.keys, hash_of(key), key) ? counts.hits : counts.misses);
  });
}

void ReadCounts::add(const MethodReads& method, bool is_logged) {
  if (unlogged_ == nullptr) unlogged_ = std::make_shared<HitCounts>();
  if (!method.own.empty()) (is_logged ? logged_ : *unlogged_).add(method.own);
  if (!method.of_scripts.empty()) unlogged_->add(method.of_scripts);
}

}  // namespace parley::kv

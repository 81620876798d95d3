// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/eviction.h"

#include <algorithm>

#include "core/base/prng.h"
#include "plugins/object/kv/quota.h"
#include "plugins/object/kv/read_counts.h"

namespace parley::kv {
namespace {

constexpr std::size_t keys_sampled_per_eviction = 16;
/// A store far above a lowered quota shrinks by this many keys per write, so that no write stalls.
constexpr std::size_t evictions_beyond_growth_max = 16;

bool is_evictable(const State& state, const Entry& entry) {
  return entry.expires() || !state.settings.eviction_policy().needs_deadline;
}

template <class Visit>
void for_each_cache(const State& state, Visit&& visit) {
  for (std::size_t number = 0; number < state.databases_in_use(); ++number) {
    if (state.settings.is_cache(number)) visit(number, state.database(number));
  }
}

/// Visits entries from that hash on, and wraps around, until `visit` returns false.
template <class Visit>
void visit_from_hash(const Tree& keys, std::uint64_t hash, Visit&& visit) {
  Tree::Cursor at = keys.lower_bound(hash);
  for (std::size_t left = keys.size(); left > 0; --left, at.next()) {
    if (!at) at = keys.begin();
    if (!visit(at)) return;
  }
}

std::uint64_t eviction_score(const State& state, const Tree::Cursor& at, const KeyUsage* usage) {
  const EvictionOrder order = state.settings.eviction_policy().order;
  if (order == EvictionOrder::Deadline) return static_cast<std::uint64_t>(at->deadline_ms());
  if (order == EvictionOrder::Random) return Prng{at.order() + state.version}.next();
  return usage == nullptr ? 0 : usage->score(at.order());
}

/// An evictable key whose version is at most `version_max`, if there is any.
std::optional<EvictionCandidate> choose_victim(const Call& call, std::uint64_t version_max) {
  const State& state = call.state;
  const std::uint64_t first_hash = Prng{call.keys.chance()}.next() & hash_max;
  const bool reads_usage =
      state.eviction_mutation == EvictionMutation::ReadsUsage && call.moment.accesses != nullptr;
  std::optional<EvictionCandidate> victim;
  for (const EvictionCandidate& each :
       sample_caches(state, first_hash, keys_sampled_per_eviction,
                     reads_usage ? &call.moment.accesses->usage : nullptr)
           .candidates) {
    if (each.entry->version() <= version_max && (!victim || each.rank < victim->rank))
      victim = each;
  }
  // If evictable keys are rare, the tree still finds the earliest deadline at once.
  for_each_cache(state, [&](std::size_t database, const Tree& keys) {
    const auto take = [&](const Entry& entry) {
      if (is_evictable(state, entry) && entry.version() <= version_max)
        victim = EvictionCandidate{database, &entry, {}};
      return victim.has_value();
    };
    const bool needs_deadline = state.settings.eviction_policy().needs_deadline;
    if (victim || (needs_deadline ? keys.expiring_count() : keys.size()) == 0 ||
        take(*keys.first_expired(keys.first_deadline_ms())))
      return;
    visit_from_hash(keys, first_hash, [&](const Tree::Cursor& at) { return !take(*at); });
  });
  return victim;
}

/// Keys above `version_before` have just been written, and are evicted only after all others.
void evict_to_quota(Call& call, std::uint64_t used_before, std::uint64_t version_before) {
  const State& state = call.state;
  std::uint64_t version_max = version_before;
  std::size_t beyond_growth = 0;
  while (state.memory_used() > state.quota) {
    if (state.memory_used() <= used_before && ++beyond_growth > evictions_beyond_growth_max) return;
    if (call.keys.reclaim_one()) continue;
    if (const std::optional<EvictionCandidate> victim = choose_victim(call, version_max)) {
      call.keys.in(victim->database).evict(*victim->entry);
    } else if (std::exchange(version_max, UINT64_MAX) == UINT64_MAX) {
      return;
    }
  }
}

/// The data that is added and the data that is evicted for it are briefly both in memory, so the
/// working memory bounds the difference.
std::uint64_t eviction_allowance_of(const State& state) {
  if (state.quota > no_memory_quota / 4) return 0;
  const std::uint64_t excess = std::max(state.memory_used(), state.quota) - state.quota;
  return std::min(cache_size_of(state).evictable_bytes, excess + state.working_memory());
}

}  // namespace

CacheSize cache_size_of(const State& state) {
  CacheSize size;
  const bool needs_deadline = state.settings.eviction_policy().needs_deadline;
  for_each_cache(state, [&](std::size_t, const Tree& keys) {
    size.keys += keys.size();
    size.evictable_keys += needs_deadline ? keys.expiring_count() : keys.size();
    size.evictable_bytes +=
        needs_deadline ? keys.expiring_bytes() : keys.bytes() - keys.saved_bytes();
  });
  size.evictable_bytes += key_charge * size.evictable_keys;
  return size;
}

EvictionSample sample_caches(const State& state, std::uint64_t first_hash, std::size_t count,
                             const KeyUsage* usage) {
  // Both factors bound the work: the first if few keys have deadlines, the second if hashes
  // collide.
  constexpr std::size_t visited_per_wanted = 4;
  const std::size_t visited_max = 2 * visited_per_wanted * count;
  const CacheSize size = cache_size_of(state);
  const std::size_t population =
      std::max({size.evictable_keys, size.keys / visited_per_wanted, count});
  const std::uint64_t width =
      population == count ? hash_max + 1 : (hash_max + 1) / population * count;
  EvictionSample sample{{}, (first_hash + width) & hash_max};
  for_each_cache(state, [&](std::size_t database, const Tree& keys) {
    std::size_t visited = 0;
    visit_from_hash(keys, first_hash, [&](const Tree::Cursor& at) {
      if (((at.order() - first_hash) & hash_max) >= width) return false;
      if (is_evictable(state, *at)) {
        sample.candidates.push_back(
            {database, &*at, {eviction_score(state, at, usage), at->version()}});
      }
      return ++visited < visited_max;
    });
  });
  return sample;
}

CommandReply run_with_eviction(Call& call, const CommandSpec& spec,
                               const std::function<CommandReply()>& run) {
  State& state = call.state;
  const std::uint64_t used = state.memory_used();
  const std::uint64_t version = state.version;
  const bool is_denied = state.eviction_mutation == EvictionMutation::ScriptsGetNoAllowance &&
                         spec.group == "scripting";
  state.eviction_allowance = is_denied ? 0 : eviction_allowance_of(state);
  CommandReply reply = run();
  state.eviction_allowance = 0;
  // A transaction that only reads is not logged, so it must not evict.
  if (state.version != version) evict_to_quota(call, used, version);
  return reply;
}

void record_accesses(Call& call, const CommandSpec& spec) {
  const bool is_in_script = call.moment.method.empty();
  const bool is_write = (spec.flags & writes) != 0;
  if (call.state.eviction_mutation == EvictionMutation::WithinScripts && is_in_script && is_write)
    evict_to_quota(call, 0, UINT64_MAX);
  // A script's own commands are recorded one by one, and WATCH does not use a value.
  if (!call.state.settings.is_cache(call.keys.database()) || (spec.flags & (reads | writes)) == 0 ||
      spec.group == "transactions")
    return;
  CacheAccesses& accesses = *call.moment.accesses;
  const bool is_logged = accesses.is_logged && !is_in_script;
  HitCounts& counts = is_logged ? accesses.logged : accesses.unlogged;
  for (const std::string_view key : keys_of(spec, call.words)) {
    const std::uint64_t hash = hash_of(key);
    if (is_write && call.moment.dry_run == nullptr) {
      accesses.usage.on_write(hash);
      continue;
    }
    const bool is_found = is_hit(call.keys, hash, key);
    // The write of a dry run uses its key as a read does, but INFO counts no write as a hit.
    if (!is_write) ++(is_found ? counts.hits : counts.misses);
    if (is_found) accesses.usage.on_read(hash, is_logged);
  }
}

// PARLEY.EVICT (database key version)+. The leader chose these keys in an earlier state, so each
// must still be unchanged and evictable.
CommandReply run_parley_evict(Call& call) {
  constexpr std::size_t words_per_key = 3;
  if (call.words.size() % words_per_key != 1) return syntax_error();
  const State& state = call.state;
  std::size_t count = 0;
  for (Words rest = call.words.subspan(1); !rest.empty(); rest = rest.subspan(words_per_key)) {
    const auto database = static_cast<std::size_t>(parse_integer(rest[0]).value_or(-1));
    if (database >= databases_count ||
        (!state.settings.is_cache(database) &&
         state.eviction_mutation != EvictionMutation::IgnoresDatabase))
      continue;
    Keys keys = call.keys.in(database);
    const Entry* const entry = keys.find(rest[1]);
    if (entry == nullptr || !is_evictable(state, *entry) ||
        std::cmp_not_equal(entry->version(), parse_integer(rest[2]).value_or(-1)))
      continue;
    keys.evict(*entry);
    ++count;
  }
  return number_reply(count);
}

// PARLEY.TOUCHED hashes
CommandReply run_parley_touched(Call& call) {
  if (call.moment.accesses != nullptr) call.moment.accesses->usage.on_report(call.words[1]);
  return ok_reply();
}

}  // namespace parley::kv

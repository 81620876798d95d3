// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/cache_inquiry.h"

#include <algorithm>
#include <string>

namespace parley::kv {
namespace {

/// The leader keeps one part in this many of the caches' space free.
constexpr std::uint64_t cache_headroom_divisor = 32;
constexpr std::size_t sampled_per_victim = 16;
/// A small cache loses at most one key in this many beyond what is needed.
constexpr std::size_t keys_per_extra_victim = 128;
constexpr std::size_t usual_victims_count = 64;
constexpr std::size_t victims_count_max = 1'024;
constexpr std::size_t victim_names_bytes_max = std::size_t{256} << 10;

/// The caches' space is what the keys that cannot be evicted leave of the quota.
std::uint64_t bytes_to_evict(const State& state, const CacheSize& size) {
  const std::uint64_t kept = state.memory_used() - size.evictable_bytes;
  const std::uint64_t space = state.quota - std::min(state.quota, kept);
  const std::uint64_t target = space - space / cache_headroom_divisor;
  return size.evictable_bytes - std::min(size.evictable_bytes, target);
}

CommandReply::Array eviction_words(const State& state, KeyUsage& usage) {
  const CacheSize size = cache_size_of(state);
  const std::uint64_t bytes = bytes_to_evict(state, size);
  if (bytes == 0) return {};
  for (std::size_t number = 0; number < state.databases_in_use(); ++number) {
    // Expired keys must not be the reason for an eviction.
    if (state.database(number).first_deadline_ms() <= state.now_ms)
      return {text_reply("PARLEY.RECLAIM")};
  }
  const std::size_t least =
      std::clamp<std::size_t>(size.evictable_keys / keys_per_extra_victim, 1, usual_victims_count);
  const std::size_t wanted =
      std::clamp<std::size_t>(bytes / (size.evictable_bytes / size.evictable_keys) + 1,
                              usual_victims_count, victims_count_max);
  auto [candidates, next_hash] =
      sample_caches(state, usage.sweep_hash, wanted * sampled_per_victim, &usage);
  usage.sweep_hash = next_hash;
  if (candidates.empty()) return {};
  const std::size_t count = std::max<std::size_t>(candidates.size() / sampled_per_victim, 1);
  std::ranges::partial_sort(candidates, candidates.begin() + static_cast<std::ptrdiff_t>(count), {},
                            &EvictionCandidate::rank);
  CommandReply::Array words{text_reply("PARLEY.EVICT")};
  std::uint64_t freed = 0;
  std::size_t names_bytes = 0;
  for (std::size_t i = 0; i < count && (i < least || freed < bytes); ++i) {
    const Entry& entry = *candidates[i].entry;
    words.push_back({std::to_string(candidates[i].database)});
    words.push_back(text_reply(entry.key()));
    words.push_back({std::to_string(entry.version())});
    freed += state.charge_of(entry) + key_charge;
    names_bytes += entry.key().size();
    if (names_bytes >= victim_names_bytes_max) break;
  }
  return words;
}

CommandReply::Array report_words(const State& state, KeyUsage& usage) {
  // No eviction is near, so the reads are not worth their space in the log.
  if (state.memory_used() < state.quota / 2) return {};
  std::string report = usage.take_report();
  if (report.empty()) return {};
  return {text_reply("PARLEY.TOUCHED"), CommandReply{std::move(report)}};
}

CommandReply::Array cache_status_fields(const State& state, const HitCounts& unlogged,
                                        const HitCounts& logged) {
  return {number_reply(state.settings.caches()),
          text_reply(state.settings.eviction_policy().name),
          number_reply(cache_size_of(state).evictable_bytes),
          number_reply(state.evicted_keys),
          number_reply(unlogged.hits),
          number_reply(unlogged.misses),
          number_reply(logged.hits),
          number_reply(logged.misses)};
}

}  // namespace

CommandReply answer_cache_inquiry(const State& state, KeyUsage* usage, const HitCounts& logged,
                                  const ReadCounts& without_caches, std::string_view question) {
  if (question == "STATUS" && !state.settings.has_caches())
    return {cache_status_fields(state, without_caches.unlogged(), without_caches.logged())};
  if (question == "STATUS")
    return {cache_status_fields(state, usage == nullptr ? HitCounts{} : usage->unlogged, logged)};
  if (question != "LEAD" && question != "FOLLOW") return syntax_error();
  if (!state.settings.has_caches()) return {};
  KeyUsage unused;
  if (usage == nullptr) usage = &unused;
  if (question == "FOLLOW") return {report_words(state, *usage)};
  usage->drop_report();
  return {eviction_words(state, *usage)};
}

}  // namespace parley::kv

// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/store_info.h"

#include <algorithm>

#include "apps/kv/command_words.h"
#include "apps/service/key_count.h"

namespace parley::resp {
namespace {

/// A node that has heard from no member is at the baseline version, whatever the cluster's is.
bool cannot_have_caches(const PortFacts& facts, SessionHost& host) {
  const CommandInfo* const evict = facts.commands.find("parley.evict");
  if (evict == nullptr || !facts.has_shared_state()) return true;
  const std::uint32_t version = host.cluster_version();
  return version > cluster_version_baseline && version < evict->since;
}

void take_logged_info(const CommandReply::Map& fields, StoreInfo& info) {
  const auto field = [&](std::string_view name) {
    const auto found =
        std::ranges::find_if(fields, [&](const auto& each) { return text_in(each.first) == name; });
    return found == fields.end() ? CommandReply{} : found->second;
  };
  const auto amount = [](const CommandReply& reply) {
    return static_cast<std::uint64_t>(number_in(reply));
  };
  info.used = amount(field("used_memory"));
  info.caches = {amount(field("caches")), std::string{text_in(field("policy"))},
                 amount(field("used_memory_evictable"))};
  info.keyspace = field("keyspace");
  const CommandReply hashes = field("volatile_hashes");
  for (const CommandReply& count : items_in(hashes)) info.volatile_hashes.push_back(amount(count));
}

}  // namespace

void sample_used_memory(SessionHost& host, const ObjectStatus& object) {
  host.activity.observe_memory(host.stores_data()
                                   ? object.memory_used.value_or(0)
                                   : host.reported_figures().value_or(StoreFigures{}).used);
}

StoreInfo store_figures(const PortFacts& facts, SessionHost& host, const PortStatus& now) {
  StoreInfo info{.quota = now.object.memory_quota};
  if (host.stores_data()) {
    info.used = now.object.memory_used.value_or(now.memory_bytes);
    info.caches = cache_status_of(host.replica(), &facts.commands);
    if (const valkey::Replica* const replica = host.valkey_replica())
      info.expired = replica->expired_counts();
  } else if (const std::optional<StoreFigures> figures = host.reported_figures()) {
    info.used = figures->used;
    // A gateway chooses the quota itself.
    if (!facts.is_client) info.quota = figures->quota;
    info.caches = figures->caches;
    if (facts.has_shared_state()) info.expired = figures->expired;
  }
  if (const CommandInfo* const evict = facts.commands.find("parley.evict")) {
    // Under an earlier cluster version, a replica answers no inquiry.
    info.counts_reads =
        info.caches && (info.caches->databases != 0 ||
                        (facts.has_shared_state() && host.cluster_version() >= evict->since));
  }
  if (!info.caches && cannot_have_caches(facts, host)) info.caches.emplace();
  if (info.caches) info.counts = info.caches->counts;
  return info;
}

StoreInfo store_info(const PortFacts& facts, SessionHost& host, const PortStatus& now,
                     const CommandReply& stored) {
  StoreInfo info = store_figures(facts, host, now);
  if (const auto* const fields = std::get_if<CommandReply::Map>(&stored.value)) {
    take_logged_info(*fields, info);
    return info;
  }
  if (std::holds_alternative<CommandReply::Array>(stored.value)) {
    info.keyspace = stored;
  } else if (const Object* const replica = host.replica()) {
    info.keyspace = local_keyspace(*replica, facts.commands).value_or(CommandReply{});
  }
  if (const valkey::Replica* const replica = host.valkey_replica()) {
    for (std::size_t database = 0; database < databases_count; ++database)
      info.volatile_hashes.push_back(replica->volatile_hashes_count(database));
  }
  return info;
}

}  // namespace parley::resp

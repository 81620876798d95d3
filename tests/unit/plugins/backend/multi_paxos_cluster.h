// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plugins/backend/multi_paxos/multi_paxos.h"
#include "tests/unit/plugins/backend/storm.h"

namespace parley::multi_paxos {

inline Options quick_options() {
  return {.call_timeout = 400ms,
          .heartbeat = 20ms,
          .election_timeout = 100ms,
          .lease = 60ms,
          .lease_wait = wait_for(60ms, 0),
          .snapshot_after = 4 << 20,
          .silent_heartbeats_max = 6};
}

/// Three members and nobody else, unless the caller changes it. `factory`: of a module,
/// instead of the machine as linked; it derives what the keys do not say.
inline testing::ClusterOptions cluster_of(const Options& options = quick_options(),
                                          const BackendFactory* factory = nullptr) {
  return {.machine = [options, factory](const Object& initial) -> std::unique_ptr<Machine> {
    if (factory == nullptr) return std::make_unique<MultiPaxos>(initial, options);
    const Config config{{
        {"call_timeout", options.call_timeout},
        {"heartbeat", options.heartbeat},
        {"election_timeout", options.election_timeout},
        {"lease", options.lease},
        {"snapshot_after", static_cast<std::int64_t>(options.snapshot_after)},
    }};
    return factory->create({.initial = initial, .config = config});
  }};
}

/// Others take part, by the word of whoever was elected last: mostly one in or one out,
/// sometimes two, sometimes another change before the first is committed.
inline void change_members(testing::Cluster& cluster, Prng& random) {
  if (!cluster.up(cluster.leader())) return;
  Membership now = cluster.told(cluster.leader());
  for (bool again = true; again && cluster.up(cluster.leader());) {
    std::vector<std::uint32_t> next;
    std::vector<std::uint32_t> rest;
    for (std::uint32_t id = 0; id < cluster.size(); ++id) {
      (now.members.contains(PrincipalId{id}) ? next : rest).push_back(id);
    }
    for (std::uint64_t changes = random.below(4) == 0 ? 2 : 1; changes > 0; --changes) {
      const bool shrinks = rest.empty() || (next.size() > 2 && random.below(2) == 0);
      std::vector<std::uint32_t>& from = shrinks ? next : rest;
      const auto changed = from.begin() + static_cast<std::ptrdiff_t>(random.below(from.size()));
      (shrinks ? rest : next).push_back(*changed);
      from.erase(changed);
    }
    // Those who are left out learn, or hear of nothing any more.
    if (random.below(2) == 0) rest.clear();
    again = random.below(3) == 0;
    const Membership wanted = testing::membership_of(now.epoch.value + 1, next, rest);
    cluster.call(cluster.leader(), port_reconfigure, encode_reconfiguration(wanted),
                 again ? Duration{0} : Duration{3s});
    now = wanted;
  }
}

/// Callers read at a leader that hears of nobody and is slow to see it, while others are
/// elected, perhaps after a restart, and written to.
inline std::unique_ptr<testing::Cluster> cut_off_leader(std::uint64_t seed,
                                                        const BackendFactory* factory = nullptr) {
  Options options = quick_options();
  options.heartbeat = 90ms;
  options.silent_heartbeats_max = 3;
  options.lease = seed % 3 == 0 ? 50ms : 300ms;
  options.lease_wait = wait_for(options.lease, 0);
  auto cluster = std::make_unique<testing::Cluster>(cluster_of(options, factory), seed);
  cluster->run_for(1s);
  const std::uint32_t leader = cluster->leader();
  for (int i = 0; i < 2; ++i) cluster->add_reader(leader);
  cluster->run_for(50ms);
  cluster->cut({leader});
  for (std::uint32_t id = 0; id < 3 && seed % 3 == 1; ++id) {
    if (id == leader) continue;
    cluster->crash(id);
    cluster->start(id);
  }
  cluster->add_caller((leader + 1) % 3);
  cluster->run_for(1s);
  return cluster;
}

/// A leader dies, and of its latest entries, more than one message takes, only its heir
/// has any: they reach the others before the heir's own do.
inline std::unique_ptr<testing::Cluster> inherited_log(std::uint64_t seed,
                                                       const BackendFactory* factory = nullptr) {
  testing::ClusterOptions options = cluster_of(quick_options(), factory);
  options.members = options.hosts = 5;
  options.method_size = message_bytes_max / 2 + 1;
  auto cluster = std::make_unique<testing::Cluster>(options, seed);
  cluster->run_for(1s);
  const std::uint32_t leader = cluster->leader();
  const std::uint32_t heir = (leader + 1) % 5;
  cluster->cut({leader, heir});
  for (int i = 0; i < 6; ++i) cluster->add_caller(leader);
  cluster->run_for(40ms);
  cluster->stop_callers();
  cluster->crash(leader);
  cluster->cut({leader, (leader + 2) % 5});  // No three of the others do without the heir.
  cluster->run_for(1s);
  return cluster;
}

}  // namespace parley::multi_paxos

// SPDX-License-Identifier: Apache-2.0
//
// Schedules in which a follower of multi_paxos could answer a stale read.
#pragma once

#include "tests/unit/plugins/backend/direct_calls.h"
#include "tests/unit/plugins/backend/multi_paxos_cluster.h"

namespace parley::multi_paxos {

/// Callers read at a follower while others write. Then that follower and the leader are cut off.
/// The leader is slow to notice, and the majority elects another one and goes on writing.
inline std::unique_ptr<testing::Cluster> reads_at_a_follower(
    std::uint64_t seed, const BackendFactory* factory = nullptr) {
  Options machine = quick_options();
  machine.heartbeat = 90ms;
  machine.silent_heartbeats_max = 3;
  machine.lease = seed % 2 == 0 ? 0ms : 50ms;
  machine.lease_wait = seed % 2 == 0 ? 0ms : wait_for(machine.lease, 0);
  testing::ClusterOptions options = testing::with_direct_calls(cluster_of(machine, factory));
  options.members = options.hosts = 5;
  auto cluster = std::make_unique<testing::Cluster>(options, seed);
  cluster->run_for(1s);
  const std::uint32_t leader = cluster->leader();
  const std::uint32_t follower = (leader + 1) % 5;
  for (int i = 0; i < 4; ++i) {
    cluster->add_reader(follower);
    cluster->add_caller(leader);
  }
  cluster->run_for(300ms);
  cluster->cut({leader, follower});
  cluster->add_reader(follower);
  cluster->add_caller((leader + 2) % 5);
  cluster->run_for(700ms);
  return cluster;
}

}  // namespace parley::multi_paxos

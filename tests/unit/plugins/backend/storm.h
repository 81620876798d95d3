// SPDX-License-Identifier: Apache-2.0
//
// Every fault at once for a cluster: crashes, cuts, losses, a master out of reach,
// and whatever else its backend must stand.
#pragma once

#include <cstdio>
#include <cstdlib>

#include "tests/support/repetitions.h"
#include "tests/unit/plugins/backend/cluster.h"

namespace parley::testing {

/// One trouble more, of the backend's own. It may let time pass.
using OwnTrouble = std::function<void(Cluster&, Prng&)>;

/// PARLEY_SEEDS in the environment asks for more, or for fewer.
inline std::uint64_t seeds_count(std::uint64_t usual) {
  const char* asked = std::getenv("PARLEY_SEEDS");
  return asked == nullptr ? repetitions(usual) : std::strtoull(asked, nullptr, 10);
}

class Storm {
 public:
  Storm(const ClusterOptions& options, std::uint64_t seed, OwnTrouble own = {})
      : own_(std::move(own)), cluster_(options, seed), random_(seed * 31 + 7) {
    for (std::uint32_t i = 0; i < 4; ++i) cluster_.add_caller(i % options.members);
    for (std::uint32_t i = 0; i < 2; ++i) cluster_.add_reader(i % options.members);
  }

  void rage(Duration span) {
    cluster_.lossy(true);
    const Duration end = cluster_.now() + span;
    while (cluster_.now() < end && cluster_.fault().empty()) {
      cluster_.run_for(Duration{static_cast<std::int64_t>(random_.below(12'000'000))});
      trouble();
    }
  }
  /// Effect: all is well again, for so long. Returns how much was written then.
  std::uint64_t heal(Duration span) {
    cluster_.lossy(false);
    cluster_.cut({});
    cluster_.master_reached_by_all();
    for (std::uint32_t i = 0; i < cluster_.size(); ++i) cluster_.start(i);
    const std::uint64_t before = cluster_.writes_done();
    cluster_.run_for(span);
    return cluster_.writes_done() - before;
  }
  const Cluster& cluster() const { return cluster_; }
  Cluster& cluster() { return cluster_; }

 private:
  void trouble() {
    const auto node = static_cast<std::uint32_t>(random_.below(cluster_.size()));
    const std::uint64_t dice = random_.below(1'000);
    if (dice < 40 && cluster_.up(node)) return cluster_.crash(node);
    if (dice < 120) return cluster_.start(node);
    // Some cuts must outlast a suspicion.
    if (dice < 130) return cluster_.cut({node});
    if (dice < 140) return isolate(node);
    if (dice < 160) return cluster_.cut({});
    if (dice < 170) return unreach(node);
    if (dice < 200) return cluster_.master_reached_by_all();
    if (dice < 220 && own_) return own_(cluster_, random_);
  }
  void isolate(std::uint32_t node) {
    cluster_.cut({node});
    unreach(node);
  }
  void unreach(std::uint32_t node) {
    Cluster::Nodes reached;
    for (std::uint32_t i = 0; i < cluster_.size(); ++i) {
      if (i != node) reached.insert(i);
    }
    cluster_.master_reached_by(std::move(reached));
  }

  OwnTrouble own_;
  Cluster cluster_;
  Prng random_;
};

/// Each seed stands its storm, and serves afterwards. In all of them together each of
/// these notes must come, which fewer seeds than usual need not show. Returns how many
/// epochs the master decided.
inline std::uint64_t weather(const ClusterOptions& options, std::uint64_t usual,
                             std::initializer_list<const char*> names, const OwnTrouble& own = {}) {
  const std::uint64_t seeds = seeds_count(usual);
  std::uint64_t epochs_count = 0;
  std::map<std::string, std::uint64_t> notes;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Storm storm{options, seed, own};
    storm.rage(4s);
    EXPECT_EQ(storm.cluster().fault(), "") << "seed " << seed;
    const std::uint64_t served = storm.heal(3s);
    EXPECT_EQ(storm.cluster().fault(), "") << "seed " << seed;
    EXPECT_GT(served, 20u) << "seed " << seed;
    if (::testing::Test::HasFailure()) return epochs_count;
    const auto& epochs = storm.cluster().decided_epochs().epochs;
    if (!epochs.empty()) epochs_count += epochs.back().epoch.value - 1;
    for (const char* name : names) notes[name] += storm.cluster().notes(name);
  }
  if (seeds < usual) return epochs_count;
  for (const auto& [name, count] : notes) EXPECT_GT(count, 0u) << name;
  return epochs_count;
}

/// A leader that hears of nobody is replaced by the master's word while somebody reads
/// there, and another is written to.
inline std::unique_ptr<Cluster> replaced_leader(const ClusterOptions& options, std::uint64_t seed) {
  auto cluster = std::make_unique<Cluster>(options, seed);
  cluster->add_reader(0);
  cluster->run_for(100ms);
  cluster->cut({0});
  cluster->master_reached_by({1, 2});
  // A leader that notices the silence refuses calls. One that was paused has not noticed it yet.
  if (seed % 2 == 0) cluster->long_step(0, 2s);
  cluster->run_for(1s);  // Until another leads, who does not send the writer away.
  cluster->add_caller(1);
  cluster->run_for(1s);
  cluster->add_reader(0);
  cluster->run_for(100ms);
  return cluster;
}

/// Under load, one node after another has a slow disk and restarts at once, mostly the leader. It
/// loses entries that it has passed on.
inline std::unique_ptr<Cluster> restarts_during_syncs(const ClusterOptions& options,
                                                      std::uint64_t seed) {
  auto cluster = std::make_unique<Cluster>(options, seed);
  Prng random{seed};
  cluster->run_for(500ms);
  for (std::uint32_t i = 0; i < 3; ++i) cluster->add_caller(cluster->leader());
  for (int round = 0; round < 6 && cluster->fault().empty(); ++round) {
    cluster->run_for(200ms);
    const auto any = static_cast<std::uint32_t>(random.below(cluster->size()));
    const std::uint32_t node = round % 3 == 2 ? any : cluster->leader();
    cluster->slow_disk(node, 20ms);
    cluster->run_for(1ms * static_cast<std::int64_t>(10 + random.below(30)));
    cluster->crash(node);
    cluster->slow_disk(node, {});
    cluster->start(node);
  }
  return cluster;
}

/// One node at a time loses its disk, among crashes with torn appends and partitions. Afterwards
/// all nodes run. The backend must keep two copies. With `overlaps`, a lost disk may coincide with
/// torn appends on other nodes, after which the backend may stay unavailable.
inline std::unique_ptr<Cluster> lost_disks(const ClusterOptions& options, std::uint64_t seed,
                                           bool overlaps = true) {
  auto cluster = std::make_unique<Cluster>(options, seed);
  Prng random{seed};
  cluster->add_caller(0);
  cluster->add_caller(1);
  std::uint32_t emptied = 0;
  bool is_empty = false;
  for (int round = 0; round < 16 && cluster->fault().empty(); ++round) {
    cluster->run_for(1ms * static_cast<std::int64_t>(random.below(round % 2 == 0 ? 600 : 30)));
    const auto node = static_cast<std::uint32_t>(random.below(cluster->size()));
    const std::uint64_t kind = random.below(4);
    is_empty = is_empty && cluster->recovers(emptied);
    bool must_wait = false;
    for (std::uint32_t other = 0; other < cluster->size() && !overlaps; ++other) {
      must_wait = must_wait || (other != node && cluster->recovers(other));
    }
    if (kind == 0) {
      cluster->cut(random.chance(500'000) ? Cluster::Nodes{node} : Cluster::Nodes{});
    } else if (kind == 1 && !(must_wait && is_empty)) {
      cluster->lose_data(node, /*last_append_only=*/true);
    } else if (kind == 2 && !cluster->recovers(emptied) && !must_wait) {
      is_empty = true;
      emptied = node;
      cluster->lose_data(node);
    }
    if (random.chance(800'000)) cluster->start(node);
  }
  cluster->cut({});
  for (std::uint32_t node = 0; node < cluster->size(); ++node) cluster->start(node);
  cluster->stop_callers();
  cluster->run_for(4s);
  return cluster;
}

/// Any members of the first epoch, in any order, by the master's word.
inline void propose_any(Cluster& cluster, Prng& random) {
  std::vector<PrincipalId> order;
  cluster.first_members().for_each([&](PrincipalId member) {
    if (random.chance(800'000)) order.push_back(member);
  });
  if (order.empty()) return;
  std::swap(order.front(), order[random.below(order.size())]);
  cluster.propose(order);
}

}  // namespace parley::testing

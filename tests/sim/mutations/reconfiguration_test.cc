// SPDX-License-Identifier: Apache-2.0
//
// What the rules of reconfiguration are there for: multi_paxos without one of them, in
// the schedule that was published against it (Honore et al., "Adore", PLDI 2022; the
// third is Raft's of 2015), commits two histories. Nobody looks at the cache tree here,
// which would show the broken rule long before.
#include <gtest/gtest.h>

#include "tests/sim/mutations/hunt.h"

namespace parley::testing {
namespace {

/// The leader's members are these from now on, if it agrees, whoever hears of it.
void change(Cluster& cluster, std::uint32_t leader, const std::vector<std::uint32_t>& members) {
  const std::uint64_t epoch = cluster.told(leader).epoch.value + 1;
  cluster.call(leader, port_reconfigure, encode_reconfiguration(membership_of(epoch, members)),
               Duration{0});
}

/// A leader that has committed something.
std::uint32_t settled_leader(Cluster& cluster) {
  cluster.run_for(1s);
  const std::uint32_t leader = cluster.leader();
  EXPECT_TRUE(cluster.run(leader, "before"));
  return leader;
}

/// The leader appends the change and is cut off before any peer receives the entry.
void change_and_cut(Cluster& cluster, std::uint32_t leader,
                    const std::vector<std::uint32_t>& members) {
  const Epoch before = cluster.told(leader).epoch;
  change(cluster, leader, members);
  for (int i = 0; i < 100'000 && cluster.told(leader).epoch == before; ++i) cluster.run_for(20us);
  ASSERT_NE(cluster.told(leader).epoch, before);
  cluster.cut({leader});
}

void write_on_both_sides(Cluster& cluster, std::uint32_t one, std::uint32_t other) {
  cluster.run(one, "here");
  cluster.run_for(1s);
  cluster.run(other, "there");
}

/// Two members of three go at once: the last commits alone, they commit without it.
void without_rule_1(Cluster& cluster) {
  const std::uint32_t leader = settled_leader(cluster);
  cluster.cut({leader});
  change(cluster, leader, {leader});
  write_on_both_sides(cluster, leader, (leader + 1) % 3);
}

/// The same one by one, the second before the first is committed.
void without_rule_2(Cluster& cluster) {
  const std::uint32_t leader = settled_leader(cluster);
  change_and_cut(cluster, leader, {leader, (leader + 1) % 3});
  change(cluster, leader, {leader});
  write_on_both_sides(cluster, leader, (leader + 1) % 3);
}

/// Of four, a leader drops one and nobody hears of it. The next drops another before
/// it committed anything, so that both have a majority of three left.
void without_rule_3(Cluster& cluster) {
  const std::uint32_t first = settled_leader(cluster);
  const auto after = [&](std::uint32_t places) { return (first + places) % 4; };
  change_and_cut(cluster, first, {first, after(1), after(2)});
  for (int i = 0; i < 100'000 && cluster.leader() == first; ++i) cluster.run_for(20us);
  const std::uint32_t second = cluster.leader();
  ASSERT_NE(second, first);
  const std::uint32_t dropped = second == after(1) ? after(2) : after(1);
  const std::uint32_t kept = second == after(3) ? after(2) : after(3);
  cluster.cut({first, dropped});
  change(cluster, second, {first, second, kept});
  write_on_both_sides(cluster, second, first);
}

struct Rule {
  const char* mistake;
  std::uint32_t members;
  void (*schedule)(Cluster&);
};

constexpr Rule rules[] = {
    {"SkipsRule1", 3, without_rule_1},
    {"SkipsRule2", 3, without_rule_2},
    {"StrictRule2", 3, without_rule_2},
    {"SkipsRule3", 4, without_rule_3},
};

std::optional<Caught> caught_by(const Rule& rule, const Module& module) {
  ClusterOptions options = multi_paxos::cluster_of(multi_paxos::quick_options(), module.factory());
  options.members = options.hosts = rule.members;
  options.refined = false;
  Cluster cluster{options, 1};
  rule.schedule(cluster);
  return caught_in(cluster, 1);
}

class ReconfigurationTest : public ::testing::TestWithParam<Rule> {};

TEST_P(ReconfigurationTest, WithoutTheRuleTwoHistoriesAreCommitted) {
  const Module module = load_module("multi_paxos", GetParam().mistake);
  const auto caught = caught_by(GetParam(), module);
  ASSERT_TRUE(caught);
  print_row(module, *caught);
  EXPECT_EQ(caught->check, "a position was decided differently");
  EXPECT_FALSE(caught_by(GetParam(), load_module("multi_paxos")));
}

INSTANTIATE_TEST_SUITE_P(Rules, ReconfigurationTest, ::testing::ValuesIn(rules),
                         [](const auto& rule) { return std::string{rule.param.mistake}; });

}  // namespace
}  // namespace parley::testing

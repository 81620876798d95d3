// SPDX-License-Identifier: Apache-2.0
#include "apps/service/leader_placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

namespace parley::leader_placement_test {
namespace {

using Leaders = std::vector<std::uint32_t>;

/// Runs three nodes that decide at the same moments, and returns the number of moves.
int spread(Leaders& leaders, const PrincipalSet& down, Duration span) {
  const PrincipalSet members{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
  std::array<LeaderSpreader, 3> nodes;
  int moves = 0;
  for (Duration now{}; now < span; now += 1s) {
    const Leaders seen = leaders;
    for (const PrincipalId self : members.members()) {
      std::vector<LeaderSpreader::Placement> objects;
      for (const std::uint32_t leader : seen) {
        const InstanceId id{static_cast<std::uint16_t>(objects.size())};
        objects.push_back({id, members, PrincipalId{leader}});
        if (leader == self.value) objects.back().candidates = members - down - PrincipalSet{self};
      }
      const auto move = nodes[self.value].next_move(now, objects);
      if (!move) continue;
      leaders[move->object.value] = move->to.value;
      ++moves;
    }
  }
  return moves;
}

TEST(LeaderSpreaderTest, LeadersEvenOutAndThenStay) {
  struct Row {
    Leaders before;
    PrincipalSet down;
    Leaders after;
    int moves;
  };
  const Row rows[] = {{{0}, {}, {0}, 0},
                      {{0, 0, 1, 2}, {}, {0, 0, 1, 2}, 0},
                      {{0, 0, 0}, {}, {0, 2, 1}, 2},
                      {{0, 0, 1, 1}, {}, {0, 2, 1, 2}, 2},
                      {{0, 0, 0}, {PrincipalId{1}}, {0, 0, 2}, 1}};
  for (const Row& row : rows) {
    Leaders leaders = row.before;
    EXPECT_EQ(spread(leaders, row.down, LeaderSpreader::settling_time), 0);
    EXPECT_EQ(spread(leaders, row.down, 100s), row.moves);
    EXPECT_EQ(leaders, row.after);
  }
}

}  // namespace
}  // namespace parley::leader_placement_test

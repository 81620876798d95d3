// SPDX-License-Identifier: Apache-2.0
#include "core/base/small_vector.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/base/prng.h"

namespace parley {
namespace {

// Goal: also where it outgrows its own room, shrinks again, and is copied or moved in between.
TEST(SmallVectorTest, DoesWhatAVectorDoes) {
  Prng random{1};
  SmallVector<int, 3> small[2];
  std::vector<int> plain[2];
  for (int step = 0; step < 20'000; ++step) {
    const std::size_t one = random.below(2);
    const std::size_t other = 1 - one;
    const auto at = static_cast<std::ptrdiff_t>(random.below(plain[one].size() + 1));
    const std::uint64_t dice = random.below(12);
    if (dice == 0) {
      small[one] = small[other];
      plain[one] = plain[other];
    } else if (dice == 1) {
      small[one] = SmallVector<int, 3>{std::move(small[other])};
      plain[one] = std::exchange(plain[other], {});
    } else if (dice == 2) {
      small[one].erase(small[one].begin() + at / 2, small[one].begin() + at);
      plain[one].erase(plain[one].begin() + at / 2, plain[one].begin() + at);
    } else {
      small[one].insert(small[one].begin() + at, step);
      plain[one].insert(plain[one].begin() + at, step);
    }
    ASSERT_TRUE(std::ranges::equal(small[0], plain[0]) && std::ranges::equal(small[1], plain[1]));
    ASSERT_EQ(small[0] == small[1], plain[0] == plain[1]);
    ASSERT_EQ(small[0] < small[1], plain[0] < plain[1]);
  }
}

}  // namespace
}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Clusters with a random past (past_run.h). `./dev campaign past` sets the two variables.
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/sim/node/past_run.h"

namespace parley::past {
namespace {

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  return text == nullptr ? otherwise : std::stoull(text);
}

Tally live_seeds(std::uint64_t usual_count, bool has_etcd) {
  const std::uint64_t first = number_from("PARLEY_FIRST_SEED", 1);
  const std::uint64_t count = number_from("PARLEY_PAST_SEEDS", usual_count);
  Files files;
  Tally total;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    Life life{files, seed, has_etcd};
    const std::string violation = life.run();
    if (count == 1) fmt::print("{}", life.log());
    if (!violation.empty()) ADD_FAILURE() << "\nseed " << seed << ": " << violation;
    for (const auto& [name, number] : life.tally()) total[name] += number;
    for (const std::string& excuse : life.excuses()) ++total["runs excused: " + excuse];
    total["runs excused"] += life.excuses().empty() ? 0U : 1U;
    ++total["runs"];
  }
  for (const auto& [name, number] : total) fmt::print("{:>9}  {}\n", number, name);
  return total;
}

TEST(RandomPastTest, EveryRunbookWorksAndNoAdviceLosesAWrite) {
  EXPECT_GT(live_seeds(12, false)["acknowledged writes"], 0U);
}

TEST(EtcdPastTest, NoWatchMissesAChangeAndNoRevisionFalls) {
  EXPECT_GT(live_seeds(4, true)["etcd_watch"], 0U);
}

}  // namespace
}  // namespace parley::past

// SPDX-License-Identifier: Apache-2.0
//
// The parts of `parley tune` that need no deployment: the search, the fit and the hardware model.
#include <gtest/gtest.h>

#include "apps/lab/tune/costs.h"
#include "apps/lab/tune/hardware.h"
#include "apps/lab/tune/search.h"
#include "core/base/prng.h"

namespace parley::tune {
namespace {

Search search_of(std::vector<std::size_t> sizes, const std::function<Score(const Choice&)>& score) {
  return {std::move(sizes), [score](const std::vector<Choice>& choices) {
            std::vector<Score> scores(choices.size());
            std::ranges::transform(choices, scores.begin(), score);
            return scores;
          }};
}

TEST(TuneSearchTest, FindsOptionsThatPayOnlyTogetherWithoutTryingEverything) {
  const auto score = [](const Choice& choice) -> Score {
    if (choice[0] == 3) return std::nullopt;
    const double pair = choice[1] == 1 && choice[2] == 1 ? -50 : 0;
    return 100 - static_cast<double>(choice[0]) * 5 + static_cast<double>(choice[1] + choice[2]) +
           pair;
  };
  Search climbing = search_of({4, 5, 5, 4}, score);
  climbing.climb();
  Search exhaustive = search_of({4, 5, 5, 4}, score);
  exhaustive.exhaust();
  EXPECT_EQ(climbing.best(1), (std::vector<Choice>{{2, 1, 1, 0}}));
  EXPECT_EQ(exhaustive.best(1), climbing.best(1));
  EXPECT_EQ(exhaustive.scores().size(), 400U);
  EXPECT_LT(climbing.scores().size(), 100U);
}

TEST(TuneSearchTest, ProposesNoIllegalChoiceAndNoUselessOption) {
  Search search = search_of({3, 3}, [](const Choice& choice) -> Score {
    if (choice[0] == 2) return std::nullopt;
    return choice[0] == 1 ? 1 - 1e-4 * static_cast<double>(choice[1]) : 2;
  });
  search.exhaust();
  EXPECT_EQ(search.best(9), (std::vector<Choice>{{1, 0}, {0, 0}}));
  Search hopeless = search_of({2, 2}, [](const Choice&) { return Score{}; });
  hopeless.climb();
  EXPECT_TRUE(hopeless.best(3).empty());
}

TEST(TuneSearchTest, TheNextChoiceReplacesOneThatIsNotAcceptable) {
  Search search = search_of({2, 2}, [](const Choice& choice) -> Score {
    return 10 - 5 * static_cast<double>(choice[0]) + static_cast<double>(choice[1]);
  });
  search.exhaust();
  // The second option is useless, except that it makes the first one acceptable.
  EXPECT_EQ(search.best(2,
                        [](const Choice& choice) {
                          return choice != Choice{1, 0};
                        }),
            (std::vector<Choice>{{1, 1}, {0, 0}}));
}

TEST(TuneCostsTest, TheFitRecoversTheCostsOfItsSamples) {
  const ProtocolCosts real{{2'000, 0, 3'000, 500, 0, 8'000}};
  Prng prng{1};
  std::vector<StepSample> samples(300);
  for (StepSample& sample : samples) {
    for (double& amount : sample.amounts) amount = static_cast<double>(prng.below(8));
    sample.amounts[0] = 1;
    sample.took = real.of(sample.amounts);
  }
  const ProtocolCosts fitted = fit_protocol_costs(samples);
  for (std::size_t i = 0; i < work_kinds; ++i)
    EXPECT_LE(std::abs(fitted.each[i] - real.each[i]), 2);
  EXPECT_EQ(fit_protocol_costs({}).each, ProtocolCosts{}.each);
}

class TuneHardwareTest : public ::testing::Test {
 protected:
  static constexpr PrincipalId a{0};
  static constexpr PrincipalId b{1};
  static constexpr PrincipalId c{2};

  TuneHardwareTest() {
    deployment_.principals = {{"a", "", "", ""}, {"b", "", "", ""}, {"c", "", "", ""}};
    environment_.links.assign(3, std::vector<LinkSpeed>(3, {5ms, 8'000'000}));
    environment_.computers = {{.nodes = {a}, .uplink_bits_per_second = 8'000'000},
                              {.nodes = {b, c}, .cores = 2}};
  }
  Hardware::Action record(const Hardware& hardware) {
    return [&] { times_.push_back(hardware.now()); };
  }

  Deployment deployment_;
  Environment environment_;
  std::vector<Duration> times_;
};

TEST_F(TuneHardwareTest, PacketsQueueForTheirLinkAndForTheUplink) {
  Hardware hardware{environment_, deployment_};
  // With its headers, each packet takes one millisecond.
  hardware.transmit(b, a, 934, record(hardware));
  hardware.transmit(a, b, 934, record(hardware));
  hardware.transmit(b, a, 934, record(hardware));
  hardware.transmit(a, c, 934, record(hardware));
  hardware.transmit(a, c, 934, record(hardware));
  while (hardware.advance()) {
  }
  EXPECT_EQ(times_, (std::vector<Duration>{6ms, 6ms, 7ms, 7ms, 8ms}));
  EXPECT_EQ(hardware.wire_bytes(), 5'000U);
  EXPECT_EQ(hardware.busiest().resource, "the uplink of a");
}

TEST_F(TuneHardwareTest, TheNodesOfAMachineShareItsCores) {
  Hardware hardware{environment_, deployment_};
  for (const PrincipalId node : {b, c, b, a}) {
    hardware.compute(
        node, false, [] { return Duration{1ms}; }, record(hardware));
  }
  while (hardware.advance()) {
  }
  EXPECT_EQ(times_, (std::vector<Duration>{1ms, 1ms, 1ms, 2ms}));
  EXPECT_EQ(hardware.cpu_time(), 4ms);
}

}  // namespace
}  // namespace parley::tune

// SPDX-License-Identifier: Apache-2.0
//
// What the paper ran. Unless it says something else: 10 tokens a second, 10 ms to a neighbour, 95
// percent of the transactions commit.
#include "tests/experiments/experiment.h"

namespace parley {
namespace {

constexpr std::size_t paper_token = 3'000;

Experiment figure_8() {
  Experiment experiment{.name = "E8",
                        .title = "Figure 8: 10,000 components, tokens of 3 KB at most",
                        .varies = "transactions per second",
                        .says = "flat, and no more than 1,024 transactions per second",
                        .shows = {"seconds", "longest_seconds", "token_bytes"}};
  for (const auto& [rate, bytes] :
       {std::pair{128, 586}, {256, 1'094}, {512, 1'865}, {768, 2'425}, {1'024, 2'982}}) {
    experiment.paper.push_back(
        {"rings of 10",
         static_cast<double>(rate),
         {{"seconds", 1.20}, {"longest_seconds", 1.68}, {"token_bytes", bytes}}});
  }
  const ExperimentSetting common{.token_bytes_max = paper_token};
  const auto add = [&](const std::string& line, ExperimentSetting setting,
                       std::initializer_list<std::uint32_t> rates) {
    for (const std::uint32_t rate : rates) {
      setting.transactions = rate;
      if (rate > 3'000) setting.seconds = 2;
      experiment.points.push_back({line, static_cast<double>(rate), setting});
    }
  };
  add("rings of 10", common, {64, 128, 256, 512, 768, 1'024, 1'536, 3'000, 6'000, 8'000, 16'000});
  const std::initializer_list<std::uint32_t> some = {128, 1'024, 6'000};
  for (const auto& [line, fanout, topology] : {std::tuple{"eager rings of 3", 3U, "eager ring"},
                                               {"eager stars of 22", 22U, "eager star"},
                                               {"shared tables of 22", 22U, "sst"}}) {
    ExperimentSetting setting = common;
    setting.fanout = fanout;
    setting.topology = topology;
    add(line, setting, some);
    setting.compiled = true;
    setting.seconds = 2;
    add(std::string{line} + ", compiled program", setting, {1'024});
  }
  ExperimentSetting compiled = common;
  compiled.compiled = true;
  add("rings of 10, compiled program", compiled, some);
  return experiment;
}

Experiment figure_9() {
  Experiment experiment{
      .name = "E9",
      .title = "Figure 9: 4,096 components in rings of 8, 1,000 transactions per second",
      .varies = "share of transactions that commit",
      .says = "largest near one half, where there is nothing to compress; commits take longer",
      .is_linear = true,
      .shows = {"token_bytes", "seconds"},
      .paper = {{"rings", .05, {{"seconds", .70}, {"token_bytes", 3'300}}},
                {"rings", .25, {{"token_bytes", 9'800}}},
                {"rings", .5, {{"token_bytes", 12'300}}},
                {"rings", .75, {{"token_bytes", 9'100}}},
                {"rings", .9, {{"token_bytes", 4'600}}},
                {"rings", .95, {{"token_bytes", 2'400}}},
                {"rings", .99, {{"token_bytes", 650}}},
                {"rings", .999, {{"seconds", .93}, {"token_bytes", 240}}}}};
  for (const auto& [line, topology] :
       {std::pair{"rings", "ring"}, {"rings that send changes", "delta ring"}}) {
    for (const double share : {.05, .25, .5, .75, .9, .95, .99, .999}) {
      experiment.points.push_back({line,
                                   share,
                                   {.components = 4'096,
                                    .fanout = 8,
                                    .transactions = 1'000,
                                    .commits = share,
                                    .topology = topology}});
    }
  }
  return experiment;
}

Experiment figure_10() {
  Experiment experiment{
      .name = "E10",
      .title = "Figure 10: 4,096 components in rings of 8, 1,000 transactions per second, 3 KB",
      .varies = "tokens per second",
      .says = "falls until tokens overlap, at 12.5, and then changes little",
      .is_linear = true,
      .shows = {"seconds", "token_bytes"}};
  for (const auto& [rounds, seconds] :
       {std::pair{8, 1.13}, {10, .92}, {12, .80}, {14, .87}, {18, .73}, {25, .62}, {40, .54}}) {
    experiment.paper.push_back({"rings", static_cast<double>(rounds), {{"seconds", seconds}}});
  }
  for (const std::uint32_t rounds : {2, 4, 6, 8, 10, 12, 14, 18, 25, 40}) {
    experiment.points.push_back({"rings",
                                 static_cast<double>(rounds),
                                 {.components = 4'096,
                                  .fanout = 8,
                                  .rounds = rounds,
                                  .transactions = 1'000,
                                  .token_bytes_max = paper_token,
                                  .seconds = rounds < 8 ? 10U : 4U}});
  }
  return experiment;
}

Experiment figures_11_and_12() {
  Experiment experiment{
      .name = "E11",
      .title = "Figures 11 and 12: 1,000 transactions per second, tokens of 3 KB at most",
      .varies = "components",
      .says = "latency and token size grow logarithmically, up to 20,000 components",
      .shows = {"seconds", "token_bytes"}};
  for (const auto& [components, seconds, bytes] : {std::tuple{64, .51, 1'530},
                                                   {256, .71, 1'740},
                                                   {1'024, .89, 2'350},
                                                   {4'096, .92, 2'580},
                                                   {8'192, 1.10, 2'920}}) {
    experiment.paper.push_back({"rings of 8",
                                static_cast<double>(components),
                                {{"seconds", seconds}, {"token_bytes", bytes}}});
  }
  for (const std::uint32_t fanout : {5, 8, 10}) {
    for (const std::uint32_t components : {64, 256, 1'024, 4'096, 8'192, 32'768, 100'000}) {
      if (components > 32'768 && fanout != 8) continue;
      experiment.points.push_back({"rings of " + std::to_string(fanout),
                                   static_cast<double>(components),
                                   {.components = components,
                                    .fanout = fanout,
                                    .transactions = 1'000,
                                    .token_bytes_max = paper_token}});
    }
  }
  experiment.points.push_back({"rings of 8, compiled program",
                               100'000,
                               {.components = 100'000,
                                .fanout = 8,
                                .transactions = 1'000,
                                .token_bytes_max = paper_token,
                                .compiled = true,
                                .seconds = 3}});
  return experiment;
}

Experiment figure_13() {
  Experiment experiment{
      .name = "E13",
      .title = "Figure 13: 1,000 components, 1,000 transactions per second, tokens of 3 KB at most",
      .varies = "members per ring",
      .says = "best with 3 to 5, where the rate of tokens is tuned",
      .shows = {"seconds", "token_bytes"}};
  for (const auto& [fanout, seconds] : {std::pair{4, 1.11},
                                        {5, 1.06},
                                        {6, .91},
                                        {8, .91},
                                        {10, .95},
                                        {16, .98},
                                        {24, 1.18},
                                        {32, 1.32}}) {
    experiment.paper.push_back({"rings", static_cast<double>(fanout), {{"seconds", seconds}}});
  }
  for (const auto& [line, topology] : {std::pair{"rings", "ring"}, {"eager rings", "eager ring"}}) {
    for (const std::uint32_t fanout : {2, 3, 4, 5, 6, 8, 10, 16, 24, 32}) {
      experiment.points.push_back({line,
                                   static_cast<double>(fanout),
                                   {.components = 1'000,
                                    .fanout = fanout,
                                    .transactions = 1'000,
                                    .token_bytes_max = paper_token,
                                    .topology = topology}});
    }
  }
  return experiment;
}

Experiment section_6_1() {
  Experiment experiment{
      .name = "EDC",
      .title = "Section 6.1: a data centre of 10,000 components, 1 ms to a neighbour",
      .varies = "tokens per second",
      .says = "about 50 ms, in rings of 3 with 320 to 330 tokens per second",
      .is_linear = true,
      .shows = {"seconds", "p99_seconds"},
      .paper = {{"rings of 3", 325, {{"seconds", .05}, {"p99_seconds", .073}}}}};
  for (const auto& [line, fanout, topology] : {std::tuple{"rings of 3", 3U, "ring"},
                                               {"eager rings of 3", 3U, "eager ring"},
                                               {"shared tables of 3", 3U, "sst"},
                                               {"eager stars of 22", 22U, "eager star"}}) {
    for (const std::uint32_t rounds : {100, 325}) {
      experiment.points.push_back({line,
                                   static_cast<double>(rounds),
                                   {.fanout = fanout,
                                    .rounds = rounds,
                                    .latency_ms = 1,
                                    .transactions = 1'000,
                                    .topology = topology,
                                    .seconds = 1}});
    }
  }
  return experiment;
}

Experiment figure_14() {
  Experiment experiment{
      .name = "E14",
      .title = "Figure 14: phases in rings of 8, while components crash and restart after 5 s",
      .varies = "seconds until a component fails (1,000 means no failures)",
      .says = "20 percent slower when a component fails after 10 s, unusable below a few seconds",
      .shows = {"seconds", "longest_seconds", "lost_rounds", "tokens"}};
  for (const auto& [line, fail, seconds] : {std::tuple{"512 components", 10, .82},
                                            {"512 components", 100, .70},
                                            {"512 components", 1'000, .68},
                                            {"4,096", 10, 1.19},
                                            {"4,096", 100, 1.00},
                                            {"4,096", 1'000, .91},
                                            {"32,768", 10, 1.77},
                                            {"32,768", 100, 1.32},
                                            {"32,768", 1'000, 1.16}}) {
    experiment.paper.push_back({line, static_cast<double>(fail), {{"seconds", seconds}}});
  }
  for (const auto& [line, components] :
       {std::pair{"512 components", 512U}, {"4,096", 4'096U}, {"32,768", 32'768U}}) {
    for (const std::uint32_t fail : {1, 2, 5, 10, 20, 50, 100, 0}) {
      experiment.points.push_back({line,
                                   fail == 0 ? 1'000.0 : fail,
                                   {.components = components,
                                    .fanout = 8,
                                    .fail_s = fail,
                                    .compiled = true,
                                    .seconds = components > 10'000 ? 20U : 40U}});
    }
  }
  // What direct rounds gain and cost. Without them it stalls at 1 s.
  for (const std::uint32_t fail : {2, 10, 100}) {
    ExperimentSetting setting = experiment.points.back().setting;
    setting.fail_s = fail;
    setting.topology = "plain ring";
    experiment.points.push_back({"32,768, never direct", static_cast<double>(fail), setting});
  }
  return experiment;
}

Experiment commits_with_crashes() {
  Experiment experiment{.name = "E14C",
                        .title =
                            "As Figure 14, with 20 transactions per second of three_phase_commit, "
                            "half of which commit",
                        .varies = "seconds until a component fails",
                        .says = "no result: its commit protocol does not survive a crash",
                        .shows = {"seconds", "longest_seconds"}};
  for (const auto& [line, components] : {std::pair{"4,096", 4'096U}, {"32,768", 32'768U}}) {
    for (const std::uint32_t fail : {1, 10, 100}) {
      experiment.points.push_back({line,
                                   static_cast<double>(fail),
                                   {.components = components,
                                    .fanout = 8,
                                    .transactions = 20,
                                    .commits = 0.5,
                                    .fail_s = fail,
                                    .compiled = true,
                                    .seconds = components > 10'000 ? 6U : 20U}});
    }
  }
  return experiment;
}

Experiment tables_1_and_2() {
  Experiment experiment{
      .name = "ET",
      .title =
          "Tables 1 and 2: 3,125 components in rings of 5, 18 tokens per second, 1,000 "
          "transactions per second for each instance",
      .varies = "instances that share a token",
      .says = "linear in the number of instances; 100 instances of the commit ran out of memory",
      .takes_apart = true,
      .shows = {"token_us", "token_bytes"}};
  for (const auto& [line, instances, bytes, us] : {std::tuple{"phases", 1, 100, 94},
                                                   {"phases", 10, 690, 578},
                                                   {"phases", 100, 6'530, 5'312},
                                                   {"commit", 1, 1'310, 197},
                                                   {"commit", 10, 13'710, 1'927}}) {
    experiment.paper.push_back(
        {line, static_cast<double>(instances), {{"token_bytes", bytes}, {"token_us", us}}});
  }
  const auto add = [&](const char* line, std::uint32_t transactions, bool compiled,
                       const char* topology = "ring") {
    for (const std::uint32_t count : {1, 10, 100}) {
      experiment.points.push_back({line,
                                   static_cast<double>(count),
                                   {.components = 3'125,
                                    .fanout = 5,
                                    .rounds = 18,
                                    .transactions = transactions,
                                    .instances = count,
                                    .topology = topology,
                                    .compiled = compiled,
                                    .seconds = count > 1 ? 2U : 4U}});
    }
  };
  add("phases", 0, false);
  add("phases, compiled program", 0, true);
  add("commit", 1'000, false);
  add("commit, sends changes", 1'000, false, "delta ring");
  add("commit, compiled program", 1'000, true);
  return experiment;
}

}  // namespace

std::vector<Experiment> experiments() {
  return {figure_8(),      figure_9(),    figure_10(), figures_11_and_12(),
          figure_13(),     section_6_1(), figure_14(), commits_with_crashes(),
          tables_1_and_2()};
}

}  // namespace parley

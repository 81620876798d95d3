// SPDX-License-Identifier: Apache-2.0
//
// Proposals a second from within the leader's process, Parley beside Debian's
// libraft, each three processes on loopback with every commit synced:
//
//   bench_propose [--seconds S] [--rounds N] [--store NAME]
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "tests/bench/median.h"
#include "tests/bench/propose/proposer.h"
#include "tests/support/directories.h"

namespace {

using namespace parley::bench;

constexpr std::size_t in_flight[] = {1, 16, 64, 256};

struct Row {
  std::vector<double> rate{};
  std::vector<double> p50{};
  std::vector<double> p99{};
  std::uint64_t failed = 0;
};

void print(const char* system, std::size_t count, const Row& row) {
  const auto [least, most] = std::minmax_element(row.rate.begin(), row.rate.end());
  fmt::print("{:<8} {:>9} {:>9.0f} {:>9.0f}..{:<9.0f} {:>8.0f} {:>8.0f}{}\n", system, count,
             median(row.rate), *least, *most, median(row.p50), median(row.p99),
             row.failed == 0 ? "" : fmt::format("  {} failed", row.failed));
}

}  // namespace

int main(int argc, char** argv) {
  double seconds = 2;
  int rounds = 3;
  std::string store = "journal";
  for (int i = 1; i + 1 < argc; i += 2) {
    if (std::strcmp(argv[i], "--seconds") == 0) seconds = std::atof(argv[i + 1]);
    if (std::strcmp(argv[i], "--rounds") == 0) rounds = std::atoi(argv[i + 1]);
    if (std::strcmp(argv[i], "--store") == 0) store = argv[i + 1];
  }
  std::vector<ProposalLoad> loads;
  for (const std::size_t count : in_flight) {
    loads.push_back({.in_flight = count, .duration = Seconds{seconds}});
  }
  const std::filesystem::path data =
      std::filesystem::path{parley::build_root()} / ("bench_propose." + std::to_string(::getpid()));
  std::map<std::string, std::map<std::size_t, Row>> rows;
  const auto add = [&](const std::string& system, const std::vector<Proposed>& results) {
    for (std::size_t i = 0; i < results.size(); ++i) {
      Row& row = rows[system][loads[i].in_flight];
      row.rate.push_back(results[i].rate());
      row.p50.push_back(results[i].latency.quantile_us(0.5));
      row.p99.push_back(results[i].latency.quantile_us(0.99));
      row.failed += results[i].failed;
    }
    std::filesystem::remove_all(data);
  };
  for (int round = 0; round < rounds; ++round) {
    add("parley", propose_to_parley(store, data, loads));
    add("libraft", propose_to_raft(data, loads));
  }
  fmt::print("{}, store {}, {}-byte proposals, {} rounds of {} s\n", PARLEY_BUILD_TYPE, store,
             proposal_size, rounds, seconds);
  fmt::print("{:<8} {:>9} {:>9} {:^20} {:>8} {:>8}\n", "system", "in flight", "per s", "min..max",
             "p50 us", "p99 us");
  for (const auto& [system, points] : rows) {
    for (const auto& [count, row] : points) print(system.c_str(), count, row);
  }
  for (const std::size_t count : in_flight) {
    const std::vector<double>& ours = rows["parley"][count].rate;
    const std::vector<double>& theirs = rows["libraft"][count].rate;
    std::vector<double> ratios;
    for (std::size_t i = 0; i < ours.size(); ++i) ratios.push_back(ours[i] / theirs[i]);
    fmt::print("parley / libraft, {} in flight: {:.2f}\n", count, median(ratios));
  }
  return 0;
}

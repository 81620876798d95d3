// SPDX-License-Identifier: Apache-2.0
//
// The price of abstraction: committed calls a second of the same cluster with one protocol in
// its three forms.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "tests/bench/median.h"
#include "tests/bench/mommie/paxos_forms.h"
#include "tests/bench/mommie/setting.h"
#include "tests/bench/propose/parley_cluster.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr std::size_t counts_in_flight[] = {1, 16, 64, 256};
constexpr std::size_t points = std::size(counts_in_flight);

/// By round.
struct Row {
  std::vector<double> rate{};
  std::vector<double> p50{};
  std::vector<double> p99{};
  std::uint64_t failed = 0;
};
/// By number in flight.
using Rows = std::array<Row, points>;

/// Effect: one more round of the form, on an empty store.
void measure(const PaxosForm& form, const MommieSetting& setting, Rows& rows) {
  {
    ParleyCluster cluster{
        {.plugins = [](PrincipalId) -> const Catalogue& { return paxos_forms_plugins(); },
         .backend = form.backend,
         .options = form.options,
         .store = setting.store},
        setting.data};
    for (std::size_t i = 0; i < points; ++i) {
      const Proposed proposed = cluster.propose({.in_flight = counts_in_flight[i],
                                                 .warm_up = setting.warm_up,
                                                 .duration = setting.duration});
      rows[i].rate.push_back(proposed.rate());
      rows[i].p50.push_back(proposed.latency.quantile_us(0.5));
      rows[i].p99.push_back(proposed.latency.quantile_us(0.99));
      rows[i].failed += proposed.failed;
    }
  }
  std::filesystem::remove_all(setting.data);
}

/// Taken within each round, where both met the same machine.
std::vector<double> ratios(const Row& row, const Row& baseline) {
  std::vector<double> all;
  for (std::size_t i = 0; i < row.rate.size(); ++i) {
    all.push_back(baseline.rate[i] > 0 ? row.rate[i] / baseline.rate[i] : 0);
  }
  return all;
}

json report(const PaxosForm& form, std::size_t point, const Row& row, const Row& baseline) {
  const std::vector<double> shares = ratios(row, baseline);
  const auto [least, most] = std::minmax_element(row.rate.begin(), row.rate.end());
  const auto [worst, best] = std::minmax_element(shares.begin(), shares.end());
  fmt::print(
      "  {:<12} {:>9} {:>9.0f} {:>9.0f}..{:<9.0f} {:>8.0f} {:>8.0f}   {:.2f} ({:.2f}..{:.2f}){}\n",
      form.name, counts_in_flight[point], median(row.rate), *least, *most, median(row.p50),
      median(row.p99), median(shares), *worst, *best,
      row.failed == 0 ? "" : fmt::format("  {} failed", row.failed));
  return {{"form", form.name},
          {"in_flight", counts_in_flight[point]},
          {"calls_per_second", row.rate},
          {"p50_us", row.p50},
          {"p99_us", row.p99},
          {"failed", row.failed},
          {"of_by_hand", shares}};
}

}  // namespace

json measure_price(const MommieSetting& setting) {
  const std::vector<PaxosForm> forms = paxos_forms();
  std::vector<Rows> rows(forms.size());
  for (int round = 0; round < setting.rounds; ++round) {
    for (std::size_t i = 0; i < forms.size(); ++i) measure(forms[i], setting, rows[i]);
  }
  fmt::print("multi_paxos, three nodes, {}-byte calls from within the leader\n", proposal_size);
  fmt::print("  {:<12} {:>9} {:>9} {:^20} {:>8} {:>8}   {}\n", "form", "in flight", "calls/s",
             "min..max", "p50 us", "p99 us", "relative to hand-written");
  json result = json::array();
  for (std::size_t point = 0; point < points; ++point) {
    for (std::size_t i = 0; i < forms.size(); ++i) {
      result.push_back(report(forms[i], point, rows[i][point], rows.front()[point]));
    }
  }
  return result;
}

}  // namespace parley::bench

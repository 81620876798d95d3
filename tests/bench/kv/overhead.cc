// SPDX-License-Identifier: Apache-2.0
//
// What TLS links and monitoring cost in put throughput. The variants take turns in short slices, in
// an order that rotates, and each ratio compares two slices of the same turn. A second cluster that
// is identical to the baseline shows how large a ratio noise alone produces.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <future>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/setting.h"

namespace parley::bench::overhead {
namespace {

using nlohmann::json;

struct Variant {
  const char* name;
  std::size_t cluster;
  bool monitored;
  double ratio_min;  ///< The target; 0: none.
};

constexpr std::array cluster_links{"tcp", "tls", "tcp"};
/// The first is the baseline.
constexpr std::array variants{Variant{"tcp", 0, false, 0}, Variant{"tls", 1, false, 0.90},
                              Variant{"monitored", 0, true, 0.98}, Variant{"control", 2, false, 0}};
constexpr std::array<std::size_t, 2> pipelines{1, 16};
constexpr std::size_t clients = 64;

/// Puts per second of each turn, by pipeline depth and variant.
using Rates = std::array<std::array<std::vector<double>, variants.size()>, pipelines.size()>;

struct Cluster {
  std::unique_ptr<Parley> system;
  std::size_t leader = 0;
};

/// Once per second, scrapes every node and asks the leader for what an open dashboard shows.
bool monitor(const Cluster& cluster, const std::future<void>& stop) {
  for (Clock::time_point due = Clock::now() + std::chrono::milliseconds{250};
       stop.wait_until(due) == std::future_status::timeout; due += std::chrono::seconds{1}) {
    for (std::size_t node = 0; node < cluster.system->nodes(); ++node) {
      if (!cluster.system->serves(node, "/metrics")) return false;
    }
    if (!cluster.system->serves(cluster.leader, "/status")) return false;
  }
  return true;
}

Measured run_slice(const Cluster& cluster, bool monitored, const Workload& workload) {
  std::promise<void> stop;
  std::future<bool> answered;
  if (monitored) {
    answered = std::async(std::launch::async,
                          [&, stopped = stop.get_future()] { return monitor(cluster, stopped); });
  }
  Measured measured = run_load(cluster.system->at(cluster.leader), workload);
  stop.set_value();
  if (monitored && !answered.get()) measured.error = "/metrics or /status did not answer";
  if (measured.done == 0 && measured.error.empty()) measured.error = "no put was answered";
  return measured;
}

std::optional<std::string> run_turns(const std::vector<Cluster>& clusters, const Setting& setting,
                                     Rates& rates) {
  const std::size_t turns = setting.quick ? 1 : variants.size();
  for (std::size_t depth = 0; depth < pipelines.size(); ++depth) {
    for (std::size_t slice = 0; slice < turns * variants.size(); ++slice) {
      const std::size_t index = (slice + slice / variants.size()) % variants.size();
      const Variant& variant = variants[index];
      const Measured measured = run_slice(clusters[variant.cluster], variant.monitored,
                                          {.clients = clients,
                                           .pipeline = pipelines[depth],
                                           .warm_up = setting.warm_up,
                                           .duration = setting.duration});
      if (!measured.error.empty()) return std::string{variant.name} + ": " + measured.error;
      rates[depth][index].push_back(measured.rate());
    }
  }
  return std::nullopt;
}

/// One round, from empty stores to none. Returns why it failed.
std::optional<std::string> run_round(const Setting& setting, Rates& rates) {
  std::vector<Cluster> clusters;
  std::optional<std::string> error;
  for (const char* link : cluster_links) {
    Cluster& cluster = clusters.emplace_back();
    cluster.system = std::make_unique<Parley>(
        ParleyOptions{.build = setting.build, .store = setting.store, .link = link},
        setting.data / ("overhead_" + std::to_string(clusters.size())));
    error = cluster.system->start();
    if (error) break;
    cluster.leader = cluster.system->leader();
  }
  if (!error) error = run_turns(clusters, setting, rates);
  for (const Cluster& cluster : clusters) cluster.system->stop();
  return error;
}

json report_row(const Rates& rates, std::size_t depth, std::size_t index) {
  const Variant& variant = variants[index];
  const std::vector<double>& own = rates[depth][index];
  std::vector<double> ratios(own.size());
  std::transform(own.begin(), own.end(), rates[depth][0].begin(), ratios.begin(), std::divides{});
  const double ratio = median(ratios);
  const auto [least, most] = std::minmax_element(ratios.begin(), ratios.end());
  const std::string verdict = variant.ratio_min == 0
                                  ? ""
                                  : fmt::format("at least {:.2f}: {}", variant.ratio_min,
                                                ratio >= variant.ratio_min ? "met" : "missed");
  fmt::print("{:<10} {:>7} {:>4} {:>9.0f} {:>7.3f} {:>6.3f}..{:<6.3f} {}\n", variant.name, clients,
             pipelines[depth], median(own), ratio, *least, *most, verdict);
  return {{"variant", variant.name},   {"clients", clients}, {"pipeline", pipelines[depth]},
          {"per_second", median(own)}, {"ratio", ratio},     {"per_second_by_turn", own}};
}

}  // namespace
}  // namespace parley::bench::overhead

namespace parley::bench {

nlohmann::json measure_overhead(const Setting& setting) {
  overhead::Rates rates;
  for (int round = 0; round < setting.rounds; ++round) {
    fmt::print(stderr, "round {} of {}: overhead\n", round + 1, setting.rounds);
    if (const std::optional<std::string> error = overhead::run_round(setting, rates)) {
      fmt::print("overhead not measured: {}\n", *error);
      return {{"not_measured", *error}};
    }
  }
  fmt::print("\n{:<10} {:>7} {:>4} {:>9} {:>7} {:^14} {}\n", "overhead", "clients", "pipe",
             "puts/s", "ratio", "min..max", "target");
  nlohmann::json rows = nlohmann::json::array();
  for (std::size_t depth = 0; depth < overhead::pipelines.size(); ++depth) {
    for (std::size_t index = 0; index < overhead::variants.size(); ++index) {
      rows.push_back(overhead::report_row(rates, depth, index));
    }
  }
  return rows;
}

}  // namespace parley::bench

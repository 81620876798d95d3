// SPDX-License-Identifier: Apache-2.0
//
// The Byzantine backends against multi_paxos: pipelined puts in alternating rounds with the same
// store, and the resident memory of the nodes during a long steady load.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/setting.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr const char* crash_baseline = "multi_paxos";
constexpr std::size_t memory_samples = 10;
/// The steady load lasts so many times as long as one measurement of throughput.
constexpr double steady_load_factor = 15;

Workload pipelined_puts(const Setting& setting) {
  return {.clients = 64, .pipeline = 16, .warm_up = setting.warm_up, .duration = setting.duration};
}

std::unique_ptr<Parley> cluster_of(const std::string& backend, const Setting& setting) {
  const ParleyOptions options{.build = setting.build,
                              .backend = backend,
                              .store = setting.store,
                              .has_gateway = backend != crash_baseline};
  return std::make_unique<Parley>(options, setting.data / backend);
}

struct PutRounds {
  std::vector<double> rate;
  std::vector<double> ratio;
  std::vector<double> p99;
  std::vector<double> processor;  ///< Microseconds of all nodes for each put.
  std::string error;
};

void measure_put_round(const std::string& backend, const Setting& setting, PutRounds& rounds) {
  const std::unique_ptr<Parley> cluster = cluster_of(backend, setting);
  const auto used = [&] {
    double sum = 0;
    for (std::size_t i = 0; i < cluster->nodes(); ++i) sum += processor_seconds(cluster->pid(i));
    return sum;
  };
  Measured measured;
  double seconds = 0;
  if (const auto error = cluster->start()) {
    measured.error = *error;
  } else {
    const Target target = cluster->at(cluster->leader());
    const double before = used();
    measured = run_load(target, pipelined_puts(setting));
    seconds = (used() - before) * (setting.duration / (setting.duration + setting.warm_up));
  }
  cluster->stop();
  if (!measured.error.empty()) rounds.error = measured.error;
  rounds.rate.push_back(measured.rate());
  rounds.p99.push_back(measured.latency.quantile_us(0.99));
  rounds.processor.push_back(seconds * 1e6 / static_cast<double>(std::max(measured.done, 1UL)));
}

json measure_pipelined_puts(const std::vector<std::string>& backends, const Setting& setting) {
  std::map<std::string, PutRounds> all;
  for (int round = 0; round < setting.rounds; ++round) {
    for (const std::string& backend : backends) {
      PutRounds& rounds = all[backend];
      measure_put_round(backend, setting, rounds);
      rounds.ratio.push_back(rounds.rate.back() / std::max(all[crash_baseline].rate.back(), 1.0));
    }
  }
  fmt::print("Byzantine backends: puts of 64 clients, 16 pipelined, store {}\n", setting.store);
  fmt::print("  {:<14} {:>10} {:>16} {:>9} {:>14}\n", "backend", "puts/s", "of multi_paxos",
             "p99 ms", "CPU us per put");
  json rows = json::array();
  for (const std::string& backend : backends) {
    const PutRounds& rounds = all[backend];
    fmt::print("  {:<14} {:>10.0f} {:>16.2f} {:>9.1f} {:>14.1f}  {}\n", backend,
               median(rounds.rate), median(rounds.ratio), median(rounds.p99) / 1000,
               median(rounds.processor), rounds.error);
    rows.push_back({{"backend", backend},
                    {"per_second", median(rounds.rate)},
                    {"ratio", median(rounds.ratio)},
                    {"ratios", rounds.ratio},
                    {"p99_us", median(rounds.p99)},
                    {"processor_us", median(rounds.processor)}});
    if (!rounds.error.empty()) rows.back()["not_measured"] = rounds.error;
  }
  return rows;
}

/// Samples the gateway and the largest replica while one load runs without a pause.
json measure_steady_memory(const std::string& backend, const Setting& setting) {
  constexpr double mebibyte = 1 << 20;
  const std::unique_ptr<Parley> cluster = cluster_of(backend, setting);
  json samples = json::array();
  Workload load = pipelined_puts(setting);
  load.warm_up = Seconds{0};
  load.duration = setting.duration * steady_load_factor;
  Clock::time_point began{};
  load.until = [&](const Measured& so_far) {
    const Seconds elapsed = Clock::now() - began;
    if (elapsed < load.duration * (static_cast<double>(samples.size()) + 0.9) / memory_samples) {
      return false;
    }
    double replica = 0;
    for (std::size_t i = 1; i < cluster->nodes(); ++i) {
      replica = std::max(replica, memory_of(cluster->pid(i)).resident);
    }
    const double gateway = memory_of(cluster->pid(0)).resident;
    fmt::print("  {:>8.1f} {:>12} {:>12.1f} {:>12.1f}\n", elapsed.count(), so_far.done,
               replica / mebibyte, gateway / mebibyte);
    samples.push_back({{"seconds", elapsed.count()},
                       {"puts", so_far.done},
                       {"replica_bytes", replica},
                       {"gateway_bytes", gateway}});
    return false;
  };
  fmt::print("\nResident memory of {} under that load, with {} keys\n", backend, load.keys);
  fmt::print("  {:>8} {:>12} {:>12} {:>12}\n", "seconds", "puts", "replica MiB", "gateway MiB");
  std::string error = cluster->start().value_or("");
  began = Clock::now();
  if (error.empty()) error = run_load(cluster->at(0), load).error;
  cluster->stop();
  json row{{"backend", backend}, {"samples", samples}};
  if (!error.empty()) {
    fmt::print("  not measured: {}\n", error);
    row["not_measured"] = error;
  }
  return row;
}

}  // namespace

json measure_byzantine(const Setting& setting) {
  std::vector<std::string> backends{crash_baseline};
  for (const char* backend : {"pbft", "hotstuff"}) {
    if (setting.wants_system(backend)) backends.emplace_back(backend);
  }
  if (backends.size() == 1) return json::object();
  json result{{"puts", measure_pipelined_puts(backends, setting)}, {"memory", json::array()}};
  for (std::size_t i = 1; i < backends.size(); ++i) {
    result["memory"].push_back(measure_steady_memory(backends[i], setting));
  }
  fmt::print("\n");
  return result;
}

}  // namespace parley::bench

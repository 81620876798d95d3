// SPDX-License-Identifier: Apache-2.0
//
// Stores written in the .ado language, compared with the hand-written `kv`. All use the same
// backend, store and load. Each ratio compares two measurements of the same round, and counts
// only calls that succeeded, because KVLock refuses a call while another client holds its lock.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/setting.h"
#include "tests/support/directories.h"

namespace parley::bench::ado_stores {
namespace {

using nlohmann::json;

struct Point {
  Operation operation;
  std::size_t clients;
};
constexpr std::array points{Point{Operation::Put, 1}, Point{Operation::Put, 64},
                            Point{Operation::Get, 1}, Point{Operation::Get, 64}};

struct Samples {
  std::vector<double> rates;  ///< Successful calls per second, by round.
  std::uint64_t done = 0;
  std::uint64_t refused = 0;
};

struct Variant {
  std::string name;
  std::string tables{};  ///< See ParleyOptions::tables.
  std::array<Samples, points.size()> samples{};
};

/// The first variant is the baseline.
std::vector<Variant> make_variants(const Setting& setting) {
  const std::string lock = source_root() + "/apps/examples/kvlock/kvlock.ado";
  const std::string free = source_root() + "/apps/examples/kvlock_free/kvlock_free.ado";
  const auto object = [&](const char* name, const std::string& type) {
    return fmt::format(
        "[[object]]\nname = '{}'\ntype = {}\nmembers = 'replicas'\nbackend = 'multi_paxos'\n"
        "store = '{}'\n",
        name, type, setting.store);
  };
  const auto from = [](const std::string& source, const char* ado) {
    return fmt::format("{{ source = '{}', ado = '{}' }}", source, ado);
  };
  const auto dapp = [](const std::string& source, const char* use, const char* parts) {
    return fmt::format("[[dapp]]\nname = 'store'\nsource = '{}'\nuse = '{}'\nparts = {{ {} }}\n",
                       source, use, parts);
  };
  return {{"kv"},
          {"ado_compiled", object("store", "'kvlock_kv'")},
          {"ado_source", object("store", from(lock, "KV"))},
          {"KVLockFree", object("data", from(free, "Heap")) + object("index", from(free, "Index")) +
                             dapp(free, "KVLockFree", "data = 'data', index = 'index'")},
          {"KVLock", object("lk", from(lock, "DLock")) + object("data", from(lock, "DVec[Bytes]")) +
                         object("meta", from(lock, "DVec[Nat]")) +
                         dapp(lock, "KVLock", "lk = 'lk', data = 'data', meta = 'meta'")}};
}

/// The objects of one DApp may have different leaders, so no node is preferred: many clients are
/// spread over the nodes, and a single client visits each node for the same time.
std::optional<std::string> run_point(const Parley& system, Workload workload, Samples& samples) {
  const std::size_t turns = workload.clients == 1 ? system.nodes() : 1;
  workload.duration /= static_cast<double>(turns);
  std::uint64_t done = 0;
  for (std::size_t turn = 0; turn < turns; ++turn) {
    const Measured measured =
        run_load(turns == 1 ? system.everywhere() : system.at(turn), workload);
    if (!measured.error.empty() && !measured.error.starts_with("-REFUSED")) return measured.error;
    done += measured.done;
    samples.refused += measured.failed;
  }
  if (done == 0) return "no call succeeded";
  samples.done += done;
  samples.rates.push_back(static_cast<double>(done) / static_cast<double>(turns) /
                          workload.duration.count());
  return std::nullopt;
}

/// One round of one variant, from an empty store. Returns why it failed.
std::optional<std::string> run_round(Parley& system, const Setting& setting, std::uint64_t keys,
                                     Variant& variant) {
  if (std::optional<std::string> error = system.start()) return error;
  const Measured filled =
      run_load(system.at(0),
               {.keys = keys, .in_order = true, .warm_up = Seconds{0}, .duration = Seconds{600}});
  if (filled.done != keys) return "not every key was written: " + filled.error;
  for (std::size_t i = 0; i < points.size(); ++i) {
    const Workload workload{.operation = points[i].operation,
                            .clients = points[i].clients,
                            .keys = keys,
                            .warm_up = setting.warm_up / 2,
                            .duration = setting.duration};
    if (auto error = run_point(system, workload, variant.samples[i])) return error;
  }
  return std::nullopt;
}

json report_row(const Variant& variant, const Variant& baseline, std::size_t point) {
  const Samples& own = variant.samples[point];
  std::vector<double> ratios(own.rates.size());
  std::transform(own.rates.begin(), own.rates.end(), baseline.samples[point].rates.begin(),
                 ratios.begin(), std::divides{});
  const auto [least, most] = std::minmax_element(ratios.begin(), ratios.end());
  const char* const operation = points[point].operation == Operation::Put ? "set" : "get";
  const double refused =
      static_cast<double>(own.refused) / static_cast<double>(own.refused + own.done);
  fmt::print("{:<13} {:>4} {:>7} {:>9.0f} {:>7.3f} {:>6.3f}..{:<6.3f} {:>7.1f}%\n", variant.name,
             operation, points[point].clients, median(own.rates), median(ratios), *least, *most,
             100 * refused);
  return {{"variant", variant.name},          {"operation", operation},
          {"clients", points[point].clients}, {"per_second", median(own.rates)},
          {"per_second_by_round", own.rates}, {"ratio", median(ratios)},
          {"refused_share", refused}};
}

}  // namespace
}  // namespace parley::bench::ado_stores

namespace parley::bench {

nlohmann::json measure_ado(const Setting& setting) {
  const std::uint64_t keys = setting.quick ? 100 : 1000;
  std::vector<ado_stores::Variant> variants = ado_stores::make_variants(setting);
  for (int round = 0; round < setting.rounds; ++round) {
    fmt::print(stderr, "round {} of {}: ado\n", round + 1, setting.rounds);
    for (ado_stores::Variant& variant : variants) {
      Parley system{{.build = setting.build, .store = setting.store, .tables = variant.tables},
                    setting.data / variant.name};
      const std::optional<std::string> error = run_round(system, setting, keys, variant);
      system.stop();
      if (!error) continue;
      fmt::print("{} not measured: {}\n", variant.name, *error);
      return {{"not_measured", *error}};
    }
  }
  fmt::print("\n{:<13} {:>4} {:>7} {:>9} {:>7} {:^14} {:>8}\n", fmt::format("{} keys", keys),
             "call", "clients", "calls/s", "ratio", "min..max", "refused");
  nlohmann::json rows = nlohmann::json::array();
  for (std::size_t point = 0; point < ado_stores::points.size(); ++point) {
    for (const ado_stores::Variant& variant : variants) {
      rows.push_back(report_row(variant, variants.front(), point));
    }
  }
  return rows;
}

}  // namespace parley::bench

// SPDX-License-Identifier: Apache-2.0
//
// How good `parley tune` is for the pbft store: its search compared with exhaustive search on three
// networks, and its predictions compared with real processes on loopback.
// docs/performance/protocols.md explains the columns.
#include <unistd.h>

#include <cmath>
#include <nlohmann/json.hpp>
#include <thread>

#include "tests/bench/pbft_cluster.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr const char* usage =
    "usage: bench_tune [--seconds S] [--vary ASPECTS] [--only search|loopback] [--build FOLDER]\n";
constexpr double gap_max = 0.10;
constexpr std::size_t loopback_clients = 64;
constexpr std::size_t loopback_pipeline = 16;
constexpr int loopback_rounds = 3;

struct Options {
  Seconds duration{1};
  std::string vary = "non_repudiation,dissemination,references,batch,compress";
  std::string only{};
  fs::path build = build_root();
};

/// Null, after printing the reason, if the command fails.
json tune(const Options& options, const std::string& arguments) {
  const e2e::Finished done = e2e::run_shell(
      fmt::format(R"("{}/bin/parley" tune {} --json)", options.build.string(), arguments),
      std::chrono::hours{1});
  if (done.status == 0) return json::parse(done.output);
  fmt::print("FAILED: parley tune {}\n{}", arguments, done.output);
  return {};
}

std::string options_of(const json& choice) {
  std::string text;
  for (const auto& [dimension, option] : choice["options"].items()) {
    const std::string name = option;
    if (name == "none" || name == "direct" || name == "nested" || name == "off") continue;
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", dimension, name);
  }
  return text;
}

struct Setting {
  const char* network;
  const char* goal;
  const char* figure;  ///< The goal's key in the report.
  const char* workload;
};

constexpr Setting settings[] = {
    {"lan", "latency", "latency_ms", "--operations 16"},
    {"wan", "bytes", "bytes", "--clients 4 --value-size 1000 --operations 32"},
    {"thin_uplink", "throughput", "throughput", "--clients 8 --value-size 1000 --operations 48"},
};

/// Returns whether every search is within `gap_max` of the best.
bool compare_searches(const Options& options, const fs::path& data) {
  constexpr const char* row = "{:<12} {:<11} {:>8} {:>10} {:>11} {:>10} {:>10} {:>6} {:>9} {:>6}\n";
  fmt::print("Search and exhaustive search with the same costs, varying {}\n\n", options.vary);
  fmt::print(row, "network", "goal", "choices", "simulated", "as written", "search", "best",
             "gap %", "search s", "all s");
  std::string legend;
  bool close = true;
  for (const Setting& setting : settings) {
    const std::string common = fmt::format(
        R"("{0}/configs/kv_pbft.toml" --network "{0}/configs/networks/{1}.toml" --goal {2} {3})"
        R"( --vary {4} --top 1)",
        source_root(), setting.network, setting.goal, setting.workload, options.vary);
    const std::string costs = fmt::format(R"("{}/costs.toml")", data.string());
    const auto began = Clock::now();
    const json found = tune(options, fmt::format("{} --save-costs {}", common, costs));
    const auto searched = Clock::now();
    const json all = tune(options, fmt::format("{} --costs {} --exhaustive", common, costs));
    if (found.is_null() || all.is_null()) return false;
    const double own = found["best"][0][setting.figure];
    const double best = all["best"][0][setting.figure];
    const double gap =
        (std::string_view{setting.goal} == "throughput" ? best - own : own - best) / best;
    close = close && gap <= gap_max;
    const auto cell = [](double value) {
      return fmt::format("{:.{}f}", value, value < 100 ? 2 : 0);
    };
    const json& written = found["as_written"];
    fmt::print(row, setting.network, setting.goal, all["choices"].dump(), found["simulated"].dump(),
               written.is_null() ? "stalls" : cell(written[setting.figure]), cell(own), cell(best),
               fmt::format("{:.1f}", 100 * gap), cell(Seconds{searched - began}.count()),
               cell(Seconds{Clock::now() - searched}.count()));
    legend += fmt::format("  {}: {}\n", setting.network, options_of(found["best"][0]));
  }
  fmt::print("\nThe search chose:\n{}\n", legend);
  return close;
}

struct Row {
  std::string name;
  fs::path rules;
  std::vector<double> rates{};
  double measured = 0;
  double predicted = 0;
};

/// Adds one rate to the row, and the time of the syncs to `disk`. Returns what went wrong.
std::optional<std::string> measure(const Options& options, const fs::path& data, Row& row,
                                   Totals& disk) {
  PbftCluster cluster{options.build, row.rules, data / "cluster"};
  if (std::optional<std::string> failure = cluster.start()) return failure;
  const Measured load = run_load(cluster.target(), {.clients = loopback_clients,
                                                    .pipeline = loopback_pipeline,
                                                    .warm_up = options.duration / 4,
                                                    .duration = options.duration});
  if (load.done == 0 || !load.error.empty()) return "no put succeeded: " + load.error + '\n';
  row.rates.push_back(load.rate());
  const Totals totals = cluster.totals();
  disk.syncs += totals.syncs;
  disk.sync_seconds += totals.sync_seconds;
  return std::nullopt;
}

void print_ranking(const std::vector<Row>& rows) {
  constexpr const char* format = "{:<18} {:>10} {:>10} {:>8} {:>15} {:>14} {:>9}\n";
  fmt::print(format, "deployment", "predicted", "measured", "error %", "predicted rank",
             "measured rank", "spread %");
  double errors = 0;
  int agreeing = 0;
  int pairs = 0;
  for (const Row& row : rows) {
    const auto rank = [&](double Row::*figure) {
      return 1 +
             std::ranges::count_if(rows, [&](const Row& one) { return one.*figure > row.*figure; });
    };
    const double error = 100 * (row.predicted / row.measured - 1);
    errors += std::abs(error);
    fmt::print(format, row.name, std::lround(row.predicted), std::lround(row.measured),
               fmt::format("{:+.0f}", error), rank(&Row::predicted), rank(&Row::measured),
               std::lround(100 * (row.rates.back() - row.rates.front()) / row.measured));
    for (const Row* other = rows.data(); other != &row; ++other, ++pairs) {
      if ((other->predicted > row.predicted) == (other->measured > row.measured)) ++agreeing;
    }
  }
  fmt::print("\nMean error: {:.0f}%. Pairs in the right order: {} of {}.\n",
             errors / static_cast<double>(rows.size()), agreeing, pairs);
}

bool compare_with_processes(const Options& options, const fs::path& data) {
  std::vector<Row> rows;
  for (const std::string name :
       {"01_baseline", "04_digests", "05_rsa", "06_ecdsa", "11_batch_signatures"}) {
    rows.push_back(
        {name.substr(3), fmt::format("{}/tests/bench/deployments/{}.toml", source_root(), name)});
  }
  Totals disk;
  for (int round = 0; round < loopback_rounds; ++round) {
    for (Row& row : rows) {
      const std::optional<std::string> failure = measure(options, data, row, disk);
      if (failure) fmt::print("FAILED: {}: {}", row.name, *failure);
      if (failure) return false;
    }
  }
  const long sync_us = std::lround(1e6 * disk.sync_seconds / std::max(disk.syncs, 1.0));
  const unsigned cores = std::max(std::thread::hardware_concurrency(), 1U);
  std::ofstream{data / "loopback.toml"} << fmt::format(
      "delay = '10us'\nbandwidth = '40Gbit'\n[[machine]]\nnodes = '*'\ncores = {}\nsync = '{}us'\n",
      cores, sync_us);
  for (Row& row : rows) {
    std::ranges::sort(row.rates);
    row.measured = row.rates[row.rates.size() / 2];
    const PbftCluster files{options.build, row.rules, data / "cluster"};
    const json report =
        tune(options, fmt::format(R"("{0}" --predict --network "{1}/loopback.toml" --clients {2})"
                                  R"( --pipeline {3} --value-size {4} --{5} "{1}/costs.toml")",
                                  files.file(), data.string(), loopback_clients, loopback_pipeline,
                                  value_size, &row == rows.data() ? "save-costs" : "costs"));
    if (report.is_null()) return false;
    row.predicted = report["as_written"]["throughput"];
  }
  fmt::print("Puts per second on loopback: {} clients, {} pipelined, {} cores, {} us per sync\n\n",
             loopback_clients, loopback_pipeline, cores, sync_us);
  print_ranking(rows);
  return true;
}

std::optional<Options> read_options(const std::vector<std::string>& words) {
  Options options;
  if (words.size() % 2 != 0) return std::nullopt;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const std::string& value = words[i + 1];
    if (words[i] == "--seconds") {
      options.duration = Seconds{std::strtod(value.c_str(), nullptr)};
    } else if (words[i] == "--vary") {
      options.vary = value;
    } else if (words[i] == "--only" && (value == "search" || value == "loopback")) {
      options.only = value;
    } else if (words[i] == "--build") {
      options.build = value;
    } else {
      return std::nullopt;
    }
  }
  return options.duration > Seconds{0} ? std::optional{options} : std::nullopt;
}

int run(const Options& options) {
  const fs::path data = fs::path{build_root()} / ("bench_tune." + std::to_string(::getpid()));
  fs::create_directories(data);
  clean_up_on_signals(data);
  const json machine = machine_facts(data);
  for (const auto& [name, value] : machine.items()) fmt::print("  {:<22} {}\n", name, value.dump());
  fmt::print("\n");
  const bool close = options.only == "loopback" || compare_searches(options, data);
  const bool compared = options.only == "search" || compare_with_processes(options, data);
  fs::remove_all(data);
  return close && compared ? 0 : 1;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) try {
  namespace bench = parley::bench;
  static_cast<void>(std::setvbuf(stdout, nullptr, _IOLBF, 0));
  const std::optional<bench::Options> options = bench::read_options({argv + 1, argv + argc});
  if (!options) fmt::print(stderr, "{}", bench::usage);
  return options ? bench::run(*options) : 2;
} catch (const std::exception& error) {
  static_cast<void>(std::fputs(error.what(), stderr));
  return 1;
}

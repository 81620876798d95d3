// SPDX-License-Identifier: Apache-2.0
//
// How good `parley tune` is for the pbft store: its search compared with exhaustive search on three
// networks, and its predictions compared with real processes on loopback.
// docs/performance/protocols.md explains the columns.
#include <unistd.h>

#include <cmath>
#include <nlohmann/json.hpp>
#include <thread>

#include "tests/bench/median.h"
#include "tests/bench/pbft_cluster.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr const char* usage =
    "usage: bench_tune [--seconds S] [--rounds N] [--vary ASPECTS] [--only search|loopback]\n"
    "                  [--build FOLDER]\n";
constexpr double gap_max = 0.10;
constexpr double error_max = 0.30;

struct Options {
  Seconds duration{1};
  int rounds = 3;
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
  const char* rules;  ///< A file in tests/bench/deployments.
  std::size_t clients = 64;
  std::size_t pipeline = 16;
  std::vector<double> rates{};
  std::vector<double> cpu_us{};
  std::vector<double> sync_us{};

  fs::path file() const {
    return fmt::format("{}/tests/bench/deployments/{}.toml", source_root(), rules);
  }
};

/// Adds one round to the row. Returns what went wrong.
std::optional<std::string> measure(const Options& options, const fs::path& data, Row& row) {
  PbftCluster cluster{options.build, row.file(), data / "cluster"};
  if (std::optional<std::string> failure = cluster.start()) return failure;
  Workload workload{.clients = row.clients,
                    .pipeline = row.pipeline,
                    .warm_up = Seconds{0},
                    .duration = options.duration / 4};
  run_load(cluster.target(), workload);
  workload.duration = options.duration;
  const Totals before = cluster.totals();
  const Measured load = run_load(cluster.target(), workload);
  if (load.done == 0 || !load.error.empty()) return "no put succeeded: " + load.error + '\n';
  const Totals after = cluster.totals();
  row.rates.push_back(load.rate());
  row.cpu_us.push_back(1e6 * (after.processor - before.processor) / static_cast<double>(load.done));
  row.sync_us.push_back(1e6 * (after.sync_seconds - before.sync_seconds) /
                        std::max(after.syncs - before.syncs, 1.0));
  return std::nullopt;
}

/// The command measures its own costs. Of the real runs it learns only the time of a sync.
json predict(const Options& options, const fs::path& data, const Row& row) {
  std::ofstream{data / "loopback.toml"} << fmt::format(
      "delay = '10us'\nbandwidth = '40Gbit'\n[[machine]]\nnodes = '*'\ncores = {}\nsync = "
      "'{:.0f}us'\n",
      std::max(std::thread::hardware_concurrency(), 1U), median(row.sync_us));
  const PbftCluster files{options.build, row.file(), data / "cluster"};
  return tune(
      options,
      fmt::format(
          R"("{}" --predict --network "{}/loopback.toml" --clients {} --pipeline {} --value-size {})",
          files.file(), data.string(), row.clients, row.pipeline, value_size));
}

bool compare_with_processes(const Options& options, const fs::path& data) {
  std::vector<Row> rows{{"01_baseline", 1, 1}, {"05_rsa", 1, 1},       {"01_baseline", 64, 1},
                        {"01_baseline"},       {"04_digests"},         {"05_rsa"},
                        {"06_ecdsa"},          {"11_batch_signatures"}};
  for (int round = 0; round < options.rounds; ++round) {
    for (Row& row : rows) {
      const std::optional<std::string> failure = measure(options, data, row);
      if (failure) fmt::print("FAILED: {}: {}", row.rules, *failure);
      if (failure) return false;
    }
  }
  fmt::print(
      "Puts per second on loopback, and the CPU time of all nodes per put\n\n"
      "deployment         clients  predicted  measured  error %  spread %  predicted us  measured "
      "us  sync us\n");
  std::size_t close = 0;
  for (const Row& row : rows) {
    const json report = predict(options, data, row);
    if (report.is_null()) return false;
    const double predicted = report["as_written"]["throughput"];
    const double measured = median(row.rates);
    const double error = predicted / measured - 1;
    if (std::abs(error) <= error_max) ++close;
    const auto [least, most] = std::ranges::minmax(row.rates);
    fmt::print("{:<18} {:>7} {:>10.0f} {:>9.0f} {:>+8.0f} {:>9.0f} {:>13.1f} {:>12.1f} {:>8.0f}\n",
               std::string_view{row.rules}.substr(3),
               fmt::format("{}x{}", row.clients, row.pipeline), predicted, measured, 100 * error,
               100 * (most - least) / measured, report["as_written"]["cpu_us"].get<double>(),
               median(row.cpu_us), median(row.sync_us));
  }
  fmt::print("\n{} of {} predictions are within {:.0f}%.\n", close, rows.size(), 100 * error_max);
  return true;
}

std::optional<Options> read_options(const std::vector<std::string>& words) {
  Options options;
  if (words.size() % 2 != 0) return std::nullopt;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const std::string& value = words[i + 1];
    if (words[i] == "--seconds") {
      options.duration = Seconds{std::strtod(value.c_str(), nullptr)};
    } else if (words[i] == "--rounds") {
      options.rounds = static_cast<int>(std::strtol(value.c_str(), nullptr, 10));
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
  return options.duration > Seconds{0} && options.rounds > 0 ? std::optional{options}
                                                             : std::nullopt;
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

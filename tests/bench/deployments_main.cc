// SPDX-License-Identifier: Apache-2.0
//
// The unchanged pbft program under deployments that differ only in their rules, on real processes.
// Each file in tests/bench/deployments holds the rules of one row, and its first line describes
// it. docs/performance/protocols.md explains the columns.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/load.h"
#include "tests/bench/kv/machine.h"
#include "tests/bench/pbft_cluster.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

namespace fs = std::filesystem;

constexpr const char* usage =
    "usage: bench_deployments [--seconds S] [--build FOLDER] [RULES.toml...]\n";
constexpr int exit_usage = 2;

struct Options {
  Seconds duration{3};
  fs::path build = build_root();
  std::vector<fs::path> files{};
};

constexpr const char* row_format = "{:<20} {:>8} {:>9} {:>9} {:>8} {:>8} {:>8} {:>9} {:>8} {:>7}\n";

/// Prints the row. Returns what went wrong, if anything.
std::optional<std::string> measure(PbftCluster& cluster, const std::string& name,
                                   Seconds duration) {
  if (std::optional<std::string> failure = cluster.start()) return failure;
  const Target target = cluster.target();
  const Totals idle = cluster.totals();
  const Measured alone = run_load(target, {.warm_up = Seconds{0}, .duration = duration / 2});
  const Totals single = cluster.totals();
  Workload load{.clients = 64, .pipeline = 16, .warm_up = Seconds{0}, .duration = duration / 6};
  run_load(target, load);
  load.duration = duration;
  const Totals before = cluster.totals();
  const Measured loaded = run_load(target, load);
  const Totals after = cluster.totals();
  for (const Measured* one : {&alone, &loaded}) {
    if (one->done == 0 || !one->error.empty()) {
      return fmt::format("{} puts succeeded and {} failed: {}\n", one->done, one->failed,
                         one->error);
    }
  }
  // The counters include the requests that were still open at the end.
  const auto puts = static_cast<double>(loaded.done + load.clients * load.pipeline);
  const auto cell = [](double value, int decimals) {
    return fmt::format("{:.{}f}", value, decimals);
  };
  fmt::print(
      row_format, name, cell(loaded.rate(), 0), cell(loaded.latency.quantile_us(0.5) / 1000, 1),
      cell((after.bytes - before.bytes) / puts, 0),
      cell((after.gateway_bytes - before.gateway_bytes) / puts, 0),
      cell((after.processor - before.processor) * 1e6 / puts, 1),
      cell(alone.latency.quantile_us(0.5) / 1000, 2),
      cell((single.frames - idle.frames) / static_cast<double>(alone.done + 1), 1),
      cell((single.processor - idle.processor) * 1e3 / static_cast<double>(alone.done + 1), 2),
      cell(after.escalations - idle.escalations, 0));
  return std::nullopt;
}

/// The first error of `config check`.
std::string first_error(const std::string& report) {
  const std::size_t begin = std::min(report.find("error["), report.size());
  return begin == report.size() ? report : report.substr(begin, report.find('\n', begin) - begin);
}

int run(const Options& options) {
  const fs::path data =
      fs::path{build_root()} / ("bench_deployments." + std::to_string(::getpid()));
  fs::create_directories(data);
  clean_up_on_signals(data);
  const nlohmann::json machine = machine_facts(data);
  for (const auto& [name, value] : machine.items()) fmt::print("  {:<22} {}\n", name, value.dump());
  fmt::print("\npbft: 4 replicas and a gateway, 100-byte values, every vote synced to disk\n\n");
  fmt::print("{:<20} {:-^46} {:-^27}\n", "", " 64 clients, 16 puts pipelined ", " 1 client ");
  fmt::print(row_format, "", "", "median", "link", "gateway", "CPU", "median", "frames", "CPU",
             "escala-");
  fmt::print(row_format, "deployment", "puts/s", "ms", "B/put", "B/put", "us/put", "ms", "per put",
             "ms/put", "tions");
  std::string legend;
  std::string refusals;
  bool complete = true;
  for (const fs::path& rules : options.files) {
    std::string name = rules.stem().string();
    name.erase(0, name.find_first_not_of("0123456789_"));
    const std::string text = content_of(rules);
    const std::string title = text.starts_with("# ") ? text.substr(2, text.find('\n') - 2) : "";
    PbftCluster cluster{options.build, rules, data / "cluster"};
    if (const std::optional<std::string> report = cluster.failure_of("config", "check")) {
      refusals += fmt::format("{:<20} {}\n  {}\n", name, title, first_error(*report));
      continue;
    }
    legend += fmt::format("{:<20} {}\n", name, title);
    if (const std::optional<std::string> failure = measure(cluster, name, options.duration)) {
      fmt::print("{:<20} FAILED: {}", name, *failure);
      complete = false;
    }
  }
  fs::remove_all(data);
  fmt::print("\n{}", legend);
  if (!refusals.empty()) fmt::print("\nRefused by `parley config check`:\n\n{}", refusals);
  return complete && !legend.empty() ? 0 : 1;
}

std::optional<Options> read_options(const std::vector<std::string>& words) {
  Options options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "--seconds" && i + 1 < words.size()) {
      options.duration = Seconds{std::strtod(words[++i].c_str(), nullptr)};
    } else if (words[i] == "--build" && i + 1 < words.size()) {
      options.build = words[++i];
    } else if (fs::is_regular_file(words[i])) {
      options.files.emplace_back(words[i]);
    } else {
      fmt::print(stderr, "bench_deployments: expected an option or a file, found '{}'\n", words[i]);
      return std::nullopt;
    }
  }
  if (options.files.empty()) {
    const fs::directory_iterator all{fs::path{source_root()} / "tests/bench/deployments"};
    options.files.assign(begin(all), end(all));
    std::ranges::sort(options.files);
  }
  return options.duration > Seconds{0} ? std::optional{options} : std::nullopt;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) try {
  namespace bench = parley::bench;
  static_cast<void>(std::setvbuf(stdout, nullptr, _IOLBF, 0));
  const std::optional<bench::Options> options = bench::read_options({argv + 1, argv + argc});
  if (!options) fmt::print(stderr, "{}", bench::usage);
  return options ? bench::run(*options) : bench::exit_usage;
} catch (const std::exception& error) {
  static_cast<void>(std::fputs(error.what(), stderr));
  return 1;
}

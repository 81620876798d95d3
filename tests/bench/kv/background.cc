// SPDX-License-Identifier: Apache-2.0
//
// The tail latency of writes at half of the peak rate, while the nodes write a snapshot, compare
// their states or make a backup. Each measurement lasts as long as that work, so that quiet periods
// do not dilute it.
#include <csignal>
#include <fstream>
#include <future>
#include <map>
#include <thread>

#include "tests/bench/kv/rounds.h"
#include "tests/bench/kv/setting.h"
#include "tests/e2e/process.h"

namespace parley::bench::background {
namespace {

using nlohmann::json;

constexpr std::size_t clients = 64;
/// A smaller snapshot would end before the benchmark has seen it begin.
constexpr std::uint64_t keys_min = 300'000;
constexpr std::uint64_t burst_size = 20'000;
constexpr Seconds work_time_max{120};
constexpr const char* baseline = "Nothing";

double bytes_written_by(pid_t pid) {
  std::ifstream io{fmt::format("/proc/{}/io", pid)};
  double bytes = 0;
  for (std::string word; io >> word;) {
    if (word == "wchar:") io >> bytes;
  }
  return bytes;
}

bool wait_for(const std::function<bool()>& condition) {
  for (const auto limit = Clock::now() + work_time_max; Clock::now() < limit;) {
    std::this_thread::sleep_for(Seconds{0.25});
    if (condition()) return true;
  }
  return false;
}

class Run {
 public:
  explicit Run(const Setting& setting)
      : setting_(setting),
        keys_(std::max(setting.keys, keys_min)),
        folder_(setting.data / "background"),
        system_({.build = setting.build,
                 .store = setting.store,
                 .resp_keys = "[check]\ncompare_every = '0s'\n"},
                folder_) {}

  json run() {
    error_ = system_.start().value_or("");
    if (error_.empty()) prepare();
    for (int round = 0; round < setting_.rounds && error_.empty(); ++round) run_round();
    system_.stop();
    if (error_.empty()) return report();
    fmt::print("background work: not measured: {}\n", error_);
    return {{"not_measured", error_}};
  }

 private:
  struct Row {
    std::vector<double> seconds;
    std::vector<double> p50_ms;
    std::vector<double> p999_ms;
  };

  Measured load(Workload workload) {
    workload.clients = clients;
    workload.keys = keys_;
    workload.seed = ++seed_;
    Measured measured = run_load(system_.at(leader_), workload);
    if (!measured.error.empty()) error_ = measured.error;
    return measured;
  }

  double snapshots(std::size_t node) const {
    return system_.metric(node, "parley_multi_paxos_compacted_total{instance=\"kv\"}");
  }

  /// Returns when no node writes to its disk any more.
  void settle() const {
    double before = 0;
    int quiet_polls = 0;
    wait_for([&] {
      double sum = 0;
      for (std::size_t i = 0; i < system_.nodes(); ++i) sum += bytes_written_by(system_.pid(i));
      quiet_polls = sum - std::exchange(before, sum) < 100'000 ? quiet_polls + 1 : 0;
      return quiet_polls == 2;
    });
  }

  void prepare() {
    leader_ = system_.leader();
    load({.pipeline = 16, .in_order = true, .warm_up = Seconds{0}, .duration = Seconds{3600}});
    settle();
    rate_ = load({.warm_up = setting_.warm_up, .duration = setting_.duration}).rate() / 2;
    settle();
  }

  /// Writes until the leader begins a snapshot, which multiplies the bytes that a burst causes.
  /// Returns the number of snapshots before that one.
  double provoke_snapshot() {
    double completed = 0;
    std::vector<double> bursts;
    while (error_.empty()) {
      completed = snapshots(leader_);
      const double before = bytes_written_by(system_.pid(leader_));
      load({.pipeline = 64,
            .warm_up = Seconds{0},
            .duration = work_time_max,
            .requests = burst_size});
      bursts.push_back(bytes_written_by(system_.pid(leader_)) - before);
      if (bursts.back() > 1.7 * median(bursts) && snapshots(leader_) == completed) break;
      if (bursts.size() * burst_size > 4 * keys_) error_ = "the leader began no snapshot";
    }
    return completed;
  }

  /// `work` runs in another thread, and returns whether it succeeded.
  void during(const std::string& name, const std::function<bool()>& work) {
    if (!error_.empty()) return;
    static constexpr Seconds warm_up{0.1};
    std::future<bool> done = std::async(std::launch::async, [&] {
      std::this_thread::sleep_for(warm_up);
      return work();
    });
    const auto has_ended = [&](const Measured&) {
      return done.wait_for(Seconds{0}) == std::future_status::ready;
    };
    const Measured measured =
        load({.warm_up = warm_up, .duration = work_time_max, .until = has_ended, .rate = rate_});
    if (!done.get()) error_ = name + ": the work failed or did not end";
    Row& row = rows_[name];
    row.seconds.push_back(measured.seconds);
    row.p50_ms.push_back(measured.latency.quantile_us(0.5) / 1'000);
    row.p999_ms.push_back(measured.latency.quantile_us(0.999) / 1'000);
  }

  bool run_command(const char* verb, const char* argument) const {
    return e2e::run_shell(fmt::format(R"(cd "{}" && "{}/bin/parley" objects {} kv.toml kv {} 2>&1)",
                                      folder_.string(),
                                      std::filesystem::absolute(setting_.build).string(), verb,
                                      argument))
               .status == 0;
  }

  void reload_with(const std::string& tables) const {
    std::ofstream{folder_ / "kv.toml"} << system_.configuration() << tables;
    for (std::size_t i = 0; i < system_.nodes(); ++i) ::kill(system_.pid(i), SIGHUP);
  }

  /// Turns the continuous backup on, and waits until every node has copied its state.
  bool copy_states(const std::filesystem::path& directory) const {
    std::filesystem::create_directories(directory);
    reload_with(fmt::format("[backup]\ndirectory = '{}'\n", directory.string()));
    return wait_for([&] {
      std::size_t copies = 0;
      for (const auto& file : std::filesystem::recursive_directory_iterator{directory}) {
        if (file.path().extension() == ".base") ++copies;
      }
      return copies >= system_.nodes();
    });
  }

  void run_round() {
    const double before = provoke_snapshot();
    during("A snapshot", [&] { return wait_for([&] { return snapshots(leader_) > before; }); });
    settle();
    during(baseline, [&] {
      std::this_thread::sleep_for(setting_.duration);
      return true;
    });
    during("A state comparison", [&] { return run_command("verify", ""); });
    during("An export", [&] { return run_command("export", "kv.state"); });
    const std::filesystem::path directory = folder_ / fmt::format("backup{}", seed_);
    during("A continuous backup's full copy", [&] { return copy_states(directory); });
    reload_with("");
    std::filesystem::remove(folder_ / "kv.state");
    settle();
    if (snapshots(leader_) > before + 1) error_ = "a snapshot disturbed other work; raise --keys";
  }

  json report() const {
    fmt::print(
        "\n{} SET/s on {} keys\n\n| Background work | Seconds | p50 (ms) | p99.9 (ms) | Ratio of "
        "p99.9 |\n|---|--:|--:|--:|--:|\n",
        figure_text(rate_), grouped(keys_));
    json out{{"per_second", rate_}, {"keys", keys_}};
    for (const auto& [name, row] : rows_) {
      const std::vector<double> ratios = quotients(row.p999_ms, rows_.at(baseline).p999_ms);
      fmt::print("| {} | {:.1f} | {:.1f} | {:.1f} | {} |\n", name, median(row.seconds),
                 median(row.p50_ms), median(row.p999_ms),
                 name == baseline ? "" : spread_text(ratios));
      out["rows"].push_back({{"work", name},
                             {"seconds", summary(row.seconds)},
                             {"p50_ms", summary(row.p50_ms)},
                             {"p999_ms", summary(row.p999_ms)},
                             {"ratio", summary(ratios)}});
    }
    return out;
  }

  const Setting& setting_;
  std::uint64_t keys_;
  std::filesystem::path folder_;
  Parley system_;
  std::size_t leader_ = 0;
  double rate_ = 0;
  std::uint64_t seed_ = 0;
  std::map<std::string, Row> rows_;
  std::string error_;
};

}  // namespace
}  // namespace parley::bench::background

namespace parley::bench {

nlohmann::json measure_background(const Setting& setting) {
  return background::Run{setting}.run();
}

}  // namespace parley::bench

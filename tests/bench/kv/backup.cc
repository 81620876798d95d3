// SPDX-License-Identifier: Apache-2.0
//
// The time and the peak memory of exports and imports, in the nodes and in the command.
#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/setting.h"

namespace parley::bench {
namespace {

constexpr double bytes_per_mib = 1 << 20;

/// The kernel's high-water mark of resident bytes; 0 if the process has ended.
double peak_memory_of(pid_t pid) {
  std::ifstream status{fmt::format("/proc/{}/status", pid)};
  double kib = 0;
  for (std::string word; status >> word;) {
    if (word == "VmHWM:") status >> kib;
  }
  return kib * 1024;
}

/// A snapshot that is being written would be charged to the next command.
void await_idle_nodes(const System& system) {
  constexpr double idle_seconds_max = 0.05;
  double before = 0;
  for (int second = 0; second < 60; ++second) {
    double used = 0;
    for (std::size_t i = 0; i < system.nodes(); ++i) used += processor_seconds(system.pid(i));
    if (used - std::exchange(before, used) < idle_seconds_max) return;
    ::poll(nullptr, 0, 1000);
  }
}

nlohmann::json backup_row(const System& system, const std::string& name,
                          const support::Command& command) {
  await_idle_nodes(system);
  std::vector<double> before(system.nodes());
  for (std::size_t i = 0; i < system.nodes(); ++i) {
    std::ofstream{fmt::format("/proc/{}/clear_refs", system.pid(i))} << 5;  // Resets the mark.
    before[i] = memory_of(system.pid(i)).resident;
  }
  const auto start = Clock::now();
  support::Child child{command};
  double command_peak = 0;
  std::optional<int> status = child.wait(5);
  for (; !status; status = child.wait(5)) {
    command_peak = std::max(command_peak, peak_memory_of(child.process()));
  }
  const double seconds = Seconds{Clock::now() - start}.count();
  if (*status != 0) {
    fmt::print("{:<16} not measured: exit status {}\n", name, *status);
    return {{"command", name}, {"not_measured", "the command failed"}};
  }
  await_idle_nodes(system);
  double growth = 0;
  for (std::size_t i = 0; i < system.nodes(); ++i) {
    growth = std::max(growth, peak_memory_of(system.pid(i)) / before[i] - 1);
  }
  fmt::print(
      "{:<16} {:5.1f} s; nodes of {:.0f} MiB grow by at most {:.1f} %; the command takes {:.0f} "
      "MiB\n",
      name, seconds, before[0] / bytes_per_mib, 100 * growth, command_peak / bytes_per_mib);
  return {{"command", name},
          {"seconds", seconds},
          {"node_bytes", before},
          {"node_growth", growth},
          {"command_peak_bytes", command_peak}};
}

}  // namespace

nlohmann::json measure_backup(const Setting& setting) {
  fmt::print("\nexport and import of {} keys\n", setting.keys);
  const std::filesystem::path folder = setting.data / "backup";
  Parley system{
      {.build = setting.build, .store = setting.store, .resp_keys = "memory_quota = \"8GiB\"\n"},
      folder};
  std::optional<std::string> error = system.start();
  if (!error) {
    const Measured written = run_load(system.at(system.leader()), {.clients = 16,
                                                                   .pipeline = 128,
                                                                   .keys = setting.keys,
                                                                   .in_order = true,
                                                                   .warm_up = Seconds{0},
                                                                   .duration = Seconds{3600}});
    if (written.failed > 0) error = written.error;
  }
  if (error) {
    fmt::print("not measured: {}\n", *error);
    return {{"not_measured", *error}};
  }
  nlohmann::json rows = nlohmann::json::array();
  for (const std::string verb : {"export", "import"}) {
    for (const char* file : {"kv.state", "kv.rdb"}) {
      support::Command command{{setting.build / "bin" / "parley", "objects", verb,
                                folder / "kv.toml", "kv", folder / file}};
      if (verb == "import") command.words.emplace_back("--replace");
      rows.push_back(backup_row(system, verb + ' ' + file, command));
    }
  }
  system.stop();
  return rows;
}

}  // namespace parley::bench

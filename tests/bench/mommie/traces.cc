// SPDX-License-Identifier: Apache-2.0
//
// Events a second of `parley verify trace`, on what three nodes did that write to each other all
// the time: about every second event has a transition fire.
#include <fmt/format.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/bench/mommie/setting.h"
#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using nlohmann::json;

/// Each is a millisecond: enough for a million events.
constexpr int ticks = 32'000;

const std::string deployment = R"(schema = 1
[deployment]
name = "ledger"
data_dir = "var"
[principals]
n1 = { address = "127.0.0.1:7201" }
n2 = { address = "127.0.0.1:7202" }
n3 = { address = "127.0.0.1:7203" }
[[authentication]]
between = "* <-> *"
mechanisms = ["hmac_sha256"]
[[program]]
name = "ledger"
source = ")" + source_root() + R"(/tests/bench/mommie/ledger.mommie"
constants = { N = "*" }
store = "journal"
[plugins]
directories = [")" + build_root() +
                               R"(/plugins"]
)";

}  // namespace

json measure_traces(const MommieSetting& setting) {
  const std::string folder = setting.data.string();
  std::filesystem::create_directories(folder);
  std::ofstream{folder + "/ledger.toml"} << deployment;
  std::ofstream{folder + "/plan.toml"}
      << "deployment = \"ledger.toml\"\nswarm = false\nhurt_ticks = "
      << (setting.quick ? ticks / 32 : ticks);
  fmt::print("\nparley verify trace\n");
  json result = json::array();
  const e2e::Finished made = e2e::run_shell(
      build_root() + "/bin/parley simulate --seed 1 --ideal --no-invariants --no-digest --trace " +
          folder + "/run " + folder + "/plan.toml 2>&1",
      std::chrono::minutes{5});
  if (made.status != 0) fmt::print("{}", made.output);
  for (int round = 0; round < setting.rounds && made.status == 0; ++round) {
    const auto began = Clock::now();
    const e2e::Finished run =
        e2e::run_parley("verify trace --no-invariants --json " + folder + "/run.*");
    const Seconds took = Clock::now() - began;
    if (run.status != 0) {
      fmt::print("{}", run.output);
      break;
    }
    const json report = json::parse(run.output);
    const std::uint64_t events = report.at("events");
    fmt::print("  {} events, {} firings: {:.2f} s\n", events, report.at("firings").dump(),
               took.count());
    result.push_back({{"events", events}, {"seconds", took.count()}});
  }
  std::filesystem::remove_all(folder);
  return result;
}

}  // namespace parley::bench

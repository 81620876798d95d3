// SPDX-License-Identifier: Apache-2.0
//
// How long `parley compile` takes for the programs of apps/, with and without the C++ compiler.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "tests/bench/mommie/setting.h"
#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using nlohmann::json;

double seconds_to_compile(const std::filesystem::path& program, const std::string& output) {
  const auto began = Clock::now();
  const e2e::Finished run = e2e::run_parley("compile " + program.string() + " -o " + output);
  const Seconds took = Clock::now() - began;
  if (run.status == 0) return took.count();
  fmt::print("{}", run.output);
  return 0;
}

}  // namespace

json measure_compiling(const MommieSetting& setting) {
  std::filesystem::create_directories(setting.data);
  const std::string output = (setting.data / "made").string();
  fmt::print("\nparley compile\n  {:<22} {:>10} {:>10}\n", "program", "to C++ ms", "to .so s");
  json result = json::array();
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator{source_root() + "/apps/examples"}) {
    if (entry.path().extension() != ".mommie") continue;
    if (entry.path().stem() != entry.path().parent_path().filename()) continue;  // No program.
    const double to_cpp = seconds_to_compile(entry.path(), output + ".cc");
    const double to_plugin = seconds_to_compile(entry.path(), output + ".so");
    const std::string name = entry.path().stem();
    fmt::print("  {:<22} {:>10.1f} {:>10.2f}\n", name, to_cpp * 1000, to_plugin);
    result.push_back({{"program", name}, {"to_cpp_s", to_cpp}, {"to_plugin_s", to_plugin}});
    if (setting.quick) break;
  }
  std::filesystem::remove_all(setting.data);
  return result;
}

}  // namespace parley::bench

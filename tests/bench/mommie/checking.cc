// SPDX-License-Identifier: Apache-2.0
//
// Distinct states a second: `parley check`, TLC on the specification that Parley writes, and
// SPIN on a model written for it. All count the same states: no symmetry, no reduction.
#include <fmt/format.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <regex>
#include <sstream>

#include "tests/bench/mommie/setting.h"
#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::chrono::minutes time_max{20};

/// A program of apps/ with a TEST that is larger than its own.
struct Model {
  const char* program;
  const char* module;
  const char* test;
  const char* acceptors = nullptr;  ///< SPIN has a model of Paxos alone.
};
constexpr Model models[] = {
    {"paxos", "Paxos",
     "P = {p1, p2}; A = {a1, a2, a3, a4}; Bytes = {\"x\", \"y\"}; INPUT propose <= 1;", "4"},
    {"two_phase_commit", "TwoPhaseCommit",
     "C = {c}; N = {n1, n2, n3, n4, n5, n6, n7, n8}; Bytes = {\"w\"}; INPUT begin <= 1; "
     "TIMEOUT patience <= 1;"}};
constexpr Model small_models[] = {
    {"paxos", "Paxos",
     "P = {p1, p2}; A = {a1, a2, a3}; Bytes = {\"x\", \"y\"}; INPUT propose <= 1;", "3"},
    {"two_phase_commit", "TwoPhaseCommit",
     "C = {c}; N = {n1, n2, n3, n4}; Bytes = {\"w\"}; INPUT begin <= 1; TIMEOUT patience <= 1;"}};

struct Found {
  std::uint64_t states = 0;  ///< 0: there is no answer.
  double seconds = 0;
  double rate() const { return seconds > 0 ? static_cast<double>(states) / seconds : 0; }
};

/// The program with the TEST `measured`.
fs::path write_program(const Model& model, const fs::path& folder) {
  const std::string name = std::string{model.program} + ".mommie";
  std::ostringstream text;
  text << std::ifstream{fs::path{source_root()} / "apps/examples" / model.program / name}.rdbuf()
       << "\nTEST measured { " << model.test << " }\n";
  std::ofstream{folder / name} << text.str();
  return folder / name;
}

Found by_parley(const fs::path& program) {
  const e2e::Finished run = e2e::run_parley(
      "check --test measured --no-symmetry --no-reduction --json " + program.string(),
      "2>/dev/null");
  if (run.status != 0) return {};
  const json report = json::parse(run.output).front();
  return {report.at("states"), report.at("microseconds").get<double>() / 1e6};
}

/// The whole process: TLC says how long it took in seconds only.
Found by_tlc(const Model& model, const fs::path& program, const std::string& jar) {
  const fs::path folder = program.parent_path() / (std::string{model.program} + "_tla");
  if (e2e::run_parley("tla " + program.string() + " -o " + folder.string()).status != 0) return {};
  // TLC would ask its makers' server whether it may send them statistics.
  fs::create_directories(folder / ".tlaplus");
  std::ofstream{folder / ".tlaplus/esc.txt"} << "NO_STATISTICS\n";
  const auto began = Clock::now();
  const e2e::Finished run =
      e2e::run_shell("cd " + folder.string() + " && java -XX:+UseParallelGC -Duser.home=. -cp " +
                         jar + " tlc2.TLC -workers auto " + model.module + "_measured",
                     time_max);
  const Seconds took = Clock::now() - began;
  static const std::regex line{R"(([0-9]+) distinct states found, 0 states left on queue)"};
  std::smatch found;
  if (!std::regex_search(run.output, found, line)) return {};
  return {std::stoull(found[1]), took.count()};
}

/// Compiled before it is timed. -o2: variables that nobody reads are part of a state.
Found by_spin(const Model& model, const fs::path& folder) {
  const e2e::Finished made =
      e2e::run_shell("cd " + folder.string() + " && spin -o2 -a -DACCEPTORS=" + model.acceptors +
                     " " + source_root() +
                     "/tests/bench/mommie/paxos.pml && "
                     "cc -O2 -DSAFETY -DNOREDUCE -o pan pan.c");
  if (made.status != 0) return {};
  const auto began = Clock::now();
  const e2e::Finished run = e2e::run_shell("cd " + folder.string() + " && ./pan -n -w22", time_max);
  const Seconds took = Clock::now() - began;
  static const std::regex line{R"(errors: 0[\s\S]*\s([0-9]+) states, stored)"};
  std::smatch found;
  if (!std::regex_search(run.output, found, line)) return {};
  return {std::stoull(found[1]), took.count()};
}

json report(const Model& model, const char* checker, const Found& found, const Found& ours) {
  if (found.states == 0) {
    fmt::print("  {:<18} {:<7} no answer\n", model.program, checker);
    return {{"program", model.program}, {"checker", checker}, {"states", nullptr}};
  }
  const double ratio = found.rate() > 0 ? ours.rate() / found.rate() : 0;
  fmt::print("  {:<18} {:<7} {:>10} {:>9.2f} {:>12.0f} {:>10.2f}\n", model.program, checker,
             found.states, found.seconds, found.rate(), ratio);
  return {{"program", model.program},
          {"checker", checker},
          {"states", found.states},
          {"seconds", found.seconds},
          {"states_per_second", found.rate()},
          {"parley_is_faster_by", ratio}};
}

}  // namespace

json measure_checking(const MommieSetting& setting) {
  const char* jar = std::getenv("TLA2TOOLS_JAR");
  fs::create_directories(setting.data);
  fmt::print(
      "\ndistinct states per second{}\n"
      "  {:<18} {:<7} {:>10} {:>9} {:>12} {:>10}\n",
      jar == nullptr ? "; set TLA2TOOLS_JAR to compare with TLC" : "", "program", "checker",
      "states", "s", "states/s", "parley is");
  json result = json::array();
  for (const Model& model : setting.quick ? small_models : models) {
    const fs::path program = write_program(model, setting.data);
    const Found ours = by_parley(program);
    result.push_back(report(model, "parley", ours, ours));
    if (model.acceptors != nullptr) {
      result.push_back(report(model, "spin", by_spin(model, setting.data), ours));
    }
    if (jar != nullptr) result.push_back(report(model, "tlc", by_tlc(model, program, jar), ours));
  }
  fs::remove_all(setting.data);
  return result;
}

}  // namespace parley::bench

// SPDX-License-Identifier: Apache-2.0
//
// ./dev campaign experiments: runs what the paper of the Properties Framework ran, and sets its
// figures beside the paper's, as a table, as JSON and as pictures.
#include <fmt/format.h>

#include <set>
#include <sstream>

#include "tests/bench/crew.h"
#include "tests/bench/experiment_results.h"
#include "tests/bench/experiment_topologies.h"
#include "tests/bench/kv/machine.h"
#include "tests/bench/timed_protocol.h"
#include "tests/fixtures/properties/coordinated_phases.h"
#include "tests/fixtures/properties/two_phase_commit.h"
#include "tests/fuzz/programs/compiled_programs.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr int exit_usage = 2;
constexpr const char* usage =
    "usage: bench_experiments [--only E8,E9,...] [--line NAME] [--x N] [--seeds N] [--seconds S]\n"
    "                         [--threads N] [--revision NAME] [--out FOLDER]\n";

struct Request {
  std::set<std::string> only{};  ///< Empty: all.
  std::string line{};            ///< Of each experiment; empty: all.
  double x = 0;                  ///< The point of each line; 0: all.
  std::uint64_t seeds = 5;
  std::uint32_t seconds = 0;  ///< Of virtual time; 0: as each experiment has it.
  std::uint32_t threads = std::max(1U, std::thread::hardware_concurrency());
  std::string revision{};  ///< Of the sources.
  std::filesystem::path out = build_root() + "/bench/experiments";
};

/// False: the option is unknown or its value makes no sense.
bool take_option(const std::string& name, const std::string& value, Request& request) {
  if (name == "--line") return !(request.line = value).empty();
  if (name == "--out") return !(request.out = value).empty();
  if (name == "--revision") return !(request.revision = value).empty();
  if (name == "--x") return (request.x = std::atof(value.c_str())) > 0;
  if (name == "--only") {
    std::istringstream in{value};
    for (std::string word; std::getline(in, word, ',');) {
      if (word == "E12") word = "E11";  // Two figures of the same runs, as are both tables.
      if (word == "ET1" || word == "ET2") word = "ET";
      const auto is_meant = [&](const Experiment& one) { return one.name == word; };
      if (std::ranges::none_of(experiments(), is_meant)) return false;
      request.only.insert(word);
    }
    return !request.only.empty();
  }
  const auto number = static_cast<std::uint32_t>(std::max(0, std::atoi(value.c_str())));
  if (name == "--seeds") request.seeds = number;
  if (name == "--seconds") request.seconds = number;
  if (name == "--threads") request.threads = number;
  return number > 0 && (name == "--seeds" || name == "--seconds" || name == "--threads");
}

std::shared_ptr<const Protocol> protocol_for(const ExperimentSetting& setting,
                                             std::size_t bytes_max) {
  const bool commits = setting.transactions > 0;
  if (!setting.compiled && commits)
    return std::make_shared<hand_written::TwoPhaseCommit>(bytes_max);
  if (!setting.compiled) return std::make_shared<hand_written::CoordinatedPhases>();
  const std::string_view name = setting.program();
  const auto all = fuzz::compiled_programs();
  const auto found = std::find_if(all.begin(), all.end(), [&](const fuzz::CompiledProgram& one) {
    return one.description->name == name;
  });
  PARLEY_ASSERT(found != all.end());
  return found->factory->protocols().front();
}

/// Microseconds of each part of a token, as the paper's Table 1 has them.
json take_apart(const ExperimentSetting& setting, ExperimentKit kit) {
  ProtocolTimes times;
  const auto untimed = std::exchange(kit.protocol, {});
  kit.protocol = [&](const ExperimentSetting& of, std::size_t bytes_max) {
    return std::make_shared<TimedProtocol>(untimed(of, bytes_max), times);
  };
  kit.crew = work_alone;
  run_experiment(setting, 1, kit);
  const double us = 1e6 * setting.instances / times.contributions;
  return {{"aggregation", times.aggregation * us},
          {"dissemination", times.dissemination * us},
          {"inputs", times.inputs * us}};
}

void print_head(const Experiment& experiment) {
  fmt::print("\n{} {}\n  by {}\n  the paper: {}\n", experiment.name, experiment.title,
             experiment.varies, experiment.says);
  fmt::print("{:>40} {:>8} {:>8} {:>9} {:>9} {:>8} {:>8} {:>8} {:>8} {:>5} {:>10} {:>5}\n", "",
             "mean s", "p99 s", "longest s", "undecided", "B/token", "longest", "us/token",
             "crashes", "full", "violations", "seeds");
}

void print_row(const json& point) {
  const auto median = [&](const char* name) {
    return point["spread"][name]["median"].get<double>();
  };
  const auto most = [&](const char* name) { return point["spread"][name]["max"].get<double>(); };
  fmt::print(
      "{:>31} {:>8g} {:>8.3f} {:>8.3f} {:>9.3f} {:>9.3f} {:>8.0f} {:>8.0f} {:>8.2f} "
      "{:>8.0f} {:>5.2f} {:>10.0f} {:>5}\n",
      point["line"].get<std::string>(), point["x"].get<double>(), median("seconds"),
      median("p99_seconds"), median("longest_seconds"), most("undecided"), median("token_bytes"),
      median("longest_token_bytes"), median("token_us"), median("crashes"), median("full"),
      most("violations"), point["runs"].size());
  if (point.contains("parts_us")) {
    const json& parts = point["parts_us"];
    fmt::print(
        "{:>31} per token: {:.2f} us to aggregate, {:.2f} to disseminate, {:.2f} for inputs\n", "",
        parts["aggregation"].get<double>(), parts["dissemination"].get<double>(),
        parts["inputs"].get<double>());
  }
  std::fflush(stdout);
}

void run_one(const Experiment& experiment, const Request& request, const ExperimentKit& kit,
             ExperimentResults& results) {
  print_head(experiment);
  for (ExperimentPoint point : experiment.points) {
    if (!request.line.empty() && request.line != point.line) continue;
    if (request.x > 0 && request.x != point.x) continue;
    if (request.seconds > 0) {
      point.setting.seconds = std::min(point.setting.seconds, request.seconds);
    }
    json& place = results.point(experiment, point);
    for (std::uint64_t seed = 1; seed <= request.seeds; ++seed) {
      if (place["runs"].contains(std::to_string(seed))) continue;
      add_run(place, seed, run_experiment(point.setting, seed, kit));
      results.save();
    }
    if (experiment.takes_apart && !place.contains("parts_us")) {
      place["parts_us"] = take_apart(point.setting, kit);
      results.save();
    }
    print_row(place);
  }
  for (const PaperPoint& point : experiment.paper) {
    if (!request.line.empty() && request.line != point.line) continue;
    fmt::print("{:>31} {:>8g}", "baseline, " + point.line, point.x);
    for (const auto& [name, value] : point.figures) fmt::print("  {} {:g}", name, value);
    fmt::print("\n");
  }
  results.draw(experiment);
}

int run(const Request& request) {
  std::filesystem::create_directories(request.out);
  ThreadCrew crew{request.threads};
  const ExperimentKit kit{.protocol = protocol_for,
                          .topology = topology_named,
                          .processor_seconds = processor_seconds,
                          .crew = std::ref(crew)};
  ExperimentResults results{request.out,
                            {{"machine", machine_facts(request.out)},
                             {"build", PARLEY_BUILD_TYPE},
                             {"revision", request.revision}}};
  for (const Experiment& experiment : experiments()) {
    if (!request.only.empty() && !request.only.contains(experiment.name)) continue;
    run_one(experiment, request, kit, results);
  }
  const std::uint64_t violated = results.runs_with("violations");
  const std::uint64_t behind = results.runs_with("undecided");
  fmt::print(
      "\n{} runs with violations, {} that did not keep up, {} MB of memory; results and charts are "
      "in {}\n",
      violated, behind, resident_megabytes(), request.out.string());
  return violated + behind == 0 ? 0 : 1;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Request request;
  for (int i = 1; i < argc; i += 2) {
    if (i + 1 < argc && parley::bench::take_option(argv[i], argv[i + 1], request)) continue;
    fmt::print(stderr, "bench_experiments: invalid argument '{}'\n{}", argv[i],
               parley::bench::usage);
    return parley::bench::exit_usage;
  }
  return parley::bench::run(request);
}

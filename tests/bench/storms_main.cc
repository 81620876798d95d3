// SPDX-License-Identifier: Apache-2.0
//
// ./dev campaign storms: every protocol over properties of apps/, compiled, in as many random
// schedules of crashes, joins and false suspicions as one likes, each judged by its claims.
#include <fmt/format.h>

#include <charconv>
#include <mutex>
#include <string_view>

#include "tests/bench/crew.h"
#include "tests/bench/hierarchy_setting.h"
#include "tests/fixtures/properties/replicas.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/fuzz/programs/compiled_programs.h"
#include "tests/storms/storm.h"

namespace parley::bench {
namespace {

constexpr int exit_usage = 2;
constexpr const char* usage =
    "usage: bench_storms [--schedules N] [--first SEED] [--nodes MOST] [--seconds S]\n"
    "                    [--token-bytes MOST] [--only PROGRAM]\n";

struct StormRequest {
  std::uint64_t schedules = 1'000'000;  ///< Of all programs together.
  std::uint64_t first = 1;
  std::uint32_t nodes = 64;
  std::uint64_t seconds = 10;  ///< That a storm lasts. Most of what can go wrong does so early.
  std::size_t token_bytes = StormOptions{}.token_bytes_max;
  std::string_view only{};  ///< Empty: all.
};

struct StormProgram {
  std::string_view name;
  Protocols protocols;
  checks::ProtocolChecks checks;
};

/// All of apps that have claims, or the one that is asked for.
std::vector<StormProgram> programs_of(const StormRequest& request) {
  std::vector<StormProgram> programs;
  for (const fuzz::CompiledProgram& program : fuzz::compiled_programs()) {
    const std::string_view name{program.description->name};
    if (!request.only.empty() && request.only != name) continue;
    const Protocols protocols = program.factory->protocols();
    const checks::ProtocolChecks checks =
        checks::of_protocols(protocols, program.factory->source());
    if (checks.front() != nullptr) programs.push_back({name, protocols, checks});
  }
  return programs;
}

/// False: the option is unknown or its value makes no sense.
bool take_option(std::string_view name, std::string_view value, StormRequest& request) {
  if (name == "--only") {
    request.only = value;
    return true;
  }
  const auto take = [&](auto& number, std::uint32_t least) {
    const auto [end, fault] = std::from_chars(value.begin(), value.end(), number);
    return fault == std::errc{} && end == value.end() && number >= least;
  };
  if (name == "--schedules") return take(request.schedules, 1);
  if (name == "--token-bytes") return take(request.token_bytes, 3);
  if (name == "--first") return take(request.first, 1);
  if (name == "--seconds") return take(request.seconds, 2);
  return name == "--nodes" && take(request.nodes, 3);
}

struct StormFigures {
  std::uint64_t schedules = 0;
  std::uint64_t crashes = 0;
  std::uint64_t steps = 0;
  std::uint64_t numbers = 0;
  std::uint64_t commits = 0;
  std::uint64_t excused = 0;
  std::uint64_t violations = 0;
  double begun = wall_seconds();

  void add(const StormReport& report) {
    ++schedules;
    crashes += report.crashes;
    steps += report.steps;
    numbers += report.numbers;
    commits += report.commits;
    excused += report.excused;
    if (report.violation) ++violations;
  }
  void print(std::string_view name) const {
    fmt::print("{:>24} {:>10} {:>10} {:>12} {:>9} {:>8} {:>8} {:>8.0f} {:>10}\n", name, schedules,
               crashes, steps, numbers, commits, excused, wall_seconds() - begun, violations);
    std::fflush(stdout);
  }
};

/// Effect: `all` has so many schedules more, with the seeds behind those that it had.
void endure(const StormProgram& program, std::uint64_t schedules, const StormRequest& request,
            ThreadCrew& crew, StormFigures& all) {
  const Config config{};
  const std::uint64_t first = request.first + all.schedules;
  StormFigures own;
  std::mutex mutex;
  crew(schedules, [&](std::size_t number) {
    const std::uint64_t seed = first + number;
    const Shape& shape = shapes()[seed % shapes().size()];
    const ShapeFactory topology{shape};
    StormOptions options{.nodes_max = request.nodes,
                         .lasts = request.seconds * 1'000,
                         .token_bytes_max = request.token_bytes,
                         .breaks_links = seed / shapes().size() % 4 == 0,
                         .checks = program.checks};
    const RandomVoters voters{seed, storm_size(seed, options)};
    options.application = &voters;
    const StormReport report = run_storm(program.protocols, topology, config, seed, options);
    const std::lock_guard lock{mutex};
    own.add(report);
    all.add(report);
    if (!report.violation) return;
    // What came before is told of the first one. The others can be repeated by their seeds.
    const std::string_view message{report.violation->message};
    fmt::print("{}, seed {}, {}: {}: {}\n", program.name, seed, shape.name,
               report.violation->invariant,
               own.violations == 1 ? message : message.substr(0, message.find('\n')));
    std::fflush(stdout);
  });
  own.print(program.name);
}

int run(const StormRequest& request) {
  const std::vector<StormProgram> programs = programs_of(request);
  if (programs.empty()) {
    fmt::print(stderr, "--only: expected a program in apps that has invariants, found '{}'\n",
               request.only);
    return exit_usage;
  }
  const std::size_t threads = std::max(1U, std::thread::hardware_concurrency());
  fmt::print(
      "each schedule injects faults into 3 to {} components (usually few) for {} s; they must then "
      "recover and converge\n"
      "{} threads, {}\n"
      "{:>24} {:>10} {:>10} {:>12} {:>9} {:>8} {:>8} {:>8} {:>10}\n",
      request.nodes, request.seconds, threads, PARLEY_BUILD_TYPE, "program", "schedules", "crashes",
      "steps", "numbers", "commits", "excused", "seconds", "violations");
  ThreadCrew crew{threads};
  StormFigures all;
  const std::uint64_t share = (request.schedules + programs.size() - 1) / programs.size();
  for (const StormProgram& program : programs) endure(program, share, request, crew, all);
  if (programs.size() > 1) all.print("all");
  return all.violations == 0 ? 0 : 1;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::StormRequest request;
  for (int i = 1; i < argc; i += 2) {
    if (i + 1 < argc && parley::bench::take_option(argv[i], argv[i + 1], request)) continue;
    std::fputs(parley::bench::usage, stderr);
    return parley::bench::exit_usage;
  }
  return parley::bench::run(request);
}

// SPDX-License-Identifier: Apache-2.0
//
// What programs cost: one protocol by hand, compiled and interpreted, and the tools around the
// language; docs/performance/benchmarks.md says what is measured and how.
#include <fmt/format.h>
#include <unistd.h>

#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/bench/kv/machine.h"
#include "tests/bench/mommie/setting.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr int exit_usage = 2;

constexpr const char* usage =
    "usage: bench_mommie [--quick] [--only PART[,PART...]] [--seconds S] [--rounds N]\n"
    "                    [--store NAME] [--out FILE]\n"
    "parts: price costs pool compile check trace\n";

struct PartOfRun {
  const char* name;
  json (*measure)(const MommieSetting&);
};
constexpr PartOfRun parts[] = {{"price", measure_price},    {"costs", measure_costs},
                               {"pool", measure_pool},      {"compile", measure_compiling},
                               {"check", measure_checking}, {"trace", measure_traces}};

struct Request {
  MommieSetting setting{};
  std::filesystem::path out = build_root() + "/bench/mommie.json";
};

bool take_parts(const std::string& list, std::set<std::string>& only) {
  std::istringstream in{list};
  for (std::string word; std::getline(in, word, ',');) {
    const auto is_it = [&](const PartOfRun& part) { return part.name == word; };
    if (std::none_of(std::begin(parts), std::end(parts), is_it)) return false;
    only.insert(word);
  }
  return !only.empty();
}

/// False: the option is unknown or its value makes no sense.
bool take_option(const std::string& name, const std::string& value, Request& request) {
  if (name == "--only") return take_parts(value, request.setting.only);
  if (name == "--store") return !(request.setting.store = value).empty();
  if (name == "--out") return !(request.out = value).empty();
  const double number = std::atof(value.c_str());
  if (name == "--seconds") request.setting.duration = Seconds{number};
  if (name == "--rounds") request.setting.rounds = static_cast<int>(number);
  return number > 0 && (name == "--seconds" || name == "--rounds");
}

/// The words that it does not understand.
std::string read_arguments(const std::vector<std::string>& words, Request& request) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "--quick") {
      request.setting.warm_up = Seconds{0.2};
      request.setting.duration = Seconds{0.5};
      request.setting.rounds = 1;
      request.setting.quick = true;
    } else if (i + 1 == words.size() || !take_option(words[i], words[i + 1], request)) {
      return words[i];
    } else {
      ++i;
    }
  }
  return {};
}

int run(Request request) {
  MommieSetting& setting = request.setting;
  setting.data = build_root() + "/bench_mommie." + std::to_string(::getpid());
  std::filesystem::create_directories(request.out.parent_path());
  std::filesystem::create_directories(setting.data);
  json result{{"schema", 1},
              {"machine", machine_facts(setting.data)},
              {"options",
               {{"store", setting.store},
                {"seconds", setting.duration.count()},
                {"warm_up_seconds", setting.warm_up.count()},
                {"rounds", setting.rounds},
                {"call_bytes", proposal_size}}}};
  std::filesystem::remove_all(setting.data);
  for (const char* key : {"machine", "options"}) {
    for (const auto& [name, value] : result.at(key).items()) {
      fmt::print("  {:<22} {}\n", name, value.dump());
    }
  }
  fmt::print("\n");
  for (const PartOfRun& part : parts) {
    if (!setting.only.empty() && !setting.only.contains(part.name)) continue;
    result[part.name] = part.measure(setting);
    std::fflush(stdout);
  }
  std::ofstream out{request.out, std::ios::binary};
  out << result.dump(2) << '\n';
  out.close();
  if (!out) {
    fmt::print(stderr, "bench_mommie: {}: cannot be written\n", request.out.string());
    return 1;
  }
  fmt::print("wrote {}\n", request.out.string());
  return 0;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  namespace bench = parley::bench;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  bench::Request request;
  const std::string wrong = bench::read_arguments({argv + 1, argv + argc}, request);
  if (!wrong.empty()) {
    fmt::print(stderr, "bench_mommie: invalid argument '{}'\n{}", wrong, bench::usage);
    return bench::exit_usage;
  }
  return bench::run(std::move(request));
}

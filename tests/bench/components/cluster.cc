// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/components/cluster.h"

#include <signal.h>

#include <chrono>
#include <cstdio>
#include <fstream>
#include <nlohmann/json.hpp>
#include <thread>

#include "apps/host/http/http_client.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using Json = nlohmann::json;

const std::string command = build_root() + "/bin/parley";
constexpr int leaving_seconds_max = 10;

struct Ended {
  bool is_well = false;
  std::string output{};
};

/// A program that ends by itself.
Ended run(const std::string& line) {
  FILE* const pipe = ::popen(line.c_str(), "r");
  Ended ended;
  if (pipe == nullptr) return ended;
  char buffer[4096];
  while (const std::size_t size = std::fread(buffer, 1, sizeof buffer, pipe)) {
    ended.output.append(buffer, size);
  }
  ended.is_well = ::pclose(pipe) == 0;
  return ended;
}

}  // namespace

ComponentCluster::ComponentCluster(ClusterSetting setting) : setting_(std::move(setting)) {
  std::filesystem::create_directories(folder_);
  children_.resize(setting_.processes);
  if (setting_.form == ProgramForm::Compiled) compile_program();
  write_deployment();
}

ComponentCluster::~ComponentCluster() {
  children_.clear();
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

void ComponentCluster::compile_program() const {
  std::filesystem::create_directory(folder_ / "plugins");
  const std::string source =
      source_root() + "/apps/examples/" + setting_.program + '/' + setting_.program + ".pf";
  const std::filesystem::path made = folder_ / "plugins" / (setting_.program + ".so");
  run(command + " compile " + source + " -o " + made.string() + " 2>&1");
}

/// The first three are the Oracle, and live in processes of their own.
void ComponentCluster::write_deployment() const {
  std::ofstream out{folder_ / "deployment.toml"};
  out << "schema = 1\n[deployment]\nname = \"components\"\ndata_dir = \"data\"\n"
      << "[plugins]\ndirectories = [\"" + build_root() + "/plugins\", \"" + build_root() +
             "/fixtures/component_obliging\", \"" + build_root() + "/fixtures/by_hand\""
      << (setting_.form == ProgramForm::Compiled ? ", \"plugins\"" : "") << "]\n[principals]\n";
  for (std::uint32_t i = 0; i < setting_.components; ++i) {
    out << name(i) << " = { address = \"127.0.0.1:" << setting_.port + 2 * i << "\", metrics = \""
        << metrics(i) << "\" }\n";
  }
  out << "[[link]]\nbetween = \"* <-> *\"\nprivate = true\n"
      << "[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = [\"plain\"]\n"
      << "[[topology]]\nname = \"inside\"\nuse = \"" << setting_.topology << "\"\nperiod = \""
      << setting_.period << "\"\n[oracle]\nmembers = [\"c1\", \"c2\", \"c3\"]\n"
      << "[trace]\nfile = \"traces/node.trace\"\n"
      << "[[program]]\nname = \"program\"\ntopology = \"inside\"\nstore = \"journal\"\n"
      << "component = \"obliging\"\n";
  if (setting_.form == ProgramForm::Source) {
    out << "source = \"" + source_root() + "/apps/examples/" << setting_.program << '/'
        << setting_.program << ".pf\"\n";
  } else {
    const char* suffix = setting_.form == ProgramForm::ByHand ? "_by_hand" : "";
    out << "use = \"" << setting_.program << suffix << "\"\n";
  }
}

void ComponentCluster::start(std::uint32_t process) {
  std::vector<std::string> words{command, "run", folder_ / "deployment.toml"};
  for (std::uint32_t i = process; i < setting_.components; i += setting_.processes) {
    words.emplace_back("--node");
    words.push_back(name(i));
  }
  children_[process] = Child{words, folder_ / ("log" + std::to_string(process))};
}

void ComponentCluster::stop(std::uint32_t process) {
  Child& child = children_[process];
  if (child.running()) ::kill(child.pid(), SIGTERM);
  const auto begin = std::chrono::steady_clock::now();
  while (child.running() &&
         std::chrono::steady_clock::now() < begin + std::chrono::seconds{leaving_seconds_max}) {
    std::this_thread::sleep_for(10ms);
  }
  child.kill();
}

ComponentCluster::Verdict ComponentCluster::judge() {
  for (Child& child : children_) child.kill();
  const Ended ended = run(command + " replay " + (folder_ / "deployment.toml").string() + ' ' +
                          (folder_ / "traces").string() + "/* 2>&1");
  return {ended.is_well, ended.output};
}

std::optional<std::uint32_t> ComponentCluster::full_members() const {
  const std::string line =
      command + " oracle status --json " + (folder_ / "deployment.toml").string() + " 2>/dev/null";
  const Json all = Json::parse(run(line).output, nullptr, false);
  if (!all.is_array() || all.empty() || !all[0].contains("map")) return std::nullopt;
  return all[0]["present"].get<std::uint32_t>() -
         static_cast<std::uint32_t>(all[0]["candidates"].size());
}

bool ComponentCluster::submit(std::uint32_t component, const std::string& input) const {
  const auto answer = ask_http(metrics(component), "POST", "/programs/program/input", input, 5s);
  return answer && answer->status == 200;
}

ComponentCluster::Events ComponentCluster::events(std::uint32_t component,
                                                  std::uint64_t after) const {
  const std::string path = "/programs/program/events?after=" + std::to_string(after);
  const auto answer = ask_http(metrics(component), "GET", path, {}, 10s);
  const Json body = answer ? Json::parse(answer->body, nullptr, false) : Json{};
  if (!body.is_object() || !body.contains("events")) return {after, {}};
  return {body["next"].get<std::uint64_t>(), body["events"].dump()};
}

double ComponentCluster::processor_seconds() const {
  double sum = 0;
  for (const Child& child : children_) {
    if (child.pid() > 0) sum += bench::processor_seconds(child.pid());
  }
  return sum;
}

double ComponentCluster::resident_bytes() const {
  double sum = 0;
  for (const Child& child : children_) {
    if (child.pid() > 0) sum += memory_of(child.pid()).anonymous;
  }
  return sum;
}

}  // namespace parley::bench

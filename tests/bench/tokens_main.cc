// SPDX-License-Identifier: Apache-2.0
//
// ./dev bench tokens: what a token of coordinated_phases, compiled, costs on the way that it takes
// in production: a frame, its evidence, a datagram, two threads on loopback. Every hierarchy has
// two components, and a token that is always under way; more of them are more tokens in flight.
#include <fmt/core.h>
#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <thread>

#include "core/api/agents_program.h"
#include "core/host/crypto/sha256.h"
#include "core/host/plugins/loader.h"
#include "core/host/runtime/host.h"
#include "core/host/runtime/http_client.h"
#include "core/host/runtime/log.h"
#include "tests/bench/hierarchy_setting.h"
#include "tests/bench/processes.h"

namespace parley::bench {
namespace {

constexpr PrincipalId leader{0};
constexpr PrincipalId member{1};
const PrincipalSet both{leader, member};

/// Of all hierarchies, as the leader's metrics have them. A round takes two tokens.
double rounds_so_far(const Deployment& deployment) {
  const Result<HttpAnswer> answer =
      ask_http(deployment.principals[leader.value].metrics, "GET", "/metrics", {}, 1s);
  std::istringstream lines{answer ? answer->body : ""};
  double sum = 0;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("parley_properties_round_total{")) continue;
    sum += std::atof(line.c_str() + line.rfind(' '));
  }
  return sum;
}

Deployment make_deployment(const std::string& mechanism, std::size_t hierarchies,
                           const std::filesystem::path& directory) {
  const RuleScope everywhere{both, both, true, {}, {}};
  Deployment deployment;
  deployment.name = "tokens";
  deployment.data_dir = directory;
  const std::vector<std::string> addresses = free_addresses(3);
  deployment.principals = {{"a", addresses[0], addresses[2], ""}, {"b", addresses[1], "", ""}};
  deployment.links = {{.scope = everywhere, .kind = LinkKind::Udp}};
  deployment.authentication = {{everywhere, {{mechanism, {}}}}};
  deployment.topologies = {
      {.name = "rings",
       .topology = {"token_ring", Config{{{"eager", true}, {"deltas", false}, {"direct", true}}}},
       .fanout = 2,
       .period = 100ms,
       .token_bytes_max = 3'000}};
  for (std::size_t i = 0; i < hierarchies; ++i) {
    deployment.programs.push_back(
        {.name = "phases_" + std::to_string(i),
         .program = {"compiled_phases", Config{{{components_constant, both}}}},
         .store = {"memory", {}},
         .topology = "rings"});
  }
  return deployment;
}

/// False, with a message, where the deployment does not run.
bool measure(const Catalogue& plugins, const std::string& mechanism, std::size_t hierarchies,
             double seconds) {
  const std::filesystem::path directory = std::filesystem::temp_directory_path() /
                                          ("parley_bench_tokens." + std::to_string(::getpid()));
  const Deployment deployment = make_deployment(mechanism, hierarchies, directory);
  const auto tables = make_tables(deployment, plugins, &sha256);
  if (!tables) return fmt::print(stderr, "bench_tokens: {}\n", tables.error().message), false;
  auto host = Host::open({.tables = *tables,
                          .nodes = {leader, member},
                          .keys = [](PrincipalId) -> Result<std::unique_ptr<Keys>> {
                            return std::unique_ptr<Keys>{new OneSecret};
                          },
                          .handle_signals = false});
  if (!host) return fmt::print(stderr, "bench_tokens: {}\n", host.error().message), false;
  std::thread running{[&] { static_cast<void>((*host)->run()); }};
  // Until the link is up there are no rounds.
  for (int tries = 0; rounds_so_far(deployment) < 1'000 && tries < 100; ++tries) ::usleep(50'000);
  const double rounds_before = rounds_so_far(deployment);
  const double processor = processor_seconds();
  const double wall = wall_seconds();
  ::usleep(static_cast<useconds_t>(seconds * 1e6));
  const double spent = processor_seconds() - processor;
  const double took = wall_seconds() - wall;
  const double tokens = 2 * (rounds_so_far(deployment) - rounds_before);
  (*host)->stop();
  running.join();
  std::filesystem::remove_all(directory);
  fmt::print("{:>12} {:>10} {:>10.0f} {:>14.2f}\n", mechanism, hierarchies, tokens / took,
             spent * 1e6 / tokens);
  std::fflush(stdout);
  return tokens > 0;
}

int run(double seconds) {
  set_log_level("warn");
  const std::filesystem::path build{PARLEY_BUILD_DIR};
  const LoadedPlugins plugins = load_plugins(
      scan_plugins(std::vector<std::filesystem::path>{build / "plugins", build / "bench_plugins"}));
  fmt::print(
      "CoordinatedPhases between two threads, udp on loopback\n{}\n{:>12} {:>10} {:>10} {:>14}\n",
      PARLEY_BUILD_TYPE, "mechanism", "in flight", "tokens/s", "cpu us/token");
  for (const char* mechanism : {"plain", "hmac_sha256"}) {
    for (const std::size_t hierarchies : {1, 8, 64}) {
      if (!measure(plugins.catalogue, mechanism, hierarchies, seconds)) return 1;
    }
  }
  return 0;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  return parley::bench::run(argc > 1 ? std::atof(argv[1]) : 2);
}

// SPDX-License-Identifier: Apache-2.0
//
// ./dev bench tokens: what a token of coordinated_phases, compiled, costs on the way that it takes
// in production: a frame, its evidence, a datagram, two threads on loopback. Every hierarchy has
// two components, and a token that is always under way; more of them are more tokens in flight.
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <sstream>
#include <thread>

#include "apps/assembly/make_tables.h"
#include "apps/host/http/http_client.h"
#include "apps/host/node/host.h"
#include "apps/host/os/log.h"
#include "core/api/agents_program.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/bench/hierarchy_setting.h"
#include "tests/bench/processes.h"
#include "tests/support/directories.h"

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

void print_row(std::string_view what, std::size_t in_flight, double tokens, double took,
               double spent) {
  fmt::print("{:>12} {:>10} {:>10.0f} {:>14.2f}\n", what, in_flight, tokens / took,
             spent * 1e6 / tokens);
  std::fflush(stdout);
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
  const double tokens = 2 * (rounds_so_far(deployment) - rounds_before);
  const double spent = processor_seconds() - processor;
  const double took = wall_seconds() - wall;
  (*host)->stop();
  running.join();
  std::filesystem::remove_all(directory);
  print_row(mechanism, hierarchies, tokens, took, spent);
  return tokens > 0;
}

/// The least that one token at a time can cost: two threads that wake each other with datagrams.
void measure_datagrams() {
  constexpr int rounds = 50'000;
  std::array<int, 2> sockets{};
  std::array<sockaddr_in, 2> addresses{};
  const auto address = [&](std::size_t i) { return reinterpret_cast<sockaddr*>(&addresses[i]); };
  socklen_t size = sizeof(sockaddr_in);
  for (std::size_t i = 0; i < 2; ++i) {
    sockets[i] = ::socket(AF_INET, SOCK_DGRAM, 0);
    addresses[i].sin_family = AF_INET;
    addresses[i].sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const bool is_bound = ::bind(sockets[i], address(i), size) == 0 &&
                          ::getsockname(sockets[i], address(i), &size) == 0;
    PARLEY_ASSERT(is_bound);
  }
  const auto play = [&](std::size_t self) {
    std::array<char, 100> token{};
    pollfd waiting{.fd = sockets[self], .events = POLLIN, .revents = 0};
    for (int round = 0; round < rounds; ++round) {
      if (self == 0) ::sendto(sockets[0], token.data(), token.size(), 0, address(1), size);
      const bool has_come = ::poll(&waiting, 1, 10'000) == 1 &&
                            ::recv(sockets[self], token.data(), token.size(), 0) > 0;
      PARLEY_ASSERT(has_come);
      if (self == 1) ::sendto(sockets[1], token.data(), token.size(), 0, address(0), size);
    }
  };
  const double processor = processor_seconds();
  const double wall = wall_seconds();
  std::thread other{play, 1};
  play(0);
  other.join();
  print_row("bare udp", 1, 2 * rounds, wall_seconds() - wall, processor_seconds() - processor);
  for (const int socket : sockets) ::close(socket);
}

int run(double seconds) {
  set_log_level("warn");
  const std::filesystem::path build{build_root()};
  const LoadedPlugins plugins = load_plugins(
      scan_plugins(std::vector<std::filesystem::path>{build / "plugins", build / "bench_plugins"}));
  fmt::print(
      "CoordinatedPhases between two threads, udp on loopback\n{}\n{:>12} {:>10} {:>10} {:>14}\n",
      PARLEY_BUILD_TYPE, "mechanism", "in flight", "tokens/s", "cpu us/token");
  measure_datagrams();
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

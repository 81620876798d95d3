// SPDX-License-Identifier: Apache-2.0
//
// Authenticated statements between two processes over one link, against a bare
// Asio echo of the same bytes, alternating in the same run:
//
//   bench_link [--seconds S] [--mechanism hmac_sha256]
//
// A child process runs the answering node; this one runs the asking node. Prints
// the deployment, then one line per number in flight.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <future>
#include <vector>

#include "apps/assembly/make_tables.h"
#include "apps/host/node/host.h"
#include "apps/host/os/log.h"
#include "core/kernel/frame.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/bench/echo/echo.h"
#include "tests/bench/link_asio_echo.h"
#include "tests/bench/processes.h"
#include "tests/support/directories.h"

namespace {

using namespace parley;

constexpr std::uint64_t record_size = 100;
constexpr PrincipalId asker{0};
constexpr PrincipalId answerer{1};

Deployment make_deployment(const std::string& mechanism, const std::string& directory) {
  const PrincipalSet both{asker, answerer};
  Deployment deployment;
  deployment.name = "bench";
  deployment.data_dir = directory;
  const std::vector<std::string> addresses = bench::free_addresses(2);
  deployment.principals = {{"a", addresses[0], "", ""}, {"b", addresses[1], "", ""}};
  deployment.authentication = {{{both, both, true, {}, {}}, {{mechanism, {}}}}};
  deployment.objects = {
      {.name = "traffic",
       .object = {"register", {}},
       .backend = {"echo", {}},
       .store = {"memory", {}},
       .membership = {.epoch = Epoch{1}, .members = both, .order = {asker, answerer}}}};
  return deployment;
}

void print_deployment(const Deployment& deployment, const std::string& mechanism) {
  fmt::print("schema = 1\n[deployment]\nname = \"{}\"\ndata_dir = \"{}\"\n[principals]\n",
             deployment.name, deployment.data_dir);
  for (const PrincipalEntry& entry : deployment.principals) {
    fmt::print("{} = {{ address = \"{}\" }}\n", entry.name, entry.address);
  }
  fmt::print("[groups]\nall = [\"a\", \"b\"]\n");
  fmt::print("[[authentication]]\nbetween = \"all <-> all\"\nmechanisms = [\"{}\"]\n", mechanism);
  fmt::print(
      "[[object]]\nname = \"traffic\"\ntype = \"register\"\nmembers = \"all\"\n"
      "backend = {{ use = \"echo\" }}\nstore = {{ use = \"memory\" }}\n\n");
}

std::unique_ptr<Host> open_host(const std::shared_ptr<const Tables>& tables, PrincipalId node) {
  auto host = Host::open({.tables = tables,
                          .nodes = {node},
                          .keys = [](PrincipalId) -> Result<std::unique_ptr<Keys>> {
                            return std::unique_ptr<Keys>{new bench::OneSecret};
                          },
                          .process = {"bench", PARLEY_BUILD_TYPE, ""},
                          .handle_signals = node == answerer});
  if (host) return std::move(host).value();
  fmt::print(stderr, "bench_link: {}\n", host.error().message);
  std::_Exit(1);
}

/// Seconds for `total` statements and their echoes; negative: no answer.
double time_parley(Host& host, std::uint64_t total, std::uint64_t in_flight) {
  std::promise<bool> done;
  const auto start = std::chrono::steady_clock::now();
  host.request(asker, object_instance(0), echo::port_ask, echo::ask(total, in_flight, record_size),
               60s, [&](std::optional<SharedBytes> value) { done.set_value(value.has_value()); });
  const bool answered = done.get_future().get();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  return answered ? took.count() : -1;
}

/// Bytes of one statement on the link, header and evidence included.
std::size_t statement_size() {
  const Statement statement{.instance = object_instance(0),
                            .type = echo::type_ask,
                            .issuer = asker,
                            .verifiers = {answerer},
                            .auditors = {},
                            .record = SharedBytes{Bytes(record_size, 0)}};
  return 8 + frame_size({encode_body(statement, {}), SharedBytes{Bytes(32, 0)}});
}

/// Which port the server's process listens on, told through the pipe.
std::uint16_t read_port(int from) {
  std::uint16_t port = 0;
  if (::read(from, &port, sizeof(port)) != sizeof(port)) std::_Exit(1);
  return port;
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

void compare(Host& host, std::uint16_t port, std::uint64_t in_flight, double seconds) {
  constexpr int rounds = 5;
  const std::size_t size = statement_size();
  // As many as take about the time wanted, guessed from a first short run.
  const std::uint64_t probe = 2'000 * std::max<std::uint64_t>(1, in_flight / 4);
  const double probed = time_parley(host, probe, in_flight);
  const auto total = static_cast<std::uint64_t>(static_cast<double>(probe) * seconds / probed);
  std::vector<double> parley_times;
  std::vector<double> asio_times;
  std::vector<double> ratios;
  for (int round = 0; round < rounds; ++round) {
    parley_times.push_back(time_parley(host, total, in_flight) / static_cast<double>(total));
    asio_times.push_back(bench::time_asio_echo(port, size, total, in_flight) /
                         static_cast<double>(total));
    ratios.push_back(parley_times.back() / asio_times.back());
  }
  const double ours = median(parley_times);
  const double theirs = median(asio_times);
  fmt::print("{:>9} {:>8} {:>14.2f} {:>14.2f} {:>7.2f} {:>18.0f} {:>18.0f}\n", in_flight, total,
             ours * 1e6, theirs * 1e6, median(ratios), 1 / ours, 2 / ours);
}

}  // namespace

int main(int argc, char** argv) {
  double seconds = 1;
  std::string mechanism = "hmac_sha256";
  for (int i = 1; i + 1 < argc; i += 2) {
    if (std::strcmp(argv[i], "--seconds") == 0) seconds = std::atof(argv[i + 1]);
    if (std::strcmp(argv[i], "--mechanism") == 0) mechanism = argv[i + 1];
  }
  set_log_level("warn");
  int ends[2];
  if (::pipe(ends) != 0) return 1;
  const bench::ChildProcess asio_server{[&] { bench::run_asio_echo_server(ends[1]); }};
  const std::uint16_t port = read_port(ends[0]);

  const std::filesystem::path build{parley::build_root()};
  const std::vector<std::filesystem::path> directories{build / "plugins", build / "bench_plugins"};
  const LoadedPlugins plugins = load_plugins(scan_plugins(directories));
  const std::string directory =
      (std::filesystem::temp_directory_path() / ("parley_bench_link." + std::to_string(::getpid())))
          .string();
  const Deployment deployment = make_deployment(mechanism, directory);
  auto tables = make_tables(deployment, plugins.catalogue, &sha256);
  if (!tables) {
    fmt::print(stderr, "bench_link: {}\n", tables.error().message);
    return 1;
  }
  const bench::ChildProcess answering{
      [&] { static_cast<void>(open_host(*tables, answerer)->run()); }};
  {
    const auto host = open_host(*tables, asker);
    std::thread running{[&] { static_cast<void>(host->run()); }};
    print_deployment(deployment, mechanism);
    fmt::print("{}, {} CPUs, {} B records, {} B per statement on the link\n", PARLEY_BUILD_TYPE,
               std::thread::hardware_concurrency(), record_size, statement_size());
    // Until the link is up statements are lost, and so is the answer.
    while (time_parley(*host, 1, 1) < 0) {
    }
    fmt::print("{:>9} {:>8} {:>14} {:>14} {:>7} {:>18} {:>18}\n", "in flight", "total",
               "parley us/trip", "asio us/trip", "ratio", "round trips/s", "statements/s");
    for (const std::uint64_t in_flight : {1, 16, 256}) compare(*host, port, in_flight, seconds);
    host->stop();
    running.join();
  }
  std::filesystem::remove_all(directory);
  return 0;
}

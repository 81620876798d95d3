// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/backend_tour.h"

#include <fmt/format.h>

#include <limits>
#include <sstream>
#include <thread>

#include "apps/host/startup/exit_codes.h"
#include "tests/torture/lasting_clients.h"
#include "tests/torture/workload.h"

namespace parley::torture {
namespace {

constexpr std::uint64_t tour_batch_keys = 1'000;
constexpr std::chrono::seconds tour_patience{60};
constexpr std::uint32_t kills_per_handover_max = 4;

double in_milliseconds(Clock::duration span) {
  return std::chrono::duration<double, std::milli>(span).count();
}

class BackendTour {
 public:
  BackendTour(const Options& options, Cluster& cluster, Ledger& ledger,
              const std::atomic<bool>& stopping)
      : options_(options),
        cluster_(cluster),
        ledger_(ledger),
        stopping_(stopping),
        prng_(options.seed) {}

  void run(HistoryFile& history) {
    report(fmt::format("loading {} keys into {}", options_.keys, options_.backend));
    if (!visit_keys(true)) return cluster_.note("the keys could not be loaded");
    Workload workload{{.clients = options_.clients,
                       .addresses = cluster_.addresses(),
                       .request_timeout = options_.request_timeout()},
                      prng_.fork(),
                      history,
                      ledger_};
    std::string from = options_.backend;
    for (const std::string& to : options_.tour) {
      if (!hand_over(std::exchange(from, to), to)) return;
    }
    if (!options_.kills) {
      std::uint64_t failed = 0;
      for (const auto& [name, count] : history.outcomes()) failed += count.fail + count.info;
      report(fmt::format("calls that failed during the handovers: {}", failed));
      if (failed > 0) cluster_.note("calls failed although no node was killed");
      measure_failover();
    }
    workload.stop();
    if (!cluster_.await_serving() || !visit_keys(false))
      return cluster_.note("loaded keys are missing or changed");
    report(fmt::format("all {} loaded keys have their values", options_.keys));
  }

 private:
  static void report(const std::string& line) {
    fmt::print("{}\n", line);
    static_cast<void>(std::fflush(stdout));
  }

  /// Writes the keys, or reads them back.
  bool visit_keys(bool writes) const {
    RespClient client;
    if (!client.connect(cluster_.addresses().front(), tour_patience)) return false;
    for (std::uint64_t first = 0; first < options_.keys; first += tour_batch_keys) {
      std::vector<RespClient::Words> batch;
      for (std::uint64_t i = first; i < std::min(first + tour_batch_keys, options_.keys); ++i) {
        batch.push_back({writes ? "SET" : "GET", fmt::format("key:{}", i)});
        if (writes) batch.back().push_back("value of " + batch.back()[1]);
      }
      if (stopping_ || !client.send(batch, tour_patience)) return false;
      for (const RespClient::Words& words : batch) {
        if (client.next_reply(tour_patience).text != (writes ? "OK" : "value of " + words[1]))
          return false;
      }
    }
    return true;
  }

  bool hand_over(const std::string& from, const std::string& to) {
    std::optional<LastingClients> lasting;
    if (!options_.kills) lasting.emplace(cluster_.addresses());
    ledger_.watch();
    kills_ = 0;
    const Clock::time_point began = Clock::now();
    if (!apply(to, from == to)) return false;
    const Clock::duration longest = ledger_.longest_write();
    longest_write_ = std::max(longest_write_, longest);
    report(fmt::format("{} -> {}: {:.1f} s, longest write {:.0f} ms{}", from, to,
                       in_milliseconds(Clock::now() - began) / 1'000, in_milliseconds(longest),
                       options_.kills ? fmt::format(", {} kills", kills_) : ""));
    if (!ledger_.recovered_after())
      cluster_.note("no write succeeded during the handover to " + to);
    if (!lasting) return true;
    for (const std::string& finding : lasting->finish(to))
      cluster_.note(fmt::format("{} -> {}: {}", from, to, finding));
    return true;
  }

  /// The command is repeated if its node was killed, and then attaches to the running change.
  bool apply(const std::string& backend, bool renews) {
    const std::filesystem::path log = cluster_.folder() / "apply.log";
    const std::filesystem::path file = cluster_.host_of(0) / "next.toml";
    Command command{.words = {options_.programs + "/parley", "apply", file}, .output = log};
    if (renews) command.words.insert(command.words.end(), {"--renew", "kv"});
    if (const Status written = cluster_.write_deployment(file, backend); !written) {
      cluster_.note(written.error().message);
      return false;
    }
    constexpr int running = std::numeric_limits<int>::min();
    int status = exit_code::unavailable;
    for (std::uint32_t attempt = 0; status == exit_code::unavailable && attempt <= 2 * kills_;
         ++attempt) {
      for (std::size_t node = 0; node < cluster_.size(); ++node)
        cluster_.await_ready(node, stopping_);
      Child child{command};
      for (status = running; status == running && !stopping_;) {
        status = child.wait(static_cast<int>(100 + prng_.below(1'500))).value_or(running);
        cluster_.look_after();
        if (status == running && options_.kills && kills_ < kills_per_handover_max) kill_one();
      }
    }
    if (status == exit_code::ok) return true;
    std::ostringstream text;
    text << std::ifstream{log}.rdbuf();
    cluster_.note(fmt::format("parley apply exited with {}:\n{}", status, text.str()));
    return false;
  }

  void kill_one() {
    const std::size_t node = prng_.below(cluster_.size());
    ++kills_;
    cluster_.kill(node);
    std::this_thread::sleep_for(std::chrono::milliseconds{prng_.below(1'500)});
    cluster_.start(node);
  }

  /// One of the first three nodes leads, so each of them is killed in turn.
  void measure_failover() {
    Clock::duration longest{};
    for (std::size_t node = 0; node < 3; ++node) {
      cluster_.kill(node);
      ledger_.watch();
      const Clock::time_point end = Clock::now() + tour_patience;
      while (!ledger_.recovered_after() && !stopping_ && Clock::now() < end)
        std::this_thread::sleep_for(std::chrono::milliseconds{10});
      if (!ledger_.recovered_after()) cluster_.note("no write succeeded after one node was killed");
      longest = std::max(longest, ledger_.recovered_after().value_or(longest));
      cluster_.start(node);
      cluster_.await_ready(node, stopping_);
    }
    report(
        fmt::format("longest write in a handover: {:.0f} ms; a failover after kill -9: {:.0f} ms",
                    in_milliseconds(longest_write_), in_milliseconds(longest)));
  }

  const Options& options_;
  Cluster& cluster_;
  Ledger& ledger_;
  const std::atomic<bool>& stopping_;
  Prng prng_;
  std::uint32_t kills_ = 0;
  Clock::duration longest_write_{};
};

}  // namespace

void run_backend_tour(const Options& options, Cluster& cluster, HistoryFile& history,
                      Ledger& ledger, const std::atomic<bool>& stopping) {
  BackendTour{options, cluster, ledger, stopping}.run(history);
}

}  // namespace parley::torture

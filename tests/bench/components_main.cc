// SPDX-License-Identifier: Apache-2.0
//
// ./dev bench components: protocols over properties on real processes over loopback: left alone,
// while some of them are killed and come back, and while some join. In the end all that every
// node recorded is held against what the program promises, as in simulation.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <optional>
#include <thread>

#include "tests/bench/components/rounds.h"

namespace parley::bench {
namespace {

constexpr double start_patience = 180;

const std::vector<Exchange> exchanges{
    {"coordinated_phases", "", "Phase("},
    {"cleanup", "Receive_each", "Cleanup_each(", ProgramForm::ByHand},
    {"cleanup", "Receive_each", "Cleanup_each("},
    {"cleanup", "Receive_each", "Cleanup_each(", ProgramForm::Source},
    {"reliable_multicast", "Receive_each", "Cleanup_each(", ProgramForm::ByHand},
    {"reliable_multicast", "Receive_each", "Cleanup_each("},
    {"reliable_groups", "Receive_each", "Cleanup_each(", ProgramForm::Compiled, 1},
    {"reliable_groups", "Receive_each", "Cleanup_each(", ProgramForm::Compiled, 1'000},
    {"virtual_synchrony", "Receive_each", "Cleanup_each("},
    {"state_machine", "Got_each", "Apply_each("},
    {"certified_transactions", "Receive_each", "Apply_each("},
};

struct Load {
  double seconds = 20;  ///< Of each row.
  double every = 4;     ///< Between two kills, or joins; 0: there are none.
  std::uint64_t batch = 1'000;
  bool judges = true;
};

void sleep_for(double seconds) {
  std::this_thread::sleep_for(std::chrono::duration<double>(seconds));
}

/// Seconds until everybody counts; nullopt: that takes too long.
std::optional<double> wait_for_all(const ComponentCluster& cluster) {
  const double begin = seconds_now();
  while (seconds_now() < begin + start_patience) {
    if (cluster.full_members() == cluster.components()) return seconds_now() - begin;
    sleep_for(0.5);
  }
  return std::nullopt;
}

/// One after the other; never the last, where rounds are watched. Of the first three each has a
/// replica of the Oracle.
std::uint32_t victim(const ComponentCluster& cluster, std::uint32_t number) {
  return number % (cluster.processes() - 1);
}

/// What else happens during a row. From the thread that started the children, which end with it.
class Meanwhile {
 public:
  virtual ~Meanwhile() = default;
  virtual const char* name() const = 0;
  virtual void before() {}
  virtual void during() {}
};

class Nothing final : public Meanwhile {
 public:
  const char* name() const override { return "nothing"; }
};

class Kills final : public Meanwhile {
 public:
  Kills(ComponentCluster& cluster, const Load& load) : cluster_(cluster), load_(load) {}
  const char* name() const override { return "kills"; }
  void during() override {
    std::uint32_t kills = 0;
    for (const double end = seconds_now() + load_.seconds; seconds_now() < end; ++kills) {
      cluster_.kill(victim(cluster_, kills));
      sleep_for(load_.every / 2);
      cluster_.start(victim(cluster_, kills));
      sleep_for(load_.every / 2);
    }
  }

 private:
  ComponentCluster& cluster_;
  const Load& load_;
};

class Joins final : public Meanwhile {
 public:
  Joins(ComponentCluster& cluster, const Load& load)
      : cluster_(cluster),
        load_(load),
        count_(static_cast<std::uint32_t>(load.seconds / load.every)) {}
  const char* name() const override { return "joins"; }
  void before() override {
    for (std::uint32_t i = 0; i < count_; ++i) cluster_.stop(victim(cluster_, i));
  }
  void during() override {
    for (std::uint32_t i = 0; i < count_; ++i) {
      cluster_.start(victim(cluster_, i));
      sleep_for(load_.every);
    }
  }

 private:
  ComponentCluster& cluster_;
  const Load& load_;
  std::uint32_t count_;
};

void print_row(const Exchange& exchange, const Meanwhile& meanwhile, const Rounds& rounds,
               const ComponentCluster& cluster, double processors) {
  fmt::print("{:<34} {:<8} {:>9.1f} {:>8.0f} {:>8.0f} {:>8.0f} {:>8.2f} {:>6.0f}\n",
             exchange.title(), meanwhile.name(), rounds.per_second(), rounds.mean() * 1e3,
             rounds.latency(99) * 1e3, rounds.latency(100) * 1e3, processors,
             cluster.resident_bytes() / 1e6);
  std::fflush(stdout);
}

void measure_alone(const ComponentCluster& cluster, const Exchange& exchange, const Load& load,
                   Rounds& rounds) {
  const double spent_before = cluster.processor_seconds();
  const double begin = seconds_now();
  rounds.run(load.seconds);
  const double spent = cluster.processor_seconds() - spent_before;
  print_row(exchange, Nothing{}, rounds, cluster, spent / (seconds_now() - begin));
}

/// False: afterwards not all came together again.
bool measure_with(Meanwhile& meanwhile, ComponentCluster& cluster, const Exchange& exchange,
                  const Load& load, Rounds& rounds) {
  meanwhile.before();
  {
    const std::jthread caller{[&] { rounds.run(load.seconds); }};
    meanwhile.during();
  }
  // Who was killed took its account along.
  print_row(exchange, meanwhile, rounds, cluster, 0);
  return wait_for_all(cluster).has_value();
}

/// What is wrong; empty: nothing.
std::string measure(ComponentCluster& cluster, const Exchange& exchange, const Load& load) {
  for (std::uint32_t i = 0; i < cluster.processes(); ++i) cluster.start(i);
  const std::optional<double> started = wait_for_all(cluster);
  const auto missing = [&] {
    return fmt::format("after {} s only {} of {} components are full members", start_patience,
                       cluster.full_members().value_or(0), cluster.components());
  };
  if (!started) return missing();
  Rounds rounds{cluster, exchange, load.batch};
  measure_alone(cluster, exchange, load, rounds);
  if (load.every > 0) {
    Kills kills{cluster, load};
    if (!measure_with(kills, cluster, exchange, load, rounds)) return missing();
    Joins joins{cluster, load};
    if (!measure_with(joins, cluster, exchange, load, rounds)) return missing();
  }
  if (!load.judges) return {};
  const ComponentCluster::Verdict verdict = cluster.judge();
  if (!verdict.holds) return verdict.words;
  fmt::print("  all are full members after {:.0f} s; {}", *started, verdict.words);
  return {};
}

int measure_all(const ClusterSetting& setting, const Load& load) {
  const std::filesystem::path folder =
      setting.folder / ("parley_components." + std::to_string(::getpid()));
  clean_up_on_signals(folder);
  fmt::print("{} components in {} processes, {} every {}; {} messages per round; {}\n",
             setting.components, setting.processes, setting.topology, setting.period, load.batch,
             PARLEY_BUILD_TYPE);
  fmt::print("{:<34} {:<8} {:>9} {:>8} {:>8} {:>8} {:>8} {:>6}\n", "protocol", "besides", "per s",
             "mean ms", "p99 ms", "worst ms", "cpu s/s", "MB");
  for (const Exchange& exchange : exchanges) {
    if (!setting.program.empty() && setting.program != exchange.program) continue;
    ClusterSetting own = setting;
    own.program = exchange.program;
    own.form = exchange.form;
    own.folder = folder;
    ComponentCluster cluster{own};
    const std::string fault = measure(cluster, exchange, load);
    if (fault.empty()) continue;
    fmt::print(stderr, "{}: {}\n", exchange.title(), fault);
    return 1;
  }
  return 0;
}

int run(int argc, char** argv) {
  // One disk would stand for those of all machines.
  ClusterSetting setting{.program = "", .folder = "/dev/shm"};
  Load load;
  CLI::App app{"Benchmark .pf protocols on real processes"};
  app.add_option("--components", setting.components)->check(CLI::Range(4, 2'000));
  app.add_option("--processes", setting.processes)->check(CLI::Range(4, 200));
  app.add_option("--port", setting.port, "First port; each component uses two");
  app.add_option("--program", setting.program, "Run only this program");
  app.add_option("--data", setting.folder, "Directory for the processes' data")
      ->check(CLI::ExistingDirectory);
  app.add_option("--topology", setting.topology, "Plugin");
  app.add_option("--period", setting.period, "Time between rounds");
  app.add_option("--seconds", load.seconds, "Duration of each row, in seconds");
  app.add_option("--every", load.every,
                 "Seconds between kills in the second row and between joins in the third; 0 runs "
                 "only the first row");
  app.add_option("--batch", load.batch, "Messages per round");
  app.add_flag("--judge,!--no-judge", load.judges,
               "Check the run against the program's guarantees");
  CLI11_PARSE(app, argc, argv);
  return measure_all(setting, load);
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  return parley::bench::run(argc, argv);
}

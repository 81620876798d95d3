// SPDX-License-Identifier: Apache-2.0
//
// Where the time of a committed call goes, with stopwatches around what the kernel calls. They
// cost something themselves, which is measured and taken off, so these runs are not those that
// say how fast it is.
#include <fmt/format.h>
#include <sys/mman.h>

#include <new>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/child.h"
#include "tests/bench/mommie/paxos_forms.h"
#include "tests/bench/mommie/setting.h"
#include "tests/bench/mommie/stopwatch.h"
#include "tests/bench/propose/parley_cluster.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr std::size_t in_flight[] = {1, 64};

/// By node, in memory that all three processes share.
using AllTimes = std::array<Times, cluster_size>;

AllTimes& shared_times() {
  static AllTimes* const times = [] {
    void* memory = ::mmap(nullptr, sizeof(AllTimes), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    PARLEY_ASSERT(memory != MAP_FAILED);
    return new (memory) AllTimes{};
  }();
  return *times;
}

const Catalogue& timed_plugins(PrincipalId node) {
  // By node: a process that is forked later has what this one made.
  static std::array<const Catalogue*, cluster_size> made{};
  const Catalogue*& plugins = made[node.value];
  if (plugins == nullptr) {
    plugins = new Catalogue(with_stopwatches(paxos_forms_plugins(), shared_times()[node.value]));
  }
  return *plugins;
}

struct Sum {
  double calls = 0;
  double ticks = 0;
  double bytes = 0;
  Sum& operator+=(const Sum& other) {
    calls += other.calls;
    ticks += other.ticks;
    bytes += other.bytes;
    return *this;
  }
  friend Sum operator-(const Sum& left, const Sum& right) {
    return {left.calls - right.calls, left.ticks - right.ticks, left.bytes - right.bytes};
  }
};

/// Everything that was counted up to now.
struct Sample {
  std::array<std::array<Sum, parts_count>, cluster_size> nodes{};
  ProcessorTime processor{};
  std::uint64_t ticks = ticks_now();
  Clock::time_point at = Clock::now();

  explicit Sample(const std::vector<pid_t>& processes) {
    for (std::size_t node = 0; node < cluster_size; ++node) {
      for (std::size_t part = 0; part < parts_count; ++part) {
        const Spent& spent = shared_times()[node].parts[part];
        nodes[node][part] = {static_cast<double>(spent.calls), static_cast<double>(spent.ticks),
                             static_cast<double>(spent.bytes)};
      }
    }
    for (const pid_t process : processes) processor += processor_time(process);
  }
};

/// What a stopwatch costs: as much of it as it measures itself, and all of it.
struct Overhead {
  double inside = 0;
  double whole = 0;
};

Overhead stopwatch_overhead() {
  constexpr int times = 1'000'000;
  Spent spent;
  const std::uint64_t began = ticks_now();
  for (int i = 0; i < times; ++i) const Stopwatch watch{spent};
  return {static_cast<double>(spent.ticks) / times,
          static_cast<double>(ticks_now() - began) / times};
}

/// Encoding and decoding of a frame with so large a record, in microseconds.
double frame_cost(std::size_t record_size) {
  constexpr int times = 100'000;
  const Bytes record(record_size, 'x');
  const Statement statement{.instance = object_instance(0),
                            .type = StatementType{1},
                            .issuer = PrincipalId{0},
                            .verifiers = {PrincipalId{1}},
                            .auditors = {},
                            .record = SharedBytes{record}};
  const SharedBytes evidence{Bytes(32, 1)};
  Bytes bytes;
  std::size_t decoded = 0;
  const auto began = Clock::now();
  for (int i = 0; i < times; ++i) {
    bytes.clear();
    append_frame(bytes, {encode_body(statement, {}), evidence});
    decoded += decode_frame(bytes, cluster_size).ok() ? 1 : 0;
  }
  PARLEY_ASSERT(decoded == times);
  return std::chrono::duration<double, std::micro>(Clock::now() - began).count() / times;
}

struct Cost {
  const char* name;
  double microseconds;  ///< Of all three processors for a call.
};

/// What happened between two samples, for one call.
class Costs {
 public:
  Costs(const Sample& before, const Sample& after, std::uint64_t calls)
      : calls_(static_cast<double>(std::max<std::uint64_t>(calls, 1))),
        ticks_per_us_(static_cast<double>(after.ticks - before.ticks) /
                      std::chrono::duration<double, std::micro>(after.at - before.at).count()),
        processor_(after.processor - before.processor) {
    for (std::size_t node = 0; node < cluster_size; ++node) {
      for (std::size_t part = 0; part < parts_count; ++part) {
        nodes_[node][part] = after.nodes[node][part] - before.nodes[node][part];
      }
    }
  }

  std::vector<Cost> processor() const {
    const Overhead overhead = stopwatch_overhead();
    const auto own = [&](Part part) {
      const Sum sum = all(part);
      return per_call(sum.ticks - sum.calls * overhead.inside);
    };
    double stopwatches = 0;
    double inner = 0;  // What the machine's own stopwatch saw of its role's.
    for (const Part part : {Part::Reading, Part::Conditions, Part::Bodies}) {
      inner += per_call(all(part).ticks + all(part).calls * (overhead.whole - overhead.inside));
      stopwatches += per_call(all(part).calls * overhead.whole);
    }
    for (const Part part : {Part::Machine, Part::Sealing}) {
      stopwatches += per_call(all(part).calls * overhead.whole);
    }
    const Sum sealed = all(Part::Sealing);
    // Each frame is sealed once and checked once.
    const double frames = sealed.calls / 2 / calls_;
    const auto record_size = static_cast<std::size_t>(sealed.bytes / std::max(sealed.calls, 1.0));
    std::vector<Cost> costs{{"engine, or machine by hand", own(Part::Machine) - inner},
                            {"role: reading records", own(Part::Reading)},
                            {"role: conditions", own(Part::Conditions)},
                            {"role: bodies", own(Part::Bodies)},
                            {"authentication", own(Part::Sealing)},
                            {"frames", frames * frame_cost(record_size)}};
    double known = stopwatches;
    for (const Cost& cost : costs) known += cost.microseconds;
    costs.push_back({"kernel and host", processor_.user * 1e6 / calls_ - known});
    costs.push_back({"system calls", processor_.system * 1e6 / calls_});
    return costs;
  }

  double frames() const { return all(Part::Sealing).calls / 2 / calls_; }
  /// Writes with their syncs, by the leader and by one follower.
  double writes(std::size_t node) const { return of(node, Part::Storing).calls / calls_; }
  double write_us(std::size_t node) const {
    const Sum sum = of(node, Part::Storing);
    return sum.ticks / ticks_per_us_ / std::max(sum.calls, 1.0);
  }

 private:
  const Sum& of(std::size_t node, Part part) const {
    return nodes_[node][static_cast<std::size_t>(part)];
  }
  Sum all(Part part) const {
    Sum sum;
    for (std::size_t node = 0; node < cluster_size; ++node) sum += of(node, part);
    return sum;
  }
  double per_call(double ticks) const { return ticks / ticks_per_us_ / calls_; }

  std::array<std::array<Sum, parts_count>, cluster_size> nodes_{};
  double calls_;
  double ticks_per_us_;
  ProcessorTime processor_;
};

struct Column {
  std::vector<Cost> costs{};
  json facts{};
};

/// One for each number in flight.
std::vector<Column> measure(const PaxosForm& form, const MommieSetting& setting) {
  std::vector<Column> columns;
  {
    ParleyCluster cluster{{.plugins = timed_plugins,
                           .backend = form.backend,
                           .options = form.options,
                           .store = setting.store},
                          setting.data};
    for (const std::size_t count : in_flight) {
      cluster.propose({.in_flight = count, .warm_up = Seconds{0}, .duration = setting.warm_up});
      const Sample before{cluster.processes()};
      const Proposed proposed = cluster.propose(
          {.in_flight = count, .warm_up = Seconds{0}, .duration = setting.duration});
      const Costs costs{before, Sample{cluster.processes()}, proposed.done};
      Column column{.costs = costs.processor()};
      double sum = 0;
      json parts;
      for (const Cost& cost : column.costs) {
        parts[cost.name] = cost.microseconds;
        sum += cost.microseconds;
      }
      column.facts = {{"form", form.name},
                      {"in_flight", count},
                      {"processor_us", parts},
                      {"processor_sum_us", sum},
                      {"us_between_calls", 1e6 / std::max(proposed.rate(), 1.0)},
                      {"frames", costs.frames()},
                      {"leader_writes", costs.writes(0)},
                      {"leader_write_us", costs.write_us(0)},
                      {"follower_writes", costs.writes(1)},
                      {"follower_write_us", costs.write_us(1)}};
      columns.push_back(std::move(column));
    }
  }
  std::filesystem::remove_all(setting.data);
  return columns;
}

void print(const std::vector<PaxosForm>& forms, const std::vector<std::vector<Column>>& measured,
           std::size_t point) {
  fmt::print("\ncosts of a call, {} in flight\n  {:<32}", in_flight[point], "");
  for (const PaxosForm& form : forms) fmt::print(" {:>12}", form.name);
  const auto row = [&](const char* name, const auto& value) {
    fmt::print("\n  {:<32}", name);
    for (const std::vector<Column>& columns : measured) {
      fmt::print(" {:>12.2f}", value(columns[point]));
    }
  };
  const auto fact = [&](const char* name, const char* key) {
    row(name, [&](const Column& column) { return column.facts.at(key).get<double>(); });
  };
  const std::vector<Cost>& names = measured.front()[point].costs;
  for (std::size_t i = 0; i < names.size(); ++i) {
    row(names[i].name, [&](const Column& column) { return column.costs[i].microseconds; });
  }
  fact("= processor us, three nodes", "processor_sum_us");
  fact("us from one call to the next", "us_between_calls");
  fact("frames", "frames");
  fact("synced writes of the leader", "leader_writes");
  fact("  us each", "leader_write_us");
  fact("synced writes of a follower", "follower_writes");
  fact("  us each", "follower_write_us");
  fmt::print("\n");
}

}  // namespace

json measure_costs(const MommieSetting& setting) {
  shared_times();  // Before there are other processes.
  const std::vector<PaxosForm> forms = paxos_forms();
  std::vector<std::vector<Column>> measured;
  json result = json::array();
  for (const PaxosForm& form : forms) {
    measured.push_back(measure(form, setting));
    for (const Column& column : measured.back()) result.push_back(column.facts);
  }
  for (std::size_t point = 0; point < std::size(in_flight); ++point) print(forms, measured, point);
  return result;
}

}  // namespace parley::bench

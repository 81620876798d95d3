// SPDX-License-Identifier: Apache-2.0
//
// The store's speed targets: three nodes of multi_paxos against one durable redis-server, and
// against themselves with more keys, a slow disk or a compiled backend. The two sides
// of a ratio run right after each other, in an order that alternates from round to round. The
// report is one Markdown table. A missed target does not change the exit status.
#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <nlohmann/json.hpp>

#include "tests/bench/kv/rounds.h"
#include "tests/bench/kv/setting.h"
#include "tests/bench/kv/system_calls.h"

namespace parley::bench::targets {
namespace {

using nlohmann::json;

constexpr std::size_t many_clients = 64;
constexpr std::size_t pipelined = 16;
constexpr Seconds unlimited{600};

/// A bound on the ratio, or on Parley's own figure. 0: none.
struct Bound {
  double ratio_min = 0;
  double ratio_max = 0;
  double own_max = 0;
};

struct Row {
  std::string workload;
  std::string unit;
  std::string baseline;
  Bound bound{};
  std::vector<double> own{};  ///< By round.
  std::vector<double> other{};
};

/// A running system, and where its clients connect.
struct Side {
  System& system;
  Target target;
};

/// So many SETs of random keys, however long they take.
Workload counted(std::uint64_t keys, std::uint64_t requests, std::size_t pipeline) {
  return {.clients = many_clients,
          .pipeline = pipeline,
          .keys = keys,
          .warm_up = Seconds{0},
          .duration = unlimited,
          .requests = std::max<std::uint64_t>(requests, 1)};
}

class Run {
 public:
  explicit Run(const Setting& setting) : setting_(setting) {}

  void small_store();
  void large_store();
  void growth();
  void compiled_backend();
  void slow_disk();
  json report() const;
  /// Stops the systems, and removes their data.
  void end_section();

 private:
  std::optional<Side> start(std::unique_ptr<System> system);
  std::optional<Side> start_parley(ParleyOptions options = {});
  std::optional<Side> start_redis() { return start(make_redis(folder())); }
  std::filesystem::path folder() { return setting_.data / std::to_string(++folders_); }
  Workload timed(Operation operation, std::size_t clients, std::uint64_t keys) const;
  Measured load(const Side& side, Workload workload);
  void fill(const Side& side, std::uint64_t keys);
  void compare(Row row, const std::function<double()>& own, const std::function<double()>& other);
  void compare_rates(Row row, const Side& own, const Side& other, const Workload& workload);
  void count_system_calls(const Side& parley, const Side& redis, const Workload& workload);

  const Setting& setting_;
  std::vector<std::unique_ptr<System>> systems_;
  std::vector<Row> rows_;
  std::vector<std::string> errors_;
  std::vector<std::string> skipped_;
  std::uint64_t seed_ = 0;
  int folders_ = 0;
};

std::optional<Side> Run::start(std::unique_ptr<System> system) {
  System& started = *systems_.emplace_back(std::move(system));
  if (const std::optional<std::string> error = started.start()) {
    errors_.push_back(started.name() + ": " + *error);
    return std::nullopt;
  }
  return Side{started, started.at(started.leader())};
}

std::optional<Side> Run::start_parley(ParleyOptions options) {
  options.build = setting_.build;
  if (options.store_keys.empty()) options.store = setting_.store;
  return start(std::make_unique<Parley>(options, folder()));
}

void Run::end_section() {
  for (const auto& system : std::exchange(systems_, {})) system->stop();
}

Workload Run::timed(Operation operation, std::size_t clients, std::uint64_t keys) const {
  const double scale = setting_.quick ? 0.25 : 1;
  return {.operation = operation,
          .clients = clients,
          .keys = keys,
          .warm_up = setting_.warm_up * scale / 2,
          .duration = setting_.duration * scale};
}

Measured Run::load(const Side& side, Workload workload) {
  workload.seed = ++seed_;
  Measured measured = run_load(side.target, workload);
  if (measured.failed > 0 || measured.done == 0) {
    errors_.push_back(side.system.name() + ": " +
                      (measured.error.empty() ? "no request was answered" : measured.error));
  }
  side.system.await_background_work();
  return measured;
}

void Run::fill(const Side& side, std::uint64_t keys) {
  Workload workload = counted(keys, keys, pipelined);
  workload.in_order = true;
  static_cast<void>(load(side, workload));
}

void Run::compare(Row row, const std::function<double()>& own,
                  const std::function<double()>& other) {
  fmt::print(stderr, "targets: {}\n", row.workload);
  for (int round = 0; round < setting_.rounds; ++round) {
    if (round % 2 == 0) row.own.push_back(own());
    row.other.push_back(other());
    if (round % 2 == 1) row.own.push_back(own());
  }
  rows_.push_back(std::move(row));
}

void Run::compare_rates(Row row, const Side& own, const Side& other, const Workload& workload) {
  compare(
      std::move(row), [&] { return load(own, workload).rate(); },
      [&] { return load(other, workload).rate(); });
}

void Run::count_system_calls(const Side& parley, const Side& redis, const Workload& workload) {
  const auto per_request = [&](const Side& side) -> std::optional<double> {
    std::deque<SystemCallCounter> counters;
    for (std::size_t i = 0; i < side.system.nodes(); ++i) counters.emplace_back(side.system.pid(i));
    if (!counters.front().count()) return std::nullopt;
    Workload whole = workload;
    whole.warm_up = Seconds{0};
    const auto done =
        static_cast<double>(std::max<std::uint64_t>(run_load(side.target, whole).done, 1));
    double calls = 0;
    for (const SystemCallCounter& counter : counters) calls += counter.count().value_or(0);
    side.system.await_background_work();
    return calls / done;
  };
  const std::string name = fmt::format("System calls of all nodes per SET, {} client{}",
                                       workload.clients, workload.clients == 1 ? "" : "s");
  const std::optional<double> own = per_request(parley);
  const std::optional<double> other = per_request(redis);
  if (own && other) return rows_.push_back({name, "calls", "Redis", {}, {*own}, {*other}});
  skipped_.push_back(name + ": counting needs root, and tracefs at /sys/kernel/tracing");
}

void Run::small_store() {
  const std::optional<Side> parley = start_parley();
  const std::optional<Side> redis = start_redis();
  if (!parley || !redis) return;
  const std::uint64_t keys = std::max<std::uint64_t>(setting_.keys / 10, 1);
  for (const Side* side : {&*parley, &*redis}) fill(*side, keys);
  const Workload one = timed(Operation::Put, 1, keys);
  const Workload many = timed(Operation::Put, many_clients, keys);
  compare_rates({"SET, 1 client", "1/s", "Redis", {0.65}}, *parley, *redis, one);
  compare_rates({"SET, 64 clients, " + grouped(keys) + " keys", "1/s", "Redis", {0.65}}, *parley,
                *redis, many);
  for (const Workload* workload : {&one, &many}) count_system_calls(*parley, *redis, *workload);
  const std::pair<Operation, const char*> others[] = {{Operation::ListPush, "LPUSH"},
                                                      {Operation::HashSet, "HSET"},
                                                      {Operation::SortedSetAdd, "ZADD"},
                                                      {Operation::Script, "A small script"}};
  for (const auto& [operation, name] : others) {
    compare_rates({fmt::format("{}, 64 clients", name), "1/s", "Redis", {0.5}}, *parley, *redis,
                  timed(operation, many_clients, keys));
  }
}

void Run::large_store() {
  const std::optional<Side> parley = start_parley();
  const std::optional<Side> redis = start_redis();
  if (!parley || !redis) return;
  const std::uint64_t keys = setting_.keys;
  const auto bytes_per_key = [&](const Side& side) {
    std::vector<double> growth(side.system.nodes());
    for (std::size_t i = 0; i < growth.size(); ++i)
      growth[i] = -memory_of(side.system.pid(i)).resident;
    fill(side, keys);
    // Followers apply the last entries, and allocators return what was freed.
    ::poll(nullptr, 0, setting_.quick ? 50 : 2'000);
    for (std::size_t i = 0; i < growth.size(); ++i)
      growth[i] += memory_of(side.system.pid(i)).resident;
    return *std::max_element(growth.begin(), growth.end()) / static_cast<double>(keys);
  };
  const std::string size = grouped(keys) + " keys";
  rows_.push_back({"Memory per key on the largest node, " + size,
                   "bytes",
                   "Redis",
                   {.own_max = 230},
                   {bytes_per_key(*parley)},
                   {bytes_per_key(*redis)}});
  // As many writes as there are keys make about one snapshot.
  compare_rates({"SET, 64 clients, 16 pipelined, " + size, "1/s", "Redis", {0.6}}, *parley, *redis,
                counted(keys, keys, pipelined));
  Workload reads = timed(Operation::Get, many_clients, keys);
  reads.pipeline = pipelined;
  compare_rates({"GET, 64 clients, 16 pipelined, " + size, "1/s", "Redis", {0.85}}, *parley, *redis,
                reads);
  compare_rates({"The same GETs, spread over the nodes", "1/s", "Redis"},
                {parley->system, parley->system.everywhere()}, *redis, reads);
}

void Run::growth() {
  const std::uint64_t keys = setting_.quick ? setting_.keys / 2 + 1 : setting_.keys * 3;
  const std::uint64_t fewer = std::max<std::uint64_t>(keys / 10, 1);
  // The small store of a quick run would take no snapshot by default.
  const ParleyOptions options{.backend_keys = setting_.quick ? "snapshot_after = \"256KiB\"" : ""};
  const std::optional<Side> large = start_parley(options);
  const std::optional<Side> small = start_parley(options);
  if (!large || !small) return;
  fill(*large, keys);
  fill(*small, fewer);
  compare(
      {"SET, 64 clients, 16 pipelined, " + grouped(keys) + " keys",
       "1/s",
       grouped(fewer) + " keys",
       {0.8}},
      [&] { return load(*large, counted(keys, keys, pipelined)).rate(); },
      [&] { return load(*small, counted(fewer, keys / 2, pipelined)).rate(); });
}

void Run::compiled_backend() {
  const std::optional<Side> compiled = start_parley(
      {.backend = "compiled_paxos", .plugin_directory = setting_.build / "bench_plugins"});
  const std::optional<Side> by_hand = start_parley();
  if (!compiled || !by_hand) return;
  for (const std::size_t clients : {std::size_t{16}, many_clients}) {
    compare_rates({fmt::format("SET on compiled `multi_paxos.mommie`, {} clients", clients),
                   "1/s",
                   "`multi_paxos`",
                   {0.8}},
                  *compiled, *by_hand, timed(Operation::Put, clients, 10'000));
  }
}

void Run::slow_disk() {
  constexpr double sync_ms = 20;
  const std::optional<Side> slow = start_parley(
      {.store = "faulty", .store_keys = fmt::format("sync_delay = \"{}ms\"", sync_ms)});
  if (!slow) return;
  const std::pair<std::size_t, double> bounds[] = {{1, 1.1}, {32, 1.6}};
  for (const auto& [clients, syncs_max] : bounds) {
    const Workload workload = timed(Operation::Put, clients, 10'000);
    compare(
        {fmt::format("Median SET with 20 ms syncs, {} in flight", clients),
         "ms",
         "One sync",
         {.ratio_max = syncs_max}},
        [&] { return load(*slow, workload).latency.quantile_us(0.5) / 1'000; },
        [&] { return sync_ms; });
  }
}

/// The target in words, and whether the medians meet it.
std::pair<std::string, bool> verdict(const Bound& bound, double own, double ratio) {
  if (bound.ratio_min > 0)
    return {fmt::format("at least {}", bound.ratio_min), ratio >= bound.ratio_min};
  if (bound.ratio_max > 0)
    return {fmt::format("at most {}", bound.ratio_max), ratio <= bound.ratio_max};
  if (bound.own_max > 0)
    return {fmt::format("at most {} bytes", bound.own_max), own <= bound.own_max};
  return {"", true};
}

json Run::report() const {
  fmt::print(
      "\n| Workload | Unit | Parley | Baseline | Its result | Ratio | Minimum | Maximum | Target | "
      "Met |\n"
      "|---|---|--:|---|--:|--:|--:|--:|---|---|\n");
  json out{{"rows", json::array()}, {"skipped", skipped_}};
  for (const Row& row : rows_) {
    std::vector<double> ratios(row.own.size());
    std::transform(row.own.begin(), row.own.end(), row.other.begin(), ratios.begin(),
                   [](double own, double other) { return other > 0 ? own / other : 0; });
    const auto [least, most] = std::minmax_element(ratios.begin(), ratios.end());
    const auto [target, met] = verdict(row.bound, median(row.own), median(ratios));
    fmt::print("| {} | {} | {} | {} | {} | {:.2f} | {:.2f} | {:.2f} | {} | {} |\n", row.workload,
               row.unit, figure_text(median(row.own)), row.baseline, figure_text(median(row.other)),
               median(ratios), *least, *most, target,
               target.empty() ? ""
               : met          ? "yes"
                              : "no");
    out["rows"].push_back({{"workload", row.workload},
                           {"unit", row.unit},
                           {"parley", row.own},
                           {"baseline", row.baseline},
                           {"baseline_results", row.other},
                           {"ratio", median(ratios)},
                           {"target", target},
                           {"met", met}});
  }
  for (const std::string& what : skipped_) fmt::print("skipped: {}\n", what);
  const std::set<std::string> errors{errors_.begin(), errors_.end()};
  for (const std::string& error : errors) fmt::print("not measured correctly: {}\n", error);
  if (!errors.empty()) out["not_measured"] = errors;
  return out;
}

}  // namespace
}  // namespace parley::bench::targets

namespace parley::bench {

nlohmann::json measure_targets(const Setting& setting) {
  using targets::Run;
  Run run{setting};
  for (const auto section : {&Run::small_store, &Run::large_store, &Run::growth,
                             &Run::compiled_backend, &Run::slow_disk}) {
    (run.*section)();
    run.end_section();
  }
  return run.report();
}

}  // namespace parley::bench

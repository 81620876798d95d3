// SPDX-License-Identifier: Apache-2.0
//
// Parley beside the systems that a user would choose instead: the peak throughput of SET, GET
// and applications, and the latency of writes at fixed rates. All systems run side by side and take
// turns under each load. Every other round reverses their order, which cancels a steady drift.
#include <sys/resource.h>

#include <array>
#include <map>
#include <span>

#include "tests/bench/kv/application.h"
#include "tests/bench/kv/rounds.h"
#include "tests/bench/kv/setting.h"

namespace parley::bench::peers {
namespace {

using nlohmann::json;

struct Column {
  const char* heading;
  Operation operation;
  std::size_t clients;
  std::size_t pipeline = 1;
};
constexpr std::array columns{Column{"SET, 1 client", Operation::Put, 1},
                             Column{"SET, 64 clients", Operation::Put, 64},
                             Column{"SET, 64 x 16 pipelined", Operation::Put, 64, 16},
                             Column{"GET, 64 clients", Operation::Get, 64}};
constexpr std::array shares_of_peak{0.1, 0.3, 0.5, 0.7, 0.9};
constexpr std::size_t paced_clients = 64;

/// Each figure has one value for each round.
using Figures = std::map<std::string, std::vector<double>>;

struct Peer {
  std::string name;
  std::unique_ptr<System> system;
  bool reads = true;
  bool pipelines = true;
  Target target{};
  std::map<std::size_t, Figures> points{};
  std::string error{};

  std::vector<double> values(std::size_t point, const char* figure) const {
    return points.contains(point) ? points.at(point).at(figure) : std::vector<double>{};
  }
  double cpu_seconds() const {
    double sum = 0;
    for (std::size_t i = 0; i < system->nodes(); ++i) sum += processor_seconds(system->pid(i));
    return sum;
  }
};

/// The running systems. The first one is Parley.
class Comparison {
 public:
  explicit Comparison(const Setting& setting) : setting_(setting) {
    add_parley("Parley", setting.build);
    if (!setting.previous.empty()) add_parley("Previous build", setting.previous);
    add_replicated("Redis with two replicas", "redis");
    add_replicated("Valkey with two replicas", "valkey");
    if (setting.wants_system("etcd")) add_etcd();
    if (setting.wants_system("redis")) {
      RedisOptions options{.profile = setting.profile};
      if (std::filesystem::exists(current_server("redis")))
        options.program = current_server("redis");
      add({"Redis alone", make_redis(folder(), options)});
    }
    if (setting.wants_system("floor")) {
      add({.name = "Floor", .system = make_floor(folder(), setting.profile), .reads = false});
    }
  }
  ~Comparison() {
    for (const Peer& peer : peers_) peer.system->stop();
  }
  Comparison(const Comparison&) = delete;
  Comparison& operator=(const Comparison&) = delete;

  const std::vector<Peer>& peers() const { return peers_; }

  /// Gives every peer this many strings, and then the data.
  void fill(std::uint64_t keys, const Packet& data) {
    for (Peer& peer : peers_) {
      if (peer.error.empty()) write_keys(peer, keys);
      if (peer.error.empty() && !send_packet(peer.target.addresses.front(), data))
        peer.error = "its data could not be loaded";
      if (peer.error.empty()) peer.system->await_background_work();
    }
  }

  /// Measures each point of each peer once per round. `load_of` may leave a point out.
  /// `target_of`, if it is given, prepares each measurement, and may set the peer's error.
  void alternate(std::size_t points,
                 const std::function<std::optional<Workload>(const Peer&, std::size_t)>& load_of,
                 const std::function<Target(Peer&, std::size_t)>& target_of = {}) {
    for (int round = 0; round < setting_.rounds; ++round) {
      fmt::print(stderr, "round {} of {}\n", round + 1, setting_.rounds);
      for (std::size_t point = 0; point < points; ++point) {
        for (std::size_t i = 0; i < peers_.size(); ++i) {
          Peer& peer = peers_[round % 2 == 0 ? i : peers_.size() - 1 - i];
          if (!peer.error.empty()) continue;
          const std::optional<Workload> workload = load_of(peer, point);
          const Target target = workload && target_of ? target_of(peer, point) : peer.target;
          if (workload && peer.error.empty()) measure(peer, point, target, *workload);
        }
      }
    }
    for (Peer& peer : peers_) {
      if (!peer.error.empty() ||
          peer.system->leader() == peer.system->node_at(peer.target.addresses.front()))
        continue;
      peer.error = "the leader changed during the run";
      peer.points.clear();
    }
  }

  /// Prints what is missing, and returns all results. `labels` names the points.
  json report(const std::vector<std::string>& labels) const {
    json out{{"systems", json::array()}, {"rows", json::array()}, {"skipped", skipped_}};
    for (const std::string& what : skipped_) fmt::print("skipped: {}\n", what);
    for (const Peer& peer : peers_) {
      out["systems"].push_back({{"name", peer.name},
                                {"version", peer.system->version()},
                                {"configuration", peer.system->configuration()}});
      if (!peer.error.empty()) {
        fmt::print("not measured: {}: {}\n", peer.name, peer.error);
        out["not_measured"][peer.name] = peer.error;
      }
      for (const auto& [point, figures] : peer.points) {
        json row{{"system", peer.name}, {"workload", labels[point]}};
        for (const auto& [name, values] : figures) row[name] = summary(values);
        out["rows"].push_back(row);
      }
    }
    return out;
  }

 private:
  std::filesystem::path folder() const {
    return setting_.data / fmt::format("peer{}", peers_.size());
  }

  void add_parley(const char* name, const std::filesystem::path& build) {
    const ParleyOptions options{
        .build = build, .store = setting_.store, .profile = setting_.profile};
    add({name, std::make_unique<Parley>(options, folder())});
  }

  void add_replicated(const char* name, const char* product) {
    if (!setting_.wants_system(fmt::format("{}_replicated", product))) return;
    if (std::filesystem::exists(current_server(product))) {
      return add({name, make_redis(folder(), {current_server(product), true, setting_.profile})});
    }
    skipped_.push_back(fmt::format("{}: ./dev needs micromamba to install it", name));
  }

  void add_etcd() {
    if (!setting_.profile.is_set()) {
      return add({.name = "etcd", .system = make_etcd_cluster(folder()), .pipelines = false});
    }
    skipped_.emplace_back("etcd: a profile cannot slow its syncs, which bypass the C library");
  }

  void add(Peer added) {
    Peer& peer = peers_.emplace_back(std::move(added));
    peer.error = peer.system->start().value_or("");
    if (!peer.error.empty()) return;
    peer.target = peer.system->at(peer.system->leader());
    write_keys(peer, Workload{}.keys);
  }

  static void write_keys(Peer& peer, std::uint64_t keys) {
    peer.error = run_load(peer.target, {.clients = 64,
                                        .pipeline = peer.pipelines ? 16U : 1U,
                                        .keys = keys,
                                        .in_order = true,
                                        .warm_up = Seconds{0},
                                        .duration = Seconds{600}})
                     .error;
    peer.system->await_background_work();
  }

  void measure(Peer& peer, std::size_t point, const Target& target, Workload workload) const {
    workload.duration = setting_.duration;
    workload.warm_up = std::min(setting_.warm_up, setting_.duration / 5);
    const double before = peer.cpu_seconds();
    const Measured measured = run_load(target, workload);
    const double cores =
        (peer.cpu_seconds() - before) / (workload.warm_up.count() + measured.seconds);
    peer.system->await_background_work();
    peer.error = measured.error;
    if (peer.error.empty() && measured.latency.total() == 0) peer.error = "no request was answered";
    if (!peer.error.empty()) return peer.points.clear();
    Figures& figures = peer.points[point];
    figures["offered_per_second"].push_back(workload.rate);
    figures["per_second"].push_back(measured.rate());
    figures["unanswered"].push_back(static_cast<double>(measured.unanswered));
    figures["p50_ms"].push_back(measured.latency.quantile_us(0.5) / 1'000);
    figures["p99_ms"].push_back(measured.latency.quantile_us(0.99) / 1'000);
    figures["p999_ms"].push_back(measured.latency.quantile_us(0.999) / 1'000);
    figures["cpu_us"].push_back(cores * 1e6 / std::max(measured.rate(), 1.0));
  }

  const Setting& setting_;
  std::vector<Peer> peers_;
  std::vector<std::string> skipped_;
};

void print_table(const char* title, std::span<const Peer> peers,
                 const std::function<std::string(const Peer&, std::size_t)>& cell) {
  fmt::print("\n| {} |", title);
  for (const Column& column : columns) fmt::print(" {} |", column.heading);
  fmt::print("\n|---|--:|--:|--:|--:|\n");
  for (const Peer& peer : peers) {
    fmt::print("| {} |", peer.name);
    for (std::size_t i = 0; i < columns.size(); ++i) {
      fmt::print(" {} |", peer.points.contains(i) ? cell(peer, i) : "");
    }
    fmt::print("\n");
  }
}

json compare_peaks(const Setting& setting) {
  Comparison comparison{setting};
  comparison.alternate(columns.size(),
                       [](const Peer& peer, std::size_t i) -> std::optional<Workload> {
                         const Column& column = columns[i];
                         if (column.operation == Operation::Get && !peer.reads) return std::nullopt;
                         if (column.pipeline > 1 && !peer.pipelines) return std::nullopt;
                         return Workload{column.operation, column.clients, column.pipeline};
                       });
  const std::span<const Peer> all = comparison.peers();
  for (const auto& table : {std::pair{"Commands per second", "per_second"},
                            {"Median latency (ms)", "p50_ms"},
                            {"p99 latency (ms)", "p99_ms"},
                            {"CPU per command (µs)", "cpu_us"}}) {
    print_table(table.first, all, [&](const Peer& peer, std::size_t i) {
      return figure_text(median(peer.values(i, table.second)));
    });
  }
  print_table("Parley divided by", all.subspan(1), [&](const Peer& peer, std::size_t i) {
    return spread_text(quotients(all[0].values(i, "per_second"), peer.values(i, "per_second")));
  });
  std::vector<std::string> labels(columns.size());
  std::ranges::transform(columns, labels.begin(), &Column::heading);
  return comparison.report(labels);
}

json compare_latencies(const Setting& setting) {
  Comparison comparison{setting};
  std::map<std::string, double> peaks;
  const auto rate_of = [&](const Peer& peer, std::size_t i) {
    if (!setting.rates.empty()) return setting.rates[i];
    const Workload closed{
        .clients = paced_clients, .warm_up = setting.warm_up, .duration = setting.duration};
    if (!peaks.contains(peer.name)) peaks[peer.name] = run_load(peer.target, closed).rate();
    return std::max(1.0, peaks[peer.name] * shares_of_peak[i]);
  };
  const std::size_t points = setting.rates.empty() ? shares_of_peak.size() : setting.rates.size();
  comparison.alternate(points, [&](const Peer& peer, std::size_t i) {
    return Workload{.clients = paced_clients, .rate = rate_of(peer, i)};
  });
  fmt::print(
      "\n| System | Offered SET/s | Answered SET/s | p50 (ms) | p99 (ms) | p99.9 (ms) | Unanswered "
      "|\n"
      "|---|--:|--:|--:|--:|--:|--:|\n");
  for (const Peer& peer : comparison.peers()) {
    for (const auto& [point, figures] : peer.points) {
      fmt::print("| {} |", peer.name);
      for (const char* name : {"offered_per_second", "per_second", "p50_ms", "p99_ms", "p999_ms"}) {
        fmt::print(" {} |", figure_text(median(figures.at(name))));
      }
      fmt::print(" {:.0f} |\n", std::ranges::max(figures.at("unanswered")));
    }
  }
  return comparison.report(std::vector<std::string>(points, "SET at a fixed rate"));
}

/// Runs the application's setup, and returns where its clients connect.
Target prepare(Peer& peer, const Application& application) {
  const System& system = *peer.system;
  const std::string& leader = peer.target.addresses.front();
  const std::optional<std::string> sha = send_packet(leader, application.setup);
  if (!sha) peer.error = "the setup of '" + application.name + "' failed";
  const bool is_parley = dynamic_cast<const Parley*>(&system) != nullptr;
  Target target = peer.target;
  if (is_parley && application.nodes == Application::Nodes::All) target = system.everywhere();
  if (is_parley && application.nodes == Application::Nodes::Follower)
    target = system.at((system.node_at(leader) + 1) % system.nodes());
  target.protocol = [&application, sha, is_parley] {
    return make_application_protocol(application, sha.value_or(""), !is_parley);
  };
  return target;
}

/// Prints and returns the ratios of Parley to one peer.
json report_ratios(const Peer& parley, const Peer& peer, const std::vector<std::string>& labels) {
  fmt::print(
      "\n| Compared with: {} | Parley per second | Peer per second | Ratio | Ratio of CPU per "
      "operation |\n|---|--:|--:|--:|--:|\n",
      peer.name);
  json rows = json::array();
  double logarithms = 0;
  for (std::size_t i = 0; i < labels.size(); ++i) {
    const std::vector<double> ours = parley.values(i, "per_second");
    const std::vector<double> theirs = peer.values(i, "per_second");
    const std::vector<double> rates = quotients(ours, theirs);
    const std::vector<double> cpu = quotients(parley.values(i, "cpu_us"), peer.values(i, "cpu_us"));
    fmt::print("| {} | {} | {} | {} | {} |\n", labels[i], figure_text(median(ours)),
               figure_text(median(theirs)), spread_text(rates), spread_text(cpu));
    rows.push_back(
        {{"workload", labels[i]}, {"per_second", summary(rates)}, {"cpu", summary(cpu)}});
    logarithms += std::log(median(rates));
  }
  const double mean = std::exp(logarithms / static_cast<double>(labels.size()));
  fmt::print("| Geometric mean | | | {:.2f} | |\n", mean);
  return {{"peer", peer.name}, {"rows", rows}, {"geometric_mean", mean}};
}

/// `data`, unless it is empty, is loaded beside Setting::keys other keys.
json compare_applications(const Setting& given, const std::vector<Application>& all,
                          const Packet& data) {
  // The usual limit is too low for the largest queue's workers.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
  Setting setting = given;
  setting.systems = {"multi_paxos"};
  for (const char* name : {"redis_replicated", "valkey_replicated"}) {
    if (given.wants_system(name)) setting.systems.insert(name);
  }
  Comparison comparison{setting};
  if (!data.empty()) comparison.fill(setting.keys, data);
  comparison.alternate(
      all.size(),
      [&](const Peer&, std::size_t i) {
        return Workload{
            .clients = all[i].clients, .pipeline = all[i].pipeline, .keys = all[i].keys};
      },
      [&](Peer& peer, std::size_t i) { return prepare(peer, all[i]); });
  std::vector<std::string> labels(all.size());
  std::ranges::transform(all, labels.begin(), &Application::name);
  json out = comparison.report(labels);
  out["ratios"] = json::array();
  const std::span<const Peer> peers = comparison.peers();
  for (const Peer& peer : peers.subspan(1)) {
    if (peers[0].error.empty() && peer.error.empty())
      out["ratios"].push_back(report_ratios(peers[0], peer, labels));
  }
  return out;
}

}  // namespace
}  // namespace parley::bench::peers

namespace parley::bench {

nlohmann::json measure_peers(const Setting& setting) {
  return peers::compare_peaks(setting);
}

nlohmann::json measure_applications(const Setting& setting) {
  return peers::compare_applications(setting, applications(), {});
}

nlohmann::json measure_realistic(const Setting& setting) {
  return peers::compare_applications(setting, realistic_applications(), realistic_data());
}

nlohmann::json measure_latency(const Setting& setting) {
  return peers::compare_latencies(setting);
}

}  // namespace parley::bench

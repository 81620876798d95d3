// SPDX-License-Identifier: Apache-2.0
//
// ./dev campaign steady: the same load for minutes on four nodes, each a process. They replicate a
// store, and run a program whose pool is trimmed by what a hierarchy finds out. Whatever they hold
// must not grow.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <fstream>
#include <nlohmann/json.hpp>
#include <thread>

#include "apps/host/http/http_client.h"
#include "tests/bench/kv/child.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;
using Json = nlohmann::json;

constexpr std::uint32_t nodes_count = 4;
constexpr std::uint32_t keys_count = 8;
constexpr std::size_t text_size = 1'000;
constexpr double start_patience = 60;

struct Load {
  std::uint32_t port = 21'000;  ///< The first of two for each node.
  double seconds = 600;
  double per_second = 25;
  double growth_max = 10;  ///< In percent.
  bool trims = true;
};

double seconds_since(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

/// What all nodes hold together, but for the pool, which is that of whoever has most.
struct Held {
  double known = 0;  ///< Records.
  double memory = 0;
  double files = 0;
};

class Cluster {
 public:
  Cluster(const Load& load, std::filesystem::path folder)
      : load_(load), folder_(std::move(folder)) {
    std::filesystem::create_directories(folder_);
    write_deployment();
    for (std::uint32_t i = 0; i < nodes_count; ++i) {
      const std::vector<std::string> words{build_root() + "/bin/parley", "run",
                                           folder_ / "deployment.toml", "--node", name(i)};
      nodes_.emplace_back(words, folder_ / ("log" + std::to_string(i)));
    }
  }
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;
  ~Cluster() {
    nodes_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  bool is_ready() const {
    for (std::uint32_t i = 0; i < nodes_count; ++i) {
      if (!ask(i, "GET", "/readyz")) return false;
    }
    return true;
  }
  /// Effect: all hear the text. False: the sender did not take it.
  bool tell(const std::string& text) const {
    return ask(0, "POST", "/programs/broadcast/input", "tell(\"" + text + "\")").has_value();
  }
  /// Effect: the store has the value. False: this time it does not.
  bool set(const std::string& key, const std::string& value) {
    const auto pulled = ask(owner_, "POST", "/objects/kv/pull?state=0");
    const Json branch = Json::parse(pulled.value_or(""), nullptr, false);
    if (!branch.is_object()) {
      owner_ = (owner_ + 1) % nodes_count;
      return false;
    }
    const std::string on = "?branch=" + branch["branch"].get<std::string>();
    return ask(owner_, "POST", "/objects/kv/invoke" + on, "set " + key + ' ' + value) &&
           ask(owner_, "POST", "/objects/kv/push" + on);
  }

  Held held() const {
    Held all{.files = static_cast<double>(size_below(folder_ / "data"))};
    for (std::uint32_t i = 0; i < nodes_count; ++i) {
      all.memory += memory_of(nodes_[i].pid()).anonymous;
      const std::string metrics = ask(i, "GET", "/metrics").value_or("");
      const std::string sought = "parley_program_known_records{instance=\"broadcast\"} ";
      const std::size_t at = metrics.find(sought);
      if (at == std::string::npos) continue;
      all.known = std::max(all.known, std::strtod(metrics.c_str() + at + sought.size(), nullptr));
    }
    return all;
  }

 private:
  static std::string name(std::uint32_t node) { return "n" + std::to_string(node + 1); }
  std::string address(std::uint32_t number) const {
    return "127.0.0.1:" + std::to_string(load_.port + number);
  }
  /// The body of a good answer.
  std::optional<std::string> ask(std::uint32_t node, std::string_view method,
                                 const std::string& path, const std::string& body = {}) const {
    const auto answer = ask_http(address(2 * node + 1), method, path, body, 5s);
    return answer && answer->status == 200 ? std::optional{answer->body} : std::nullopt;
  }

  void write_deployment() const {
    std::ofstream out{folder_ / "deployment.toml"};
    out << "schema = 1\n[deployment]\nname = \"steady\"\ndata_dir = \"data\"\n[principals]\n";
    for (std::uint32_t i = 0; i < nodes_count; ++i) {
      out << name(i) << " = { address = \"" << address(2 * i) << "\", metrics = \""
          << address(2 * i + 1) << "\" }\n";
    }
    const std::string apps = source_root() + "/apps/examples/";
    // Files go as a whole: of small ones it shows that they do.
    const char* store = "store = { use = \"journal\", segment_size = \"1MiB\" }\n";
    out << "[[link]]\nbetween = \"* <-> *\"\nprivate = true\n"
        << "[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = [\"plain\"]\n"
        << "[[topology]]\nname = \"ring\"\nuse = \"token_ring\"\n[oracle]\nmembers = \"*\"\n"
        << store << "[[object]]\nname = \"kv\"\ntype = \"kv\"\nmembers = \"*\"\n"
        << "backend = \"multi_paxos\"\n"
        << store << "[[program]]\nname = \"broadcast\"\n"
        << "constants = { N = \"*\", sender = \"n1\" }\n"
        << "source = \"" << apps << "stable_broadcast/stable_broadcast.mommie\"\n"
        << (load_.trims ? "feeds = { have = \"cleanup.Have\" }\n" : "") << store
        << "[[program]]\nname = \"cleanup\"\ntopology = \"ring\"\n"
        << "source = \"" << apps << "patient_cleanup/patient_cleanup.pf\"\n"
        << "feeds = { Cleanup = \"broadcast.cleanup\" }\n"
        << store;
  }

  const Load& load_;
  std::filesystem::path folder_;
  std::vector<Child> nodes_;
  std::uint32_t owner_ = 0;  ///< Whom the store is asked at.
};

/// Of one third of all, from 0. Snapshots come and go: of that the mean counts.
double mean(const std::vector<double>& all, std::size_t third) {
  const std::size_t begin = all.size() * third / 3;
  const std::size_t end = all.size() * (third + 1) / 3;
  double sum = 0;
  for (std::size_t i = begin; i < end; ++i) sum += all[i];
  return sum / static_cast<double>(end - begin);
}

/// Effect: as much as the load says; a row for each tenth of the time. Memory in between; empty:
/// there was no such load.
std::vector<double> run(Cluster& cluster, const Load& load) {
  const std::string text(text_size, 'x');
  std::vector<double> memory;
  std::uint64_t told = 0;
  std::uint64_t written = 0;
  std::uint64_t due = 0;
  fmt::print("{:>7} {:>9} {:>7} {:>6} {:>10} {:>9}\n", "seconds", "messages", "writes", "known",
             "memory MB", "files MB");
  for (const Clock::time_point begin = Clock::now(); seconds_since(begin) < load.seconds; ++due) {
    const double ahead = static_cast<double>(due) / load.per_second - seconds_since(begin);
    if (ahead > 0) std::this_thread::sleep_for(std::chrono::duration<double>(ahead));
    told += cluster.tell(text) ? 1 : 0;
    written += cluster.set("k" + std::to_string(due % keys_count), text) ? 1 : 0;
    const double tenths = seconds_since(begin) / load.seconds * 10;
    if (tenths < static_cast<double>(memory.size() + 1) / 3) continue;
    const Held held = cluster.held();
    memory.push_back(held.memory);
    if (memory.size() % 3 != 0) continue;
    fmt::print("{:>7.0f} {:>9} {:>7} {:>6.0f} {:>10.1f} {:>9.1f}\n", seconds_since(begin), told,
               written, held.known, held.memory / 1e6, held.files / 1e6);
    std::fflush(stdout);
  }
  if (std::min(told, written) >= due / 2) return memory;
  fmt::print(stderr, "expected most of {} messages and writes to be accepted, found {} and {}\n",
             due, told, written);
  return {};
}

int measure(const Load& load) {
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("parley_steady." + std::to_string(::getpid()));
  clean_up_on_signals(folder);
  Cluster cluster{load, folder};
  for (const Clock::time_point begin = Clock::now(); !cluster.is_ready();) {
    if (seconds_since(begin) > start_patience) {
      fmt::print(stderr, "after {} s the nodes are not ready\n", start_patience);
      return 1;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
  const std::vector<double> memory = run(cluster, load);
  if (memory.empty()) return 1;
  const double before = mean(memory, 1);
  const double after = mean(memory, 2);
  fmt::print(
      "memory in the last third of the run: {:+.1f} percent compared with the middle third\n",
      (after / before - 1) * 100);
  if (after <= before * (1 + load.growth_max / 100)) return 0;
  fmt::print(stderr, "expected growth of at most {} percent\n", load.growth_max);
  return 1;
}

int run(int argc, char** argv) {
  Load load;
  CLI::App app{"Measure the memory of nodes under steady load"};
  app.add_option("--port", load.port, "First port; each node uses two");
  app.add_option("--seconds", load.seconds)->check(CLI::Range(3, 86'400));
  app.add_option("--per-second", load.per_second, "Messages and store writes per second");
  app.add_option("--growth-max", load.growth_max,
                 "Fail if memory grows by more than this percentage");
  app.add_flag("!--untrimmed", load.trims,
               "Do not feed the cleanup protocol, so that the program forgets nothing");
  CLI11_PARSE(app, argc, argv);
  return measure(load);
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  return parley::bench::run(argc, argv);
}

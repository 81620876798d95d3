// SPDX-License-Identifier: Apache-2.0
//
// parley_torture: runs a replicated key-value store as real processes, hurts them
// while clients write and read, and judges what the clients were told.
// tests/torture/README.md says how to use it.
#include <fmt/format.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>

#include "apps/host/startup/exit_codes.h"
#include "core/text/text.h"
#include "tests/torture/backend_tour.h"
#include "tests/torture/cluster.h"
#include "tests/torture/judge.h"
#include "tests/torture/nemesis.h"
#include "tests/torture/network.h"
#include "tests/torture/options.h"
#include "tests/torture/workload.h"

namespace parley::torture {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t judging_seconds_max = 300;

std::atomic<bool> interrupted{false};

void on_signal(int /*number*/) {
  interrupted = true;
}

void catch_signals() {
  struct sigaction action {};
  action.sa_handler = on_signal;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, &action, nullptr);
}

/// A folder of its own, gone with the object unless it is kept.
class Scratch {
 public:
  Scratch() {
    std::string pattern = (fs::temp_directory_path() / "parley_torture.XXXXXX").string();
    if (::mkdtemp(pattern.data()) != nullptr) path_ = pattern;
  }
  ~Scratch() {
    std::error_code ignored;
    if (!kept_ && !path_.empty()) fs::remove_all(path_, ignored);
  }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  const fs::path& path() const { return path_; }
  void keep() { kept_ = true; }
  bool kept() const { return kept_; }

 private:
  fs::path path_;
  bool kept_ = false;
};

double seconds_of(Clock::duration span) {
  return std::chrono::duration<double>(span).count();
}

/// "median 0.12 s, longest 0.80 s".
std::string spans_text(std::vector<Clock::duration> spans) {
  if (spans.empty()) return "none";
  std::sort(spans.begin(), spans.end());
  return fmt::format("median {:.2f} s, longest {:.2f} s", seconds_of(spans[spans.size() / 2]),
                     seconds_of(spans.back()));
}

/// Queues have a model of their own, and therefore a history of their own.
struct Histories {
  explicit Histories(const fs::path& folder)
      : keys_path(folder / "history.jsonl"), queues_path(folder / "queues.jsonl") {}

  std::string keys_path;
  std::string queues_path;
  HistoryFile keys{keys_path};
  HistoryFile queues{queues_path};
};

void print_operations(const Histories& histories) {
  fmt::print("operations     ok      fail   unknown\n");
  std::map<std::string, Outcomes> outcomes = histories.keys.outcomes();
  outcomes.merge(histories.queues.outcomes());
  for (const auto& [name, count] : outcomes) {
    fmt::print("  {:<8} {:>8} {:>9} {:>9}\n", name, count.ok, count.fail, count.info);
  }
}

void print_faults(const Nemesis& nemesis) {
  fmt::print(
      "faults, with the time to the first successful write after injection (held) and after "
      "healing\n");
  for (const auto& [name, record] : nemesis.records()) {
    fmt::print("  {:>4} {:<24} held: {} ({} of {}); healed: {}\n", record.count, name,
               spans_text(record.while_held), record.while_held.size(), record.count,
               spans_text(record.after_healed));
  }
  if (const StorageFaults& storage = nemesis.storage();
      storage.recovered() + storage.refused() > 0) {
    fmt::print(
        "damaged nodes: {} recovered automatically, {} refused to start and printed a recovery "
        "procedure\n",
        storage.recovered(), storage.refused());
  }
  if (const PowerFailures& failures = nemesis.power_failures(); failures.count > 0) {
    fmt::print("power failures that left a minority off: {}, with a torn append in the rest: {}\n",
               failures.count, failures.torn);
  }
  if (!nemesis.changes().results().empty()) fmt::print("`parley apply` during the faults\n");
  for (const auto& [result, count] : nemesis.changes().results())
    fmt::print("  {:>4} {}\n", count, result);
  for (const std::string& skipped : nemesis.skipped()) fmt::print("  SKIPPED {}\n", skipped);
}

/// Prints a heading and what is under it, if there is any. Whether there is none.
bool print_findings(const char* heading, const std::vector<std::string>& findings) {
  constexpr std::size_t shown_max = 20;
  if (findings.empty()) return true;
  fmt::print("{}: {}\n", heading, findings.size());
  for (std::size_t i = 0; i < std::min(findings.size(), shown_max); ++i) {
    fmt::print("  {}\n", findings[i]);
  }
  return false;
}

int code_of(history::Verdict verdict) {
  switch (verdict) {
    case history::Verdict::Linearizable:
      return exit_code::ok;
    case history::Verdict::Violated:
      return exit_code::check_failed;
    case history::Verdict::Undecided:
      return exit_code::undecided;
  }
  return exit_code::undecided;
}

int judge_and_print(const char* name, const std::string& file, history::Model model) {
  const Result<Judged> judged = judge(file, judging_seconds_max, model);
  if (!judged) {
    fmt::print("parley_torture: {}\n", judged.error().message);
    return exit_code::check_failed;
  }
  const history::Judgement& judgement = judged->judgement;
  const char* verdicts[] = {"linearizable", "NOT LINEARIZABLE", "undecided"};
  fmt::print("{}: {} operations, {} partitions: {} ({:.1f} s{}{})\n", name, judged->operations,
             judgement.partitions, verdicts[static_cast<std::size_t>(judgement.verdict)],
             judged->seconds, judgement.stopped_by.empty() ? "" : ", ran out of ",
             judgement.stopped_by);
  if (!judged->violation.empty()) fmt::print("{}", judged->violation);
  return code_of(judgement.verdict);
}

/// What came of a campaign, apart from its history.
struct Campaign {
  FinalReads reads;
  bool whole = false;  ///< It ran to its end.
  bool hurt = false;   ///< There was a fault.
};

Campaign finish(const Options& options, Cluster& cluster, Histories& histories, Ledger& ledger) {
  Campaign campaign;
  if (Status serving = cluster.await_serving(); !serving) cluster.note(serving.error().message);
  const auto process = static_cast<std::int64_t>(options.clients) + 1;
  campaign.reads = read_everything(cluster.addresses(), process, histories.keys, ledger);
  for (std::string& key : drain_queues(cluster.addresses(), process, histories.queues, ledger)) {
    campaign.reads.unread.push_back(std::move(key));
  }
  fmt::print("comparison of the replicas: {}", cluster.compare_states());
  cluster.stop_all();
  campaign.whole = true;
  print_operations(histories);
  return campaign;
}

Campaign tour(const Options& options, Cluster& cluster, Histories& histories, Ledger& ledger) {
  run_backend_tour(options, cluster, histories.keys, ledger, interrupted);
  if (interrupted) return {};
  Campaign campaign = finish(options, cluster, histories, ledger);
  campaign.hurt = true;
  return campaign;
}

Campaign hurt(const Options& options, Cluster& cluster, Network& network, Histories& histories,
              Ledger& ledger) {
  if (!options.tour.empty()) return tour(options, cluster, histories, ledger);
  Prng prng{options.seed};
  Nemesis nemesis{options, cluster, network, ledger, prng.fork()};
  Workload workload{{.clients = options.clients,
                     .addresses = cluster.addresses(),
                     .clocks_jump = cluster.has_clocks(),
                     .queues = options.has_collections() ? &histories.queues : nullptr},
                    prng.fork(),
                    histories.keys,
                    ledger};
  nemesis.run(Clock::now() + std::chrono::seconds{options.seconds}, interrupted);
  workload.stop();
  if (interrupted) return {};
  Campaign campaign = finish(options, cluster, histories, ledger);
  campaign.hurt = !nemesis.records().empty();
  if (!options.has_collections()) {
    fmt::print("only strings were used, because {} lacks collections or scripts\n",
               options.backend);
  }
  print_faults(nemesis);
  return campaign;
}

int report(const Campaign& campaign, const Cluster& cluster, const Ledger& ledger,
           const Histories& histories) {
  std::vector<std::string> errors;
  for (const auto& [message, count] : ledger.errors()) {
    errors.push_back(fmt::format("{} times: {}", count, message));
  }
  fmt::print("acknowledged appends: {}, lost or applied twice: {}\n", ledger.appends_acknowledged(),
             campaign.reads.lost.size());
  bool well = print_findings("LOST", campaign.reads.lost);
  well = print_findings("UNREAD KEYS", campaign.reads.unread) && well;
  well = print_findings("UNEXPECTED", cluster.unexpected()) && well;
  well = print_findings("ERRORS THAT A CLIENT SHOULD NOT SEE", errors) && well;
  int judged = judge_and_print("history", histories.keys_path, history::Model::KeyValue);
  if (!histories.queues.outcomes().empty()) {
    const int queues = judge_and_print("queues", histories.queues_path, history::Model::Queue);
    if (judged != exit_code::check_failed && queues != exit_code::ok) judged = queues;
  }
  if (!well) return exit_code::check_failed;
  if (judged != exit_code::ok || campaign.hurt) return judged;
  fmt::print("no fault was injected, so this run is inconclusive\n");
  return exit_code::undecided;
}

int torture(const Options& options) {
  Scratch scratch;
  if (scratch.path().empty()) {
    fmt::print(stderr, "parley_torture: cannot create a temporary directory\n");
    return exit_code::io;
  }
  Histories histories{scratch.path()};
  const std::string& history = histories.keys_path;
  Network network{options.needs_network() ? options.nodes : 0, scratch.path()};
  fmt::print("seed {}; to repeat: {}\n", options.seed, options.as_command());
  std::fflush(stdout);
  int code = exit_code::check_failed;
  {
    Cluster cluster{options, scratch.path(), network};
    Ledger ledger;
    Status ready = cluster.start_all();
    if (ready) ready = cluster.await_serving();
    if (!ready) {
      fmt::print("parley_torture: {}\n", ready.error().message);
      scratch.keep();
    } else if (const Campaign campaign = hurt(options, cluster, network, histories, ledger);
               !campaign.whole) {
      fmt::print("interrupted: the history was not checked\n");
      code = exit_code::undecided;
    } else if (!histories.keys.flush() || !histories.queues.flush()) {
      fmt::print("parley_torture: {}: cannot be written\n", history);
    } else {
      code = report(campaign, cluster, ledger, histories);
      if (options.keep || code != exit_code::ok) scratch.keep();
    }
  }
  fmt::print("{}\n", code == exit_code::ok ? "all checks passed" : "NOT ALL CHECKS PASSED");
  if (scratch.kept() && fs::exists(history)) {
    fmt::print(
        "files kept in {}; for a timeline, run: parley verify history {} --model kv --html "
        "timeline.html\n",
        scratch.path().string(), shell_word(history));
  }
  return code;
}

}  // namespace
}  // namespace parley::torture

int main(int count, char** words) {
  std::error_code failure;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", failure);
  const auto options =
      parley::torture::parse_options({words + 1, words + count}, self.parent_path().string());
  if (!options) {
    fmt::print(stderr, "parley_torture: {}\n", options.error().message);
    return parley::exit_code::usage;
  }
  if (options->help) {
    fmt::print("{}", parley::torture::usage());
    return parley::exit_code::ok;
  }
  parley::torture::catch_signals();
  return parley::torture::torture(*options);
}

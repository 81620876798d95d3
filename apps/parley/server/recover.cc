// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <iostream>
#include <set>
#include <thread>

#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/backup_selection.h"
#include "apps/parley/server/change_client.h"
#include "apps/parley/verbs/verb.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct RecoverOptions {
  std::string deployment;
  std::string node;
  bool is_confirmed = false;
};

void print_recovery_plan(const recover::RecoveryView& plan) {
  std::vector<std::vector<std::string>> rows{{"OBJECT", "NODE", "COPY"}};
  rows.insert(rows.end(), plan.copies.begin(), plan.copies.end());
  std::size_t object_width = 0;
  std::size_t node_width = 0;
  for (const std::vector<std::string>& row : rows) {
    object_width = std::max(object_width, row.at(0).size());
    node_width = std::max(node_width, row.at(1).size());
  }
  for (const std::vector<std::string>& row : rows)
    fmt::print("{:<{}}  {:<{}}  {}\n", row.at(0), object_width, row.at(1), node_width, row.at(2));
  fmt::print("\n");
  for (const std::string& action : plan.actions) fmt::print("{}\n", action);
  fmt::print("\nWhat may be lost:\n");
  for (const std::string& loss : plan.losses) fmt::print("  {}\n", loss);
  fmt::print("\n");
}

/// The latest time that these series cover; 0 if there is none.
std::uint64_t end_of_backup(std::span<const BackupSeries> all) {
  const std::vector<BackupSpan> spans = covered_times(all);
  return spans.empty() ? 0 : spans.back().to_ms;
}

/// A node's backup covers a time only while the node is current. So the backup of a lost node that
/// goes further than those of all survivors can have writes that they lack.
void compare_backup(const std::string& file, const BackupSelection& selection,
                    const std::string& object, const std::vector<std::string>& survivors) {
  const std::vector<BackupCluster> clusters = selection.read_clusters(object);
  const Result<std::size_t> chosen = cluster_to_report(clusters, selection.question());
  if (const Status read = selection.check_reads(); !read || !chosen) {
    fmt::print("  Object {}: {}\n  Once it can be read, `parley backup list` shows its times.\n",
               object, (read ? chosen.error() : read.error()).message);
    return;
  }
  std::vector<BackupSeries> series = clusters[*chosen].series;
  const std::uint64_t reached_ms = end_of_backup(series);
  std::erase_if(series, [&](const BackupSeries& each) {
    return std::ranges::count(survivors, each.node()) == 0;
  });
  const std::uint64_t kept_ms = end_of_backup(series);
  if (reached_ms == kept_ms) {
    fmt::print("  In {}, no files of a lost node go further than those of the survivors.\n",
               selection.folder_of(object).string());
    return;
  }
  fmt::print(
      "  For object {0}, it reaches {1}, and the files of the survivors {2}.\n"
      "  To continue from the backup, which discards every later write, run this after the\n"
      "  recovery and before the clients return. `--to latest` would choose the recovered state.\n"
      "    parley backup restore {3} {0} --to {1} --replace\n",
      object, backup_time_text(reached_ms),
      kept_ms == 0 ? "cover no time" : "only " + backup_time_text(kept_ms), shell_word(file));
}

/// A file with errors must not prevent a recovery, so it only gets no advice.
void print_backup_advice(const std::string& file, const recover::RecoveryView& plan) {
  std::string problems;
  const auto opening = open_applied(file, {.problems = &problems, .observes = true});
  const auto* const opened = std::get_if<OpenedDeployment>(&opening);
  if (opened == nullptr || opened->deployment.backup == nullptr) return;
  const BackupRequest request;
  const Result<BackupSelection> selection = BackupSelection::open(request, opened->deployment);
  fmt::print("The continuous backup may have writes that the recovery loses.\n");
  static_cast<void>(std::fflush(stdout));
  std::set<std::string> objects;
  for (const std::vector<std::string>& row : plan.copies) objects.emplace(base_name(row.at(0)));
  for (const std::string& object : objects) {
    if (selection) compare_backup(file, *selection, object, plan.survivors);
  }
  fmt::print("\n");
}

int report_recovered(const std::vector<std::string>& absent) {
  fmt::print("The recovery has finished, and the store serves.\n");
  if (absent.empty()) return exit_code::ok;
  fmt::print(
      "It keeps too few copies until these nodes are members again: {}.\n"
      "Start them while a recovered node runs, because their old disks could serve the old "
      "store.\n",
      fmt::join(absent, ", "));
  return exit_code::ok;
}

int report_abandoned(const std::string& why) {
  return fail(exit_code::check_failed,
              "the recovery was abandoned, and no data was changed: " + why +
                  ". Repeat the command, or restart the nodes that it has stopped");
}

/// The node restarts on the way, and answers nothing for a while.
int follow_recovery(ChangeClient& client, const recover::RecoveryView& plan) {
  using Clock = std::chrono::steady_clock;
  constexpr Duration patience = 60s;
  Clock::time_point answered = Clock::now();
  Clock::time_point changed = answered;
  std::string detail;
  std::string printed;
  for (; Clock::now() - answered < patience; std::this_thread::sleep_for(100ms)) {
    // In this order, a restart between the two answers cannot look like a lost decision.
    const Result<recover::RecoveryView> own = client.recovery("progress");
    const Result<revision::ChangeView> change = own ? client.current() : own.error();
    if (!change) continue;
    answered = Clock::now();
    if (!own->failure.empty()) return report_abandoned(own->failure);
    const bool has_restarted = own->digest != plan.digest;
    if (has_restarted && change->version < plan.decided_version)
      return report_abandoned("the node has restarted");
    std::string now = own->detail.empty() ? change->detail : own->detail;
    if (has_restarted && change->version >= plan.serving_version) {
      // Until the other survivors have copies, the loss of one disk would undo the recovery.
      const auto awaited = std::ranges::find_first_of(plan.survivors, own->returning);
      if (awaited == plan.survivors.end()) return report_recovered(own->returning);
      now = "the store serves, and is copying its data to " + *awaited;
      if (now == detail && answered - changed > patience) return report_recovered(own->returning);
    }
    if (std::exchange(detail, now) != now) changed = answered;
    if (!detail.empty() && answered - changed > 5s && std::exchange(printed, detail) != detail)
      fmt::print(stderr, "{}\n", printable(detail));
  }
  return fail(exit_code::undecided,
              "the node no longer answers. Start it, and see `parley status`: a recovery that was "
              "decided continues by itself");
}

int recover_cluster(const RecoverOptions& options) {
  Result<ChangeClient> client = change_client_for(options.deployment, options.node);
  if (!client) return fail(client.error());
  if (const auto running = client->current(); !running) {
    if (running.error().code != ErrorCode::Unavailable) return fail(running.error());
    return fail(Error{ErrorCode::Unavailable,
                      "no node runs on this machine. Start every node that still has its data, and "
                      "run this command on the host of one of them, as its user"});
  }
  const Result<recover::RecoveryView> plan = client->recovery("plan");
  if (!plan) return fail(plan.error());
  print_recovery_plan(*plan);
  print_backup_advice(options.deployment, *plan);
  if (!options.is_confirmed) {
    fmt::print("Type yes to recover: ");
    static_cast<void>(std::fflush(stdout));
    if (std::string answer; !std::getline(std::cin, answer) || answer != "yes") {
      if (std::cin.eof()) fmt::print("\n");
      static_cast<void>(std::fflush(stdout));
      return fail(Error{ErrorCode::Configuration, "nothing was changed"});
    }
  }
  static_cast<void>(std::fflush(stdout));
  const Result<recover::RecoveryView> begun =
      client->recovery("begin", std::to_string(plan->digest));
  return begun ? follow_recovery(*client, *begun) : fail(begun.error());
}

}  // namespace

void add_recover(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "recover", "Resume a cluster that has lost its majority, from the best surviving copy");
  verb->footer(
      "Example:\n  parley recover configs/kv.toml\n\n"
      "Start every node that still has its data, and run this on the host of one of them.\n"
      "It shows what may be lost, and asks before it changes anything. Once you have\n"
      "confirmed, the recovery continues even if you interrupt the command.\n"
      "Exit status: 0 recovered, 1 abandoned, 3 not seen to finish, 69 no node answered,\n"
      "78 refused or not confirmed.");
  auto options = std::make_shared<RecoverOptions>();
  verb->add_option("deployment", options->deployment, "Deployment file (TOML)")->required();
  verb->add_option("-n,--node", options->node, "Node to ask (default: any on this machine)");
  verb->add_flag("-y,--yes", options->is_confirmed, "Do not ask");
  verb->callback([&action, options] { action = [options] { return recover_cluster(*options); }; });
}

}  // namespace parley::verbs

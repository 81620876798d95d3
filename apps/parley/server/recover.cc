// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <iostream>
#include <thread>

#include "apps/control/recover/unreached_nodes.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/change_client.h"
#include "apps/parley/server/found_cluster.h"
#include "apps/parley/server/output_screen.h"
#include "apps/parley/server/recover_advice.h"
#include "apps/parley/server/status_query.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/text_table.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct RecoverOptions {
  std::string deployment;
  std::string node;
  bool is_confirmed = false;
};

void print_recovery_plan(const recover::RecoveryView& plan) {
  TextTable table{headed_columns({"OBJECT", "NODE", "COPY"})};
  for (const std::vector<std::string>& copy : plan.copies)
    table.rows.push_back({{copy.at(0), copy.at(1), copy.at(2)}});
  fmt::print("{}\n", table_text(table, output_screen()));
  for (const std::string& action : plan.actions) fmt::print("{}\n", action);
  fmt::print("\nWhat may be lost:\n");
  for (const std::string& loss : plan.losses) fmt::print("  {}\n", loss);
  fmt::print("\n");
}

/// Asks every source of `parley status`. If the file has errors, a node on this machine supplies
/// the addresses of the others.
dashboard::ClusterStatus status_for_recovery(const std::string& file) {
  const DeploymentReading reading = read_without_secrets(file, {}, true);
  if (reading.ok()) return query_status(*reading.deployment);
  Deployment places = configured_directories(file);
  const std::optional<dashboard::ClusterStatus> local = query_local_status(places);
  if (!local || local->nodes.empty()) return {};
  places.name = local->deployment;
  places.principals.clear();
  for (const dashboard::NodeStatus& node : local->nodes) {
    PrincipalEntry& entry = places.principals.emplace_back();
    entry.name = node.name;
    entry.address = node.addresses.link;
    entry.metrics = node.addresses.http;
  }
  return query_status(places);
}

/// A node that has started or stopped between the plan and the status only seems to be cut off, so
/// that refusal needs two attempts.
Result<recover::RecoveryView> checked_plan(ChangeClient& client, const std::string& file) {
  for (int attempts_left = 1;; --attempts_left) {
    Result<recover::RecoveryView> plan = client.recovery("plan");
    if (!plan) return plan;
    const Status reached = recover::check_unreached_nodes(*plan, status_for_recovery(file));
    if (reached) return plan;
    if (attempts_left == 0 || reached.error().code != ErrorCode::Unavailable)
      return Error{ErrorCode::Configuration, reached.error().message};
  }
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
    const Error none{ErrorCode::Unavailable,
                     "no node runs on this machine. Start every node that still has its data, and "
                     "run this command on the host of one of them, as its user"};
    return fail(explain_waiting_nodes(options.deployment, none));
  }
  const Result<recover::RecoveryView> plan = checked_plan(*client, options.deployment);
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
    // The operator may have taken long enough for a lost node to return.
    if (const auto again = checked_plan(*client, options.deployment); !again)
      return fail(again.error());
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

// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <thread>

#include "apps/host/dashboard/status_json.h"
#include "apps/host/deployment/address.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/status_query.h"
#include "apps/parley/server/status_text.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

constexpr Duration status_watch_interval = 2s;

struct StatusOptions {
  std::string deployment;
  std::vector<std::string> directories;
  bool json = false;
  bool watch = false;
  bool verbose = false;
};

int exit_code_for(dashboard::ClusterHealth health) {
  switch (health) {
    case dashboard::ClusterHealth::Healthy:
      return exit_code::ok;
    case dashboard::ClusterHealth::Partial:
      return exit_code::undecided;
    case dashboard::ClusterHealth::Degraded:
      return exit_code::check_failed;
    case dashboard::ClusterHealth::Unavailable:
      break;
  }
  return exit_code::unavailable;
}

/// Nullopt if the word names a file, or could not be an address.
std::optional<std::string> status_address(std::string word) {
  constexpr std::string_view scheme = "http://";
  if (std::error_code ignored; std::filesystem::exists(word, ignored)) return std::nullopt;
  if (word.starts_with(scheme))
    return word.substr(0, word.find('/', scheme.size())).substr(scheme.size());
  const bool is_address = !word.contains('/') && address_fault(word).empty();
  return is_address ? std::optional{std::move(word)} : std::nullopt;
}

int show_status(const StatusOptions& options,
                const std::function<Result<dashboard::ClusterStatus>()>& query) {
  const bool redraws = options.watch && !options.json && ::isatty(STDOUT_FILENO) == 1;
  for (;; std::this_thread::sleep_for(status_watch_interval)) {
    const Result<dashboard::ClusterStatus> status = query();
    if (!status) {
      const int code = fail(exit_code::unavailable, status.error().message, options.json);
      if (!options.watch) return code;
      continue;
    }
    const std::string text = options.json
                                 ? dashboard::encode_status(*status) + '\n'
                                 : status_text(*status, output_status_view(options.verbose));
    const std::string shown = redraws                          ? "\x1b[H\x1b[2J" + text
                              : options.watch && !options.json ? text + '\n'
                                                               : text;
    if (std::fputs(shown.c_str(), stdout) < 0 || std::fflush(stdout) != 0) return exit_code::io;
    if (!options.watch) return exit_code_for(status->health);
  }
}

int print_status(const StatusOptions& options) {
  if (const std::optional<std::string> address = status_address(options.deployment))
    return show_status(options, [&] { return query_status_at(*address); });
  const DeploymentReading reading =
      read_without_secrets(options.deployment, options.directories, true);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  if (reading.ok()) return show_status(options, [&] { return query_status(*reading.deployment); });
  // The nodes do not depend on the file, so they may be running.
  const auto status =
      options.json ? std::nullopt : query_local_status(configured_directories(options.deployment));
  if (status) {
    const std::string text = status_text(*status, output_status_view(options.verbose));
    static_cast<void>(std::fputs(text.c_str(), stdout));
  }
  return exit_code_of(reading);
}

}  // namespace

void add_status(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("status", "Print the health, leaders and load of a running deployment");
  verb->footer(
      "Examples:\n  parley status configs/kv.toml\n  parley status 10.0.0.1:9411 --watch\n\n"
      "Exit codes: 0 healthy, 1 degraded, for example because a node is not ready,\n"
      "3 the checked nodes are ready, but there are more than 32 or some are not added yet,\n"
      "69 no node answers or an object or program cannot be served, 78 the deployment file is\n"
      "invalid.");
  auto options = std::make_shared<StatusOptions>();
  verb->add_option("deployment", options->deployment,
                   "A node's `metrics` address ([http://]HOST:PORT), or a deployment file")
      ->required();
  verb->add_flag("--json", options->json, "Print JSON, one line per status");
  verb->add_flag("-v,--verbose", options->verbose,
                 "At a terminal, print all tables and columns, as in a pipe");
  verb->add_flag("-w,--watch", options->watch, "Repeat every 2 seconds until interrupted");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return print_status(*options); }; });
}

}  // namespace parley::verbs

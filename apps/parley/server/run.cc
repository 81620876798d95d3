// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <csignal>
#include <cstdlib>

#include "apps/host/code/plugin_observer.h"
#include "apps/host/os/log.h"
#include "apps/host/os/processor_time.h"
#include "apps/host/os/spooler.h"
#include "apps/host/os/write_all.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/host_setup.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/running_deployment.h"
#include "apps/host/startup/space_wait.h"
#include "apps/parley/verbs/verb.h"
#include "apps/service/frontend/frontend_settings.h"

namespace parley::verbs {
namespace {

struct RunOptions {
  std::string deployment;
  std::vector<std::string> nodes;
  std::vector<std::string> directories;
  bool forces_founding = false;
  bool follows = false;
};

/// The caller also handles signals and feeds systemd's watchdog, so it must not hang on a pipe.
void announce(const Deployment& deployment, PrincipalId node, Spooler& output) {
  const PrincipalEntry& principal = deployment.principals[node.value];
  std::string line = fmt::format("{} is up: link {}{}", principal.name, principal.address,
                                 principal.metrics.empty() ? "" : ", http://" + principal.metrics);
  for (const NodePort& port : ports_of_node(deployment, node))
    line += (port.entry == nullptr ? ", redis://" : ", " + port.name + ' ') + port.address;
  line += '\n';
  output.add(line.size(), [line] { write_all(STDOUT_FILENO, line); });
  output.await(100ms);  // Whoever gets systemd's notice may look for the line next.
}

/// Until nodes run there is nothing that has to be stopped in order. The host takes
/// the signals over.
void end_on_signals() {
  for (const int signal : {SIGTERM, SIGINT}) {
    std::signal(signal, [](int) {
      await_queued_log();
      std::_Exit(exit_code::ok);
    });
  }
}

/// The exit code, or nullopt if the nodes are to start again.
std::optional<int> run_once(const RunOptions& options, Spooler& output) {
  end_on_signals();
  defer_reload_signal();
  RunningDeployment file{options.deployment,
                         {options.directories.begin(), options.directories.end()}};
  file.join_with({.owns_process = true, .forces_founding = options.forces_founding});
  file.try_plugins_with("/proc/self/exe");
  if (options.follows) file.follow_file();
  const auto opening = file.open(options.nodes);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const OpenedDeployment& opened = std::get<OpenedDeployment>(opening);
  const Deployment& deployment = opened.deployment;
  const auto tables = opened.tables(processor_time, observe_plugin);
  if (!tables) return fail(tables.error());
  const Result<std::vector<PrincipalId>> nodes = chosen_nodes(deployment, options.nodes);
  if (!nodes) {
    fail(nodes.error());
    return exit_code::usage;  // The file is right; --node is not.
  }
  Result<HostOptions> setup = host_options(file, opened, *tables, *nodes, options.nodes.empty());
  if (!setup) return fail(setup.error());
  setup->forces_founding = options.forces_founding;
  if (options.follows)
    setup->follows_file.emplace(options.directories.begin(), options.directories.end());
  setup->ready = [&](PrincipalId node) { announce(deployment, node, output); };
  setup->can_restart = true;
  Result<std::unique_ptr<Host>> host = Host::open(std::move(*setup));
  Status done = host ? file.keep_running_document() : Status{host.error()};
  if (done) done = (*host)->run();
  if (done && !(*host)->wants_restart()) return exit_code::ok;
  if (!done && (!is_lack_of_disk_space(done.error()) || (host && (*host)->was_signalled()))) {
    const int code = fail(done.error());
    return host && (*host)->found_violation() ? exit_code::check_failed : code;
  }
  end_on_signals();
  defer_reload_signal();
  if (done) return std::nullopt;
  if (host) host->reset();
  end_on_signals();  // The host has reset the handlers.
  await_disk_space(opened, *nodes, done.error());
  return std::nullopt;
}

int run(const RunOptions& options) {
  const QueuedLog log{true};
  Spooler output{"stdout"};
  while (true) {
    if (const std::optional<int> code = run_once(options, output)) return *code;
  }
}

}  // namespace

void add_run(CLI::App& app, Action& action) {
  app.add_subcommand("__trial", "")->group("")->callback([&action] { action = run_plugin_trial; });
  CLI::App* verb = app.add_subcommand("run", "Run the nodes of a deployment");
  verb->footer("Example:\n  parley run configs/register.toml --node r1");
  auto options = std::make_shared<RunOptions>();
  verb->add_option("deployment", options->deployment, "Deployment file (TOML)")->required();
  verb->add_option("-n,--node", options->nodes,
                   "Node to run (repeatable; default: all, if all addresses are on loopback)")
      ->envname("PARLEY_NODE")
      ->allow_extra_args(false);
  verb->add_flag("--force-founding", options->forces_founding,
                 "Found a new, empty cluster with a majority of the initial members, whatever "
                 "[deployment] founding says");
  verb->add_flag("--follow", options->follows,
                 "Apply the file whenever a majority of the nodes sees the same change of it");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return run(*options); }; });
}

}  // namespace parley::verbs

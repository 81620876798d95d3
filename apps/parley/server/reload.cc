// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <memory>

#include "apps/control/revision/proof_assumptions.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/pinned_builds.h"
#include "apps/parley/server/reload_client.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct ReloadOptions {
  std::string deployment;
  std::vector<std::string> nodes;
  std::vector<std::string> directories;
};

int reload(const ReloadOptions& options) {
  const auto opening = open_deployment(
      options.deployment, {.directories = {options.directories.begin(), options.directories.end()},
                           .choose_builds = running_builds(options.deployment)});
  if (const int* code = std::get_if<int>(&opening)) return fail(*code, "no node was reloaded");
  const OpenedDeployment& opened = std::get<OpenedDeployment>(opening);
  const Deployment& deployment = opened.deployment;
  if (opened.assumptions != nullptr) {
    for (const Diagnostic& each : opened.assumptions->violations())
      fmt::print(stderr, "parley: warning: no proof applies to {} ({})\n", each.message, each.code);
  }
  const std::vector<PrincipalId> here = nodes_with_data_here(deployment);
  const Result<std::vector<PrincipalId>> nodes =
      options.nodes.empty() ? here : chosen_nodes(deployment, options.nodes);
  if (!nodes) return fail(exit_code::usage, nodes.error().message);
  if (here.size() == deployment.principals.size()) {
    // No other machine has to agree to new keys. A node that lacks one says so below.
    if (const Status made = make_missing_keys(opened); !made) fail(made.error());
  }
  // Every node accepts the keys of a new epoch before the first one seals with them.
  reload_keys_of(deployment, here);
  const ReloadTally tally = reload_nodes(opened, *nodes);
  if (tally.exit_code != exit_code::ok) return tally.exit_code;
  if (tally.stopped == nodes->size()) {
    return fail(exit_code::unavailable,
                "no node was reloaded, because none has an administration socket in " +
                    deployment.data_dir +
                    "/run; run this command on the node's host and as its user. A change of "
                    "data_dir needs a restart");
  }
  if (!options.nodes.empty()) return tally.stopped == 0 ? exit_code::ok : exit_code::unavailable;
  if (here.size() < deployment.principals.size()) {
    fmt::print(stderr, "{} of {} nodes are on this machine; reload the others on their hosts\n",
               here.size(), deployment.principals.size());
  }
  return exit_code::ok;
}

}  // namespace

void add_reload(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("reload", "Make running nodes read the deployment file and plugins again");
  verb->footer(
      "Example:\n  parley reload configs/kv.toml\n\n"
      "A node that refuses the file keeps its configuration. Exit status: 0 reloaded, 69 no node\n"
      "answered, 78 refused.");
  const auto options = std::make_shared<ReloadOptions>();
  verb->add_option("deployment", options->deployment, "Deployment file (TOML)")->required();
  verb->add_option("-n,--node", options->nodes,
                   "Node to reload (repeatable; default: all that run on this machine)")
      ->allow_extra_args(false);
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return reload(*options); }; });
}

}  // namespace parley::verbs

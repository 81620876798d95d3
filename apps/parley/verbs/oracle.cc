// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/oracle/oracle_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct OracleOptions {
  OracleRequest request;
  std::vector<std::string> directories;
};

using Command = int (*)(const OracleRequest&);

std::shared_ptr<OracleOptions> add_command(CLI::App& verb, Action& action, Command command) {
  auto options = std::make_shared<OracleOptions>();
  verb.add_option("deployment", options->request.deployment, "Deployment file (TOML)")->required();
  verb.add_option(
      "--oracle", options->request.oracle,
      "Object name of the Oracle if there are several, such as oracle_2 for the second domain");
  add_directories(verb, options->directories);
  verb.callback([&action, options, command] {
    action = [options, command] {
      options->request.directories = {options->directories.begin(), options->directories.end()};
      return command(options->request);
    };
  });
  return options;
}

}  // namespace

void add_oracle(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("oracle", "Query the Oracle (membership service) of a running deployment");
  verb->footer(
      "Examples:\n  parley oracle status configs/coordinated_phases.toml\n"
      "  parley oracle map configs/coordinated_phases.toml --svg map.svg\n\n"
      "Exit codes: 0 success, 69 the Oracle does not answer, 78 the name is unknown.");
  verb->require_subcommand(1);
  CLI::App* status = verb->add_subcommand("status", "Print the membership of each program");
  status->footer("Example:\n  parley oracle status configs/coordinated_phases.toml");
  const auto asked = add_command(*status, action, &oracle_status);
  status->add_flag("--json", asked->request.json, "Print JSON");
  CLI::App* map = verb->add_subcommand("map", "Print the hierarchy of a program");
  map->footer("Example:\n  parley oracle map configs/coordinated_phases.toml --svg map.svg");
  const auto drawn = add_command(*map, action, &oracle_map);
  map->add_option("-p,--program,program", drawn->request.program,
                  "Name of the program (default: the first)");
  map->add_option("--svg", drawn->request.svg, "Write the hierarchy as an SVG image");
  CLI::App* evict = verb->add_subcommand(
      "evict", "Remove a failed component when no neighbour remains to detect the failure");
  evict->footer("Example:\n  parley oracle evict configs/coordinated_phases.toml c9");
  const auto evicted = add_command(*evict, action, &oracle_evict);
  evict->add_option("component", evicted->request.component, "Name of the component, or 'domain N'")
      ->required();
}

}  // namespace parley::verbs

// SPDX-License-Identifier: Apache-2.0
#include <memory>
#include <string>
#include <vector>

#include "apps/lab/matrix/scenarios.h"
#include "apps/parley/plugins/listing.h"
#include "apps/parley/plugins/validation.h"
#include "apps/parley/template/plugin_template.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

void add_list(CLI::App& plugins, Action& action) {
  CLI::App* verb =
      plugins.add_subcommand("list", "List every plugin file and whether it is usable");
  verb->footer("Example:\n  parley plugins list --directory build/plugins --json");
  auto directories = std::make_shared<std::vector<std::string>>();
  auto json = std::make_shared<bool>(false);
  verb->add_option("-d,--directory", *directories,
                   "Directory to list in place of the built-in plugins and those of ./parley.toml "
                   "(repeatable)")
      ->allow_extra_args(false);
  verb->add_flag("--json", *json, "Print JSON");
  verb->callback([&action, directories, json] {
    action = [directories, json] {
      return list_plugins({directories->begin(), directories->end()}, *json);
    };
  });
}

void add_inspect(CLI::App& plugins, Action& action) {
  CLI::App* verb = plugins.add_subcommand("inspect", "Print the metadata of a plugin file");
  verb->footer("Example:\n  parley plugins inspect build/plugins/store/memory.so");
  auto file = std::make_shared<std::string>();
  auto json = std::make_shared<bool>(false);
  verb->add_option("file", *file, "Plugin file")->required();
  verb->add_flag("--json", *json, "Print JSON");
  verb->callback(
      [&action, file, json] { action = [file, json] { return inspect_plugin(*file, *json); }; });
}

void add_suite_options(CLI::App& verb, matrix::SuiteOptions& suite) {
  std::vector<std::string> names{matrix::every_scenario};
  for (const matrix::Scenario& scenario : matrix::scenarios()) names.emplace_back(scenario.name);
  CLI::Option* cluster = verb.add_option("--cluster", suite.cluster,
                                         "Also run a backend as a Redis store through the cluster "
                                         "scenarios (default for a source: simulated)")
                             ->check(CLI::IsMember({"simulated", "processes"}));
  verb.add_option("--scenario", suite.scenarios, "Run only these cluster scenarios, or `all`")
      ->check(CLI::IsMember(names).description(""))
      ->delimiter(',')
      ->allow_extra_args(false)
      ->needs(cluster);
  verb.add_option("--set", suite.settings,
                  "A setting of the backend in the scenarios, as KEY=VALUE in TOML (repeatable)")
      ->allow_extra_args(false)
      ->needs(cluster);
  verb.add_option("--seed", suite.seed, "Seed of a simulated cluster")
      ->capture_default_str()
      ->needs(cluster);
  verb.add_option("-j,--jobs", suite.jobs, "Scenarios that run at the same time")
      ->check(CLI::Range(1, 64))
      ->capture_default_str()
      ->needs(cluster);
  verb.add_flag("--keep", suite.keeps_failures,
                "Keep the deployment, logs and data of each scenario that does not pass")
      ->needs(cluster);
}

void add_validate(CLI::App& plugins, Action& action) {
  CLI::App* verb = plugins.add_subcommand(
      "validate", "Load plugin files and run the conformance suite of their kind");
  verb->footer(
      "Example:\n  parley plugins validate build/plugins/store/memory.so\n"
      "  parley plugins validate --cluster processes my_backend.so");
  struct Options {
    std::vector<std::string> files;
    bool json = false;
    unsigned time_limit = 120;
    std::string child;
    matrix::SuiteOptions suite;
  };
  auto options = std::make_shared<Options>();
  verb->add_option("file", options->files, "Plugin files, or .mommie sources of backends")
      ->required();
  verb->add_flag("--json", options->json, "Print JSON instead of TAP");
  verb->add_option("--time-limit", options->time_limit,
                   "Timeout per file and per scenario, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  add_suite_options(*verb, options->suite);
  // How this command calls itself: one file, in this process.
  verb->add_option("--child", options->child)->group("");
  verb->callback([&action, options] {
    action = [options] {
      if (!options->child.empty() && !options->suite.scenarios.empty()) {
        return matrix::run_in_child(options->files.front(), options->suite, options->child);
      }
      if (!options->child.empty()) {
        return validate_in_child(options->files.front(), options->child);
      }
      return validate_plugins({{options->files.begin(), options->files.end()},
                               options->json,
                               std::chrono::seconds{options->time_limit},
                               options->suite});
    };
  });
}

void add_new(CLI::App& plugins, Action& action) {
  CLI::App* verb = plugins.add_subcommand("new", "Create a new plugin from a template");
  verb->footer(
      "Example:\n  parley plugins new --kind object counter --directory counter\n"
      "  parley plugins new --kind authenticator --language c my_mac");
  auto request = std::make_shared<PluginTemplate>();
  auto directory = std::make_shared<std::string>();
  verb->add_option("-k,--kind", request->kind, "Kind of the plugin")
      ->required()
      ->check(CLI::IsMember(template_kinds()));
  verb->add_option("-l,--language", request->language,
                   "c++, or c for the stable C interface (not for a store, program or component)")
      ->transform(CLI::IsMember({"c++", "c"}, CLI::ignore_case))
      ->capture_default_str();
  verb->add_option("name", request->name, "Name of the plugin, in snake_case")->required();
  verb->add_option("-d,--directory", *directory, "Where to write it (default: ./NAME)");
  verb->callback([&action, request, directory] {
    action = [request, directory] {
      request->directory = directory->empty() ? request->name : *directory;
      return write_plugin_template(*request);
    };
  });
}

}  // namespace

void add_plugins(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("plugins", "List, inspect, validate and create plugins");
  verb->footer("Example:\n  parley plugins list");
  verb->require_subcommand(1);
  add_list(*verb, action);
  add_inspect(*verb, action);
  add_validate(*verb, action);
  add_new(*verb, action);
}

}  // namespace parley::verbs

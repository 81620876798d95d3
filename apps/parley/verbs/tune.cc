// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/lab/tune/rule_space.h"
#include "apps/parley/server/default_deployment.h"
#include "apps/parley/tuning/tune_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

void add_workload_options(CLI::App& verb, tune::TuneRequest& request) {
  verb.add_option("--instance", request.instance, "The object or program to tune");
  verb.add_option("--clients", request.clients,
                  "Number of open operations (default: 1 for latency, otherwise 64)")
      ->check(CLI::Range(1, 4'096));
  verb.add_option("--pipeline", request.pipeline, "Redis commands that a client sends at once")
      ->check(CLI::Range(1, 128))
      ->capture_default_str();
  verb.add_option("--method,--input", request.methods,
                  "A method or an input, with {n} for a number and {value} for text (repeatable)")
      ->allow_extra_args(false);
  verb.add_option("--value-size", request.value_size, "Bytes in each {value}")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  verb.add_option("--until", request.until, "The output of a program that completes an input");
  verb.add_option("--at", request.at, "The principal or group at which the clients are");
  verb.add_option("--operations", request.operations,
                  "Operations to measure in each simulation (default: 48, and 12 per client)")
      ->check(CLI::Range(1, 1'000'000));
}

void add_search_options(CLI::App& verb, tune::TuneRequest& request) {
  verb.add_option("--allow", request.allow,
                  "Accept a trust assumption: plain, ttp=PARTY or matrix=WITNESSES (repeatable)")
      ->delimiter(',')
      ->allow_extra_args(false);
  verb.add_option("--vary", request.vary, "Search only these aspects (comma-separated)")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember(
          std::vector<std::string>{std::begin(tune::aspect_names), std::end(tune::aspect_names)}));
  verb.add_flag("--exhaustive", request.exhaustive, "Simulate every choice");
  verb.add_option("--top", request.top, "Number of choices to print")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  verb.add_flag("--predict", request.predict, "Only predict the file as it is written")
      ->excludes("--exhaustive", "--vary", "--allow", "--top");
  verb.add_option("-j,--jobs", request.jobs, "Threads (default: one per core)")
      ->check(CLI::Range(1, 256));
}

}  // namespace

void add_tune(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "tune", "Search in simulation for the best authentication and dissemination rules");
  verb->footer(
      "Examples:\n"
      "  parley tune configs/kv.toml --goal latency\n"
      "  parley tune configs/kv_pbft.toml --network configs/networks/wan.toml\n"
      "  parley tune configs/primary_backup.toml --input 'call(\"{value}\")' --until done\n"
      "  parley tune --mechanisms\n\n"
      "See docs/operating/tuning.md. Exit codes: 0 success, 3 the workload does not complete,\n"
      "78 a file or an option is invalid.");
  auto request = std::make_shared<tune::TuneRequest>();
  verb->add_option("deployment", request->file, "Deployment");
  verb->add_option("--goal", request->goal, "What to optimize")
      ->check(CLI::IsMember({"latency", "throughput", "bytes"}))
      ->capture_default_str();
  verb->add_option("--network", request->network,
                   "File with delays, bandwidths and cores (default: 100us, 1Gbit, 2 cores)");
  add_workload_options(*verb, *request);
  add_search_options(*verb, *request);
  verb->add_option("--costs", request->costs, "Use the costs in this file instead of measuring");
  verb->add_option("--save-costs", request->save_costs, "Write the costs to this file");
  verb->add_flag("--mechanisms", request->mechanisms,
                 "Only print what each mechanism costs on this machine")
      ->excludes("deployment");
  add_directories(*verb, request->directories);
  verb->add_flag("--json", request->json, "Print JSON");
  verb->callback([&action, request] {
    if (request->mechanisms && request->directories.empty()) {
      for (const std::filesystem::path& each : default_plugin_directories())
        request->directories.push_back(each.string());
    }
    action = [request] { return tune::tune(*request); };
  });
}

}  // namespace parley::verbs

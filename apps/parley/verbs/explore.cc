// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/exploration/explore_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {

void add_explore(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "explore", "Model-check a deployment by exploring every behaviour of its machines");
  verb->footer(
      "Examples:\n"
      "  parley explore configs/register.toml\n"
      "  parley explore configs/register.toml --clients r1 --methods 'put a' --crashes 1\n"
      "  parley explore configs/register.toml --clients r1 --symmetric replicas\n"
      "  parley explore configs/chain.toml --clients n1 --methods 'write(\"x\")'\n\n"
      "The file is a deployment, as for `parley run`. Exit codes: 0 no violation in any\n"
      "behaviour, 1 a counterexample was found, 2 usage error, 3 a bound was reached before\n"
      "the search finished, 78 the file is invalid. See docs/testing/exploration.md.");
  auto request = std::make_shared<ExploreRequest>();
  verb->add_option("deployment", request->file, "Deployment")->required();
  verb->add_option("--instance", request->instance,
                   "Object or program to explore (default: the first)");
  verb->add_option("--clients", request->clients,
                   "Members that run a client, such as r1,r2 (default: two members)")
      ->delimiter(',');
  verb->add_option("--methods", request->methods,
                   "One method or program input per client (default: the object's examples)");
  verb->add_option("--attempts", request->attempts, "Maximum number of pulls per client")
      ->check(CLI::Range(1, 1'000))
      ->capture_default_str();
  verb->add_option("--crashes", request->crashes,
                   "Maximum number of crashes in one behaviour, over all nodes")
      ->check(CLI::Range(0, 1'000))
      ->capture_default_str();
  verb->add_flag("--duplicates", request->duplicates, "Messages may arrive any number of times");
  verb->add_option("--timers", request->timers,
                   "Maximum number of timer firings in one behaviour, not counting zero-delay "
                   "timers (default: unlimited)")
      ->check(CLI::Range(0, 1'000'000));
  verb->add_flag("--refinement", request->refinement,
                 "Also check that the backend refines the ADO model (explores more states)");
  verb->add_option("--symmetric", request->symmetric,
                   "Group whose members without a client are interchangeable")
      ->delimiter(',');
  verb->add_option("--depth-max", request->depth_max, "Explore at most this many steps deep");
  verb->add_option("--states-max", request->states_max,
                   "Stop after this many states (default: 10000000)");
  verb->add_option("--memory-max", request->memory_max, "Stop at this memory usage (default: 8GiB)")
      ->transform(CLI::AsSizeValue(false));
  verb->add_option("--time-limit", request->time_limit, "Stop after this many seconds");
  verb->add_option("--trace", request->trace, "Write a counterexample to this file, as JSON");
  add_directories(*verb, request->directories);
  verb->add_flag("--json", request->json, "Print JSON");
  verb->callback(
      [&action, request] { action = [request] { return explore_deployment(*request); }; });
}

}  // namespace parley::verbs

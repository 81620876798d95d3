// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/checking/check_command.h"
#include "apps/parley/checking/protocol_check.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {

void add_check(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "check", "Look at every state of a .mommie program, or for mistakes in a .pf protocol");
  verb->footer(
      "Examples:\n"
      "  parley check apps/examples/paxos/paxos.mommie\n"
      "  parley check apps/examples/paxos/paxos.mommie --test two_proposers --counts\n"
      "  parley check phases.pf\n\n"
      "Exit codes: 0 everything holds within the bounds of the TESTs, 1 something does not,\n"
      "2 usage, 3 limits were hit before all was looked at, 65 the program is wrong.\n"
      "See docs/checking.md. Of a .pf protocol errors and warnings are printed; all other options\n"
      "but -f and --json are for programs.");
  auto request = std::make_shared<CheckRequest>();
  auto replay = std::make_shared<std::string>();
  CLI::Option* file = verb->add_option("file", request->file, "Program");
  verb->add_option("--replay", *replay, "Say whether the counterexample in this file still is one")
      ->excludes(file);
  verb->add_option("--test", request->test, "Only this TEST (default: all)");
  verb->add_option("--states-max", request->options.states_max, "Stop at so many states");
  verb->add_option("--memory-max", request->options.memory_max,
                   "Stop at so much memory (default: 8GiB)")
      ->transform(CLI::AsSizeValue(false));
  verb->add_option("--time-limit", request->time_limit, "Stop each test after so many seconds");
  verb->add_flag_callback(
      "--no-symmetry", [request] { request->options.symmetry = false; },
      "Look at all states of an orbit, whatever is SYMMETRIC");
  verb->add_flag_callback(
      "--no-reduction", [request] { request->options.reduction = false; },
      "Look at every order of independent steps");
  verb->add_flag("--compact", request->options.compact,
                 "Recognize states by 64 bits of hash: half the memory, a small chance of error");
  verb->add_option("--html", request->html, "Draw a counterexample into this file");
  verb->add_option("--emit-test", request->emit_test,
                   "Write a counterexample to this file, for --replay");
  verb->add_flag("--counts", request->counts, "Print states and steps by action");
  verb->add_flag("--json", request->json, "Print JSON");
  auto dialect = std::make_shared<std::string>();
  verb->add_option("-f", *dialect, "-fpaper: take the Properties Framework's Figure 7 as printed")
      ->check(CLI::IsMember({"paper"}));
  verb->callback([&action, request, replay, dialect] {
    action = [request, replay, dialect] {
      if (request->file.ends_with(".pf")) {
        return check_protocols({request->file, !dialect->empty(), request->json});
      }
      return replay->empty() ? check_program(*request) : replay_counterexample(*replay);
    };
  });
}

}  // namespace parley::verbs

// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/campaign/checks_report.h"
#include "apps/parley/deployment/recorded_settings.h"
#include "apps/parley/deployment/replayed_invariants.h"
#include "apps/parley/deployment/replayed_trace.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"

namespace parley::verbs {
namespace {

struct ReplayOptions {
  std::string deployment;
  std::vector<std::string> traces;
  std::vector<std::string> directories;
  bool simulated = false;
  bool skips_invariants = false;
  bool json = false;
};

void write_difference(const std::optional<ReplayDifference>& difference, JsonWriter& out) {
  if (!difference) return;
  out.key("difference").begin_object().key("step").number(difference->step);
  out.key("at_ns").number(difference->at.count());
  out.key("input").text(difference->input).key("what").text(difference->what);
  out.key("recorded").texts(difference->recorded);
  out.key("replayed").texts(difference->replayed).end_object();
}

void write_report(const ReplayReport& report, JsonWriter& out) {
  out.key("equal").boolean(!report.difference);
  out.key("steps").number(report.steps).key("torn").boolean(report.torn);
  write_difference(report.difference, out);
}

void write_report(const TogetherReport& report, JsonWriter& out) {
  out.key("equal").boolean(!report.difference);
  out.key("steps").number(report.steps).key("lives").number(report.lives);
  out.key("judged").begin_object();
  for (const auto& [program, calls] : report.calls) out.key(program).number(calls);
  out.end_object();
  out.key("unjudged").begin_object();
  for (const auto& [program, node] : report.unjudged) out.key(program).text(node);
  out.end_object();
  write_checks(out, report.checks);
  if (report.violation) {
    out.key("violation").begin_object().key("claim").text(report.violation->invariant);
    out.key("message").text(report.violation->message).end_object();
  }
  if (report.difference) out.key("node").text(report.node);
  write_difference(report.difference, out);
}

void print_difference(const ReplayDifference& difference) {
  fmt::print("step {} at {:.6f}s differs: {}\n  input: {}\n", difference.step,
             std::chrono::duration<double>(difference.at).count(), difference.what,
             difference.input);
  for (const std::string& line : difference.recorded) fmt::print("  recorded: {}\n", line);
  for (const std::string& line : difference.replayed) fmt::print("  replayed: {}\n", line);
}

void print_words(const ReplayReport& report) {
  if (report.difference) {
    fmt::print("{} as recorded; ", quantity(report.steps, "step"));
    return print_difference(*report.difference);
  }
  fmt::print("{}, each as recorded{}\n", quantity(report.steps, "step"),
             report.torn ? "; the last event of the trace is truncated" : "");
}

void print_words(const TogetherReport& report) {
  if (report.difference) {
    fmt::print("{} as recorded; {}: ", quantity(report.steps, "step"), report.node);
    return print_difference(*report.difference);
  }
  if (const auto& violation = report.violation) {
    fmt::print("after {} an invariant is violated: {}: {}\n", quantity(report.steps, "step"),
               violation->invariant, violation->message);
    return;
  }
  fmt::print("{} in {}, each as recorded\n", quantity(report.steps, "step"),
             quantity(report.lives, "node incarnation"));
  for (const auto& [program, calls] : report.calls) {
    fmt::print("{}: checked {} to components, which satisfy its invariants\n", program,
               quantity(calls, "call"));
  }
  for (const auto& [program, node] : report.unjudged) {
    fmt::print("{}: not checked, because there is no trace of {}\n", program, node);
  }
  if (!report.checks.empty()) fmt::print("{}", checks_text(report.checks));
}

template <class Report>
int print(const Result<Report>& report, const OpenedDeployment& opened,
          const ReplayOptions& options) {
  if (!report) return fail(report.error(), options.json);
  TracedInvariants invariants;
  if (!report->difference && !options.skips_invariants) {
    invariants = with_progress("checking the invariants",
                               [&] { return check_replayed_invariants(opened, options.traces); });
  }
  if (options.json) {
    JsonWriter out;
    write_report(*report, out.begin_object());
    write_invariants(out, invariants);
    fmt::print("{}", out.end_object().take());
  } else if (invariants.finding) {
    fmt::print("{}", invariants_text(invariants));
    print_words(*report);
  } else {
    print_words(*report);
    fmt::print("{}", invariants_text(invariants));
  }
  return report->difference || invariants.finding ? exit_code::check_failed : exit_code::ok;
}

int run_replay(const ReplayOptions& options) {
  auto opening =
      open_deployment(options.deployment,
                      with_recorded_plugins(
                          {.directories = {options.directories.begin(), options.directories.end()},
                           .exploration = options.simulated,
                           .json = options.json},
                          {options.traces.begin(), options.traces.end()}));
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  OpenedDeployment& opened = std::get<OpenedDeployment>(opening);
  const auto tables = tables_for_replay(opened);
  if (!tables) return fail(tables.error(), options.json);
  if (options.traces.size() == 1) {
    const auto report = with_progress("replaying the trace", [&] {
      return replay_file(**tables, options.traces.front(), options.simulated);
    });
    return print(report, opened, options);
  }
  const auto report = with_progress("replaying the traces", [&] {
    return replay_files(**tables, {options.traces.begin(), options.traces.end()},
                        options.simulated);
  });
  const int exit = print(report, opened, options);
  if (!report || exit != exit_code::ok) return exit;
  if (report->violation) return exit_code::check_failed;
  const auto is_undecided = [](const CheckTally& check) { return check.runs_undecided > 0; };
  return std::ranges::any_of(report->checks, is_undecided) ? exit_code::undecided : exit;
}

}  // namespace

void add_replay(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("replay", "Replay recorded traces on fresh nodes and compare every step");
  verb->footer(
      "Example:\n"
      "  parley replay configs/register.toml var/register.r1.trace\n\n"
      "Given several traces from one machine, it also checks the invariants of .pf programs.\n"
      "Given the traces of all members of a .mommie program, it checks its INVARIANTs and AUDITs.");
  auto options = std::make_shared<ReplayOptions>();
  verb->add_option("deployment", options->deployment, "Deployment file (TOML)")->required();
  verb->add_option("trace", options->traces, "Trace files, one for each incarnation of a node")
      ->required();
  add_directories(*verb, options->directories);
  verb->add_flag("--simulated", options->simulated,
                 "The trace was recorded by `parley simulate --trace`");
  verb->add_flag("--no-invariants", options->skips_invariants,
                 "Do not check the INVARIANTs and AUDITs of .mommie programs");
  verb->add_flag("--json", options->json, "Print JSON");
  verb->callback([&action, options] { action = [options] { return run_replay(*options); }; });
}

}  // namespace parley::verbs

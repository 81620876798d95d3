// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/check_command.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>

#include "apps/lab/check/assumptions.h"
#include "apps/lab/check/bounds_text.h"
#include "apps/lab/check/replay.h"
#include "apps/lang/mommie/compile.h"
#include "apps/parley/checking/check_report.h"
#include "apps/parley/checking/second_thread.h"
#include "apps/parley/deployment/opened_deployment.h"
#include "apps/parley/exploration/search_watch.h"
#include "apps/parley/failure.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/limit_watchdog.h"
#include "core/text/suggestion.h"

namespace parley {
namespace {

using mommie::check::Instance;
using mommie::check::make_instance;
using mommie::check::read_recording;
using mommie::check::Recording;
using mommie::check::Replayed;
using mommie::check::Report;

int exit_code_of(const std::vector<CheckReport>& reports) {
  const auto any = [&](std::string_view verdict) {
    return std::any_of(reports.begin(), reports.end(),
                       [&](const CheckReport& report) { return report.verdict() == verdict; });
  };
  if (any("violated")) return exit_code::check_failed;
  return any("undecided") ? exit_code::undecided : exit_code::ok;
}

/// A program and those of its TESTs that are asked for, or an exit code.
struct Opened {
  int exit_code = exit_code::ok;
  std::unique_ptr<mommie::CompiledSource> compiled{};
  std::vector<Instance> instances{};
  std::string source{};
};

/// Why there is nothing to check.
std::string what_tests_there_are(const mommie::Program& program, const std::string& wanted) {
  if (program.tests.empty()) {
    return "expected a TEST that defines the configuration to check, such as TEST small { N = {a, "
           "b, c}; }";
  }
  std::vector<std::string> names;
  for (const mommie::Test& test : program.tests) names.push_back(test.name);
  return "expected " + listed(names) + " as the TEST, found '" + wanted + '\'';
}

Opened open_program(const std::string& file, const std::string& test, bool json) {
  const Result<SourceText> source = language::read_source(file);
  if (!source) return {fail(source.error(), json)};
  Diagnostics diagnostics;
  Opened opened{
      .compiled = std::make_unique<mommie::CompiledSource>(mommie::compile(*source, diagnostics))};
  const mommie::Program& program = opened.compiled->analysis.program;
  opened.source = source->text;
  bool found = false;
  for (const mommie::Test& one : program.tests) {
    if (!opened.compiled->ok || (!test.empty() && test != one.name)) continue;
    found = true;
    if (auto instance = make_instance(program, one, diagnostics)) {
      opened.instances.push_back(*std::move(instance));
    }
  }
  // Warnings stand beside the report, not in it.
  const bool is_wrong = diagnostics.has_errors();
  say_what_is_wrong(diagnostics.sorted(), {&*source, 1}, json && is_wrong);
  if (is_wrong) return {exit_code::bad_source};
  if (found) return opened;
  return {fail(exit_code::usage, file + ": " + what_tests_there_are(program, test), json)};
}

bool write_file(const std::string& file, const std::string& text) {
  std::ofstream out{file, std::ios::binary};
  out << text;
  out.flush();
  return static_cast<bool>(out);
}

/// Effect: writes the files that were asked for. Returns the name of one that cannot be.
std::optional<std::string> write_counterexample(const CheckRequest& request,
                                                const Instance& instance,
                                                const CheckReport& report) {
  if (!report.found.violation) return std::nullopt;
  if (!request.html.empty() && !write_file(request.html, as_html(report))) return request.html;
  if (request.emit_test.empty()) return std::nullopt;
  const std::filesystem::path folder = std::filesystem::absolute(request.emit_test).parent_path();
  const std::string program = std::filesystem::proximate(request.file, folder).string();
  const std::string text = as_text(recording_of(instance, *report.found.violation, program));
  if (!write_file(request.emit_test, text)) return request.emit_test;
  return std::nullopt;
}

ResourceLimits limits_of(const CheckRequest& request) {
  return {.seconds = request.time_limit, .memory_bytes = request.options.memory_max};
}

/// Checks the tests of one program, and keeps their reports ready for the watchdog.
class CheckRun {
 public:
  explicit CheckRun(const CheckRequest& request) : request_(request) {}

  int run() {
    watchdog_.emplace(limits_of(request_),
                      [this](std::string_view limit) { return abandon(limit); });
    Opened opened = open_program(request_.file, request_.test, request_.json);
    if (opened.exit_code != exit_code::ok) return opened.exit_code;
    watchdog_->update([&] {
      opened_ = std::move(opened);
      reports_.clear();
      for (const Instance& instance : opened_.instances) {
        reports_.push_back({.program = instance.program->name,
                            .test = instance.test->name,
                            .source = opened_.source});
      }
    });
    for (const Instance& instance : opened_.instances) {
      if (finished_ > 0) watchdog_->restart();
      run_test(instance);
      if (unwritable_) break;
    }
    watchdog_.reset();
    return conclude();
  }

 private:
  void run_test(const Instance& instance) {
    CheckReport& report = reports_[finished_];
    std::vector<std::string> bounds = bounds_text(instance);
    std::vector<std::string> assumptions = assumptions_of(instance);
    watchdog_->update([&] {
      report.bounds = std::move(bounds);
      report.assumptions = std::move(assumptions);
    });
    mommie::check::Options options = request_.options;
    // Like the watchdog, the search leaves an eighth for what its estimate does not cover.
    options.memory_max -= options.memory_max / 8;
    std::optional<SecondThread> second;
    if (std::thread::hardware_concurrency() > 1) {
      options.together = [&](const auto& aside, const auto& here) { (*second)(aside, here); };
      second.emplace();
    }
    SearchWatch display{0};
    double shown_at = 0;
    Report found = search(instance, options, [&](const Report& so_far) {
      watchdog_->update([&] { report.found = so_far; });
      if (display.seconds() > shown_at + 0.1) {
        shown_at = display.seconds();
        display(so_far);
      }
      return watchdog_->limit_reached().empty();
    });
    display.end();
    // The search calls every stop that its caller asks for "time".
    for (std::string& limit : found.limits_hit) {
      if (limit == "time") limit = watchdog_->limit_reached();
    }
    watchdog_->update([&] {
      report.found = std::move(found);
      report.seconds = display.seconds();
      finish_test();
    });
  }

  void finish_test() {
    const CheckReport& report = reports_[finished_];
    if (!request_.json) fmt::print("{}", as_text(report, request_.counts));
    if (report.found.violation) {
      unwritable_ = write_counterexample(request_, opened_.instances[finished_], report);
    }
    ++finished_;
  }

  /// Reports the running test as far as it has come, and the later ones as undecided.
  int abandon(std::string_view limit) {
    if (finished_ < reports_.size()) reports_[finished_].seconds = watchdog_->seconds();
    while (finished_ < reports_.size() && !unwritable_) {
      reports_[finished_].found.limits_hit.emplace_back(limit);
      finish_test();
    }
    return conclude();
  }

  int conclude() const {
    if (unwritable_)
      return fail(exit_code::io, *unwritable_ + ": cannot be written", request_.json);
    if (request_.json) fmt::print("{}", as_json(reports_));
    return exit_code_of(reports_);
  }

  const CheckRequest& request_;
  Opened opened_;
  /// One for each test. During set-up, a single report stands for all of them.
  std::vector<CheckReport> reports_{{.program = request_.file, .test = request_.test}};
  std::size_t finished_ = 0;
  std::optional<std::string> unwritable_;
  std::optional<LimitWatchdog> watchdog_;
};

}  // namespace

int check_program(const CheckRequest& request) {
  if (request.file.empty()) {
    return fail(exit_code::usage, "expected a program, or --replay with a file", request.json);
  }
  return CheckRun{request}.run();
}

int replay_counterexample(const std::string& file, const CheckRequest& request) {
  const LimitWatchdog watchdog{limits_of(request), [](std::string_view limit) {
                                 fmt::print("undecided: limit reached ({})\n", limit);
                                 return exit_code::undecided;
                               }};
  const Result<SourceText> source = language::read_source(file);
  if (!source) return fail(source.error());
  const Result<Recording> recording = read_recording(source->text);
  if (!recording) return fail(exit_code::bad_source, file + ": " + recording.error().message);
  const std::filesystem::path folder = std::filesystem::absolute(file).parent_path();
  const Opened opened =
      open_program((folder / recording->program).string(), recording->test, false);
  if (opened.exit_code != exit_code::ok) return opened.exit_code;
  const Replayed replayed = replay(opened.instances.front(), *recording);
  const std::string what = recording->violates.empty() ? "a step" : recording->violates;
  if (replayed.violated) {
    fmt::print("violated: {} after {} steps, as recorded\n", what, replayed.steps);
    return exit_code::check_failed;
  }
  if (replayed.steps == recording->steps.size()) {
    fmt::print("holds: all steps are possible, and {} is not violated\n", what);
  } else {
    fmt::print("holds: step {} is no longer possible: {}\n", replayed.steps + 1,
               recording->steps[replayed.steps]);
  }
  return exit_code::ok;
}

}  // namespace parley

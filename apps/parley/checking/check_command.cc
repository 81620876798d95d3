// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/check_command.h"

#include <fmt/format.h>

#include <filesystem>
#include <memory>

#include "apps/host/deployment/text_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/check/application.h"
#include "apps/lab/check/assumptions.h"
#include "apps/lab/check/bounds_text.h"
#include "apps/lab/check/replay.h"
#include "apps/lang/ado/compile.h"
#include "apps/lang/language.h"
#include "apps/lang/mommie/compile.h"
#include "apps/parley/checking/mutation_check.h"
#include "apps/parley/checking/test_runner.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/limit_watchdog.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

using mommie::check::ApplicationTest;
using mommie::check::Instance;
using mommie::check::make_instance;
using mommie::check::read_recording;
using mommie::check::Recording;
using mommie::check::Replayed;

/// A program and those of its TESTs that are asked for, or an exit code.
struct Opened {
  int exit_code = exit_code::ok;
  std::unique_ptr<mommie::CompiledSource> compiled{};
  std::vector<Instance> instances{};
  std::string source{};
  // An .ado source has these instead of `compiled` and `instances`.
  std::unique_ptr<ado::CompiledSource> application{};
  std::vector<std::unique_ptr<ApplicationTest>> application_tests{};
};

/// Why there is nothing to check.
template <class Test>
std::string what_tests_there_are(const std::vector<Test>& tests, const std::string& wanted,
                                 const char* example) {
  if (tests.empty()) {
    return std::string{"expected a TEST that defines the configuration to check, such as "} +
           example;
  }
  std::vector<std::string> names;
  for (const Test& test : tests) names.push_back(test.name);
  return "expected " + listed(names) + " as the TEST, found '" + wanted + '\'';
}

Opened open_application(const SourceText& source, const std::string& test, bool json) {
  Diagnostics diagnostics;
  Opened opened{
      .source = source.text,
      .application = std::make_unique<ado::CompiledSource>(ado::compile(source, diagnostics))};
  const ado::Module& module = opened.application->module;
  for (std::size_t i = 0; opened.application->ok && i < module.tests.size(); ++i) {
    if (!test.empty() && test != module.tests[i].name) continue;
    opened.application_tests.push_back(ApplicationTest::open(module, i, diagnostics));
  }
  const bool is_wrong = diagnostics.has_errors();
  say_what_is_wrong(diagnostics.sorted(), std::vector{source}, json && is_wrong);
  if (is_wrong) return {exit_code::bad_source};
  if (!opened.application_tests.empty()) return opened;
  const std::string reason = what_tests_there_are(
      module.tests, test, "TEST small OF Store { a: set(\"k\", \"x\"); FAIL <= 1; }");
  return {fail(exit_code::usage, source.name + ": nothing was checked: " + reason, json)};
}

Opened open_program(const std::string& file, const std::string& test, bool json) {
  Result<SourceText> source = language::read_source(file);
  if (!source) return {fail(source.error(), json)};
  if (language_of(*source) == Language::Ado) return open_application(*source, test, json);
  Diagnostics diagnostics;
  *source = mommie::with_imports(*std::move(source), read_used_file, diagnostics);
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
  say_what_is_wrong(diagnostics.sorted(), split_files(*source), json && is_wrong);
  if (is_wrong) return {exit_code::bad_source};
  if (found) return opened;
  const std::string reason =
      what_tests_there_are(program.tests, test, "TEST small { N = {a, b, c}; }");
  return {fail(exit_code::usage, file + ": " + reason, json)};
}

OpenedTests open_tests(const CheckRequest& request) {
  const auto opened =
      std::make_shared<const Opened>(open_program(request.file, request.test, request.json));
  OpenedTests result{opened->exit_code};
  for (const Instance& instance : opened->instances) {
    const auto describe = [opened, &instance](CheckReport& report) {
      report.bounds = bounds_text(instance);
      report.assumptions = assumptions_of(instance);
    };
    const auto explore = [opened, &instance](const auto& options, const auto& progress) {
      return search(instance, options, progress);
    };
    const auto record = [opened, &instance](const auto& violation, const std::string& path) {
      return as_text(recording_of(instance, violation, path));
    };
    const CheckReport heading{
        .program = instance.program->name, .test = instance.test->name, .source = opened->source};
    result.tests.push_back({heading, describe, explore, record});
  }
  for (const std::unique_ptr<ApplicationTest>& test : opened->application_tests) {
    const auto describe = [opened, &test](CheckReport& report) { report.bounds = test->bounds(); };
    const auto explore = [opened, &test](const auto& options, const auto& progress) {
      return test->search(options, progress);
    };
    const auto record = [opened, &test](const auto& violation, const std::string& path) {
      return as_text(recording_of(test->instance(), violation, path));
    };
    const CheckReport heading{
        .program = test->dapp().name, .test = test->test().name, .source = opened->source};
    result.tests.push_back({heading, describe, explore, record});
  }
  return result;
}

}  // namespace

int check_program(const CheckRequest& request) {
  if (request.file.empty()) {
    return fail(exit_code::usage, "expected a program, or --replay with a file", request.json);
  }
  if (!request.mutate) return run_tests(request, [&] { return open_tests(request); });
  const Result<SourceText> source = language::read_source(request.file);
  if (source && language_of(*source) != Language::Mommie) {
    return fail(exit_code::usage, "--mutate: expected a .mommie program", request.json);
  }
  const Opened opened = open_program(request.file, request.test, request.json);
  if (!opened.compiled) return opened.exit_code;
  return check_mutants(opened.compiled->analysis.program, {request.file, opened.source}, request);
}

int replay_counterexample(const std::string& file, const CheckRequest& request) {
  const LimitWatchdog watchdog{{request.time_limit, request.options.memory_max},
                               [](std::string_view limit) {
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
  const Replayed replayed = replay(
      opened.application ? opened.application_tests.front()->instance() : opened.instances.front(),
      *recording);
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

// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/protocol_check.h"

#include <fmt/format.h>

#include "apps/host/deployment/text_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/hierarchy_check/search.h"
#include "apps/lang/properties/compile.h"
#include "apps/parley/checking/test_runner.h"
#include "apps/parley/language/source_file.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

/// Returns the tests that the request names, and appends the names of all tests to `names`.
std::vector<RunnableTest> tests_of(
    const std::shared_ptr<const properties::CompiledSource>& compiled, const CheckRequest& request,
    std::vector<std::string>& names) {
  std::vector<RunnableTest> tests;
  for (const properties::Protocol& protocol : compiled->analysis.unit.protocols) {
    if (protocol.is_base || protocol.checks == nullptr) continue;
    for (const checks::Test& test : protocol.checks->tests) {
      names.push_back(test.name);
      if (!request.test.empty() && request.test != test.name) continue;
      tests.push_back({.heading = {.program = protocol.name, .test = test.name},
                       .describe =
                           [compiled, &protocol, &test](CheckReport& report) {
                             report.bounds = hierarchy_check::bounds_text(*protocol.checks, test);
                           },
                       .search =
                           [compiled, &protocol, &test](const auto& options, const auto& progress) {
                             return hierarchy_check::search(protocol, test, options, progress);
                           }});
    }
  }
  return tests;
}

OpenedTests open_protocols(const CheckRequest& request, bool paper) {
  Result<SourceText> source = language::read_source(request.file);
  if (!source) {
    fmt::print(stderr, "parley: {}\n", source.error().message);
    return {exit_code::of(source.error().code)};
  }
  Diagnostics diagnostics;
  *source = properties::with_files(std::move(*source), read_used_file, diagnostics);
  const auto compiled = std::make_shared<const properties::CompiledSource>(
      properties::compile(*source, diagnostics, {.paper = paper}));
  std::vector<std::string> names;
  OpenedTests opened{exit_code::ok};
  if (compiled->ok) opened.tests = tests_of(compiled, request, names);
  // If there are no verdicts, the JSON output is the diagnostics.
  const bool has_no_verdicts = !compiled->ok || (names.empty() && request.test.empty());
  say_what_is_wrong(diagnostics.sorted(), properties::files_of(*source),
                    request.json && has_no_verdicts);
  if (!compiled->ok) return {exit_code::bad_source};
  if (has_no_verdicts) {
    fmt::print(request.json ? stderr : stdout,
               "{}: nothing was explored, because the source has no TEST; see "
               "docs/protocols/properties-checks.md\n",
               request.file);
    return {exit_code::ok};
  }
  if (opened.tests.empty()) {
    const std::string expected =
        names.empty() ? "a source with a TEST" : listed(names) + " as the TEST";
    return {fail(exit_code::usage,
                 request.file + ": expected " + expected + ", found '" + request.test + '\'',
                 request.json)};
  }
  if (request.emit_test.empty()) return opened;
  return {fail(exit_code::usage, "--emit-test applies only to .mommie programs", request.json)};
}

}  // namespace

int check_protocols(const CheckRequest& request, bool paper) {
  return run_tests(request, [&] { return open_protocols(request, paper); });
}

}  // namespace parley

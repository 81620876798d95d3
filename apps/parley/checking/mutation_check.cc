// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/mutation_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>

#include "apps/host/startup/failure.h"
#include "apps/lang/joined_files.h"
#include "apps/parley/checking/check_report.h"
#include "apps/parley/checking/program_mutants.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley {
namespace {

struct MutantSearch {
  std::uint64_t states = 0;
  std::size_t test = 0;
  std::string verdict = "undecided";
};

MutantSearch search_mutant(const mommie::Program& program, std::size_t test,
                           const CheckRequest& request, std::uint64_t states_max) {
  Diagnostics ignored;
  const auto instance = mommie::check::make_instance(program, program.tests[test], ignored);
  if (!instance) return {.test = test};
  mommie::check::Options options = request.options;
  options.shorten = false;
  options.states_max = std::min(options.states_max, states_max);
  const std::chrono::seconds limit{request.time_limit == 0 ? 60 : request.time_limit};
  const auto began = std::chrono::steady_clock::now();
  const CheckReport report{.found = search(*instance, options, [&](const mommie::check::Report&) {
                             return std::chrono::floor<std::chrono::seconds>(
                                        std::chrono::steady_clock::now() - began) < limit;
                           })};
  return {report.found.states, test, report.verdict()};
}

/// The search that catches the mutant. Otherwise it holds only if all TESTs do.
MutantSearch judge_mutant(const mommie::Program& mutant, const std::vector<MutantSearch>& originals,
                          const CheckRequest& request) {
  MutantSearch result{.verdict = "holds"};
  for (const MutantSearch& original : originals) {
    // A mutant may have infinitely many states.
    const MutantSearch one =
        search_mutant(mutant, original.test, request, 20 * original.states + 200'000);
    if (one.verdict != "holds") result = one;
    if (one.verdict == "violated") break;
  }
  return result;
}

}  // namespace

int check_mutants(const mommie::Program& program, const SourceText& source,
                  const CheckRequest& request) {
  std::vector<MutantSearch> originals;
  for (std::size_t i = 0; i < program.tests.size(); ++i) {
    if (!request.test.empty() && request.test != program.tests[i].name) continue;
    const std::string& verdict =
        originals.emplace_back(search_mutant(program, i, request, request.options.states_max))
            .verdict;
    if (verdict == "holds") continue;
    return fail(verdict == "violated" ? exit_code::check_failed : exit_code::undecided,
                fmt::format("TEST {} is {} without any mutation; run the check without --mutate",
                            program.tests[i].name, verdict),
                request.json);
  }
  std::ranges::stable_sort(originals, {}, &MutantSearch::states);
  std::map<std::string, std::size_t> counts;
  JsonWriter json;
  json.begin_array();
  for (const mommie::Weakening& one : weakenings_of(program)) {
    const MutantSearch found = judge_mutant(weakened(program, one), originals, request);
    const bool is_caught = found.verdict == "violated";
    const std::string outcome = is_caught                  ? "caught"
                                : found.verdict == "holds" ? "survived"
                                                           : "undecided";
    ++counts[outcome];
    json.begin_object().key("file").text(file_of(program, one.span, source.name));
    json.key("line").number(one.span.begin.line).key("column").number(one.span.begin.column);
    json.key("mutation").text(one.what).key("outcome").text(outcome);
    json.key("caught_by").text(is_caught ? program.tests[found.test].name : "").end_object();
    if (is_caught || request.json) continue;
    fmt::print("{}\n  {}: {} (column {})\n", printable(line_with_place(source, one.span)), outcome,
               one.what, one.span.begin.column);
    static_cast<void>(std::fflush(stdout));
  }
  fmt::print("{}", request.json
                       ? json.end_array().take()
                       : fmt::format("mutants: {} caught, {} survived, {} undecided\n",
                                     counts["caught"], counts["survived"], counts["undecided"]));
  if (counts["survived"] > 0) return exit_code::check_failed;
  return counts["undecided"] > 0 ? exit_code::undecided : exit_code::ok;
}

}  // namespace parley

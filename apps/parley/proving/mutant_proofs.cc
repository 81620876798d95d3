// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/mutant_proofs.h"

#include <fmt/format.h>

#include <cstdio>

#include "apps/host/startup/failure.h"
#include "apps/lang/joined_files.h"
#include "apps/parley/checking/program_mutants.h"
#include "apps/parley/proving/z3_process.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley {

int prove_mutants(const ProofResult& original, const SolverOutputs& known,
                  const ProveRequest& request) {
  std::map<std::string, std::size_t> counts;
  JsonWriter json;
  json.begin_array();
  for (const mommie::Weakening& one : weakenings_of(original.program)) {
    Z3Process z3{request.z3, std::chrono::seconds{request.time_limit}};
    const auto run_solver = [&](const std::string& script) -> Result<std::string> {
      if (const auto found = known.find(script); found != known.end()) return found->second;
      return z3.run(script);
    };
    const mommie::prover::ProofReport report = mommie::prover::prove(
        weakened(original.program, one), {.run_solver = run_solver,
                                          .invariants = request.invariants,
                                          .assumes_no_overflow = request.assumes_no_overflow,
                                          .only_rounds = original.report.rounds_count});
    const std::string outcome = report.verdict == mommie::prover::Verdict::Proved ? "proved"
                                : report.reason.empty()                           ? "not proved"
                                                                                  : "undecided";
    ++counts[outcome];
    json.begin_object().key("file").text(file_of(original.program, one.span, original.source.name));
    json.key("line").number(one.span.begin.line).key("column").number(one.span.begin.column);
    json.key("mutation").text(one.what).key("outcome").text(outcome).end_object();
    if (outcome == "not proved" || request.json) continue;
    fmt::print("{}\n  {}: {} (column {})\n", printable(line_with_place(original.source, one.span)),
               outcome, one.what, one.span.begin.column);
    static_cast<void>(std::fflush(stdout));
  }
  fmt::print("{}", request.json
                       ? json.end_array().take()
                       : fmt::format("mutants: {} proved, {} not proved, {} undecided\n",
                                     counts["proved"], counts["not proved"], counts["undecided"]));
  return counts["undecided"] > 0 ? exit_code::undecided : exit_code::ok;
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/prove_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/child.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lang/language.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/prover/search/lemma_search.h"
#include "apps/parley/language/source_file.h"
#include "apps/parley/proving/ado_subjects.h"
#include "apps/parley/proving/mutant_proofs.h"
#include "apps/parley/proving/proof_diagram.h"
#include "apps/parley/proving/proof_report.h"
#include "apps/parley/proving/random_runs.h"
#include "apps/parley/proving/z3_process.h"
#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// Why the request selects nothing to prove, or empty.
std::string selection_error(const mommie::Program& program, const ProveRequest& request) {
  std::vector<std::string> names;
  for (const mommie::Property& one : program.properties) {
    if (one.kind == mommie::PropertyKind::Invariant || one.kind == mommie::PropertyKind::Step)
      names.push_back(one.name);
  }
  if (names.empty()) return "expected an INVARIANT or a LEMMA to prove";
  for (const std::string& name : request.invariants) {
    if (!std::ranges::contains(names, name))
      return fmt::format("--invariant: expected {}, found '{}'", listed(names), name);
  }
  return {};
}

/// Reports why the program has no verdict, if that is so.
bool refuse_proof(const ProofResult& result, bool json) {
  Diagnostics diagnostics;
  for (const auto& [span, construct] : result.report.unsupported) {
    // Generated code has no place, and repeats what the source does.
    if (!span.somewhere() && result.report.unsupported.size() > 1) continue;
    diagnostics.error("M0223", span.somewhere() ? span : result.program.roles.front().span,
                      "the prover cannot translate " + construct);
  }
  if (result.report.verdict == mommie::prover::Verdict::Contradictory) {
    const std::vector<SourceSpan> places = assumption_places(result.program);
    Diagnostic& error = diagnostics.error("M0224", places.empty() ? SourceSpan{} : places.back(),
                                          "no constants satisfy the assumptions");
    for (std::size_t i = 0; i + 1 < places.size(); ++i) error.relate(places[i], "also assumed");
  }
  if (diagnostics.has_errors())
    say_what_is_wrong(diagnostics.sorted(), split_files(result.source), json);
  return diagnostics.has_errors();
}

int exit_code_of(const std::vector<ProofResult>& results) {
  int code = exit_code::ok;
  for (const ProofResult& result : results) {
    if (result.report.verdict == mommie::prover::Verdict::NotInductive)
      return exit_code::check_failed;
    if (result.report.verdict != mommie::prover::Verdict::Proved) code = exit_code::undecided;
  }
  return code;
}

/// An .ado source has a report for each ADO and DApp, so its JSON is an array.
void print_proofs(const std::vector<ProofResult>& results, bool is_ado,
                  const ProveRequest& request) {
  std::string text;
  for (const ProofResult& result : results) {
    if (!text.empty()) text += request.json ? ',' : '\n';
    text += request.json ? proof_as_json(result) : proof_as_text(result, request.verbose);
  }
  fmt::print("{}", request.json && is_ado ? '[' + text + "]\n" : text);
}

/// The proof with the lemmas that the search finds, or else `result` with the reason why there is
/// none. The former refers to `found`.
ProofResult with_found_lemmas(ProofResult result, const mommie::prover::ProofOptions& options,
                              std::chrono::steady_clock::time_point deadline,
                              mommie::prover::FoundLemmas& found) {
  using mommie::prover::SearchEnd;
  using std::chrono::steady_clock;
  if (!mommie::prover::may_lack_lemmas(result.program, result.report)) return result;
  const steady_clock::time_point now = steady_clock::now();
  RandomRuns runs =
      run_randomly(result.program, result.report.properties, now + (deadline - now) / 4);
  if (!runs.violation.empty()) {
    result.search = "no lemma can help, because a random run violates " + runs.violation;
    return result;
  }
  found = mommie::prover::search_lemmas(result.source, result.program, result.report,
                                        std::move(runs.states), options);
  if (found.end == SearchEnd::Proved)
    return {.program = found.program,
            .source = found.source,
            .report = found.report,
            .found = found.declarations};
  result.search =
      found.end == SearchEnd::NoGuessHelps ? "no combination of the prover's own guesses is enough"
      : steady_clock::now() >= deadline    ? "the search for lemmas reached --time-limit"
      : result.program.tests.empty()
          ? "the prover gave up its search for lemmas, which is faster if the program has a TEST"
          : "the prover gave up its search for lemmas";
  return result;
}

int prove_subjects(const std::vector<ProofSubject>& subjects, bool is_ado, const SourceText& source,
                   const ProveRequest& request) {
  const ChildReport version = run_child({request.z3, {"--version"}});
  if (!version.output.starts_with("Z3")) {
    return fail(
        exit_code::unavailable,
        fmt::format("'{}' {}; install the package z3, or name the program with --z3", request.z3,
                    version.failure.empty() ? "is not the solver Z3" : version.failure),
        request.json);
  }
  Z3Process z3{request.z3, std::chrono::seconds{request.time_limit}};
  SolverOutputs outputs;
  const auto run_solver = [&](const std::string& script) {
    Result<std::string> output = z3.run(script);
    if (output && request.mutate) outputs[script] = *output;
    return output;
  };
  mommie::prover::ProofOptions options{.run_solver = run_solver,
                                       .keeps_scripts = !request.queries.empty(),
                                       .assumes_no_overflow = request.assumes_no_overflow};
  std::size_t scripts_count = 0;
  bool are_written = true;
  if (!request.queries.empty()) {
    std::error_code error;
    are_written = make_directory_durably(request.queries).ok();
    if (!std::filesystem::is_empty(request.queries, error)) {
      return fail(exit_code::usage,
                  fmt::format("--queries: {}: {}", request.queries,
                              error ? error.message() : "the folder is not empty"),
                  request.json);
    }
  }
  std::vector<ProofResult> results;
  mommie::prover::FoundLemmas found;
  for (const auto& [model, invariants] : subjects) {
    options.invariants = invariants;
    ProofResult result{
        model.program, source, {.unsupported = model.refusals}, model.assumptions, model.uncovered};
    if (model.refusals.empty()) result.report = mommie::prover::prove(model.program, options);
    results.push_back(is_ado ? std::move(result)
                             : with_found_lemmas(std::move(result), options, z3.deadline(), found));
    for (const std::string& script : results.back().report.scripts) {
      const std::string file = fmt::format("{}/{:04}.smt2", request.queries, ++scripts_count);
      are_written &= write_output_file(file, script).ok();
    }
    if (!are_written)
      return fail(exit_code::io, "cannot write the queries to " + request.queries, request.json);
    if (refuse_proof(results.back(), request.json)) return exit_code::bad_source;
  }
  const int code = exit_code_of(results);
  if (code == exit_code::ok && request.mutate)
    return prove_mutants(results.front(), outputs, request);
  print_proofs(results, is_ado, request);
  if (Status drawn = draw_proofs(results, request.html); !drawn) return fail(drawn.error());
  if (code == exit_code::ok) return code;
  const std::filesystem::path file = request.file;
  const std::filesystem::path proof =
      file.parent_path() / "proof" / (file.stem() += "_proof.mommie");
  if (std::error_code ignored;
      !request.json && !is_ado && std::filesystem::exists(proof, ignored)) {
    fmt::print("This program has a file of lemmas. Run: parley prove {}\n",
               shell_word(proof.string()));
  }
  return code;
}

int prove_ado(const SourceText& source, const ProveRequest& request) {
  if (request.mutate)
    return fail(exit_code::usage, "--mutate needs a .mommie program", request.json);
  Diagnostics diagnostics;
  ado::Lemmas lemmas;
  const ado::CompiledSource compiled = ado::compile_for_proof(source, diagnostics, lemmas);
  if (!compiled.ok) {
    say_what_is_wrong(diagnostics.sorted(), split_files(source), request.json);
    return exit_code::bad_source;
  }
  const AdoSubjects selected = select_subjects(compiled, std::move(lemmas), request.invariants);
  if (!selected.error.empty())
    return fail(exit_code::usage, request.file + ": " + selected.error, request.json);
  return prove_subjects(selected.subjects, true, source, request);
}

}  // namespace

int prove_program(const ProveRequest& request) {
  const Result<SourceText> file = language::read_source(request.file);
  if (!file) return fail(file.error(), request.json);
  if (language_of(*file) == Language::Ado) return prove_ado(*file, request);
  if (language_of(*file) != Language::Mommie) {
    return fail(exit_code::usage,
                request.file +
                    ": expected a .mommie program or an .ado source, found a .pf source; try "
                    "`parley check " +
                    shell_word(request.file) + '`',
                request.json);
  }
  Diagnostics diagnostics;
  const SourceText source = mommie::with_imports(*file, read_used_file, diagnostics);
  const mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  if (!compiled.ok) {
    say_what_is_wrong(diagnostics.sorted(), split_files(source), request.json);
    return exit_code::bad_source;
  }
  const std::string error = selection_error(compiled.analysis.program, request);
  if (!error.empty()) return fail(exit_code::usage, request.file + ": " + error, request.json);
  return prove_subjects({{{compiled.analysis.program}, request.invariants}}, false, source,
                        request);
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/prove_command.h"

#include <fmt/core.h>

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
#include "apps/parley/language/source_file.h"
#include "apps/parley/proving/mutant_proofs.h"
#include "apps/parley/proving/proof_report.h"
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
    if (std::ranges::count(names, name) == 0)
      return fmt::format("--invariant: expected {}, found '{}'", listed(names), name);
  }
  return {};
}

/// Reports why the program has no verdict, if that is so.
bool refuse_proof(const ProofResult& result, bool json) {
  Diagnostics diagnostics;
  for (const auto& [span, construct] : result.report.unsupported) {
    diagnostics.error("M0223", span, "the prover cannot translate " + construct);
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

int prove_compiled(const mommie::Program& program, const SourceText& source,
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
                                       .invariants = request.invariants,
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
    options.keep_query = [&](const std::string& script) {
      const std::string file = fmt::format("{}/{:04}.smt2", request.queries, ++scripts_count);
      are_written &= write_output_file(file, script).ok();
    };
  }
  const ProofResult result{program, source, mommie::prover::prove(program, options)};
  if (!are_written)
    return fail(exit_code::io, "cannot write the queries to " + request.queries, request.json);
  if (refuse_proof(result, request.json)) return exit_code::bad_source;
  const bool is_proved = result.report.verdict == mommie::prover::Verdict::Proved;
  if (is_proved && request.mutate) return prove_mutants(result, outputs, request);
  fmt::print("{}", request.json ? proof_as_json(result) : proof_as_text(result, request.verbose));
  if (is_proved) return exit_code::ok;
  const std::filesystem::path file = request.file;
  const std::filesystem::path proof =
      file.parent_path() / "proof" / (file.stem() += "_proof.mommie");
  if (std::error_code ignored; !request.json && std::filesystem::exists(proof, ignored)) {
    fmt::print("This program has a file of lemmas. Run: parley prove {}\n",
               shell_word(proof.string()));
  }
  return result.report.verdict == mommie::prover::Verdict::NotInductive ? exit_code::check_failed
                                                                        : exit_code::undecided;
}

}  // namespace

int prove_program(const ProveRequest& request) {
  const Result<SourceText> file = language::read_source(request.file);
  if (!file) return fail(file.error(), request.json);
  if (language_of(*file) != Language::Mommie) {
    return fail(exit_code::usage, request.file + ": expected a .mommie program", request.json);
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
  return prove_compiled(compiled.analysis.program, source, request);
}

}  // namespace parley

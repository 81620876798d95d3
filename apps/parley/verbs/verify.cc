// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/lab/history/model.h"
#include "apps/parley/history/verify_command.h"
#include "apps/parley/history/verify_traces.h"
#include "apps/parley/programs/evidence_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

void add_history(CLI::App& verify, Action& action) {
  CLI::App* verb = verify.add_subcommand(
      "history", "Check whether a recorded history is linearizable, and explain any violation");
  verb->footer(
      "Examples:\n"
      "  parley verify history run.jsonl --model kv\n"
      "  parley verify history run.jsonl --model queue --html timeline.html\n"
      "  parley verify history run.jsonl --model lock --time-limit 60 --json\n\n"
      "FILE has one JSON object per line, each an invocation by a process or its response.\n"
      "Jepsen's history.edn, history.txt and JSON exports are read as they are.\n"
      "Models: kv, register, queue, lock. Exit codes: 0 linearizable, 1 a violation,\n"
      "2 usage error, 3 a limit was reached or no operation completed, 65 the file is\n"
      "invalid, 74 it cannot be read. See docs/testing/verification.md.");
  auto request = std::make_shared<VerifyRequest>();
  verb->add_option("file", request->file, "History, in JSON or EDN")->required();
  verb->add_option("-m,--model", request->model, "Sequential model to check the history against")
      ->type_name('{' + CLI::detail::join(history::model_names(), ",") + '}');
  verb->add_option("--time-limit", request->time_limit, "Stop after this many seconds");
  verb->add_option("--states-max", request->states_max,
                   "Stop after this many configurations of one partition")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{4'000'000'000}))
      ->capture_default_str();
  verb->add_option("--memory-max", request->memory_max, "Stop at this memory usage (default: 4GiB)")
      ->transform(CLI::AsSizeValue(false));
  verb->add_option("--html", request->html, "Write a timeline to this file");
  verb->add_flag("--json", request->json, "Print JSON");
  verb->callback([&action, request] { action = [request] { return verify_history(*request); }; });
}

void add_evidence(CLI::App& verify, Action& action) {
  CLI::App* verb = verify.add_subcommand(
      "evidence", "Check whether an evidence file proves that a node equivocated");
  verb->footer(
      "Examples:\n"
      "  parley verify evidence votes.toml var/votes/r2/evidence/votes.OneVote.r1\n"
      "  parley verify evidence votes.toml votes.OneVote.r1 --keys public_keys\n\n"
      "A node writes FILE when an issuer violates an AUDIT of its program. Exit codes:\n"
      "0 equivocation is proven, 1 the file does not prove it, 3 it cannot be verified with these\n"
      "keys, 65 it is not an evidence file, 74 it cannot be read. See "
      "docs/testing/verification.md.");
  struct Options {
    EvidenceRequest request;
    std::vector<std::string> directories;
  };
  auto options = std::make_shared<Options>();
  EvidenceRequest& request = options->request;
  verb->add_option("deployment", request.deployment, "Deployment file (TOML)")->required();
  verb->add_option("file", request.file, "Evidence file written by a node")->required();
  verb->add_option("--keys", request.keys,
                   "Directory with NODE.public files (default: those under data_dir)");
  verb->add_flag("--json", request.json, "Print JSON");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] {
    action = [options] {
      EvidenceRequest& whole = options->request;
      whole.directories = {options->directories.begin(), options->directories.end()};
      return verify_evidence(whole);
    };
  });
}

void add_verified_trace(CLI::App& verify, Action& action) {
  CLI::App* verb = verify.add_subcommand(
      "trace", "Check node traces against their programs, and objects against the ADO model");
  verb->footer(
      "Examples:\n"
      "  parley verify trace run.c.1 run.n1.1 run.n2.1 run.n3.1\n"
      "  parley verify trace run.n1.1 --program "
      "apps/examples/two_phase_commit/two_phase_commit.mommie\n\n"
      "Each FILE is the trace of one incarnation of one node, from `parley run` with [trace] or\n"
      "`parley simulate --trace`. Pass all the traces of the run. Exit codes: 0 as specified,\n"
      "1 a violation, 2 usage error, 3 the traces are incomplete, 65 a trace is malformed, 74 it\n"
      "cannot be read, 78 the traces do not belong together. See docs/testing/verification.md.");
  auto request = std::make_shared<VerifyTracesRequest>();
  verb->add_option("files", request->files, "Trace files")->required();
  verb->add_option(
          "--program", request->programs,
          "Check a program against this source: FILE, or NAME=FILE if there are several programs")
      ->allow_extra_args(false);
  verb->add_flag("--invariants", request->invariants,
                 "Require a complete check of the programs' INVARIANTs and AUDITs");
  verb->add_flag("--no-invariants", request->skips_invariants,
                 "Do not check the programs' INVARIANTs and AUDITs")
      ->excludes("--invariants");
  verb->add_flag("--trust-logs", request->trusts_logs,
                 "Trust a recovered log whose beginning is not in any trace");
  verb->add_flag("--json", request->json, "Print JSON");
  verb->callback([&action, request] { action = [request] { return verify_traces(*request); }; });
}

}  // namespace

void add_verify(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand(
      "verify", "Check recorded histories, traces and evidence against their specifications");
  verb->footer(
      "Examples:\n"
      "  parley verify history run.jsonl --model kv\n"
      "  parley verify trace var/run.n1.trace var/run.n2.trace");
  verb->require_subcommand(1);
  add_history(*verb, action);
  add_verified_trace(*verb, action);
  add_evidence(*verb, action);
}

}  // namespace parley::verbs

// SPDX-License-Identifier: Apache-2.0
//
// Every state that real role machines reach must be reachable in the model of `parley check`, and
// the model must allow a run to end wherever the real one does. Otherwise "holds" could be wrong.
// See following.h.
#include <gtest/gtest.h>

#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/lab/check/assumptions.h"
#include "apps/lab/check/search.h"
#include "apps/lab/program/property_monitor.h"
#include "apps/lang/mommie/walk.h"
#include "tests/explore/programs/budgeted_run.h"
#include "tests/explore/programs/model_follower.h"
#include "tests/fuzz/programs/random_model.h"
#include "tests/fuzz/programs/random_program.h"
#include "tests/fuzz/programs/random_text.h"
#include "tests/support/directories.h"
#include "tests/support/repetitions.h"

namespace parley::model_coverage_test {
namespace {

using testing::BudgetedRun;
using testing::DeployedProgram;
using testing::ModelFollower;
using testing::RunFaults;
using testing::RunStep;
using Verdict = ModelFollower::Verdict;

struct Coverage {
  std::uint64_t programs = 0;
  std::uint64_t runs = 0;
  std::uint64_t firings = 0;
  std::uint64_t crashes = 0;
  std::uint64_t timeouts = 0;
  std::uint64_t undone = 0;
  std::uint64_t lies = 0;
  std::uint64_t quiet = 0;      ///< Runs whose end was compared too.
  std::uint64_t abandoned = 0;  ///< Runs that were followed only in part.
  std::uint64_t assumed = 0;    ///< Runs that may have broken an assumption that `check` reports.
  std::string discrepancy{};    ///< The first.

  void print() const {
    std::cout << programs << " programs, " << runs << " runs (" << quiet << " to a quiet end, "
              << abandoned << " abandoned, " << assumed << " outside the stated assumptions), "
              << firings << " firings, " << timeouts << " timeouts, " << crashes
              << " crashes that undid " << undone << " events, " << lies << " Byzantine records\n";
  }
};

std::string text_of_step(const CheckedProgram& program, const RunStep& step) {
  const std::string& name = program.principals()[step.node.value];
  if (!step.event) return name + " crashes";
  if (!step.event->transition) return name + " starts";
  return name + " fires " + program.role(step.node).transitions[*step.event->transition].name;
}

CheckedProgram checked(const DeployedProgram& deployed) {
  const mommie::check::Instance& model = *deployed.model;
  return CheckedProgram{
      {"", "", deployed.program(), model.constants, model.test->principals, &stand_in_hash}};
}

/// Returns what the model does not allow; empty if there is nothing.
std::string follow(const DeployedProgram& deployed, const BudgetedRun& run, Coverage& coverage) {
  const mommie::check::Instance& model = *deployed.model;
  const CheckedProgram program = checked(deployed);
  ModelFollower follower{model, program, run.beginning};
  std::string story;
  for (const PrincipalId liar : run.byzantine.members())
    story += "\n  " + program.principals()[liar.value] + " is Byzantine";
  Verdict verdict = Verdict::Allowed;
  for (const RunStep& step : run.steps) {
    story += "\n  " + text_of_step(program, step);
    verdict = step.event ? follower.on_event(step.node, *step.event) : follower.on_crash(step.node);
    if (verdict != Verdict::Allowed) break;
    coverage.crashes += step.event ? 0U : 1U;
    if (!step.event || !step.event->transition) continue;
    ++coverage.firings;
    const mommie::Transition& fired = program.role(step.node).transitions[*step.event->transition];
    coverage.timeouts += fired.trigger == mommie::TriggerForm::Timeout ? 1U : 0U;
  }
  for (const PrincipalId member : program.members().members()) {
    if (!run.is_quiet || verdict != Verdict::Allowed) break;
    verdict = follower.on_quiet(member);
    if (verdict != Verdict::Allowed)
      story += "\n  " + program.principals()[member.value] + " rests";
  }
  if (verdict == Verdict::Allowed) {
    coverage.quiet += run.is_quiet ? 1U : 0U;
    return "";
  }
  // After an undefined expression, `parley check` has already refused to say "holds".
  if (verdict == Verdict::TooManyStates || follower.met_undefined()) {
    ++coverage.abandoned;
    return "";
  }
  if (!mommie::check::forget_assumptions(model).empty()) {
    ++coverage.assumed;
    return "";
  }
  return "the model does not allow the last step of" + story + "\nwhich leads to" +
         follower.real().text(~StateParts{0});
}

void compare(const DeployedProgram& deployed, std::uint64_t runs, Coverage& coverage,
             RunFaults faults = RunFaults::Modelled) {
  ++coverage.programs;
  for (std::uint64_t seed = 1; seed <= runs && coverage.discrepancy.empty(); ++seed) {
    const BudgetedRun run{deployed, seed, faults};
    ++coverage.runs;
    coverage.undone += run.undone;
    coverage.lies += run.lies;
    coverage.discrepancy = follow(deployed, run, coverage);
  }
}

/// The model's result of a function for Bytes is a term that no real component can return. Other
/// results are enumerated at each call, which is too slow for a large type.
bool calls_unsuitable_function(const mommie::check::Instance& model) {
  bool found = false;
  for (const mommie::Role& role : model.program->roles) {
    for (const mommie::Transition& transition : role.transitions) {
      mommie::for_each_expression(transition, [&](const mommie::Expr& part) {
        if (part.op != mommie::Op::External) return;
        found |= part.type.kind == mommie::TypeKind::Bytes ||
                 !mommie::check::values_of(model, part.type, {.count_max = 8});
      });
    }
  }
  return found;
}

/// Following a run needs no search, so the budgets can exceed what a generated TEST allows.
void raise_budgets(mommie::check::Instance& model, std::int64_t crashes) {
  model.crashes = crashes;
  for (std::size_t role = 0; role < model.inputs.size(); ++role) {
    std::fill(model.timeouts[role].begin(), model.timeouts[role].end(), 3);
    for (std::size_t port = 0; port < model.inputs[role].size(); ++port) {
      std::size_t choices = 1;
      for (const mommie::Slot& slot : model.program->roles[role].inputs[port].parameters) {
        const auto values = mommie::check::values_of(model, slot.type, {.count_max = 100});
        choices *= values ? values->size() : 0;
      }
      model.inputs[role][port] = choices > 0 && choices <= 100 ? 2 : 0;
    }
  }
}

using SourceOf = std::function<std::string(std::uint64_t seed)>;

/// The constructs of the grammar that no followed program has had yet.
struct UnusedConstructs {
  mommie::Ebnf grammar{testing::documented_grammar("mommie-grammar.md")};
  std::set<std::string> left = grammar.constructs();
};

Coverage compare_random(std::uint64_t programs, const SourceOf& source_of,
                        UnusedConstructs* unused = nullptr) {
  Coverage coverage;
  const std::vector<std::uint64_t> seeds = testing::program_seeds(programs);
  for (const std::uint64_t seed : seeds) {
    const std::string source = source_of(seed);
    DeployedProgram deployed{source};
    if (!deployed.errors.empty() || calls_unsuitable_function(*deployed.model)) continue;
    raise_budgets(*deployed.model, static_cast<std::int64_t>(seed % 4));
    compare(deployed, 4, coverage);
    Diagnostics diagnostics;
    if (unused != nullptr)
      unused->grammar.erase_used(mommie::tokenize({"", source}, diagnostics).tokens, unused->left);
    if (coverage.discrepancy.empty()) continue;
    ADD_FAILURE() << "seed " << seed << ", " << seed % 4
                  << " crashes: " << std::exchange(coverage.discrepancy, {}) << '\n'
                  << source;
  }
  coverage.print();
  EXPECT_GT(coverage.programs * 4, seeds.size()) << "most programs were skipped";
  EXPECT_LT((coverage.abandoned + coverage.assumed) * 4, coverage.runs);
  return coverage;
}

/// Makes some more variables and records VOLATILE. The LEADSTO makes the model track UNTIL.
std::string protocol_like(std::uint64_t seed) {
  std::istringstream lines{fuzz::random_model("Subject", seed, {.undefined = false})};
  Prng prng{seed};
  std::string source;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("TEST")) source += "PROPERTY Trivial == TRUE LEADSTO TRUE;\n";
    const bool may_be_volatile = line.starts_with("RECORD ") || line.starts_with("  VAR ");
    source += (may_be_volatile && prng.below(4) == 0 ? "VOLATILE " : "") + line + '\n';
  }
  return source;
}

std::string with_random_types(std::uint64_t seed) {
  return fuzz::random_program("Subject", seed, {.digests = false, .imports = false}) + R"(
PROPERTY Trivial == TRUE LEADSTO TRUE;
TEST small_instance {
  R = {rep1, rep2}; C = {cli1}; F = 1; boss = rep1; fast = TRUE;
  weights = [anyone IN {rep1, rep2, cli1} -> 1];
  Int = -1..2; Bytes = {"a", "b"};
})";
}

TEST(ModelCoverageTest, RunsOfRandomProtocolsAreBehavioursOfTheModel) {
  const Coverage coverage = compare_random(repetitions(400), &protocol_like);
  EXPECT_GT(coverage.firings, coverage.runs * 4);
  EXPECT_GT(coverage.crashes, coverage.runs / 2);
  EXPECT_GT(coverage.quiet, coverage.runs / 2);
  EXPECT_GT(coverage.timeouts, 0U);
  EXPECT_GT(coverage.undone, 0U);
  EXPECT_GT(coverage.lies, 0U);
}

TEST(ModelCoverageTest, RunsOfProgramsWithRandomTypesAreBehavioursOfTheModel) {
  const Coverage coverage = compare_random(repetitions(100), &with_random_types);
  EXPECT_GT(coverage.firings, coverage.runs / 2);
}

TEST(ModelCoverageTest, RunsOfProgramsWithEveryConstructAreBehavioursOfTheModel) {
  UnusedConstructs unused;
  // These concern files, compiled code and the object engine, which the model does not describe.
  for (const char* construct :
       {R"(declaration: "IMPORT" text ";")", "program: declaration",
        R"(program: "SUCCEEDS" text ";")", R"(body: "BODY" "CPP" cpp)", R"(role: "IMPLEMENTS")",
        R"(role: "CALLS")", R"(role: ( "IMPLEMENTS" | "CALLS" ) "OBJECT")"}) {
    EXPECT_EQ(unused.left.erase(construct), 1U) << construct;
  }
  const Coverage coverage = compare_random(40, fuzz::RandomText{"mommie"}, &unused);
  EXPECT_GT(coverage.firings, coverage.runs * 4);
  EXPECT_GT(coverage.lies, 0U);
  testing::expect_all_used(unused.left);
}

/// Replaces the properties of a random model with the claim that a member fires transition T1 or T2
/// once any member has fired T0.
std::string with_claim_of_progress(std::uint64_t seed) {
  std::istringstream lines{
      fuzz::random_model("Subject", seed, {.byzantine = false, .undefined = false})};
  const std::string awaited = seed % 3 == 0 ? "  TRANSITION T2" : "  TRANSITION T1";
  std::string source;
  bool is_awaited = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("INVARIANT") || line.starts_with("PROPERTY") || line.starts_with("AUDIT"))
      continue;
    if (line.starts_with("ROLE")) line += " OUTPUT progress();";
    if (std::exchange(is_awaited, line.starts_with(awaited)))
      line.insert(line.rfind("@@}"), "OUTPUT progress(); ");
    source.append(line).append("\n");
  }
  return source + "PROPERTY Progress == (PUBLISHED [ALL >= 1] R0) LEADSTO " +
         (seed % 4 < 2 ? "FORALL" : "EXISTS") + " n IN N : OUTPUT progress AT n;\n";
}

/// Whether a LEADSTO is still waiting at the end of a run in which nothing more will happen.
bool stalls(const CheckedProgram& program, const BudgetedRun& run) {
  PropertyMonitor monitor{program, {.safety = false}};
  for (const RunStep& step : run.steps) monitor.on_event(step.node, step.event.value());
  return run.is_quiet && monitor.is_waiting_since(monitor.states());
}

TEST(ModelCoverageTest, WhatMustEventuallyHappenHappensWithoutFaults) {
  testing::Counts counts;
  for (const std::uint64_t seed : testing::program_seeds(100)) {
    const std::string source = with_claim_of_progress(seed);
    DeployedProgram deployed{source};
    ASSERT_EQ(deployed.errors, "") << source;
    if (calls_unsuitable_function(*deployed.model)) continue;
    deployed.model->crashes = 0;
    deployed.model->faulty.resize(1);
    const auto report = mommie::check::search(*deployed.model, {.states_max = 2'000});
    const bool holds = report.complete() && report.cut_by_bound.empty() && report.beyond == 0;
    ++counts[holds ? "holds" : report.violation ? "violated" : "undecided"];
    if (!holds) continue;
    const CheckedProgram program = checked(deployed);
    for (std::uint64_t i = 0; i < 3; ++i) {
      const BudgetedRun run{deployed, seed * 3 + i, RunFaults::None};
      ++counts[run.is_quiet ? "quiet runs" : "runs beyond the budgets"];
      EXPECT_FALSE(stalls(program, run)) << "seed " << seed << '\n' << source;
    }
    if (stalls(program, {deployed, seed, RunFaults::LostFrames}))
      ++counts["noticed the seeded difference"];
  }
  testing::print_counts(counts);
  EXPECT_GT(counts["violated"], 0U);
  EXPECT_GT(counts["quiet runs"], counts["runs beyond the budgets"] * 4);
  EXPECT_GT(counts["noticed the seeded difference"], 0U);
}

std::string example(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream{source_root() + "/apps/examples/" + name + '/' + name + ".mommie"}.rdbuf();
  return text.str();
}

TEST(ModelCoverageTest, RunsOfTheExamplesAreBehavioursOfTheModel) {
  for (const char* name :
       {"chain", "paxos", "reliable_broadcast", "stable_broadcast", "two_phase_commit"}) {
    DeployedProgram deployed{example(name)};
    ASSERT_EQ(deployed.errors, "");
    deployed.model->crashes = 2;
    Coverage coverage;
    compare(deployed, 20, coverage);
    EXPECT_EQ(coverage.discrepancy, "") << name;
    EXPECT_GT(coverage.firings, 40U) << name;
  }
}

// Goal: random programs rarely combine these constructs, on each of which the two once disagreed.
TEST(ModelCoverageTest, ConditionsThatDependOnDeliveryOrForgetAgree) {
  const std::vector<std::string> transitions = {
      "TRANSITION Greet ON START ANDWHEN [N >= 2, ME, NOONE] Kept @@{ seen <- TRUE; @@}",
      R"(TRANSITION Use WHEN [n: N == 1, ME, NOONE] Cached @@{ used <- TRUE; @@}
         TRANSITION Miss ON RECOVER UNLESS KNOWN [n: N == 1, ME, NOONE] Cached BECAUSE "test"
         @@{ seen <- TRUE; @@})",
      R"(TRANSITION Wait WHEN [ME, ME, NOONE] Cached
         UNLESS KNOWN [ME, ME, NOONE] Kept BECAUSE "test" @@{ seen <- TRUE; @@}
         TRANSITION Drop WHEN [ME, ME, NOONE] Kept
         @@{ used <- TRUE; FORGET [ME, ME, NOONE] Kept {{ term < 1; }}; @@})",
      R"(TRANSITION Use WHEN [ME, ME, NOONE] Kept @@{ used <- TRUE; @@}
         TRANSITION Wait WHERE used @@{ IF NOT KNOWN [ME, ME, NOONE] Kept { seen <- TRUE; } @@}
         TRANSITION Drop WHERE used
         @@{ used <- TRUE; FORGET [ME, ME, NOONE] Kept {{ term < 1; }}; @@})"};
  for (const std::string& text : transitions) {
    const DeployedProgram deployed{R"(PROGRAM Corner;
      CONSTANT Set<Principal> N;
      RECORD Kept { Nat term; } KEY (ISSUER, term)
      VOLATILE RECORD Cached { }
      ROLE Node : N {
        VAR Bool seen = FALSE;
        VAR Bool used = FALSE;
        INPUT go();
        TRANSITION Go WHEN INPUT go()
        @@{ PUBLISH [ME, N, NOONE] Kept(0); PUBLISH [ME, N, NOONE] Cached(); @@}
        )" + text + R"(
      }
      TEST t { N = {n1, n2}; INPUT go <= 1; CRASH <= 1; })"};
    ASSERT_EQ(deployed.errors, "");
    Coverage coverage;
    compare(deployed, 60, coverage);
    EXPECT_EQ(coverage.discrepancy, "") << text;
    EXPECT_EQ(coverage.abandoned + coverage.assumed, 0U) << text;
  }
}

/// Compares the program as it is, and again with the mutation.
void expect_noticed(const std::string& source, void (*mutate)(mommie::check::Instance&),
                    const std::string& last_step) {
  DeployedProgram deployed{source};
  ASSERT_EQ(deployed.errors, "");
  Coverage coverage;
  compare(deployed, 40, coverage);
  ASSERT_EQ(coverage.discrepancy, "");
  if (mutate != nullptr) mutate(*deployed.model);
  compare(deployed, 40, coverage, mutate == nullptr ? RunFaults::LostLogs : RunFaults::Modelled);
  EXPECT_NE(coverage.discrepancy.find(last_step + "\nwhich leads to"), std::string::npos)
      << coverage.discrepancy;
}

TEST(ModelCoverageTest, ARuntimeThatLosesItsLogIsNoticed) {
  expect_noticed(example("two_phase_commit"), nullptr, " starts");
}

TEST(ModelCoverageTest, AModelWithoutForgetIsNoticed) {
  const auto ignore_forget = [](mommie::check::Instance& model) {
    model.shape.forgotten = {false};
  };
  expect_noticed(R"(PROGRAM Lease;
    CONSTANT Set<Principal> N;
    RECORD Held { Nat term; } KEY (ISSUER, term)
    ROLE Node : N {
      INPUT take();
      INPUT drop();
      TRANSITION Take WHEN INPUT take() UNLESS KNOWN [ME, ME, NOONE] Held BECAUSE "it is held"
      @@{ PUBLISH [ME, ME, NOONE] Held(0); @@}
      TRANSITION Drop WHEN INPUT drop() @@{ FORGET [ME, ME, NOONE] Held {{ term < 1; }}; @@}
    }
    TEST t { N = {n1}; INPUT take <= 2; INPUT drop <= 1; })",
                 ignore_forget, "n1 fires Take");
}

TEST(ModelCoverageTest, AModelWithoutByzantineStatementsIsNoticed) {
  const auto trust_everybody = [](mommie::check::Instance& model) { model.issuers.front() = {}; };
  expect_noticed(R"(PROGRAM Rumours;
    CONSTANT Set<Principal> N;
    RECORD Claim { Bool lie; }
    ROLE Node : N {
      ON START @@{ PUBLISH [ME, N, NOONE] Claim(FALSE); @@}
      TRANSITION Believe WHEN [n: N == 1, ME, NOONE] Claim {{ lie == TRUE; }} @@{ @@}
    }
    TEST t { N = {n1, n2, n3}; BYZANTINE <= 1; })",
                 trust_everybody, " fires Believe");
}

TEST(ModelCoverageTest, AModelWithoutUntilIsNoticed) {
  const auto ignore_until = [](mommie::check::Instance& model) {
    for (mommie::PublishSite& site : model.shape.sites) site.until.reset();
  };
  expect_noticed(R"(PROGRAM Gossip;
    CONSTANT Set<Principal> N;
    RECORD Rumour { }
    RECORD Thanks { }
    ROLE Node : N {
      INPUT spread();
      TRANSITION Spread WHEN INPUT spread()
      @@{ PUBLISH [ME, N, NOONE] Rumour() UNTIL [N >= 2, ME, NOONE] Thanks; @@}
      TRANSITION Thank WHEN [n: N == 1, ME, NOONE] Rumour @@{ PUBLISH [ME, n, NOONE] Thanks(); @@}
    }
    PROPERTY Trivial == TRUE LEADSTO TRUE;
    TEST t { N = {n1, n2, n3}; INPUT spread <= 1; CRASH <= 1; })",
                 ignore_until, " rests");
}

}  // namespace
}  // namespace parley::model_coverage_test

// SPDX-License-Identifier: Apache-2.0
//
// `parley check` on .pf protocols: verdicts, state counts, counterexamples and limits.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

#include "tests/e2e/tlc.h"
#include "tests/support/directories.h"
#include "tests/support/release_folder.h"

namespace parley::e2e::check_hierarchy_test {
namespace {

namespace fs = std::filesystem;

constexpr const char* gate = R"(protocol Gate {
  interface {
    callback Arrive(int k);
    Release(int k);
  }
  properties {
    int Here = 0, Open;
  }
  bindings {
    on Arrive(k): Here max= k;
    on update Open(assign k): Release(k);
  }
  rules {
    Here := [mono, all, strict] children(min).Here;
    global.Open := Here;
    Open [mono] := parent.Open;
  }
  conditions {
    parent.Open ≤ Here;
  }
  checks {
    INVARIANT all_arrived ==
      WHEN OUTPUT Release(k) AT c : FORALL d IN Full : Highest(Component[d].Arrive) >= k
      UNLESS LOSS;
    PROPERTY opens ==
      INPUT Arrive(k) AT c LEADSTO FORALL d IN Up : Highest(Component[d].Release) >= k;
    WORKLOAD INPUT Arrive AT ALL;
    TEST small { SETTINGS }
  }
}
)";

constexpr const char* election = R"(#pragma pl ext
protocol Election {
  interface { Elected(address leader); }
  properties { address Best, Leader; }
  bindings { on update Leader(assign x): Elected(x); }
  rules {
    local.Best := Self;
    Best := [all, strict] children(min).Best;
    global.Leader := Best;
    Leader := parent.Leader;
  }
  checks {
    PROPERTY least_leads ==
      TRUE LEADSTO FORALL d IN Up : Latest[d].Elected == SOME(NTH(Up, 0));
    TEST small { SETTINGS }
  }
}
)";

constexpr const char* pair = "COMPONENTS = 2; INPUT Arrive <= 1;";

std::string with(std::string text, const std::string& part, const std::string& replacement) {
  return text.replace(text.find(part), part.size(), replacement);
}

std::string file_text(const std::string& path) {
  std::ifstream in{source_root() + '/' + path};
  return {std::istreambuf_iterator<char>{in}, {}};
}

class CheckHierarchyTest : public ::testing::Test {
 protected:
  CheckHierarchyTest() { fs::create_directories(folder_); }
  ~CheckHierarchyTest() override { fs::remove_all(folder_); }

  std::string written(const std::string& source) const {
    std::ofstream{folder_ / "x.pf"} << source;
    return folder_ / "x.pf";
  }
  Finished check(const std::string& source, const std::string& options = "") const {
    return run_parley("check " + written(source) + ' ' + options);
  }
  /// The report of the only test.
  nlohmann::json report(const std::string& source, const std::string& settings,
                        const std::string& options = "") const {
    const std::string file = written(with(source, "SETTINGS", settings));
    const Finished run = run_parley("check --json " + file + ' ' + options, "2>/dev/null");
    const nlohmann::json found = nlohmann::json::parse(run.output).at(0);
    const std::string verdict = found.at("verdict");
    EXPECT_EQ(run.status, verdict == "holds" ? 0 : verdict == "violated" ? 1 : 3);
    return found;
  }
  /// The name of the violated check, or else the verdict.
  std::string outcome(const std::string& source, const std::string& settings) const {
    const nlohmann::json found = report(source, settings);
    return found.at("violation").is_null() ? found.at("verdict") : found["violation"]["property"];
  }

  fs::path folder_ = fs::temp_directory_path() / ("parley_check_pf_" + std::to_string(getpid()));
};

TEST_F(CheckHierarchyTest, ARightBarrierHoldsInAnExactNumberOfStates) {
  const std::pair<const char*, int> cases[] = {
      {pair, 41},
      {"COMPONENTS = 3; FANOUT = 3; INPUT Arrive <= 2;", 4360},
      {"COMPONENTS = 4; FANOUT = 2; INPUT Arrive <= 1;", 95468},
      {"COMPONENTS = 2; INPUT Arrive <= 1; CRASH <= 1; RESTART <= 1;", 3758},
      {"COMPONENTS = 2; INPUT Arrive <= 1; EXCLUDE <= 1;", 4182},
      {"COMPONENTS = 2; INPUT Arrive <= 1; JOIN <= 1;", 1285},
  };
  for (const auto& [settings, states] : cases) {
    const nlohmann::json found = report(gate, settings);
    EXPECT_EQ(found["verdict"], "holds") << settings;
    EXPECT_EQ(found["states"], states) << settings;
  }
}

TEST_F(CheckHierarchyTest, AWrongBarrierIsCaughtUnderAnyNameWithAShortestCounterexample) {
  const std::string wrong = with(with(gate, "SETTINGS", pair), "children(min)", "children(max)");
  for (const char* name : {"Gate", "CoordinatedPhases", "Cleanup"}) {
    const Finished run = check(with(wrong, "Gate", name));
    EXPECT_EQ(run.status, 1);
    for (const char* line : {"violated: all_arrived: at Release(1) of c1, the invariant is false "
                             "for d = c2\nshortest counterexample, 5 steps:\n",
                             "c1 gets the input Arrive(1)\n        changes  c1.Here: 0 -> 1\n",
                             "c1 aggregates at root the values of c1, c2\n"}) {
      EXPECT_NE(run.output.find(line), std::string::npos) << run.output;
    }
  }
}

TEST_F(CheckHierarchyTest, ARoundWithoutSomeMemberOpensABarrierThatDoesNotWaitForAll) {
  const nlohmann::json found = report(with(gate, "mono, all, strict", "mono, strict"), pair);
  EXPECT_EQ(found["violation"]["property"], "all_arrived");
  EXPECT_NE(found.dump().find("without c2"), std::string::npos) << found;
}

TEST_F(CheckHierarchyTest, ABugThatNeedsAFaultIsFoundWithinItsBudgetAndElseNamedAsLeftOut) {
  const std::string everybody = with(gate, "FORALL d IN Full", "FORALL d IN Components");
  const nlohmann::json found = report(everybody, pair);
  EXPECT_EQ(found["verdict"], "holds");
  const std::string left_out = found["left_out"];
  EXPECT_NE(left_out.find("crashes, false suspicions, components that start late"),
            std::string::npos);
  for (const char* fault : {"CRASH <= 1;", "EXCLUDE <= 1;", "JOIN <= 1;"}) {
    EXPECT_EQ(outcome(everybody, pair + std::string{fault}), "all_arrived") << fault;
  }
}

TEST_F(CheckHierarchyTest, ABarrierThatNeverOpensViolatesItsProperty) {
  EXPECT_EQ(outcome(with(gate, "global.Open := Here", "global.Open := Here - 1"), pair), "opens");
  // Without the workload, some component need not arrive.
  EXPECT_EQ(outcome(with(gate, "WORKLOAD INPUT Arrive AT ALL;", ""), pair), "opens");
  const std::string closed = with(gate, "parent.Open ≤ Here", "parent.Open > Here");
  EXPECT_EQ(outcome(closed, pair + std::string{"JOIN <= 1;"}), "admission");
}

TEST_F(CheckHierarchyTest, ARunThatRepeatsForEverIsACounterexample) {
  const std::string restless = R"(protocol Blink {
    interface { Lit(int k); }
    properties { int Seen = 0, Light; }
    bindings { on update Light(assign k): Lit(k); }
    rules {
      Seen := [all] children(min).Seen;
      global.Light := 1 - Seen;
      Light [revocable] := parent.Light;
      local.Seen := Light;
    }
    checks {
      PROPERTY goes_dark == TRUE LEADSTO 0 IN Anywhere.Lit;
      PROPERTY reaches_two == TRUE LEADSTO 2 IN Anywhere.Lit;
      TEST small { COMPONENTS = 2; SETTINGS }
    }
  })";
  const std::string message = report(restless, "")["violation"]["message"];
  EXPECT_TRUE(message.starts_with("reaches_two") && message.ends_with("repeat for ever"))
      << message;
  EXPECT_EQ(outcome(restless, "SKIP reaches_two;"), "holds");
}

TEST_F(CheckHierarchyTest, TheLeastAddressLeadsAfterACrashUnlessTheFirstOneIsKept) {
  const std::string crash = "COMPONENTS = 3; FANOUT = 3; CRASH <= 1;";
  EXPECT_EQ(outcome(election, crash), "holds");
  EXPECT_EQ(outcome(with(election, "Leader := parent", "Leader min= parent"), crash),
            "least_leads");
}

TEST_F(CheckHierarchyTest, ThePapersCommitProtocolAsPrintedDisagreesAfterACrash) {
  std::string source = file_text("tests/golden/properties/figure_7.pf");
  source.insert(source.rfind('}'), R"(checks {
    INVARIANT one_outcome ==
      FORALL a IN Full, b IN Full : Component[a].Commit INTERSECT Component[b].Abort == {};
    TEST small { COMPONENTS = 2; INPUT Receive <= 1; SETTINGS }
  })");
  EXPECT_EQ(report(source, "", "-fpaper")["verdict"], "holds");
  EXPECT_EQ(report(source, "CRASH <= 1;", "-fpaper")["violation"]["property"], "one_outcome");
}

TEST_F(CheckHierarchyTest, TheTestsOfEveryExampleHold) {
  std::size_t tests = 0;
  for (const auto& entry : fs::recursive_directory_iterator{source_root() + "/apps/examples"}) {
    if (entry.path().extension() != ".pf" || is_release_folder(entry.path().parent_path()))
      continue;
    const Finished run = run_parley("check " + entry.path().string());
    EXPECT_EQ(run.status, 0) << run.output;
    tests += run.output.contains("holds within these bounds") ? 1 : 0;
  }
  EXPECT_GE(tests, 14U);
}

TEST_F(CheckHierarchyTest, WhatCannotBeExploredIsUndecided) {
  EXPECT_EQ(report(gate, pair, "--states-max 5")["limits_hit"][0], "states");
  EXPECT_EQ(outcome(gate, "COMPONENTS = 9;"), "undecided");
  const std::string large = "COMPONENTS = 8; INPUT Arrive <= 5; CRASH <= 3;";
  EXPECT_EQ(report(gate, large, "--time-limit 1")["limits_hit"][0], "time");
  EXPECT_EQ(report(gate, large, "--memory-max 16MiB")["limits_hit"][0], "memory");
  const std::string bound = pair + std::string{"BOUND Highest(Anywhere.Release) < 1;"};
  EXPECT_EQ(report(gate, bound)["cut_by_bound"][0], "opens");
}

// The overlay, the repair of messages and the carrier's answers would only multiply the states.
TEST_F(CheckHierarchyTest, OrderedMulticastKeepsABatchThroughALateJoin) {
  std::istringstream lines{file_text("apps/examples/ordered_multicast/ordered_multicast.pf")};
  std::string source;
  for (std::string line; std::getline(lines, line);) {
    for (const char* word :
         {"overlay.pf", "HeardOf", "Missing", "Push[x]", "Cached", "WORKLOAD WHEN"}) {
      if (line.contains(word) && !line.starts_with("    intset")) line.clear();
    }
    source.append(line).append("\n");
  }
  source = with(with(source, ", Overlay", ""), "../", source_root() + "/apps/examples/");
  source = with(source, "TEST small", R"(TEST late_join {
      COMPONENTS = 2; INPUT Receive <= 2; CRASH <= 1; JOIN <= 1; BACKLOG <= 1; SKIP applies;
      BOUND 2 IN Anywhere.Receive => Anywhere.Order != {} AND CARD(Up) == 1;
    }
    TEST small)");
  EXPECT_EQ(check(source, "--test late_join").status, 0);
  const Finished run = check(with(source, "Oldest := [mono, ", "Oldest := ["), "--test late_join");
  EXPECT_NE(run.output.find("violated: one_batch_per_number"), std::string::npos) << run.output;
}

TEST_F(CheckHierarchyTest, ASourceWithoutATestIsCheckedForErrorsAndSaysSo) {
  const std::string untested = with(gate, "TEST small { SETTINGS }", "");
  const Finished run = check(untested);
  EXPECT_EQ(run.status, 0);
  EXPECT_NE(run.output.find("nothing was explored"), std::string::npos) << run.output;
  EXPECT_EQ(check(untested, "--test small").status, 2);
  EXPECT_EQ(check(with(gate, "SETTINGS", pair), "--test large").status, 2);
  EXPECT_EQ(check(with(gate, "SETTINGS", "SKIP nothing;")).status, 65);
}

TEST_F(CheckHierarchyTest, TlcAgreesOnTheExportedChecks) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  const auto found = [&](const std::string& source, const std::string& configuration) {
    const std::string file = written(with(source, "SETTINGS", pair));
    EXPECT_EQ(run_parley("tla " + file + " -o " + folder_.string()).status, 0);
    return tlc(folder_, "Gate_small", configuration, "-workers 1 -noGenerateSpecTE");
  };
  const auto expect = [](const std::string& output, const char* part) {
    EXPECT_NE(output.find(part), std::string::npos) << output;
  };
  expect(found(gate, "Gate_small.cfg"), "No error has been found");
  expect(found(gate, "Gate_small_live.cfg"), "No error has been found");
  expect(found(with(gate, "children(min)", "children(max)"), "Gate_small.cfg"),
         "Invariant all_arrived is violated");
  expect(found(with(gate, "Open := Here", "Open := Here - 1"), "Gate_small_live.cfg"),
         "Temporal propert");
}

}  // namespace
}  // namespace parley::e2e::check_hierarchy_test

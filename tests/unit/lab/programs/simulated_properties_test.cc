// SPDX-License-Identifier: Apache-2.0
//
// The simulator checks a program's own INVARIANTs, AUDITs and PROPERTYs on real role machines.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "tests/fixtures/deployed_program.h"
#include "tests/support/directories.h"
#include "tests/support/repetitions.h"

namespace parley::simulated_properties_test {
namespace {

using testing::DeployedProgram;

/// A program for two nodes with one role. `role` is the inside of that role.
std::string two_nodes(const std::string& records, const std::string& role,
                      const std::string& properties, const std::string& test = "") {
  return "PROGRAM Subject;\nCONSTANT Set<Principal> N;\n" + records + "\nROLE Node : N {\n" + role +
         "\n}\n" + properties + "\nTEST t { N = {n1, n2}; " + test + " }\n";
}

Plan with_faults(std::vector<FaultPlan> faults) {
  Plan plan;
  plan.swarm = false;
  plan.hurt_ticks = 100;
  plan.faults = std::move(faults);
  return plan;
}

/// Crashes come so often, and syncs take so long, that many steps are undone.
Plan crash_storm() {
  return with_faults({{.fault = FaultClass::CrashRestart, .every_ticks = 4, .lasts_ticks = {1, 5}},
                      {.fault = FaultClass::SlowDisk, .every_ticks = 20}});
}

CampaignReport simulate(const std::string& source, const Plan& plan = with_faults({}),
                        std::uint64_t seeds = 5, const SimulateOptions& options = {}) {
  CampaignReport report;
  const DeployedProgram deployed{source};
  EXPECT_EQ(deployed.errors, "");
  if (!deployed.errors.empty()) return report;
  const auto simulator = deployed.simulator(options);
  EXPECT_TRUE(simulator.ok());
  for (std::uint64_t seed = 1; simulator && seed <= seeds; ++seed) {
    report.add((*simulator)->run(plan, seed));
  }
  return report;
}

std::string first_violation(const CampaignReport& report) {
  if (report.violations.empty()) return "";
  const Violation& violation = *report.violations.front().violation;
  return violation.invariant + ": " + violation.message;
}

CheckTally tally(const CampaignReport& report, const std::string& name) {
  for (const CheckTally& check : report.checks) {
    if (check.name == name) return check;
  }
  ADD_FAILURE() << "no check is named '" << name << "'";
  return {};
}

::testing::AssertionResult has_text(const std::string& whole, const std::string& part) {
  if (whole.contains(part)) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << "'" << part << "' is not in '" << whole << "'";
}

constexpr const char* counter = R"(
  VAR Nat count = 0;
  INPUT add();
  TRANSITION Add WHEN INPUT add() @@{ count <- count + 1; @@})";

TEST(SimulatedPropertiesTest, AViolationNamesEveryBrokenInvariantAndShowsTheState) {
  const CampaignReport report = simulate(two_nodes("", counter, R"(
    INVARIANT Small == FORALL n IN N : Node[n].count < 2;
    INVARIANT Natural == FORALL n IN N : Node[n].count >= 0;
    INVARIANT NotTwo == FORALL n IN N : Node[n].count != 2;)"));
  EXPECT_EQ(report.violations.size(), 5U);
  const std::string text = first_violation(report);
  EXPECT_TRUE(text.starts_with("Small: subject, test.mommie:")) << text;
  EXPECT_TRUE(has_text(text, "INVARIANT Small does not hold; also violated: INVARIANT NotTwo\n"));
  EXPECT_TRUE(has_text(text, "]: count = 2"));
  EXPECT_TRUE(has_text(text, " fires Add on INPUT add()"));
}

TEST(SimulatedPropertiesTest, AStepPropertySeesTheStatesBeforeAndAfterEachStep) {
  const auto with = [](const std::string& condition) {
    return simulate(two_nodes("", counter, "INVARIANT Step == FORALL n IN N : " + condition + ';'));
  };
  const CampaignReport grows = with("Node[n].count' - Node[n].count IN 0..1");
  EXPECT_EQ(first_violation(grows), "");
  EXPECT_GT(tally(grows, "Step").evaluations, 0U);
  const std::string text = first_violation(with("Node[n].count == 1 => Node[n].count' == 1"));
  EXPECT_TRUE(has_text(text, "INVARIANT Step does not hold for the last step"));
  EXPECT_TRUE(has_text(text, "state before the step:"));
}

TEST(SimulatedPropertiesTest, APropertyComputesTheDigestsThatNodesCompute) {
  const CampaignReport report = simulate(
      two_nodes("", R"(
    VAR Nat count = 0;
    VAR Digest<Nat> hash = DIGEST(0);
    INPUT add();
    TRANSITION Add WHEN INPUT add() @@{ count <- count + 1; hash <- DIGEST(count); @@})",
                "INVARIANT Fits == FORALL n IN N : Node[n].hash == DIGEST(Node[n].count);"));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_GT(tally(report, "Fits").evaluations, 5U);
}

TEST(SimulatedPropertiesTest, TheInitialStateIsChecked) {
  const auto report =
      simulate(two_nodes("", counter, "INVARIANT Begun == EXISTS n IN N : Node[n].count > 0;"));
  EXPECT_TRUE(has_text(first_violation(report), "initial state"));
}

TEST(SimulatedPropertiesTest, AnUndefinedInvariantIsAViolation) {
  const auto report = simulate(
      two_nodes("", counter, "INVARIANT Ratio == FORALL n IN N : 6 DIV (2 - Node[n].count) >= 0;"));
  EXPECT_TRUE(has_text(first_violation(report), "INVARIANT Ratio is undefined"));
}

TEST(SimulatedPropertiesTest, AStateBetweenTwoFiringsOfOneStepIsChecked) {
  const auto report = simulate(two_nodes("RECORD Lower { }", R"(
    VAR Bool raised = FALSE;
    VAR Bool done = FALSE;
    INPUT go();
    TRANSITION Raise WHEN INPUT go() WHERE NOT done
    @@{ raised <- TRUE; done <- TRUE; PUBLISH [ME, ME, NOONE] Lower(); @@}
    TRANSITION Reset WHEN [ME, ME, NOONE] Lower @@{ raised <- FALSE; @@})",
                                         "INVARIANT Low == FORALL n IN N : NOT Node[n].raised;"));
  EXPECT_EQ(report.violations.size(), 5U);
}

// Goal: if an undone step stayed in the state, an output would exceed the counter or a number would
// be signed twice. A discarded attempt at a CHOOSE would do the same.
TEST(SimulatedPropertiesTest, StepsThatACrashUndidAreNotPartOfTheState) {
  Plan plan = crash_storm();
  plan.inputs = 20;
  const auto report = simulate(two_nodes("RECORD Signed { Nat number; Nat value; }", R"(
    VAR Nat count = 0;
    INPUT add();
    OUTPUT counted(Nat count);
    TRANSITION Add WHEN INPUT add() @@{
      Nat value <- CHOOSE v IN 0..9;
      count <- count + 1;
      PUBLISH [ME, N, N] Signed(count, value);
      OUTPUT counted(count);
    @@})",
                                         R"(
    INVARIANT Told == FORALL n IN N, k IN 1..20 : OUTPUT counted(k) AT n => k <= Node[n].count;
    AUDIT Once == UNIQUE Signed BY (ISSUER, number);)"),
                               plan, repetitions(30));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_GT(tally(report, "Once").evaluations, repetitions(300));
}

TEST(SimulatedPropertiesTest, ACrashResetsVolatileVariablesOnly) {
  const std::string role = R"(
    VAR Bool kept = FALSE;
    VOLATILE VAR Bool cached = FALSE;
    INPUT go();
    OUTPUT went();
    TRANSITION Go WHEN INPUT go() @@{ kept <- TRUE; cached <- TRUE; OUTPUT went(); @@})";
  const auto remembers = [&](const std::string& variable) {
    return two_nodes(
        "", role,
        "INVARIANT Remembers == FORALL n IN N : OUTPUT went AT n => Node[n]." + variable + ';');
  };
  EXPECT_EQ(first_violation(simulate(remembers("kept"), crash_storm(), 20)), "");
  EXPECT_EQ(first_violation(simulate(remembers("cached"))), "");
  EXPECT_TRUE(has_text(first_violation(simulate(remembers("cached"), crash_storm())),
                       "(down): kept = TRUE, cached = FALSE"));
}

TEST(SimulatedPropertiesTest, AnAuditFindsTwoStatementsWithOneKey) {
  const auto report = simulate(two_nodes("RECORD Signed { Nat number; Nat value; }", R"(
    VAR Nat count = 0;
    INPUT sign();
    TRANSITION Sign WHEN INPUT sign()
    @@{ PUBLISH [ME, N, N] Signed(count MOD 2, count); count <- count + 1; @@})",
                                         "AUDIT Once == UNIQUE Signed BY (ISSUER, number);"));
  EXPECT_TRUE(has_text(first_violation(report), "AUDIT Once does not hold"));
  EXPECT_TRUE(has_text(first_violation(report), "PUBLISHED Signed(0, 0), Signed(0, 2)"));
}

TEST(SimulatedPropertiesTest, PublishedDistinguishesVerifiersAndNobodyIsFaulty) {
  const auto report = simulate(two_nodes("RECORD Memo { }", R"(
    INPUT go();
    TRANSITION Go WHEN INPUT go() @@{ PUBLISH [ME, ME, NOONE] Memo(); @@})",
                                         R"(
    INVARIANT Private == FORALL a IN N, b IN N : PUBLISHED [a, b, NOONE] Memo => a == b;
    INVARIANT Honest == FAULTY == {};)"));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_EQ(tally(report, "Private").remarks.size(), 0U);
  EXPECT_EQ(tally(report, "Honest").remarks.size(), 1U);
}

TEST(SimulatedPropertiesTest, InputsIncludeTheValuesThatATestLists) {
  const auto report = simulate(
      two_nodes("", R"(
    INPUT put(Bytes text, Nat size);
    TRANSITION Put WHEN INPUT put(text, size) @@{ @@})",
                R"(INVARIANT NoMagic == FORALL n IN N : NOT INPUT put("magic", 1000) AT n;)",
                R"(Bytes = {"magic"}; Nat = {1000};)"));
  EXPECT_TRUE(has_text(first_violation(report), R"(INPUT put("magic", 1000))"));
}

TEST(SimulatedPropertiesTest, SometimesIsCountedInTheRunsThatReachIt) {
  const auto report = simulate(two_nodes("", counter, R"(
    PROPERTY Three == SOMETIMES EXISTS n IN N : Node[n].count == 3;
    PROPERTY Four == SOMETIMES EXISTS n IN N : Node[n].count == 4;)"));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_GT(tally(report, "Three").runs_reached, 0U);
  EXPECT_EQ(tally(report, "Four").runs_reached, 0U);
  EXPECT_GT(tally(report, "Four").evaluations, 0U);
}

std::string delayed_answer(const std::string& delay, const std::string& on_timeout) {
  return two_nodes("",
                   R"(
    VAR Bool late = FALSE;
    TIMER delay;
    INPUT ask();
    OUTPUT answer();
    TRANSITION Ask WHEN INPUT ask() @@{ START delay AFTER )" +
                       delay + R"(; @@}
    TRANSITION Never WHEN INPUT ask() WHERE FALSE @@{ OUTPUT answer(); @@}
    TRANSITION Later WHEN TIMEOUT delay @@{ )" +
                       on_timeout + " @@}",
                   R"(
    INVARIANT Punctual == FORALL n IN N : NOT Node[n].late;
    PROPERTY Answers == INPUT ask AT n LEADSTO OUTPUT answer AT n;)");
}

TEST(SimulatedPropertiesTest, ARunContinuesWhileATimerIsRunning) {
  const auto answered = simulate(delayed_answer("20 s", "OUTPUT answer();"));
  EXPECT_EQ(first_violation(answered), "");
  EXPECT_EQ(tally(answered, "Answers").runs_reached, 5U);
  EXPECT_EQ(tally(answered, "Answers").runs_undecided, 0U);
  EXPECT_TRUE(first_violation(simulate(delayed_answer("20 s", "late <- TRUE; OUTPUT answer();")))
                  .starts_with("Punctual"));
}

TEST(SimulatedPropertiesTest, LeadsToFailsWhenACrashLosesTheTimer) {
  const auto report = simulate(delayed_answer("1 s", "OUTPUT answer();"), crash_storm());
  EXPECT_TRUE(has_text(first_violation(report), "PROPERTY Answers does not hold for n = n"));
}

TEST(SimulatedPropertiesTest, LeadsToIsUndecidedWhileTheProgramIsActive) {
  for (const std::string& source : {delayed_answer("600 s", "OUTPUT answer();"),
                                    delayed_answer("1 ms", "START delay AFTER 1 ms;")}) {
    const auto report = simulate(source, with_faults({}), 2);
    EXPECT_EQ(first_violation(report), "");
    EXPECT_EQ(tally(report, "Answers").runs_undecided, 2U);
  }
}

std::string echo(const std::string& guard) {
  return two_nodes(
      "RECORD Said { Nat value; }",
      R"(
    INPUT say(Nat value);
    OUTPUT heard(Nat value);
    TRANSITION Say WHEN INPUT say(value) @@{ PUBLISH [ME, N, NOONE] Said(value); @@}
    TRANSITION Hear WHEN [s: N == 1, ME, NOONE] Said said WHERE )" +
          guard + R"(
    @@{ OUTPUT heard(said.value); @@})",
      "PROPERTY Echoes == INPUT say(v) AT a LEADSTO FORALL n IN N : OUTPUT heard(v) AT n;");
}

TEST(SimulatedPropertiesTest, LeadsToIsCheckedForEachValueAfterTheFaultsAreHealed) {
  const auto report = simulate(echo("TRUE"), default_plan(), 60);
  EXPECT_EQ(first_violation(report), "");
  EXPECT_EQ(tally(report, "Echoes").runs_undecided, 0U);
  EXPECT_TRUE(
      has_text(first_violation(simulate(echo("said.value != 7"), with_faults({}), 10)), "v = 7"));
}

TEST(SimulatedPropertiesTest, ACheckThatIsNotMadeSaysWhy) {
  const std::string broken = two_nodes("", counter, "INVARIANT No == FALSE;");
  const auto disabled = simulate(broken, with_faults({}), 1, {.invariants = false});
  EXPECT_EQ(first_violation(disabled), "");
  EXPECT_EQ(tally(disabled, "No").evaluations, 0U);
  EXPECT_EQ(tally(disabled, "No").why_not, "disabled by --no-invariants");

  Plan impatient = with_faults({});
  impatient.expect_progress = false;
  const auto unawaited = simulate(echo("FALSE"), impatient);
  EXPECT_EQ(first_violation(unawaited), "");
  EXPECT_TRUE(has_text(tally(unawaited, "Echoes").why_not, "progress = false"));

  const auto bare = simulate(two_nodes("", counter, ""));
  EXPECT_TRUE(has_text(tally(bare, "").why_not, "declares no INVARIANT"));
  EXPECT_GT(bare.inputs_offered, 0U);
}

// Goal: storage faults start a replica on an older disk, which must not count as its state.
TEST(SimulatedPropertiesTest, AProgramThatImplementsAnObjectIsChecked) {
  std::ostringstream file;
  file << std::ifstream{source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie"}.rdbuf();
  const auto with = [&](const std::string& invariant) {
    std::string text = file.str();
    return text.insert(text.find("PROPERTY Decides"), invariant + '\n');
  };
  Plan plan = with_faults({{.fault = FaultClass::CrashRestart},
                           {.fault = FaultClass::LostFile, .every_ticks = 50},
                           {.fault = FaultClass::RolledBack, .every_ticks = 50}});
  plan.hurt_ticks = 500;
  plan.workloads.push_back({.asking = Asking::Submit, .methods = {"m{n}"}});
  const auto report = simulate(
      with("INVARIANT Keeps == FORALL r IN R : OUTPUT decided AT r => Replica[r].promised > 0;"),
      plan, 20);
  EXPECT_EQ(first_violation(report), "");
  EXPECT_GT(tally(report, "OneLog").evaluations, 500U);
  EXPECT_EQ(tally(report, "Decides").runs_reached, 20U);
  const auto broken = simulate(with("INVARIANT Idle == FORALL r IN R : DECIDED(r) == 0;"), plan, 1);
  EXPECT_TRUE(first_violation(broken).starts_with("Idle: subject"));
}

TEST(SimulatedPropertiesTest, ANodePlaysSeveralRoles) {
  std::ostringstream text;
  text << std::ifstream{source_root() + "/tests/fixtures/programs/two_roles.mommie"}.rdbuf();
  for (const Plan& plan : {with_faults({}), crash_storm()}) {
    const CampaignReport report = simulate(text.str(), plan);
    EXPECT_EQ(first_violation(report), "");
    for (const char* name : {"Done", "Rested", "Counted"}) {
      EXPECT_GT(tally(report, name).runs_reached, 0u) << name;
    }
  }
  const std::string violation = first_violation(
      simulate(text.str() + "INVARIANT No == FORALL n IN N : Acceptor[n].count == 0;"));
  EXPECT_TRUE(has_text(violation, "fires Count on INPUT Acceptor.go()"));
  EXPECT_TRUE(has_text(violation, "Acceptor.count = 1"));
}

}  // namespace
}  // namespace parley::simulated_properties_test

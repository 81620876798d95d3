// SPDX-License-Identifier: Apache-2.0
//
// Behaviours of running nodes that the model must include, or name as an assumption.
#include <gmock/gmock.h>

#include "apps/lab/check/assumptions.h"
#include "apps/lab/check/replay.h"
#include "tests/unit/lab/check/checked_program.h"
#include "tests/unit/lab/check/coverage_programs.h"

namespace parley::mommie::check::coverage_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string outcome_of(const Report& report) {
  if (report.violation) {
    return report.violation->property == nullptr ? "undefined" : report.violation->property->name;
  }
  return report.complete() && report.cut_by_bound.empty() ? "holds" : "undecided";
}

class CoverageCaseTest : public ::testing::TestWithParam<CoverageCase> {};

TEST_P(CoverageCaseTest, GivesTheExpectedVerdictWithAndWithoutReductions) {
  const CheckedProgram program{GetParam().source};
  ASSERT_THAT(program.diagnostics(), ::testing::Not(HasSubstr("error[")));
  for (const Options& options : {Options{}, unreduced()}) {
    const Report report = program.run(options);
    EXPECT_EQ(outcome_of(report), GetParam().outcome);
    if (!report.violation) continue;
    const Recording recording = recording_of(program.instance(), *report.violation, "");
    EXPECT_TRUE(replay(program.instance(), *read_recording(as_text(recording))).violated);
  }
}

INSTANTIATE_TEST_SUITE_P(, CoverageCaseTest, ::testing::ValuesIn(coverage_cases()),
                         [](const auto& one) { return one.param.name; });

std::vector<std::string> assumptions_in(const std::string& source) {
  const CheckedProgram program{source};
  return assumptions_of(program.instance());
}

TEST(ModelAssumptionsTest, AProgramWithoutGapsHasNone) {
  EXPECT_THAT(assumptions_in(poll("2", "STOP <= 1; CRASH <= 1;")), IsEmpty());
}

TEST(ModelAssumptionsTest, CrashAndLossAreExplained) {
  const std::vector<std::string> all = assumptions_in(poll("3", "CRASH <= 1; LOSS;"));
  EXPECT_THAT(all, Contains(HasSubstr("always restarts")));
  EXPECT_THAT(all, Contains(HasSubstr("LOSS adds no states")));
}

TEST(ModelAssumptionsTest, AFunctionWithUnlistedResultsIsNamed) {
  EXPECT_THAT(assumptions_in(oracle("Nat", "ask(1) > 0", "")),
              Contains(HasSubstr("'ask' returns only the least value of Nat")));
  EXPECT_THAT(assumptions_in(oracle("Bool", "ask(1)", "")), IsEmpty());
}

TEST(ModelAssumptionsTest, AForgetThatSplitsAQuorumIsNamed) {
  EXPECT_THAT(assumptions_in(acknowledgements("NTH(N, 0)", "1")),
              Contains(HasSubstr("a part of a quorum")));
  EXPECT_THAT(assumptions_in(acknowledgements("n: N == 1", "1")), IsEmpty());
}

TEST(ModelAssumptionsTest, ASetThatNothingReadsIsSampledAndCounted) {
  EXPECT_THAT(assumptions_in(view_change("0..3", "TRUE")),
              Contains(HasSubstr("too many values (65536)")));
}

TEST(ByzantineValuesTest, TooManyValuesLeaveTheVerdictOpen) {
  const CheckedProgram program{view_change("0..7", "CARD(change.votes) > 30")};
  const Report report = program.run();
  EXPECT_FALSE(report.violation.has_value());
  EXPECT_EQ(report.byzantine_incomplete, std::vector<std::string>{"Change"});
  EXPECT_FALSE(report.complete());
}

TEST(ByzantineValuesTest, ARefusalSaysHowManyValuesThereAre) {
  const CheckedProgram program{R"(
PROGRAM Wide;
CONSTANT Set<Principal> N;
RECORD Pair { 0..999 left; 0..999 right; }
ROLE Node : N { TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Pair @@{ @@} }
TEST t { N = {a, b}; BYZANTINE <= 1; }
)"};
  EXPECT_THAT(program.diagnostics(), HasSubstr("too many values (1000000,"));
}

TEST(ByzantineValuesTest, ARefusalOfASequenceSuggestsANamedType) {
  const CheckedProgram program{R"(
PROGRAM Logs;
CONSTANT Set<Principal> N;
RECORD Log { Seq<Bool> entries; }
ROLE Node : N { TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Log @@{ @@} }
TEST t { N = {a, b}; BYZANTINE <= 1; }
)"};
  EXPECT_THAT(program.diagnostics(), HasSubstr("TYPE Name = Seq<Bool>"));
}

TEST(CounterexampleTest, NamesTheStoppedMemberAndTheResultsOfFunctions) {
  const CheckedProgram waiting{poll("3", "STOP <= 1 IN {c};")};
  EXPECT_EQ(waiting.run().violation->stopped, std::vector<std::string>{"c"});
  const CheckedProgram asking{oracle("Bool", "ask(1)", "")};
  EXPECT_EQ(asking.run().violation->story.front().calls,
            std::vector<std::string>{"ask(1), which returns TRUE"});
}

}  // namespace
}  // namespace parley::mommie::check::coverage_test

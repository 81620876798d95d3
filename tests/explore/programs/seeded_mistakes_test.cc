// SPDX-License-Identifier: Apache-2.0
//
// The programs of apps/ hold, and each of their promises is worth something: a small mistake
// in the text breaks it, and is found on a shortest way.
#include <ostream>
#include <set>

#include "tests/support/directories.h"
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check {
namespace {

std::string text_of(const std::string& program) {
  std::ifstream in{std::string{source_root()} + "/apps/examples/" + program + '/' + program +
                   ".mommie"};
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

struct Count {
  std::string program;
  std::size_t test;  ///< Of those in the program.
  std::uint64_t states;
};
void PrintTo(const Count& count, std::ostream* out) {
  *out << count.program;
}

// With all reductions. tests/tlc/table.sh checks every test of the examples, also the large ones.
const Count counts[] = {
    {"paxos", 0, 18197}, {"two_phase_commit", 0, 280}, {"reliable_broadcast", 0, 9509},
    {"chain", 0, 1535},  {"primary_backup", 0, 29157}, {"multi_paxos", 1, 78001},
};

class ProgramCountsTest : public ::testing::TestWithParam<Count> {};

TEST_P(ProgramCountsTest, AProgramHoldsInAllItsStates) {
  const CheckedProgram program{text_of(GetParam().program)};
  const Report report = program.run({}, GetParam().test);
  EXPECT_TRUE(report.complete()) << program.diagnostics();
  EXPECT_TRUE(report.never_happened.empty());
  EXPECT_EQ(report.states, GetParam().states);
}

INSTANTIATE_TEST_SUITE_P(All, ProgramCountsTest, ::testing::ValuesIn(counts));

struct Mistake {
  std::string program;
  std::size_t test;
  std::string text, replacement;
  std::string violated;
  std::size_t steps;
};
void PrintTo(const Mistake& mistake, std::ostream* out) {
  *out << mistake.program << ": " << mistake.replacement;
}

const Mistake mistakes[] = {
    {"paxos", 0, "CARD(A) DIV 2 + 1", "CARD(A) DIV 2", "Agreement", 8},
    {"paxos", 0, "WHERE proposal.ballot >= promised", "WHERE TRUE", "Agreement", 12},
    {"paxos", 0, "votedIn <= last.votedIn;", "votedIn == ANY;", "Agreement", 12},
    {"paxos", 1, "VAR Value votedValue", "VOLATILE VAR Value votedValue", "Validity", 11},
    {"two_phase_commit", 0, "N >= CARD(N)", "N >= CARD(N) - 1", "AllOrNone", 6},
    {"two_phase_commit", 0, "PUBLISH [ME, N, NOONE] Decision(FALSE);\n    OUTPUT ended(FALSE);",
     "PUBLISH [ME, N, NOONE] Decision(FALSE);", "Ends", 5},
    {"two_phase_commit", 0, "VAR Bool decided", "VOLATILE VAR Bool decided", "AllOrNone", 9},
    {"reliable_broadcast", 0, "[N >= 2 * F + 1, ME, NOONE] Ready", "[N >= F, ME, NOONE] Ready",
     "Agreement", 2},
    {"reliable_broadcast", 0, "[N >= F + 1, ME, NOONE] Ready", "[N > 2 * F, ME, NOONE] Ready",
     "Totality", 5},
    {"stable_broadcast", 0, "said <- said + 1;", "", "Agreement", 4},
    {"stable_broadcast", 0, "VAR Nat said", "VOLATILE VAR Nat said", "Agreement", 6},
    {"stable_broadcast", 0, "PUBLISH [ME, N, NOONE] Message(said",
     "PUBLISH [ME, {ME}, NOONE] Message(said", "Totality", 2},
    {"chain", 0, "WHERE update.epoch == epoch AND NOT IS_HEAD", "WHERE NOT IS_HEAD", "OneOrder", 5},
    {"chain", 0, "{{ slot == LEN(log); }}", "", "AnsweredIsEverywhere", 7},
    {"chain", 0, "VAR Seq<Bytes> log", "VOLATILE VAR Seq<Bytes> log", "AnsweredIsEverywhere", 4},
    {"primary_backup", 0, "CARD(R) DIV 2 + 1", "CARD(R) DIV 2", "OneOrder", 8},
    {"primary_backup", 0,
     "lastView < best.lastView OR (lastView == best.lastView AND LEN(log) <= LEN(best.log));",
     "lastView == ANY;", "OneOrder", 12},
    {"primary_backup", 0, "VAR Seq<Request> log", "VOLATILE VAR Seq<Request> log", "OneOrder", 5},
    {"multi_paxos", 0, "CARD(R) DIV 2 + 1", "CARD(R) DIV 2", "OneChoice", 10},
    {"multi_paxos", 0, "WHERE accept.ballot >= promised", "WHERE TRUE", "OneChoice", 15},
    {"multi_paxos", 1, "next <- next + 1;", "", "OneChoice", 10},
    {"multi_paxos", 1, "led <- attempt;", "", "OneChoice", 12},
    {"multi_paxos", 1, "VAR Map<Nat, Vote> votes", "VOLATILE VAR Map<Nat, Vote> votes", "OneLog",
     12},
    {"multi_paxos", 4, "log_decisions();\n    PUBLISH [ME, R, NOONE] Prepare",
     "PUBLISH [ME, R, NOONE] Prepare", "OneChoice", 17},
};

class SeededMistakesTest : public ::testing::TestWithParam<Mistake> {};

TEST_P(SeededMistakesTest, AMistakeIsFoundOnAShortestWay) {
  const Mistake& mistake = GetParam();
  std::string text = text_of(mistake.program);
  const std::size_t at = text.find(mistake.text);
  ASSERT_NE(at, std::string::npos) << "the program has changed: mend the table";
  text.replace(at, mistake.text.size(), mistake.replacement);
  const CheckedProgram program{text};
  const Report report = program.run({}, mistake.test);
  ASSERT_TRUE(report.violation.has_value()) << program.diagnostics();
  ASSERT_NE(report.violation->property, nullptr);
  EXPECT_EQ(report.violation->property->name, mistake.violated);
  EXPECT_EQ(report.violation->story.size(), mistake.steps);
}

INSTANTIATE_TEST_SUITE_P(All, SeededMistakesTest, ::testing::ValuesIn(mistakes));

TEST(ProgramsTest, EveryInvariantIsBrokenByAMistake) {
  std::set<std::string> broken;
  for (const Mistake& mistake : mistakes) broken.insert(mistake.program + '.' + mistake.violated);
  for (const Count& count : counts) {
    const CheckedProgram program{text_of(count.program)};
    for (const Property& property : program.instance().properties) {
      if (property.kind != PropertyKind::Invariant) continue;
      EXPECT_TRUE(broken.contains(count.program + '.' + property.name)) << property.name;
    }
  }
}

}  // namespace
}  // namespace parley::mommie::check

// SPDX-License-Identifier: Apache-2.0
//
// The tests of pbft and hotstuff hold, and the checker finds well-known mistakes in both programs.
#include <algorithm>
#include <ostream>

#include "apps/lab/check/replay.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check::byzantine_mistakes_test {
namespace {

struct Scenario {
  std::string file;  ///< Below apps/examples.
  std::string test;
};
void PrintTo(const Scenario& scenario, std::ostream* out) {
  *out << scenario.test;
}

const Scenario byzantine_primary{"pbft/pbft.mommie", "byzantine_primary"};
const Scenario old_primary{"pbft/checks/scenarios.mommie", "old_primary"};
const Scenario new_primary{"pbft/checks/scenarios.mommie", "new_primary"};
const Scenario false_reply{"pbft/checks/scenarios.mommie", "false_reply"};
const Scenario restart{"pbft/checks/scenarios.mommie", "restart"};
const Scenario one_view{"hotstuff/hotstuff.mommie", "one_view"};
const Scenario forking{"hotstuff/checks/scenarios.mommie", "fork"};
const Scenario second_vote{"hotstuff/checks/scenarios.mommie", "second_vote"};

std::string text_of(const Scenario& scenario) {
  return program_at(source_root() + "/apps/examples/" + scenario.file).text;
}

const Instance& instance_of(const CheckedProgram& program, const Scenario& scenario) {
  std::size_t test = 0;
  while (program.instance(test).test->name != scenario.test) ++test;
  return program.instance(test);
}

Options compositional() {
  Options options;
  options.compositional_after = 0;
  return options;
}

class ByzantineScenariosTest : public ::testing::TestWithParam<Scenario> {};

TEST_P(ByzantineScenariosTest, TheUnchangedProgramHolds) {
  const CheckedProgram program{text_of(GetParam())};
  ASSERT_EQ(program.diagnostics(), "");
  const Report report = search(instance_of(program, GetParam()), compositional());
  EXPECT_TRUE(report.complete());
  EXPECT_TRUE(report.never_happened.empty());
}

// tests/tlc/table.sh checks byzantine_primary and one_view.
INSTANTIATE_TEST_SUITE_P(All, ByzantineScenariosTest,
                         ::testing::Values(old_primary, new_primary, false_reply, restart, forking,
                                           second_vote));

struct Mistake {
  std::string name;
  Scenario scenario;
  std::string text, replacement;
  std::string violated;
};
void PrintTo(const Mistake& mistake, std::ostream* out) {
  *out << mistake.scenario.test << ": " << mistake.name;
}

const Mistake mistakes[] = {
    {"a small quorum", byzantine_primary, "DIV 2 + 1", "DIV 2", "OneCertificate"},
    {"a new view ignores certificates", old_primary, "IF found == {}", "IF TRUE", "Agreement"},
    {"a plain record for a proof", old_primary, "PROOF [R >= Q] Prepare;", "Prepare;", "Agreement"},
    {"a NewView without a quorum", new_primary,
     "CARD(n.changes) == Q AND CARD({c.from : c IN n.changes}) == Q", "CARD(n.changes) <= Q",
     "Agreement"},
    {"a client trusts f replies", false_reply, "[R > F, ME, NOONE] Reply reply {{ view",
     "[R >= F, ME, NOONE] Reply reply {{ view", "TrueResult"},
    {"an old state is restored", false_reply, "IF slot > applied", "IF TRUE", "Monotonic"},
    {"a restart forgets votes", restart, "VAR Set<Nat> voted", "VOLATILE VAR Set<Nat> voted",
     "OneCertificate"},
    {"a small quorum", one_view, "DIV 2 + 1", "DIV 2", "OneCertificate"},
    {"a restart forgets the vote", second_vote, "VAR Nat voted", "VOLATILE VAR Nat voted",
     "OneCertificate"},
    {"no lock", forking, "VIEW(p.justify) >= locked", "TRUE", "NoFork"},
    {"a two-chain commit", forking,
     "LEN(chain) - 3 {\n      IF chain[i + 2].view == chain[i].view + 2",
     "LEN(chain) - 2 {\n      IF chain[i + 1].view == chain[i].view + 1", "NoFork"},
};

class ByzantineMistakesTest : public ::testing::TestWithParam<Mistake> {};

TEST_P(ByzantineMistakesTest, AMistakeIsFoundAndItsCounterexampleReplays) {
  const Mistake& mistake = GetParam();
  std::string text = text_of(mistake.scenario);
  const std::size_t at = text.find(mistake.text);
  ASSERT_NE(at, std::string::npos) << "the program has changed: update the table";
  text.replace(at, mistake.text.size(), mistake.replacement);
  const CheckedProgram program{text};
  ASSERT_EQ(program.diagnostics(), "");
  const Instance& instance = instance_of(program, mistake.scenario);
  const Report report = search(instance, compositional());
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_TRUE(std::ranges::any_of(report.violation->invariants, [&](const FailedInvariant& one) {
    return one.property->name == mistake.violated;
  }));
  EXPECT_TRUE(replay(instance, recording_of(instance, *report.violation, "")).violated);
}

INSTANTIATE_TEST_SUITE_P(All, ByzantineMistakesTest, ::testing::ValuesIn(mistakes));

}  // namespace
}  // namespace parley::mommie::check::byzantine_mistakes_test

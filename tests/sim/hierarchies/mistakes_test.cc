// SPDX-License-Identifier: Apache-2.0
//
// Known mistakes in the protocols of apps/, each of which random schedules must find: the claims
// about a program are worth something only if they can fail.
#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/replicas.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/sim/hierarchies/without_stalling.h"
#include "tests/storms/storm.h"

namespace parley {
namespace {

constexpr std::uint64_t schedules_max = 300;

struct Mistake {
  const char* program;
  const char* claim;       ///< That finds it.
  const char* right;       ///< A text that the program has once.
  const char* mistaken;    ///< What stands there instead.
  std::uint64_t seed = 0;  ///< Of `./dev campaign storms --nodes 24`, where it takes thousands.
};

const Mistake mistakes[] = {
    // The greatest phase, and not the least one.
    {"coordinated_phases", "phases_together", "children(min).Last", "children(max).Last"},
    // What somebody has goes, and not what all have.
    {"cleanup", "received_before_cleaned", "children(∩).Stable", "children(∪).Stable"},
    {"patient_cleanup", "had_by_so_many", "children(min).Below", "children(max).Below"},
    {"forwarding", "forwards_what_it_has", "Cached := Stable", "Cached := HeardOf"},
    {"gossip_set", "heard_of_somebody", "Known += m;", "Known += m + 1;"},
    {"gossip_set", "heard_once", "Known += m;", "{ Known += m; Heard(m); }"},
    {"resource_cleanup", "released_before_reclaimed", "children(∩).Done", "children(∪).Done"},
    {"reliable_multicast", "delivered_once", "Delivered += m;", "{ Delivered += m; Deliver(m); }"},
    // A joiner takes over what was deleted before, and never received it.
    {"reliable_multicast", "delivered_what_came", "on update Delivered(add A)",
     "on update Stable(add A)"},
    {"reliable_groups", "known_before_cleaned", "children(∩).Stable", "children(∪).Stable"},
    // It was for others.
    {"reliable_groups", "delivered_what_came", "on Skip(m): Stable += m;",
     "on Skip(m): { Stable += m; Delivered += m; }"},
    // Before all have them.
    {"state_machine", "held_by_all", "children(min).Prefix", "children(max).Prefix"},
    // Again what the state has that was taken over.
    {"state_machine", "in_order", "above({a + 1..b}, Base)", "{a + 1..b}"},
    // Whoever joins can still say no.
    {"two_phase_commit_tokens", "one_outcome", "ToAbort ∪= AbortOk ∖ ToCommit",
     "ToAbort ∪= AbortOk"},
    {"two_phase_commit_tokens", "committed_by_all", "children(∩).CommitOk", "children(∪).CommitOk"},
    // Before all know of it.
    {"three_phase_commit", "one_outcome_ever", "global.ToAbort ∪= AllAbort",
     "global.ToAbort ∪= WillAbort"},
    {"three_phase_commit", "one_outcome_ever", "AllCommit ∩ (CommitOk ∪ Committed)", "WillCommit",
     734},
    // What candidates have done is lost with the root.
    {"certified_transactions", "same_sequence", "(R1)", "(R1) local.Committed ∖= ToCommit;", 1101},
    {"agreement", "one_value", "local.Known max= Chosen;", ""},
    // Messages are delivered while a view is being agreed on.
    {"virtual_synchrony", "same_messages_in_a_view", " ∧ Wedged ≤ Inst", ""},
    // Each as soon as its outcome is known.
    {"certified_transactions", "same_sequence",
     "on update Ack(assign a, b): foreach (m in above({a + 1..b}, Base) ∩ ToCommit)",
     "on update ToCommit(add A): foreach (m in A)"},
    // The hierarchy goes on without its last full member.
    {"agreement", "one_value", "durable(stall)", "durable"},
    {"three_phase_commit", "one_outcome_ever", "durable(stall)", "durable"},
};

class HierarchyMistakeTest : public testing::TestWithParam<Mistake> {};

TEST_P(HierarchyMistakeTest, IsFound) {
  const Mistake& mistake = GetParam();
  SourceText source =
      mistake.seed == 0 ? program_source(mistake.program) : without_stalling(mistake.program);
  const std::size_t at = source.text.find(mistake.right);
  ASSERT_NE(at, std::string::npos);
  source.text.replace(at, std::string_view{mistake.right}.size(), mistake.mistaken);
  const Protocols protocols = interpret(source);
  ASSERT_FALSE(protocols.empty());
  const CertifierFactory certifier;
  const Config config{};
  const std::uint64_t first = std::max<std::uint64_t>(mistake.seed, 1);
  for (std::uint64_t seed = first; seed < first + schedules_max; ++seed) {
    const ShapeFactory topology{shapes()[seed % shapes().size()]};
    const RandomVoters voters{seed};
    StormOptions options{.application = &certifier};
    if (mistake.seed != 0) options = {.nodes_max = 24, .lasts = 10'000, .application = &voters};
    const StormReport report = run_storm(protocols, topology, config, seed, options);
    if (!report.violation) continue;
    EXPECT_EQ(report.violation->invariant, mistake.claim)
        << "seed " << seed << ": " << report.violation->message;
    return;
  }
  FAIL() << "not found in " << schedules_max << " schedules";
}

INSTANTIATE_TEST_SUITE_P(All, HierarchyMistakeTest, testing::ValuesIn(mistakes),
                         [](const auto& each) {
                           return std::string{each.param.program} + "_" + each.param.claim + "_" +
                                  std::to_string(each.index);
                         });

/// The invariant that the first failing schedule of `state_machine` on a ring violates.
std::string first_violation(StormOptions options) {
  const Protocols protocols = interpret(program_source("state_machine"));
  const ShapeFactory ring{*std::ranges::find(shapes(), std::string_view{"ring"}, &Shape::name)};
  options.nodes_max = 8;
  options.lasts = 10'000;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const StormReport report = run_storm(protocols, ring, Config{}, seed, options);
    if (report.violation) return report.violation->invariant;
  }
  return "none";
}

TEST(EngineMutantTest, ARingWithoutDetoursIsFoundToStall) {
  EXPECT_EQ(first_violation({.breaks_links = true}), "none");
  EXPECT_EQ(first_violation({.breaks_links = true, .lacks_detours = true}), "settles");
}

TEST(EngineMutantTest, AStateLossWithoutANoticeIsFound) {
  EXPECT_EQ(first_violation({}), "none");
  EXPECT_EQ(first_violation({.hides_state_loss = true}), "loss_reported");
}

}  // namespace
}  // namespace parley

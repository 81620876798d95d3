// SPDX-License-Identifier: Apache-2.0
//
// What the engine does for proofs, keyed timers and transitions on a condition alone.
#include <gtest/gtest.h>

#include "apps/lab/conformance/stand_in_hash.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "core/pool/notes.h"
#include "core/pool/role_machine.h"
#include "tests/unit/pool/one_machine.h"

namespace parley {
namespace {

/// Runs a source as principal 0 of the four in its constant N.
class SourceTest : public ::testing::Test {
 protected:
  /// With `compacts`, a snapshot replaces the log as early as possible.
  testing::OneMachine run(const std::string& text, bool compacts = false) {
    const SourceText source{"test.mommie", "PROGRAM P; CONSTANT Set<Principal> N;\n" + text};
    Diagnostics diagnostics;
    const mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
    EXPECT_TRUE(compiled.ok) << render_diagnostics(diagnostics.sorted(), {&source, 1});
    program_ = std::make_unique<mommie::InterpretedProgram>(source, compiled.analysis.program);
    const RoleEngine compacting = [](RoleSpec spec) {
      spec.snapshot_after = 1;
      return run_role(std::move(spec));
    };
    return testing::OneMachine{[this, engine = compacts ? compacting : &run_role] {
      return program_->create(
          {.self = PrincipalId{0}, .config = config_, .hash = &stand_in_hash, .engine = engine});
    }};
  }

  static SharedBytes numbers(std::initializer_list<std::uint64_t> values) {
    return written([&](Writer& out) {
      for (const std::uint64_t value : values) out.varint(value);
    });
  }
  static bool noted(const testing::OneMachine& node, const NoteDeclaration& declaration) {
    return std::ranges::any_of(node.all<Note>(),
                               [&](const Note& note) { return note.declaration == &declaration; });
  }
  static std::vector<SharedBytes> outputs(const testing::OneMachine& node) {
    std::vector<SharedBytes> values;
    for (const Output& output : node.all<Output>()) values.push_back(output.value);
    return values;
  }

 private:
  Config config_{
      {{"N", PrincipalSet{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}, PrincipalId{3}}}}};
  std::unique_ptr<mommie::InterpretedProgram> program_;
};

class ProofsTest : public SourceTest {
 protected:
  static constexpr StatementType vote_type{0};
  static constexpr StatementType report_type{1};
  static constexpr PortId input_vote{0};
  static constexpr PortId input_report{1};
  static constexpr const char* source = R"(
    RECORD Vote { Nat slot; } KEY (ISSUER, slot)
    TYPE Quorum = PROOF [N >= 3] Vote;
    RECORD Report { Quorum votes; }
    ROLE Node : N {
      INPUT vote(Nat slot);
      INPUT report();
      OUTPUT certified(Nat slot);
      OUTPUT reported(Nat slot);
      VAR Option<Quorum> latest = NONE;
      TRANSITION Voting WHEN INPUT vote(slot) @@{ PUBLISH [ME, N, N] Vote(slot); @@}
      TRANSITION Certify WHEN PROOF [N >= 3] Vote votes @@{
        latest <- SOME(votes);
        OUTPUT certified(votes.slot);
        FORGET [n: N == 1, ME, N] Vote {{ slot < votes.slot + 1; }};
      @@}
      TRANSITION Reporting WHEN INPUT report() WHERE latest != NONE
      @@{ PUBLISH [ME, N MINUS {ME}, NOONE] Report(GET(latest)); @@}
      TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Report heard
      @@{ OUTPUT reported(heard.votes.slot); @@}
    })";

  static SharedBytes signature(std::uint32_t issuer) { return numbers({100 + issuer}); }
  static void vote(testing::OneMachine& node, std::uint32_t issuer, std::uint64_t slot) {
    node.step(Deliver{PrincipalId{issuer}, vote_type, numbers({slot}), signature(issuer)});
  }
  static void report(testing::OneMachine& node, std::uint64_t slot, std::uint64_t certified_slot,
                     std::initializer_list<std::uint32_t> signers) {
    Certificate certificate{vote_type, numbers({certified_slot})};
    for (const std::uint32_t signer : signers) {
      certificate.endorsements.push_back({PrincipalId{signer}, signature(signer)});
    }
    node.step(Deliver{PrincipalId{1}, report_type, numbers({slot}), {}, {&certificate, 1}});
  }
  /// The evidence that goes with the node's report.
  static std::vector<SharedBytes> reported_evidence(testing::OneMachine& node) {
    node.submit(input_report, {});
    std::vector<SharedBytes> evidence;
    for (const Publish& publication : node.all<Publish>()) {
      for (const Certificate& certificate : publication.certificates) {
        for (const Endorsement& one : certificate.endorsements) evidence.push_back(one.evidence);
      }
    }
    return evidence;
  }
};

TEST_F(ProofsTest, AProofSurvivesForgetSnapshotsAndRestarts) {
  for (const bool compacts : {false, true}) {
    testing::OneMachine node = run(source, compacts);
    node.submit(input_vote, numbers({7}));
    vote(node, 1, 7);
    vote(node, 3, 7);
    EXPECT_EQ(outputs(node), std::vector{numbers({7})});
    for (int life = 0; life < 3; ++life) {
      EXPECT_EQ(reported_evidence(node), (std::vector{SharedBytes{}, signature(1), signature(3)}));
      node.restart();
    }
    EXPECT_EQ(node.disk().snapshot_index.value > 0, compacts);
  }
}

TEST_F(ProofsTest, AVoteWithoutASignatureDoesNotCount) {
  testing::OneMachine node = run(source);
  vote(node, 1, 7);
  vote(node, 2, 7);
  node.deliver(PrincipalId{3}, vote_type, numbers({7}));
  EXPECT_TRUE(noted(node, program_notes::unproved));
  EXPECT_TRUE(outputs(node).empty());
}

TEST_F(ProofsTest, AStatementCountsOnlyWithEnoughSignersOfItsProof) {
  testing::OneMachine node = run(source);
  const auto expect_dropped = [&] {
    EXPECT_TRUE(noted(node, program_notes::unproved));
    EXPECT_TRUE(outputs(node).empty());
  };
  node.deliver(PrincipalId{1}, report_type, numbers({7}));
  expect_dropped();
  report(node, 7, 7, {1, 2});
  expect_dropped();
  report(node, 7, 7, {1, 2, 9});
  expect_dropped();
  report(node, 7, 8, {1, 2, 3});
  expect_dropped();
}

TEST_F(ProofsTest, AReceivedProofSatisfiesPatternsAndIsPassedOnWithoutSpareSigners) {
  testing::OneMachine node = run(source);
  report(node, 7, 7, {0, 1, 2, 3});
  EXPECT_EQ(outputs(node), (std::vector{numbers({7}), numbers({7})}));
  node.restart();
  EXPECT_EQ(reported_evidence(node), (std::vector{signature(1), signature(2), signature(3)}));
}

TEST_F(ProofsTest, SignaturesThatNothingRefersToAreDiscarded) {
  testing::OneMachine node = run(source);
  std::size_t most = 0;
  for (std::uint64_t slot = 0; slot < 4'000; ++slot) {
    for (std::uint32_t issuer = 1; issuer < 4; ++issuer) vote(node, issuer, slot);
    most = std::max(most, dynamic_cast<const RoleMachine&>(node.machine()).endorsements().size());
  }
  EXPECT_LT(most, 1'000u);
  EXPECT_EQ(reported_evidence(node).size(), 3u);
}

TEST_F(SourceTest, EachKeyHasItsOwnTimer) {
  testing::OneMachine node = run(R"(
    ROLE Node : N {
      INPUT start(Nat key);
      INPUT stop(Nat key);
      OUTPUT expired(Nat sum);
      VAR Nat sum = 0;
      TIMER wait[Nat];
      TRANSITION Starting WHEN INPUT start(key) @@{ START wait[key] AFTER (10 * key) ms; @@}
      TRANSITION Stopping WHEN INPUT stop(key) @@{ STOP wait[key]; @@}
      TRANSITION Expire WHEN TIMEOUT wait[key] @@{ sum <- sum + key; OUTPUT expired(sum); @@}
    })");
  const auto start = [&](std::uint64_t key) {
    node.submit(PortId{0}, numbers({key}));
    return node.all<SetTimer>().at(0);
  };
  const SetTimer one = start(1);
  const SetTimer two = start(2);
  EXPECT_EQ(two.min, 20ms);
  EXPECT_NE(one.timer, two.timer);
  EXPECT_EQ(start(1).timer, one.timer);
  node.submit(PortId{1}, numbers({1}));
  EXPECT_EQ(node.all<CancelTimer>().at(0).timer, one.timer);
  node.step(TimerFired{two.timer});
  EXPECT_EQ(outputs(node), std::vector{numbers({2})});
  node.restart();
  EXPECT_TRUE(node.all<SetTimer>().empty());
  node.step(TimerFired{start(5).timer});
  EXPECT_EQ(outputs(node), std::vector{numbers({7})});
}

TEST_F(SourceTest, AConditionFiresForAsLongAsItHolds) {
  testing::OneMachine node = run(R"(
    ROLE Node : N {
      INPUT commit(Nat slot);
      OUTPUT apply(Nat slot);
      VAR Nat applied = 0;
      VAR Nat committed = 1;
      TRANSITION Commit WHEN INPUT commit(slot) @@{ committed <- slot; @@}
      TRANSITION Apply WHERE applied < committed
      @@{ applied <- applied + 1; OUTPUT apply(applied); @@}
    })");
  EXPECT_EQ(outputs(node), std::vector{numbers({1})});
  node.submit(PortId{0}, numbers({3}));
  EXPECT_EQ(outputs(node), (std::vector{numbers({2}), numbers({3})}));
  node.restart();
  node.submit(PortId{0}, numbers({4}));
  EXPECT_EQ(outputs(node), std::vector{numbers({4})});
}

}  // namespace
}  // namespace parley

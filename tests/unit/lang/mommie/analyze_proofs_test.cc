// SPDX-License-Identifier: Apache-2.0
//
// No program can forge a proof, and the analyzer tells later stages which records need evidence.
#include <gtest/gtest.h>

#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lang/mommie/compiled.h"

namespace parley::mommie::analyze_proofs_test {
namespace {

constexpr const char* header = R"(PROGRAM P;
CONSTANT Set<Principal> R;
CONSTANT Principal c;
CONSTANT Map<Principal, Nat> w;
DEFINE Q == CARD(R) DIV 2 + 1;
TYPE Cert = PROOF [R >= Q] Vote;
RECORD Vote { Principal from; Nat view; }
RECORD Wrap { Cert cert; }
)";

std::string with_role(const std::string& members, const std::string& declarations = "") {
  return header + declarations + " ROLE Node : R { VAR Nat view = 0; " + members + " }";
}

std::string codes(const std::string& text) {
  return error_codes({"p.mommie", text});
}

/// A body in which `p` and `x` are proofs, `v` is a plain record and `o` is another kind of proof.
std::string with_body(std::string statements, char x) {
  std::ranges::replace(statements, '#', x);
  return with_role(R"(
    VAR Option<Cert> held = NONE; VAR Set<Cert> all = {}; VAR Seq<Cert> log = <<>>;
    VAR Map<Nat, Cert> by_view = {}; VAR Map<Cert, Set<Nat>> marks = {};
    VAR Map<Nat, Seq<Wrap>> deep = {}; VAR Map<Digest<Vote>, Vote> plain = {};
    OUTPUT show(Cert cert);
    DEFINE SAME(Cert cert) == cert;
    PROCEDURE keep(Cert cert) { held <- SOME(cert); }
    TRANSITION T WHEN PROOF [R >= Q] Vote p
    ANDWHEN [R >= Q, ME, R] Vote v ANDWHEN PROOF [R >= 1] Vote o
    @@{ )" + statements +
                   " @@}");
}

// Goal: each statement is accepted with a proof for '#', and refused with anything else.
TEST(AnalyzeProofsTest, NoRouteTurnsARecordIntoAProof) {
  for (const char* statement : {
           "Cert x <- #;",
           "Cert x <- p; x <- #;",
           "Cert x <- CHOOSE y IN {p, #};",
           "held <- SOME(#);",
           "held <- IF view > 0 THEN SOME(p) ELSE SOME(#);",
           "held <- IF view > 0 THEN SOME(#) ELSE SOME(p);",
           "held <- IF view > 0 THEN NONE ELSE SOME(#);",
           "held <- SOME(LET y == # IN y);",
           "held <- SOME(SAME(#));",
           "held <- SOME(NTH({p, #}, 0));",
           "held <- SOME(HEAD(TAIL(<<p, #>>)));",
           "held <- SOME(GET(SOME(#)));",
           "all <- {#};",
           "all <- {p, #};",
           "all <- all UNION {#};",
           "all <- {#} UNION all;",
           "all <- {} UNION {#};",
           "all <- {#} MINUS all;",
           "all <- {#} INTERSECT all;",
           "all <- IF view > 0 THEN {} ELSE {#};",
           "all <- {y IN {#} : y.view > 0};",
           "all <- {# : y IN all};",
           "all <- KEYS([y IN {#} -> 1]);",
           "log <- <<#>>;",
           "log <- APPEND(log, #);",
           "log <- APPEND(<<>>, #);",
           "log <- log + <<#>>;",
           "log <- <<>> + <<#>>;",
           "log <- <<#>> + log;",
           "log <- SUBSEQ(<<#>>, 0, 1);",
           "log[0] <- #;",
           "by_view[1] <- #;",
           "by_view <- [n IN 0..1 -> #];",
           "marks[#] <- {};",
           "marks <- [y IN {#} -> {}];",
           "marks <- IF view > 0 THEN marks ELSE [y IN {#} -> {}];",
           "Option<Set<Set<Cert>>> x <- SOME({{}, {#}});",
           "Option<Seq<Option<Cert>>> x <- SOME(<<NONE, SOME(#)>>);",
           "Option<Set<Cert>> x <- SOME(IF view > 0 THEN {} ELSE {#});",
           "deep[0][0].cert <- #;",
           "deep[0] <- <<Wrap(#)>>;",
           "FOR y IN {#} { keep(y); }",
           "keep(#);",
           "OUTPUT show(#);",
           "PUBLISH [ME, R, NOONE] Wrap(#);",
       }) {
    EXPECT_EQ(codes(with_body(statement, 'p')), "") << statement;
    EXPECT_EQ(codes(with_body(statement, 'v')), "M0210") << statement;
    EXPECT_EQ(codes(with_body(statement, 'o')), "M0210") << statement;
  }
}

TEST(AnalyzeProofsTest, AProofCannotBeBuiltOrChanged) {
  for (const char* statement :
       {"keep(Cert(ME, 1));", "keep(Vote(p.from, p.view));", "Cert x <- p; x.view <- 2;",
        "deep[0][0].cert.view <- 2;", "all <- KNOWN SET OF [R >= Q, ME, R] Cert;"}) {
    EXPECT_EQ(codes(with_body(statement, 'p')), "M0210") << statement;
  }
  EXPECT_EQ(codes(with_role("VAR Cert first = Vote(ME, 0);")), "M0210");
}

TEST(AnalyzeProofsTest, AProofCanBeUsedAsItsRecord) {
  for (const char* statement : {
           "Vote x <- p; x.view <- 2;",
           "IF p == v AND v == p AND v IN all AND p IN {v} AND all != {v} { view <- p.view; }",
           "IF marks[v] == {} AND log == APPEND(log, v) { all <- all MINUS {v}; }",
           "Set<Vote> x <- all UNION {v, o};",
           "plain[DIGEST(p)] <- p;",
           "all <- KNOWN SET OF PROOF [ R>=Q ] Vote {{ view > 0; }};",
           "PUBLISH [ME, R, NOONE] Wrap(p) UNTIL PROOF [R >= Q] Vote {{ view == p.view; }};",
       }) {
    EXPECT_EQ(codes(with_body(statement, 'p')), "") << statement;
  }
}

TEST(AnalyzeProofsTest, NothingFromOutsideContainsAProof) {
  EXPECT_EQ(codes(with_role("INPUT give(Map<Nat, Seq<Wrap>> all);")), "M0211");
  EXPECT_EQ(codes(with_role("FUNCTION Option<Cert> find() EXTERNAL;")), "M0211");
  EXPECT_EQ(codes(with_role("TIMER t[Wrap];")), "M0211");
  EXPECT_EQ(codes(with_role("", "CONSTANT Set<Wrap> given;")), "M0211");
  EXPECT_EQ(codes(with_role("INPUT ask(Digest<Wrap> d); FUNCTION Nat f(Cert x) EXTERNAL;")), "");
}

// Goal: one spelling cannot mean a large quorum in a type and a small one in a pattern.
TEST(AnalyzeProofsTest, TheIssuersOfAProofMeanTheSameEverywhere) {
  const Program program = compiled(with_role(
      "DEFINE Q == 1; INPUT go(Nat R); TRANSITION T WHEN INPUT go(R) ANDWHEN PROOF [R >= Q] Vote p "
      "@@{ @@}"));
  const Pattern& pattern = program.roles[0].transitions[0].clauses[0];
  EXPECT_EQ(pattern.issuers.op, Op::Constant);
  EXPECT_EQ(pattern.count.op, Op::Definition);
  EXPECT_EQ(pattern.count.role, nowhere);
  for (const std::string issuers : {"R >= view", "ME", "R", "r: R == 1", "view IN R", "x IN R"}) {
    EXPECT_EQ(codes(with_role("WHEN PROOF [" + issuers + "] Vote")), "M0212") << issuers;
  }
  EXPECT_EQ(codes(with_role("WHEN PROOF [R >= Q] Vote {{ from == ANY; }}")), "M0212");
}

TEST(AnalyzeProofsTest, EachFormOfIssuersIsLowered) {
  const Program program = compiled(
      with_role("WHEN PROOF [from IN R] Vote WHEN PROOF [c] Vote WHEN PROOF [WEIGHT(w) > 5] Vote "
                "WHEN PROOF [R >= Q] Vote"));
  ASSERT_EQ(program.proofs.size(), 4u);
  const std::vector<IssuerForm> forms = {IssuerForm::AnyOf, IssuerForm::Principal,
                                         IssuerForm::Weight, IssuerForm::Quorum};
  for (std::size_t i = 0; i < forms.size(); ++i) {
    const Pattern& pattern = program.roles[0].transitions[i].clauses[0];
    EXPECT_EQ(pattern.form, forms[i]);
    EXPECT_EQ(program.proofs[pattern.proof].form, forms[i]);
    EXPECT_EQ(pattern.constraints.size(), i == 0 ? 1u : 0u);
    EXPECT_EQ(program.proofs[pattern.proof].issuer_field, i == 0 ? 0 : nowhere);
  }
  EXPECT_EQ(program.proofs[0].text, "PROOF [R >= Q] Vote");
}

TEST(AnalyzeProofsTest, AProvedRecordNeedsAuditors) {
  const Program program = compiled(with_role("ON START @@{ PUBLISH [ME, R, R] Vote(ME, 0); @@}"));
  EXPECT_TRUE(program.records[0].proved && program.records[0].auditable);
  EXPECT_EQ(program.records[0].auditable_because.begin.line, 6u);
  EXPECT_FALSE(program.records[1].proved || program.records[1].auditable);
  EXPECT_EQ(codes(with_role("ON START @@{ PUBLISH [ME, R, NOONE] Vote(ME, 0); @@}")), "M0180");
}

TEST(AnalyzeProofsTest, ARecordIsRelayedOnlyIfAnAuditorMayNeedIt) {
  const auto is_relayed = [](const std::string& field, const std::string& audience) {
    return compiled(with_role("ON START @@{ PUBLISH [ME, " + audience + "] Vote(ME, 0); @@}",
                              "RECORD Order { " + field + " vote; }"))
        .records[0]
        .relayed;
  };
  EXPECT_TRUE(is_relayed("Vote", "c, R"));
  EXPECT_TRUE(is_relayed("Seq<Vote>", "R, R UNION {c}"));
  EXPECT_FALSE(is_relayed("Vote", "R, R"));
  EXPECT_FALSE(is_relayed("Vote", "R UNION {c}, c"));
  EXPECT_FALSE(is_relayed("Cert", "c, R"));
  EXPECT_FALSE(is_relayed("Digest<Vote>", "c, R"));
}

}  // namespace
}  // namespace parley::mommie::analyze_proofs_test

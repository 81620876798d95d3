// SPDX-License-Identifier: Apache-2.0
//
// What a source means. What is wrong with one is in docs/codes, whose examples are tested.
#include "apps/lang/properties/words.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

/// The rule of a protocol that has some properties and only this rule, apart from those that give
/// all of them values everywhere.
Rule rule_of(const std::string& text) {
  const Protocol protocol = compiled(
      "#pragma pl ext\nprotocol P {\n"
      "  interface { callback In(int m); }\n"
      "  properties { intset S, Q, T[address], R; int N = 0, M; bool B, D = false; }\n"
      "  bindings { on In(m): { S += m; Q += m; N max= m; } }\n"
      "  rules { S ∪= children(∪).S; N max= children(max).N; " +
      text + " } }");
  return protocol.rules.empty() ? Rule{} : protocol.rules.back();
}

TEST(PropertiesTest, ARuleRunsWhereItMakesSense) {
  EXPECT_EQ(rule_of("M := N;").kinds.bits, 7);
  EXPECT_EQ(rule_of("local M := N;").kinds.bits, 1);
  EXPECT_EQ(rule_of("global.M := N;").kinds.bits, 4);
  EXPECT_EQ(rule_of("M := children(min).N;").kinds.bits, 6);
  EXPECT_EQ(rule_of("M := parent.N;").kinds.bits, 3);
  EXPECT_EQ(rule_of("M := group(min).N;").kinds.bits, 3);
  EXPECT_EQ(rule_of("inner M := parent.N + children(max).N;").kinds.bits, 2);
  EXPECT_EQ(rule_of("T[x] := peer(x).S;").kinds.bits, 3);
}

TEST(PropertiesTest, AttributesBelongToWhatFollowsThem) {
  const Rule before_operator = rule_of("M [mono] := parent.N;");
  EXPECT_EQ(before_operator.mono, Mono::Up);
  const Rule before_rule = rule_of("[bootstrap] local M := parent.N;");
  EXPECT_TRUE(before_rule.bootstrap);
  EXPECT_TRUE(rule_of("M := [once] parent.N;").once);
  // [delay] is about the whole value, here the difference.
  const Rule delayed = rule_of("local R := [delay(2rounds)] S ∖ {7};");
  EXPECT_EQ(delayed.value.op, Op::Delay);
  EXPECT_EQ(delayed.value.operands[0].op, Op::Without);
}

TEST(PropertiesTest, AttributesOfAnAggregateFindIt) {
  const Protocol protocol = compiled(
      "protocol P { properties { int N = 0, M; }\n"
      "  rules { N := children(min).N; M := [all, quorum(majority)] 1 + children(min).N; } }");
  ASSERT_EQ(protocol.flows.size(), 2u);  // The same fold with other attributes is another flow.
  EXPECT_FALSE(protocol.flows[0].all);
  EXPECT_TRUE(protocol.flows[1].all);
  EXPECT_TRUE(protocol.flows[1].quorum);
}

TEST(PropertiesTest, TheFirstBracketOfAnIndexedPropertyIsItsIndex) {
  const Rule rule = rule_of("T[x] [mono] ∪= peer(x).S;");
  ASSERT_EQ(rule.indexes.size(), 1u);
  EXPECT_EQ(rule.mono, Mono::Up);
  ASSERT_EQ(rule.binders.size(), 1u);
  EXPECT_EQ(rule.binders[0].domain, Domain::Siblings);
}

TEST(PropertiesTest, IndexesRunOverWhatIsRead) {
  const Protocol protocol = compiled(
      "#pragma pl ext\nprotocol P { properties { int N = 0, A[View], B[address]; }\n"
      "  rules { local.A[v] := N; local.B[x] := peer(x).N; B[x] := children(max).B[x]; } }");
  ASSERT_EQ(protocol.rules.size(), 3u);
  EXPECT_EQ(protocol.rules[0].binders[0].domain, Domain::Views);
  EXPECT_EQ(protocol.rules[1].binders[0].domain, Domain::Siblings);
  EXPECT_EQ(protocol.rules[2].binders[0].domain, Domain::Keys);
  EXPECT_TRUE(protocol.properties[1].by_view);
}

TEST(PropertiesTest, AddressesAreOrdered) {
  EXPECT_EQ(codes_of("#pragma pl ext\nprotocol P { properties { address A, B; bool Leads; }\n"
                     "  rules { local.A min= Self; A := [strict] children(min).A;\n"
                     "          B max= children(max).A; Leads := Self ≤ A; } }"),
            Codes{});
}

TEST(PropertiesTest, ARevocablePropertyMayDecreaseWithoutAWarning) {
  const auto codes_with = [](const std::string& declared, const std::string& updated) {
    return codes_of("protocol P { interface { Won(int k); } properties { int Bid = 1; " + declared +
                    " int Top; }\n  bindings { on update Top(assign k): Won(k); }\n"
                    "  rules { Bid := children(max).Bid; global.Top := Bid; Top " +
                    updated + " := parent.Top; } }");
  };
  EXPECT_EQ(codes_with("", ""), Codes{"P0501"});
  EXPECT_EQ(codes_with("[revocable]", ""), Codes{});
  EXPECT_EQ(codes_with("", "[revocable]"), Codes{});
}

TEST(PropertiesTest, OfTablesThatOnlyFillUpOneIsWarned) {
  const auto codes_with = [](const std::string& index) {
    return codes_of("#pragma pl ext\nprotocol P { properties { int Least[" + index +
                    "]; }\n  rules { local.Least[1] := 1; Least[x] := children(+).Least[x]; } }");
  };
  EXPECT_TRUE(codes_with("int").contains("P0505"));
  EXPECT_FALSE(codes_with("View").contains("P0505"));
}

TEST(PropertiesTest, WhatTakesAwayIsAboutTheEntriesThatThereAre) {
  const Rule rule = rule_of("local T[x] ∖= below(N);");
  ASSERT_EQ(rule.binders.size(), 1u);
  EXPECT_EQ(rule.binders[0].domain, Domain::Keys);
  ASSERT_EQ(rule.binders[0].sources.size(), 1u);
  EXPECT_EQ(codes_of("protocol P { properties { intset T[int]; } rules { local.T[x] ∪= {1}; } }"),
            Codes{"P0224"});
}

TEST(PropertiesTest, TheEmptySetIsOfWhateverIsWanted) {
  const Protocol protocol = compiled(
      "#pragma pl ext\nprotocol P { properties { addrset A; bool B; }\n"
      "  rules { local.A := (B ? ∅ : ∅ ∪ {}) ∪ Peers; local.B := Self ∈ ∅ ∪ undefined; } }");
  ASSERT_EQ(protocol.rules.size(), 2u);
  EXPECT_EQ(protocol.rules[0].value.operands[0].operands[2].operands[1].type.kind,
            TypeKind::AddressSet);
  EXPECT_EQ(protocol.rules[1].value.operands[1].operands[0].type.kind, TypeKind::AddressSet);
}

TEST(PropertiesTest, UpdatesFitTheType) {
  EXPECT_EQ(rule_of("local R += N;").op, UpdateOp::Insert);
  EXPECT_EQ(rule_of("local R += S;").op, UpdateOp::Union);
  EXPECT_EQ(rule_of("local R $\\cup$ = S;").op, UpdateOp::Union);
  EXPECT_EQ(rule_of("local R |= S;").op, UpdateOp::Union);
  EXPECT_EQ(rule_of("local M += N;").op, UpdateOp::Plus);
  EXPECT_EQ(rule_of("local M max= N;").op, UpdateOp::Max);
  EXPECT_EQ(rule_of("local B ||= N > 1;").op, UpdateOp::Or);
}

// Goal: a set where a number is expected would reach the component as one.
TEST(PropertiesTest, ASetIsNoNumberAndNoTruth) {
  const auto codes_in = [](const std::string& binding, const std::string& rule) {
    return codes_of(
        "#pragma pl ext\nprotocol P { interface { callback In(int m); Out(int m); }\n"
        "  properties { intset S; int N = 0; bool B; pair<int, bool> Q; }\n"
        "  bindings { on In(m): { S += m; " +
        binding + " } } rules { " + rule + " } }");
  };
  EXPECT_EQ(codes_in("Out(m);", "local.B := S ≠ undefined;"), Codes{});
  for (const char* binding : {"Out(S);", "Out({m});", "N += {1};", "N := S;", "if (S) Out(m);"}) {
    EXPECT_EQ(codes_in(binding, ""), Codes{"P0201"}) << binding;
  }
  for (const char* rule : {"local.B := S;", "local.N := maxcontig(S, S);", "local.N := below(S);",
                           "local.S ∪= {{1}};", "local.Q := (undefined, 3);"}) {
    EXPECT_EQ(codes_in("", rule), Codes{"P0201"}) << rule;
  }
}

TEST(PropertiesTest, ComparisonsHaveFewForms) {
  EXPECT_EQ(rule_of("local B := N >= 1;").value.op, Op::AtMost);
  EXPECT_EQ(rule_of("local B := N > 1;").value.operands[0].op, Op::Number);
  EXPECT_EQ(rule_of("local B := N !in S;").value.op, Op::Not);
  EXPECT_EQ(rule_of("local B := S superset Q;").value.op, Op::SubsetEq);
  EXPECT_EQ(rule_of("local B := N != undefined;").value.op, Op::Defined);
}

TEST(PropertiesTest, OperatorsBindAsInMathematics) {
  EXPECT_EQ(rule_of("local R := S ∪ Q ∩ S;").value.op, Op::Union);
  EXPECT_EQ(rule_of("local B := N < 1 ∨ N > 2 ∧ D;").value.op, Op::Or);
  const Rule left = rule_of("local R := S ∖ S ∖ {1};");
  EXPECT_EQ(left.value.operands[0].op, Op::Without);
}

// Goal: the value of a rule's conditional may look like a label.
TEST(PropertiesTest, LabelsStandOnlyWhereNothingElseCan) {
  const Protocol protocol = compiled(
      "#pragma pl ext\nprotocol P { (P1) properties { int A1 = 0, B; bool C = false; } (P2)\n"
      "  rules { local.B := C ? 1 : (A1); (R7) } }");
  ASSERT_EQ(protocol.rules.size(), 1u);
  EXPECT_EQ(protocol.rules[0].name, "R7");
  EXPECT_EQ(protocol.rules[0].value.operands[2].op, Op::Property);
}

TEST(PropertiesTest, HeirsReplaceRulesByTheirLabels) {
  const Protocol heir = compiled(
      "protocol A { properties { int N = 0; } rules { N := children(min).N; (R1) } }\n"
      "protocol B : A { rules { N := [all] children(max).N; (R1) } }");
  ASSERT_EQ(heir.rules.size(), 1u);
  EXPECT_EQ(heir.flows[heir.rules[0].value.index].fold, Fold::Max);
}

// Goal: what two heirs share is inherited once.
TEST(PropertiesTest, BasesMayMeetAgain) {
  const Protocol heir = compiled(
      "protocol A { properties { int N = 0; } rules { N := children(min).N; } }\n"
      "protocol B : A { } protocol C : A { } protocol D : B, C { }");
  EXPECT_EQ(heir.properties.size(), 1u);
  EXPECT_EQ(heir.rules.size(), 1u);
}

TEST(PropertiesTest, WhatTakesAwayRunsLast) {
  const Protocol protocol = compiled(
      "protocol P { interface { callback In(int m); } properties { intset S, T; }\n"
      "  bindings { on In(m): { S += m; } }\n"
      "  rules { local.T ∖= {1}; local.T ∪= S; } }");
  const std::vector<Stage>& stages = protocol.stages[0];
  ASSERT_EQ(stages.size(), 2u);
  EXPECT_EQ(stages[1].rules, (std::vector<std::uint32_t>{1, 0}));
}

TEST(PropertiesTest, CyclesThatOnlyGrowRunUntilTheySettle) {
  const Protocol protocol = compiled(
      "protocol P { properties { int A = 0, B = 0, C; }\n"
      "  rules { local.C := A; local.A max= B; local.B max= A; } }");
  const std::vector<Stage>& stages = protocol.stages[0];
  ASSERT_EQ(stages.size(), 2u);
  EXPECT_TRUE(stages[0].repeats);
  EXPECT_EQ(stages[0].properties.size(), 2u);
  EXPECT_FALSE(stages[1].repeats);
}

// Goal: a set from which something is retired may shrink, so [mono] compares versions alone.
TEST(PropertiesTest, MonotonicityIsInferred) {
  const std::string head =
      "protocol P { interface { callback In(int m); } properties { intset S; }\n"
      "  bindings { on In(m): S += m; }\n"
      "  rules { S := [mono] children(∩).S;";
  EXPECT_EQ(compiled(head + "} }").flows[0].mono, Mono::Up);
  EXPECT_EQ(compiled(head + "S ∖= {1}; } }").flows[0].mono, Mono::Fresh);
}

// Goal: who leads next may have a lower number than who did.
TEST(PropertiesTest, AddressesHaveNoOrder) {
  const Protocol protocol = compiled(
      "#pragma pl ext\nprotocol P { properties { address Chief; }\n"
      "  rules { local.Chief := Self; Chief [mono] := children(first).Chief; } }");
  EXPECT_EQ(protocol.rules.back().mono, Mono::Fresh);
}

TEST(PropertiesTest, SetsOfComponentsBeginEmpty) {
  const Protocol protocol = compiled(
      "protocol P { interface { callback In(int m); } properties { intset S; int N; }\n"
      "  bindings { on In(m): { S += m; N max= m; } } }");
  ASSERT_TRUE(protocol.properties[0].first);
  EXPECT_EQ(protocol.properties[0].first->op, Op::Set);
  EXPECT_FALSE(protocol.properties[1].first);
}

TEST(PropertiesTest, OneFaultIsReportedOnce) {
  // Of a base and its heirs; and not what follows from it.
  Diagnostics diagnostics;
  compile({"x.pf",
           "protocol A { properties { int N = 0; } rules { N := children(min).M; } }\n"
           "protocol B : A { } protocol C : B { }"},
          diagnostics);
  EXPECT_EQ(diagnostics.size(), 1u);
  EXPECT_EQ(codes_of("protocol A { properties { int N = 0 } rules { M := N; } }"), Codes{"P0103"});
}

// Goal: what a faulty rule or binding has in braces is part of it.
TEST(PropertiesTest, AFaultInBracesEndsWithThem) {
  const auto found_in = [](const std::string& bindings, const std::string& rules) {
    Diagnostics diagnostics;
    compile({"x.pf",
             "protocol P {\n  interface { callback In(int m); Out(int m); }\n"
             "  properties { intset S; int N = 0; }\n  bindings {\n" +
                 bindings + "\n  }\n  rules {\n" + rules + "\n  }\n}\n"},
            diagnostics);
    std::vector<std::string> found;
    for (const Diagnostic& one : diagnostics.sorted()) {
      found.push_back(std::to_string(one.primary.span.begin.line) + ": " + one.message);
    }
    return found;
  };
  using Found = std::vector<std::string>;
  for (const char* binding : {"on In(m): { S += ; N max= m; Out(m); }",
                              "on In(m): if (m > ) { Out(m); N max= m; } else { Out(m); }",
                              "on In(m): { if (m > 1 Out(m); S += {1, 2}; }",
                              "on In(m): S += {1, ; on In(m): Out(m);", "on In(m) { Out(m); }"}) {
    EXPECT_EQ(found_in(binding, "").size(), 1u) << binding;
    EXPECT_EQ(found_in(binding, "N = 1; N := ;").size(), 3u) << binding;
  }
  EXPECT_EQ(
      found_in("", "local.S := {1...3};\n N := ;"),
      (Found{"8: expected an expression, found '.'", "9: expected an expression, found ';'"}));
}

TEST(PropertiesTest, AWordOfTheLanguageThatIsANameIsOneFaultEach) {
  Diagnostics diagnostics;
  compile({"x.pf",
           "protocol P { interface { callback In(int on); }\n  properties { int N = 0; }\n"
           "  bindings { on In(on): N := on; }\n}"},
          diagnostics);
  EXPECT_EQ(diagnostics.size(), 2u);
}

TEST(PropertiesTest, ATargetNamesAKnownPlace) {
  Diagnostics diagnostics;
  compile({"x.pf", "protocol P { properties { int N = 0; } rules { children.N := 1; } }"},
          diagnostics);
  ASSERT_EQ(diagnostics.size(), 1u);
  EXPECT_EQ(diagnostics.sorted()[0].message,
            "expected a place (local, global, parent, child or inner), found 'children'");
}

TEST(PropertiesTest, AnAggregateNeedsAnOperator) {
  Diagnostics diagnostics;
  compile({"x.pf", "protocol P { properties { int N = 0; } rules { N := children.N; } }"},
          diagnostics);
  ASSERT_EQ(diagnostics.size(), 1u);
  EXPECT_EQ(diagnostics.sorted()[0].message,
            "expected an operator in parentheses, such as (∩) or (min), found '.'");
}

TEST(PropertiesTest, OneRunReportsAllFaultsOfTheGrammar) {
  Diagnostics diagnostics;
  compile({"x.pf",
           "protocol A {\n  properties { int = 0; int B; }\n  rules {\n    B = 1;\n    B := ;\n"
           "    B := 2 := 3;\n  }\n  bindngs { }\n}\nprotocol B { rules { X := Y } }"},
          diagnostics);
  std::vector<std::pair<std::string, std::uint32_t>> found;
  for (const Diagnostic& one : diagnostics.sorted()) {
    found.emplace_back(one.code, one.primary.span.begin.line);
  }
  EXPECT_EQ(
      found,
      (std::vector<std::pair<std::string, std::uint32_t>>{
          {"P0101", 2}, {"P0104", 4}, {"P0101", 5}, {"P0103", 6}, {"P0101", 8}, {"P0103", 10}}));
}

TEST(PropertiesTest, ConditionsAreNamedByTheirLines) {
  const std::string source =
      "protocol P { properties { int N = 0; }\n"
      "  rules { N := [all] children(min).N; }\n"
      "  conditions {\n    parent.N ≤ N;\n    parent.N ≤ N + 1;\n  } }";
  EXPECT_EQ(conditions_of("P", source), "P (line 4, line 5)");
  EXPECT_EQ(conditions_of("Q", ""), "Q");
}

TEST(PropertiesTest, ConstantsAreFound) {
  const auto codes = [](const std::string& condition) {
    return codes_of(
        "#pragma pl ext\nprotocol P { interface { callback In(int m); }\n"
        "  properties { int N = 0; intset S; }\n"
        "  bindings { on In(m): { N max= m; S += m; } }\n"
        "  rules { N max= children(max).N; S ∪= children(∪).S; }\n"
        "  conditions { " +
        condition + "; } }");
  };
  for (const char* never : {"1 == 2", "false", "N < 0", "N ∈ ∅", "N / 0 == 1", "0 > N ∧ N > 1",
                            "N > 1 ∧ ¬true", "1 < 2 ? 2 < 1 : true"}) {
    EXPECT_EQ(codes(never), Codes{"P0507"}) << never;
  }
  for (const char* depends : {"N > 0", "true", "N ≠ undefined", "N ∈ {1..3}", "S ⊆ ∅", "N / 2 > 1",
                              "N > 1 ∨ false", "Self ∈ Peers"}) {
    EXPECT_EQ(codes(depends), Codes{}) << depends;
  }
  EXPECT_EQ(codes("N > 3 ∨ 3 > 2"), Codes{"P0508"});
  EXPECT_EQ(codes("(N > 3 ? N : N / 0) > 3"), Codes{"P0509"});
}

TEST(PropertiesTest, EveryProtocolOfTheTreeIsRight) {
  const std::vector<SourceText> sources = good_sources();
  ASSERT_GE(sources.size(), 5u);
  for (const SourceText& file : sources) {
    const SourceText source = with_its_files(file);
    Diagnostics diagnostics;
    EXPECT_TRUE(compile(source, diagnostics).ok) << report_on(source);
  }
}

}  // namespace
}  // namespace parley::properties

// SPDX-License-Identifier: Apache-2.0
//
// Sources that are made to hurt. Each is compiled in well under a second; one that took the time
// that its size suggests would run into the test's time limit.
#include <gtest/gtest.h>

#include <set>

#include "apps/lang/mommie/format.h"
#include "tests/fixtures/mommie_sources.h"

namespace parley::mommie::limits_test {
namespace {

std::string repeated(const std::string& text, std::size_t times) {
  std::string result;
  for (std::size_t i = 0; i < times; ++i) result += text;
  return result;
}

/// As many numbered copies as a source has room for; '#' is the number, '@' the one before.
std::string numbered(const std::string& text) {
  std::string result;
  for (int i = 1;; ++i) {
    std::string copy;
    for (const char c : text) {
      if (c == '#')
        copy += std::to_string(i);
      else if (c == '@')
        copy += std::to_string(i - 1);
      else
        copy += c;
    }
    if (result.size() + copy.size() + 1'000 > source_size_max) return result;
    result += copy;
  }
}

std::set<std::string> codes_of(const std::string& text) {
  Diagnostics diagnostics;
  compile({"x.mommie", text}, diagnostics);
  std::set<std::string> codes;
  for (const Diagnostic& diagnostic : diagnostics.sorted()) codes.insert(diagnostic.code);
  codes.erase("M0181");
  return codes;
}

using Codes = std::set<std::string>;

const std::string head = "PROGRAM P; CONSTANT Set<Principal> N;\n";
const std::string role = "ROLE Node : N { }\n";

std::string body(const std::string& statements) {
  return head + "ROLE Node : N { VAR Nat x = 0; TRANSITION T ON START @@{ " + statements + " @@} }";
}

TEST(LimitsTest, ASourceHasASize) {
  EXPECT_EQ(codes_of(std::string(source_size_max + 1, ' ')).count("M0001"), 1u);
}

TEST(LimitsTest, NestingHasADepth) {
  for (const char* open :
       {"(", "{", "<<", "NOT ", "- ", "f(", "x[", "IF ", "FORALL x IN N : ", "LET x == "}) {
    const std::string deep = head + "DEFINE X == " + repeated(open, 10'000) + "1;\n" + role;
    EXPECT_EQ(codes_of(deep), Codes{"M0012"}) << open;
  }
  EXPECT_EQ(codes_of(head + "TYPE X = " + repeated("Set<", 50'000) + "Nat;\n" + role),
            Codes{"M0012"});
  EXPECT_TRUE(codes_of(body(repeated("IF TRUE { ", 20'000))).contains("M0012"));
  EXPECT_TRUE(
      codes_of(body("IF TRUE { }" + repeated(" ELSE IF TRUE { }", 10'000))).contains("M0012"));
}

TEST(LimitsTest, AStatementHasSoManyOperators) {
  EXPECT_EQ(codes_of(head + "DEFINE X == 1" + repeated("+1", 100'000) + ";\n" + role),
            Codes{"M0012"});
  EXPECT_EQ(codes_of(head + "DEFINE X == a" + repeated(".a", 100'000) + ";\n" + role),
            Codes{"M0012"});
  EXPECT_EQ(
      codes_of(head + "DEFINE X == 1" + repeated("+1", source_operators_max - 1) + ";\n" + role),
      Codes{});
}

TEST(LimitsTest, TypesThatDoubleStaySmall) {
  std::string types = "TYPE T0 = Nat;";
  for (int i = 1; i < 60; ++i) {
    const std::string before = "T" + std::to_string(i - 1);
    types += "TYPE T" + std::to_string(i) + " = Map<" + before + ", " + before + ">;";
  }
  EXPECT_TRUE(codes_of(head + types + role).contains("M0106"));
}

TEST(LimitsTest, RecordsThatDoubleStaySmall) {
  const std::string records = "RECORD R0 { Nat a; }" + numbered("RECORD R# { R@ a; R@ b; }");
  EXPECT_EQ(codes_of(head + records + role), Codes{"M0111"});
  // The other way round: each refers to one that comes later.
  EXPECT_EQ(codes_of(head + numbered("RECORD R@ { R# a; }") + role), (Codes{"M0103", "M0111"}));
}

TEST(LimitsTest, ATestHasSoManyPrincipals) {
  EXPECT_EQ(codes_of(head + role + "TEST t { N = {a0" + numbered(", a#") + "}; }"), Codes{"M0172"});
}

TEST(LimitsTest, AProgramHasSoManyPatterns) {
  const auto known = [](std::size_t times) {
    return head + "RECORD R { Nat a; }" + "ROLE Node : N { VAR Bool x = FALSE; ON START @@{ " +
           repeated("x <- KNOWN [N > 1, ME, NOONE] R;", times) + " @@} }";
  };
  EXPECT_EQ(codes_of(known(1'000)), Codes{});
  EXPECT_EQ(codes_of(known(1'001)), Codes{"M0159"});
  const auto clauses = [](const std::string& more) {
    return head + "RECORD R { Nat a; }" + "ROLE Node : N { WHEN [N > 1, ME, NOONE] R" + more + " }";
  };
  EXPECT_EQ(codes_of(clauses(repeated(" ANDWHEN [N > 1, ME, NOONE] R", 31))), Codes{});
  EXPECT_EQ(codes_of(clauses(repeated(" ANDWHEN [N > 1, ME, NOONE] R", 32))), Codes{"M0159"});
}

// Goal: nothing takes the square of a source's length.
TEST(LimitsTest, ManyOfAnythingIsNoTrouble) {
  EXPECT_EQ(codes_of(body(numbered("Nat a# <- x;"))), Codes{});
  EXPECT_EQ(codes_of(body("Nat a0 <- 0;" + numbered("Nat a# <- a@;"))), Codes{});
  EXPECT_EQ(codes_of(body(numbered("x <- CARD({a IN N : a == ME});"))), Codes{});
  EXPECT_EQ(codes_of(body(numbered("x <- unknown#;"))), Codes{"M0123"});
  EXPECT_EQ(codes_of(head + numbered("RECORD R# { Unknown# a; }") + role), Codes{"M0103"});
  EXPECT_EQ(codes_of(head + numbered("CONSTANT Nat A# = 1;") + role), Codes{});
  EXPECT_EQ(codes_of(head + numbered("CONSTANT Nat A;") + role), Codes{"M0101"});
  EXPECT_EQ(codes_of(head + role + repeated("}", 200'000)), Codes{"M0010"});
  EXPECT_EQ(codes_of(repeated("\xff", source_size_max)).count("M0005"), 1u);
}

TEST(LimitsTest, LongSourcesAreLaidOut) {
  for (const std::string& text :
       {head + "DEFINE X == {1" + repeated(", 1", 50'000) + "};\n" + role,
        head + repeated("-- so\n", 20'000) + role, body(numbered("Nat a# <- x;"))}) {
    const SourceText source{"x.mommie", text};
    Diagnostics diagnostics;
    EXPECT_TRUE(format(source, diagnostics))
        << render_diagnostics(diagnostics.sorted(), {&source, 1});
  }
}

TEST(LimitsTest, ProceduresCannotExpandWithoutBound) {
  const auto calling = [](int depth, std::size_t calls) {
    std::string text =
        "PROGRAM P; CONSTANT Set<Principal> N; ROLE Node : N { VAR Nat x = 0; "
        "PROCEDURE p0() { x <- 1; }";
    for (int i = 1; i <= depth; ++i) {
      text.append(" PROCEDURE p" + std::to_string(i) + "() {")
          .append(repeated(" p" + std::to_string(i - 1) + "();", calls))
          .append(" }");
    }
    return text + " ON START @@{ p" + std::to_string(depth) + "(); @@} }";
  };
  EXPECT_EQ(codes_of(calling(10, 2)), std::set<std::string>{});
  EXPECT_EQ(codes_of(calling(15, 100)), std::set<std::string>{"M0219"});
  EXPECT_EQ(codes_of(calling(2'000, 1)), std::set<std::string>{"M0219"});
}

}  // namespace
}  // namespace parley::mommie::limits_test

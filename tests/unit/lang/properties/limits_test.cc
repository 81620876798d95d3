// SPDX-License-Identifier: Apache-2.0
//
// Sources that are made to hurt. Each is compiled in well under a second; one that took the time
// that its size suggests would run into the test's time limit.
#include "apps/lang/properties/format.h"
#include "tests/support/repetitions.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

std::string repeated(const std::string& text, std::size_t times) {
  std::string result;
  for (std::size_t i = 0; i < times; ++i) result += text;
  return result;
}

/// So many numbered copies; '#' is the number, '@' the one before.
std::string numbered(const std::string& text, int count) {
  std::string result;
  for (int i = 1; i <= count; ++i) {
    for (const char c : text) {
      if (c == '#' || c == '@') {
        result += std::to_string(c == '#' ? i : i - 1);
      } else {
        result += c;
      }
    }
  }
  return result;
}

std::string rules(const std::string& text) {
  return "protocol P { properties { int A0 = 0, N = 0; intset S; } rules { " + text + " } }";
}

TEST(PropertiesLimitsTest, ASourceHasASize) {
  EXPECT_TRUE(codes_of(std::string(source_size_max + 1, ' ')).contains("P0107"));
  EXPECT_EQ(codes_of(repeated("\xff", source_size_max)).count("P0102"), 1u);
}

TEST(PropertiesLimitsTest, NestingHasAnEnd) {
  for (const char* open : {"(", "{", "¬", "[", "f(", "1+(", "X[", "a ? ", "-"}) {
    EXPECT_TRUE(codes_of(rules("N := " + repeated(open, 50'000) + "1;")).contains("P0108")) << open;
  }
  const std::string bindings = "protocol P { bindings { on a(): ";
  for (const char* open : {"{", "if (a) ", "foreach (a in b) ", "if (a) ; else "}) {
    EXPECT_TRUE(codes_of(bindings + repeated(open, 15'000) + ";").contains("P0108")) << open;
  }
  EXPECT_EQ(codes_of("protocol P { properties { " + repeated("pair<", 50'000) + "int A; } }"),
            Codes{"P0108"});
  EXPECT_EQ(codes_of(rules("N := 1" + repeated("+1", 100'000) + ";")), Codes{"P0108"});
}

TEST(PropertiesLimitsTest, AProtocolHasSoManyParts) {
  EXPECT_EQ(codes_of("protocol P { properties { int A; " +
                     numbered("int B#;", static_cast<int>(declared_max)) + " } }"),
            Codes{"P0108"});
  EXPECT_EQ(codes_of(rules(repeated("local.N max= 1;", rules_max + 1))), Codes{"P0108"});
  EXPECT_TRUE(
      codes_of("protocol P0 { }" + numbered("protocol P# : P@ { }", 5'000)).contains("P0108"));
  // Each heir has all of it again.
  const std::string base = "protocol P0 { properties { int N = 0; } rules { " +
                           repeated("local.N max= 1;", 900) + " } }";
  EXPECT_EQ(codes_of(base + numbered("protocol P# : P0 { }", 5'000)), Codes{"P0108"});
}

// Goal: nothing takes the square of a source's length.
TEST(PropertiesLimitsTest, ManyOfAnythingIsNoTrouble) {
  const std::string chain = "protocol P { properties { int A0 = 0; " + numbered("int A#;", 240) +
                            " } rules { " + numbered("local.A@ max= A#; local.A# max= A@;", 240) +
                            " } }";
  EXPECT_EQ(codes_of(chain), Codes{});
  const std::string sum = "local.N max= A0" + repeated("+A0", 900) + ";";
  EXPECT_EQ(codes_of(rules(repeated(sum, repetitions(80)))), Codes{});
  EXPECT_EQ(codes_of(rules(numbered("local.N max= unknown#;", 900))), Codes{"P0113"});
  EXPECT_EQ(codes_of(rules("") + repeated("}", 200'000)), Codes{"P0101"});
  EXPECT_EQ(codes_of("protocol P { " + numbered("interface { f#(); }", 240) +
                     " bindings { on initialization: { " + numbered("g#();", 20'000) + " } } }"),
            Codes{"P0118"});
  const std::string choices = repeated("if (Ok(m)) S += m; else T += m;", repetitions(7'000));
  EXPECT_EQ(codes_of("protocol P { interface { callback In(int m); bool Ok(int m); } properties { "
                     "intset S, T; }"
                     " bindings { on In(m): { " +
                     choices + " } } }"),
            Codes{});
}

TEST(PropertiesLimitsTest, LongSourcesAreLaidOut) {
  for (const std::string& text :
       {rules("S := {1" + repeated(", 1", 50'000) + "};"), repeated("// so\n", 20'000) + rules(""),
        rules(repeated("N := 1; /* a */ // b\n", 10'000)),
        "protocol P { bindings { on a(): { " + repeated("if (a) b(); else { c(); d(); }", 7'000) +
            " } } }"}) {
    const SourceText source{"x.pf", text};
    Diagnostics diagnostics;
    EXPECT_TRUE(format(source, diagnostics))
        << render_diagnostics(diagnostics.sorted(), {&source, 1});
  }
}

}  // namespace
}  // namespace parley::properties

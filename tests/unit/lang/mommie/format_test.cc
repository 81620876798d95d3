// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/format.h"

#include <gtest/gtest.h>

#include "core/base/prng.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/fuzz/programs/random_model.h"
#include "tests/fuzz/programs/random_program.h"
#include "tests/support/repetitions.h"
#include "tests/unit/lang/mommie/ebnf.h"

namespace parley::mommie {
namespace {

enum class Scatter { Spaces, Lines, Comments };

/// The same tokens, with something else between them. Pairs such as `{{` stay together.
std::string scattered(const std::string& source, const TokenList& list, Prng& prng, Scatter how) {
  std::string text;
  for (std::size_t i = 0; i < list.tokens.size(); ++i) {
    const Token& token = list.tokens[i];
    const bool touches =
        i > 0 && list.tokens[i - 1].end == token.begin && list.tokens[i - 1].text == token.text;
    if (i > 0 && !touches) {
      const std::uint64_t what = how == Scatter::Spaces ? 99 : prng.below(40);
      if (how == Scatter::Comments && what < 2) text += what == 0 ? "  -- why" : "\n-- so";
      text += what > 10 ? ' ' : '\n';
    }
    text.append(source, token.begin, token.end - token.begin);
  }
  return text;
}

std::string formatted(const std::string& text) {
  const SourceText source{"x.mommie", text};
  Diagnostics diagnostics;
  const std::optional<std::string> result = format(source, diagnostics);
  EXPECT_TRUE(result) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  return result.value_or("");
}

/// Everything that a source says: tokens as they are written, and comments where they stand.
std::vector<std::string> words_of(const std::string& text) {
  Diagnostics diagnostics;
  const TokenList list = tokenize({"x.mommie", text}, diagnostics);
  std::vector<std::string> words;
  for (const Token& token : list.tokens)
    words.push_back(text.substr(token.begin, token.end - token.begin));
  for (const Comment& comment : list.comments) {
    words.push_back(std::to_string(comment.before) + (comment.own_line ? " own " : " ") +
                    comment.text);
  }
  return words;
}

void expect_stable(const std::string& text) {
  const std::string once = formatted(text);
  EXPECT_EQ(words_of(once), words_of(text)) << text;
  EXPECT_EQ(formatted(once), once) << text;
}

TEST(FormatTest, LaysOutAProgram) {
  EXPECT_EQ(
      formatted("PROGRAM  A ;CONSTANT Set<Principal>R;-- nodes\n"
                "RECORD Vote{Nat slot;}KEY(ISSUER,slot) RECORD Longer { Nat n; } KEY (n)\n\n\n"
                "ROLE Node:R{VAR Nat n=-1;TIMER t;\n"
                "-- Counts.\n"
                "TRANSITION Count WHEN[c:R==1,ME,NOONE]Vote v{{slot==n;}}WHERE v.slot>0\n"
                "@@{ IF n>1{n<-n+1;}ELSE{n<-0;} PUBLISH[ME,R,NOONE]Vote (n); @@}\n"
                "WHEN TIMEOUT t @@{n<-2;@@}}"),
      "PROGRAM A;\n"
      "\n"
      "CONSTANT Set<Principal> R;  -- nodes\n"
      "RECORD Vote   { Nat slot; } KEY (ISSUER, slot)\n"
      "RECORD Longer { Nat n; }    KEY (n)\n"
      "\n"
      "ROLE Node : R {\n"
      "  VAR Nat n = -1;\n"
      "  TIMER t;\n"
      "\n"
      "  -- Counts.\n"
      "  TRANSITION Count\n"
      "  WHEN [c: R == 1, ME, NOONE] Vote v {{ slot == n; }}\n"
      "  WHERE v.slot > 0\n"
      "  @@{\n"
      "    IF n > 1 { n <- n + 1; } ELSE { n <- 0; }\n"
      "    PUBLISH [ME, R, NOONE] Vote(n);\n"
      "  @@}\n"
      "\n"
      "  WHEN TIMEOUT t\n"
      "  @@{ n <- 2; @@}\n"
      "}\n");
}

TEST(FormatTest, BreaksLongLinesWhereTheyBindWeakest) {
  EXPECT_EQ(formatted("PROGRAM A;\nINVARIANT Agreement == FORALL first IN Nodes, second IN Nodes : "
                      "Node[first].decided AND Node[second].decided => Node[first].chosen_value == "
                      "Node[second].chosen_value;"),
            "PROGRAM A;\n"
            "\n"
            "INVARIANT Agreement ==\n"
            "  FORALL first IN Nodes, second IN Nodes :\n"
            "    Node[first].decided AND Node[second].decided =>\n"
            "    Node[first].chosen_value == Node[second].chosen_value;\n");
}

TEST(FormatTest, KeepsCommentsWhereTheyStand) {
  EXPECT_EQ(formatted("-- First.\nPROGRAM A;  -- named\n\nCONSTANT Nat\n  -- Why.\n  F;\n-- Last."),
            "-- First.\nPROGRAM A;  -- named\n\nCONSTANT Nat\n  -- Why.\n  F;\n-- Last.\n");
}

// Goal: two signs that do not touch must not become one, or a comment.
TEST(FormatTest, JoinsNoSigns) {
  const std::string program = "PROGRAM A;\n\nDEFINE X == - -1 + CARD(<< -1>>);\n";
  EXPECT_EQ(formatted(program), program);
}

TEST(FormatTest, LeavesAFaultySourceAlone) {
  Diagnostics diagnostics;
  EXPECT_FALSE(format({"x.mommie", "PROGRAM A"}, diagnostics));
  EXPECT_TRUE(diagnostics.has_errors());
}

TEST(FormatTest, LaysOutProofsProceduresAndPrimes) {
  EXPECT_EQ(formatted("IMPORT\"a.mommie\";RECORD B{Set < PROOF[R>F]V >s;Option<Digest < B>>p;}"
                      "ROLE C:N CALLS OBJECT{TIMER t [ Nat ];PROCEDURE p (Nat n){m [n] . a<-1;}"
                      "TRANSITION T WHERE x>0 @@{p (1);START t [x] AFTER(2*x)ms..W s;@@}"
                      "WHEN PROOF[from IN R]V v}INVARIANT I==C[n].x '-1>=(x) ';"),
            "IMPORT \"a.mommie\";\n"
            "RECORD B { Set<PROOF [R > F] V> s; Option<Digest<B>> p; }\n"
            "\n"
            "ROLE C : N CALLS OBJECT {\n"
            "  TIMER t[Nat];\n"
            "\n"
            "  PROCEDURE p(Nat n) {\n"
            "    m[n].a <- 1;\n"
            "  }\n"
            "\n"
            "  TRANSITION T\n"
            "  WHERE x > 0\n"
            "  @@{\n"
            "    p(1);\n"
            "    START t[x] AFTER (2 * x) ms .. W s;\n"
            "  @@}\n"
            "\n"
            "  WHEN PROOF [from IN R] V v\n"
            "}\n"
            "\n"
            "INVARIANT I == C[n].x' - 1 >= (x)';\n");
}

TEST(FormatTest, IsStableForAllPrograms) {
  for (const SourceText& source : sources_below("apps/examples")) expect_stable(source.text);
}

TEST(FormatTest, IsStableForRandomPrograms) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    expect_stable(fuzz::random_program("Subject", seed, {.imports = false}));
    expect_stable(fuzz::random_model("Subject", seed));
  }
}

// Goal: where the author broke lines has no say.
TEST(FormatTest, DependsOnTokensAlone) {
  Prng prng{1};
  for (const SourceText& source : sources_below("apps/examples")) {
    Diagnostics diagnostics;
    TokenList list = tokenize(source, diagnostics);
    list.comments.clear();
    const std::string plain = scattered(source.text, list, prng, Scatter::Spaces);
    for (std::uint64_t i = 0; i < repetitions(20); ++i) {
      EXPECT_EQ(formatted(scattered(source.text, list, prng, Scatter::Lines)), formatted(plain));
    }
  }
}

TEST(FormatTest, IsStableForWhateverFollowsTheGrammar) {
  const Ebnf grammar{documented("protocols/mommie-grammar.md", "ebnf").at(0)};
  Prng prng{2};
  for (std::uint64_t i = 0; i < repetitions(2'000) && !HasFailure(); ++i) {
    const std::string text = grammar.sentence(prng, 14);
    expect_stable(text);
    Diagnostics diagnostics;
    const TokenList list = tokenize({"x.mommie", text}, diagnostics);
    expect_stable(scattered(text, list, prng, Scatter::Comments));
  }
}

}  // namespace
}  // namespace parley::mommie

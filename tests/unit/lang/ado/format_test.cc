// SPDX-License-Identifier: Apache-2.0
//
// The layout of .ado sources.
#include "apps/lang/ado/format.h"

#include <gtest/gtest.h>

#include "apps/lang/ado/compile.h"
#include "core/base/prng.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/support/repetitions.h"

namespace parley::ado::format_test {
namespace {

std::string formatted(const std::string& text) {
  const SourceText source{"test.ado", text};
  Diagnostics diagnostics;
  const std::optional<std::string> result = ado::format(source, diagnostics);
  EXPECT_TRUE(result) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  return result.value_or("");
}

/// The tokens and then the comments.
std::vector<std::string> words_in(const std::string& text) {
  Diagnostics diagnostics;
  const TokenList list = ado::tokenize({"test.ado", text}, diagnostics);
  std::vector<std::string> words;
  words.reserve(list.tokens.size() + list.comments.size());
  for (const Token& token : list.tokens) words.push_back(token.text);
  for (const Comment& comment : list.comments) words.push_back(comment.text);
  return words;
}

std::vector<std::string> example_sources() {
  std::vector<std::string> texts{
      mommie::file_content(source_root() + "/tests/fixtures/programs/inventory.ado")};
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator{source_root() + "/apps/examples"}) {
    if (entry.path().extension() == ".ado") texts.push_back(mommie::file_content(entry.path()));
  }
  return texts;
}

TEST(AdoFormatTest, LaysOutEveryConstruct) {
  EXPECT_EQ(formatted("ADO V[T]{shared Map<Bytes,T>m:={};method T get(Bytes k){return m[k];}"
                      "method none(){}}DApp D(a:V[Nat],rs:V[Nat] *)REFINES V[Nat]{proc p(){"
                      "x:=a.get(\"k\") !;a.none() +;r:=a.none() ?;for i in{1,2}{if(! ok){break;}"
                      "else if r==FAIL{continue;}else{a.none() !;refuse;}}"
                      "for i in(0 .. n){hold:{while(a.pull()==FAIL){}}}}"
                      "INVARIANT I==FORALL r IN rs:{1}=={x};}"
                      "TEST t OF D{rs=2;c:p(),p();FAIL<=1;EXPECT REFINES;}"),
            R"(ADO V[T] {
  shared Map<Bytes, T> m := {};
  method T get(Bytes k) { return m[k]; }
  method none() { }
}

DApp D(a: V[Nat], rs: V[Nat]*) REFINES V[Nat] {
  proc p() {
    x := a.get("k")!;
    a.none()+;
    r := a.none()?;
    for i in {1, 2} {
      if (!ok) {
        break;
      } else if r == FAIL {
        continue;
      } else {
        a.none()!;
        refuse;
      }
    }
    for i in (0..n) {
      hold: {
        while (a.pull() == FAIL) { }
      }
    }
  }

  INVARIANT I == FORALL r IN rs : {1} == {x};
}

TEST t OF D {
  rs = 2;
  c: p(), p();
  FAIL <= 1;
  EXPECT REFINES;
}
)");
}

// Goal: a '+' at the end of a line would be read as the calling mode.
TEST(AdoFormatTest, DoesNotEndALineWithThePlusAfterACall) {
  std::string sum = "account.balance()";
  for (int i = 0; i < 8; ++i) sum += " + account.balance()";
  const std::string once = formatted("DApp D(account: A) { INVARIANT I == " + sum + " == 0; }");
  EXPECT_EQ(formatted(once), once);
}

TEST(AdoFormatTest, LeavesASourceWithASyntaxErrorAlone) {
  Diagnostics diagnostics;
  EXPECT_FALSE(ado::format({"test.ado", "ADO A { method m() { x = 1; } }"}, diagnostics));
  EXPECT_TRUE(diagnostics.has_errors());
}

TEST(AdoFormatTest, ReadsAByteOrderMarkAndWindowsLineEnds) {
  EXPECT_EQ(formatted("\xef\xbb\xbf-- a\r\nADO A { // b\r\n}\r\n"), "-- a\nADO A {  // b\n}\n");
}

TEST(AdoFormatTest, KeepsTokensAndCommentsAndIsIdempotent) {
  const char* const insertions[] = {
      "\n", "\n\n", " -- a\n", "\n// b\n", " /* c */ /* d */ ", "\n/* e\n f */\n"};
  Prng random{1};
  for (const std::string& text : example_sources()) {
    Diagnostics diagnostics;
    const std::vector<Token> tokens = ado::tokenize({"test.ado", text}, diagnostics).tokens;
    for (int round = 0; round < static_cast<int>(repetitions(10)); ++round) {
      std::string changed = text;
      for (std::size_t i = tokens.size() - 1; round > 0 && i > 0; --i) {
        const bool touches = tokens[i - 1].end == tokens[i].begin;
        if (touches || tokens[i - 1].is("+") || random.below(15) != 0) continue;
        changed.insert(tokens[i].begin, insertions[random.below(std::size(insertions))]);
      }
      const std::string once = formatted(changed);
      ASSERT_EQ(words_in(once), words_in(changed)) << changed;
      ASSERT_EQ(formatted(once), once) << changed;
    }
  }
}

}  // namespace
}  // namespace parley::ado::format_test

// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/lang/mommie/ebnf.h"

#include <gtest/gtest.h>

namespace parley::mommie {
namespace {

TEST(EbnfTest, RecognizesWhatItMakes) {
  const Ebnf grammar{"sum = product { \"+\" product } ;\nproduct = integer | \"(\" sum \")\" ;\n"};
  Prng prng{1};
  for (int i = 0; i < 100; ++i) {
    const std::string text = grammar.sentence(prng, 8);
    Diagnostics diagnostics;
    std::size_t reached = 0;
    EXPECT_TRUE(grammar.recognizes(tokenize({"x", text}, diagnostics).tokens, reached)) << text;
    EXPECT_FALSE(grammar.recognizes(tokenize({"x", text + "+"}, diagnostics).tokens, reached))
        << text;
  }
}

TEST(EbnfTest, OnlyTheConstructsOfACompleteParseCountAsUsed) {
  const Ebnf grammar{
      R"(list = item { "," item } [ ";" ] ; item = name | name "+" name | integer ;)"};
  std::set<std::string> unused = grammar.constructs();
  Diagnostics diagnostics;
  grammar.erase_used(tokenize({"x", "a + b, 1"}, diagnostics).tokens, unused);
  grammar.erase_used(tokenize({"x", "a;;"}, diagnostics).tokens, unused);
  EXPECT_EQ(unused, (std::set<std::string>{"item: name", R"(list: ";")"}));
}

}  // namespace
}  // namespace parley::mommie

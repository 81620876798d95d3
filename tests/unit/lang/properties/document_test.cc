// SPDX-License-Identifier: Apache-2.0
//
// docs/protocols/properties.md is true: its protocols are right, and laid out.
// docs/protocols/properties-grammar.md is the grammar of the parser.
#include "apps/lang/properties/format.h"
#include "core/base/prng.h"
#include "tests/unit/lang/mommie/ebnf.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

mommie::Ebnf grammar() {
  return mommie::Ebnf{documented("protocols/properties-grammar.md", "ebnf").at(0)};
}

std::string formatted(const SourceText& source) {
  Diagnostics diagnostics;
  const std::optional<std::string> text = format(source, diagnostics);
  EXPECT_TRUE(text) << render_diagnostics(diagnostics.sorted(), {&source, 1}) << source.text;
  return text.value_or("");
}

/// What a source says. `local X` and `local.X` are the same.
std::vector<std::string> words_of(const std::string& text) {
  Diagnostics diagnostics;
  const Tokens list = tokenize({"x.pf", text}, diagnostics);
  std::vector<std::string> words;
  for (const Token& token : list.tokens) {
    if (!token.is(".")) words.push_back(token.text);
  }
  for (const Comment& comment : list.comments) words.push_back(comment.text);
  return words;
}

void expect_stable(const SourceText& source) {
  const std::string once = formatted(source);
  EXPECT_EQ(words_of(once), words_of(source.text)) << source.text;
  EXPECT_EQ(formatted({"again.pf", once}), once) << source.text;
}

TEST(PropertiesDocumentTest, EveryExampleIsRightAndLaidOut) {
  const std::vector<std::string> blocks = documented("protocols/properties.md", "pf");
  ASSERT_GE(blocks.size(), 4u);
  for (const std::string& block : blocks) {
    EXPECT_EQ(report_on({"docs/protocols/properties.md", block}), "");
    EXPECT_EQ(formatted({"docs/protocols/properties.md", block}), block);
  }
}

TEST(PropertiesDocumentTest, TheGrammarKnowsTheWordsOfTheLexer) {
  const mommie::Ebnf ebnf = grammar();
  for (const std::string& word : keywords()) EXPECT_TRUE(ebnf.terminals().contains(word)) << word;
}

TEST(PropertiesDocumentTest, TheGrammarDescribesEveryProtocol) {
  const mommie::Ebnf ebnf = grammar();
  std::vector<SourceText> sources = good_sources();
  for (const char* figure : {"1", "5", "6", "7"}) {
    sources.push_back(tree_file(std::string{"tests/golden/properties/figure_"} + figure + ".pf"));
  }
  for (const SourceText& source : sources) {
    Diagnostics diagnostics;
    const Tokens list = tokenize(source, diagnostics);
    std::size_t reached = 0;
    EXPECT_TRUE(ebnf.recognizes(list.tokens, reached))
        << source.name << ':' << list.tokens[reached].span.begin.line << ": "
        << list.tokens[reached].text;
    expect_stable(source);
  }
}

TEST(PropertiesDocumentTest, TheParserTakesWhateverFollowsTheGrammar) {
  const mommie::Ebnf ebnf = grammar();
  Prng prng{3};
  for (int i = 0; i < 1'000 && !HasFailure(); ++i) {
    const SourceText source{"x.pf", ebnf.sentence(prng, 14)};
    Diagnostics diagnostics;
    parse(tokenize(source, diagnostics), diagnostics);
    EXPECT_FALSE(diagnostics.has_errors())
        << render_diagnostics(diagnostics.sorted(), {&source, 1}) << source.text;
    expect_stable(source);
  }
}

TEST(PropertiesFormatTest, BreaksWhatIsTooLong) {
  EXPECT_EQ(formatted({"x.pf",
                       "protocol P{bindings{on In(m):if(Ok(m)){Yes+=m;Last max=m;}else No+=m;}\n"
                       "rules{local A_rather_long_name := Another_rather_long_name ∪ (A ∩ "
                       "The_third_of_these_names) ∪ One_more;}}"}),
            "protocol P {\n"
            "  bindings {\n"
            "    on In(m):\n"
            "      if (Ok(m)) {\n"
            "        Yes += m;\n"
            "        Last max= m;\n"
            "      } else\n"
            "        No += m;\n"
            "  }\n"
            "  rules {\n"
            "    local.A_rather_long_name := Another_rather_long_name ∪ (A ∩ "
            "The_third_of_these_names) ∪\n"
            "        One_more;\n"
            "  }\n"
            "}\n");
}

TEST(PropertiesFormatTest, KeepsCommentsAndLabels) {
  EXPECT_EQ(formatted({"x.pf",
                       "// First.\n#pragma pl ext\nprotocol P { // of many\n rules {\n"
                       "  A := 1; // one\n\n\n  /* Two. */ B := // why\n 2; } } (R2)\n// Last."}),
            "// First.\n"
            "#pragma pl ext\n"
            "protocol P {  // of many\n"
            "  rules {\n"
            "    A := 1;  // one\n"
            "\n"
            "    /* Two. */\n"
            "    // why\n"
            "    B := 2;  (R2)\n"
            "  }\n"
            "}\n"
            "// Last.\n");
}

TEST(PropertiesFormatTest, ALoneCarriageReturnEndsALineComment) {
  EXPECT_EQ(formatted({"x.pf", "// a\rprotocol P {\r}\r"}),
            formatted({"x.pf", "// a\nprotocol P {\n}\n"}));
}

TEST(PropertiesFormatTest, LinesEndAsHere) {
  EXPECT_EQ(formatted({"x.pf", "\xEF\xBB\xBFprotocol P {\r\n\t/* a\r\n b */  // c\r\n}\r\n"}),
            "protocol P {\n  /* a\n b */\n  // c\n}\n");
}

}  // namespace
}  // namespace parley::properties

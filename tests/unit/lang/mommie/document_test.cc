// SPDX-License-Identifier: Apache-2.0
//
// The programs of docs/protocols/mommie.md and mommie-certificates.md compile as they stand there.
// docs/protocols/mommie-grammar.md is the grammar of the parser.
#include <gtest/gtest.h>

#include "apps/lang/mommie/format.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lang/mommie/ebnf.h"

namespace parley::mommie {
namespace {

/// A program consists of a block that begins with PROGRAM and the blocks up to the next such one.
std::vector<SourceText> programs() {
  std::vector<SourceText> sources;
  for (const char* page : {"protocols/mommie.md", "protocols/mommie-certificates.md"}) {
    for (const std::string& block : documented(page, "mommie")) {
      if (block.starts_with("PROGRAM")) {
        sources.push_back({std::string{"docs/"} + page, block});
      } else if (!sources.empty()) {
        sources.back().text += '\n' + block;
      }
    }
  }
  return sources;
}

Ebnf grammar() {
  return Ebnf{documented("protocols/mommie-grammar.md", "ebnf").at(0)};
}

TEST(DocumentTest, EveryExampleCompilesAndIsLaidOut) {
  ASSERT_EQ(programs().size(), 4u);
  for (const SourceText& source : programs()) {
    Diagnostics diagnostics;
    EXPECT_TRUE(compile(source, diagnostics).ok) << report_on(source);
    for (const Diagnostic& diagnostic : diagnostics.sorted()) EXPECT_EQ(diagnostic.code, "M0181");
    EXPECT_EQ(format(source, diagnostics), source.text);
  }
}

TEST(DocumentTest, ItsExamplesUseEveryWord) {
  std::set<std::string> used;
  for (const SourceText& source : programs()) {
    Diagnostics diagnostics;
    for (const Token& token : tokenize(source, diagnostics).tokens) used.insert(token.text);
  }
  for (const std::string& word : keywords()) EXPECT_TRUE(used.contains(word)) << word;
  for (const std::string& word : builtin_types()) EXPECT_TRUE(used.contains(word)) << word;
}

TEST(DocumentTest, TheGrammarKnowsTheWordsOfTheLexer) {
  const Ebnf ebnf = grammar();
  for (const std::string& word : keywords()) EXPECT_TRUE(ebnf.terminals().contains(word)) << word;
  for (const std::string& word : contextual_keywords())
    EXPECT_TRUE(ebnf.terminals().contains(word)) << word;
  for (const std::string& word : ebnf.terminals()) {
    const bool is_word = word.size() > 1 && word[0] >= 'A' && word[1] >= 'A' && word[1] <= 'Z';
    const bool is_contextual = std::ranges::count(contextual_keywords(), word) > 0;
    EXPECT_EQ(is_word, is_keyword(word) || is_contextual) << word;
  }
}

TEST(DocumentTest, TheGrammarDescribesEveryProgram) {
  const Ebnf ebnf = grammar();
  std::vector<SourceText> sources = programs();
  for (const std::filesystem::path& file : programs_below("apps/examples")) {
    sources.push_back({file.string(), file_content(file)});
  }
  for (const SourceText& source : sources) {
    Diagnostics diagnostics;
    const TokenList list = tokenize(source, diagnostics);
    std::size_t reached = 0;
    EXPECT_TRUE(ebnf.recognizes(list.tokens, reached))
        << source.name << ':' << list.tokens[reached].span.begin.line << ": "
        << list.tokens[reached].text;
  }
}

TEST(DocumentTest, TheParserTakesWhateverFollowsTheGrammar) {
  const Ebnf ebnf = grammar();
  Prng prng{3};
  for (int i = 0; i < 1'000 && !HasFailure(); ++i) {
    const SourceText source{"x.mommie", ebnf.sentence(prng, 14)};
    Diagnostics diagnostics;
    const TokenList tokens = tokenize(source, diagnostics);
    syntax::Program tree;
    parse_into(tree, tokens, {.needs_header = false}, diagnostics);
    EXPECT_FALSE(diagnostics.has_errors())
        << render_diagnostics(diagnostics.sorted(), {&source, 1}) << source.text;
  }
}

}  // namespace
}  // namespace parley::mommie

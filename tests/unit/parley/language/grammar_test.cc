// SPDX-License-Identifier: Apache-2.0
//
// The colours of editors know the same words as the compiler.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <regex>

#include "apps/lang/ado/compile.h"
#include "apps/lang/properties/compile.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/support/directories.h"

namespace parley::language {
namespace {

using Json = nlohmann::json;

void expect_one_colour(const std::string& file,
                       std::initializer_list<const std::vector<std::string>*> lists) {
  const Json grammar = Json::parse(
      mommie::file_content(std::filesystem::path{source_root()} / "apps/parley/editor" / file));
  std::vector<std::regex> patterns;
  for (const auto& [name, pattern] : grammar["repository"].items()) {
    if (pattern.contains("match")) patterns.emplace_back(pattern["match"].get<std::string>());
  }
  const auto colours = [&](const std::string& word) {
    return std::count_if(patterns.begin(), patterns.end(), [&](const std::regex& pattern) {
      return std::regex_match(word, pattern);
    });
  };
  for (const std::vector<std::string>* words : lists) {
    for (const std::string& word : *words) EXPECT_EQ(colours(word), 1) << word;
  }
  EXPECT_EQ(colours("replica"), 0);
}

TEST(GrammarTest, EveryWordOfTheLanguageHasOneColour) {
  expect_one_colour("mommie.tmLanguage.json",
                    {&mommie::keywords(), &mommie::builtin_types(), &mommie::builtin_functions(),
                     &mommie::contextual_keywords(), &mommie::contextual_functions()});
  expect_one_colour(
      "pf.tmLanguage.json",
      {&properties::keywords(), &properties::builtin_types(), &properties::builtin_functions(),
       &properties::builtin_values(), &properties::builtin_attributes()});
  expect_one_colour("ado.tmLanguage.json", {&ado::keywords()});
}

}  // namespace
}  // namespace parley::language

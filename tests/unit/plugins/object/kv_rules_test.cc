// SPDX-License-Identifier: Apache-2.0
//
// Replicas of different releases must give a user's command the same verdict and charge the same
// steps, whatever each has compiled before.
#include <gtest/gtest.h>

#include "plugins/object/kv/server/compiled_rules.h"
#include "plugins/object/kv/words.h"

namespace parley::kv::rules_test {
namespace {

using server::CompiledRules;

std::string verdict_of(CompiledRules& rules, const char* line) {
  const std::vector<std::string> words = split_words(line).value();
  std::uint64_t steps = 0;
  const auto denial =
      rules.denial(std::vector<std::string_view>{words.begin(), words.end()}, 0, steps);
  const std::string verdict =
      denial ? std::string{denial->reason_name()} + ' ' + denial->object : "ok";
  return verdict + ' ' + std::to_string(steps - cost::of_parsing(rules.record().size()));
}

TEST(CompiledRulesTest, VerdictsAndStepsDoNotDependOnEarlierCommands) {
  constexpr std::string_view record =
      "on nopass\n"
      "~shop:* %R~ro:* %W~wo:? &news +@all -@dangerous -client +client|id -select +select|0\n"
      "~other &* db=1 -@all +get +keys";
  // The verdict, and the steps beyond those for the record's size.
  constexpr std::pair<const char*, const char*> rows[] = {
      {"GET shop:1", "ok 3"},
      {"get ro:1", "ok 5"},
      {"get wo:1", "key wo:1 6"},
      {"set ro:1 v", "key ro:1 6"},
      {"set wo:1 v", "ok 27"},
      {"set wo:1 v GET", "key wo:1 5"},
      {"mget shop:1 x", "key x 9"},
      {"keys *", "command keys 0"},
      {"client id", "ok 0"},
      {"CLIENT list", "command client|list 0"},
      {"client nonsense", "command client 0"},
      {"client", "command client 0"},
      {"select 0", "ok 0"},
      {"select 2", "command select 0"},
      {"publish news x", "ok 6"},
      {"publish other x", "channel other 12"},
      {"nonsense shop:1", "command nonsense 0"},
  };
  CompiledRules used{record};
  for (int round = 0; round < 2; ++round) {
    for (const auto& [line, verdict] : rows) {
      CompiledRules fresh{record};
      EXPECT_EQ(verdict_of(fresh, line), verdict) << line;
      EXPECT_EQ(verdict_of(used, line), verdict) << line;
    }
  }
}

TEST(CompiledRulesTest, AWordMatchesOnlyInTheOtherCaseOfItsLetters) {
  const std::string_view name = "parley.az@[`{\xc1\xe1.0z";
  for (std::size_t at = 0; at < name.size(); ++at) {
    for (int code = 0; code < 256; ++code) {
      std::string word{name};
      word[at] = static_cast<char>(code);
      EXPECT_EQ(is_word(word, name), lower_case(word) == name) << at << ' ' << code;
    }
  }
}

TEST(CompiledRulesTest, AChangedRecordIsCompiledAgain) {
  server::RulesCache cache;
  EXPECT_EQ(verdict_of(cache.rules_of(7, "on\n~* +get", 1), "get k"), "ok 1");
  EXPECT_EQ(verdict_of(cache.rules_of(7, "on\n~* +set", 1), "get k"), "command get 0");
}

}  // namespace
}  // namespace parley::kv::rules_test

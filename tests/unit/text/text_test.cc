// SPDX-License-Identifier: Apache-2.0
#include "core/text/text.h"

#include <gtest/gtest.h>

namespace parley {
namespace {

constexpr const char* replacement = "\xEF\xBF\xBD";

TEST(TextTest, OnlyShortestFormsOfRealCharactersAreUtf8) {
  EXPECT_EQ(utf8_sequence_size("a"), 1u);
  EXPECT_EQ(utf8_sequence_size("\xC3\xA9t"), 2u);
  EXPECT_EQ(utf8_sequence_size("\xE2\x82\xAC"), 3u);
  EXPECT_EQ(utf8_sequence_size("\xF0\x9F\x98\x80"), 4u);
  for (const char* bad : {"", "\xC3", "\xC0\xAF", "\xE0\x80\xAF", "\xED\xA0\x80",
                          "\xF4\x90\x80\x80", "\xFF", "\x80"}) {
    EXPECT_EQ(utf8_sequence_size(bad), 0u) << printable(bad);
  }
}

TEST(TextTest, ControlCharactersNeverReachATerminal) {
  EXPECT_TRUE(is_printable("caf\xC3\xA9 (1)"));
  EXPECT_EQ(printable("a\x1B[31m\nb"), std::string{"a"} + replacement + "[31m" + replacement + "b");
  EXPECT_EQ(printable("\xC2\x9B"), replacement) << "a C1 control";
  EXPECT_EQ(printable("a\u202Eb\u2066\u2070"),
            std::string{"a"} + replacement + "b" + replacement + "\u2070");
  for (const char* bad : {"\t", "\x7F", "\xC2\x9B", "\xFF"}) EXPECT_FALSE(is_printable(bad));
}

TEST(TextTest, ShellWordsArePastedAsTheyAre) {
  EXPECT_EQ(shell_word("configs/kv.toml"), "configs/kv.toml");
  EXPECT_EQ(shell_word("a b$c"), "'a b$c'");
  EXPECT_EQ(shell_word("it's"), "'it'\\''s'");
  EXPECT_EQ(shell_word(""), "''");
}

TEST(TextTest, SnakeCaseBeginsWithALetter) {
  EXPECT_TRUE(is_snake_case("first_vote2"));
  for (const char* bad : {"", "_a", "2a", "aB", "a-b", "a b"}) EXPECT_FALSE(is_snake_case(bad));
}

}  // namespace
}  // namespace parley

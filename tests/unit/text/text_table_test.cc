// SPDX-License-Identifier: Apache-2.0
#include "apps/text/text_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <regex>
#include <sstream>

namespace parley::text_table_test {
namespace {

TextTable plugins() {
  return {.columns = {{"NAME"}, {"SIZE", 0, true}, {"GUARANTEES"}, {"STATUS"}},
          .rows = {{{"raft", "12", "linearizable, log, reconfigures", "usable"},
                    {TextTone::Plain, TextTone::Plain, TextTone::Plain, TextTone::Good}},
                   {{"broken", "7", "-"}, {}, {"the file is truncated"}}}};
}

TEST(TextTableTest, APipeGetsOneLineForEachRow) {
  EXPECT_EQ(table_text(plugins(), {}),
            "NAME    SIZE  GUARANTEES                       STATUS\n"
            "raft      12  linearizable, log, reconfigures  usable\n"
            "broken     7  -\n"
            "    the file is truncated\n");
  EXPECT_EQ(table_text(plugins(), {53}), table_text(plugins(), {}));
}

TEST(TextTableTest, AStatedWidthGrowsOnlyOnATerminal) {
  const TextTable table{.columns = {{.width = 3}, {}},
                        .rows = {{{"a", "1"}}, {{"longer", "2"}}},
                        .indent = 2,
                        .gap = 1};
  EXPECT_EQ(table_text(table, {}), "  a   1\n  longer 2\n");
  EXPECT_EQ(table_text(table, {80}), "  a      1\n  longer 2\n");
}

TEST(TextTableTest, ANarrowTerminalWrapsCellsAndThenMovesColumnsBelowTheirRow) {
  EXPECT_EQ(table_text(plugins(), {42}),
            "NAME    SIZE  GUARANTEES            STATUS\n"
            "raft      12  linearizable, log,    usable\n"
            "              reconfigures\n"
            "broken     7  -\n"
            "    the file is truncated\n");
  EXPECT_EQ(table_text(plugins(), {41}),
            "NAME    SIZE  STATUS\n"
            "raft      12  usable\n"
            "    GUARANTEES: linearizable, log,\n"
            "    reconfigures\n"
            "broken     7\n"
            "    the file is truncated\n");
}

TEST(TextTableTest, OnlyAsManyDispensableColumnsAreLeftOutAsNeeded) {
  TextTable table = plugins();
  table.columns[1].dispensability = 2;
  table.columns[2].dispensability = 1;
  EXPECT_TRUE(table_text(table, {}).starts_with("NAME    SIZE  GUARANTEES "));
  EXPECT_TRUE(table_text(table, {52}).starts_with("NAME    GUARANTEES "));
  EXPECT_TRUE(table_text(table, {46}).starts_with("NAME    STATUS\nraft    usable\nbroken\n"));
}

TEST(TextTableTest, NoLineIsWiderThanTheTerminalAndNoTextIsLost) {
  TextTable table = plugins();
  table.indent = 2;
  table.columns[0].width = 30;
  table.rows.push_back(
      {{std::string(70, '#'), "1", "日本語 の 名前 é " + std::string(90, '#'), "#"},
       {},
       {std::string(50, '#')}});
  for (std::size_t columns = 3; columns < 200; ++columns) {
    const std::string text = table_text(table, {columns});
    std::istringstream lines{text};
    for (std::string line; std::getline(lines, line);)
      ASSERT_LE(display_width(line), columns) << text;
    ASSERT_EQ(std::ranges::count(text, '#'), 70 + 90 + 1 + 50) << text;
  }
}

TEST(TextTableTest, ColourMovesNothingAndACellCannotSendItsOwn) {
  const std::string coloured = table_text(plugins(), {42, true});
  EXPECT_NE(coloured.find("\x1b[32musable\x1b[0m"), std::string::npos);
  EXPECT_EQ(std::regex_replace(coloured, std::regex{"\x1b\\[[0-9]+m"}, ""),
            table_text(plugins(), {42}));
  const TextTable hostile{.columns = {{.width = 1}}, .rows = {{{"\x1b[2J"}, {}, {"a\nb"}}}};
  EXPECT_EQ(table_text(hostile, {80, true}), "\uFFFD[2J\n    a\uFFFDb\n");
}

TEST(ScreenTest, AWideCharacterTakesTwoColumns) {
  EXPECT_EQ(display_width("aé日\uFFFD"), 5U);
  EXPECT_EQ(wrapped_lines("日本語", 5), (std::vector<std::string>{"日本", "語"}));
}

TEST(ScreenTest, TheDeviceAndTheVariablesDecideWidthAndColour) {
  struct Case {
    OutputDevice device;
    Screen expected;
  };
  const std::vector<Case> cases = {{{false, 0, "xterm", "100"}, {0, false}},
                                   {{true, 132, "xterm", "100"}, {132, true}},
                                   {{true, 132, "xterm", "", "1"}, {132, false}},
                                   {{true, 0, "xterm", "100"}, {100, true}},
                                   {{true, 0, "", "100x"}, {80, true}},
                                   {{true, 0, "", "-1"}, {80, true}},
                                   {{true, 132, "dumb"}, {0, false}},
                                   {{true, 132, "dumb", "100"}, {100, false}}};
  for (std::size_t i = 0; i < cases.size(); ++i) {
    EXPECT_EQ(screen_of(cases[i].device).columns, cases[i].expected.columns) << i;
    EXPECT_EQ(screen_of(cases[i].device).has_colour, cases[i].expected.has_colour) << i;
  }
}

}  // namespace
}  // namespace parley::text_table_test

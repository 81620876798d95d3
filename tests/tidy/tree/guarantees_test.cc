// SPDX-License-Identifier: Apache-2.0
//
// Each bold promise of docs/guarantees.md has a row in tests/README.md, and each check that a row
// names exists in the simulator.
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/regex.hpp>
#include <map>
#include <sstream>

#include "tests/support/directories.h"
#include "tests/tidy/source.h"

namespace parley::tidy::guarantees_test {
namespace {

using Sources = std::vector<Source>;

constexpr const char* promises_page = "docs/guarantees.md";
constexpr const char* evidence_page = "tests/README.md";

const std::vector<std::string>& lines_of(const Sources& sources, std::string_view path) {
  return std::ranges::find(sources, path, &Source::path)->lines;
}

/// The bold words that begin a line, without links and final punctuation, and the line's number.
std::map<std::string, std::size_t> promises_in(const std::vector<std::string>& lines) {
  static const boost::regex bold{R"(^\*\*(.+?)[.,]?(\*\*|$))"};
  static const boost::regex link{R"(\[([^\]]*)\]\([^)]*\))"};
  std::map<std::string, std::size_t> promises;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (boost::smatch match; boost::regex_search(lines[i], match, bold))
      promises.emplace(boost::regex_replace(match.str(1), link, "$1"), i + 1);
  }
  return promises;
}

bool has_check(const Sources& sources, const std::string& name) {
  const auto names_it = [quoted = '"' + name + '"'](const std::string& line) {
    return line.contains(quoted);
  };
  return std::ranges::any_of(sources, [&](const Source& file) {
    return file.in("apps/lab") && file.is_cpp() && std::ranges::any_of(file.lines, names_it);
  });
}

std::string gaps_in_evidence(const Sources& sources) {
  static const boost::regex row{R"(^\| (?!Promise \|)([^|]+) \|([^|]*)\|)"};
  std::map<std::string, std::size_t> promises = promises_in(lines_of(sources, promises_page));
  const std::vector<std::string>& lines = lines_of(sources, evidence_page);
  Findings findings;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    boost::smatch cells;
    if (!boost::regex_search(lines[i], cells, row)) continue;
    if (promises.erase(cells.str(1)) == 0)
      findings.push_back({evidence_page, i + 1, "begin the row with the bold words of a promise"});
    std::istringstream checks{cells.str(2)};
    for (std::string gap, name;
         std::getline(checks, gap, '`') && std::getline(checks, name, '`');) {
      if (!has_check(sources, name))
        findings.push_back({evidence_page, i + 1, "apps/lab has no check " + name});
    }
  }
  for (const auto& [promise, line] : promises)
    findings.push_back({promises_page, line, "add a row to tests/README.md: " + promise});
  return report(findings);
}

TEST(GuaranteesTest, EachPromiseHasARowWhoseChecksExist) {
  EXPECT_EQ(gaps_in_evidence(read_tree(source_root())), "");
}

TEST(GuaranteesTest, TheCheckSeesAnExample) {
  const Sources sources{
      parse_source("apps/lab/a.cc", "violate(\"kept\");\n"),
      parse_source(promises_page, "**A [write](a.md) is kept,** always.\n**Reads are fresh.**\n"),
      parse_source(evidence_page,
                   "| Promise | Checks |\n|---|---|\n"
                   "| A write is kept | `kept`, `lost` | `sim_node` |\n| Keys expire | |\n")};
  EXPECT_EQ(gaps_in_evidence(sources),
            "tests/README.md:3: apps/lab has no check lost\n"
            "tests/README.md:4: begin the row with the bold words of a promise\n"
            "docs/guarantees.md:2: add a row to tests/README.md: Reads are fresh\n");
}

}  // namespace
}  // namespace parley::tidy::guarantees_test

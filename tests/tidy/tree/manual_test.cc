// SPDX-License-Identifier: Apache-2.0
//
// The manual stays short, and the links between the documents lead somewhere.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>

#include "tests/support/directories.h"
#include "tests/tidy/source.h"

namespace parley::tidy::manual_test {
namespace {

using Sources = std::vector<Source>;

/// As `wc -w` counts them.
std::size_t manual_words(const Sources& sources) {
  std::size_t words = 0;
  for (const Source& page : sources) {
    if (!page.in("docs") || page.in("docs/codes") || !page.path.ends_with(".md")) continue;
    for (const std::string& line : page.lines) {
      std::istringstream in{line};
      for (std::string word; in >> word;) ++words;
    }
  }
  return words;
}

/// The lines of a document that are outside its code blocks, by number.
std::map<std::size_t, std::string> prose_of(const Source& page) {
  std::map<std::size_t, std::string> prose;
  bool in_block = false;
  for (std::size_t i = 0; page.path.ends_with(".md") && i < page.lines.size(); ++i) {
    const std::string& line = page.lines[i];
    const std::size_t fence = line.find("```");
    if (fence != std::string::npos && fence == line.find_first_not_of(' ')) in_block = !in_block;
    if (!in_block) prose.emplace(i + 1, line);
  }
  return prose;
}

std::string anchor_of(const std::string& heading) {
  std::string anchor = "#";
  for (const unsigned char letter : heading.substr(heading.find(' ') + 1)) {
    if (letter == ' ' || letter == '-') anchor += '-';
    if (std::isalnum(letter) != 0 || letter == '_')
      anchor += static_cast<char>(std::tolower(letter));
  }
  return anchor;
}

std::set<std::string> link_targets(const Sources& sources) {
  std::set<std::string> targets;
  for (const Source& file : sources) {
    for (std::filesystem::path path = file.path; !path.empty(); path = path.parent_path()) {
      targets.insert({path.string(), path.string() + '/'});
    }
    for (const auto& [number, line] : prose_of(file)) {
      if (line.starts_with('#')) targets.insert(file.path + anchor_of(line));
    }
  }
  return targets;
}

std::string broken_links(const Sources& sources) {
  const std::set<std::string> targets = link_targets(sources);
  Findings findings;
  for (const Source& page : sources) {
    const std::filesystem::path folder = std::filesystem::path{page.path}.parent_path();
    for (const auto& [number, line] : prose_of(page)) {
      bool in_code = false;
      for (std::size_t at = 0; at + 1 < line.size(); ++at) {
        if (line[at] == '`') in_code = !in_code;
        if (in_code || line[at] != ']' || line[at + 1] != '(') continue;
        const std::string link = line.substr(at + 2, line.find(')', at) - at - 2);
        const std::string target =
            link.starts_with('#') ? page.path + link : (folder / link).lexically_normal().string();
        if (link.find("://") != std::string::npos || targets.contains(target)) continue;
        findings.push_back({page.path, number, "no file or heading for " + link});
      }
    }
  }
  return report(findings);
}

TEST(ManualTest, IsShortAndHasNoBrokenLink) {
  const Sources sources = read_tree(source_root());
  EXPECT_LE(manual_words(sources), 100'000U) << "say each thing once, and link to it";
  EXPECT_EQ(broken_links(sources), "");
}

TEST(ManualTest, TheChecksSeeAnExample) {
  const Sources sources{
      parse_source("docs/a.md", "# The `A` page\n[b](codes/b.md) [c](c.md)\n```\n# x\n```\n"),
      parse_source("docs/codes/b.md", "[a](../a.md#the-a-page) `v[i](j)` [x](../a.md#x)\n")};
  EXPECT_EQ(manual_words(sources), 10U);
  EXPECT_EQ(broken_links(sources),
            "docs/a.md:2: no file or heading for c.md\n"
            "docs/codes/b.md:1: no file or heading for ../a.md#x\n");
}

}  // namespace
}  // namespace parley::tidy::manual_test

// SPDX-License-Identifier: Apache-2.0
//
// The links between the documents lead somewhere, and the manual describes the current release.
#include <gtest/gtest.h>

#include <array>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "tests/support/directories.h"
#include "tests/tidy/source.h"

namespace parley::tidy::manual_test {
namespace {

using Sources = std::vector<Source>;
using Release = std::array<unsigned, 3>;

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
        if (link.contains("://") || targets.contains(target)) continue;
        findings.push_back({page.path, number, "no file or heading for " + link});
      }
    }
  }
  return report(findings);
}

/// The numbers of a word such as "0.3.0", which may end a sentence. An address has four numbers.
std::optional<Release> release_of(const std::string& word) {
  std::istringstream in{word};
  Release release{};
  for (std::size_t i = 0; i < release.size(); ++i) {
    if ((i > 0 && in.get() != '.') || std::isdigit(in.peek()) == 0) return std::nullopt;
    in >> release[i];
  }
  std::string rest;
  in >> rest;
  return rest.empty() || rest == "." ? std::optional{release} : std::nullopt;
}

std::optional<Release> current_release(const Sources& sources) {
  for (const Source& file : sources) {
    if (file.path != "CMakeLists.txt") continue;
    for (const std::string& line : file.lines) {
      std::istringstream in{line};
      std::string project, keyword, number;
      in >> project >> keyword >> number;
      if (project == "project(parley" && keyword == "VERSION") return release_of(number);
    }
  }
  return std::nullopt;
}

/// The words of a line in lower case, without punctuation. Quoted code becomes the word "`".
std::vector<std::string> words_of(const std::string& line) {
  std::string text;
  bool in_code = false;
  for (const unsigned char letter : line) {
    if (letter == '`') in_code = !in_code;
    if (in_code) continue;
    const bool separates = std::string_view{"()[],;:*'"}.contains(static_cast<char>(letter));
    text += separates ? ' ' : static_cast<char>(std::tolower(letter));
  }
  std::vector<std::string> words;
  std::istringstream in{text};
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

/// Whether `words[at]` is an old release, or dates a statement by the current one. A number that
/// follows any other word, such as "Valkey" or "version", belongs to other software.
bool dates_the_page(const std::vector<std::string>& words, std::size_t at, const Release& current) {
  static const std::set<std::string> names{"parley", "release", "releases"};
  static const std::set<std::string> dating{"after", "before", "from", "in",
                                            "since", "than",   "until"};
  static const std::set<std::string> linking{"-",    "and", "as",    "by",     "if",
                                             "like", "of",  "on",    "or",     "run",
                                             "runs", "to",  "under", "unlike", "with"};
  const std::optional<Release> release = release_of(words[at]);
  if (!release || *release > current) return false;
  const std::string before = at == 0 ? "." : words[at - 1];
  if (dating.contains(before)) return true;
  if (*release == current)
    return at >= 2 && names.contains(before) && dating.contains(words[at - 2]);
  return names.contains(before) || linking.contains(before) || before.ends_with('.');
}

std::string dated_passages(const Sources& sources) {
  const std::optional<Release> current = current_release(sources);
  if (!current) return "CMakeLists.txt names no release";
  Findings findings;
  for (const Source& page : sources) {
    if (!page.in("docs") || page.in("docs/codes")) continue;
    if (page.path == "docs/upgrading.md" || page.path == "docs/operating/formats.md") continue;
    for (const auto& [number, line] : prose_of(page)) {
      const std::vector<std::string> words = words_of(line);
      for (std::size_t at = 0; at < words.size(); ++at) {
        if (!dates_the_page(words, at, *current)) continue;
        findings.push_back({page.path, number, "names the release " + words[at]});
      }
    }
  }
  return report(findings);
}

TEST(ManualTest, HasNoBrokenLink) {
  EXPECT_EQ(broken_links(read_tree(source_root())), "");
}

TEST(ManualTest, DescribesOnlyTheCurrentRelease) {
  EXPECT_EQ(dated_passages(read_tree(source_root())), "")
      << "move this to docs/upgrading.md or CHANGELOG.md; quote a plugin's version as code";
}

TEST(ManualTest, TheCheckOfLinksSeesAnExample) {
  const Sources sources{
      parse_source("docs/a.md", "# The `A` page\n[b](codes/b.md) [c](c.md)\n```\n# x\n```\n"),
      parse_source("docs/codes/b.md", "[a](../a.md#the-a-page) `v[i](j)` [x](../a.md#x)\n")};
  EXPECT_EQ(broken_links(sources),
            "docs/a.md:2: no file or heading for c.md\n"
            "docs/codes/b.md:1: no file or heading for ../a.md#x\n");
}

TEST(ManualTest, TheCheckOfReleasesSeesAnExample) {
  const Sources sources{
      parse_source("CMakeLists.txt", "project(parley VERSION 0.10.0 LANGUAGES CXX)\n"),
      parse_source("docs/a.md",
                   "A node of 0.9.0 exits.\n"
                   "Release 0.2.0, however, waits.\n"
                   "Since release 0.10.0 it recovers.\n"
                   "Parley 0.10.0 runs on 0.0.0.0, and differs from Redis 7.0.15 and 8.0.1.\n"
                   "It needs libfoo 0.3.0, and a plugin of version 0.1.0 or `0.2.0`.\n"
                   "```\nSUCCEEDS release 0.2.0\n```\n"),
      parse_source("docs/codes/b.md", "Release 0.2.0\n"),
      parse_source("docs/upgrading.md", "Release 0.2.0\n")};
  EXPECT_EQ(dated_passages(sources),
            "docs/a.md:1: names the release 0.9.0\n"
            "docs/a.md:2: names the release 0.2.0\n"
            "docs/a.md:3: names the release 0.10.0\n");
}

}  // namespace
}  // namespace parley::tidy::manual_test

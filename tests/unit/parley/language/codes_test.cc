// SPDX-License-Identifier: Apache-2.0
//
// What `parley explain` says of programs is true.
#include <gtest/gtest.h>

#include <regex>
#include <set>

#include "apps/host/deployment/text_file.h"
#include "apps/lang/ado/compile.h"
#include "apps/lang/properties/compile.h"
#include "apps/parley/language/explanation.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/support/directories.h"

namespace parley::language {
namespace {

namespace fs = std::filesystem;

const fs::path root{source_root()};

/// Those that no example of a few lines can show, which limits_test.cc has, and what is found
/// not in a source but in what is submitted to it or checked.
const std::set<std::string> without_example = {"M0001", "M0012", "M0106", "M0159", "M0172",
                                               "M0190", "M0191", "M0200", "M0201", "M0202",
                                               "M0203", "M0204", "M0219", "M0223", "M0224"};

std::set<std::string> codes_in_sources(char letter) {
  const std::string start{'"', letter};
  const std::regex code{start + "\\d{4}\""};
  std::set<std::string> codes;
  std::vector<fs::path> files;
  for (const char* folder : {"core", "apps"}) {
    for (const auto& entry : fs::recursive_directory_iterator{root / folder}) {
      const fs::path extension = entry.path().extension();
      if (extension == ".cc" || extension == ".h") files.push_back(entry.path());
    }
  }
  for (const fs::path& file : files) {
    const std::string text = mommie::file_content(file);
    for (auto at = text.find(start); at != std::string::npos; at = text.find(start, at + 1)) {
      if (std::regex_match(text.substr(at, 7), code)) codes.insert(text.substr(at + 1, 5));
    }
  }
  return codes;
}

std::set<std::string> explained_codes(char letter) {
  std::set<std::string> codes;
  for (const auto& entry : fs::directory_iterator{root / "docs/codes"}) {
    const std::string name = entry.path().stem().string();
    if (name.front() == letter) codes.insert(name);
  }
  return codes;
}

std::set<std::string> codes_of(const std::string& program, const std::string& of) {
  Diagnostics diagnostics;
  mommie::compile({"example.mommie", program}, diagnostics);
  std::set<std::string> codes;
  for (const Diagnostic& diagnostic : diagnostics.sorted()) codes.insert(diagnostic.code);
  // Whatever publishes in so few lines forgets nothing.
  if (of != "M0181") codes.erase("M0181");
  return codes;
}

TEST(CodesTest, EveryCodeIsExplainedAndNoOther) {
  for (const char letter : {'A', 'M', 'P'}) {
    const std::set<std::string> used = codes_in_sources(letter);
    const std::set<std::string> explained = explained_codes(letter);
    EXPECT_GT(used.size(), letter == 'A' ? 15u : 40u);
    for (const std::string& code : used) {
      EXPECT_TRUE(explained.contains(code)) << "write docs/codes/" << code << ".md";
    }
    for (const std::string& code : explained) {
      EXPECT_TRUE(used.contains(code)) << "nothing reports " << code;
    }
  }
}

TEST(CodesTest, ExamplesAreWrongAndRightAsTheySay) {
  for (const std::string& code : explained_codes('M')) {
    const std::string document = mommie::file_content(root / "docs/codes" / (code + ".md"));
    const Explanation explanation = read_explanation(document);
    EXPECT_EQ(explanation.code, code);
    EXPECT_GT(explanation.title.size(), 10u) << code;
    EXPECT_GT(explanation.text.size(), 10u) << code;
    EXPECT_EQ(explanation.example.empty(), without_example.contains(code)) << code;
    if (explanation.example.empty()) continue;
    const std::string wrong = explanation.wrong();
    EXPECT_EQ(codes_of(wrong, code), std::set<std::string>{code})
        << mommie::report_on({code, wrong});
    const std::string right = explanation.right();
    EXPECT_EQ(codes_of(right, code), std::set<std::string>{}) << mommie::report_on({code, right});
  }
}

TEST(CodesTest, ExamplesOfAdoSourcesAreWrongAndRightAsTheySay) {
  const auto found_in = [](const std::string& text) {
    Diagnostics diagnostics;
    ado::compile({"example.ado", text}, diagnostics);
    std::set<std::string> codes;
    for (const Diagnostic& diagnostic : diagnostics.sorted()) codes.insert(diagnostic.code);
    return codes;
  };
  for (const std::string& code : explained_codes('A')) {
    const std::string document = mommie::file_content(root / "docs/codes" / (code + ".md"));
    const Explanation explanation = read_explanation(document);
    EXPECT_EQ(explanation.code, code);
    EXPECT_EQ(explanation.example.empty(), code == "A0002") << code;
    if (explanation.example.empty()) continue;
    EXPECT_EQ(found_in(explanation.wrong()), std::set<std::string>{code});
    EXPECT_EQ(found_in(explanation.right()), std::set<std::string>{}) << code;
  }
}

struct Place {
  std::string code;
  std::uint32_t line;
  std::uint32_t column;
};

/// Where the example of each code is found wrong.
const std::vector<Place> protocol_places = {
    {"P0101", 2, 23}, {"P0102", 3, 24}, {"P0103", 4, 18}, {"P0104", 3, 19}, {"P0105", 5, 19},
    {"P0106", 3, 1},  {"P0109", 2, 24}, {"P0110", 4, 17}, {"P0111", 4, 17}, {"P0112", 4, 17},
    {"P0113", 3, 25}, {"P0114", 2, 20}, {"P0115", 1, 17}, {"P0116", 2, 28}, {"P0117", 2, 16},
    {"P0118", 4, 46}, {"P0119", 3, 22}, {"P0120", 3, 17}, {"P0121", 3, 14}, {"P0122", 4, 22},
    {"P0123", 1, 16}, {"P0131", 3, 20}, {"P0201", 3, 22}, {"P0202", 3, 19}, {"P0203", 3, 23},
    {"P0204", 4, 54}, {"P0205", 4, 37}, {"P0206", 4, 25}, {"P0221", 6, 11}, {"P0222", 3, 25},
    {"P0223", 5, 17}, {"P0224", 6, 15}, {"P0230", 5, 5},  {"P0231", 4, 5},  {"P0240", 5, 5},
    {"P0301", 5, 5},  {"P0302", 4, 29}, {"P0303", 6, 16}, {"P0310", 6, 19}, {"P0320", 3, 25},
    {"P0321", 3, 25}, {"P0401", 3, 16}, {"P0501", 4, 14}, {"P0502", 6, 5},  {"P0503", 5, 33},
    {"P0504", 4, 42}, {"P0505", 4, 23}, {"P0506", 3, 43}, {"P0507", 6, 16}, {"P0508", 5, 26},
    {"P0509", 5, 25}, {"P0510", 10, 5}, {"P0511", 5, 11}, {"P0601", 9, 30}, {"P0701", 5, 34},
};

std::vector<Diagnostic> found_in_protocol(const std::string& text, const std::string& code) {
  // What depends on the deployment.
  const properties::Options options{.joins = code == "P0503", .folds_repeatedly = code == "P0321"};
  Diagnostics diagnostics;
  const SourceText source{source_root() + "/apps/examples/example/example.pf", text};
  properties::compile(properties::with_files(source, read_used_file, diagnostics), diagnostics,
                      options);
  return diagnostics.sorted();
}

TEST(CodesTest, ExamplesOfProtocolsAreWrongAndRightAsTheySay) {
  std::set<std::string> shown;
  for (const auto& [code, line, column] : protocol_places) {
    const std::string document = mommie::file_content(root / "docs/codes" / (code + ".md"));
    const Explanation explanation = read_explanation(document);
    EXPECT_EQ(explanation.code, code);
    EXPECT_GT(explanation.title.size(), 10u) << code;
    EXPECT_GT(explanation.text.size(), 10u) << code;
    const std::vector<Diagnostic> wrong = found_in_protocol(explanation.wrong(), code);
    ASSERT_FALSE(wrong.empty()) << code;
    for (const Diagnostic& one : wrong) EXPECT_EQ(one.code, code) << one.message;
    EXPECT_EQ(wrong.front().primary.span.begin, (SourcePlace{line, column})) << code;
    for (const Diagnostic& one : found_in_protocol(explanation.right(), code)) {
      ADD_FAILURE() << code << ": the right one has " << one.code << ": " << one.message;
    }
    shown.insert(code);
  }
  // Those that no example of a few lines can show; limits_test.cc has them.
  shown.insert({"P0107", "P0108"});
  EXPECT_EQ(shown, explained_codes('P'));
}

}  // namespace
}  // namespace parley::language

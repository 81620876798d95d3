// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/imports.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/fixtures/mommie_sources.h"

namespace parley::mommie::imports_test {
namespace {

struct Disk {
  std::map<std::string, std::string> files;
  Diagnostics diagnostics{};
  SourceText whole{};
  Program program{};
  std::size_t reads = 0;

  /// Compiles app/main.mommie, which has these imports. Returns "CODE FILE:LINE" for each error.
  std::vector<std::string> errors(const std::string& imports) {
    const std::string main = "app/main.mommie";
    files[main] = "PROGRAM Main;\nCONSTANT Set<Principal> N;\n" + imports + "\nROLE Node : N { }";
    const auto read = [this](const std::string& name) -> Result<std::string> {
      ++reads;
      const auto found = files.find(name);
      if (found == files.end()) return Error{ErrorCode::Io, "no such file"};
      return found->second;
    };
    whole = with_imports({main, files[main]}, read, diagnostics);
    program = compile(whole, diagnostics).analysis.program;
    std::vector<std::string> list;
    for (const Diagnostic& one : diagnostics.sorted()) {
      const SourceSpan& span = one.primary.span;
      list.push_back(one.code + ' ' + split_files(whole).at(span.source).name + ':' +
                     std::to_string(span.begin.line));
    }
    return list;
  }
};
using Errors = std::vector<std::string>;

TEST(ImportsTest, AFileIsInsertedOnceAtItsFirstImport) {
  Disk disk{{{"app/a.mommie", "IMPORT \"../lib/base.mommie\"; DEFINE A == BASE;"},
             {"app/sub/b.mommie", "PROGRAM B; IMPORT \"../../lib/base.mommie\"; DEFINE B == A;"},
             {"lib/base.mommie", "\xEF\xBB\xBF-- Windows\r\nDEFINE BASE == CARD(N);\r\n"}}};
  EXPECT_EQ(disk.errors("IMPORT \"a.mommie\"; IMPORT \"./sub/b.mommie\"; DEFINE C == B;"),
            Errors{});
  EXPECT_EQ(disk.reads, 3u);
  EXPECT_EQ(disk.program.name, "Main");
  ASSERT_EQ(disk.program.definitions.size(), 4u);
  const SourceSpan& base = disk.program.definitions[0].span;
  EXPECT_EQ(line_with_place(disk.whole, base), "lib/base.mommie:2: DEFINE BASE == CARD(N);");
  EXPECT_EQ(file_of(disk.program, base, "app/main.mommie"), "app/../lib/base.mommie");
}

// Goal: a plugin or a trace carries the text, under another name and without the files.
TEST(ImportsTest, TheJoinedTextStandsAlone) {
  Disk disk{{{"app/a.mommie", "IMPORT \"../b.mommie\"; -- no end of line"},
             {"b.mommie", "DEFINE B == 1;"}}};
  ASSERT_EQ(disk.errors("IMPORT \"a.mommie\"; DEFINE C == B;"), Errors{});
  EXPECT_EQ(error_codes({"plugin", disk.whole.text}), "");
  EXPECT_EQ(error_codes({"plugin", disk.files["app/main.mommie"]}), "M0030");
}

TEST(ImportsTest, TwoNamesOfOneFileAreOneImport) {
  Disk disk{{{"app/a.mommie", "DEFINE A == 1;"}, {"app/link.mommie", "DEFINE A == 1;"}}};
  EXPECT_EQ(disk.errors("IMPORT \"a.mommie\"; IMPORT \"link.mommie\";"), Errors{});
}

TEST(ImportsTest, ErrorsPointIntoTheImportedFile) {
  const auto errors = [](const std::string& text) {
    return Disk{{{"app/a.mommie", text}}}.errors("IMPORT \"a.mommie\";");
  };
  EXPECT_EQ(errors("\nDEFINE A == B;"), Errors{"M0123 app/a.mommie:2"});
  EXPECT_EQ(errors("\n\nDEFINE A == ;"), Errors{"M0010 app/a.mommie:3"});
  EXPECT_EQ(errors("\n// comment"), Errors{"M0006 app/a.mommie:2"});
  EXPECT_EQ(errors("\nIMPORT \"missing.mommie\";"), Errors{"M0030 app/a.mommie:2"});
  EXPECT_EQ(errors("\nIMPORT \"a.mommie\";"), Errors{"M0031 app/a.mommie:2"});
  EXPECT_EQ(errors("\nIMPORT \"main.mommie\";"), Errors{"M0031 app/a.mommie:2"});
  EXPECT_EQ(errors("\nIMPORT \"../app/main.mommie\";"), Errors{"M0031 app/a.mommie:2"});
}

TEST(ImportsTest, WhatWouldBreakTheJoinedTextIsRefused) {
  const Errors refused{"M0030 app/main.mommie:3"};
  EXPECT_EQ((Disk{{{"app/a\"b", ""}}}.errors("IMPORT \"a\\\"b\";")), refused);
  EXPECT_EQ((Disk{{{"app/a", "#pragma pl file \"b\"\n"}}}.errors("IMPORT \"a\";")), refused);
  EXPECT_EQ((Disk{{{"app/a", std::string(source_size_max, ' ')}}}.errors("IMPORT \"a\";")),
            refused);
}

TEST(ImportsTest, TheNumberOfFilesIsLimited) {
  Disk disk;
  for (int i = 0; i < 100; ++i) {
    disk.files["app/" + std::to_string(i)] = "IMPORT \"" + std::to_string(i + 1) + "\";";
  }
  EXPECT_EQ(disk.errors("IMPORT \"0\";"), Errors{"M0030 app/49:1"});
  EXPECT_EQ(disk.reads, used_files_max);
}

}  // namespace
}  // namespace parley::mommie::imports_test

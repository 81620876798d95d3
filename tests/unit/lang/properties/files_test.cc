// SPDX-License-Identifier: Apache-2.0
//
// A source and the files that it uses are one text, wherever they lie.
#include <map>

#include "apps/lang/properties/fingerprint.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

const std::string base_text =
    "protocol Base { properties { int A = 0; } rules { local.A max= 1; } }\n";

/// Files of a disk that is none. The source is a/main.pf.
struct Disk {
  std::map<std::string, std::string> files;
  std::string name = "a/main.pf";
  Diagnostics diagnostics{};
  std::vector<std::string> read{};

  SourceText whole() {
    const auto read_file = [&](const std::string& file) -> Result<std::string> {
      read.push_back(file);
      const auto found = files.find(file);
      if (found == files.end()) return Error{ErrorCode::Io, "no such file"};
      return found->second;
    };
    return with_files({name, files.at(name)}, read_file, diagnostics);
  }
  /// "P0114 a/main.pf:1:20"
  std::vector<std::string> findings() {
    const SourceText source = whole();
    compile(source, diagnostics);
    std::vector<std::string> list;
    for (const Diagnostic& one : diagnostics.sorted()) {
      const SourceSpan& span = one.primary.span;
      list.push_back(one.code + ' ' + files_of(source).at(span.source).name + ':' +
                     std::to_string(span.begin.line) + ':' + std::to_string(span.begin.column));
    }
    return list;
  }
};

using Findings = std::vector<std::string>;

TEST(PropertiesFilesTest, AnHeirOfAnotherFileIsAsOneOfTheSame) {
  const std::string heir = "protocol Heir : Base { rules { local.A max= 2; } }";
  Disk disk{{{"a/main.pf", "#pragma pl use \"../b/base.pf\"\n" + heir}, {"b/base.pf", base_text}}};
  const SourceText whole = disk.whole();
  Diagnostics diagnostics;
  const CompiledSource found = compile(whole, diagnostics);
  ASSERT_TRUE(found.ok) << report_on(whole);
  // What is taken runs only in its heirs.
  ASSERT_EQ(found.analysis.unit.protocols.size(), 1u);
  EXPECT_FALSE(found.analysis.unit.protocols[0].is_base);
  EXPECT_EQ(fingerprint_of(found.analysis.unit.protocols[0]),
            fingerprint_of(compiled(base_text + heir)));
}

TEST(PropertiesFilesTest, TheTextStandsAloneAndDoesNotDependOnTheFolder) {
  const std::map<std::string, std::string> files = {
      {"a/main.pf", "#pragma pl use \"../b/one.pf\"\nprotocol Heir : One { }"},
      {"b/one.pf", "#pragma pl use \"two.pf\"\nprotocol One : Base { }\n"},
      {"b/two.pf", base_text}};
  Disk disk{files};
  const SourceText whole = disk.whole();
  EXPECT_EQ(report_on(whole), "");
  const std::vector<SourceText> parts = files_of(whole);
  ASSERT_EQ(parts.size(), 3u);
  for (const SourceText& part : parts) EXPECT_EQ(part.text, files.at(part.name));
  disk.read.clear();
  const auto none = [](const std::string&) -> Result<std::string> {
    return Error{ErrorCode::Io, "nothing is read again"};
  };
  EXPECT_EQ(with_files(whole, none, disk.diagnostics).text, whole.text);
  EXPECT_EQ(disk.diagnostics.size(), 0u);

  Disk moved{{}, "/x/y/a/main.pf"};
  for (const auto& [name, text] : files) moved.files["/x/y/" + name] = text;
  EXPECT_EQ(moved.whole().text, whole.text);
}

TEST(PropertiesFilesTest, EachFileIsTakenOnceWhoeverNamesIt) {
  // Seen from its own folder, nobody knows that ../a/main.pf is main.pf.
  Disk disk{{{"main.pf",
              "#pragma pl use \"../b/one.pf\"\n#pragma pl use \"base.pf\"\nprotocol M : One { }"},
             {"../a/main.pf",
              "#pragma pl use \"../b/one.pf\"\n#pragma pl use \"base.pf\"\nprotocol M : One { }"},
             {"../b/one.pf",
              "#pragma pl use \"../a/base.pf\"\n#pragma pl use \"../a/main.pf\"\n"
              "protocol One : Base { }"},
             {"../a/base.pf", base_text},
             {"base.pf", base_text}},
            "main.pf"};
  EXPECT_EQ(disk.findings(), Findings{});
}

TEST(PropertiesFilesTest, EveryFaultHasItsFile) {
  const std::string use = "#pragma pl use \"../b/base.pf\"\n";
  EXPECT_EQ((Disk{{{"a/main.pf", "\n" + use + "protocol Heir : Base { }"}}}.findings()),
            Findings{"P0123 a/main.pf:2:16"});
  EXPECT_EQ((Disk{{{"a/main.pf", use + "protocol Heir : Base { }"},
                   {"b/base.pf", "\nprotocol Base { rules { A := ; } }"}}}
                 .findings()),
            Findings{"P0101 b/base.pf:2:30"});
  EXPECT_EQ((Disk{{{"a/main.pf", use + "protocol Heir : Base { }"},
                   {"b/base.pf", "protocol Base {\n rules { A := 1; } }"}}}
                 .findings()),
            Findings{"P0113 b/base.pf:2:10"});
  // The end of one file is not the beginning of the next.
  EXPECT_EQ(
      (Disk{{{"a/main.pf", use + "protocol Heir : Base {"}, {"b/base.pf", base_text}}}.findings()),
      Findings{"P0106 a/main.pf:2:23"});
  EXPECT_EQ((Disk{{{"a/main.pf", use + base_text}, {"b/base.pf", base_text + " "}}}.findings()),
            Findings{"P0116 a/main.pf:2:10"});
  EXPECT_EQ((Disk{{{"a/main.pf", use + "protocol Heir : Base { }"},
                   {"b/base.pf", "#pragma pl use \"../a/main.pf\"\nprotocol Base : Heir { }"}}}
                 .findings()),
            Findings{"P0115 b/base.pf:2:17"});
}

TEST(PropertiesFilesTest, ExtensionsAreOfTheFileThatSaysSo) {
  const std::string extended = "protocol Base { properties { int A = 0; } rules { A := Epoch; } }";
  const std::string use = "#pragma pl use \"base.pf\"\n";
  EXPECT_EQ((Disk{{{"a/main.pf", use + "protocol Heir : Base { }"},
                   {"a/base.pf", "#pragma pl ext\n" + extended}}}
                 .findings()),
            Findings{});
  EXPECT_EQ((Disk{{{"a/main.pf", "#pragma pl ext\n" + use + "protocol Heir : Base { }"},
                   {"a/base.pf", extended}}}
                 .findings()),
            Findings{"P0119 a/base.pf:1:56"});
}

TEST(PropertiesFilesTest, FilesHaveAnEnd) {
  Disk many{{{"a/main.pf", "#pragma pl use \"1.pf\"\nprotocol P { }"}}};
  for (int i = 1; i <= 100; ++i) {
    const std::string number = std::to_string(i);
    many.files["a/" + number + ".pf"] =
        "#pragma pl use \"" + std::to_string(i + 1) + ".pf\"\nprotocol P" + number + " { }";
  }
  EXPECT_EQ(many.findings(), Findings{"P0108 a/50.pf:1:16"});
  EXPECT_EQ(many.read.size(), 50u);

  Disk large{{{"a/main.pf", "#pragma pl use \"1.pf\"\n#pragma pl use \"2.pf\"\nprotocol P { }"}}};
  large.files["a/1.pf"] = large.files["a/2.pf"] = std::string(source_size_max, ' ');
  EXPECT_EQ(large.findings(), Findings{"P0107 a/main.pf:0:0"});
  EXPECT_EQ(large.read.size(), 1u);
}

TEST(PropertiesFilesTest, APragmaStandsAloneOnItsLine) {
  for (const char* line : {"#pragma pl use base.pf", "#pragma pl use \"\"",
                           "#pragma pl use \"base.pf", "#pragma pl uses \"base.pf\""}) {
    EXPECT_TRUE(codes_of(std::string{line} + "\nprotocol P { }").contains("P0102")) << line;
  }
}

}  // namespace
}  // namespace parley::properties

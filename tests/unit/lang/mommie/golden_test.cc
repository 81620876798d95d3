// SPDX-License-Identifier: Apache-2.0
//
// Diagnostics as the user sees them: tests/golden/mommie/NAME.mommie must give NAME.txt, byte for
// byte. PARLEY_UPDATE_GOLDEN=1 writes the files anew.
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/fixtures/mommie_sources.h"
#include "tests/support/directories.h"

namespace parley::mommie {
namespace {

TEST(MommieGoldenTest, EveryFileGivesItsText) {
  const std::vector<SourceText> sources = sources_below("tests/golden/mommie");
  ASSERT_GE(sources.size(), 5u);
  for (const SourceText& source : sources) {
    const std::filesystem::path expected =
        (std::filesystem::path{source_root()} / "tests/golden/mommie" / source.name)
            .replace_extension(".txt");
    const std::string found = report_on(source);
    if (std::getenv("PARLEY_UPDATE_GOLDEN") != nullptr) std::ofstream{expected} << found;
    EXPECT_EQ(file_content(expected), found) << source.name;
  }
}

TEST(ProgramsTest, EveryShippedProgramCompiles) {
  const std::vector<std::filesystem::path> files = programs_below("apps/examples");
  ASSERT_GE(files.size(), 5u);
  for (const std::filesystem::path& file : files) {
    const SourceText source = program_at(file);
    Diagnostics diagnostics;
    EXPECT_TRUE(compile(source, diagnostics).ok) << report_on(source);
  }
}

}  // namespace
}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// Deployments name the installed examples, so a source whose digest changes must keep its earlier
// version (apps/examples/README.md). tests/fixtures/released_sources.txt has the digests.
#include <gtest/gtest.h>

#include <map>

#include "apps/lang/ado/compile.h"
#include "apps/lang/ado/meaning.h"
#include "apps/lang/module/deployment/program_definition.h"
#include "core/base/digest.h"
#include "core/loader/sha256.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/support/release_folder.h"

namespace parley::released_sources_test {
namespace {

namespace fs = std::filesystem;

/// By the name of a part. Only an .ado source has several, and any other has the part "-".
using Digests = std::map<std::string, std::string>;

/// The defaults of the constants count too, because they are part of an object's identity.
Digests digests_of_ado(const SourceText& source) {
  Diagnostics ignored;
  const TokenList list = ado::tokenize(source, ignored);
  const std::vector<Token>& tokens = list.tokens;
  Digests digests;
  for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (tokens[i].is("ADO") || tokens[i].is("DApp")) {
      digests[tokens[i + 1].text] = std::to_string(ado::code_digest(list, tokens[i + 1].text));
    } else if (tokens[i].is("CONSTANT")) {
      Fingerprint sum;
      std::string name;
      for (; i + 2 < tokens.size() && !tokens[i].is(";"); ++i) {
        sum.add(view_of(tokens[i].text));
        if (name.empty() && (tokens[i + 1].is("=") || tokens[i + 1].is(";"))) name = tokens[i].text;
      }
      digests[name] = std::to_string(sum.value());
    }
  }
  return digests;
}

Digests digests_of(const fs::path& file) {
  if (!fs::is_regular_file(file)) return {};
  const SourceText source{file.string(), mommie::file_content(file)};
  if (file.extension() == ".ado") return digests_of_ado(source);
  if (file.extension() == ".mommie") return {{"-", digest_of_program(source)}};
  if (file.extension() != ".pf") return {};
  return {{"-", to_hex(sha256(view_of(source.text)).bytes).substr(0, 12)}};
}

struct Row {
  std::string file, part, digest, release;
};

std::vector<Row> released_rows() {
  std::ifstream in{source_root() + "/tests/fixtures/released_sources.txt"};
  std::vector<Row> rows;
  for (std::string line; std::getline(in, line);) {
    Row row;
    std::istringstream words{line};
    if (!line.starts_with('#') && words >> row.file >> row.part >> row.digest >> row.release)
      rows.push_back(row);
  }
  return rows;
}

fs::path examples() {
  return source_root() + "/apps/examples";
}

TEST(ReleasedSourcesTest, EveryReleasedVersionIsInstalledOrKept) {
  const std::vector<Row> rows = released_rows();
  ASSERT_FALSE(rows.empty());
  for (const Row& row : rows) {
    const fs::path file = examples() / row.file;
    bool is_there = digests_of(file)[row.part] == row.digest;
    for (const auto& folder : fs::directory_iterator{file.parent_path()}) {
      is_there |= is_release_folder(folder.path()) &&
                  digests_of(folder.path() / file.filename())[row.part] == row.digest;
    }
    EXPECT_TRUE(is_there) << row.file << ' ' << row.part << " has changed since " << row.release
                          << "; keep the earlier file as apps/examples/README.md describes";
  }
}

TEST(ReleasedSourcesTest, EveryInstalledSourceHasItsRows) {
  const std::vector<Row> rows = released_rows();
  for (const auto& entry : fs::recursive_directory_iterator{examples()}) {
    if (entry.path().parent_path().parent_path() != examples()) continue;
    const std::string file = entry.path().lexically_relative(examples()).string();
    for (const auto& each : digests_of(entry.path())) {
      const auto is_its_row = [&](const Row& row) {
        return row.file == file && row.part == each.first && row.digest == each.second;
      };
      EXPECT_TRUE(std::ranges::any_of(rows, is_its_row))
          << "add to released_sources.txt: " << file << ' ' << each.first << ' ' << each.second
          << " NEXT_RELEASE";
    }
  }
}

}  // namespace
}  // namespace parley::released_sources_test

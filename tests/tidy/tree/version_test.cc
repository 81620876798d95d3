// SPDX-License-Identifier: Apache-2.0
//
// The files that cannot derive the release from CMakeLists.txt agree with it.
#include <gtest/gtest.h>

#include <fstream>
#include <set>

#include "tests/support/directories.h"

namespace parley::version_test {
namespace {

/// The versions in a file that follow `prefix`.
std::set<std::string> versions_in(const std::string& path, const std::string& prefix) {
  std::ifstream file{source_root() + '/' + path};
  std::set<std::string> versions;
  for (std::string line; std::getline(file, line);) {
    const std::size_t found = line.find(prefix);
    if (found == std::string::npos) continue;
    const std::string rest = line.substr(found + prefix.size());
    const std::string version = rest.substr(0, rest.find_first_not_of("0123456789."));
    if (!version.empty()) versions.insert(version);
  }
  return versions;
}

TEST(VersionTest, StaticFilesNameTheReleaseOfTheProject) {
  const std::set<std::string> release = versions_in("CMakeLists.txt", "parley VERSION ");
  ASSERT_EQ(release.size(), 1U);
  const std::vector<std::pair<std::string, std::string>> places = {
      {"apps/parley/editor/package.json", "\"version\": \""},
      {"configs/container/Containerfile", "parley:"},
      {"configs/container/compose.yaml", "parley:"},
      {"configs/kubernetes/parley/Chart.yaml", "version: "},
      {"configs/kubernetes/parley/Chart.yaml", "appVersion: "},
      {"configs/kubernetes/simulate.yaml", "parley:"},
      {"docs/operating/install.md", "parley_"},
      {"docs/operating/install.md", "parley-dev_"},
      {"docs/operating/kubernetes.md", "parley:"},
      {"docs/upgrading.md", "This source | `parley "}};
  for (const auto& [path, prefix] : places) EXPECT_EQ(versions_in(path, prefix), release) << path;
}

}  // namespace
}  // namespace parley::version_test

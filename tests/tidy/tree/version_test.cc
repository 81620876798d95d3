// SPDX-License-Identifier: Apache-2.0
//
// The files that cannot derive the release from CMakeLists.txt agree with it, and the table of
// cluster versions agrees with the code.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "tests/support/directories.h"
#include "tests/tidy/source.h"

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

using Gates = std::map<std::string, int>;

/// The last column of each row of the table.
Gates documented_gates() {
  std::ifstream page{source_root() + "/apps/service/cluster_versions.md"};
  Gates gates;
  for (std::string line; std::getline(page, line);) {
    int version = 0;
    if (!line.starts_with("| ") || !(std::istringstream{line.substr(2)} >> version)) continue;
    std::istringstream cell{line.substr(line.rfind('|', line.size() - 2))};
    for (std::string gap, name; std::getline(cell, gap, '`') && std::getline(cell, name, '`');)
      gates[name] = version;
  }
  return gates;
}

/// Whether a cluster version is compared with a number other than 0, which stands for none.
bool has_bare_gate(const std::string& line) {
  std::istringstream in{line};
  for (std::string value, relation, next; in >> next; value = std::exchange(relation, next)) {
    const bool is_version = value.ends_with("cluster_version") || value.ends_with("_version()") ||
                            value.ends_with("settings().version()");
    if (is_version && relation.find_first_not_of("<>=!") == std::string::npos && relation != "=" &&
        next[0] >= '1' && next[0] <= '9')
      return true;
  }
  return false;
}

TEST(VersionTest, TheTableOfClusterVersionsListsEveryGate) {
  EXPECT_TRUE(has_bare_gate("if (host.cluster_version() >= 4) {"));
  const std::set<std::string> homes{
      "apps/service/cluster_versions.h", "core/api/valkey_compatibility.h",
      "core/objects/cluster_settings.h", "oracle/oracle.cc", "plugins/object/kv/limits.h"};
  const std::string declaration = "constexpr std::uint32_t ";
  Gates declared;
  for (const tidy::Source& file : tidy::read_tree(source_root())) {
    if (file.in("tests")) continue;
    for (const std::string& line : file.code) {
      EXPECT_FALSE(has_bare_gate(line)) << file.path << ": name the gate in " << line;
      const std::size_t at = line.find(declaration);
      if (at == std::string::npos) continue;
      std::string name, sign;
      int version = 0;
      std::istringstream{line.substr(at + declaration.size())} >> name >> sign >> version;
      if (!name.contains("cluster_version") && !name.starts_with("version_with_")) continue;
      EXPECT_TRUE(homes.contains(file.path)) << file.path << " declares the gate " << name;
      declared[name == "cluster_version" ? "valkey::" + name : name] = version;
    }
  }
  EXPECT_EQ(declared.erase("cluster_version_supported"), 1U);
  EXPECT_EQ(documented_gates(), declared);
}

}  // namespace
}  // namespace parley::version_test

// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "apps/host/deployment/read_deployment.h"
#include "apps/host/deployment/text_file.h"
#include "apps/lang/mommie/imports.h"
#include "core/loader/loader.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

TEST(ConfigsTest, EveryShippedDeploymentIsRight) {
  const fs::path built{build_root() + "/plugins"};
  PluginSchemas schemas = schemas_of(scan_plugins(std::span{&built, 1}));
  // A sanitizer build does not compile these backends.
  for (const std::string name : {"pbft", "hotstuff"}) {
    const fs::path file = fs::path{source_root()} / "apps/examples" / name / (name + ".mommie");
    Diagnostics faults;
    schemas.add(PARLEY_KIND_BACKEND, name, PARLEY_GUARANTEE_LOG | PARLEY_GUARANTEE_BYZANTINE, {},
                mommie::with_imports({file, *read_used_file(file)}, read_used_file, faults).text);
  }
  std::size_t count = 0;
  for (const auto& entry : fs::directory_iterator{fs::path{source_root()} / "configs"}) {
    if (entry.path().extension() != ".toml") continue;
    ++count;
    EXPECT_EQ(read_deployment(entry.path(), schemas).report(), "") << entry.path();
  }
  EXPECT_GE(count, 3U);
}

}  // namespace
}  // namespace parley

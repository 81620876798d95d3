// SPDX-License-Identifier: Apache-2.0
//
// Interpreted ADOs against the conformance suite for objects.
#include <gtest/gtest.h>

#include "apps/lab/conformance/conformance.h"
#include "apps/lang/ado/object.h"
#include "tests/fixtures/mommie_sources.h"

namespace parley::ado_conformance_test {
namespace {

TEST(AdoConformanceTest, InterpretedObjectsPassTheSuite) {
  const std::pair<const char*, const char*> objects[] = {
      {"/tests/fixtures/programs/inventory.ado", "Inventory[Map<Int, Item>]"},
      {"/tests/fixtures/programs/inventory.ado", "Flag"},
      {"/apps/examples/kvlock/kvlock.ado", "DLock"},
      {"/apps/examples/kvlock/kvlock.ado", "DVec[Bytes]"},
      {"/apps/examples/replicated_commit/replicated_commit.ado", "RM"}};
  for (const auto& [file, name] : objects) {
    auto definition =
        ado::define_with_defaults({file, mommie::file_content(source_root() + file)}, name);
    ASSERT_NE(definition, nullptr) << name;
    const parley_plugin descriptor{.kind = PARLEY_KIND_OBJECT, .name = name};
    const std::shared_ptr<ObjectFactory> factory = std::make_shared<ado::AdoFactory>(definition);
    const Findings findings = check_object({&descriptor, factory});
    EXPECT_GT(findings.size(), 10U);
    for (const Finding& finding : findings) {
      EXPECT_TRUE(finding.passed) << name << ": " << finding.rule << ": " << finding.detail;
    }
  }
}

}  // namespace
}  // namespace parley::ado_conformance_test

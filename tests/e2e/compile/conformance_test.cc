// SPDX-License-Identifier: Apache-2.0
//
// A compiled program whose body is wrong, as a running node and its trace show it.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

/// The body counts as the specification does until three.
constexpr const char* counter = R"(PROGRAM Counter;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat count = 0;
  INPUT tick();
  OUTPUT told(Nat n);
  TRANSITION Count
  WHEN INPUT tick()
  BODY CPP {{{
    count += count == 2 ? 2 : 1;
    told(count);
  }}}
  @@{
    count <- count + 1;
    OUTPUT told(count);
  @@}
}
)";

TEST(ConformanceTest, AWrongBodyIsCountedWhileItRunsAndFoundInItsTrace) {
  std::string made = (fs::temp_directory_path() / "parley_conformance.XXXXXX").string();
  ASSERT_NE(::mkdtemp(made.data()), nullptr);
  const fs::path folder{made};
  const std::string file = (folder / "deployment.toml").string();
  const std::string metrics = free_address();
  std::ofstream{folder / "counter.mommie"} << counter;
  const Finished compiled = run_parley("compile " + (folder / "counter.mommie").string() + " -o " +
                                       (folder / "counter.so").string());
  ASSERT_EQ(compiled.status, 0) << compiled.output;
  std::ofstream{file} << "schema = 1\n[deployment]\nname = \"counting\"\ndata_dir = \"data\"\n"
                      << "[principals]\na = { address = \"" << free_address() << "\", metrics = \""
                      << metrics << "\" }\n"
                      << "[[authentication]]\nbetween = \"* <-> *\"\n"
                      << "mechanisms = [\"hmac_sha256\"]\n"
                      << "[[program]]\nname = \"counter\"\nuse = \"counter\"\n"
                      << "constants = { N = \"*\" }\nstore = \"journal\"\n"
                      << "[check]\nprograms = true\n[trace]\nfile = \"run.trace\"\n"
                      << "[plugins]\ndirectories = [\".\", \"" + build_root() + "/plugins\"]\n";
  {
    Process node{{"run", file}, folder / "node.log"};
    ASSERT_TRUE(eventually([&] { return http(metrics, "GET", "/readyz").status == 200; }))
        << node.output();
    const std::string counted = "parley_conformance_violations_total{instance=\"counter\"} ";
    for (int ticks = 1; ticks <= 4; ++ticks) {
      const std::string body = http(metrics, "GET", "/metrics").body;
      EXPECT_NE(body.find(counted + (ticks < 4 ? '0' : '1')), std::string::npos) << ticks;
      const Finished submitted = run_parley("submit " + file + " 'tick()' --node a");
      ASSERT_EQ(submitted.status, 0) << submitted.output;
    }
    EXPECT_NE(node.output().find("Count did not do what its body specifies"), std::string::npos)
        << node.output();
    node.signal(SIGTERM);
    EXPECT_EQ(node.wait(), 0) << node.output();
  }
  const Finished verified = run_parley("verify trace " + (folder / "run.a.trace").string());
  EXPECT_EQ(verified.status, 1) << verified.output;
  EXPECT_NE(verified.output.find("Count did not do what its body specifies"), std::string::npos)
      << verified.output;
  EXPECT_NE(verified.output.find("OUTPUT told(3)"), std::string::npos) << verified.output;
  fs::remove_all(folder);
}

}  // namespace
}  // namespace parley::e2e

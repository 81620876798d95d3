// SPDX-License-Identifier: Apache-2.0
//
// `feeds` between a .pf program and a .mommie program, with real processes.
#include "tests/e2e/program_fixture.h"

namespace parley::e2e {
namespace {

class FeedsTest : public ProgramTest {
 protected:
  FeedsTest() : ProgramTest("echo", source_root() + "/tests/fixtures/feeds/") {}

  bool signs(const std::string& number) {
    const std::string command =
        "submit " + file() + " --node c2 --program sender 'Sign(" + number + ")'";
    return eventually([&] { return run_parley(command).status == 0; });
  }
};

TEST_F(FeedsTest, AnAddressArrivesAsThePrincipalBeforeAndAfterTheJoin) {
  start("c2");  // The Oracle runs on c1, so c2 cannot join yet.
  ASSERT_TRUE(signs("7"));
  EXPECT_TRUE(hears("echoed(7, c2)", "c2")) << events("c2");
  start("c1");
  ASSERT_TRUE(is_ready("c2"));
  ASSERT_TRUE(signs("8"));
  EXPECT_TRUE(hears("echoed(8, c2)", "c2")) << events("c2");
}

}  // namespace
}  // namespace parley::e2e

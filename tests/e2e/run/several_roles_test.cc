// SPDX-License-Identifier: Apache-2.0
//
// Real processes that each play several roles of a program.
#include "tests/e2e/program_fixture.h"

namespace parley::e2e {
namespace {

class SeveralRolesTest : public ProgramTest {
 protected:
  SeveralRolesTest() : ProgramTest("tally", source_root() + "/tests/fixtures/imports/") {}

  Finished give(const std::string& node, const std::string& input) const {
    return run_parley("submit " + file() + " --program two_roles --node " + node + " '" + input +
                      "'");
  }
  bool shows(const std::string& node, const std::string& event) {
    return eventually([&] {
      const std::string body =
          http(metrics_[node], "GET", "/programs/two_roles/events?after=0").body;
      return body.contains(event);
    });
  }
};

TEST_F(SeveralRolesTest, BothRolesRunAndRecover) {
  for (const char* node : {"a", "b"}) start(node);
  for (const char* node : {"a", "b"}) ASSERT_TRUE(is_ready(node)) << node;

  const Finished ambiguous = give("a", "go(TRUE)");
  EXPECT_EQ(ambiguous.status, 2);
  EXPECT_NE(ambiguous.output.find("'Proposer.go' or 'Acceptor.go'"), std::string::npos)
      << ambiguous.output;

  ASSERT_EQ(give("a", "Proposer.go(TRUE)").status, 0);
  for (const char* event : {"answered(a)", "accepted(TRUE)", R"({"fired":"Rest"})"}) {
    EXPECT_TRUE(shows("b", event)) << event;
  }
  EXPECT_TRUE(hears("counted(a, 2)", "b")) << events("b");

  // This input is taken only if the node still knows the request and its own answer.
  kill_hard("b");
  start("b");
  ASSERT_TRUE(is_ready("b"));
  EXPECT_EQ(give("b", "Acceptor.go()").status, 0);
  EXPECT_TRUE(shows("b", R"({"fired":"Count"})"));
}

}  // namespace
}  // namespace parley::e2e

// SPDX-License-Identifier: Apache-2.0
//
// The listings of the paper (MOMMIE Knows Best, HotOS 2011, section 4), letter for letter, inside
// of the declarations that it leaves out.
#include <gtest/gtest.h>

#include "tests/fixtures/mommie_sources.h"

namespace parley::mommie {
namespace {

constexpr const char* replica = R"(
WHEN [PRIMARY, ME, NONE] Order order {{ m==req; seqNo==executeSeqNo; }}
ANDWHEN [c C == 1, ME NOONE] Request req
@@{
  Result res <- execute(req);
  PUBLISH [ME, c, NOONE] Reply (req, res);
  executeSeqNo <- executeSeqNo + 1;
@@}
)";

constexpr const char* client = R"(
WHEN [R >= 3, ME, NOONE] Reply r
)";

std::string program() {
  std::string text = R"(PROGRAM PrimaryBackup;
CONSTANT Set<Principal> R;
CONSTANT Set<Principal> C;
TYPE Result = Bytes;
RECORD Request { Principal client; Nat ts; Bytes op; }
RECORD Order { Request m; Nat seqNo; }
RECORD Reply { Request req; Result res; }
ROLE Replica : R {
  DEFINE PRIMARY == NTH(R, 0);
  VAR Nat executeSeqNo = 0;
  FUNCTION Result execute(Request r) EXTERNAL;
)";
  text.append(replica).append("}\nROLE Client : C {\n").append(client).append("}\n");
  return text;
}

TEST(PaperTest, ItsListingsAreAcceptedAsPrinted) {
  Diagnostics diagnostics;
  const CompiledSource compiled = compile({"paper.mommie", program()}, diagnostics);
  EXPECT_TRUE(compiled.ok) << report_on({"paper.mommie", program()});
  std::vector<std::string> codes;
  for (const Diagnostic& diagnostic : diagnostics.sorted()) {
    EXPECT_EQ(diagnostic.severity, Severity::Warning);
    codes.push_back(diagnostic.code);
  }
  // That nothing is forgotten, NONE for NOONE, and the missing comma.
  EXPECT_EQ(codes, (std::vector<std::string>{"M0181", "M0021", "M0020"}));

  const Program& result = compiled.analysis.program;
  ASSERT_EQ(result.roles.size(), 2u);
  ASSERT_EQ(result.roles[0].transitions.size(), 1u);
  const Transition& execute = result.roles[0].transitions[0];
  EXPECT_EQ(execute.clauses.size(), 2u);
  EXPECT_EQ(execute.clauses[0].constraints.size(), 2u);
  EXPECT_EQ(execute.clauses[1].form, IssuerForm::AnyOf);
  EXPECT_EQ(execute.body.size(), 3u);
  ASSERT_EQ(result.roles[1].transitions.size(), 1u);
  EXPECT_EQ(result.roles[1].transitions[0].clauses[0].form, IssuerForm::Quorum);
}

}  // namespace
}  // namespace parley::mommie

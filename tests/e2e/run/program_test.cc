// SPDX-License-Identifier: Apache-2.0
//
// Programs of configs/ as real processes, spoken with as their users do.
#include "tests/e2e/program_fixture.h"
#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

const std::vector<std::string> nodes{"r1", "r2", "r3", "c1"};

std::string done_with(const std::string& result) {
  return "{\"output\":\"done(\\\"" + result + "\\\")\"}";
}

TEST_F(ProgramTest, AProgramAnswersWhoeverIsKilled) {
  for (const std::string& node : nodes) start(node);
  for (const std::string& node : nodes) ASSERT_TRUE(is_ready(node)) << node;

  Finished submitted = submit("call(\"x\")");
  ASSERT_EQ(submitted.status, 0) << submitted.output;
  ASSERT_TRUE(hears(done_with("1"))) << events();

  // The first primary: the others replace it, and nothing that was executed is lost.
  kill_hard("r1");
  submitted = submit("call(\"y\")");
  ASSERT_EQ(submitted.status, 0) << submitted.output;
  ASSERT_TRUE(hears(done_with("2"))) << events();

  // It catches up from its log and from what the others still publish.
  start("r1");
  ASSERT_TRUE(is_ready("r1"));
  submitted = submit("call(\"z\")");
  ASSERT_EQ(submitted.status, 0) << submitted.output;
  ASSERT_TRUE(hears(done_with("3"))) << events();
  EXPECT_TRUE(hears("{\"fired\":\"Execute\"}", "r1")) << events("r1");

  const Finished watched =
      run_parley("watch " + file() + " --node c1 --all --count 3 --json", "2>/dev/null");
  EXPECT_EQ(watched.output,
            "{\"node\": \"c1\", \"fired\": \"Ask\"}\n"
            "{\"node\": \"c1\", \"fired\": \"Answer\"}\n"
            "{\"node\": \"c1\", \"output\": \"done(\\\"1\\\")\"}\n");

  submitted = submit("cal(\"x\")");
  EXPECT_EQ(submitted.status, 2);
  EXPECT_NE(submitted.output.find("expected 'call'"), std::string::npos) << submitted.output;
}

class AgreementTest : public ProgramTest {
 protected:
  AgreementTest() : ProgramTest("agreement") {}
};

// Goal: what is [durable] outlives a kill of all components at once.
TEST_F(AgreementTest, AllDecideAgainWhatTheyHadDecidedBeforeTheyWereKilled) {
  for (const char* proposal : {"Propose(7)", "Propose(9)"}) {
    Process all{{"run", file()}, directory_ / "all.log"};
    for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
    const Finished submitted = submit(proposal, "c5");
    EXPECT_EQ(submitted.status, 0) << submitted.output;
    for (const auto& [node, address] : metrics_) {
      EXPECT_TRUE(hears("{\"output\":\"Decide(7)\"}", node)) << events(node);
    }
    all.signal(SIGKILL);
    EXPECT_EQ(all.wait(), 128 + SIGKILL);
  }
}

class SurveyTest : public ProgramTest {
 protected:
  SurveyTest() : ProgramTest("survey", source_root() + "/tests/sim/") {}
};

// Goal: what an application does in simulation (tests/sim/smoke/program_test.cc) it does here.
TEST_F(SurveyTest, ApplicationsAnswerOutputsWithInputs) {
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  const Finished submitted = submit("ask(7)", "n1");
  EXPECT_EQ(submitted.status, 0) << submitted.output;
  EXPECT_TRUE(hears("{\"output\":\"agreed(107)\"}", "n3")) << events("n3");
}

TEST_F(SurveyTest, UndefinedExpressionsAreCountedAndLoggedWithTheirPositions) {
  std::ofstream{directory_ / "survey.mommie"} << R"(PROGRAM Survey;
CONSTANT Set<Principal> N;
ROLE Node : N {
  INPUT ask(Nat number);
  INPUT answer(Nat number);
  OUTPUT question(Nat number);
  OUTPUT agreed(Nat number);
  FUNCTION Nat echo(Nat number) EXTERNAL;
  TRANSITION Divide WHEN INPUT ask(number) @@{
    OUTPUT agreed(12 DIV number);
  @@}
  TRANSITION Guarded WHEN INPUT answer(number)
  WHERE 12 DIV number == 0 @@{ OUTPUT agreed(number); @@}
})";
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  for (const char* input : {"ask(3)", "ask(0)", "ask(0)", "ask(0)", "answer(0)"}) {
    const Finished submitted = submit(input, "n1");
    ASSERT_EQ(submitted.status, 0) << submitted.output;
  }
  const std::string metrics = http(metrics_["n1"], "GET", "/metrics").body;
  EXPECT_TRUE(std::regex_search(metrics, std::regex{"parley_program_undefined_total\\{.*\\} 3\n"}));
  EXPECT_TRUE(std::regex_search(metrics, std::regex{"_undefined_condition_total\\{.*\\} 1\n"}));
  const auto logged = [&](const std::string& text) {
    std::ifstream log{directory_ / "all.log"};
    return std::string{std::istreambuf_iterator<char>{log}, {}}.find(text) != std::string::npos;
  };
  EXPECT_TRUE(
      eventually([&] { return logged("condition of transition Guarded, at line 13, column 9"); }));
  EXPECT_TRUE(logged("body of transition Divide, at line 10, column 19"));
  EXPECT_TRUE(logged("(2 times so far)"));
  EXPECT_FALSE(logged("(3 times so far)"));
}

TEST_F(ProgramTest, AWrongSourceIsShownWithItsLine) {
  std::ofstream{directory_ / "wrong.mommie"} << "PROGRAM Wrong;\nROLE Node : N { }\n";
  std::ofstream{file(), std::ios::app}
      << "[[program]]\nname = \"wrong\"\nsource = \"wrong.mommie\"\nstore = \"memory\"\n";
  for (const std::string verb : {"config check ", "run "}) {
    const Finished refused = run_parley(verb + file());
    EXPECT_EQ(refused.status, 65) << refused.output;
    EXPECT_NE(refused.output.find("wrong.mommie:2:13"), std::string::npos) << refused.output;
  }
}

class LettersTest : public ProgramTest {
 protected:
  LettersTest() : ProgramTest("letters", source_root() + "/tests/sim/") {}

  Finished verify(const std::string& evidence, const std::string& more = "") const {
    return run_parley("verify evidence " + file() + ' ' + evidence + ' ' + more);
  }
};

TEST_F(LettersTest, WhoTellsTwoNodesDifferentThingsIsConvicted) {
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  // What it refers to goes by digest, which it cannot tell.
  ASSERT_EQ(submit("write()", "n1").status, 0);
  EXPECT_TRUE(hears("{\"output\":\"confirmed(n2, 0)\"}", "n3")) << events("n3");

  ASSERT_EQ(submit("lie(7)", "n3").status, 0);
  const std::filesystem::path data = directory_ / "var/letters";
  const std::string evidence = (data / "n1/evidence/letters.OneClaim.n3").string();
  ASSERT_TRUE(hears("{\"evidence\":\"" + evidence + "\"}", "n1")) << events("n1");
  const Finished convicted = verify(evidence);
  EXPECT_EQ(convicted.status, 0) << convicted.output;
  EXPECT_NE(convicted.output.find("n3: Claim(7, TRUE)"), std::string::npos) << convicted.output;
  EXPECT_NE(convicted.output.find("n3: Claim(7, FALSE)"), std::string::npos) << convicted.output;

  // Elsewhere the public key is enough, and needed.
  const std::filesystem::path keys = directory_ / "public";
  std::filesystem::create_directory(keys);
  EXPECT_EQ(verify(evidence, "--keys " + keys.string()).status, 3);
  std::filesystem::copy(data / "keys/n2/ed25519/epoch_1/n3.public", keys);
  EXPECT_EQ(verify(evidence, "--keys " + keys.string()).status, 0);

  std::ifstream in{evidence, std::ios::binary};
  std::string bytes{std::istreambuf_iterator<char>{in}, {}};
  const std::string changed = (directory_ / "changed").string();
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  std::ofstream{changed, std::ios::binary} << bytes;
  EXPECT_EQ(verify(changed).status, 1);
  std::ofstream{changed, std::ios::binary} << bytes.substr(0, 50);
  EXPECT_EQ(verify(changed).status, 65);
  EXPECT_EQ(verify(changed + ".not").status, 74);
}

struct Example {
  std::string program;
  std::string node, input;
  std::string listener, output;  ///< How it begins.
};
void PrintTo(const Example& example, std::ostream* out) {
  *out << example.program;
}

class ExampleTest : public ProgramTest, public testing::WithParamInterface<Example> {
 protected:
  ExampleTest() : ProgramTest(GetParam().program) {}
};

TEST_P(ExampleTest, AnswersAnInput) {
  const Example& example = GetParam();
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  const Finished submitted = submit(example.input, example.node);
  EXPECT_EQ(submitted.status, 0) << submitted.output;
  EXPECT_TRUE(hears("{\"output\":\"" + example.output, example.listener))
      << events(example.listener);
}

INSTANTIATE_TEST_SUITE_P(
    Configs, ExampleTest,
    testing::Values(Example{"paxos", "p1", "propose(\"x\")", "p1", "decided(\\\"x\\\")"},
                    Example{"two_phase_commit", "c", "begin(\"w\")", "c", "ended("},
                    Example{"reliable_broadcast", "n1", "broadcast(\"x\")", "n4",
                            "deliver(\\\"x\\\")"},
                    Example{"chain", "n1", "write(\"x\")", "n3", "written(0, \\\"x\\\")"}));

}  // namespace
}  // namespace parley::e2e

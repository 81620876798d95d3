// SPDX-License-Identifier: Apache-2.0
//
// `parley verify trace` on what `parley simulate --trace` wrote.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

/// Of two_phase_commit: a participant votes yes, so that it hears of the decision, too.
std::string seed_with_a_yes() {
  const std::string simulate =
      "simulate " + source_root() + "/configs/two_phase_commit.toml --seed ";
  for (int seed = 1; seed <= 100; ++seed) {
    const Finished run = run_parley(simulate + std::to_string(seed));
    if (run.output.find("states, reached in 1 run") != std::string::npos)
      return std::to_string(seed);
  }
  return "none";
}

class TraceVerbTest : public testing::Test {
 protected:
  TraceVerbTest() {
    std::string made = (fs::temp_directory_path() / "parley_traces.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~TraceVerbTest() override { fs::remove_all(directory_); }

  std::string traces() const { return (directory_ / "run").string(); }
  void simulate(const std::string& deployment, const std::string& seed) {
    const Finished run = run_parley("simulate " + source_root() + "/" + deployment + " --seed " +
                                    seed + " --trace " + traces());
    ASSERT_EQ(run.status, 0) << run.output;
  }

  fs::path directory_;
};

TEST_F(TraceVerbTest, ASimulatedProgramIsAsSpecified) {
  simulate("configs/two_phase_commit.toml", seed_with_a_yes());
  const Finished verified = run_parley("verify trace --invariants --json " + traces() + ".*");
  ASSERT_EQ(verified.status, 0) << verified.output;
  const Json report = Json::parse(verified.output);
  EXPECT_EQ(report["result"], "conforms");
  EXPECT_EQ(report["programs"], Json::array({"two_phase_commit"}));
  EXPECT_GT(report["firings"], 5);
  EXPECT_EQ(report["invariants"], 1);
}

TEST_F(TraceVerbTest, ASimulatedObjectIsAsSpecified) {
  simulate("configs/kv.toml", "11");  // With crashes, and without lost data.
  const Finished verified = run_parley("verify trace " + traces() + ".r*");
  EXPECT_EQ(verified.status, 0) << verified.output;
  EXPECT_NE(verified.output.find("changes of kv: as specified"), std::string::npos)
      << verified.output;
}

TEST_F(TraceVerbTest, AnObjectWithoutAllItsTracesIsUndecided) {
  simulate("configs/kv.toml", "3");
  const Finished verified = run_parley("verify trace " + traces() + ".r1.*");
  EXPECT_EQ(verified.status, 3) << verified.output;
  EXPECT_NE(verified.output.find("not checked: object kv: there is no trace of r2"),
            std::string::npos)
      << verified.output;
}

TEST_F(TraceVerbTest, AnotherProgramsSourceIsNotWhatHappened) {
  simulate("configs/two_phase_commit.toml", seed_with_a_yes());
  const fs::path source = directory_ / "other.mommie";
  std::ifstream in{source_root() + "/apps/examples/two_phase_commit/two_phase_commit.mommie"};
  std::string text{std::istreambuf_iterator<char>{in}, {}};
  const std::string vote = "Vote(yes)";
  text.replace(text.find(vote), vote.size(), "Vote(FALSE)");
  std::ofstream{source} << text;
  const std::string all = traces() + ".*";
  const Finished verified = run_parley("verify trace " + all + " --program " + source.string());
  EXPECT_EQ(verified.status, 1) << verified.output;
  EXPECT_NE(verified.output.find("Prepare did not do what its body specifies"), std::string::npos)
      << verified.output;
  EXPECT_NE(verified.output.find("PUBLISH Vote(FALSE) to c"), std::string::npos) << verified.output;
  EXPECT_EQ(run_parley("verify trace " + all + " --program x=" + source.string()).status, 2);
}

TEST_F(TraceVerbTest, WhatIsNoTraceIsRefused) {
  const std::string file = (directory_ / "run").string();
  EXPECT_EQ(run_parley("verify trace " + file).status, 74);
  std::ofstream{file} << "PARLEYTR and nothing else";
  const Finished refused = run_parley("verify trace " + file);
  EXPECT_EQ(refused.status, 65);
  EXPECT_NE(refused.output.find(file + ": trace: expected version"), std::string::npos)
      << refused.output;
}

}  // namespace
}  // namespace parley::e2e

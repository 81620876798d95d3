// SPDX-License-Identifier: Apache-2.0
//
// `parley simulate --shard` and `--merge`, and the progress line of long commands.
#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::shard_test {
namespace {

using e2e::Finished;
using e2e::run_parley;
using testing::HasSubstr;

class ShardTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::string file(const std::string& name) const { return folder_ + '/' + name; }

  static std::string campaign(const std::string& deployment = "register.toml") {
    return "simulate " + source_root() + "/configs/" + deployment + " --seeds 7 --ticks 300";
  }
  static std::string program() { return build_root() + "/bin/parley "; }

  int run_shard(const std::string& shard, const std::string& name, const std::string& more = "") {
    return run_parley(campaign() + " --shard " + shard + " --report " + file(name) + more).status;
  }
  Finished merge(const std::string& names) const {
    return run_parley("simulate --merge " + file(names));
  }

 private:
  std::string folder_ = testing::TempDir() + "parley_shards.XXXXXX";
};

/// Each shard rounds its virtual time to milliseconds.
nlohmann::json without_times(const std::string& report) {
  nlohmann::json json = nlohmann::json::parse(report);
  for (const char* key : {"elapsed_ms", "machine_steps_per_second", "virtual_time_ms"}) {
    json.erase(key);
  }
  return json;
}

TEST_F(ShardTest, ShardsOfGnuParallelMergeToTheReportOfTheWholeCampaign) {
  if (!e2e::has_program("parallel")) GTEST_SKIP() << "GNU parallel is not installed";
  for (const auto& [deployment, numbers] :
       {std::pair{"register.toml", "0 1 2"}, std::pair{"paxos.toml", "3 2 1"}}) {
    const Finished whole = run_parley(campaign(deployment) + " --json", "");
    const Finished merged = e2e::run_shell("parallel " + program() + campaign(deployment) +
                                           " --json --shard {}/3 ::: " + numbers + " | " +
                                           program() + "simulate --json --merge -");
    EXPECT_EQ(merged.status, whole.status) << merged.output;
    EXPECT_EQ(without_times(merged.output), without_times(whole.output));
  }
}

TEST_F(ShardTest, AMissingShardIsUndecidedAndARepeatedOneCountsOnce) {
  ASSERT_EQ(run_shard("0/2", "a.json"), 0);
  ASSERT_EQ(run_shard("2/2", "b.json"), 0);
  const Finished half = merge("*.json");
  EXPECT_EQ(half.status, 3);
  EXPECT_THAT(half.output, HasSubstr("missing shards: 1\n"));
  EXPECT_THAT(half.output, HasSubstr("only 4 of 7 seeds ran"));
  ASSERT_EQ(run_shard("1/2", "c.json"), 0);
  const Finished whole = merge("*.json");
  EXPECT_EQ(whole.status, 0);
  EXPECT_THAT(whole.output, HasSubstr("7 seeds from 1"));
}

TEST_F(ShardTest, AViolationInOneShardFailsTheMerge) {
  std::ofstream{file("wrong.mommie")}
      << "PROGRAM Wrong;\nCONSTANT Set<Principal> N;\n"
         "ROLE Node : N {\n  VAR Bool done = FALSE;\n  INPUT go();\n"
         "  TRANSITION Go WHEN INPUT go() @@{ done <- TRUE; @@}\n}\n"
         "INVARIANT Idle == FORALL n IN N : NOT Node[n].done;\n";
  std::ofstream{file("wrong.toml")}
      << "schema = 1\n[deployment]\nname = 'wrong'\ndata_dir = 'v'\n"
         "[principals]\nn1 = { address = '127.0.0.1:1' }\n[[program]]\nname = 'wrong'\n"
         "source = 'wrong.mommie'\nconstants = { N = '*' }\nstore = 'memory'\n";
  const Finished shard = run_parley("simulate " + file("wrong.toml") +
                                    " --seeds 8 --shard 1/2 --report " + file("1.json"));
  ASSERT_EQ(shard.status, 1) << shard.output;
  const Finished merged = merge("1.json");
  EXPECT_EQ(merged.status, 1);
  EXPECT_THAT(merged.output, HasSubstr("Idle"));
  EXPECT_THAT(merged.output, HasSubstr("again:  parley simulate"));

  std::ofstream{file("wrong.mommie"), std::ios::app} << "INVARIANT Other == TRUE;\n";
  run_parley("simulate " + file("wrong.toml") + " --seeds 8 --shard 0/2 --report " +
             file("0.json"));
  EXPECT_THAT(merge("*.json").output, HasSubstr("different campaigns"));
}

TEST_F(ShardTest, ForeignAndDamagedReportsAreRefused) {
  ASSERT_EQ(run_shard("0/2", "a.json"), 0);
  ASSERT_EQ(run_shard("1/2", "b.json", " --faults none"), 0);
  const Finished mixed = merge("*.json");
  EXPECT_EQ(mixed.status, 65);
  EXPECT_THAT(mixed.output, HasSubstr("different campaigns"));
  for (const std::uintmax_t size : {std::filesystem::file_size(file("a.json")) / 2, 0UL}) {
    std::filesystem::resize_file(file("a.json"), size);
    EXPECT_EQ(merge("a.json").status, 65);
  }
  EXPECT_EQ(merge("absent.json").status, 74);
  for (const char* wrong : {"3/2", "0/0", "1", "a/2", "1/2x"}) {
    EXPECT_EQ(run_shard(wrong, "c.json"), 2) << wrong;
  }
}

TEST_F(ShardTest, ProgressAppearsOnlyOnATerminal) {
  if (!e2e::has_program("script")) GTEST_SKIP() << "script(1) is not installed";
  const std::string arguments =
      "simulate " + source_root() + "/configs/register.toml --seeds 100000000 --time-limit 2";
  const Finished terminal = e2e::run_shell("TERM=xterm script -qec \"" + program() + arguments +
                                           "\" /dev/null </dev/null");
  EXPECT_THAT(terminal.output, testing::ContainsRegex(":0[0-9]  [0-9]+ of 100000000 seeds"));
  EXPECT_THAT(run_parley(arguments).output, testing::Not(HasSubstr("\r")));
}

}  // namespace
}  // namespace parley::shard_test

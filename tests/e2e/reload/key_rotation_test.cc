// SPDX-License-Identifier: Apache-2.0
//
// `parley keys rotate`, and raising the key epoch by hand, on real processes.
#include "tests/e2e/program_fixture.h"
#include "tests/e2e/reload/loaded_cluster.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

class KeyRotationTest : public LoadedCluster {
 protected:
  void run_from(const std::string& node, const fs::path& deployment) {
    nodes_.insert_or_assign(
        node, Process{{"run", deployment.string(), "--node", node}, directory_ / (node + ".log")});
  }
};

TEST_F(KeyRotationTest, OneCommandRotatesASharedDirectoryAndTheOldKeysStopWorking) {
  const fs::path old = directory_ / "old";
  fs::create_directories(old / "var");
  fs::create_directories(old / "plugins");
  fs::copy(file(), old / "kv.toml");
  fs::copy(directory_ / "var/keys", old / "var/keys", fs::copy_options::recursive);
  IncrementLoad load{resp_};
  for (const char* epoch : {"2", "3"}) {
    const Finished rotated = run_parley("keys rotate " + file());
    ASSERT_EQ(rotated.status, 0) << rotated.output;
    ASSERT_TRUE(load.progresses());
    for (const std::string& node : names) {
      EXPECT_THAT(metrics(node), HasSubstr("\nparley_key_epoch " + std::string{epoch} + '\n'));
      EXPECT_THAT(metrics(node), HasSubstr("\nparley_key_epochs_accepted 1\n"));
    }
  }
  expect_nothing_lost(load);

  kill_hard("r3");
  run_from("r3", old / "kv.toml");
  EXPECT_TRUE(eventually([&] { return log_of("r3").contains("failed authentication"); }));
  EXPECT_EQ(http(metrics_["r3"], "GET", "/readyz").status, 503);
  kill_hard("r3");

  fs::copy(old / "kv.toml", directory_ / "stale.toml");
  const Finished stale = run_parley("run " + (directory_ / "stale.toml").string() + " --node r3");
  EXPECT_EQ(stale.status, 78);
  EXPECT_THAT(stale.output, HasSubstr("retired"));

  // The node last started with epoch 1, and recognises its data without those keys.
  for (const char* folder : {"epoch_1", "epoch_2"}) {
    fs::remove_all(directory_ / "var/keys/r3/hmac_sha256" / folder);
  }
  start("r3");
  EXPECT_TRUE(is_ready("r3"));
}

TEST_F(KeyRotationTest, TheEpochCanBeRaisedByRestartingOneNodeAtATime) {
  append("[keys]\nepoch = 2\n");
  ASSERT_EQ(run_parley("keys gen " + file()).status, 0);
  for (const std::string& node : names) {
    kill_hard(node);
    start(node);
    ASSERT_TRUE(is_ready(node)) << node;
    EXPECT_THAT(log_of(node), HasSubstr("--step retire"));
  }
  EXPECT_EQ(run_parley("keys rotate " + file() + " --step retire").status, 0);
  EXPECT_TRUE(shows("r1", "parley_key_epochs_accepted 1"));
  EXPECT_TRUE(serves("r1"));
}

/// Each node has a directory with its own copy of the file and only its own keys.
class SeparateHostsTest : public KeyRotationTest {
 protected:
  void SetUp() override {
    ASSERT_EQ(run_parley("keys gen " + file()).status, 0);
    for (const std::string& node : names) {
      fs::create_directories(directory_ / node / "var/keys");
      fs::create_directories(directory_ / node / "plugins");
      fs::copy(file(), directory_ / node / "kv.toml");
      copy_keys(node);
      run_from(node, directory_ / node / "kv.toml");
    }
    for (const std::string& node : names) ASSERT_TRUE(serves(node)) << node;
  }
  void copy_keys(const std::string& node) const {
    fs::copy(directory_ / "var/keys" / node, directory_ / node / "var/keys" / node,
             fs::copy_options::recursive | fs::copy_options::skip_existing);
  }
  Finished rotate_on(const std::string& host, const std::string& options) const {
    return run_parley("keys rotate " + (directory_ / host / "kv.toml").string() + ' ' + options);
  }
};

TEST_F(SeparateHostsTest, EachStepWaitsForTheOtherHosts) {
  IncrementLoad load{resp_};
  EXPECT_THAT(rotate_on("r1", "").output, HasSubstr("rotate in steps"));
  EXPECT_EQ(rotate_on("r1", "--step switch").status, 78);
  ASSERT_EQ(run_parley("keys rotate " + file() + " --step generate").status, 0);
  copy_keys("r1");
  copy_keys("r2");
  const Finished early = rotate_on("r1", "--step switch");
  EXPECT_EQ(early.status, 78);
  EXPECT_THAT(early.output, HasSubstr("does not accept key epoch 2"));
  copy_keys("r3");
  for (const std::string& node : names) ASSERT_TRUE(shows(node, "parley_key_epochs_accepted 2"));
  for (const std::string& host : names) {
    for (int repeat = 0; repeat < 2; ++repeat) {
      const Finished switched = rotate_on(host, "--step switch");
      ASSERT_EQ(switched.status, 0) << switched.output;
    }
    ASSERT_TRUE(load.progresses());
    if (host != "r3") {
      EXPECT_THAT(rotate_on(host, "--step retire").output, HasSubstr("does not use"));
    }
  }
  for (const std::string& host : names) {
    const Finished retired = rotate_on(host, "--step retire");
    ASSERT_EQ(retired.status, 0) << retired.output;
    ASSERT_TRUE(load.progresses());
    EXPECT_THAT(metrics(host), HasSubstr("\nparley_key_epoch 2\n"));
    EXPECT_THAT(metrics(host), HasSubstr("\nparley_key_epochs_accepted 1\n"));
  }
  expect_nothing_lost(load);
}

TEST_F(SeparateHostsTest, TheKeysOfAnotherClusterAreRefused) {
  fs::remove_all(directory_ / "r3/var/keys");
  const std::string own_file = (directory_ / "r3/kv.toml").string();
  ASSERT_EQ(run_parley("keys gen " + own_file).status, 0);
  const Finished refused = run_parley("reload " + own_file);
  EXPECT_EQ(refused.status, 78);
  EXPECT_THAT(refused.output, HasSubstr("restore this cluster's keys"));
  EXPECT_TRUE(serves("r3"));
}

class EvidenceRotationTest : public ProgramTest {
 protected:
  EvidenceRotationTest() : ProgramTest("letters", source_root() + "/tests/sim/") {
    const std::string source = source_root() + "/tests/fixtures/programs/letters.mommie";
    fs::copy(source, directory_ / "letters.mommie");
    std::string text = text_in(file());
    std::ofstream{file()} << text.replace(text.find(source), source.size(), "letters.mommie");
  }
};

TEST_F(EvidenceRotationTest, EvidenceConvictsUntilItsKeysAreRetired) {
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  ASSERT_EQ(submit("lie(7)", "n3").status, 0);
  const std::string evidence =
      (directory_ / "var/letters/n1/evidence/letters.OneClaim.n3").string();
  ASSERT_TRUE(hears("{\"evidence\":", "n1")) << events("n1");
  const std::string before = (directory_ / "before.toml").string();
  fs::copy(file(), before);
  for (const auto& [step, verdict] : {std::pair{"generate", 0}, {"switch", 0}, {"retire", 3}}) {
    const Finished done = run_parley("keys rotate " + file() + " --step " + step);
    ASSERT_EQ(done.status, 0) << done.output;
    EXPECT_EQ(run_parley("verify evidence " + file() + ' ' + evidence).status, verdict) << step;
  }
  EXPECT_EQ(run_parley("verify evidence " + before + ' ' + evidence).status, 0);

  // The program keeps running with the new keys, but its source cannot change.
  ASSERT_EQ(submit("write()", "n1").status, 0);
  EXPECT_TRUE(hears("{\"output\":\"confirmed(n2, 0)\"}", "n3")) << events("n3");
  std::ofstream{directory_ / "letters.mommie", std::ios::app} << '\n';
  EXPECT_THAT(run_parley("reload " + file()).output, HasSubstr("the text of its source"));
}

class EpochEditTest : public LoadedCluster {
 protected:
  void SetUp() override {}
};

TEST_F(EpochEditTest, OnlyTheEpochChangesInTheFile) {
  const std::string original = "\xEF\xBB\xBF" + text_in(file());
  const std::pair<std::string, std::string> endings[] = {
      {"# no final newline", "# no final newline\n\n[keys]\nepoch = 2\n"},
      {"[keys] # ours\r\n[log]\r\n", "[keys] # ours\r\nepoch = 2\r\n[log]\r\n"},
      {"[keys]\n  epoch=9# epoch = 1\n", "[keys]\n  epoch=10# epoch = 1\n"},
  };
  fs::permissions(file(), fs::perms{0640});
  for (const auto& [before, after] : endings) {
    std::ofstream{file()} << original << before;
    for (const char* step : {"generate", "switch --force"}) {
      const Finished done = run_parley("keys rotate " + file() + " --step " + step);
      EXPECT_EQ(done.status, 0) << done.output;
    }
    EXPECT_EQ(text_in(file()), original + after);
    EXPECT_EQ(fs::status(file()).permissions(), fs::perms{0640});
  }
}

}  // namespace
}  // namespace parley::e2e

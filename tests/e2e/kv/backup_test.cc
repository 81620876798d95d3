// SPDX-License-Identifier: Apache-2.0
//
// Continuous backups of real nodes.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/e2e/kv/kv_cluster.h"

namespace parley::e2e::backup_test {
namespace {

using ::testing::HasSubstr;

class ContinuousBackupTest : public KvCluster {
 protected:
  ContinuousBackupTest()
      : KvCluster("[backup]\ndirectory = \"backup\"\ninterval = \"200ms\"\nbase_every = \"2s\"\n") {
  }

  /// Seconds since 1970.
  static std::string now() { return run_shell("date +%s.%N | head -c 14").output; }
  bool covers(const std::string& node, const std::string& time) const {
    const std::string name = "parley_backup_restorable_timestamp_seconds{object=\"kv\"} ";
    return eventually([&] {
      const std::string page = http(metrics_.at(node), "GET", "/metrics").body;
      const std::size_t at = page.find(name);
      return at != std::string::npos && std::stod(page.substr(at + name.size())) > std::stod(time);
    });
  }
  /// A time that lies between the earlier and the later writes by any node's clock.
  std::string quiet_moment(const std::string& node) const {
    EXPECT_TRUE(covers(node, now()));
    const std::string time = now();
    EXPECT_TRUE(covers(node, time));
    return '@' + time;
  }
  Finished restore(const std::string& arguments) const {
    return run_parley("backup restore " + file() + " kv --to " + arguments);
  }
  void expect_restores(const std::string& arguments, const std::string& values) const {
    const Finished restored = restore(arguments + " --replace");
    EXPECT_EQ(restored.status, 0) << restored.output;
    EXPECT_EQ(cli("r1", "MGET a b").output, values) << arguments;
  }
};

TEST_F(ContinuousBackupTest, UndoesFlushallAndARestoreAcrossTheFailureOfEveryNode) {
  std::vector<std::string> moments;
  for (const std::string& victim : names) {
    const std::string survivor = victim == "r1" ? "r2" : "r1";
    kill_hard(victim);
    ASSERT_TRUE(serves(survivor));
    cli(survivor, "INCR a");
    cli(survivor, "EVAL \"return redis.call([[incrby]], [[b]], 10)\" 0");
    moments.push_back(quiet_moment(survivor));
    start(victim);
    ASSERT_TRUE(serves(victim));
  }
  ASSERT_EQ(cli("r1", "FLUSHALL").output, "OK\n");
  const std::string flushed = quiet_moment("r1");
  EXPECT_EQ(restore(moments[0]).status, 78) << "without --replace";
  EXPECT_EQ(restore(moments[0] + " --node r1 --replace").status, 65) << "it was down";
  expect_restores(moments[0], "1\n10\n");
  const std::string restored = quiet_moment("r1");
  expect_restores(moments[2], "3\n30\n");
  expect_restores(flushed, "\n\n");
  expect_restores(restored, "1\n10\n");
  const Finished verified = run_parley("backup verify " + file());
  EXPECT_EQ(verified.status, 0) << verified.output;
}

TEST_F(ContinuousBackupTest, ListsActionsAndRestoresTheStateJustBeforeEach) {
  ASSERT_TRUE(eventually([&] { return cli("r1", "PARLEY.PAUSED").output.starts_with("0\n"); }));
  for (const std::string& node : names) quiet_moment(node);
  // One node of the three leads. The writes of a pipeline share their millisecond and log entry.
  const std::string flushes[] = {"FLUSHALL", "MULTI\r\nSET a no\r\nFLUSHDB\r\nEXEC",
                                 "EVAL \"redis.call('set', 'a', 'no') redis.call('flushall')\" 0"};
  for (std::size_t i = 0; i < names.size(); ++i) {
    throw_bytes(resp_.at(names[i]), "MSET a " + names[i] + " b 2\r\n" + flushes[i] +
                                        "\r\nFLUSHALL wrong\r\nSET b later\r\nQUIT\r\n");
  }
  expect_restores(quiet_moment("r1"), "\nlater\n");
  cli("r1", "SET a last");
  ASSERT_EQ(run_parley("apply " + file() + " --renew kv").status, 0);
  cli("r1", "SET a applied");
  for (const std::string& node : names) quiet_moment(node);
  const nlohmann::json listed =
      nlohmann::json::parse(run_parley("backup list --json " + file(), "").output)["objects"][0];
  const std::vector<std::pair<std::string, std::string>> expected{
      {"FLUSHALL", "r1\n2\n"},
      {"FLUSHDB", "r2\n2\n"},
      {"script: FLUSHALL", "r3\n2\n"},
      {"import or restore", "\nlater\n"},
      {"apply revision 1", "last\nlater\n"}};
  ASSERT_EQ(listed["actions"].size(), expected.size()) << listed;
  const std::string flush = listed["actions"][0]["restore"];
  for (const std::string& node : names) {
    EXPECT_THAT(log_of(node), ::testing::ContainsRegex("user=default address=127.0.0.1:[0-9]+ "
                                                       "outcome=done object=kv db=0 restore=" +
                                                       flush));
    EXPECT_THAT(http(metrics_.at(node), "GET", "/status").body, ::testing::Not(HasSubstr("audit")));
  }
  const std::string logs = log_of("r1") + log_of("r2") + log_of("r3");
  EXPECT_THAT(logs, HasSubstr("outcome=done object=kv action=restore"));
  EXPECT_THAT(logs, HasSubstr("outcome=accepted action=apply revision 1"));

  for (const std::string& node : names) {
    kill_hard(node);
    std::filesystem::remove_all(folder() / "var" / node);
  }
  for (const std::string& node : names) start(node);
  ASSERT_TRUE(serves("r1"));
  const std::string lost = " --cluster " + listed["cluster"].get<std::string>();
  for (std::size_t i = 0; i < expected.size(); ++i) {
    EXPECT_EQ(listed["actions"][i]["action"], expected[i].first);
    expect_restores(listed["actions"][i]["restore"].get<std::string>() + lost, expected[i].second);
  }
  EXPECT_EQ(restore(flush.substr(0, flush.size() - 12) + "000000000001 --replace" + lost).status,
            65);
}

TEST_F(ContinuousBackupTest, RestoresUsersOnlyToAStoreWithoutAnyAndSaysSo) {
  ASSERT_TRUE(eventually([&] { return cli("r1", "ACL SETUSER old").output == "OK\n"; }));
  const std::string moment = quiet_moment("r1");
  cli("r1", "ACL DELUSER old");
  cli("r1", "ACL SETUSER new");
  EXPECT_THAT(restore(moment + " --replace").output, HasSubstr("only if the store had none"));
  EXPECT_EQ(cli("r1", "ACL USERS").output, "default\nnew\n");
  cli("r1", "ACL DELUSER new");
  EXPECT_EQ(restore(moment + " --replace").status, 0);
  EXPECT_EQ(cli("r1", "ACL USERS").output, "default\nold\n");
}

TEST_F(ContinuousBackupTest, TheStoreServesWhileItsBackupFailsAndTheBackupResumes) {
  const std::string uncovered = quiet_moment("r1");
  ASSERT_TRUE(eventually([&] {
    return run_shell("cd " + folder().string() + " && rm -rf backup && echo >backup").status == 0;
  }));
  ASSERT_TRUE(eventually([&] { return log_of("r1").contains("is interrupted"); }));
  EXPECT_EQ(cli("r1", "MSET a 1 b 2").output, "OK\n");
  EXPECT_EQ(run_parley("backup verify " + file()).status, 1);
  std::filesystem::remove(folder() / "backup");
  const std::string resumed = quiet_moment("r1");
  EXPECT_THAT(restore(uncovered + " --replace").output, HasSubstr("does not cover"));
  cli("r1", "FLUSHALL");
  expect_restores(resumed, "1\n2\n");
}

TEST_F(ContinuousBackupTest, CoversTheTimesBeforeAndAfterAHandover) {
  cli("r1", "SET a 1");
  const std::string before = quiet_moment("r1");
  const Finished applied = run_parley("apply " + file() + " --renew kv");
  ASSERT_EQ(applied.status, 0) << applied.output;
  cli("r1", "SET b 2");
  const std::string after = quiet_moment("r1");
  expect_restores(before, "1\n\n");
  expect_restores(after, "1\n2\n");
}

TEST_F(ContinuousBackupTest, RebuildsALostClusterFromItsBackupAlone) {
  cli("r1", "MSET a 1 b 2");
  const std::string moment = quiet_moment("r1");
  const std::string listed = run_parley("backup list " + file()).output;
  const std::string lost = listed.substr(listed.find("cluster ") + 8, 16);
  const std::size_t at = listed.find("deployment files: ");
  ASSERT_NE(at, std::string::npos) << listed;
  const std::string archive = listed.substr(at + 18, listed.find('\n', at) - at - 18);
  EXPECT_EQ(run_shell("tar -xOf " + archive + " parley.toml | cmp - " + file()).status, 0);
  for (const std::string& node : names) {
    kill_hard(node);
    std::filesystem::remove_all(folder() / "var" / node);
  }
  for (const std::string& node : names) start(node);
  ASSERT_TRUE(serves("r1"));
  quiet_moment("r1");
  const Finished asked = restore("latest --replace");
  EXPECT_EQ(asked.status, 78);
  EXPECT_THAT(asked.output, HasSubstr("cluster " + lost));
  expect_restores(moment, "1\n2\n");
  cli("r1", "SET a later");
  EXPECT_EQ(restore(moment + " --replace").status, 78);
  expect_restores("latest --accept-loss --cluster " + lost, "1\n2\n");
}

TEST_F(ContinuousBackupTest, ARestoreThatFallsShortNeedsConsent) {
  cli("r1", "SET a 1");
  quiet_moment("r1");
  const std::string copy = (folder() / "copy").string();
  cli("r1", "SET b lost-with-its-tail");
  quiet_moment("r1");
  for (const std::string& node : names) kill_hard(node);
  // Later bases have the key too.
  ASSERT_EQ(
      run_shell("grep -rl lost-with-its-tail " + (folder() / "backup").string() + " | xargs rm")
          .status,
      0);
  const Finished verified = run_parley("backup verify " + file());
  EXPECT_EQ(verified.status, 1);
  EXPECT_THAT(verified.output, HasSubstr("it is missing"));
  EXPECT_THAT(verified.output, HasSubstr("gap from"));
  EXPECT_EQ(restore("latest --output " + copy).status, 65);
  EXPECT_FALSE(std::filesystem::exists(copy));
  for (const std::string& node : names) std::filesystem::remove_all(folder() / "var" / node);
  EXPECT_EQ(restore("latest --accept-loss --output " + copy).status, 0);
}

TEST_F(ContinuousBackupTest, RestoresTheFilesOfEveryFormat) {
  for (const char* format : {"10", "12", "21"}) {
    const std::string from =
        " --from " + source_root() + "/tests/fixtures/format_" + format + "/backup";
    EXPECT_EQ(run_parley("backup verify " + file() + from).status, 0);
    cli("r1", "FLUSHALL");
    expect_restores("latest" + from, "base\ntail\n");
  }
}

}  // namespace
}  // namespace parley::e2e::backup_test

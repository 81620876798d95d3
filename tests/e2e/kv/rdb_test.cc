// SPDX-License-Identifier: Apache-2.0
//
// Data goes from a real redis-server into a cluster and back, by every way that exists.
#include <gmock/gmock.h>

#include "tests/e2e/kv/kv_cluster.h"
#include "tests/e2e/kv/redis_server.h"

namespace parley::e2e::rdb_test {
namespace {

using ::testing::HasSubstr;

/// Values that are too large for the packed encodings, or need several blocks.
constexpr const char* large_values = R"lua(
for i = 1, 700 do
  local word = string.rep('w', i % 90) .. i
  redis.call('rpush', 'big_list', word, i * i * i * i * (i % 2 * 2 - 1))
  redis.call('sadd', 'big_set', word)
  redis.call('zadd', 'big_ranking', i / 7, word)
  redis.call('hset', 'big_hash', word, i)
  redis.call('xadd', 'big_stream', i * i * i .. '-' .. 700 - i, 'f' .. i % 50 - i % 5, word)
  if i % 9 == 0 then redis.call('xdel', 'big_stream', i * i * i .. '-' .. 700 - i) end
end
for _, size in ipairs({125, 126, 4095, 4096, 16377, 16378, 16379, 70000}) do
  redis.call('rpush', 'big_list', string.rep('x', size))
  redis.call('xadd', 'big_stream', '*', 'f', string.rep('x', size))
end
redis.call('xgroup', 'create', 'big_stream', 'g', '0')
redis.call('xreadgroup', 'group', 'g', 'c', 'count', 300, 'streams', 'big_stream', '>')
redis.call('xgroup', 'create', 'empty_stream', 'g', '$', 'mkstream')
redis.call('set', 'big_text', string.rep('text', 60000))
)lua";

constexpr const char* ordered_reads = R"(DBSIZE
MGET text number compressed expiring big_text
LRANGE list 0 -1
LRANGE big_list 0 -1
SMEMBERS integers
SORT big_set ALPHA
ZRANGE ranking 0 -1 WITHSCORES
ZRANGE long_ranking 0 -1 WITHSCORES
ZRANGE big_ranking 0 -1 WITHSCORES
HGETALL hash
HGETALL long_hash
HLEN big_hash
HMGET big_hash w1 630 ww632
XREVRANGE big_stream + -
XINFO STREAM stream FULL
XINFO STREAM empty_stream FULL
XINFO GROUPS big_stream
XPENDING big_stream g
)";

class RdbTest : public KvCluster {
 protected:
  void SetUp() override {
    if (!has_program("redis-server")) GTEST_SKIP() << "SKIPPED: redis-server is not here";
    KvCluster::SetUp();
    std::ofstream{directory_ / "large.lua"} << large_values;
    std::ofstream{directory_ / "reads"} << ordered_reads;
    source_.emplace(folder("source"));
    shell(redis("source") + " <" + source_root() + "/tests/fixtures/rdb/commands.txt");
    ASSERT_EQ(shell(redis("source") + " --eval large.lua"), "\n");
    std::ofstream{directory_ / "library.lua"}
        << "#!lua name=library\nredis.register_function('answer', function() return 42 end)";
    ASSERT_EQ(shell(redis("source") + " -x FUNCTION LOAD <library.lua"), "library\n");
    ASSERT_EQ(shell(redis("source") + " SAVE"), "OK\n");
  }

  std::filesystem::path folder(const std::string& name) const {
    std::filesystem::create_directory(directory_ / name);
    return directory_ / name;
  }
  /// The line must have no single quotes.
  std::string shell(const std::string& line) const {
    return run_shell("cd " + directory_.string() + " && { " + line + "; } 2>&1").output;
  }
  static std::string redis(const std::string& name) {
    return "redis-cli -s " + name + "/redis.sock";
  }
  std::string node(const std::string& name) const { return "redis-cli -p " + port(name); }
  Finished objects(const std::string& verb, const std::string& path) const {
    return run_parley("objects " + verb + ' ' + file() + " kv " + (directory_ / path).string());
  }

  void expect_same_keys(const std::string& client) const {
    const std::string expected = shell(redis("source") + " <reads");
    ASSERT_GT(expected.size(), 500'000U);
    EXPECT_TRUE(shell(client + " <reads") == expected) << client;
  }
  void expect_same_data(const std::string& client) const {
    expect_same_keys(client);
    EXPECT_EQ(shell(client + " PEXPIRETIME expiring"), "99999999999999\n");
    EXPECT_EQ(shell(client + " FCALL answer 0"), "42\n");
    EXPECT_EQ(shell(client + " -n 15 GET last"), "database\n");
  }
  void expect_redis_loads(const std::string& name) const {
    EXPECT_THAT(shell("redis-check-rdb " + name + "/dump.rdb"), HasSubstr("RDB looks OK"));
    const RedisServer server{folder(name)};
    ASSERT_TRUE(eventually([&] { return shell(redis(name) + " PING") == "PONG\n"; }));
    expect_same_data(redis(name));
  }
  void copy_keys(const std::string& from, const std::string& to) const {
    EXPECT_EQ(shell("for key in $(" + from + " KEYS \\*); do " + from + " -D \"\" DUMP $key | " +
                    to + " -x RESTORE $key 0; done | sort -u"),
              "OK\n");
  }

  void write_to_source(const std::string& lines) const {
    std::ofstream{directory_ / "writes"} << lines;
    EXPECT_THAT(shell(redis("source") + " <writes"), ::testing::Not(HasSubstr("ERR")));
  }
  void follow(const std::string& diskless) {
    write_to_source("CONFIG SET repl-diskless-sync-delay 0 repl-diskless-sync " + diskless);
    follower_.emplace(
        std::vector<std::string>{"objects", "import", file(), "kv", "--follow",
                                 "unix://" + (directory_ / "source/redis.sock").string()},
        directory_ / "follower.log");
    ASSERT_TRUE(follower_says("lag 0 bytes")) << follower_->output();
  }
  bool follower_says(const std::string& text) const {
    return eventually([&] { return follower_->output().contains(text); });
  }

  std::optional<Process> follower_;
  std::optional<RedisServer> source_;
};

TEST_F(RdbTest, AFileOfRedisIsImportedExportedAndDownloaded) {
  const Finished imported = objects("import", "source/dump.rdb");
  ASSERT_EQ(imported.status, 0) << imported.output;
  EXPECT_THAT(imported.output, HasSubstr("20 keys"));
  expect_same_data(node("r2"));

  folder("exported");
  EXPECT_THAT(objects("export", "exported/dump.rdb").output, HasSubstr("the stream 'big_stream'"));
  expect_redis_loads("exported");
  ASSERT_EQ(objects("export --format rdb-wide", "exported/dump.rdb").status, 0);
  expect_redis_loads("exported");

  // Each node sends the write that was acknowledged last, whichever node leads.
  folder("downloaded");
  for (const std::string& name : names) {
    ASSERT_EQ(shell(node("r1") + " -n 3 SET latest written-for-" + name), "OK\n");
    EXPECT_THAT(shell(node(name) + " --rdb downloaded/dump.rdb"), HasSubstr("with success"));
    EXPECT_EQ(shell("grep -ac written-for-" + name + " downloaded/dump.rdb"), "1\n");
  }
  expect_redis_loads("downloaded");

  shell("head -c 30000 source/dump.rdb >cut.rdb");
  const Finished cut = objects("import --replace", "cut.rdb");
  EXPECT_EQ(cut.status, 65);
  EXPECT_THAT(cut.output, HasSubstr("truncated"));
  expect_same_data(node("r3"));
}

TEST_F(RdbTest, PayloadsOfDumpAreRestoredInBothDirections) {
  copy_keys(redis("source"), node("r1"));
  expect_same_keys(node("r2"));
  const RedisServer target{folder("target")};
  ASSERT_EQ(shell(redis("target") + " CONFIG SET sanitize-dump-payload yes"), "OK\n");
  copy_keys(node("r3"), redis("target"));
  expect_same_keys(redis("target"));
}

TEST_F(RdbTest, AppendOnlyFilesAreReplayedWithoutExpiringKeysOnTheWay) {
  write_to_source("CONFIG SET appendfsync always aof-timestamp-enabled yes appendonly yes");
  ASSERT_TRUE(eventually(
      [&] { return shell("cat source/appendonlydir/*.manifest | grep -c seq") == "2\n"; }));
  write_to_source(
      "SELECT 3\nMULTI\nSET kept 1 PX 50\nINCR kept\nPERSIST kept\nEXEC\n"
      "XADD s MAXLEN ~ 9 LIMIT 100 * limit 1\n"
      "SET gone 1 PX 1\nMULTI\nSET cut 1\nINCR cut\nEXEC\n");
  shell(
      "cp -r source/appendonlydir whole; cat whole/*.rdb >single.aof; "
      "grep -av ^#TS whole/*.incr.aof | sed /^cut/q >>single.aof");
  const std::map<std::string, std::string> values{{"whole", "2\n\n2\n"}, {"single.aof", "2\n\n\n"}};
  for (const auto& [path, expected] : values) {
    const Finished imported = objects("import --replace", path);
    ASSERT_EQ(imported.status, 0) << imported.output;
    EXPECT_EQ(!imported.output.contains("warning"), path == "whole");
    expect_same_data(node("r2"));
    EXPECT_EQ(shell(node("r2") + " -n 3 MGET kept gone cut"), expected);
  }
  EXPECT_THAT(objects("import --replace", "whole/*.incr.aof").output, HasSubstr("only a part"));
  shell("echo JSON.SET document . 1 | tee -a whole/*.incr.aof");
  EXPECT_THAT(objects("import --replace", "whole").output, HasSubstr("'json.set' on 'document'"));
  shell("rm whole/*.incr.aof");
  EXPECT_EQ(objects("import --replace", "whole").status, 74);
}

TEST_F(RdbTest, ALiveServerIsFollowedThroughBreaksOnBothSides) {
  ASSERT_NO_FATAL_FAILURE(follow("yes"));
  write_to_source("SELECT 3\nINCR count\nCLIENT KILL TYPE replica\nINCR count\n");
  ASSERT_TRUE(follower_says("resumed without a new snapshot"));
  EXPECT_THAT(shell(redis("source") + " INFO replication"), HasSubstr(",offset=0,"))
      << "FAILOVER could choose the follower";
  // These writes reach the cluster after the deadline that the server has removed in time.
  follower_->signal(SIGSTOP);
  write_to_source(
      "SELECT 3\nMULTI\nRPUSH late a\nPEXPIRE late 300\nRPUSH late b\nPERSIST late\n"
      "RENAME late renamed\nMOVE renamed 4\nEXEC\nSET clock 1 PX 400\nINCR count\n");
  ASSERT_TRUE(eventually([&] { return shell(redis("source") + " -n 3 EXISTS clock") == "0\n"; }));
  kill_hard("r1");
  follower_->signal(SIGCONT);
  follower_->signal(SIGINT);
  EXPECT_EQ(follower_->wait(), 0);
  EXPECT_THAT(follower_->output(), HasSubstr("are equal: 22 keys"));
  EXPECT_THAT(follower_->output(), ::testing::Not(HasSubstr("copying all data again")));
  expect_same_data(node("r2"));
  EXPECT_EQ(shell(node("r2") + " -n 3 GET count"), "3\n");
  EXPECT_EQ(shell(node("r2") + " -n 4 LRANGE renamed 0 -1"), "a\nb\n");
}

TEST_F(RdbTest, FollowingEndsByNamingTheKeysThatDiffer) {
  ASSERT_NO_FATAL_FAILURE(follow("no"));
  const std::map<std::string, std::string> changes{
      {"LSET big_list 1300 x", "'big_list' in database 0 has another value"},
      {"ZINCRBY big_ranking 1e-9 w1", "'big_ranking'"},
      {"HSET big_hash w1 x", "'big_hash'"},
      {"SREM big_set w1", "'big_set'"},
      {"XACK big_stream g 27000000-400", "'big_stream'"},
      {"PERSIST expiring", "has another deadline"},
      {"DEL text", "is missing in the cluster"},
      {"-n 9 SET extra 1", "exists only in the cluster"},
      {"FUNCTION FLUSH", "functions differ"}};
  for (const auto& [command, report] : changes) cli("r1", command);
  follower_->signal(SIGTERM);
  EXPECT_EQ(follower_->wait(), 1);
  for (const auto& [command, report] : changes) EXPECT_THAT(follower_->output(), HasSubstr(report));
}

}  // namespace
}  // namespace parley::e2e::rdb_test

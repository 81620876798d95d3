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

  std::optional<RedisServer> source_;
};

TEST_F(RdbTest, AFileOfRedisIsImportedExportedAndDownloaded) {
  const Finished imported = objects("import", "source/dump.rdb");
  ASSERT_EQ(imported.status, 0) << imported.output;
  EXPECT_THAT(imported.output, HasSubstr("20 keys"));
  expect_same_data(node("r2"));

  folder("exported");
  ASSERT_EQ(objects("export", "exported/dump.rdb").status, 0);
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

}  // namespace
}  // namespace parley::e2e::rdb_test

// SPDX-License-Identifier: Apache-2.0
//
// Counts the allocations of commands on collections of 5 to 1,000 elements. A command that builds
// or copies its collection allocates for each element, so these counts find it without timing.
#include <gtest/gtest.h>

#include "core/objects/cluster_settings.h"
#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/words.h"
#include "tests/unit/budget/allocations.h"
#include "tests/unit/kv/direct_node.h"

namespace parley::kv::allocation_counts_test {
namespace {

constexpr std::size_t collection_sizes[] = {
    5, 25, packed_elements_max - 1, packed_elements_max + 8, 200, 1'000};

Bytes method_of(const std::string& line) {
  return encode_command({1, split_words(line).value()});
}

/// A restored store has no caches, like one whose clients use many keys in turn.
Bytes snapshot_with(std::size_t size) {
  KeyValues store;
  store.set_cluster_version(cluster_version_supported);
  for (std::size_t i = 0; i < size; ++i) {
    for (std::string line :
         {"hset h m# #", "sadd s m#", "zadd z # m#", "rpush l m#", "pfadd p m#",
          "xadd x 1-# field value-of-20-bytes-#", "set key-of-20-bytes-# value-of-20-bytes-#"}) {
      for (std::size_t at = 0; (at = line.find('#')) != std::string::npos;)
        line.replace(at, 1, std::to_string(i));
      store.apply(method_of(line));
    }
  }
  Bytes snapshot;
  store.snapshot(snapshot);
  return snapshot;
}

TEST(AllocationCountsTest, NoCommandAllocatesForEachElementOfItsCollection) {
  // It includes decoding the method, encoding the reply, and splitting a node of a tree.
  constexpr std::size_t blocks_max = 16;
  constexpr const char* lines[] = {"hget h m3",
                                   "hmget h m1 m3",
                                   "hexists h m3",
                                   "hstrlen h m3",
                                   "hlen h",
                                   "hgetall h",
                                   "hkeys h",
                                   "hvals h",
                                   "hrandfield h",
                                   "httl h fields 1 m3",
                                   "hset h m3 value",
                                   "hset h new value",
                                   "hsetnx h new 1",
                                   "hincrby h m3 1",
                                   "hdel h m3",
                                   "hgetdel h fields 1 m3",
                                   "hsetex h fields 1 m3 1",
                                   "hset other a 1 b 2 c 3 d 4 e 5 f 6 g 7 h 8 i 9 j 10 k 11 l 12",
                                   "sismember s m3",
                                   "smismember s m1 m3",
                                   "scard s",
                                   "smembers s",
                                   "srandmember s",
                                   "sadd s m3",
                                   "sadd s new",
                                   "srem s m3",
                                   "spop s",
                                   "smove s other m3",
                                   "zscore z m3",
                                   "zmscore z m1 m3",
                                   "zrank z m3",
                                   "zcount z 1 3",
                                   "zrange z 0 -1",
                                   "zrangebyscore z 1 2 withscores",
                                   "zrangebylex z - + limit 0 2",
                                   "zrandmember z",
                                   "zadd z 9 m3",
                                   "zadd z 2 new",
                                   "zincrby z 1 m3",
                                   "zrem z m3",
                                   "zpopmin z",
                                   "bzpopmax z 0",
                                   "zremrangebyscore z 0 2",
                                   "zremrangebyrank z 0 -1",
                                   "geoadd z 1 1 new",
                                   "geopos z m3",
                                   "lindex l 3",
                                   "lrange l 0 -1",
                                   "rpush l new",
                                   "lpop l",
                                   "lset l 3 new",
                                   "pfadd p new"};
  for (const std::size_t size : collection_sizes) {
    const Bytes snapshot = snapshot_with(size);
    for (const char* const line : lines) {
      KeyValues store;
      store.set_cluster_version(cluster_version_supported);
      ASSERT_TRUE(store.restore(snapshot));
      const Bytes method = method_of(line);
      const std::size_t before = allocated_blocks;
      const Bytes result = store.apply(method);
      EXPECT_LE(allocated_blocks - before, blocks_max) << line << " with " << size << " elements";
      EXPECT_FALSE(is_failure(decode_command_reply(result).value())) << line;
    }
  }
}

// Goal: no rule is parsed, and no question is encoded, for a command that a user has sent before.
TEST(AllocationCountsTest, AUsersCommandAllocatesNoMoreThanTheDefaultUsers) {
  resp::test::DirectNode node{KeyValues{}, true};
  ASSERT_EQ(node.say({split_words("ACL SETUSER shop on >secret ~other:* ~shop:* &shop:* +@all "
                                  "-@dangerous -scan -client|tracking +info")
                          .value()}),
            "+OK\r\n");
  for (const char* line : {"get shop:1", "mget shop:1 shop:2", "set shop:1 v", "hset shop:2 f v"}) {
    const std::string request = resp::test::DirectNode::request_of({split_words(line).value()});
    const auto blocks = [&] {
      for (int i = 0; i < 3; ++i) node.serve(request);
      const std::size_t before = allocated_blocks;
      EXPECT_NE(node.serve(request).at(0), '-') << line;
      return allocated_blocks - before;
    };
    node.reconnect();
    const std::size_t as_default = blocks();
    ASSERT_EQ(node.say({{"AUTH", "shop", "secret"}}), "+OK\r\n");
    EXPECT_LE(blocks(), as_default) << line;
  }
}

// Goal: a lookup among the blocked clients builds its name once, and no job looks for more of them.
TEST(AllocationCountsTest, AJobForAnIdleWorkerAllocatesTheSameBesideManyWorkers) {
  constexpr std::size_t blocks_max = 40;
  const auto logged = [](const std::string& line) {
    return encode_command({1 | stamp_deferrable_bit, split_words(line).value()});
  };
  const auto attempt = [&](std::size_t worker) {
    return logged("parley.wait 1234567890123456789:" + std::to_string(worker) +
                  " 60000 0 1000 brpop jobs 0");
  };
  for (const std::size_t workers : collection_sizes) {
    KeyValues store;
    store.set_cluster_version(cluster_version_supported);
    for (std::size_t worker = 0; worker < workers; ++worker) store.apply(attempt(worker));
    const Bytes push = logged("lpush jobs mail");
    const Bytes pop = attempt(0);
    const std::size_t before = allocated_blocks;
    store.apply(push);
    const Bytes job = store.apply(pop);
    const Bytes nothing = store.apply(pop);
    EXPECT_LE(allocated_blocks - before, blocks_max) << workers << " workers";
    EXPECT_EQ(store.describe(job), "1) \"jobs\"\n2) \"mail\"");
    EXPECT_EQ(store.describe(nothing), "(nil)");
  }
}

// Goal: from the request's bytes to the reply's, a direct read builds no call and no reply value.
TEST(AllocationCountsTest, ADirectReadAllocatesAtMostItsSelectionOfElements) {
  constexpr std::pair<const char*, std::size_t> reads[] = {
      {"get key-of-20-bytes-1", 0},
      {"get absent", 0},
      {"mget key-of-20-bytes-1 absent key-of-20-bytes-2", 0},
      {"getrange key-of-20-bytes-1 0 -1", 0},
      {"exists key-of-20-bytes-1", 0},
      {"hget h m3", 0},
      {"sismember s m3", 0},
      {"zscore z m3", 0},
      {"lindex l 3", 0},
      {"xrange x - +", 0},
      {"xrevrange x + -", 1},
      {"hmget h m1 m3", 1},
      {"hgetall h", 2},
      {"smembers s", 2},
      {"lrange l 0 -1", 1},
      {"zrange z 0 -1 withscores", 1},
      {"scan 0 count 1000", 16}};  // Its vector of entries grows.
  for (const std::size_t size : collection_sizes) {
    KeyValues store;
    store.set_cluster_version(cluster_version_supported);
    ASSERT_TRUE(store.restore(snapshot_with(size)));
    resp::test::DirectNode node{store, true};
    for (const auto& [line, blocks_max] : reads) {
      const std::string request = resp::test::DirectNode::request_of({split_words(line).value()});
      node.serve(request);  // The connection's buffers grow.
      const std::size_t before = allocated_blocks;
      const char type = node.serve(request).at(0);
      EXPECT_LE(allocated_blocks - before, blocks_max) << line << " with " << size << " elements";
      EXPECT_NE(type, '-') << line;
    }
    EXPECT_EQ(node.calls, 0);
  }
}

}  // namespace
}  // namespace parley::kv::allocation_counts_test

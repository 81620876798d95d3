// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include "apps/kv/command_words.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::server_commands_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
class ServerCommandsTest : public test::SessionNode {};

TEST_F(ServerCommandsTest, DiscoveryNamesTheLeader) {
  EXPECT_EQ(say(0, "SENTINEL get-master-addr-by-name shop"), "*2 $8 10.0.0.2 $4 6379");
  EXPECT_EQ(say(0, "SENTINEL get-master-addr-by-name other"), "*-1");
  EXPECT_THAT(say(0, "SENTINEL MASTER other"), StartsWith("-ERR No such master"));
  EXPECT_THAT(say(0, "SENTINEL REPLICAS mymaster"), HasSubstr("s_down,slave"));
  EXPECT_THAT(say(0, "CLUSTER SLOTS"), AllOf(StartsWith("*1 *4 :0 :16383 *4 $8 10.0.0.2 :6379 $40"),
                                             Not(HasSubstr("10.0.0.3"))));
  EXPECT_THAT(say(0, "CLUSTER NODES"),
              HasSubstr("10.0.0.2:6379@0 master - 0 0 0 connected 0-16383"));
  EXPECT_EQ(say(0, "ROLE; WAIT 2 0; READONLY"), "*3 $6 master :0 *0 :1 +OK");
  EXPECT_NE(view.id_of(view.nodes[0]), view.id_of(view.nodes[1]));
}

TEST_F(ServerCommandsTest, ANodeThatIsNotReadyIsNoMaster) {
  view.unready_because = "no quorum";
  EXPECT_EQ(say(0, "SENTINEL get-master-addr-by-name shop"), "*-1");
  EXPECT_THAT(say(0, "SENTINEL MASTERS"), HasSubstr("s_down,o_down"));
  EXPECT_EQ(say(0, "CLUSTER SHARDS"), "-CLUSTERDOWN no quorum (MASTERDOWN)");
  EXPECT_THAT(say(0, "CLUSTER INFO"), HasSubstr("cluster_state:fail"));
  for (const char* command : {"ROLE", "HELLO", "INFO"}) {
    EXPECT_THAT(say(0, command), AllOf(Not(HasSubstr("master ")), Not(StartsWith("-"))));
  }
}

TEST_F(ServerCommandsTest, KeySlotsAreThoseOfRedisCluster) {
  EXPECT_EQ(say(0, "CLUSTER KEYSLOT 123456789; CLUSTER KEYSLOT a{123456789}b{c}"), ":12739 :12739");
  EXPECT_NE(say(0, "CLUSTER KEYSLOT {}a"), say(0, "CLUSTER KEYSLOT {}b"));
}

TEST_F(ServerCommandsTest, InfoCountsKeysThatTheReplicaDoesNotHaveYet) {
  lags = true;
  say(0, "SET a 1; SELECT 3; SET b 1 EX 100");
  EXPECT_THAT(say(0, "INFO keyspace"),
              HasSubstr("db0:keys=1,expires=0,avg_ttl=0 db3:keys=1,expires=1,avg_ttl=0"));
}

TEST_F(ServerCommandsTest, ConfigSetRefusesWhatWouldHaveNoEffect) {
  EXPECT_EQ(say(0, "CONFIG SET maxmemory-policy noeviction list-max-ziplist-size 5"), "+OK");
  EXPECT_THAT(say(0, "CONFIG SET list-max-ziplist-size 6 maxmemory 1"), HasSubstr("memory_quota"));
  EXPECT_EQ(say(0, "CONFIG GET list-max-listpack-size"), "*2 $22 list-max-listpack-size $1 5");
  EXPECT_THAT(say(0, "CONFIG SET notify-keyspace-events KA"), StartsWith("-ERR CONFIG SET failed"));
  EXPECT_THAT(say(0, "CONFIG SET frob 1"), StartsWith("-ERR Unknown option"));
  EXPECT_THAT(say(0, "CONFIG FROB"), StartsWith("-ERR unknown subcommand"));
}

class CacheCommandsTest : public test::SessionNode {
 protected:
  CacheCommandsTest() : SessionNode(kv::version_with_eviction) {}
};

TEST_F(CacheCommandsTest, InfoReportsThePolicyOfTheConnectionsDatabaseAndTheReadsOfCaches) {
  EXPECT_THAT(say(0, "INFO"), HasSubstr("evicted_keys:0 keyspace_hits:0 "));
  EXPECT_THAT(say(0, "CONFIG SET maxmemory-policy allkeys-lfu"), HasSubstr("maxmemory-databases"));
  EXPECT_EQ(say(0, "CONFIG SET maxmemory-databases 1 maxmemory-policy allkeys-lfu"), "+OK");
  EXPECT_THAT(say(0, "CONFIG GET maxmemory-policy"), HasSubstr("allkeys-lfu"));
  EXPECT_THAT(say(0, "GET a; INFO memory"), HasSubstr("maxmemory_policy:noeviction"));
  say(1, "SELECT 1; SET a 1");
  say(1, "MGET a b c");
  EXPECT_THAT(say(1, "INFO"), AllOf(HasSubstr("allkeys-lfu used_memory_evictable:98 "),
                                    HasSubstr("keyspace_hits:1 keyspace_misses:2 ")));
  EXPECT_THAT(say(1, "CONFIG RESETSTAT; INFO stats"), HasSubstr("hits:0 keyspace_misses:0 "));
}

TEST_F(ServerCommandsTest, BelowItsClusterVersionOnlyNoEvictionIsAccepted) {
  raise_to_version_5();
  EXPECT_EQ(say(0, "CONFIG SET maxmemory-policy noeviction"), "+OK");
  EXPECT_THAT(say(0, "CONFIG SET maxmemory-databases 1"), HasSubstr("cluster version 7"));
}

TEST_F(ServerCommandsTest, TheSlowLogKeepsSlowCommandsWithoutPasswords) {
  say(0, "SET fast 1");
  call_takes = 20ms;
  say(0, "SET slow 1");
  EXPECT_EQ(say(0, "SLOWLOG GET"), "*1 *6 :0 :1 :20000 *3 $3 SET $4 slow $1 1 $10 10.0.0.9:0 $0 ");
  say(0, "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1; AUTH default secret");
  EXPECT_THAT(say(0, "SLOWLOG GET"),
              AllOf(StartsWith("*1 "), HasSubstr("AUTH $10 (redacted)"), Not(HasSubstr("secret"))));
}

TEST_F(ServerCommandsTest, TimeSpentParkedIsNotSlow) {
  say(1, "BLPOP q 0");
  now += 10s;
  say(0, "RPUSH q a");
  EXPECT_EQ(say(0, "SLOWLOG LEN"), ":0");
}

TEST_F(ServerCommandsTest, ClientListSelectsByTypeAndId) {
  say(1, "SUBSCRIBE c");
  say(2, "BLPOP q 0");
  EXPECT_THAT(say(0, "CLIENT LIST TYPE pubsub"),
              AllOf(HasSubstr("flags=P db=0 sub=1"), Not(HasSubstr("id=2"))));
  EXPECT_THAT(say(0, "CLIENT LIST ID 2"), AllOf(HasSubstr("flags=b"), HasSubstr("cmd=blpop")));
  EXPECT_EQ(say(0, "CLIENT KILL 10.0.0.9:7"), "-ERR No such client");
  EXPECT_EQ(say(1, "RESET; CLIENT KILL ID 1"), "+RESET :0");
  EXPECT_EQ(say(1, "CLIENT KILL ID 1 SKIPME no"), ":1");
  EXPECT_TRUE(session(1).closing());
}

TEST_F(ServerCommandsTest, WatchInsideMultiDoesNotAbortTheTransaction) {
  EXPECT_EQ(say(0, "MULTI; WATCH k; PING; EXEC"),
            "+OK -ERR WATCH inside MULTI is not allowed +QUEUED *1 +PONG");
}

TEST(GlobTest, PatternsMatchAsInRedis) {
  EXPECT_TRUE(matches("[-+]sdown", "+sdown"));
  EXPECT_TRUE(matches("h[^e]l*o\\*", "hallo*"));
  EXPECT_TRUE(matches("[z-a]?", "mm"));
  EXPECT_FALSE(matches("h[^e]llo", "hello"));
  EXPECT_FALSE(matches("[", "["));
  EXPECT_FALSE(matches("a*a*a*a*a*a*a*a*b", std::string(1'000, 'a')));
}

}  // namespace
}  // namespace parley::resp::server_commands_test

// SPDX-License-Identifier: Apache-2.0
//
// The port under both values of `[resp] compatibility`, and what it has taken over from Valkey.
#include <gmock/gmock.h>

#include "apps/kv/command_words.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::compatibility_test {
namespace {

using ::testing::HasSubstr;

class CompatibilityTest : public test::SessionNode {
 protected:
  CompatibilityTest() : SessionNode(valkey::cluster_version) {}
};

/// A port learns the table of commands from an object at the highest cluster version.
class CommandTableTest : public test::SessionNode {
 protected:
  CommandTableTest() : SessionNode(cluster_version_supported) {}
};

TEST_F(CompatibilityTest, TheSettingChoosesTheReply) {
  const std::array<const char*, 3> rows[] = {
      {"HELLO", "parley $7 version $5 7.0.0", "redis $7 version $5 8.0.0"},
      {"ZADD z 1.1 a; ZSCORE z a", "$18 1.1000000000000001", "$3 1.1"},
      {"ZADD z 1.1 a; BZPOPMIN z 0", "$18 1.1000000000000001", "$3 1.1"},
      {"WATCH z; MULTI; ZINCRBY z 1.1 a; EXEC", "$18 1.1000000000000001", "$3 1.1"},
      {"MULTI; MULTI; EXEC", "*0", "-EXECABORT"},
      {"READONLY; CLIENT INFO", "flags=N", "flags=r"},
      {"SET k a; BITCOUNT k 0", "-ERR syntax", ":3"},
      {"SET k a; WATCH k; SWAPDB 1 2; MULTI; EXEC", "*-1", "*0"},
      {"WATCH k; SWAPDB 0 1; MULTI; EXEC", "*-1", "*0"},
      {"SET k a; WATCH k; SWAPDB 0 1; SWAPDB 0 1; MULTI; EXEC", "*-1", "*-1"},
      {"SET k a; MOVE k 1; WATCH k; SWAPDB 0 1; SWAPDB 0 2; MULTI; EXEC", "*-1", "*-1"},
      {"SET k a; MOVE k 1; WATCH k; SWAPDB 0 1; DEL k; MULTI; EXEC", "*-1", "*-1"},
      {"XGROUP CREATE s g $ MKSTREAM; XREADGROUP GROUP g c STREAMS s >; XINFO CONSUMERS s g", "*0",
       "idle :0 $8 inactive :-1"},
      {"HSETEX h EX 9 FIELDS 1 f v; COPY h i; COPY h j; DEL i; HPERSIST h FIELDS 1 f; SWAPDB 0 1",
       "avg_ttl=0 ", "db1:keys=2,expires=0,avg_ttl=0,keys_with_volatile_items=1"},
      {"ACL SETUSER u on nopass; AUTH u x; GET k", "this user has no", "User u has no"}};
  for (const std::size_t column : {1U, 2U}) {
    for (const auto& row : rows) {
      say(0, "RESET; FLUSHALL");
      const std::string replies = say(0, row[0]);
      EXPECT_THAT(replies + say(1, "INFO keyspace"), HasSubstr(row[column])) << row[0];
    }
    answer_like_valkey();
  }
}

TEST_F(CompatibilityTest, NoFormOfACommandReachesAnotherDatabase) {
  say(0, "ACL SETUSER u on nopass ~* +@all db=2,1");
  EXPECT_THAT(say(0, "ACL LIST"), HasSubstr("resetchannels db=1,2 +@all"));
  EXPECT_EQ(say(1, "AUTH u x; MULTI; SELECT 1; SET k 1; EXEC"),
            "+OK +OK +QUEUED +QUEUED *2 +OK +OK");
  for (const char* command : {"SELECT 0", "MOVE k 3", "COPY k j DB 0", "SWAPDB 1 0", "FLUSHALL",
                              "SYNC", "PARLEY.DB 0 GET k", "PARLEY.BATCH 4 PARLEY.DB 3 GET k",
                              "PARLEY.EXEC 1 k 3:0", "RESET; AUTH u x; DBSIZE", "WATCH k"})
    EXPECT_THAT(say(1, command), HasSubstr("-NOPERM No permissions to access database")) << command;
  for (const std::string rule : {"db=", "db=1,", "db=,1", "db=16", "db=-1", "db=x"})
    EXPECT_THAT(say(0, "ACL SETUSER u " + rule), HasSubstr("-ERR")) << rule;
  say(0, "ACL SETUSER u alldbs");
  EXPECT_EQ(say(1, "SELECT 3; DBSIZE"), "+OK :0");
}

TEST_F(CompatibilityTest, FiltersSelectClients) {
  answer_like_valkey();
  say(1, "CLIENT SETNAME one; SELECT 3; CLIENT CAPA redirect");
  say(2, "CLIENT SETINFO lib-name two; SUBSCRIBE c");
  const std::pair<std::string, const char*> rows[] = {{"NAME one DB 3 CAPA r", ":1"},
                                                      {"NAME one NOT-DB 3", ":0"},
                                                      {"FLAGS P LIB-NAME two", ":1"},
                                                      {"ID 1 ID 2", ":2"},
                                                      {"NOT-ID 1 2", ":0"},
                                                      {"IP 10.0.0.9", ":2"},
                                                      {"TYPE replica TYPE normal", ":1"},
                                                      {"MAXAGE 1", ":0"},
                                                      {"NOT-IDLE 1", "-ERR syntax"},
                                                      {"NOT-USER typo", "-ERR No such user"}};
  for (const auto& [filters, reply] : rows)
    EXPECT_THAT(say(0, "CLIENT KILL " + filters), HasSubstr(reply)) << filters;
}

TEST_F(CompatibilityTest, TheCommandLogKeepsLargeRequestsAndReplies) {
  say(0, "CONFIG SET commandlog-request-larger-than 200 commandlog-reply-larger-than 200");
  say(0, "SET k " + std::string(200, 'x'));
  say(0, "GET k");
  EXPECT_THAT(say(0, "COMMANDLOG GET 1 large-reply"), HasSubstr("*2 $3 GET $1 k"));
  EXPECT_THAT(say(0, "COMMANDLOG GET 1 large-request"), HasSubstr(":204 *3 $3 SET"));
}

TEST_F(CommandTableTest, TheCommandsOfThePortListTheirCategories) {
  const std::pair<std::string, const char*> rows[] = {
      {"parley.read", ":-3 *1 +blocking :0 :0 :0 *3 +@read +@slow +@blocking *0"},
      {"parley.call", ":-3 *0 :0 :0 :0 *2 +@write +@slow *0"},
      {"parley.push", ":1 *0 :0 :0 :0 *3 +@write +@slow +@dangerous *0"},
      {"ping", ":-1 *1 +fast :0 :0 :0 *2 +@fast +@connection *0"}};
  for (const auto& [name, entry] : rows)
    EXPECT_THAT(say(0, "COMMAND INFO " + name), HasSubstr(entry)) << name;
}

TEST_F(CompatibilityTest, WithAllPrimariesEachAvailableFollowerHasASlot) {
  announce_all_primaries();
  EXPECT_THAT(say(0, "CLUSTER SLOTS"),
              ::testing::MatchesRegex(".2 .3 :0 :0 .*10.0.0.1.* .3 :1 :16383 .*10.0.0.2.*"));
  for (ClusterView::Node& node : view.nodes) node.available = &node == view.master();
  EXPECT_THAT(say(0, "CLUSTER SLOTS"), HasSubstr("*3 :0 :0")) << "the leader is never alone";
}

TEST_F(CommandTableTest, WithAllPrimariesOnlyOneCountsTheKeys) {
  EXPECT_EQ(say(0, "SET k v; DBSIZE"), "+OK :1");
  announce_all_primaries();
  for (const char* command : {"DBSIZE", "KEYS *"})
    EXPECT_THAT(say(0, command), ::testing::MatchesRegex("-ERR .* only to 10.0.0.2:.*"));
  EXPECT_EQ(say(0, "SCAN 0"), "*2 $1 0 *1 $1 k");
  view.leader = view.self;
  EXPECT_EQ(say(0, "DBSIZE; KEYS *"), ":1 *1 $1 k");
}

// Goal: valkey-go and others fall back to a plain connection only after exactly this error.
TEST_F(CompatibilityTest, InStandaloneModeNoProbeFindsACluster) {
  const char* const disabled = "-ERR This instance has cluster support disabled";
  // In cluster mode, and then the replies of a standalone Redis 7.0 and Valkey 9.1.
  const std::array<const char*, 4> rows[] = {
      {"CLUSTER INFO", "cluster_state:ok", disabled, disabled},
      {"CLUSTER SLOTS", ":0 :16383", disabled, disabled},
      {"CLUSTER SHARDS", "slots", disabled, disabled},
      {"CLUSTER NODES", "connected 0-16383", disabled, disabled},
      {"CLUSTER MYID", "$40", disabled, disabled},
      {"CLUSTER HELP", "Subcommands", disabled, disabled},
      {"CLUSTER MEET a 1", "-ERR unknown subcommand", disabled, disabled},
      {"CLUSTER KEYSLOT a", ":15495", disabled, ":15495"},
      {"CLUSTER KEYSLOT", "-ERR wrong number", "-ERR wrong number", "-ERR wrong number"},
      {"MULTI; CLUSTER INFO; EXEC", "cluster_state:ok", disabled, disabled},
      {"READONLY", "+OK", disabled, "+OK"},
      {"READWRITE", "+OK", disabled, "+OK"},
      {"ASKING", "+OK", disabled, disabled},
      {"INFO cluster", "cluster_enabled:1", "cluster_enabled:0", "cluster_enabled:0"},
      {"INFO server", "redis_mode:standalone", "redis_mode:standalone", "server_mode:standalone"},
      {"HELLO", "standalone", "standalone", "standalone"},
      {"CONFIG GET cluster-*", "*0", "cluster-enabled $2 no", "cluster-enabled $2 no"},
      {"SELECT 1", "+OK", "+OK", "+OK"},
      {"SENTINEL GET-MASTER-ADDR-BY-NAME shop", "10.0.0.2", "10.0.0.2", "10.0.0.2"}};
  for (const std::size_t column : {1U, 2U, 3U}) {
    if (column == 2) answer_as_standalone();
    if (column == 3) answer_like_valkey();
    for (const auto& row : rows) EXPECT_THAT(say(0, row[0]), HasSubstr(row[column])) << row[0];
  }
}

TEST(StoredPauseTest, APauseOnlyGrowsUntilItEndsAndSurvivesASnapshot) {
  kv::KeyValues store;
  const auto run = [&](std::uint64_t now_ms, const Words& words) {
    return decode_command_reply(store.apply(encode_words(now_ms, words))).value();
  };
  store.set_cluster_version(6);
  EXPECT_THAT(std::string{error_in(run(1, {"PARLEY.PAUSE", "9", "ALL"}))},
              HasSubstr("unknown command"));
  store.set_cluster_version(7);
  struct Row {
    std::uint64_t now_ms;
    Words command;
    std::int64_t left_ms;
    std::int64_t holds_reads;
    std::int64_t id;
  };
  const Row rows[] = {{1'000, {"CLIENT", "PAUSE", "0"}, 0, 0, 0},
                      {1'000, {"CLIENT", "PAUSE", "500", "write"}, 500, 0, 1'500},
                      {1'100, {"CLIENT", "PAUSE", "10"}, 400, 1, 1'500},
                      {1'200, {"CLIENT", "PAUSE", "900", "WRITE"}, 900, 1, 2'100},
                      {2'100, {"CLIENT", "PAUSE", "50", "WRITE"}, 50, 0, 2'150},
                      {2'110, {"CLIENT", "UNPAUSE"}, 0, 0, 0},
                      // The logged time is now in the future, and stalls.
                      {100, {"CLIENT", "PAUSE", "50", "WRITE"}, 50, 0, 150},
                      {200, {"CLIENT", "PAUSE", "50", "WRITE"}, 50, 0, 250},
                      {210, {"PARLEY.PAUSE", "150", "OFF"}, 50, 0, 250},
                      {250, {"PARLEY.PAUSE", "250", "OFF"}, 0, 0, 0}};
  for (const Row& row : rows) {
    const Words logged =
        row.command[0] == "CLIENT" ? ClientPause::store_command(row.command) : row.command;
    EXPECT_FALSE(store.reads_only(encode_words(row.now_ms, logged)));
    EXPECT_EQ(run(row.now_ms, logged), ok_reply());
    Bytes snapshot;
    store.snapshot(snapshot);
    ASSERT_TRUE(store.restore(snapshot));
    const CommandReply expected{CommandReply::Array{{row.left_ms}, {row.holds_reads}, {row.id}}};
    EXPECT_EQ(run(row.now_ms, {"PARLEY.PAUSED"}), expected) << row.now_ms;
  }
  for (const char* time : {"-1", "x", "1.5"})
    EXPECT_TRUE(ClientPause::store_command({"CLIENT", "PAUSE", time}).empty()) << time;
}

TEST(StoredPauseTest, AStoreThatIsOnlyPausedLooksEmptyAndStaysPausedThroughAnImport) {
  kv::KeyValues store;
  Bytes initial;
  store.snapshot(initial);
  store.set_cluster_version(7);
  store.apply(encode_words(90'000, {"PARLEY.PAUSE", "500", "WRITE"}));
  Bytes exported;
  store.export_snapshot(exported);
  EXPECT_EQ(exported, initial);
  ASSERT_TRUE(store.import_snapshot(exported));
  const Bytes paused = store.apply(encode_words(90'100, {"PARLEY.PAUSED"}));
  EXPECT_EQ(decode_command_reply(paused),
            (CommandReply{
                CommandReply::Array{number_reply(400), number_reply(0), number_reply(90'500)}}));
}

TEST(ValkeyNumberTest, ANumberHasTheDigitsAndTheExponentOfValkey) {
  for (const char* text : {"0.1", "-0", "100000000000000000", "1e+19", "12345678901234567000",
                           "0.000001", "1e-7", "-1.234e-4", "1.23451234567e+4", "5e-324", "-inf"})
    EXPECT_EQ(valkey::number_text(std::strtod(text, nullptr)), text);
}

}  // namespace
}  // namespace parley::resp::compatibility_test

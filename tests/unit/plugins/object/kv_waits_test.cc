// SPDX-License-Identifier: Apache-2.0
//
// What cluster version 5 adds: recorded waits, deferred commands, and times in streams that move.
#include <gmock/gmock.h>

#include "core/objects/method_clock.h"
#include "core/objects/session_object.h"
#include "plugins/object/kv/waiting.h"
#include "tests/unit/plugins/object/kv_collection_fixture.h"

namespace parley::kv::waits_test {
namespace {

using ::testing::StartsWith;

class WaitsTest : public collection_test::CollectionTest {
 protected:
  WaitsTest() { object.set_cluster_version(version_with_waits); }

  Bytes deferrable(const std::string& line) const {
    return encode_command({now_ms | stamp_deferrable_bit, split_words(line).value()});
  }

  /// Runs the line as a leader does. A follower that starts from a snapshot must end up the same.
  std::string run(const std::string& line) {
    KeyValues follower;
    follower.set_cluster_version(version_with_waits);
    EXPECT_TRUE(follower.restore(snapshot_of(object)));
    const Bytes given = deferrable(line);
    const Prepared prepared = object.prepare(given, method_size_max, cache_);
    EXPECT_EQ(follower.apply(prepared.method.value_or(given)), prepared.result) << line;
    EXPECT_EQ(snapshot_of(follower), snapshot_of(object)) << line;
    if (prepared.result.empty()) return "deferred";
    return collection_test::brief(decode_command_reply(prepared.result).value());
  }

  /// An attempt of a client whose node has seen everything so far.
  std::string attempt(const std::string& command, const std::string& client = "c") {
    return run("PARLEY.WAIT " + client + " 60000 " + ask("PARLEY.REVISION").substr(1) + " 0 " +
               command);
  }

 private:
  PreparationCache cache_;
};

TEST_F(WaitsTest, NoLaterCommandRemovesTheElementOfABlockedClient) {
  struct Kind {
    const char* wait;
    const char* push;
    std::vector<std::string> removals;
  };
  const Kind kinds[] = {
      {"BLPOP x k 0", "RPUSH k job", {"LPOP k", "LTRIM k 1 0", "LMPOP 1 k LEFT", "LREM k 0 job"}},
      {"BLMOVE k x LEFT LEFT 0", "RPUSH k job", {"RPOPLPUSH k y", "SORT none STORE k"}},
      {"BZMPOP 0 1 k MIN", "ZADD k 1 job", {"ZREM k job", "ZUNIONSTORE k 1 none"}},
      {"XREAD BLOCK 0 STREAMS k 0",
       "XADD k 1 job 1",
       {"XDEL k 1", "XTRIM k MAXLEN 0", "XADD k MAXLEN 1 2 later 1"}},
      {"XREADGROUP GROUP streams c BLOCK 0 STREAMS k >",
       "XADD k 1 job 1",
       {"XREADGROUP GROUP streams d STREAMS k >", "XGROUP DESTROY k streams"}}};
  for (Kind kind : kinds) {
    kind.removals.insert(kind.removals.end(),
                         {"DEL k", "SET k 1", "RENAME k y", "PEXPIRE k 1", "MOVE k 1", "FLUSHALL",
                          "SWAPDB 0 1", "PARLEY.EXEC 0 2 INCR n 2 DEL k",
                          "EVAL \"redis.call('INCR', 'n') redis.call('DEL', 'k')\" 0"});
    for (const std::string& removal : kind.removals) {
      SCOPED_TRACE(kind.wait + ("; " + removal));
      now_ms += 10;
      run("FLUSHALL");
      if (kind.wait[0] == 'X') run("XGROUP CREATE k streams 0 MKSTREAM");
      ASSERT_THAT(attempt(kind.wait), StartsWith("nil"));
      ASSERT_NE(run(kind.push), "deferred");
      EXPECT_EQ(run(removal), "deferred");
      EXPECT_EQ(ask("EXISTS n y"), ":0");
      EXPECT_THAT(attempt(kind.wait), ::testing::HasSubstr("job"));
      EXPECT_NE(run(removal), "deferred");
    }
  }
}

TEST_F(WaitsTest, CommandsThatTakeNothingFromTheClientRun) {
  attempt("BLPOP k 0");
  EXPECT_EQ(run("PARLEY.EXEC 0 3 RPUSH k a 2 DEL k"), "[:1 :1]") << "as in Redis";
  for (const char* line : {"RPUSH k a", "LPUSH k b", "EXPIRE k 60", "LLEN k", "PARLEY.DB 1 DEL k",
                           "PARLEY.DB 1 FLUSHDB"}) {
    EXPECT_NE(run(line), "deferred") << line;
  }
}

TEST_F(WaitsTest, ABatchEndsBeforeADeferredCommand) {
  attempt("BLPOP k 0");
  EXPECT_EQ(run("PARLEY.BATCH 3 RPUSH k a 2 DEL k 2 INCR n"), "[:1]");
  EXPECT_EQ(run("PARLEY.BATCH 2 DEL k 2 INCR n"), "deferred");
  EXPECT_EQ(ask("EXISTS n"), ":0");
}

TEST_F(WaitsTest, AClientThatDoesNotComeDelaysOthersOnceAndTakesNothing) {
  attempt("BLPOP k 0", "first");
  attempt("BLPOP k 0", "second");
  run("RPUSH k a b");
  EXPECT_EQ(run("LPOP k"), "deferred");
  now_ms += hold_ms_max - 1;
  EXPECT_EQ(run("LPOP k"), "deferred");
  now_ms += 1;
  EXPECT_EQ(run("LPOP k"), "a");
  EXPECT_EQ(run("LPOP k"), "b");
}

TEST_F(WaitsTest, AClientThatLosesToAnotherKeepsItsPrecedence) {
  attempt("BLPOP k 0", "loser");
  attempt("BLPOP k 0", "winner");
  run("RPUSH k a");
  EXPECT_EQ(run("DEL k"), "deferred");
  EXPECT_EQ(attempt("BLPOP k 0", "winner"), "[k a]");
  now_ms += 2 * hold_ms_max;
  run("RPUSH k b");
  EXPECT_EQ(run("DEL k"), "deferred");
}

TEST_F(WaitsTest, NodesTakeTurnsAndOneThatIsDownDelaysTheOthersOnce) {
  for (const char* client : {"slow:1", "down:1", "down:2", "fast:1"}) {
    attempt("BLPOP k 0", client);
    run("INCR n");
  }
  run("RPUSH k a");
  EXPECT_THAT(attempt("BLPOP k 0", "fast:1"), StartsWith("BEHIND "));
  EXPECT_EQ(attempt("BLPOP k 0", "slow:1"), "[k a]");
  run("RPUSH k b");
  EXPECT_THAT(attempt("BLPOP k 0", "fast:1"), StartsWith("BEHIND "));
  now_ms += hold_ms_max;
  EXPECT_EQ(attempt("BLPOP k 0", "fast:1"), "[k b]");
  attempt("BLPOP k 0", "fast:1");
  run("RPUSH k c");
  EXPECT_EQ(attempt("BLPOP k 0", "fast:1"), "[k c]");
}

using SharedStateTest = WaitsTest;

TEST_F(SharedStateTest, SubscribersCountUntilTheirNodeRestartsOrItsLeaseEnds) {
  const std::uint8_t plain_form = snapshot_of(object).front();
  run("PARLEY.SUBSCRIBERS r1 a 1 REPLACE c room 2 s room 1");
  run("PARLEY.SUBSCRIBERS r2 a 2 REPLACE c room 1 p r?o* 4 c roomr 8");
  EXPECT_EQ(run("PARLEY.SUBSCRIBERS r2 a 1 UPDATE c room 9"), "nil") << "it was delayed";
  EXPECT_EQ(run("PARLEY.BATCH 3 PUBLISH room m 3 SPUBLISH room m"), "[:7 :1]");
  now_ms += server::Audience::node_lease_ms - 1;
  run("PARLEY.SUBSCRIBERS r1 b 1 REPLACE c room 1");
  now_ms += 1;
  EXPECT_EQ(run("PARLEY.PUBSUB NUMSUB room"), "[room :1]");
  EXPECT_EQ(run("SPUBLISH room m"), ":0");
  now_ms += server::Audience::node_lease_ms;
  EXPECT_EQ(run("PARLEY.SUBSCRIBERS r1 b 2 UPDATE"), "nil");
  EXPECT_EQ(snapshot_of(object).front(), plain_form);
}

TEST_F(SharedStateTest, ReplicasAgreeOnWhatTheScriptsOfAUserMayDo) {
  run("PARLEY.ACL SETUSER u on ~a +eval +script|exists +incr");
  const std::pair<const char*, const char*> cases[] = {
      {"SCRIPT EXISTS x", "[:0]"},
      {"SCRIPT FLUSH", "NOPERM"},
      {"EVAL 'return 1' 1 b", "NOPERM"},
      {"EVAL \"return redis.call('INCR', 'a')\" 0", ":1"},
      {"EVAL \"return redis.call('INCR', 'b')\" 0", "ERR The user"},
      {"EVAL \"return redis.call('DEL', 'a')\" 0", "ERR The user"},
      {"EVAL \"return redis.acl_check_cmd('DEL', 'a')\" 0", "nil"}};
  for (const auto& [command, reply] : cases) {
    EXPECT_THAT(run(std::string{"PARLEY.AS 1:u c "} + command), StartsWith(reply)) << command;
  }
}

TEST_F(SharedStateTest, AnImportBringsItsUsersOnlyToAStoreWithoutAny) {
  run("PARLEY.ACL SETUSER exported");
  Bytes exported;
  object.export_snapshot(exported);
  run("PARLEY.BATCH 3 PARLEY.ACL DELUSER exported 3 PARLEY.ACL SETUSER later");
  ASSERT_TRUE(object.import_snapshot(exported));
  EXPECT_EQ(run("PARLEY.USERS NOPASS USERS"), "[default later]");
  run("PARLEY.ACL DELUSER later");
  ASSERT_TRUE(object.import_snapshot(exported));
  EXPECT_EQ(run("PARLEY.USERS NOPASS USERS"), "[default exported]");
}

TEST_F(WaitsTest, ANewcomerWaitsBehindABlockedClient) {
  attempt("BLPOP k 0", "early");
  run("RPUSH k a b");
  for (int i = 0; i < 2; ++i) EXPECT_THAT(attempt("BLPOP k 0", "late"), StartsWith("BEHIND "));
  EXPECT_EQ(attempt("BLPOP k 0", "early"), "[k a]");
  EXPECT_EQ(run("DEL k"), "deferred");
  EXPECT_EQ(attempt("BLPOP k 0", "late"), "[k b]");
}

TEST_F(WaitsTest, NothingIsDeferredWhileTheLoggedTimeIsInTheFuture) {
  attempt("BLPOP k 0");
  now_ms -= 60'000;
  run("RPUSH k a");
  EXPECT_EQ(run("LPOP k"), "a");
}

TEST_F(WaitsTest, AWaitEndsWithItsCancellationOrItsLeaseAndIsNotExported) {
  const std::uint8_t plain_form = snapshot_of(object).front();
  attempt("BLPOP k 0");
  Bytes exported;
  object.export_snapshot(exported);
  EXPECT_EQ(exported.front(), plain_form);
  EXPECT_NE(snapshot_of(object).front(), plain_form);
  run("PARLEY.WAIT c -1 0 0 BLPOP k 0");
  EXPECT_EQ(snapshot_of(object).front(), plain_form);
  attempt("BLPOP k 0");
  now_ms += 60'000;
  run("SET other 1");
  EXPECT_EQ(snapshot_of(object).front(), plain_form);
}

TEST_F(WaitsTest, ADelayedAttemptTakesNoLaterJob) {
  run("RPUSH k a");
  const std::string fresh = "PARLEY.WAIT c 0 0 " + std::to_string(now_ms + 50) + " BLPOP k 0";
  EXPECT_EQ(run("PARLEY.WAIT c 0 0 0 BLPOP k 0"), "READY 1");
  EXPECT_EQ(run(fresh), "[k a]");
  now_ms += 50;
  run("RPUSH k b");
  EXPECT_THAT(run(fresh), StartsWith("READY "));
  EXPECT_EQ(attempt("BLPOP k 0"), "[k b]");
}

TEST_F(WaitsTest, MalformedWaitsAndEarlierVersionsAreRefused) {
  for (const char* line : {"PARLEY.WAIT c 1 0 0 GET k", "PARLEY.WAIT c x 0 0 BLPOP k 0",
                           "PARLEY.WAIT \"\" 1 0 0 BLPOP k 0", "PARLEY.WAIT c 1 0 0 BLPOP",
                           "PARLEY.WAIT c 1 0 0 XREAD COUNT 1 k"}) {
    EXPECT_THAT(run(line), StartsWith("ERR ")) << line;
  }
  object.set_cluster_version(version_with_collections);
  EXPECT_THAT(ask("PARLEY.WAIT c 1 0 0 BLPOP k 0"), StartsWith("ERR unknown command"));
}

TEST_F(WaitsTest, ADeferralIsNotRememberedUnderARequestId) {
  attempt("BLPOP k 0");
  run("RPUSH k a b");
  SessionObject replica{object.clone()};
  const auto pop = [&] {
    const Bytes call = identified_method({to_bytes("me"), 1, 0, 7}, deferrable("LPOP k"));
    const Bytes result = replica.apply(method_with_settings({cluster_version_waits}, call));
    return decode_identified_result(result).value().value;
  };
  EXPECT_EQ(pop(), Bytes{});
  now_ms += hold_ms_max;
  EXPECT_EQ(object.describe(pop()), "\"a\"");
  EXPECT_EQ(object.describe(pop()), "\"a\"");
}

TEST_F(WaitsTest, RewindMovesTheTimesInStreamsFromVersion5On) {
  for (const std::uint32_t version : {version_with_collections, version_with_waits}) {
    object = KeyValues{};
    object.set_cluster_version(version);
    now_ms = 9'000'000;
    for (const char* line :
         {"XADD s 1 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >"})
      ask(line);
    now_ms = 1'000'000;
    EXPECT_EQ(ask("PARLEY.REWIND"), ":8000000");
    now_ms += 1'500;
    const std::string idle = version == version_with_waits ? ":1500" : ":0";
    EXPECT_EQ(ask("XPENDING s g - + 1"), "[[1-0 c " + idle + " :1]]");
    EXPECT_THAT(ask("XINFO CONSUMERS s g"), ::testing::HasSubstr("idle " + idle));
  }
}

TEST(MethodClockTest, OnlyAnEarlierOrAProvisionalTimestampIsReplaced) {
  constexpr std::uint64_t provisional = stamp_provisional_bit;
  constexpr std::uint64_t deferrable = stamp_deferrable_bit;
  const std::array<std::uint64_t, 3> cases[] = {
      {100, 900, 900},
      {900, 100, 900},
      {0, 900, 0},
      {100, 0, 100},
      {100 | deferrable, 900, 900 | deferrable},
      {900 | provisional, 100, 100},
      {100, 900 | provisional, 100},
      {100 | provisional, 900 | provisional, 900 | provisional}};
  for (const auto& [given, now, expected] : cases) {
    MethodClock clock;
    clock.set(now);
    Bytes method = plain_method(encode_command({given, {"SET", "k", "v"}}));
    clock.refresh(method, method.size() - 1);
    EXPECT_EQ(method, plain_method(encode_command({expected, {"SET", "k", "v"}}))) << given;
  }
}

}  // namespace
}  // namespace parley::kv::waits_test

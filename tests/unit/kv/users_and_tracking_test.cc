// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "apps/kv/client_control.h"
#include "apps/kv/replica_queries.h"
#include "core/base/digest.h"
#include "tests/support/directories.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::users_and_tracking_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

/// The node learns of no change of a user, like one whose replica lags.
class UsersTest : public test::SessionNode {
 protected:
  UsersTest() : SessionNode(5) {
    EXPECT_EQ(say(0, "ACL SETUSER app on >secret ~app:* &news +@all -acl"), "+OK");
    EXPECT_EQ(say(1, "AUTH app secret"), "+OK");
  }
};

TEST_F(UsersTest, NoFormOfACommandReachesAnotherKey) {
  for (const char* command : {"SET k 1",
                              "SELECT 1; SET k 1",
                              "MULTI; SET k 1; EXEC",
                              "BLPOP k 0",
                              "WATCH k",
                              "SORT app:l BY k*",
                              "SORT app:l STORE k",
                              "PARLEY.DB 2 SET k 1",
                              "PARLEY.BATCH 3 SET k 1",
                              "PARLEY.EXEC 0 3 SET k 1",
                              "PARLEY.EXEC 1 k 0",
                              "PARLEY.TICK SET k 1",
                              "PARLEY.AS '' '' SET k 1",
                              "PARLEY.TICK PARLEY.AS '' '' SET k 1",
                              "PARLEY.BATCH 8 PARLEY.WAIT c 0 0 0 BLPOP k 0",
                              "PARLEY.ACL SETUSER app allkeys",
                              "PARLEY.TICK PARLEY.ACL SETUSER app allkeys",
                              "PARLEY.USERS RECORD app",
                              "ACL SETUSER app allkeys",
                              "PARLEY.PULL STATE",
                              "PARLEY.CALL other get",
                              "PARLEY.CALL ID kv 1 other get",
                              "SYNC",
                              "PUBLISH c m",
                              "PSUBSCRIBE new*",
                              "SSUBSCRIBE c"}) {
    EXPECT_THAT(say(1, command), HasSubstr("-NOPERM")) << command;
  }
  EXPECT_EQ(say(0, "PARLEY.KEYSPACE"), "*0");
  EXPECT_EQ(say(1, "UNWATCH; MULTI; SET app:k 1; EXEC; PARLEY.DB 1 GET app:k"),
            "+OK +OK +QUEUED *1 +OK $1 1");
}

TEST_F(UsersTest, AChangeAppliesAtOnceOnANodeThatLags) {
  say(1, "MULTI; SET app:k 1");
  say(0, "ACL SETUSER app -set -config ~k");
  EXPECT_THAT(say(1, "EXEC"), StartsWith("*1 -NOPERM"));
  EXPECT_THAT(say(1, "SET app:k 1"), StartsWith("-NOPERM"));
  EXPECT_EQ(say(1, "GET k; MULTI; SLOWLOG RESET"), "$-1 +OK +QUEUED");
  say(0, "ACL SETUSER app -slowlog");
  EXPECT_THAT(say(1, "EXEC"), StartsWith("-EXECABORT"));
  say(0, "ACL DELUSER app; ACL SETUSER app on >other ~* +@all");
  EXPECT_THAT(say(1, "GET k"), StartsWith("-NOPERM"));
  EXPECT_EQ(say(1, "CLIENT LIST"), "");
  EXPECT_TRUE(session(1).closing());
}

TEST_F(UsersTest, APasswordIsRotatedAndNeverLeavesTheNode) {
  say(3, "MONITOR");
  say(0, "CONFIG SET slowlog-log-slower-than 0; ACL SETUSER app >secret2");
  install_snapshot();
  EXPECT_EQ(say(2, "AUTH app secret; AUTH app secret2"), "+OK +OK");
  EXPECT_THAT(say(2, "HELLO 2 AUTH app secret AUTH admin secret"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(say(0, "MULTI; ACL SETUSER app <secret; EXEC"), "+OK +QUEUED *1 +OK");
  EXPECT_THAT(say(2, "AUTH app secret"), StartsWith("-WRONGPASS"));
  const std::string shown = heard(3);
  EXPECT_THAT(shown, HasSubstr("\"AUTH\" \"(redacted)\""));
  const std::string logs = say(0, "SLOWLOG GET -1; ACL LOG");
  EXPECT_THAT(submitted + shown + logs, Not(HasSubstr("secret")));
}

TEST_F(UsersTest, ARefusedCommandLeavesNoSecretBehind) {
  raise_to_version(cluster_version_supported);
  say(3, "MONITOR");
  say(0, "CONFIG SET slowlog-log-slower-than 0 commandlog-request-larger-than 0");
  for (const std::string command : {"ACL SETUSER u on s3cret",
                                    "ACL SETUSER u on >my s3cret",
                                    "ACL SETUSER u on +s3cret",
                                    "ACL SETUSER u '#s3cret'",
                                    "ACL SETUSER u !s3cret",
                                    "ACL SETUSER u 'on >s3cret'",
                                    "ACL SETUSER u '(>s3cret)'",
                                    "ACL SETUSER u '(+get >s3cret'",
                                    "ACL SETUSER 'u >s3cret'",
                                    "ACL SETUSER default s3cret",
                                    "ACL DELUSER default >s3cret",
                                    "ACL SETUSR u >s3cret",
                                    "ACL SETUSR >s3cret",
                                    "ACL 'SETUSER u >s3cret'",
                                    "'ACL SETUSER u >s3cret'",
                                    "ACL DRYRUN nobody AUTH s3cret",
                                    "ACL DRYRUN app AUHT s3cret",
                                    "AUTH s3cret",
                                    "AUTH app s3cret",
                                    "AUTH app my s3cret",
                                    "AUHT app s3cret",
                                    "HELLO 2 s3cret",
                                    "HELLO 2 AUTH app s3cret",
                                    "MIGRATE host 1 k 0 1 AUTH2 app s3cret",
                                    "CONFIG SET requirepass s3cret",
                                    "CONFIG SET 'requirepass s3cret' x",
                                    "CONFIG SET requirepass=s3cret",
                                    "CONFIG requirepass s3cret",
                                    "SENTINEL SET kv auth-pass s3cret",
                                    "PARLEY.ACL SETUSER u >s3cret",
                                    "PARLEY.CONFIGURE requirepass s3cret"}) {
    for (const std::size_t client : {0U, 1U}) {
      EXPECT_THAT(say(client, command), StartsWith("-")) << command;
      say(client, "MULTI; SET app:k 1; " + command + "; EXEC");
      const std::string logs = say(0, "SLOWLOG GET -1; ACL LOG; COMMANDLOG GET -1 LARGE-REQUEST");
      for (const std::string& text : {logs, heard(3), submitted})
        ASSERT_THAT(text, Not(HasSubstr("s3cret"))) << command;
    }
  }
}

TEST_F(UsersTest, TheRecordsOfAScriptOmitThePasswordThatItPassesOn) {
  say(3, "MONITOR");
  say(0, R"lua(EVAL "redis.call('AUTH', ARGV[1])" 0 s3cret)lua");
  say(0, "EVALSHA 00 1 k AUTH s3cret; EVALSHA 00 1 k hello");
  EXPECT_THAT(heard(3), ::testing::AllOf(Not(HasSubstr("s3cret")), HasSubstr("hello")));
}

TEST_F(UsersTest, ARefusedChangeOfAUserIsNotSubmitted) {
  submitted.clear();
  EXPECT_THAT(say(0, "ACL SETUSER u >secret +gett"), HasSubstr("modifier '+gett': Unknown"));
  EXPECT_THAT(say(0, "ACL SETUSER default >secret"), HasSubstr("'default' user cannot"));
  EXPECT_THAT(submitted, Not(HasSubstr("SETUSER")));
}

TEST_F(UsersTest, RulesCanNameEveryCommandOfThePort) {
  raise_to_version(cluster_version_supported);
  for (const OwnCommand& command : own_commands()) {
    const std::string name{command.name};
    EXPECT_EQ(say(0, "ACL SETUSER u +" + name), "+OK");
    if (!has_subcommands(command.id)) continue;
    std::istringstream help{say(0, name + " HELP")};
    help.ignore(100, ':');
    for (std::string line; help >> line;) {
      EXPECT_EQ(say(0, ("ACL SETUSER u -" + name).append("|").append(line, 1)), "+OK");
    }
  }
}

TEST_F(UsersTest, RulesAboutWhatParleyLacksAreAcceptedUnlessTheyRestrictSomething) {
  EXPECT_EQ(
      say(0, "ACL SETUSER a alldbs +@all -CLUSTER|reset (alldbs +get -@json) '(+xnack +set)'"),
      "+OK");
  say(0, "ACL SETUSER b +@all (+get) (+set)");
  EXPECT_EQ(say(0, "ACL GETUSER a"), say(0, "ACL GETUSER b"));
  for (const std::string rule : {"-config|sett", "-cluster|", "-", "db=1", "resetdbs", "(", ")"})
    EXPECT_THAT(say(0, "ACL SETUSER a " + rule), StartsWith("-ERR")) << rule;
}

TEST(ClientControlTest, ANodeThatDoesNotConfirmIsNamedUnlessTheOnlyClientWasFound) {
  const CommandReply peers[] = {number_reply(1), unconfirmed_by("r3")};
  for (const Words& words : {Words{"CLIENT", "KILL", "USER", "u"}, Words{"CLIENT", "PAUSE", "5"}}) {
    const CommandReply reply = control_reply(words, number_reply(0), peers);
    EXPECT_THAT(std::get<CommandReply::Failure>(reply.value).text, HasSubstr("by r3;"));
  }
  EXPECT_EQ(control_reply({"CLIENT", "KILL", "ID", "7"}, number_reply(0), peers), number_reply(1));
}

TEST_F(UsersTest, TheStoredFormOfUsersSubscribersAndTurnsStaysTheSame) {
  kv::KeyValues store;
  store.set_cluster_version(5);
  for (const char* line :
       {"PARLEY.ACL SETUSER u on nopass %R~k* +get (&c +publish)", "PARLEY.TRACK",
        "PARLEY.SUBSCRIBERS r1 7 1 REPLACE c c 2 p * 1", "PARLEY.WAIT 7:1 900 0 0 BLPOP q 0"}) {
    const Words words = decode_command(store.parse_method(line).value()).value().words;
    store.apply(encode_words(clock_ms | stamp_deferrable_bit, words));
  }
  Bytes snapshot;
  store.snapshot(snapshot);
  std::string recorded;
  std::ifstream{source_root() + "/tests/fixtures/format_10/kv_users_snapshot.hex"} >> recorded;
  ASSERT_EQ(to_hex(snapshot), recorded);
  ASSERT_TRUE(store.restore(snapshot));
  EXPECT_EQ(rehearse(store, 0, {"PARLEY.AS", "1:u", "", "PUBLISH", "c", "m"}), number_reply(3));
}

TEST(CopiedUserTest, OnlyAWholeDefinitionReplacesAnUnchangedCopy) {
  struct Row {
    std::uint32_t version;
    std::vector<std::string> changes;
    std::string rules;
  };
  const std::string copy = "on nopass ~k resetchannels -@all +get";
  const std::string whole = "on nopass ~l +set";
  const std::string merged = "on nopass ~k ~l resetchannels -@all +get +set";
  for (const auto& [version, changes, rules] :
       std::vector<Row>{{7, {}, copy},
                        {7, {whole}, "on nopass ~l resetchannels -@all +set"},
                        {7, {"+unknown", whole}, "on nopass ~l resetchannels -@all +set"},
                        {7, {"on nopass"}, copy},
                        {7, {"~l +set"}, merged},
                        {7, {"on", whole}, merged},
                        {6, {"on nopass ~k +get", whole}, merged}}) {
    kv::KeyValues store;
    store.set_cluster_version(version);
    store.apply(store.parse_method("PARLEY.ACL SETUSER u on nopass ~k +get copied").value());
    EXPECT_EQ(rehearse(store, 0, {"PARLEY.USERS", "RECORD", "u"}) == CommandReply{}, version < 7);
    Bytes snapshot;
    store.snapshot(snapshot);
    ASSERT_TRUE(store.restore(snapshot));
    for (const std::string& change : changes)
      store.apply(store.parse_method("PARLEY.ACL SETUSER u " + change).value());
    EXPECT_THAT(store.describe(store.apply(store.parse_method("PARLEY.USERS NOPASS LIST").value())),
                HasSubstr("\"user u " + rules + '"'));
  }
}

class TrackingTest : public test::SessionNode {
 protected:
  TrackingTest() : SessionNode(5) { say(1, "HELLO 3"); }

  const std::string invalidation = ">2 $10 invalidate *1 $1 k";
};

TEST_F(TrackingTest, AnInvalidationNeverOvertakesTheReplyThatItOutdates) {
  say(1, "CLIENT TRACKING ON");
  const std::pair<const char*, const char*> reads[] = {
      {"EXISTS k", ":0 "}, {"MULTI; EXISTS k; EXEC", "+OK +QUEUED *1 :1 "}};
  for (const auto& [read, replies] : reads) {
    before_answer = [this] { say(0, "SET k new"); };
    EXPECT_EQ(say(1, read), replies + invalidation);
  }
  say(0, "SET k again");
  EXPECT_EQ(heard(1), "");
}

TEST_F(TrackingTest, TheInvalidationOfAnotherKeyPrecedesTheReply) {
  say(1, "CLIENT TRACKING ON; GET k");
  before_answer = [this] { say(0, "SET k new"); };
  EXPECT_EQ(say(1, "EXISTS other"), invalidation + " :0");
}

TEST_F(TrackingTest, AnOwnChangeThatArrivesLateDoesNotEndTheTracking) {
  lags = true;
  say(1, "CLIENT TRACKING ON NOLOOP; SET k 1; GET k");
  lags = false;
  catch_up();
  EXPECT_EQ(heard(1), "");
  say(0, "SET k 2");
  EXPECT_EQ(heard(1), invalidation);
}

TEST_F(TrackingTest, EveryWayInWhichAKeyGoesInvalidatesIt) {
  say(1, "CLIENT TRACKING ON OPTIN NOLOOP");
  for (const char* change :
       {"DEL k", "RENAME k x", "MOVE k 2", "APPEND k x", "FLUSHALL", "SWAPDB 0 1"}) {
    say(1, "SET k 1; CLIENT CACHING YES; MULTI; GET k; EXEC");
    say(0, change);
    EXPECT_THAT(heard(1), StartsWith(">2 $10 invalidate")) << change;
  }
  say(1, "SET k 1 PX 5; CLIENT CACHING YES; GET k; GET other");
  clock_ms += 5;
  EXPECT_EQ(say(1, "SET x 1"), "+OK " + invalidation);
  EXPECT_EQ(tracker.keys_count(), 0U);
}

TEST_F(TrackingTest, AFullTableAndALapsedLeaseInvalidate) {
  say(1, "CLIENT TRACKING ON; MGET k l");
  say(0, "CONFIG SET tracking-table-max-keys 1");
  EXPECT_EQ(heard(1), invalidation);
  clock_ms += kv::server::Audience::tracking_lease_ms;
  say(0, "SET l 1; PARLEY.TRACK");
  EXPECT_EQ(heard(1), ">2 $10 invalidate _");
}

TEST_F(UsersTest, ThousandsOfPrefixesAreAcceptedUnlessTheyOverlap) {
  const std::string tracking = "CLIENT TRACKING ON BCAST";
  for (int batch = 0; batch < 10; ++batch) {
    std::string command = tracking;
    for (int i = 0; i < 500; ++i) command += " PREFIX p" + std::to_string(batch * 500 + i) + ':';
    ASSERT_EQ(say(0, command), "+OK");
  }
  for (const auto& [added, expected] : std::map<std::string, std::string>{
           {" PREFIX p77:x", "'p77:x' overlaps with an existing prefix 'p77:'"},
           {" PREFIX p4999", "'p4999' overlaps with an existing prefix 'p4999:'"},
           {" PREFIX ab PREFIX z PREFIX a", "'ab' overlaps with another provided prefix 'a'"},
           {" PREFIX " + std::string(1'025, 'x'), "a prefix has at most 1024 bytes"},
           {" PREFIX p5000:", "+OK"}}) {
    EXPECT_THAT(say(0, tracking + added), HasSubstr(expected));
  }
}

TEST(KeyTrackerTest, AChangeReachesExactlyTheClientsWithAPrefixOfItsKey) {
  const std::vector<std::string> names{"", "a", "aa", "aab", "ab", "aba", "abb", "b", "ba", "c"};
  KeyTracker tracker;
  for (std::size_t i = 0; i < names.size(); ++i)
    tracker.enable(i, {.broadcasts = true, .prefixes = {names[i]}}, 0);
  for (const std::string& start : names) {
    for (const std::string& key : {start, start + 'a', start + "bc", start + 'z'}) {
      tracker.on_changed(key, "", 1);
      for (std::size_t i = 0; i < names.size(); ++i)
        EXPECT_EQ(tracker.take(i).by_prefix.contains(names[i]), key.starts_with(names[i])) << key;
    }
  }
  for (std::size_t i = 0; i < names.size(); ++i) tracker.disable(i);
  EXPECT_EQ(tracker.prefix_bytes(), 0U);
}

}  // namespace
}  // namespace parley::resp::users_and_tracking_test

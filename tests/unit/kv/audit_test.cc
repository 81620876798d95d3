// SPDX-License-Identifier: Apache-2.0
//
// What a replica remembers of administrative actions, and what a connection adds to that.
#include <gmock/gmock.h>

#include "apps/service/admin_action.h"
#include "core/objects/session_object.h"
#include "plugins/object/kv/words.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::audit_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Lines = std::vector<std::string>;

std::string line_of(const AdminAction& action) {
  return action.user + '@' + action.address + ' ' + action.text;
}

class SenderTest : public test::SessionNode {
 protected:
  explicit SenderTest(std::uint32_t version = cluster_version_audit) : SessionNode(version) {
    EXPECT_EQ(say(0, "ACL SETUSER ops on >secret ~* +@all; ACL SETUSER app on nopass ~* +get"),
              "+OK +OK");
    EXPECT_EQ(say(1, "AUTH ops secret") + say(2, "AUTH app any"), "+OK+OK");
    applied();
  }

  Lines applied() {
    Lines lines;
    for (const AdminAction& action : actions_.read(*replica(), 0)) lines.push_back(line_of(action));
    return lines;
  }
  void log_action(const AdminAction& action, ActionOutcome outcome) override {
    logged.push_back(line_of(action) + (outcome == ActionOutcome::Unknown ? " ?" : ""));
  }

  Lines logged;

 private:
  ActionCursor actions_;
};

TEST_F(SenderTest, EveryFormOfAnActionNamesItsSender) {
  const std::pair<const char*, const char*> cases[] = {
      {"FLUSHALL", "FLUSHALL"},
      {"SET a 1; flushdb async; GET a", "FLUSHDB async"},
      {"SWAPDB 0 1", "SWAPDB 0 1"},
      {"MULTI; SET a 1; FLUSHALL; EXEC", "FLUSHALL"},
      {"WATCH a; MULTI; FLUSHDB; EXEC", "FLUSHDB"},
      {"PARLEY.DB 1 FLUSHDB", "FLUSHDB"},
      {"PARLEY.TICK FLUSHALL", "FLUSHALL"},
      {"PARLEY.EXEC 0 4 PARLEY.AS '' ' 192.0.2.1:1 other' FLUSHALL", "FLUSHALL"},
      {"CONFIG SET notify-keyspace-events KEA", "CONFIG SET notify-keyspace-events KEA"},
      {"MULTI; ACL SETUSER new; EXEC", "ACL SETUSER new"},
      {"ACL DELUSER new", "ACL DELUSER new"}};
  for (const auto& [commands, action] : cases) {
    say(0, commands);
    EXPECT_THAT(applied(), ElementsAre(std::string{"default@10.0.0.9:0 "} + action)) << commands;
    say(1, commands);
    EXPECT_THAT(applied(), ElementsAre(std::string{"ops@10.0.0.9:1 "} + action)) << commands;
  }
  EXPECT_THAT(logged, IsEmpty());
}

TEST_F(SenderTest, WhatIsRefusedOrDiscardedLeavesNoRecord) {
  for (const char* commands :
       {"FLUSHALL now", "SWAPDB 0 99", "MULTI; FLUSHALL; DISCARD", "MULTI; FLUSHALL; NONE; EXEC",
        "WATCH a; INCR a; MULTI; FLUSHALL; EXEC", "ACL SETUSER app wrong", "ACL DELUSER default",
        "CONFIG SET notify-keyspace-events ?", "CONFIG SET slowlog-max-len 1 save 1"}) {
    say(0, commands);
    EXPECT_THAT(applied(), IsEmpty()) << commands;
  }
  EXPECT_THAT(say(2, "FLUSHALL"), HasSubstr("NOPERM"));
  EXPECT_THAT(applied(), IsEmpty());
  EXPECT_THAT(logged, IsEmpty());
}

TEST_F(SenderTest, NoPasswordIsRecordedAndAUsersTextIsQuoted) {
  say(0, "ACL SETUSER app >one #" + std::string(64, 'a') + " <one -get");
  say(0, R"(ACL DELUSER "a\nb outcome=done" "\x1b\"" "")");
  EXPECT_THAT(applied(),
              ElementsAre("default@10.0.0.9:0 ACL SETUSER app (add-password) (add-password) "
                          "(remove-password) -get",
                          R"(default@10.0.0.9:0 ACL DELUSER "a\x0ab outcome=done" "\x1b\x22" "")"));
}

TEST_F(SenderTest, TheNodeLogsItsOwnSettings) {
  EXPECT_EQ(say(1, "CONFIG SET slowlog-max-len 7 notify-keyspace-events KEA"), "+OK");
  EXPECT_THAT(logged, ElementsAre("ops@10.0.0.9:1 on this node: CONFIG SET slowlog-max-len 7"));
  EXPECT_THAT(applied(), ElementsAre("ops@10.0.0.9:1 CONFIG SET notify-keyspace-events KEA"));
}

TEST_F(SenderTest, TheNodeLogsOnlyAnOutcomeThatIsUnknown) {
  const std::pair<std::string, const char*> cases[] = {
      {"SET a 1\nFLUSHALL\n", "FLUSHALL"},
      {"MULTI\nSWAPDB 0 1\nEXEC\n", "SWAPDB 0 1"},
      {"ACL SETUSER app >password\n", "ACL SETUSER app ..."},
      {"SET a 1\n", nullptr}};
  std::size_t client = 3;
  for (const auto& [commands, action] : cases) {
    for (const CallResultKind kind : {CallResultKind::NotApplied, CallResultKind::Unknown}) {
      Session& asking = session(++client);
      asking.receive(view_of(commands));
      ASSERT_TRUE(asking.advance());
      asking.answer(encode_result({kind, {}}));
      Lines expected;
      if (action != nullptr && kind == CallResultKind::Unknown)
        expected = {"default@10.0.0.9:" + std::to_string(client) + ' ' + action + " ?"};
      EXPECT_EQ(std::exchange(logged, {}), expected) << commands;
    }
  }
}

class EarlierVersionTest : public SenderTest {
 protected:
  EarlierVersionTest() : SenderTest(cluster_version_audit - 1) {}
};

TEST_F(EarlierVersionTest, NoCommandCarriesAnAddress) {
  say(0, "FLUSHALL");
  say(1, "FLUSHDB");
  EXPECT_THAT(applied(), ElementsAre("@ FLUSHALL", "ops@ FLUSHDB"));
  EXPECT_THAT(submitted, ::testing::Not(HasSubstr("10.0.0.9")));
}

class TrailTest : public ::testing::Test {
 protected:
  TrailTest() {
    leader.set_cluster_version(cluster_version_audit);
    follower.set_cluster_version(cluster_version_audit);
  }

  /// Returns the new actions, which must be the same on both replicas.
  std::vector<AdminAction> run(std::string_view line) {
    method = encode_command({1'000, kv::split_words(line).value()});
    method = leader.prepare(method, large_method_size_max, cache_).method.value_or(method);
    follower.apply(method);
    const std::vector<AdminAction> led = of_leader_.read(leader, 7);
    std::vector<AdminAction> followed = of_follower.read(follower, 7);
    EXPECT_TRUE(std::ranges::equal(led, followed, {}, &AdminAction::id, &AdminAction::id)) << line;
    return followed;
  }

  kv::KeyValues leader;
  kv::KeyValues follower;
  ActionCursor of_follower;
  Bytes method;

 private:
  PreparationCache cache_;
  ActionCursor of_leader_;
};

TEST_F(TrailTest, AScriptsActionCountsUnlessTheScriptIsRolledBack) {
  const std::string eval = "PARLEY.AS '' ' 10.0.0.9:1 default' EVAL \"redis.call('flushall') ";
  const std::vector<AdminAction> done = run(eval + "error('late')\" 0");
  ASSERT_EQ(done.size(), 1U);
  EXPECT_EQ(line_of(done[0]), "default@10.0.0.9:1 script: FLUSHALL");
  EXPECT_EQ(done[0].time_ms, 1'000U);
  for (kv::KeyValues* replica : {&leader, &follower}) replica->set_memory_quota(1 << 20);
  EXPECT_THAT(run(eval + "redis.call('setrange', 'k', 8000000, 'x')\" 0"), IsEmpty());
}

TEST_F(TrailTest, TheMembersOfABatchBeforeAnActionCanBeAppliedAlone) {
  SessionObject before{follower.clone()};
  const std::vector<AdminAction> done =
      run("PARLEY.WITH 1000 0 PARLEY.BATCH 3 SET a 1 3 EVAL \"redis.call('set', 'b', 2)\" 0 "
          "3 EVAL \"redis.call('set', 'c', 3) redis.call('flushall')\" 0 3 SET d 4");
  ASSERT_EQ(done.size(), 1U);
  before.apply(method_preceding(follower, plain_method(method), done[0].batch_position));
  const Bytes values =
      before.apply(plain_method(encode_command({0, {"MGET", "a", "b", "c", "d"}})));
  EXPECT_EQ(follower.describe(values), "1) \"1\"\n2) \"2\"\n3) (nil)\n4) (nil)");
  EXPECT_THAT(method_preceding(follower, plain_method(method), 0), IsEmpty());
}

TEST_F(TrailTest, AReaderSurvivesASnapshotAnImportAndAFlood) {
  ASSERT_EQ(run("FLUSHALL").size(), 1U);
  Bytes state;
  follower.snapshot(state);
  ASSERT_TRUE(follower.restore(state));
  EXPECT_EQ(run("PARLEY.BATCH 1 FLUSHDB 3 SWAPDB 0 1").size(), 2U);

  state.clear();
  follower.export_snapshot(state);
  EXPECT_FALSE(follower.import_snapshot(view_of("damaged")));
  ASSERT_TRUE(follower.import_snapshot(state));
  const std::vector<AdminAction> imported = of_follower.read(follower, 7);
  ASSERT_EQ(imported.size(), 1U);
  EXPECT_EQ(line_of(imported[0]), "@ import or restore");
  EXPECT_FALSE(imported[0].is_dated);

  constexpr std::uint64_t flood = 3 * kv::ActionTrail::kept_min;
  for (std::uint64_t i = 0; i < flood; ++i) follower.apply(encode_command({1'000, {"FLUSHDB"}}));
  const std::size_t kept = of_follower.read(follower, 7).size();
  EXPECT_GE(kept, kv::ActionTrail::kept_min);
  EXPECT_LE(kept, 2 * kv::ActionTrail::kept_min);
  EXPECT_EQ(kept + of_follower.missed(), flood);
}

}  // namespace
}  // namespace parley::resp::audit_test

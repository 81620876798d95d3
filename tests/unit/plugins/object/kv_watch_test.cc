// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/plugins/object/kv_fixture.h"

namespace parley::kv {
namespace {

class WatchTest : public KvTest {
 protected:
  WatchTest() { object.set_cluster_version(2); }

  std::string watch(const std::string& key) {
    const auto tokens = std::get<CommandReply::Array>(call({"parley.watch", key}).value);
    return key + ' ' + std::to_string(std::get<std::int64_t>(tokens.at(0).value));
  }
  bool commits(const std::string& watched) { return say("parley.exec 1 " + watched) != nil; }
  void churn(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      call({"set", "other" + std::to_string(i), "v"});
      call({"del", "other" + std::to_string(i)});
    }
  }
  Bytes exported() const {
    Bytes out;
    object.export_snapshot(out);
    return out;
  }
};

TEST_F(WatchTest, AnAbsentKeyThatWasCreatedAndRemovedHasChanged) {
  for (const char* removal : {"del k", "unlink k", "getdel k", "rename k x", "flushall",
                              "pexpire k -1", "set k v pxat 1"}) {
    const std::string watched = watch("k");
    EXPECT_TRUE(commits(watched)) << removal;
    say("set k v");
    EXPECT_FALSE(commits(watched)) << removal;
    say(removal);
    EXPECT_EQ(say("parley.version k"), "1) " + integer(0));
    EXPECT_FALSE(commits(watched)) << removal;
    ASSERT_TRUE(object.restore(snapshot_of(object)));
    EXPECT_FALSE(commits(watched)) << removal;
  }
}

TEST_F(WatchTest, AnAbsentKeyThatWasCreatedAndExpiredHasChanged) {
  const std::string watched = watch("k");
  say("set k v px 5");
  now_ms += 5;
  EXPECT_FALSE(commits(watched));
  say("set other v");  // Removes the expired key.
  EXPECT_FALSE(commits(watched));
}

TEST_F(WatchTest, RemovingAKeyThatHadExpiredBeforeTheWatchIsNoChange) {
  for (int i = 0; i < 100; ++i) say("set " + std::to_string(i) + " v px 5");
  now_ms += 5;
  std::vector<std::string> watched;
  watched.reserve(3);
  for (int i = 0; i < 3; ++i) watched.push_back(watch(std::to_string(i)));
  churn(10);
  for (const std::string& each : watched) EXPECT_TRUE(commits(each));
}

TEST_F(WatchTest, OtherKeysAbortAWatchOnlyOnceTheirRecordsAreDropped) {
  const std::string unrelated = watch("absent");
  const std::string changed = watch("k");
  say("set k v");
  say("del k");
  churn(32'000);
  EXPECT_TRUE(commits(unrelated));
  churn(2'000);
  EXPECT_FALSE(commits(changed)) << "a change is never forgotten";
  churn(30'000);
  EXPECT_LT(snapshot_of(object).size(), 400'000u);
  EXPECT_TRUE(commits(watch("absent")));
}

TEST_F(WatchTest, FromVersion5OnAWriteThatLeavesAKeyAsItWasCountsAsInRedis) {
  struct Write {
    const char* line;
    bool aborted;
    bool aborts;
  };
  for (const auto& [line, aborted, aborts] :
       {Write{"getex k px 500", false, true},
        {"getex k", false, false},
        {"getex lasting persist", false, false},
        {"pexpire k 500", true, true},
        {"set absent v pxat 1", false, true},
        {"bitfield k set u8 0 49", true, false},
        {"bitfield k overflow fail incrby u8 0 999", true, false},
        {"bitfield k set u8 0 50 set u8 0 49", true, true}}) {
    for (const std::uint32_t version : {4U, 5U}) {
      object.set_cluster_version(version);
      say("set k 1 px 500");
      say("set lasting 1");
      const std::string watched = watch(split_words(line)->at(1));
      say(line);
      EXPECT_EQ(!commits(watched), version == 5 ? aborts : aborted) << line << ", " << version;
    }
  }
}

TEST_F(WatchTest, ACopyHasItsOwnDeletions) {
  churn(3);
  const std::string watched = watch("k");
  object.clone()->apply(method({"parley.batch", "3", "set", "k", "v", "2", "del", "k"}));
  EXPECT_TRUE(commits(watched));
}

TEST_F(WatchTest, AnImportAbortsEveryWatchAndReusesNoVersion) {
  say("mset same 1 balance 100");
  const Bytes backup = exported();
  say("set balance 50");
  const std::vector<std::string> watched{watch("same"), watch("balance"), watch("absent")};
  ASSERT_TRUE(object.import_snapshot(backup));
  EXPECT_EQ(say("get balance"), text("100"));
  for (int writes = 0; writes < 10; ++writes) {
    for (const std::string& each : watched) EXPECT_FALSE(commits(each)) << each;
    say("set balance 999");
  }
  EXPECT_TRUE(commits(watch("absent")));
}

TEST_F(WatchTest, ANewStoreExportsWhatItImported) {
  say("mset a 1 b 2");
  say("del a");
  const Bytes backup = exported();
  EXPECT_EQ(backup.front(), 0x81) << "the format of release 0.1.0";
  object = KeyValues{};
  object.set_cluster_version(2);
  ASSERT_TRUE(object.import_snapshot(backup));
  EXPECT_EQ(exported(), backup);
}

TEST_F(WatchTest, Version1KeepsItsRules) {
  object = KeyValues{};
  say("set k v");
  say("del k");
  EXPECT_EQ(snapshot_of(object), exported()) << "no deletion is recorded";
  EXPECT_TRUE(commits("k 0"));
  EXPECT_FALSE(commits("k -2"));
  for (const char* line : {"parley.watch k", "parley.rewind"}) {
    EXPECT_TRUE(say(line).starts_with("(error) ERR unknown command")) << line;
  }
  EXPECT_EQ(say("command count"), integer(48));
}

}  // namespace
}  // namespace parley::kv

// SPDX-License-Identifier: Apache-2.0
//
// What cluster version 4 adds to strings and keys: databases, bits and the large limits.
#include <set>

#include "plugins/object/kv/commands.h"
#include "tests/unit/plugins/object/kv_fixture.h"

namespace parley::kv {
namespace {

class KvDatabasesTest : public KvTest {
 protected:
  KvDatabasesTest() { object.set_cluster_version(version_with_collections); }
};

TEST_F(KvDatabasesTest, NewCommandsChangeNothingUnderAnEarlierVersion) {
  object.set_cluster_version(3);
  now_ms |= stamp_provisional_bit;
  say("set k 1");
  now_ms = 2'000'000;
  const Bytes before = snapshot_of(object);
  for (const CommandSpec& spec : command_table()) {
    if (spec.since < version_with_collections) continue;
    for (std::vector<std::string> words{std::string{spec.name}}; words.size() < 7;) {
      EXPECT_FALSE(std::holds_alternative<std::int64_t>(call_once(words).value)) << spec.name;
      words.emplace_back("1");
    }
  }
  say_once("parley.batch 5 parley.db 1 set k 2");
  EXPECT_EQ(snapshot_of(object), before);
}

TEST_F(KvDatabasesTest, KeysOfDatabasesAreSeparate) {
  EXPECT_EQ(say("set k zero"), ok);
  EXPECT_EQ(say("parley.db 9 set k nine"), ok);
  EXPECT_EQ(say("get k"), text("zero"));
  EXPECT_EQ(say("parley.db 9 move k 0"), integer(0));
  EXPECT_EQ(say("parley.db 9 move k 15"), integer(1));
  EXPECT_EQ(say("copy k other db 15"), integer(1));
  EXPECT_EQ(say("swapdb 0 15"), ok);
  EXPECT_EQ(say("get k"), text("nine"));
  EXPECT_EQ(say("flushdb"), ok);
  EXPECT_EQ(say("parley.db 15 dbsize"), integer(1));
  EXPECT_EQ(say("flushall"), ok);
  EXPECT_EQ(object.memory_used(), 0u);
  EXPECT_EQ(say("parley.db 16 get k"), "(error) ERR DB index is out of range");
}

TEST_F(KvDatabasesTest, OnlyReadsAreReadsInAnyDatabase) {
  EXPECT_TRUE(object.reads_only(method(*split_words("parley.batch 4 parley.db 1 get k"))));
  EXPECT_FALSE(object.reads_only(method(*split_words("parley.batch 4 parley.db 1 del k"))));
  EXPECT_FALSE(object.reads_only(method(*split_words("parley.db 1 del k"))));
}

TEST_F(KvDatabasesTest, PrefixesDoNotNestWithoutBound) {
  EXPECT_EQ(say("parley.tick parley.db 1 parley.tick get k"),
            "(error) ERR PARLEY.TICK calls can not be nested");
  EXPECT_EQ(say("parley.db 1 parley.db 2 get k"), "(error) ERR PARLEY.DB calls can not be nested");
}

TEST_F(KvDatabasesTest, AWatchConcernsOneDatabase) {
  EXPECT_EQ(say("parley.db 2 parley.watch k"), "1) " + integer(-1));
  say("set k 1");
  say("del k");
  EXPECT_EQ(say("parley.exec 1 k 2:-1 1 dbsize"), "1) " + integer(0));
  say("parley.db 2 set k 1");
  say("parley.db 2 del k");
  EXPECT_EQ(say("parley.exec 1 k 2:-1 1 dbsize"), nil);
}

TEST_F(KvDatabasesTest, ExpiredKeysOfEveryDatabaseAreRemoved) {
  say("parley.db 5 set k v px 10");
  now_ms += 10;
  say("del other");
  EXPECT_EQ(object.memory_used(), 0u);
}

TEST_F(KvDatabasesTest, ASnapshotInPartsRestoresAllDatabasesAndLongValues) {
  for (int i = 0; i < 3'000; ++i) {
    call({"parley.db", std::to_string(i % 3 * 7), "set", std::to_string(i), "v", "ex", "100"});
  }
  EXPECT_EQ(call({"set", "long", std::string(3 << 20, 'x')}), ok_reply());
  const std::unique_ptr<Object> frozen = object.clone();
  Bytes joined;
  Bytes cursor;
  for (std::size_t size = 0; frozen->snapshot_part(cursor, 1'000, joined); size = joined.size()) {
    ASSERT_LT(joined.size() - size, std::size_t{1} << 20);
    frozen->discard_before(cursor);
  }
  EXPECT_EQ(joined, snapshot_of(object));
  KeyValues restored;
  ASSERT_TRUE(restored.restore(joined));
  EXPECT_EQ(snapshot_of(restored), joined);
  EXPECT_EQ(restored.memory_used(), object.memory_used());
}

TEST_F(KvDatabasesTest, AnExportWithDatabasesNeedsTheVersion) {
  say("parley.db 1 set k v");
  Bytes exported;
  object.export_snapshot(exported);
  KeyValues other;
  other.set_cluster_version(3);
  EXPECT_FALSE(other.import_snapshot(exported));
  other.set_cluster_version(version_with_collections);
  EXPECT_TRUE(other.import_snapshot(exported));
}

TEST_F(KvDatabasesTest, ChangesInPlaceLeaveClonesAlone) {
  call({"set", "k", std::string(5'000, 'a')});
  say("append k b");
  const std::unique_ptr<Object> clone = object.clone();
  const Bytes before = snapshot_of(object);
  EXPECT_EQ(say("append k c"), integer(5'002));
  EXPECT_EQ(say("setbit k 40022 1"), integer(0));
  EXPECT_EQ(say("getrange k -4 -1"), text("abc\\x02"));
  EXPECT_EQ(snapshot_of(*clone), before);
  EXPECT_EQ(object.memory_used(), 5'004 + key_charge);
}

TEST_F(KvDatabasesTest, GrowthByOffsetIsRefusedByTheQuota) {
  object.set_memory_quota(1 << 20);
  for (const char* line : {"setbit k 100000000 1", "setrange k 10000000 x",
                           "bitfield k set u8 100000000 1", "setrange k 1100000 x"}) {
    EXPECT_TRUE(say(line).starts_with("(error) OOM")) << line;
  }
  EXPECT_EQ(object.memory_used(), 0u);
}

TEST_F(KvDatabasesTest, ALargeValueIsRenamedInAFullStore) {
  call({"set", "a", std::string(4 << 20, 'x')});
  object.set_memory_quota(object.memory_used());
  EXPECT_EQ(say("rename a b"), ok);
  EXPECT_TRUE(say("copy b c").starts_with("(error) OOM"));
}

TEST_F(KvDatabasesTest, BitsAndFields) {
  say("set k foobar");
  EXPECT_EQ(say("bitcount k 5 30 bit"), integer(17));
  EXPECT_EQ(say("bitpos k 1 2"), integer(17));
  EXPECT_EQ(say("bitop not n k"), integer(6));
  EXPECT_EQ(say("bitop or n n k"), integer(6));
  EXPECT_EQ(say("bitpos n 0"), integer(48));
  EXPECT_EQ(say("bitpos n 0 0 -1"), integer(-1));
  EXPECT_EQ(say("bitfield f incrby i8 #1 200"), "1) " + integer(-56));
  EXPECT_EQ(say("bitfield f overflow sat incrby i8 8 -100"), "1) " + integer(-128));
  EXPECT_EQ(say("bitfield f overflow fail set u4 0 16"), std::string{"1) "} + nil);
  say("mset a ohmytext b mynewtext");
  EXPECT_EQ(say("lcs a b"), text("mytext"));
}

TEST_F(KvDatabasesTest, AWatchNoticesASwapThatWasUndone) {
  say("set present 1");
  say("parley.db 1 set present 2");
  const auto exec_after_two_swaps = [&](const std::string& key) {
    const std::string token = say("parley.watch " + key).substr(sizeof("1) (integer)"));
    const std::string exec = "parley.exec 1 " + key + " " + token + " 1 dbsize";
    EXPECT_NE(say(exec), nil) << "earlier swaps do not count";
    say("swapdb 0 1");
    say("swapdb 0 1");
    EXPECT_TRUE(object.restore(snapshot_of(object)));
    return say(exec);
  };
  EXPECT_EQ(exec_after_two_swaps("present"), nil);
  EXPECT_EQ(exec_after_two_swaps("absent"), nil);
  EXPECT_EQ(exec_after_two_swaps("present"), nil);
}

TEST_F(KvDatabasesTest, TheLimitOfAReplyFollowsTheQuotaButEveryValueIsReadable) {
  say("setrange small 999999 x");
  std::vector<std::string> twelve(13, "small");
  twelve.front() = "mget";
  object.set_memory_quota(32 << 20);
  EXPECT_FALSE(is_failure(call(twelve)));
  object.set_memory_quota(20 << 20);
  EXPECT_EQ(call(twelve), reply_too_large(10 << 20));
  say("setrange large 15000000 x");
  object.set_memory_quota(1 << 20);
  EXPECT_FALSE(is_failure(call({"get", "large"})));
}

TEST_F(KvDatabasesTest, TheSeedVariesARandomReadWithinOneMillisecond) {
  say("sadd s a b c");
  std::set<std::string> replies;
  for (int seed = 0; seed < 40; ++seed) {
    replies.insert(say("parley.with 1000 " + std::to_string(seed) + " srandmember s"));
  }
  EXPECT_EQ(replies.size(), 3u);
  EXPECT_TRUE(object.reads_only(method(*split_words("parley.with 9 9 parley.batch 2 get k"))));
  EXPECT_FALSE(object.reads_only(method(*split_words("parley.with 9 9 parley.tick get k"))));
  EXPECT_EQ(say("parley.with 9 9 parley.tick parley.with 9 9 get k"),
            "(error) ERR PARLEY.WITH calls can not be nested");
}

}  // namespace
}  // namespace parley::kv

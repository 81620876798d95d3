// SPDX-License-Identifier: Apache-2.0
#include "core/objects/session_object.h"
#include "tests/unit/plugins/object/kv_fixture.h"

namespace parley::kv {
namespace {

class QuotaTest : public KvTest {
 protected:
  static constexpr std::uint64_t quota = 10'000;

  QuotaTest() {
    object.set_cluster_version(2);
    object.set_memory_quota(quota);
  }

  /// Sets a key that is charged exactly `bytes`.
  std::string set_charged(const std::string& key, std::uint64_t bytes, const char* options = "") {
    return say("set " + key + ' ' + std::string(bytes - key_charge - key.size(), 'v') + options);
  }
  bool refuses(std::string_view line) {
    const Bytes before = snapshot_of(object);
    const bool refused = say(line).starts_with("(error) OOM ");
    if (refused) {
      EXPECT_EQ(snapshot_of(object), before) << line;
    }
    return refused;
  }
};

TEST_F(QuotaTest, AKeyIsChargedItsNameItsValueAndAConstant) {
  say("set key value");
  EXPECT_EQ(object.memory_used(), 3 + 5 + 96u);
  say("append key 12");
  say("copy key other");
  EXPECT_EQ(object.memory_used(), (3 + 7 + 96) + (5 + 7 + 96u));
  KeyValues restored;
  ASSERT_TRUE(restored.restore(snapshot_of(object)));
  EXPECT_EQ(restored.memory_used(), object.memory_used());
  say("del key other");
  EXPECT_EQ(object.memory_used(), 0u);
}

TEST_F(QuotaTest, AFullStoreRefusesEveryCommandThatGrowsIt) {
  say("set n 9");
  EXPECT_EQ(set_charged("a", quota - object.memory_used()), ok);
  for (const char* line :
       {"set b 1", "setnx b 1", "setex b 9 1", "psetex b 9 1", "getset b 1", "mset n 1 b 1",
        "msetnx b 1", "incr n", "decr b", "incrby n 5", "decrby n 20", "append a x",
        "setrange n 1 x", "copy n b", "rename n longer", "renamenx n longer", "cas n 9 10",
        "parley.tick set b 1", "parley.exec 0 2 del n 3 set longer 1"}) {
    EXPECT_TRUE(refuses(line)) << line;
  }
}

TEST_F(QuotaTest, AStoreOverItsQuotaServesWhatDoesNotGrowIt) {
  say("set n 1");
  set_charged("a", 5'000);
  const Bytes snapshot = snapshot_of(object);
  object.set_memory_quota(100);
  ASSERT_TRUE(object.restore(snapshot));
  EXPECT_TRUE(refuses("set b 1"));
  for (const char* line : {"get a", "incr n", "rename a b", "expire b 100", "persist b", "set b x",
                           "parley.exec 0 3 set c 1 2 del n", "getdel c", "del b", "flushall"}) {
    EXPECT_FALSE(say(line).starts_with("(error)")) << line;
  }
}

TEST_F(QuotaTest, ExpiredKeysMakeRoom) {
  for (int i = 0; i < 100; ++i) ASSERT_EQ(set_charged(std::to_string(i), 100, " px 10"), ok);
  EXPECT_TRUE(refuses("set b 1"));
  now_ms += 10;
  EXPECT_EQ(set_charged("a", quota), ok);
}

TEST_F(QuotaTest, CommandsOfABatchAreRefusedOneByOne) {
  const std::string replies = say("parley.batch 3 set a 1 4 setrange b 20000 x 3 set c 1");
  EXPECT_TRUE(replies.starts_with("1) OK\n2) (error) OOM ")) << replies;
  EXPECT_TRUE(replies.ends_with("\n3) OK")) << replies;
}

// Goal: 4 GiB are never allocated, and a speculative copy refuses as the original does.
TEST_F(QuotaTest, ASmallTransactionThatWouldAddGigabytesIsRefusedWhole) {
  say("set kept 1");
  for (const bool copies : {false, true}) {
    std::vector<std::string> words{"parley.exec", "0", "2", "del", "kept"};
    words.insert(words.end(), {"4", "setrange", "source", "524287", "x"});
    for (int i = 0; i < 8'192; ++i) {
      const std::string key = std::to_string(i);
      if (copies) words.insert(words.end(), {"3", "copy", "source", key});
      if (!copies) words.insert(words.end(), {"4", "setrange", key, "524287", "x"});
    }
    const Bytes before = snapshot_of(object);
    const Bytes speculated = object.clone()->apply(method(words));
    EXPECT_TRUE(object.describe(speculated).starts_with("(error) OOM "));
    EXPECT_EQ(object.apply(method(words)), speculated);
    EXPECT_EQ(snapshot_of(object), before);
  }
}

TEST_F(QuotaTest, AnImportOverTheQuotaChangesNothing) {
  KeyValues source;
  for (int i = 0; i < 200; ++i) source.apply(method({"set", std::to_string(i), "v"}));
  say("set kept 1");
  const Bytes before = snapshot_of(object);
  const Bytes exported = snapshot_of(source);
  EXPECT_EQ(object.import_parts(single_part(exported)), ImportResult::OverQuota);
  EXPECT_EQ(snapshot_of(object), before);
}

class LoggedQuotaTest : public KvTest {
 protected:
  using Kind = QuotaProposal::Kind;

  std::string run(std::string_view line, std::optional<QuotaProposal> quota = {}) {
    const Bytes plain = plain_method(method(*split_words(line)));
    return replica.describe(
        replica.apply(quota ? method_with_settings({.quota = *quota}, plain) : plain));
  }

  SessionObject replica{std::make_unique<KeyValues>()};
};

TEST_F(LoggedQuotaTest, TheQuotaIsPartOfTheLogAndOfSnapshots) {
  EXPECT_EQ(run("setrange old 5000 x"), integer(5'001)) << "version 1 has no quota";
  EXPECT_TRUE(run("set a 1", {{Kind::Set, 1'000}}).starts_with("(error) OOM "));
  const Bytes snapshot = snapshot_of(replica);
  EXPECT_TRUE(run("set a 1", {{Kind::Lower, 9'000}}).starts_with("(error) OOM "));
  EXPECT_EQ(run("set a 1", {{Kind::Set, 9'000}}), ok);
  ASSERT_TRUE(replica.restore(snapshot));
  EXPECT_TRUE(run("set a 1").starts_with("(error) OOM "));
  EXPECT_EQ(run("strlen old"), integer(5'001));
}

TEST_F(LoggedQuotaTest, HeadroomHoldsForOneMethod) {
  run("set a 1");
  EXPECT_EQ(run("append a 23", {{Kind::Headroom, 2}}), integer(3));
  EXPECT_TRUE(run("append a 4", {{Kind::Headroom, 0}}).starts_with("(error) OOM "));
  EXPECT_EQ(run("append a 4"), integer(4));
}

TEST_F(LoggedQuotaTest, AnUploadOverTheQuotaIsRefusedAtItsFirstPiece) {
  run("set a 1", {{Kind::Set, 1'000}});
  const Bytes before = snapshot_of(replica);
  const auto answer = decode_upload_answer(
      replica.apply(replace_state_method({.upload = 1, .size = 5'000, .bytes = view_of("x")})));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->kind, UploadAnswer::Kind::OverQuota);
  EXPECT_EQ(answer->have, 1'000u);
  EXPECT_EQ(snapshot_of(replica), before);
}

TEST_F(LoggedQuotaTest, ASnapshotIsRestoredFromPartsOfAnySize) {
  run("mset a 1 b 22 c 333 '' ''", {{Kind::Set, 100'000}});
  run("setrange long 300 x");
  run("del b");
  replica.apply(memoised_method(1, 1, 0, method({"get", "long"})));
  for (const std::uint64_t offset : {0u, 4u}) {
    replica.apply(replace_state_method(
        {.upload = 1, .size = 100, .offset = offset, .bytes = view_of("part")}));
  }
  Bytes whole;
  for (Bytes cursor; replica.snapshot_part(cursor, 1, whole);) {
  }
  ASSERT_EQ(whole, snapshot_of(replica));
  for (std::size_t size = 1; size < 40; ++size) {
    for (const std::size_t missing : {0u, 1u}) {
      SessionObject copy{std::make_unique<KeyValues>()};
      const Bytes empty = snapshot_of(copy);
      ByteView left = ByteView{whole}.first(whole.size() - missing);
      Bytes part;  // Overwritten, as by a reader of a file.
      const bool restored = copy.restore_parts([&] {
        part = to_bytes(left.first(std::min(size, left.size())));
        left = left.subspan(part.size());
        return ByteView{part};
      });
      EXPECT_EQ(restored, missing == 0);
      EXPECT_EQ(snapshot_of(copy), restored ? whole : empty) << size;
    }
  }
}

}  // namespace
}  // namespace parley::kv

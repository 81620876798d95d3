// SPDX-License-Identifier: Apache-2.0
//
// What the differential tests cannot compare: fields that expire, notifications, settings, and
// results that must be equal on every replica.
#include <cmath>
#include <map>
#include <numbers>

#include "core/base/prng.h"
#include "plugins/object/kv/geo/sphere.h"
#include "tests/support/repetitions.h"
#include "tests/unit/plugins/object/kv_collection_fixture.h"
#include "tests/unit/plugins/object/kv_script_fixture.h"

namespace parley::kv::version_5_test {
namespace {

using collection_test::Strings;

class KvVersion5Test : public collection_test::CollectionTest {
 protected:
  KvVersion5Test() { object.set_cluster_version(version_with_field_expiry); }

  /// The messages that the command publishes, without the prefix of their channels.
  std::string events_of(std::string_view line) {
    const EventCursor cursor = object.events_end();
    const auto revision = std::get<std::int64_t>(call({"parley.revision"}).value);
    ask(line);
    Strings events;
    object.read_events(cursor, [&](const ObjectEvent& event) {
      if (event.kind != ObjectEvent::Kind::Message) return;
      EXPECT_TRUE(std::cmp_greater(event.revision, revision))
          << "a subscriber would skip it: " << line;
      events.emplace_back(event.name.substr(event.name.find(':') + 1))
          .append(":")
          .append(event.payload);
    });
    return collection_test::joined(events);
  }
};

TEST_F(KvVersion5Test, AnOldLogDoesNotRunTheNewerOptions) {
  for (const char* line : {"set k v", "zadd z 1 a", "xadd s 1 f v", "hset h f v"}) ask(line);
  for (const char* line :
       {"set k w ifeq v", "zrank z a withscore", "xread streams s +", "xtrim s maxlen 0 acked",
        "hscan h 0 novalues", "bitop one k k", "hexpire h 1 fields 1 f", "pfadd p"}) {
    object.set_cluster_version(version_with_collections);
    EXPECT_TRUE(ask(line).starts_with("ERR")) << line;
    object.set_cluster_version(version_with_newer_options);
    EXPECT_FALSE(ask(line).starts_with("ERR")) << line;
  }
}

TEST_F(KvVersion5Test, AnOldLogSeesTheEarlierArities) {
  for (const char* line :
       {"command getkeys zrank z a withscore", "command getkeys zrevrank z a withscore"}) {
    object.set_cluster_version(version_with_collections);
    EXPECT_TRUE(ask(line).starts_with("ERR Invalid number of arguments")) << line;
    object.set_cluster_version(version_with_newer_options);
    EXPECT_FALSE(ask(line).starts_with("ERR")) << line;
  }
}

// Goal: replicas of this release and of 0.2.0 remember the same reply.
TEST_F(KvVersion5Test, AnOldLogSeesTheEarlierDescriptionsOfCommands) {
  for (const auto& [line, earlier] : {std::pair{"command docs function", "STATS are missing"},
                                      {"command docs publish", "of the node that answers"},
                                      {"command docs xinfo", "from the length.}"},
                                      {"command docs xreadgroup", "fails with OOM"}}) {
    object.set_cluster_version(version_with_collections);
    EXPECT_MENTIONS(ask(line), earlier);
    object.set_cluster_version(version_with_newer_options);
    EXPECT_EQ(ask(line).find(earlier), std::string::npos) << line;
  }
}

TEST_F(KvVersion5Test, ABackendWithoutScriptsRefusesTheirWholeTransaction) {
  const char* const transaction = "parley.exec 0 2 incr n 3 eval return 0";
  EXPECT_MENTIONS(ask(transaction), "not supported by this backend");
  EXPECT_EQ(ask("get n"), "nil");
  object.set_cluster_version(version_with_collections);
  ask(transaction);
  EXPECT_EQ(ask("get n"), "1");
}

TEST_F(KvVersion5Test, TheNewerBitOperationsSetTheFirstOperandApart) {
  ask("mset a x b 1");
  for (const auto& [operation, result] :
       {std::pair{"diff", "H"}, {"diff1", "\1"}, {"andor", "0"}, {"one", "H"}}) {
    call({"bitop", operation, "out", "a", "b", "b"});
    EXPECT_EQ(ask("get out"), result) << operation;
  }
}

// Goal: reads skip expired fields, whether or not a write has removed them yet.
TEST_F(KvVersion5Test, ExpiringFieldsFollowAModel) {
  Prng random{1};
  std::map<std::string, std::map<std::string, std::uint64_t>> model;
  for (std::size_t round = 0; round < repetitions(30); ++round) {
    for (int i = 0; i < 300; ++i) {
      const std::string key = std::to_string(random.below(150));
      const std::string field = std::to_string(random.below(4));
      const bool stays = random.below(9) == 0;
      const std::uint64_t deadline = model[key][field] =
          stays ? UINT64_MAX : now_ms + random.below(100);
      call(stays ? Strings{"hset", key, field, "v"}
                 : Strings{"hsetex", key, "pxat", std::to_string(deadline), "fields", "1", field,
                           "v"});
    }
    now_ms += random.below(120);
    std::size_t keys_count = 0;
    std::uint64_t next = UINT64_MAX;
    for (auto& [key, fields] : model) {
      std::erase_if(fields, [&](const auto& field) { return field.second <= now_ms; });
      for (const auto& field : fields) next = std::min(next, field.second);
      keys_count += fields.empty() ? 0 : 1;
      ASSERT_EQ(call({"hlen", key}), number_reply(fields.size()));
      ASSERT_EQ(call({"hexists", key, "0"}), number_reply(fields.count("0")));
      ASSERT_EQ(items("hkeys " + key).size(), fields.size());
      ASSERT_EQ(std::ranges::count(ask("hscan " + key + " 0"), 'v'), std::ssize(fields));
      for (const std::string& field : items("hrandfield " + key + " -3"))
        ASSERT_TRUE(fields.contains(field));
    }
    ASSERT_EQ(call({"dbsize"}), number_reply(keys_count));
    KeyValues restored;
    ASSERT_TRUE(restored.restore(snapshot_of(object)));
    ASSERT_EQ(restored.memory_used(), object.memory_used());
    if (round % 2 == 0) continue;
    ask("parley.reclaim");
    ASSERT_EQ(call({"parley.nextexpiry"}), number_reply(next));
  }
}

TEST_F(KvVersion5Test, AFieldExpiresOnlyThroughTheLogAndBreaksAWatch) {
  ask("hset h a 1 b 2");
  EXPECT_EQ(ask("hpexpire h 1500 fields 2 a none"), "[:1 :-2]");
  EXPECT_EQ(ask("httl h fields 2 a b"), "[:2 :-1]");
  const std::string version = items("parley.watch h")[0].substr(1);
  now_ms += 1'500;
  EXPECT_TRUE(say_once("hget h a").starts_with(tick));
  EXPECT_EQ(ask("parley.exec 1 h " + version + " 2 incr n"), "nil");
  EXPECT_EQ(ask("parley.exec 1 h " + items("parley.watch h")[0].substr(1) + " 2 incr n"), "[:1]");
}

TEST_F(KvVersion5Test, AFieldKeepsItsTimeToLiveWhenTheTimeIsSetBack) {
  ask("hsetex h px 500 fields 1 a 1");
  now_ms -= 100'000;
  ask("parley.rewind");
  EXPECT_EQ(ask("hpttl h fields 1 a"), "[:500]");
  now_ms += 500;
  EXPECT_EQ(ask("exists h"), ":0");
  EXPECT_EQ(object.memory_used(), 0U);
}

TEST_F(KvVersion5Test, ChangesPublishTheEventsOfRedis) {
  EXPECT_EQ(events_of("set k v"), "");
  ask("parley.configure notify-keyspace-events EA");
  const std::pair<const char*, const char*> cases[] = {
      {"set k 1 ex 9", "set:k expire:k"},
      {"setnx k v", ""},
      {"decr k", "incrby:k"},
      {"persist k", "persist:k"},
      {"rename k j", "rename_from:k rename_to:j"},
      {"expire j 0", "del:j"},
      {"rpush l 1", "rpush:l"},
      {"sort l store m", "sortstore:m"},
      {"lmove l m left right", "lpop:l del:l rpush:m"},
      {"sinterstore m none", "del:m"},
      {"sadd s a", "sadd:s"},
      {"srem s b", ""},
      {"spop s", "spop:s del:s"},
      {"zincrby z 1 a", "zincr:z"},
      {"xadd x maxlen 0 1 f v", "xadd:x xtrim:x"},
      {"xgroup create x g 0", "xgroup-create:x"},
      {"xreadgroup group g c streams x 0", "xgroup-createconsumer:x"},
      {"pfadd p a", "pfadd:p"},
      {"hsetex h px 1 fields 1 a 1", "hset:h hexpire:h"},
      {"psetex k 2 v", "set:k expire:k"}};
  for (const auto& [line, events] : cases) EXPECT_EQ(events_of(line), events) << line;
  ++now_ms;
  EXPECT_EQ(events_of("parley.reclaim"), "hexpired:h del:h");
  ++now_ms;
  EXPECT_EQ(events_of("get k"), "expired:k");
  ask("parley.configure notify-keyspace-events Kn");
  EXPECT_EQ(events_of("mset k 1 k 2"), "k:new");
  object.set_memory_quota(object.memory_used());
  EXPECT_EQ(events_of("set refused v"), "");
}

TEST_F(KvVersion5Test, SettingsChangeTogetherAndOutlastAnImport) {
  const std::string defaults = ask("parley.settings");
  EXPECT_MENTIONS(ask("parley.configure script-max-memory 2mb script-max-milliseconds 0"),
                  "expected 10..60000, found '0'");
  EXPECT_EQ(ask("parley.settings"), defaults);
  Bytes exported;
  object.export_snapshot(exported);
  ask("parley.configure script-max-memory 2mb");
  ASSERT_TRUE(object.import_snapshot(exported));
  ASSERT_TRUE(object.restore(snapshot_of(object)));
  EXPECT_MENTIONS(ask("parley.settings"), "script-max-memory 2097152");
}

TEST_F(KvVersion5Test, ANewStoreGetsTheSettingsAndUsersOfAnExport) {
  ask("parley.configure notify-keyspace-events Ex");
  ask("parley.acl setuser shop on");
  const std::string before = ask("parley.settings") + ask("parley.users nopass list");
  Bytes exported;
  object.export_snapshot(exported);
  ASSERT_TRUE(object.restore(snapshot_of(KeyValues{})));
  ASSERT_TRUE(object.import_snapshot(exported));
  EXPECT_EQ(ask("parley.settings") + ask("parley.users nopass list"), before);
  EXPECT_EQ(events_of("psetex k 1 v"), "");
  ++now_ms;
  EXPECT_EQ(events_of("parley.reclaim"), "expired:k");
}

// The expected values are those of Redis 8.
TEST_F(KvVersion5Test, AHyperLogLogHasTheBytesAndTheEstimateOfRedis) {
  int added = 0;
  for (const auto& [count, expected] : {std::pair{300, "ba3fb27668432d3a :301"},
                                        {3000, "6bd6e62966f16d83 :3002"},
                                        {50000, "805c634d4e750708 :49716"}}) {
    Strings words{"pfadd", "p"};
    for (; added < count; ++added) words.push_back("element:" + std::to_string(added));
    call(words);
    EXPECT_EQ(collection_test::joined({ask("digest p"), ask("pfcount p")}), expected);
  }
  ask("pfadd damaged a");
  ask("append damaged x");
  EXPECT_MENTIONS(ask("pfmerge p damaged"), "INVALIDOBJ");
}

TEST(GeoTest, DistancesAreAccurateAndEqualOnEverySystemAndSearchesMissNothing) {
  Prng random{1};
  Fingerprint all_bits;
  for (int i = 0; i < 5'000; ++i) {
    const std::uint64_t score = random.next() >> 12;
    const std::uint64_t differing = std::uint64_t{1} << random.below(53);
    const auto from = geo::Position::of_score(static_cast<double>(score));
    const auto to = geo::Position::of_score(static_cast<double>(score ^ random.below(differing)));
    const double distance = geo::distance_between(from, to);
    all_bits.add(std::bit_cast<std::uint64_t>(distance));
    constexpr double degree = std::numbers::pi / 180;
    const auto haversine = [](double degrees) {
      return std::pow(std::sin(degrees * degree / 2), 2);
    };
    const double sum = haversine(to.latitude - from.latitude) +
                       std::cos(from.latitude * degree) * std::cos(to.latitude * degree) *
                           haversine(to.longitude - from.longitude);
    ASSERT_NEAR(distance, 2 * 6'372'797.560856 * std::asin(std::sqrt(sum)), 1e-5);
    const std::vector<geo::ScoreRange> cover = geo::Area{from, false, distance, distance}.cover();
    ASSERT_LE(cover.size(), 40U);
    ASSERT_EQ(std::ranges::count_if(cover,
                                    [&](geo::ScoreRange range) {
                                      return range.first <= to.score() && to.score() < range.end;
                                    }),
              1);
  }
  EXPECT_EQ(all_bits.value(), 4601401468536044488U) << "replicas of other builds would diverge";
}

class KvVersion5ScriptTest : public KvScriptTest {
 protected:
  KvVersion5ScriptTest() {
    leader.set_cluster_version(version_with_budgets);
    follower.set_cluster_version(version_with_budgets);
  }
};

TEST_F(KvVersion5ScriptTest, AConfiguredBudgetRefusesTheWholeTransaction) {
  for (const auto& [setting, limit, script] :
       {std::tuple{"script-max-instructions", "100000", "for i = 1, 2e5 do end"},
        {"script-max-memory", "1048576", "return #('x'):rep(2e6)"},
        {"script-max-effects", "65536", "redis.call('set', 'k', ('x'):rep(1e5))"}}) {
    EXPECT_FALSE(eval(script).starts_with("(error)")) << setting;
    const Bytes before = snapshot_of(leader);
    ASSERT_EQ(call({"PARLEY.CONFIGURE", setting, limit}), ok);
    EXPECT_TRUE(together({"PARLEY.EXEC", "0"}, {{"INCR", "done"}, {"EVAL", script, "0"}})
                    .starts_with("(error) ERR script exceeded its budget"))
        << setting;
    EXPECT_EQ(say("GET done"), nil);
    ASSERT_TRUE(leader.restore(before) && follower.restore(before));
  }
}

// Goal: in a rolling upgrade, the result does not depend on the release that the leader runs.
TEST_F(KvVersion5ScriptTest, ALeaderGivesTheRepliesOfRelease020UnderVersion4) {
  const auto load = [](const std::string& name, const std::string& arguments) {
    return Line{"FUNCTION", "LOAD", "#!lua name=" + name + "\nredis.register_function" + arguments};
  };
  const std::string valid = "('f', function() end)";
  const std::tuple<Line, const char*, const char*> cases[] = {
      {load("a name=b", valid), "value given: name=b", "multiple times"},
      {load("a-b", valid), "a library's name must", "Library names can only"},
      {load("a", "('f')"), "takes a name and a function", "with a single argument"},
      {load("a", "{callback = type}"), "takes a name and a function", "must get a function name"},
      {load("a", "('f-g', type)"), "a function's name must", "Library names can only"},
      {load("a", "{function_name = 'f', callback = type, flags = 1}"), "flags must be a table",
       "flags argument"},
      {load("'quoted'", valid), "a library's name must", "\"quoted\""},
      {{"FUNCTION", "FLUSH", "SYNC", "SYNC"}, "only supports SYNC|ASYNC", "wrong number"},
      {{"FUNCTION", "HELP"}, "10) KILL", "16) KILL"},
      {{"EVAL", "return redis.call('waitaof', 0, 0, 0)", "0"}, "Unknown Redis", "not allowed"},
      {{"EVAL", "return redis.acl_check_cmd('get', {})", "0"}, "(integer) 1", "(error)"}};
  for (const auto& [line, earlier, current] : cases) {
    for (const std::uint32_t version : {version_with_collections, version_with_newer_options}) {
      leader.set_cluster_version(version);
      follower.set_cluster_version(version);
      EXPECT_MENTIONS(call(line), version == version_with_collections ? earlier : current);
    }
  }
}

TEST_F(KvVersion5ScriptTest, ManyLongStringsKeepTheirOrder) {
  Line words{"EVAL", "for i, word in ipairs(ARGV) do assert(word + 0 == i) end return #ARGV", "0"};
  for (int i = 1; i <= 5'000; ++i) words.push_back(std::string(64, ' ') + std::to_string(i));
  EXPECT_EQ(call(words), integer(5'000));
}

TEST_F(KvVersion5ScriptTest, FunctionRestoreLoadsAllLibrariesOrNone) {
  const auto load = [&](const std::string& library, const std::string& function) {
    call({"FUNCTION", "LOAD",
          "#!lua name=" + library + "\nredis.register_function('" + function +
              "', function() return '" + library + "' end)"});
  };
  load("a", "f");
  load("b", "g");
  const std::string restore = "FUNCTION RESTORE " + say("FUNCTION DUMP");
  EXPECT_MENTIONS(say(restore), "Library a already exists");
  say("FUNCTION FLUSH");
  load("c", "g");
  EXPECT_MENTIONS(say(restore + " REPLACE"), "Function g already exists");
  EXPECT_MENTIONS(say("FUNCTION RESTORE damaged FLUSH"), "checksum");
  EXPECT_MENTIONS(say("FUNCTION STATS"), "\"functions_count\" => (integer) 1");
  EXPECT_EQ(say(restore + " FLUSH"), ok);
  EXPECT_EQ(say("FCALL g 0"), text("b"));
}

}  // namespace
}  // namespace parley::kv::version_5_test

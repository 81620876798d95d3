// SPDX-License-Identifier: Apache-2.0
//
// A connection has one call in flight, so each call of a pipeline costs it a sync. These tests
// count the calls, and check that sharing one changes no reply.
#include "core/base/prng.h"
#include "tests/unit/budget/command_examples.h"
#include "tests/unit/budget/replica_pair.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::resp::shared_calls_test {
namespace {

struct Connected {
  explicit Connected(std::uint32_t version = cluster_version_supported) {
    store.leader.set_cluster_version(client.host.version = version);
  }
  /// Sends each line after the reply to the one before it.
  std::string say_singly(std::string_view lines) {
    std::string replies;
    for (std::size_t size = 0; !lines.empty(); lines.remove_prefix(size)) {
      size = lines.find('\n') + 1;
      replies += client.say(lines.substr(0, size));
    }
    return replies;
  }

  kv::ReplicaPair store{cluster_version_supported};
  test::Client client{store};
};

std::string times(int count, std::string_view text) {
  std::string all;
  for (; count > 0; --count) all += text;
  return all;
}

TEST(SharedCallsTest, APipelineIsOneCall) {
  struct Row {
    const char* lines;
    int calls_at_version_5;
  };
  constexpr Row rows[] = {{"INCR a\n", 1},
                          {"PING\nINCR a\nECHO x\n", 1},
                          {"SELECT 1\nINCR a\nSELECT 0\nINCR a\n", 1},
                          {"INCR a\nNONE\nMULTI\nINCR a\nDISCARD\n", 1},
                          {"MULTI\nINCR a\nGET a\nEXEC\n", 50},
                          {"MULTI\nGET a\nEXEC\n", 50},
                          {"MULTI\nEVAL 'return 1' 0\nEXEC\nINCR a\n", 100}};
  for (const auto& [lines, calls_at_version_5] : rows) {
    Connected earlier{5};
    Connected node;
    EXPECT_EQ(node.client.say(times(50, lines)), earlier.client.say(times(50, lines)));
    EXPECT_EQ(node.client.calls, 1) << lines;
    EXPECT_EQ(earlier.client.calls, calls_at_version_5) << lines;
  }
}

TEST(SharedCallsTest, OnlyItsBytesSplitALongPipeline) {
  const std::pair<std::string, int> rows[] = {{"SET key 0123456789\n", 2},
                                              {"LPOP key\n", 2},
                                              {"MULTI\nINCR a\nEXEC\n", 2},
                                              {"SET key " + std::string(200, 'v') + "\n", 6}};
  for (const auto& [lines, calls_max] : rows) {
    Connected node;
    EXPECT_EQ(node.client.say(times(5'000, lines)).find("-ERR"), std::string::npos);
    EXPECT_GT(node.client.calls, 1) << lines;
    EXPECT_LE(node.client.calls, calls_max) << lines;
  }
  // The shortest commands must not exceed the number that the oldest version takes in a batch.
  Connected oldest{1};
  EXPECT_TRUE(oldest.client.say(times(20'000, "GET a\n")) == times(20'000, "$-1\r\n"));
}

TEST(SharedCallsTest, ARandomPipelineGetsTheRepliesOfSingleCommands) {
  constexpr const char* lines[] = {"MULTI",
                                   "MULTI",
                                   "EXEC",
                                   "EXEC",
                                   "EXEC\nMULTI",
                                   "DISCARD",
                                   "INCR a",
                                   "INCR a",
                                   "GET a",
                                   "DEL a b",
                                   "LPUSH a 1",
                                   "SETRANGE b 500 x",
                                   "PING",
                                   "SELECT 1",
                                   "SELECT 0",
                                   "WATCH a",
                                   "UNWATCH",
                                   "GET",
                                   "CLIENT REPLY SKIP",
                                   "HELLO 3",
                                   "RESET",
                                   "EVAL \"return redis.call('INCR', 'a')\" 0"};
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    Prng random{seed};
    std::string pipeline;
    for (int i = 0; i < 1'000; ++i)
      pipeline.append(lines[random.below(std::size(lines))]).append("\n");
    // Version 5 charges more for a list, so it is compared without a quota.
    ASSERT_EQ(Connected{}.client.say(pipeline), Connected{5}.say_singly(pipeline)) << seed;
    Connected single;
    Connected node;
    for (Connected* each : {&single, &node}) each->store.leader.set_memory_quota(1'200);
    ASSERT_EQ(node.client.say(pipeline), single.say_singly(pipeline)) << seed;
    EXPECT_EQ(node.client.host.statistics.errors, single.client.host.statistics.errors);
  }
}

TEST(SharedCallsTest, ATransactionKeepsItsOwnLimits) {
  const std::string script = "EVAL 'for i = 1, 6e5 do end' 0\n";
  const std::string pipelines[] = {
      // The scripts of one transaction share a budget, and those of different ones do not.
      "MULTI\nINCR a\n" + times(2, script) + "EXEC\n" +
          times(12, "MULTI\nINCR a\n" + script + "EXEC\n"),
      // The transaction's reply fits only without the one before it.
      "SETRANGE b 999999 x\nGET b\nMULTI\nINCR a\n" + times(8, "GET b\n") + "EXEC\nINCR a\n"};
  for (const std::string& pipeline : pipelines) {
    Connected earlier{5};
    Connected node;
    for (Connected* each : {&earlier, &node}) {
      each->store.leader.set_memory_quota(4 << 20);
      ASSERT_EQ(each->store.say("PARLEY.CONFIGURE script-max-instructions 1000000"), "OK");
    }
    EXPECT_TRUE(node.client.say(pipeline) == earlier.say_singly(pipeline)) << pipeline;
    EXPECT_GT(node.client.calls, 1);
  }
}

TEST(SharedCallsTest, ABatchEndsBeforeATransactionThatDeprivesABlockedClient) {
  kv::ReplicaPair store{cluster_version_supported};
  store.say("PARLEY.WAIT a:1 60000 0 0 BRPOP q 0");
  EXPECT_EQ(store.say("PARLEY.BATCH 6 PARLEY.EXEC 0 3 LPUSH q job 5 PARLEY.EXEC 0 2 RPOP q"),
            "1) 1) (integer) 1");
  EXPECT_EQ(store.say("LLEN q"), "(integer) 1");
}

TEST(SharedCallsTest, AClientThatComesBetweenAPushAndItsPopNeedsOneAttempt) {
  for (const auto& [version, reply] : {std::pair{5U, "(error) READY"}, {6U, "(error) BEHIND"}}) {
    kv::ReplicaPair store{version};
    store.say("PARLEY.WAIT a:1 60000 0 0 BRPOP q 0");
    store.say("LPUSH q job");
    EXPECT_TRUE(store.say("PARLEY.WAIT a:2 60000 0 0 BRPOP q 0").starts_with(reply));
  }
}

TEST(SharedCallsTest, EveryCommandIsRolledBackWithItsTransaction) {
  std::vector<std::string_view> lines{std::begin(kv::examples::constant),
                                      std::end(kv::examples::constant)};
  lines.insert(lines.end(), std::begin(kv::examples::linear), std::end(kv::examples::linear));
  const Words too_large{"PARLEY.DB", "7", "GET", "large"};
  // Packed and unpacked collections.
  for (const std::size_t size : {10U, 40U}) {
    kv::examples::Store store{size};
    kv::KeyValues full{store.state};
    full.apply(encode_words(1, {"SETRANGE", "large", "9000", "x"}, 7));
    full.apply(encode_words(1, {"PEXPIRE", "k:9", "1"}));
    full.apply(encode_words(1, {"HSETEX", "fields", "PX", "1", "FIELDS", "1", "a", "1"}));
    full.apply(encode_words(1, {"HSET", "fields", "b", "1"}));
    const Bytes before = support::snapshot_of(full);
    for (const std::string_view line : lines) {
      const Words words = store.words_of(line);
      const Bytes exec = encode_exec(5, {}, {{&words}, {&words}, {&too_large}});
      // Unlike a copy, this state shares nothing, so it is changed in place.
      kv::KeyValues object{kv::State{.cluster_version = cluster_version_supported}};
      ASSERT_TRUE(object.restore(before));
      const std::uint64_t used = object.memory_used();
      const Bytes call = with_reply_limit(encode_call_of_parts(false, 1s, {}, exec), 8'000, 0);
      const bool fails =
          object.describe(object.apply(parts_of_call(call).method)).starts_with("(error)");
      ASSERT_EQ(fails, words[0] != "flushall") << line;
      EXPECT_TRUE(!fails ||
                  (support::snapshot_of(object) == before && object.memory_used() == used))
          << line;
    }
  }
}

// Goal: these signals took more memory than the small collections that left them.
TEST(SharedCallsTest, FewSignalsOfNewCollectionsAreKept) {
  for (const auto& [version, expected] : {std::pair{5U, 9'000}, {6U, 1}}) {
    kv::KeyValues object{kv::State{.cluster_version = version}};
    const EventCursor start = object.events_end();
    for (int i = 0; i < 9'000; ++i) object.apply(encode_words(1, {"SADD", std::to_string(i), "a"}));
    int count = 0;
    EXPECT_TRUE(object.read_events(start, [&](const ObjectEvent&) { ++count; }));
    EXPECT_EQ(count, expected);
  }
}

TEST(SharedCallsTest, NothingElseNests) {
  constexpr std::pair<std::uint32_t, const char*> rows[] = {
      {5, "PARLEY.BATCH 2 PARLEY.EXEC 0"},
      {6, "PARLEY.BATCH 1 PARLEY.BATCH"},
      {6, "PARLEY.BATCH 5 PARLEY.EXEC 0 2 PARLEY.EXEC 0"},
      {6, "PARLEY.EXEC 0 1 PARLEY.BATCH"}};
  for (const auto& [version, line] : rows)
    EXPECT_TRUE(kv::ReplicaPair{version}.say(line).ends_with("can not be nested")) << line;
}

TEST(SharedCallsTest, ATransactionReservesWhatItsCommandsWould) {
  constexpr std::pair<const char*, std::size_t> rows[] = {
      {"MULTI\nSET a 1 EX 9\nINCR b\nEXEC\n", 128}, {"MULTI\nSELECT 1\nINCR b\nEXEC\n", 128},
      {"MULTI\nGET a\nEXEC\n", (512 << 10) + 64},   {"MULTI\nKEYS *\nEXEC\n", 8 << 20},
      {"MULTI\nCOMMAND\nINCR b\nEXEC\n", 8 << 20},  {"WATCH a\n", 64}};
  for (const auto& [lines, bytes] : rows) {
    Connected node;
    node.client.session.receive(view_of(lines));
    EXPECT_EQ(node.client.session.advance().value().batchable, 1U) << lines;
    EXPECT_EQ(node.client.session.reply_bytes_max(), bytes) << lines;
  }
}

TEST(SharedCallsTest, TheRepliesThatWaitForACallAreBounded) {
  Connected node;
  Session& session = node.client.session;
  session.receive(
      view_of("INCR a\n" + times(100, test::request({"ECHO", std::string(10'000, 'x')}))));
  node.client.serve(session.advance().value());
  EXPECT_LT(session.output().size(), DataQueue::queue_bytes_max + 11'000);
}

}  // namespace
}  // namespace parley::resp::shared_calls_test

// SPDX-License-Identifier: Apache-2.0
//
// Pipelines under a backend that is partitioned by key.
#include <gmock/gmock.h>

#include "plugins/kit/backend/partitions.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::partitioned_pipeline_test {
namespace {

kv::KeyValues empty_store() {
  kv::KeyValues store;
  store.set_cluster_version(5);
  return store;
}

class PartitionedPipelineTest : public test::SessionNode {
 protected:
  PartitionedPipelineTest() { raise_to_version_5(); }

  /// The first call on each key of `failures` gets that result and is not applied.
  std::string send(std::string commands, std::map<std::string, CallResult> failures = {}) {
    const auto result_of = [&](ByteView call) {
      const ByteView method = parts_of_call(call).method;
      const std::optional<Bytes> key = store_.partition(method);
      if (!key) return encode_result({CallResultKind::NotSupported});
      const auto failed = failures.extract(std::string{text_of(*key)});
      if (failed) return encode_result(failed.mapped());
      store_.enter_partition(*key, 0);
      return encode_result({.value = store_.prepare(method, SIZE_MAX, compiled_).result});
    };
    std::ranges::replace(commands, ';', '\n');
    client_.receive(view_of(commands + '\n'));
    while (const std::optional<Ask> ask = client_.advance()) {
      ++calls;
      CallResult all;
      for (const Bytes& part : ask->parts) Writer{all.value}.bytes(result_of(part));
      client_.answer(ask->parts.empty() ? result_of(ask->value) : encode_result(all));
    }
    std::string text = std::exchange(client_.output(), {});
    std::erase(text, '\r');
    std::ranges::replace(text, '\n', ' ');
    return text;
  }
  void keep_order() { partitioned_.ordered_pipelines = true; }

 private:
  const kv::KeyValues initial_ = empty_store();
  kv::KeyValues store_ = initial_;
  PreparationCache compiled_;
  PortFacts partitioned_{.object_name = "kv",
                         .backend = "b",
                         .object = initial_,
                         .replicated = store_,
                         .commands = DataCommands{store_},
                         .request_timeout = 5s,
                         .capabilities = {"b", PARLEY_GUARANTEE_LOG | PARLEY_GUARANTEE_PARTITIONS |
                                                   guarantee_manages_partitions},
                         .ordered_pipelines = false};
  Session client_{partitioned_, *this, 9, "client"};
};

TEST_F(PartitionedPipelineTest, AnOrderedPipelineTakesEffectAsAPrefix) {
  keep_order();
  EXPECT_THAT(send("INCR a;INCR a;INCR b;INCR a;INCR c", {{"b", {CallResultKind::Unknown}}}),
              ::testing::MatchesRegex(":1 :2 -UNKNOWN .* -CLUSTERDOWN .* -CLUSTERDOWN .*"));
  EXPECT_EQ(calls, 2);
}

TEST_F(PartitionedPipelineTest, AllKeysShareOneRoundAndRepliesKeepTheirOrder) {
  EXPECT_EQ(send("INCR a;INCRBY b 5;INCR a;GET c;INCR b"), ":1 :5 :2 $-1 :6 ");
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(send("INCR a;MGET a b;INCR b"), ":3 -ERR not supported by backend b :7 ");
}

TEST_F(PartitionedPipelineTest, OnlyTheKeyWhoseReplyWasTooLargeIsRepeated) {
  const CallResult too_large{.value = encode_command_reply(failure("REPLYLIMIT exceeded"))};
  EXPECT_EQ(send("INCR a;INCRBY b 5;INCR a;INCR b", {{"b", too_large}}), ":1 :5 :2 :6 ");
}

TEST_F(PartitionedPipelineTest, EachKeyReportsItsOwnOutcomeAndAFailureStopsLaterRounds) {
  EXPECT_THAT(send("INCR a;INCR b;PING;INCR b", {{"a", {CallResultKind::Unknown}}}),
              ::testing::MatchesRegex("-UNKNOWN .* :1 .PONG -CLUSTERDOWN an earlier command.*"));
}

TEST_F(PartitionedPipelineTest, TheNodeKeepsTheScriptsForEvalsha) {
  const std::string text = "'return redis.call([[INCR]],KEYS[1])'";
  const std::string sha = "cea24c6a1108039929635bbf7af3688ec0d95005";
  const std::string call = "EVALSHA " + sha + " 1 a";
  const std::pair<std::string, std::string> steps[] = {
      {call + ";SCRIPT LOAD " + text + ';' + call, "-NOSCRIPT .* " + sha + " :1 "},
      {"SCRIPT EXISTS none " + sha, ".2 :0 :1 "},
      {"MULTI;" + call + ";EXEC", ".OK .QUEUED .1 :2 "},
      {"EVALSHA_RO " + sha + " 1 a", "-ERR Write commands are not allowed.*"},
      {"EVALSHA " + sha + " 2 a b", "-ERR not supported.*"},
      {"MULTI;SCRIPT FLUSH;EXEC", ".OK .QUEUED -ERR not supported.*"},
      {"SCRIPT LOAD (;SCRIPT LOAD;SCRIPT FLUSH NOW", "-ERR Error compiling.* -ERR wrong.* -ERR.*"},
      {call + ";SCRIPT FLUSH;" + call, ":3 .OK -NOSCRIPT.*"},
      {"EVAL " + text + " 1 a;" + call, ":4 :5 "}};
  for (const auto& [commands, replies] : steps)
    EXPECT_THAT(send(commands), ::testing::MatchesRegex(replies)) << commands;
}

TEST(ScriptCacheTest, AFullCacheEvictsTheLeastRecentlyUsedScript) {
  const kv::KeyValues empty = empty_store();
  for (const std::size_t size : {std::size_t{8'000}, ScriptCache::text_size_max}) {
    ScriptCache cache;
    const auto load = [&](std::size_t number) {
      std::string text = "return " + std::to_string(number);
      text.resize(size, ' ');
      return std::get<std::string>(cache.answer(empty, {"SCRIPT", "LOAD", text}).value);
    };
    const Words exists{"SCRIPT", "EXISTS", load(0), load(1), load(2)};
    load(0);
    const std::size_t room = ScriptCache::bytes_max / (ScriptCache::script_overhead + size);
    for (std::size_t number = 3; number <= room; ++number) load(number);
    const CommandReply::Array found{number_reply(1), number_reply(0), number_reply(1)};
    EXPECT_TRUE(cache.answer(empty, exists) == CommandReply{found}) << size;
  }
}

TEST_F(PartitionedPipelineTest, OnlySentinelClientsMaySubscribe) {
  EXPECT_THAT(send("SUBSCRIBE news"), ::testing::HasSubstr("not supported by backend b: it keeps"));
  EXPECT_THAT(send("SUBSCRIBE +switch-master"), ::testing::StartsWith("*3 $9 subscribe"));
}

}  // namespace
}  // namespace parley::resp::partitioned_pipeline_test

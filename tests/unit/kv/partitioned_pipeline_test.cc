// SPDX-License-Identifier: Apache-2.0
//
// Pipelines under a backend that is partitioned by key.
#include <gmock/gmock.h>

#include "tests/unit/kv/session_node.h"

namespace parley::resp::partitioned_pipeline_test {
namespace {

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
      return encode_result(failed ? failed.mapped() : CallResult{.value = store_.apply(method)});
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
  kv::KeyValues store_;
  PortFacts partitioned_{.object_name = "kv",
                         .backend = "b",
                         .object = store_,
                         .replicated = store_,
                         .commands = DataCommands{store_},
                         .request_timeout = 5s,
                         .capabilities = {"b", PARLEY_GUARANTEE_LOG | PARLEY_GUARANTEE_PARTITIONS},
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

TEST_F(PartitionedPipelineTest, OnlySentinelClientsMaySubscribe) {
  EXPECT_THAT(send("SUBSCRIBE news"), ::testing::HasSubstr("not supported by backend b: it keeps"));
  EXPECT_THAT(send("SUBSCRIBE +switch-master"), ::testing::StartsWith("*3 $9 subscribe"));
}

}  // namespace
}  // namespace parley::resp::partitioned_pipeline_test

// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/trace.h"

#include <gtest/gtest.h>

#include "core/base/prng.h"
#include "core/kernel/kernel_notes.h"

namespace parley {
namespace {

TraceEvent example() {
  return {.at = 5ms,
          .input = view_of("input"),
          .chosen = {1, 2},
          .output_digest = 77,
          .notes = {{InstanceId{1}, "note_name", {4, 5}, view_of("detail")}}};
}

const TraceHeader& header() {
  static const TraceHeader header{
      .principal = PrincipalId{2},
      .life = 7,
      .deployment = "kv",
      .principals = {"a", "b", "c"},
      .instances = {{.id = InstanceId{1},
                     .name = "kv",
                     .what = "a kv by chain",
                     .members = {PrincipalId{0}, PrincipalId{2}},
                     .epoch = 3,
                     .has_master = true},
                    {.id = InstanceId{2},
                     .name = "votes",
                     .source = "PROGRAM Votes;",
                     .constants = Config{{{"A", true},
                                          {"B", std::int64_t{-1}},
                                          {"C", std::string{"text"}},
                                          {"D", Duration{5ms}},
                                          {"E", PrincipalSet{PrincipalId{1}}}}}}}};
  return header;
}

Bytes file_of(int events) {
  Bytes bytes;
  append_header(bytes, header());
  for (int i = 0; i < events; ++i) append_event(bytes, example());
  return bytes;
}

TEST(TraceTest, ReadsWhatItWrote) {
  const Bytes bytes = file_of(2);
  Result<TraceReader> reader = TraceReader::open(bytes);
  ASSERT_TRUE(reader);
  EXPECT_EQ(reader->header().principal, PrincipalId{2});
  EXPECT_EQ(reader->header().life, 7u);
  EXPECT_EQ(reader->header().deployment, "kv");
  EXPECT_EQ(reader->header().principals, header().principals);
  EXPECT_EQ(reader->header().instances, header().instances);
  for (int i = 0; i < 2; ++i) {
    Result<std::optional<TraceEvent>> event = reader->next();
    ASSERT_TRUE(event && event->has_value());
    EXPECT_EQ((*event)->at, 5ms);
    EXPECT_EQ((*event)->output_digest, 77u);
    EXPECT_EQ((*event)->chosen, (std::vector<std::uint64_t>{1, 2}));
    EXPECT_EQ((*event)->notes[0].name, "note_name");
    EXPECT_EQ((*event)->notes[0].values[1], 5u);
    EXPECT_TRUE(equal((*event)->notes[0].detail, view_of("detail")));
  }
  EXPECT_FALSE(reader->next()->has_value());
  EXPECT_FALSE(reader->torn());
}

TEST(TraceTest, ATornLastEventIsAnEnd) {
  const Bytes whole = file_of(2);
  const std::size_t first = file_of(1).size();
  for (std::size_t size = first + 1; size < whole.size(); ++size) {
    Result<TraceReader> reader = TraceReader::open(ByteView{whole}.first(size));
    ASSERT_TRUE(reader->next()->has_value());
    ASSERT_TRUE(reader->next());
    EXPECT_TRUE(reader->torn());
  }
}

TEST(TraceTest, DamageBeforeTheEndIsAnError) {
  Bytes bytes = file_of(2);
  bytes[file_of(0).size() + 14] ^= 1;
  Result<TraceReader> reader = TraceReader::open(bytes);
  EXPECT_FALSE(reader->next());
}

// Goal: a trace is never held against another program, or put down to another node, than its own.
TEST(TraceTest, ADamagedHeaderIsAnError) {
  const Bytes whole = file_of(0);
  for (std::size_t at = 0; at < whole.size(); ++at) {
    Bytes bytes = whole;
    bytes[at] ^= 0x80;  // A lower bit could turn the version into another supported one.
    EXPECT_FALSE(TraceReader::open(bytes)) << at;
    EXPECT_FALSE(TraceReader::open(ByteView{whole}.first(at))) << at;
  }
}

TEST(TraceTest, InputsSurviveTheirEncoding) {
  Boot boot;
  boot.recovered[InstanceId{1}] = {LogIndex{4}, {{1, 2}}, {{LogIndex{5}, {9}}}};
  const Bytes value{1, 2, 3};
  const std::vector<NodeInput> inputs{
      boot,
      Boot{.loss = DataLoss::None, .suspended = {{InstanceId{1}, "why"}, {InstanceId{2}, ""}}},
      Request{InstanceId{1}, RequestId{8}, PortId{2}, value},
      NodeTimerFired{{InstanceId{1}, TimerKey::Owner::Publication, 99}},
      PeerRestarted{PrincipalId{2}},
      Dropped{PrincipalId{1}, &kernel_notes::frame_refused},
  };
  for (const NodeInput& input : inputs) {
    const Bytes bytes = encode_input(input);
    const std::optional<NodeInput> decoded = decode_input(bytes, 3);
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(encode_input(*decoded), bytes);
  }
}

TEST(TraceTest, ABootKeepsItsLossAndWhetherWritesMayBeInTheBackground) {
  const std::optional<DataLoss> losses[] = {std::nullopt, DataLoss::None, DataLoss::Unbounded};
  for (const bool background : {false, true}) {
    for (const std::optional<DataLoss> loss : losses) {
      const std::optional<NodeInput> decoded =
          decode_input(encode_input(Boot{.loss = loss, .background_writes = background}), 3);
      ASSERT_TRUE(decoded.has_value());
      EXPECT_EQ(std::get<Boot>(*decoded).loss, loss);
      EXPECT_EQ(std::get<Boot>(*decoded).background_writes, background);
    }
  }
}

TEST(TraceTest, AnyBytesAreReadWithoutHarm) {
  const Bytes whole = file_of(3);
  Prng prng{7};
  int damaged = 0;
  for (int i = 0; i < 20'000; ++i) {
    Bytes bytes = whole;
    bytes[prng.below(bytes.size())] ^= static_cast<std::uint8_t>(1 + prng.below(255));
    Result<TraceReader> reader = TraceReader::open(bytes);
    if (!reader) {
      ++damaged;
      continue;
    }
    for (int step = 0; step < 4; ++step) {
      Result<std::optional<TraceEvent>> event = reader->next();
      if (!event) ++damaged;
      if (!event || !event->has_value()) break;
      static_cast<void>(decode_input((*event)->input, 3));
    }
  }
  EXPECT_GT(damaged, 1'000);
}

}  // namespace
}  // namespace parley

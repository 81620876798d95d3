// SPDX-License-Identifier: Apache-2.0
//
// When a statement is sent again: the timers of a node, and the copies that a connection drops.
#include <gtest/gtest.h>

#include "apps/control/links/frames_in_transit.h"
#include "apps/control/links/retransmit_timers.h"
#include "core/kernel/kernel_notes.h"

namespace parley::retransmission_test {
namespace {

/// Frames with other marks differ only in the middle of their record, and each has another id.
Frame marked_frame(std::size_t size, std::uint8_t mark = 0) {
  static std::uint64_t id = 1'000'000;
  const auto body_of = [](const Bytes& record) {
    return encode_body({.record = SharedBytes{record}}, {.publication = ++id});
  };
  Bytes record(size);
  record.resize(2 * size - body_of(record).size());
  record[size / 2] = mark;
  return {body_of(record), {}};
}

TEST(FramesInTransitTest, AnEqualRecordOfAnotherInstanceOrTypeIsNoCopy) {
  const auto frame_of = [](StatementType type, InstanceId instance) {
    const Statement statement{
        .instance = instance, .type = type, .record = SharedBytes{Bytes(2'000)}};
    return Frame{encode_body(statement, {.publication = 1}), {}};
  };
  FramesInTransit transit;
  transit.add(frame_of(StatementType{1}, InstanceId{1}), 1);
  EXPECT_TRUE(transit.is_needless(frame_of(StatementType{1}, InstanceId{1})));
  EXPECT_FALSE(transit.is_needless(frame_of(StatementType{2}, InstanceId{1})));
  EXPECT_FALSE(transit.is_needless(frame_of(StatementType{1}, InstanceId{2})));
}

TEST(FramesInTransitTest, AConnectionTakesFewBytesOfCopiesUntilItHasDeliveredThem) {
  for (const auto& [size, copies] : {std::pair{100U, 10U}, {1'000U, 1U}, {100'000U, 0U}}) {
    FramesInTransit transit;
    for (const std::uint64_t start : {0U, 100U}) {
      std::uint64_t position = start;
      while (position < start + 99 && !transit.is_needless(marked_frame(size)))
        transit.add(marked_frame(size), ++position);
      EXPECT_EQ(position - start, 1 + copies) << size;
      EXPECT_FALSE(transit.is_needless(marked_frame(size, 1)));
      transit.advance(position - 1);
      EXPECT_EQ(transit.is_needless(marked_frame(size)), copies <= 1);
      transit.advance(position);
      EXPECT_EQ(transit.size(), 0U);
    }
  }
}

TEST(FramesInTransitTest, EqualSendsAllPassUnlessTheyAreLarge) {
  for (const std::size_t size : {2'000U, 20'000U}) {
    for (const StatementType type : {StatementType{1}, type_bundle}) {
      const Frame frame{encode_body({.type = type, .record = SharedBytes{Bytes(size)}},
                                    {.publication = type == type_bundle ? 1U : 0U}),
                        {}};
      FramesInTransit transit;
      transit.add(frame, 1);
      EXPECT_EQ(transit.is_needless(frame), size == 20'000) << type.value;
    }
  }
}

/// A node whose kernel asks for a retransmission after 50 ms, and doubles that time.
struct Publisher {
  static constexpr TimerKey key{InstanceId{1}, TimerKey::Owner::Publication, 7};

  RetransmitTimers timers{};
  Duration now = 1s;
  bool escalates = false;

  void send(std::size_t size = 100) {
    NodeOutput output;
    output.sends.push_back({PrincipalId{1}, marked_frame(size)});
    output.timers.push_back({key, true, 40ms, 60ms});
    if (escalates) output.notes.push_back({{}, Note{&kernel_notes::stage_escalated}});
    timers.on_step(output, now);
  }
  void finish() {
    NodeOutput output;
    output.timers.push_back({.key = key});
    timers.on_step(output, now);
  }
  /// Returns false if the limit is reached before the timer fires.
  bool await_timer(Duration limit = 3600s, int repeats = 0) {
    for (Duration delay = 50ms * (1 << repeats); delay > Duration{};
         delay = timers.postpone(key, now)) {
      now = std::min(now + delay, limit);
      if (now == limit) return false;
    }
    return true;
  }
  /// Publishes a statement whose answer takes that long. Returns how often it is repeated.
  int publish(Duration answer_time) {
    const Duration answered_at = now + answer_time;
    int repeats = 0;
    for (send(); await_timer(answered_at, repeats); send()) ++repeats;
    finish();
    return repeats;
  }
  /// Publishes a statement that is answered only when it is repeated. Returns when that happens.
  Duration publish_ignored(std::size_t size = 100) {
    const Duration began = now;
    send(size);
    await_timer();
    const Duration waited = now - began;
    send(size);
    now += 2ms;
    finish();
    return waited;
  }
};

TEST(RetransmitTimersTest, ASlowAnswerIsSoonWaitedFor) {
  for (const Duration answer_time : {Duration{70ms}, Duration{430ms}, Duration{3'010ms}}) {
    Publisher node;
    EXPECT_GT(node.publish(answer_time), 0);
    for (int i = 0; i < 20; ++i) node.publish(answer_time);
    for (int i = 0; i < 50; ++i) ASSERT_EQ(node.publish(answer_time), 0) << answer_time.count();
    EXPECT_EQ(node.publish_ignored(), 2 * answer_time);
  }
}

TEST(RetransmitTimersTest, NeededRetransmissionsAndRareWaitsDelayNoLaterOne) {
  Publisher node;
  for (int i = 0; i < 100; ++i) {
    if (i % 20 == 10) node.publish(840ms);
    ASSERT_EQ(node.publish_ignored(), 50ms) << i;
  }
}

TEST(RetransmitTimersTest, ALossSoonEndsAWaitThatHasBegun) {
  Publisher node;
  for (int i = 0; i < 20; ++i) node.publish(430ms);
  node.send();
  const Duration lost_at = node.now + 60ms;
  node.now += 50ms;
  // A loss does not wake the timer, so the node sees it only when the postponement is over.
  while (node.now < lost_at)
    node.now += std::max<Duration>(node.timers.postpone(Publisher::key, node.now), 1ms);
  node.timers.on_loss(lost_at);
  EXPECT_EQ(node.timers.postpone(Publisher::key, node.now), Duration{});
  EXPECT_LE((node.now - lost_at) / 1ms, 50);
}

TEST(RetransmitTimersTest, SomeStatementsEscalateEvenIfEachEndsAfterTheSameTime) {
  for (const auto& [size, least, most] : {std::tuple{100U, 100, 100}, {10'000U, 4, 10}}) {
    Publisher node{.escalates = true};
    int escalated = 0;
    for (int i = 0; i < 100; ++i) {
      const Duration ends_at = node.now + 90ms;
      for (node.send(size); node.await_timer(ends_at); node.send(size)) ++escalated;
      node.finish();
    }
    EXPECT_GE(escalated, least) << size;
    EXPECT_LE(escalated, most) << size;
  }
}

TEST(RetransmitTimersTest, ALossOrAPauseEndsTheWaiting) {
  Publisher slow;
  for (int i = 0; i < 20; ++i) slow.publish(430ms);
  Publisher broken = slow;
  broken.send(500'000);
  EXPECT_FALSE(broken.await_timer(broken.now + 100ms));
  broken.timers.on_loss(broken.now);
  EXPECT_EQ(broken.timers.postpone(Publisher::key, broken.now), Duration{});
  broken.finish();
  EXPECT_EQ(broken.publish_ignored(), 50ms);
  slow.now += 5s;
  EXPECT_EQ(slow.publish_ignored(), 50ms);
  EXPECT_EQ(slow.publish_ignored(500'000), 500ms);
}

}  // namespace
}  // namespace parley::retransmission_test

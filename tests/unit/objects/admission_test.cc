// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "apps/service/admission_queue.h"

namespace parley::admission_test {
namespace {

struct Bottleneck {
  std::size_t call_size;
  Duration service_time;  ///< Of one call.
  Duration round_trip;
};

TEST(AdmissionWindowTest, ThreeNodesShareABottleneckFullyAndFairlyWithAShortQueue) {
  const std::array<Bottleneck, 5> paths{{{1'000, 8ms, 1ms},
                                         {400'000, 32ms, 1ms},
                                         {10'000, 800us, 1ms},
                                         {100, 2ms, 1ms},
                                         {100'000, 1ms, 300ms}}};
  for (const Bottleneck& path : paths) {
    SCOPED_TRACE(path.call_size);
    struct Sent {
      std::size_t node;
      AdmissionWindow::Ticket ticket;
      Duration answered_at;
    };
    std::vector windows(3, AdmissionWindow{1'024});
    std::array<int, 3> answered{};
    std::deque<Sent> sent;
    Duration busy_until{};
    Duration latency_max{};
    for (AdmissionWindow& window : windows) {
      const AdmissionWindow::Ticket first = window.begin(path.call_size, {});
      window.measure(first, 0, {}, path.service_time + path.round_trip);
      window.end(first);
    }
    for (Duration now{}; now < 40s; sent.pop_front()) {
      for (std::size_t node = 0; node < 3; ++node) {
        while (windows[node].has_room()) {
          busy_until = std::max(busy_until, now) + path.service_time;
          sent.push_back(
              {node, windows[node].begin(path.call_size, now), busy_until + path.round_trip});
        }
      }
      const Sent& next = sent.front();
      now = next.answered_at;
      windows[next.node].measure(next.ticket, 0, {}, now);
      windows[next.node].end(next.ticket);
      if (now < 20s) continue;
      ++answered[next.node];
      latency_max = std::max(latency_max, now - next.ticket.sent_at);
    }
    EXPECT_GT((answered[0] + answered[1] + answered[2]) * path.service_time, 19s);
    EXPECT_GT(4 * std::ranges::min(answered), std::ranges::max(answered));
    EXPECT_LT(latency_max / 1ms, (400ms + 2 * path.round_trip) / 1ms);
  }
}

TEST(AdmissionWindowTest, TheWindowAndItsBatchesShrinkAfterSlowCallsEvenIfTheyFail) {
  for (const bool succeeds : {true, false}) {
    AdmissionWindow window{1'024};
    const auto call = [&](std::size_t size, Duration latency, bool is_answered) {
      const AdmissionWindow::Ticket ticket = window.begin(size, {});
      if (is_answered) window.measure(ticket, 0, {}, latency);
      if (!is_answered) window.measure_failure(ticket, {}, latency);
      window.end(ticket);
    };
    call(100'000, 1ms, true);
    call(100'000, 1ms, false);
    EXPECT_GT(std::min(window.bytes(), window.batch_bytes_max()), 200'000U);
    call(100'000, 2s, succeeds);
    EXPECT_LT(window.bytes(), 20'000U);
    EXPECT_LT(window.batch_bytes_max(), 4'000U);
  }
}

TEST(AdmissionWindowTest, ASmallCallThatIsFastShrinksNeitherTheWindowNorItsBatches) {
  AdmissionWindow window{1'024};
  for (const std::size_t size : {100'000U, 10U}) {
    const AdmissionWindow::Ticket ticket = window.begin(size, {});
    window.measure(ticket, 0, {}, 1ms);
    window.end(ticket);
    EXPECT_GT(window.bytes(), 200'000U) << size;
    EXPECT_GT(window.batch_bytes_max(), 200'000U) << size;
  }
}

/// One call is in flight at a time, and each has a timeout of 5 s.
struct AdmissionQueueTest : ::testing::Test {
  void add(std::function<bool()> is_awaited) {
    const std::size_t index = outcomes.size();
    outcomes.emplace_back("waits");
    queue.wait({now + 5s, 5s, std::move(is_awaited),
                [this, index](Duration deadline) {
                  outcomes[index] = std::to_string((deadline - now) / 1s) + " s left";
                  ticket = queue.begin(100, now);
                },
                [this, index](const char* why) { outcomes[index] = why; }});
  }
  void succeed_at(Duration time) {
    now = time;
    queue.end(AdmissionWindow::Ticket{ticket}, 0, {}, now);
    queue.expire(now);
  }

  AdmissionQueue queue{1};
  Duration now{};
  AdmissionWindow::Ticket ticket = queue.begin(100, now);
  std::vector<std::string> outcomes;
};

TEST_F(AdmissionQueueTest, AClientWaitsForAsLongAsTheQueueAdvances) {
  for (int i = 0; i < 4; ++i) add([] { return true; });
  for (const Duration time : {4s, 8s, 12s}) succeed_at(time);
  queue.expire(16s);
  EXPECT_EQ(outcomes, (std::vector<std::string>{"5 s left", "5 s left", "5 s left", "waits"}));
  queue.expire(17s);
  EXPECT_EQ(outcomes.back(), "no quorum");
}

TEST_F(AdmissionQueueTest, ACallThatWouldEndAfterItsCallerIsNotSent) {
  add({});
  add({});
  add([] { return false; });
  succeed_at(2s);
  succeed_at(4s);
  EXPECT_EQ(outcomes, (std::vector<std::string>{"3 s left", AdmissionQueue::overloaded,
                                                AdmissionQueue::overloaded}));
  EXPECT_TRUE(queue.admits());
}

}  // namespace
}  // namespace parley::admission_test

// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/buffer_budget.h"

#include <gtest/gtest.h>

#include "apps/service/reply_size.h"
#include "plugins/object/kv/limits.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::resp::buffer_budget_test {
namespace {

using host_test::run_until;

struct Holder final : BufferBudget::Client {
  explicit Holder(BufferBudget& budget) : share(budget, *this) {}
  void on_granted(BufferKind) override { granted = true; }
  void on_expired(BufferKind) override { expired = true; }
  void on_evicted(BufferKind) override {
    evicted = true;
    share.set(0);
  }
  bool evictable(BufferKind) const override { return !in_flight; }
  bool can_wait(BufferKind) const override { return patient; }

  BufferBudget::Share share;
  bool in_flight = false;
  bool patient = false;
  bool granted = false;
  bool expired = false;
  bool evicted = false;
};

class BufferBudgetTest : public ::testing::Test {
 protected:
  explicit BufferBudgetTest(Duration wait_max = {})
      : budget_(loop_, BufferKind::Replies, 100, wait_max) {}

  EventLoop loop_;
  BufferBudget budget_;
  Holder first_{budget_};
  Holder second_{budget_};
  Holder third_{budget_};
};

TEST_F(BufferBudgetTest, WaitingClientsGetFreedSpaceInOrder) {
  first_.in_flight = second_.in_flight = true;
  ASSERT_TRUE(first_.share.acquire(60));
  EXPECT_FALSE(second_.share.acquire(95));
  EXPECT_FALSE(third_.share.acquire(10)) << "it fits, but is not first";
  first_.share.set(0);
  ASSERT_TRUE(run_until(loop_, [&] { return second_.granted; }));
  EXPECT_FALSE(third_.granted);
  EXPECT_EQ(budget_.used(), 95u);
}

TEST_F(BufferBudgetTest, OnlyAnExcessThatIsNotExcusedEvictsAtOnce) {
  const auto let_it_serve = [&] {
    bool served = false;
    LoopTimer later{loop_, [&] { served = true; }};
    later.start_after({});
    return run_until(loop_, [&] { return served; });
  };
  first_.share.set(50);
  second_.share.excuse(490);
  second_.share.set(500);
  ASSERT_TRUE(let_it_serve());
  EXPECT_FALSE(first_.evicted || second_.evicted);
  second_.share.set(0);
  third_.share.set(500);
  EXPECT_TRUE(run_until(loop_, [&] { return third_.evicted; }));
}

TEST_F(BufferBudgetTest, TheLargestStalledClientIsEvictedForOneThatWaits) {
  ASSERT_TRUE(first_.share.acquire(60));
  ASSERT_TRUE(second_.share.acquire(35));
  EXPECT_FALSE(third_.share.acquire(20));
  ASSERT_TRUE(run_until(loop_, [&] { return third_.granted; }));
  EXPECT_TRUE(first_.evicted);
  EXPECT_FALSE(second_.evicted);
}

TEST_F(BufferBudgetTest, AClientThatCanWaitLeavesAQuarterToOthers) {
  ASSERT_TRUE(first_.share.acquire(60));
  second_.patient = true;
  EXPECT_FALSE(second_.share.acquire(20));
  EXPECT_TRUE(third_.share.acquire(20));
  second_.patient = false;
  EXPECT_TRUE(run_until(loop_, [&] { return second_.granted; }));
  EXPECT_EQ(budget_.used(), 100u);
}

TEST_F(BufferBudgetTest, AnOverdraftIsEndedByEviction) {
  first_.share.set(70);
  second_.share.set(80);
  EXPECT_TRUE(run_until(loop_, [&] { return second_.evicted; }));
  EXPECT_EQ(budget_.used(), 70u);
}

TEST_F(BufferBudgetTest, AClientThatIsAloneMayExceedTheBudget) {
  EXPECT_TRUE(first_.share.acquire(500));
}

class ExpiringBudgetTest : public BufferBudgetTest {
 protected:
  ExpiringBudgetTest() : BufferBudgetTest(1200ms) {}
};

TEST_F(ExpiringBudgetTest, ACallInFlightIsNeverEvictedAndTheWaiterExpires) {
  first_.in_flight = true;
  ASSERT_TRUE(first_.share.acquire(100));
  EXPECT_FALSE(second_.share.acquire(10));
  EXPECT_TRUE(run_until(loop_, [&] { return second_.expired; }));
  EXPECT_FALSE(first_.evicted);
  EXPECT_FALSE(second_.share.waiting());
}

TEST(ReplySizeTest, OnlyCommandsThatReturnValuesReserveSpace) {
  const auto reserved = [](const char* name, std::size_t words_count) {
    return reply_reservation(reply_class_of(name), words_count);
  };
  constexpr std::size_t value_bytes = 512 << 10;
  EXPECT_EQ(batch_reply_bytes, kv::batch_reply_size);
  EXPECT_GT(reserved("get", 2), value_bytes);
  EXPECT_GT(reserved("set", 4), value_bytes);
  EXPECT_GT(reserved("mget", 3), 2 * value_bytes);
  EXPECT_EQ(reserved("mget", 1'000), call_reply_bytes_max);
  EXPECT_EQ(reserved("keys", 2), call_reply_bytes_max);
  for (const char* name : {"lrange", "eval", "hgetall"})
    EXPECT_EQ(reserved(name, 4), reserved("get", 2));
  for (const char* name : {"set", "append", "lpush", "zunionstore"})
    EXPECT_LT(reserved(name, 3), 100u);
}

}  // namespace
}  // namespace parley::resp::buffer_budget_test

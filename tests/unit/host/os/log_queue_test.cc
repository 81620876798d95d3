// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/log_queue.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <future>
#include <string>
#include <vector>

#include "apps/host/os/log.h"
#include "core/base/assert.h"

namespace parley::log_queue_test {

class LogQueueTest : public ::testing::Test {
 protected:
  void add(const std::string& line, std::size_t bytes, bool is_error = false) {
    queue_->add(bytes, is_error, [this, line] { return write(line); });
  }
  bool write(const std::string& line) {
    if (!has_failed_) written_.push_back(line);
    return !has_failed_;
  }

  LogQueue::Counts counts_;
  std::vector<std::string> written_;
  std::atomic<bool> has_failed_ = false;
  std::unique_ptr<LogQueue> queue_ = std::make_unique<LogQueue>(
      counts_, [this](std::uint64_t lines) { return write("dropped " + std::to_string(lines)); });
};

TEST_F(LogQueueTest, ABlockedLogDropsWhatDoesNotFitAndThenSaysHowMuch) {
  std::promise<void> read;
  queue_->add(1, false, [blocked = read.get_future().share()] {
    blocked.wait();
    return true;
  });
  for (const char* line : {"a", "b", "c", "d", "e"}) add(line, LogQueue::bytes_max / 2);
  add("error", 1, true);
  EXPECT_EQ(counts_.dropped, 3U);
  read.set_value();
  queue_->flush();
  add("f", 1);
  queue_.reset();
  EXPECT_EQ(written_, (std::vector<std::string>{"a", "b", "dropped 3", "error", "f"}));
  EXPECT_EQ(counts_.waiting, 0U);
}

TEST_F(LogQueueTest, LinesThatCouldNotBeWrittenAreCounted) {
  has_failed_ = true;
  for (const char* line : {"a", "b"}) add(line, 1);
  queue_->flush();
  has_failed_ = false;
  add("c", 1);
  queue_.reset();
  EXPECT_EQ(written_, (std::vector<std::string>{"dropped 2", "c"}));
  EXPECT_EQ(counts_.dropped, 2U);
}

TEST(QueuedLogDeathTest, AFailedAssertionFollowsAllEarlierLines) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto fail = [] {
    const QueuedLog log{true};
    for (int i = 0; i < 1'000; ++i) log_warning("r1", "line " + std::to_string(i));
    PARLEY_ASSERT(::getpid() == 0);
  };
  EXPECT_EXIT(fail(), ::testing::KilledBySignal(SIGABRT), "r1: line 999\n[^\n]*assertion failed");
}

}  // namespace parley::log_queue_test

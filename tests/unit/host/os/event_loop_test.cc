// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/event_loop.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <thread>

#include "apps/host/os/sleeper.h"

namespace parley {
namespace {

class EventLoopTest : public testing::Test {
 protected:
  EventLoopTest() { EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends_), 0); }
  ~EventLoopTest() override {
    if (ends_[1] >= 0) ::close(ends_[1]);
  }

  /// The end at `ends_[0]`, owned by the descriptor.
  Descriptor descriptor(
      Task on_readable, Task on_writable = [] {}) {
    return {loop_, ends_[0], std::move(on_readable), std::move(on_writable)};
  }
  void send() const { EXPECT_EQ(::write(ends_[1], "x", 1), 1); }
  /// Runs until all that is ready now has had its turn: with what ends the run, the
  /// loop hears of all the rest.
  void run_ready() {
    int pipe[2];
    ASSERT_EQ(::pipe(pipe), 0);
    Descriptor end{loop_, pipe[0], [this] { loop_.stop(); }, [] {}};
    end.await_readable();
    ASSERT_EQ(::write(pipe[1], "x", 1), 1);
    loop_.run();
    ::close(pipe[1]);
  }

  EventLoop loop_;
  int ends_[2] = {-1, -1};
};

TEST_F(EventLoopTest, TasksRunInOrderAndStopKeepsTheRest) {
  std::vector<int> ran;
  loop_.post([&] {
    ran.push_back(1);
    loop_.post([&] { ran.push_back(3); });
  });
  loop_.post([&] {
    ran.push_back(2);
    loop_.stop();
  });
  loop_.run();
  EXPECT_EQ(ran, (std::vector{1, 2}));
  loop_.post([&] { loop_.stop(); });
  loop_.run();
  EXPECT_EQ(ran, (std::vector{1, 2, 3}));
}

TEST_F(EventLoopTest, ATaskOfAnotherThreadWakesASleepingLoop) {
  std::thread other{[&] { loop_.post([&] { loop_.stop(); }); }};
  loop_.run();
  other.join();
}

// libfaketime shifts an absolute deadline by its wall-clock offset, and no timer fires any more.
TEST_F(EventLoopTest, AnOverdueTimerIsArmedWithARelativeDeadline) {
  const Descriptor socket = descriptor([] {});
  Sleeper sleeper{socket.fd()};
  sleeper.wake_by(SteadyClock::now() - std::chrono::seconds{1});
  std::vector<std::string> flags;
  for (const auto& descriptor : std::filesystem::directory_iterator{"/proc/self/fdinfo"}) {
    std::ifstream info{descriptor.path()};
    for (std::string line; std::getline(info, line);) {
      if (line.starts_with("settime flags:")) flags.push_back(line);
    }
  }
  sleeper.sleep();
  if (flags.empty()) GTEST_SKIP() << "this kernel does not show the flags of a timerfd";
  for (const std::string& line : flags) EXPECT_EQ(line, "settime flags: 00");
}

TEST_F(EventLoopTest, TimersFireOnceInTheirOrder) {
  std::vector<int> fired;
  LoopTimer late{loop_, [&] {
                   fired.push_back(3);
                   loop_.stop();
                 }};
  LoopTimer moved{loop_, [&] { fired.push_back(2); }};
  LoopTimer cancelled{loop_, [&] { fired.push_back(0); }};
  LoopTimer early{loop_, [&] { fired.push_back(1); }};
  const auto now = SteadyClock::now();
  moved.start_at(now);
  late.start_at(now + std::chrono::milliseconds{3});
  cancelled.start_at(now);
  early.start_at(now + std::chrono::milliseconds{1});
  moved.start_at(now + std::chrono::milliseconds{2});
  cancelled.cancel();
  loop_.run();
  EXPECT_EQ(fired, (std::vector{1, 2, 3}));
}

TEST_F(EventLoopTest, ReadinessIsToldOnceForEachWait) {
  int told = 0;
  Descriptor socket = descriptor([&] { ++told; });
  send();
  run_ready();
  EXPECT_EQ(told, 0) << "nobody waited";
  socket.await_readable();
  socket.await_readable();
  run_ready();
  EXPECT_EQ(told, 1);
  socket.await_readable();
  run_ready();
  EXPECT_EQ(told, 2) << "it was not read, so it is still readable";
}

// Goal: what a driver does once for a wake-up comes after all that it brought.
TEST_F(EventLoopTest, APostedTaskRunsBehindWhatIsReady) {
  std::vector<int> ran;
  const Task task = [&] {
    ran.push_back(1);
    if (ran.size() == 1) loop_.post([&] { ran.push_back(2); });
  };
  Descriptor socket = descriptor(task, task);
  int pipe[2];
  ASSERT_EQ(::pipe(pipe), 0);
  Descriptor writer{loop_, pipe[1], [] {}, task};
  socket.await_writable();
  writer.await_writable();
  run_ready();
  loop_.post([&] { loop_.stop(); });
  loop_.run();
  EXPECT_EQ(ran, (std::vector{1, 1, 2}));
  ::close(pipe[0]);
}

TEST_F(EventLoopTest, ReadingAndWritingAreWaitedForApart) {
  int reads = 0;
  int writes = 0;
  Descriptor socket = descriptor([&] { ++reads; }, [&] { ++writes; });
  socket.await_writable();
  socket.await_readable();
  run_ready();
  EXPECT_EQ(writes, 1);
  EXPECT_EQ(reads, 0);
  send();
  run_ready();
  EXPECT_EQ(writes, 1);
  EXPECT_EQ(reads, 1);
}

TEST_F(EventLoopTest, ATaskMayDestroyTheDescriptorThatCallsIt) {
  std::optional<Descriptor> socket;
  int told = 0;
  const Task end = [&] {
    ++told;
    socket.reset();
  };
  socket.emplace(descriptor(end, end));
  socket->await_readable();
  socket->await_writable();
  send();
  run_ready();
  EXPECT_EQ(told, 1);
}

TEST_F(EventLoopTest, AClosedDescriptorIsNotTold) {
  int told = 0;
  Descriptor socket = descriptor([&] { ++told; });
  socket.await_readable();
  send();
  socket.close();
  run_ready();
  EXPECT_EQ(told, 0);
}

TEST_F(EventLoopTest, TheEndOfAConnectionIsReadable) {
  bool ended = false;
  Descriptor socket = descriptor([&] {
    char byte = 0;
    ended = ::read(ends_[0], &byte, 1) == 0;
  });
  socket.await_readable();
  ::close(std::exchange(ends_[1], -1));
  run_ready();
  EXPECT_TRUE(ended);
}

TEST_F(EventLoopTest, TasksAndTimersThatRepeatThemselvesDoNotStarveADescriptor) {
  Task again = [&] { loop_.post(again); };
  loop_.post(again);
  std::optional<LoopTimer> timer;
  timer.emplace(loop_, [&] { timer->start_at({}); });
  timer->start_at({});
  Descriptor socket = descriptor([&] { loop_.stop(); });
  socket.await_readable();
  LoopTimer sender{loop_, [&] { send(); }};
  sender.start_after(std::chrono::milliseconds{1});
  loop_.run();
}

TEST_F(EventLoopTest, ATimerThatAnEarlierOneCancelsOrDestroysDoesNotFire) {
  int fired = 0;
  LoopTimer cancelled{loop_, [&] { ++fired; }};
  std::optional<LoopTimer> destroyed{std::in_place, loop_, [&] { ++fired; }};
  LoopTimer first{loop_, [&] {
                    cancelled.cancel();
                    destroyed.reset();
                  }};
  LoopTimer last{loop_, [&] { loop_.stop(); }};
  for (LoopTimer* timer : {&first, &cancelled, &*destroyed, &last}) timer->start_at({});
  loop_.run();
  EXPECT_EQ(fired, 0);
}

TEST_F(EventLoopTest, ADescriptorThatAStopLeavesOutIsServedByTheNextRun) {
  int served = 0;
  const Task stop = [&] {
    ++served;
    loop_.stop();
  };
  Descriptor socket = descriptor(stop, stop);
  socket.await_readable();
  socket.await_writable();
  send();
  loop_.run();
  EXPECT_EQ(served, 1);
  loop_.run();
  EXPECT_EQ(served, 2);
}

TEST_F(EventLoopTest, SignalsComeToTheLoop) {
  std::vector<int> came;
  loop_.handle_signals({SIGUSR1, SIGUSR2}, [&](int number) {
    came.push_back(number);
    if (came.size() == 2) loop_.stop();
  });
  std::raise(SIGUSR1);
  std::raise(SIGUSR2);
  loop_.run();
  EXPECT_EQ(came, (std::vector{SIGUSR1, SIGUSR2}));
  std::signal(SIGUSR1, SIG_DFL);
  std::signal(SIGUSR2, SIG_DFL);
}

TEST_F(EventLoopTest, ABusyLoopStillServesTimersSignalsAndOtherThreads) {
  std::jthread other;
  loop_.handle_signals({SIGUSR1}, [&](int /*number*/) {
    other = std::jthread{[&] { loop_.post([&] { loop_.stop(); }); }};
  });
  LoopTimer timer{loop_, [] { EXPECT_EQ(std::raise(SIGUSR1), 0); }};
  int turns = 0;
  Descriptor socket;
  socket = descriptor([&] {
    socket.await_readable();
    if (++turns == 100) timer.start_after(std::chrono::milliseconds{3});
  });
  socket.await_readable();
  send();
  loop_.run();
  EXPECT_GE(turns, 100);
}

TEST_F(EventLoopTest, ATaskAfterTheTurnFollowsThoseThatAreReady) {
  std::string order;
  loop_.post([&] {
    loop_.after_turn([&] {
      order += loop_.is_between_turns() ? "after" : "within";
      loop_.stop();
    });
  });
  // A task that the first one posted could miss the turn, whose duration is limited.
  loop_.post([&] { order += loop_.is_between_turns() ? "wrong " : "ready "; });
  loop_.run();
  EXPECT_EQ(order, "ready after");
}

TEST_F(EventLoopTest, TheLoopGoesOnWhileWorkBlocksItsThread) {
  std::promise<void> read;
  Descriptor end = descriptor([&] { read.set_value(); });
  end.await_readable();
  std::future_status status{};
  std::thread::id worker;
  loop_.after_turn([&] {
    loop_.run_blocking([&] {
      worker = std::this_thread::get_id();
      send();
      status = read.get_future().wait_for(std::chrono::seconds{20});
    });
    loop_.post([&] {
      EXPECT_EQ(std::this_thread::get_id(), worker) << "the loop is back on its own thread";
      loop_.stop();
    });
  });
  loop_.run();
  EXPECT_EQ(status, std::future_status::ready);
  EXPECT_EQ(worker, std::this_thread::get_id());
}

TEST_F(EventLoopTest, ALoopThatIsStoppedWaitsForBlockingWork) {
  std::promise<void> stopped;
  bool is_done = false;
  loop_.after_turn([&] {
    loop_.post([&] {
      loop_.stop();
      stopped.set_value();
    });
    loop_.run_blocking([&] {
      is_done =
          stopped.get_future().wait_for(std::chrono::seconds{20}) == std::future_status::ready;
    });
  });
  loop_.run();
  EXPECT_TRUE(is_done);
}

}  // namespace
}  // namespace parley

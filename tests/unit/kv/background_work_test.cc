// SPDX-License-Identifier: Apache-2.0
#include "apps/service/background_work.h"

#include <gtest/gtest.h>

#include <deque>

#include "apps/service/disk/snapshot_pace.h"

namespace parley::background_test {

/// Has only a clock, timers and a memory that can be short.
class BackgroundWorkTest : public ::testing::Test, public ServiceDriver {
 protected:
  struct ManualTimer final : Timer {
    ManualTimer(const Duration& time, Task work) : clock(time), task(std::move(work)) {}
    void start_after(Duration delay) override { at = clock + delay; }
    void cancel() override { at = Duration::max(); }

    const Duration& clock;
    Task task;
    Duration at = Duration::max();
  };

  Duration now() const override { return now_; }
  Duration wall_clock() const override { return now_; }
  std::uint64_t draw_number() override { return 0; }
  void post(Task /*task*/) override {}
  std::unique_ptr<Timer> make_timer(Task task) override {
    auto timer = std::make_unique<ManualTimer>(now_, std::move(task));
    timers_.push_back(timer.get());
    return timer;
  }
  const Machine* machine(InstanceId /*instance*/) const override { return nullptr; }
  SharedMembership membership(InstanceId /*instance*/) const override { return nullptr; }
  void request(InstanceId /*instance*/, PortId /*port*/, ByteView /*value*/, Duration /*timeout*/,
               Answer /*answer*/) override {}
  void on_supervised(const ReplicaSupervisor& /*supervisor*/) override {}
  Capabilities probe_capabilities(const ObjectEntry& /*object*/,
                                  const Tables& /*tables*/) const override {
    return {"none", 0};
  }
  std::function<bool()> watch_copies(InstanceId /*object*/) override {
    return [this] { return lacks_memory_; };
  }

  ManualTimer& next_timer() const { return *std::ranges::min(timers_, {}, &ManualTimer::at); }
  void run_for(Duration time) {
    const Duration end = now_ + time;
    while (next_timer().at < end) {
      ManualTimer& timer = next_timer();
      now_ = std::max(now_, std::exchange(timer.at, Duration::max()));
      timer.task();
    }
    now_ = std::max(now_, end);
  }
  void keep_busy(BackgroundJob& job, Urgency urgency, Duration& spent) {
    job.request(urgency, [this, &job, urgency, &spent] {
      now_ += 250us;
      spent += 250us;
      keep_busy(job, urgency, spent);
    });
  }

  Duration now_{};
  std::vector<ManualTimer*> timers_;
  bool lacks_memory_ = false;
  BackgroundWork work_{*this};
};

TEST_F(BackgroundWorkTest, JobsShareOneBudgetAndNoneStarves) {
  using enum Urgency;
  // The percent of the time that each job gets.
  const std::vector<std::pair<Urgency, double>> rows[] = {
      {{Normal, 25}},
      {{Normal, 12.5}, {Normal, 12.5}},
      {{Low, 3.1}},
      {{Low, 1.6}, {Low, 1.6}},
      {{Normal, 24}, {Low, 1}},
      {{FreesSpace, 98}, {Awaited, 1}, {Low, 1}}};
  for (const auto& row : rows) {
    std::deque<BackgroundJob> jobs;
    std::vector<Duration> spent(row.size());
    for (std::size_t i = 0; i < row.size(); ++i)
      keep_busy(jobs.emplace_back(work_), row[i].first, spent[i]);
    run_for(1s);
    for (std::size_t i = 0; i < row.size(); ++i)
      EXPECT_NEAR(100 * std::chrono::duration<double>{spent[i]}.count(), row[i].second, 0.8);
  }
  run_for(1s);
  EXPECT_EQ(next_timer().at, Duration::max());
}

TEST_F(BackgroundWorkTest, OnlyTheLeastUrgentCopyEndsIfThatFreesEnoughMemory) {
  std::vector<Urgency> evicted;
  std::deque<BackgroundJob> jobs;
  for (const Urgency urgency : {Urgency::Awaited, Urgency::Low, Urgency::Normal}) {
    jobs.emplace_back(work_).request(urgency, [] {});
    jobs.back().pin(InstanceId{1}, [&, urgency] {
      evicted.push_back(urgency);
      lacks_memory_ = false;
    });
  }
  run_for(1s);
  lacks_memory_ = true;
  run_for(1s);
  EXPECT_EQ(evicted, std::vector{Urgency::Low});
}

TEST_F(BackgroundWorkTest, ASnapshotYieldsToWritesUnlessSpaceIsShort) {
  for (const auto& [writes, work, is_short, megabytes] : {std::tuple{false, 0ms, false, 51},
                                                          {true, 0ms, false, 5},
                                                          {true, 5ms, false, 30},
                                                          {true, 0ms, true, 154}}) {
    SnapshotPace pace{work_};
    SnapshotPace::Reading reading{.is_short_of_space = is_short, .is_running = true};
    std::uint64_t ordered = 0;
    for (int round = 0; round < 200; ++round) {
      run_for(5ms);
      reading.now = now_;
      reading.work += work;
      if (writes) ++reading.log_bytes;
      ordered += pace.advance(reading);
    }
    EXPECT_NEAR(static_cast<double>(ordered) / 1e6, megabytes, 0.6 + 0.01 * megabytes);
  }
}

}  // namespace parley::background_test

// SPDX-License-Identifier: Apache-2.0
//
// What a driver does for a backend that takes delay reports, and not for any other.
#include "apps/host/node/delay_reporter.h"

#include <gtest/gtest.h>

#include "apps/host/node/driver.h"
#include "apps/host/os/workers.h"
#include "tests/unit/host/node/host_fixture.h"
#include "tests/unit/host/node/scripted_backend.h"

namespace parley::delay_reporter_test {
namespace {

using host_test::run_until;
using host_test::Script;
using host_test::Scripted;

constexpr PrincipalId a{0};
constexpr PrincipalId b{1};
constexpr InstanceId traffic{1};
constexpr PortId port_test{100};

/// A disk on which a batch takes as long as the test says.
class StuckCommitter final : public Committer {
 public:
  void commit(std::vector<StoreChange> /*batch*/, Done finished) override {
    done = std::move(finished);
  }
  Duration writing_for() const override { return writing; }

  Done done;
  std::atomic<Duration> writing{};
};

class ReportOutlet final : public FrameOutlet {
 public:
  void send(PrincipalId /*to*/, const Frame& frame) override {
    Bytes bytes;
    append_frame(bytes, frame);
    const FrameView view = decode_frame(bytes, 2).value();
    if (view.type != type_delay) return static_cast<void>(++others);
    EXPECT_EQ(view.records, 0u) << "a report claims nothing about the log";
    last = decode<DelayReport>(view.record).value();
    ++reports;
  }
  void flush() override {}
  void resume(PrincipalId /*peer*/) override {}

  DelayReport last;
  std::atomic<int> reports = 0;
  int others = 0;
};

class DelayReporterTest : public ::testing::Test {
 protected:
  void start(std::uint64_t guarantees, const Script& script) {
    plugin_.guarantees = guarantees;
    const std::shared_ptr<BackendFactory> factory = std::make_shared<Scripted>(script);
    cluster_.catalogue.add({&plugin_, factory});
    cluster_.deployment.objects.front().backend.name = "scripted";
    driver_.emplace(Driver::Parts{.tables = cluster_.tables(),
                                  .self = a,
                                  .keys = cluster_.keys,
                                  .loop = loop_,
                                  .workers = workers_,
                                  .committer = committer_,
                                  .trace = nullptr,
                                  .failed = [](const Error&) { FAIL(); }});
    driver_->attach(outlet_);
    driver_->boot({});
  }
  void submit() {
    driver_->request(traffic, port_test, {}, 60s, [](const auto&) {});
    driver_->settle();
  }
  static bool is_submit(const Input& input, PortId port) {
    const auto* submitted = std::get_if<Submit>(&input);
    return submitted != nullptr && submitted->port == port;
  }
  /// The inputs in their order, if a request comes when a timeout and a heartbeat are overdue.
  std::string inputs_after_a_stall(std::uint64_t guarantees) {
    start(guarantees, [this](const Input& input, Effects& effects) {
      if (const auto* fired = std::get_if<TimerFired>(&input)) {
        inputs_ += fired->timer == TimerId{1} ? "heartbeat " : "timeout ";
      }
      if (!is_submit(input, port_test)) return;
      if (inputs_.empty()) {
        effects.push_back(SetTimer{TimerId{1}, 1ms, 1ms});
        effects.push_back(SetTimer{TimerId{2}, 2ms, 3ms});
      }
      inputs_ += "request ";
    });
    submit();
    std::this_thread::sleep_until(std::chrono::steady_clock::now() + 4ms);
    submit();
    EXPECT_TRUE(run_until(loop_, [&] { return driver_->timers_count() == 0; }));
    return inputs_;
  }

  parley_plugin plugin_ = host_test::descriptor(PARLEY_KIND_BACKEND, "scripted");
  host_test::Cluster cluster_{2};
  EventLoop loop_;
  StuckCommitter committer_;
  ReportOutlet outlet_;
  std::string inputs_;
  std::optional<Driver> driver_;
  Workers workers_{1};
};

TEST_F(DelayReporterTest, PeersHearFromANodeDuringALongStep) {
  start(guarantee_takes_delay_reports, [this](const Input& input, Effects&) {
    if (!is_submit(input, port_test)) return;
    const int wanted = outlet_.reports + 2;
    const auto limit = SteadyClock::now() + 20s;
    while (outlet_.reports < wanted && SteadyClock::now() < limit) std::this_thread::yield();
  });
  submit();
  EXPECT_GE(outlet_.reports, 2);
  EXPECT_GE(outlet_.last.busy, DelayReport::period);
  EXPECT_EQ(outlet_.last.sync, Duration{}) << "the disk is not to blame";
}

TEST_F(DelayReporterTest, ReportsOfASlowSyncOvertakeWhatWaitsForIt) {
  DelayReport own;
  start(guarantee_takes_delay_reports, [&](const Input& input, Effects& effects) {
    if (is_submit(input, port_delay)) own = *decode<DelayReport>(std::get<Submit>(input).value);
    if (!is_submit(input, port_test)) return;
    effects.push_back(Persist{Append{SharedBytes{view_of("record")}}});
    effects.push_back(Send{b, StatementType{1}, {}});
  });
  submit();
  for (const Duration writing : {Duration{200ms}, Duration{600ms}}) {
    committer_.writing = writing;
    ASSERT_TRUE(run_until(loop_, [&] { return own.sync == writing; }));
    EXPECT_EQ(outlet_.last.sync, writing);
    EXPECT_EQ(own.sustained, writing == 600ms);
    EXPECT_EQ(outlet_.others, 0);
  }
  committer_.writing = Duration{};
  std::exchange(committer_.done, {})({}, 600ms);
  EXPECT_EQ(outlet_.others, 1);
  for (int i = 0; i < 2; ++i) {
    submit();
    std::exchange(committer_.done, {})({}, 1ms);
  }
  ASSERT_TRUE(run_until(loop_, [&] { return own.sync == 1ms; })) << "the disk has recovered";
  EXPECT_FALSE(outlet_.last.sustained);
}

TEST_F(DelayReporterTest, ALargeBatchMayTakeLongerBeforeTheDiskCountsAsSlow) {
  DelayReport own;
  start(guarantee_takes_delay_reports, [&](const Input& input, Effects& effects) {
    if (is_submit(input, port_delay)) own = *decode<DelayReport>(std::get<Submit>(input).value);
    if (!is_submit(input, port_test)) return;
    effects.push_back(Persist{Append{SharedBytes{Bytes(std::size_t{8} << 20)}}});
  });
  submit();
  for (const Duration writing : {Duration{1200ms}, Duration{1400ms}}) {
    committer_.writing = writing;
    ASSERT_TRUE(run_until(loop_, [&] { return own.sync == writing; }));
    EXPECT_EQ(own.sustained, writing == 1400ms);
  }
}

TEST_F(DelayReporterTest, ATimeoutWaitsForTheInputsThatCameDuringAStall) {
  EXPECT_EQ(inputs_after_a_stall(guarantee_takes_delay_reports),
            "request heartbeat request timeout ");
}

TEST_F(DelayReporterTest, OtherBackendsGetEveryDueTimerFirstAndNoReport) {
  committer_.writing = 1s;
  EXPECT_EQ(inputs_after_a_stall(0), "request heartbeat timeout request ");
  const auto limit = SteadyClock::now() + 3 * DelayReport::period;
  run_until(loop_, [&] { return SteadyClock::now() > limit; });
  EXPECT_EQ(outlet_.reports, 0);
}

}  // namespace
}  // namespace parley::delay_reporter_test

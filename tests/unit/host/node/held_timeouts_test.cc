// SPDX-License-Identifier: Apache-2.0
//
// The driver begins the timeouts of an object under a configuration master when that object opens.
#include <gtest/gtest.h>

#include "apps/host/node/driver.h"
#include "apps/host/os/workers.h"
#include "core/api/configuration.h"
#include "core/api/node_delays.h"
#include "tests/unit/host/node/host_fixture.h"
#include "tests/unit/host/node/scripted_backend.h"

namespace parley::held_timeouts_test {
namespace {

using host_test::run_until;

constexpr InstanceId master{1};
constexpr InstanceId mastered{2};
constexpr Duration timeout = 200ms;

/// A node whose disk syncs at once, and whose frames wait until the test delivers them.
class Member final : public Committer, public FrameOutlet {
 public:
  Member(host_test::Cluster& cluster, EventLoop& loop, PrincipalId self)
      : loop_(loop),
        self_(self),
        driver_({.tables = cluster.tables(),
                 .self = self,
                 .keys = cluster.keys,
                 .loop = loop,
                 .workers = workers_,
                 .committer = *this,
                 .trace = nullptr,
                 .failed = [](const Error&) { FAIL(); }}) {
    driver_.attach(*this);
    driver_.boot({.recovered = {}, .loss = DataLoss::None});
  }

  void commit(std::vector<StoreChange> /*batch*/, Done done) override {
    loop_.post([done = std::move(done)] { done({}, 1us); });
  }
  void send(PrincipalId /*to*/, const Frame& frame) override {
    append_frame(frames_.emplace_back(), frame);
  }
  void flush() override {}
  void resume(PrincipalId /*peer*/) override {}

  void deliver_to(Member& peer) {
    for (const Bytes& frame : std::exchange(frames_, {})) peer.driver_.on_frame(self_, frame);
    peer.driver_.settle();
  }

 private:
  EventLoop& loop_;
  PrincipalId self_;
  std::vector<Bytes> frames_;
  Workers workers_{1};
  Driver driver_;
};

// Method: two nodes confirm each other's starts only after their timeouts have expired. A slow
// machine only lengthens the wait, so it cannot fail the test.
TEST(HeldTimeoutsTest, ATimeoutBeginsWhenThePeerHasConfirmedTheStart) {
  for (const std::uint64_t guarantees : {std::uint64_t{0}, guarantee_takes_delay_reports}) {
    SCOPED_TRACE(guarantees);
    std::vector<SteadyClock::time_point> fired;
    const std::shared_ptr<BackendFactory> factory =
        std::make_shared<host_test::Scripted>([&](const Input& input, Effects& effects) {
          if (std::holds_alternative<Start>(input))
            effects.emplace_back(SetTimer{TimerId{1}, timeout, timeout + 1ms});
          if (std::holds_alternative<TimerFired>(input)) fired.push_back(SteadyClock::now());
        });
    parley_plugin plugin = host_test::descriptor(PARLEY_KIND_BACKEND, "scripted");
    plugin.guarantees = guarantees;
    host_test::Cluster cluster{2};
    cluster.catalogue.add({&plugin, factory});
    ObjectEntry object = cluster.deployment.objects.front();
    object.name = "mastered";
    object.instance = mastered;
    object.backend.name = "scripted";
    object.wires = {{port_configuration, master, port_call}};
    cluster.deployment.objects.push_back(object);

    EventLoop loop;
    Member a{cluster, loop, PrincipalId{0}};
    Member b{cluster, loop, PrincipalId{1}};
    const auto connected_at = SteadyClock::now() + 2 * timeout;
    ASSERT_TRUE(run_until(loop, [&] {
      if (SteadyClock::now() < connected_at) return false;
      a.deliver_to(b);
      b.deliver_to(a);
      return fired.size() == 2;
    }));
    EXPECT_GE(fired.front() - connected_at, timeout);
  }
}

}  // namespace
}  // namespace parley::held_timeouts_test

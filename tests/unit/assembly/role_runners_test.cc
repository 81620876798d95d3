// SPDX-License-Identifier: Apache-2.0
//
// The runners of backends that are programs, on a network without a kernel.
#include <gtest/gtest.h>

#include <fstream>

#include "apps/assembly/runners/byzantine_client.h"
#include "apps/assembly/runners/byzantine_replica.h"
#include "apps/assembly/runners/object_role.h"
#include "apps/lab/conformance/hand_caller.h"
#include "apps/lab/conformance/stand_in_hash.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "core/api/command.h"
#include "core/objects/engine.h"
#include "plugins/object/kv/kv.h"
#include "tests/fixtures/counter_object.h"
#include "tests/support/directories.h"

namespace parley::role_runners_test {
namespace {

/// Replicas execute calls as they arrive, which is enough for one client on an ordered network.
/// Each call is ordered twice, and a checkpoint stands between two slots of one firing.
constexpr const char* unordered_source = R"(PROGRAM Unordered;
CONSTANT Set<Principal> R, C;
RECORD Request { Nat id; Nat time; Seq<Bytes> methods; }
RECORD Reply { Nat id; Bytes results; }
ROLE Replica : R IMPLEMENTS OBJECT {
  FUNCTION Bytes execute(Nat slot, Principal client, Nat id, Nat time, Seq<Bytes> methods) EXTERNAL;
  OUTPUT executed(Nat slot);
  OUTPUT checkpoint(Nat slot);
  VAR Nat next = 0;
  TRANSITION Serve
  WHEN [c: C == 1, ME, NOONE] Request r
  @@{
    OUTPUT executed(next + 1);
    OUTPUT checkpoint(next + 1);
    Bytes results <- execute(next + 1, c, r.id, r.time, r.methods);
    Bytes again <- execute(next + 1, c, r.id, r.time, r.methods);
    next <- next + 2;
    OUTPUT executed(next);
    PUBLISH [ME, c, NOONE] Reply(r.id, results + again);
  @@}
}
ROLE Client : C CALLS OBJECT {
  INPUT call(Nat id, Nat time, Seq<Bytes> methods);
  OUTPUT returned(Nat id, Bytes results);
  TRANSITION Ask
  WHEN INPUT call(n, t, m)
  @@{ PUBLISH [ME, R, NOONE] Request(n, t, m); @@}
  TRANSITION Return
  WHEN [R >= 2, ME, NOONE] Reply reply
  @@{ OUTPUT returned(reply.id, reply.results); @@}
}
)";

mommie::InterpretedBackend backend_of(const std::string& text) {
  const SourceText source{"test.mommie", text};
  Diagnostics diagnostics;
  mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  EXPECT_TRUE(compiled.ok) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  return mommie::InterpretedBackend{std::move(compiled.analysis.program)};
}

/// Answers `large N` with N bytes, and changes nothing.
class LargeResults final : public testing::CounterObject {
 public:
  Bytes apply(ByteView method) override {
    if (!text_of(method).starts_with("large ")) return CounterObject::apply(method);
    return Bytes(std::stoul(std::string{text_of(method).substr(6)}), 'x');
  }
  std::unique_ptr<Object> clone() const override { return std::make_unique<LargeResults>(*this); }
};

constexpr PrincipalId gateway{4};

class Cluster {
 public:
  explicit Cluster(std::unique_ptr<Object> object = std::make_unique<LargeResults>())
      : initial_(std::move(object)) {}

  /// Pushes the method without delivering anything. Returns nullopt if the pull is refused.
  std::optional<RequestId> push(ByteView method) {
    const auto ask = [&](PortId port, const Bytes& value) {
      const RequestId request = network.new_request();
      network.submit(gateway, request, port, value);
      return request;
    };
    const Outcome pulled = outcome(ask(port_pull, encode_call(PullCall{}))).value();
    if (pulled.kind != OutcomeKind::Ok) return std::nullopt;
    ask(port_invoke, encode_call(InvokeCall{pulled.branch, to_bytes(method), false}));
    return ask(port_push, encode_call(PushCall{pulled.branch}));
  }
  std::optional<Outcome> outcome(RequestId request) {
    const auto reply = network.replies().find(request);
    return reply == network.replies().end() ? std::nullopt : decode_outcome(reply->second);
  }
  Outcome await(RequestId request) {
    network.deliver_all();
    for (int i = 0; i < 100 && !outcome(request); ++i) {
      for (std::uint32_t node = 0; node < network.size(); ++node) {
        network.fire_all_timers(PrincipalId{node});
      }
      network.deliver_all();
    }
    return outcome(request).value();
  }
  std::string call(std::string_view method) {
    return std::string{text_of(await(push(view_of(method)).value()).value)};
  }
  std::uint64_t latest_id() const {
    return dynamic_cast<const RoleRunner&>(network.machine(gateway)).replica_status().round;
  }

 private:
  std::unique_ptr<Object> initial_;
  mommie::InterpretedBackend backend_ = backend_of(unordered_source);
  Config config_;

 public:
  MachineNetwork network{[this](PrincipalId self) {
                           return backend_.create({.initial = *initial_,
                                                   .config = config_,
                                                   .hash = stand_in_hash,
                                                   .self = self,
                                                   .members = {PrincipalId{0}, PrincipalId{1},
                                                               PrincipalId{2}, PrincipalId{3}},
                                                   .role_backend = &serve_object,
                                                   .clients = {gateway}});
                         },
                         5};
};

TEST(ByzantineRunnersTest, ACallThatIsOrderedTwiceIsExecutedOnce) {
  Cluster cluster;
  EXPECT_EQ(cluster.call("add"), "1");
  EXPECT_EQ(cluster.call("add"), "2");
  EXPECT_EQ(cluster.network.decided(PrincipalId{3}).size(), 2U);
}

TEST(ByzantineRunnersTest, OnlyALeadersNoticeShortensTimersAndOnlyOnceInItsView) {
  constexpr std::uint8_t view = 7;
  constexpr PrincipalId leader{3};
  struct Follower final : ReplicaReporter {
    ReplicaStatus replica_status() const override {
      return {.follows = PrincipalId{3}, .term = view};
    }
  } const follower;
  PlannedViewChange change;
  const auto timer_after = [&](const Input& input, std::uint64_t in_view) {
    Effects effects{SetTimer{TimerId{1}, 1s, 1s}};
    EXPECT_TRUE(change.step(input, follower, effects));
    change.shorten_timers(in_view, effects);
    return std::get<SetTimer>(effects.front()).max;
  };
  const Bytes record{view};
  const Deliver notice{leader, PlannedViewChange::type_notice, record};
  EXPECT_EQ(timer_after(Deliver{PrincipalId{2}, notice.type, record}, view), 1s);
  EXPECT_EQ(timer_after(notice, view), 100ms);
  EXPECT_EQ(timer_after(notice, view + 1), 1s);
  EXPECT_EQ(timer_after(TimerFired{PlannedViewChange::timer}, view), 1s);
  EXPECT_EQ(timer_after(notice, view), 1s);
}

TEST(ByzantineRunnersTest, MethodsThatArriveTogetherShareOneCall) {
  Cluster cluster;
  cluster.call("get");
  const std::uint64_t before = cluster.latest_id();
  std::vector<RequestId> requests(10);
  for (RequestId& request : requests) request = cluster.push(view_of("add")).value();
  for (std::size_t i = 0; i < requests.size(); ++i) {
    EXPECT_EQ(text_of(cluster.await(requests[i]).value), std::to_string(i + 1));
  }
  EXPECT_EQ(cluster.latest_id(), before + 1);
}

TEST(ByzantineRunnersTest, ACallWaitsForTheClientsThatWereJustAnswered) {
  const std::string method = "large 1" + std::string(2'000, ' ');
  for (const GatewayRules rules : {GatewayRules::FixedTimeouts, GatewayRules::FollowsProgress}) {
    Cluster cluster;
    Bytes clock = encode_host_clock(0, false);
    clock.push_back(static_cast<std::uint8_t>(rules));
    cluster.network.submit(gateway, cluster.network.new_request(), port_host_clock, clock);
    const auto is_answered_at_once = [&] {
      const RequestId request = cluster.push(view_of(method)).value();
      cluster.network.deliver_all();
      return cluster.outcome(request).has_value();
    };
    cluster.push(view_of(method));
    ASSERT_TRUE(is_answered_at_once());
    EXPECT_EQ(is_answered_at_once(), rules == GatewayRules::FixedTimeouts);
    EXPECT_TRUE(is_answered_at_once()) << "both clients are back";
    EXPECT_EQ(cluster.call("add"), "1") << "the timer ends a wait in vain";
  }
}

TEST(ByzantineRunnersTest, ClientsThatDoNotComeBackAreRarelyAwaited) {
  BatchDelay delay;
  EXPECT_FALSE(delay.begin(200, 200)) << "a light load";
  int delays = 0;
  for (int call = 0; call < 1'000; ++call) {
    if (delay.begin(10'000, 10'000)) ++delays;
    delay.on_queued(12'000);
    delay.on_timeout();
    ASSERT_FALSE(delay.is_waiting());
  }
  EXPECT_GT(delays, 10);
  EXPECT_LT(delays, 50);
}

TEST(ByzantineRunnersTest, IdsGrowAcrossRestartsEvenIfTheClockGoesBack) {
  Cluster cluster;
  std::uint64_t latest = 0;
  for (const std::uint64_t now_ms : {5'000'000U, 0U, 1'000U}) {
    cluster.network.submit(gateway, cluster.network.new_request(), port_host_clock,
                           encode_host_clock(now_ms, false));
    cluster.call("add");
    EXPECT_GT(cluster.latest_id(), std::exchange(latest, cluster.latest_id()));
    for (std::uint32_t node = 0; node < 5; ++node) {
      cluster.network.crash(PrincipalId{node});
      cluster.network.restart(PrincipalId{node});
    }
  }
  EXPECT_EQ(cluster.call("get"), "3");
}

TEST(ByzantineRunnersTest, ASentMethodIsUnknownAndLaterOnesAreRefusedUntilAProbeReturns) {
  Cluster cluster;
  for (std::uint32_t node = 1; node < 4; ++node) cluster.network.crash(PrincipalId{node});
  EXPECT_EQ(cluster.await(cluster.push(view_of("add")).value()).kind, OutcomeKind::Unknown);
  EXPECT_FALSE(cluster.push(view_of("add")));
  cluster.network.deliver_all();
  cluster.network.restart(PrincipalId{1});
  cluster.network.repeat_publications(gateway);
  cluster.network.deliver_all();
  EXPECT_EQ(cluster.call("get"), "1");
}

TEST(ByzantineRunnersTest, LargeResultsAreSpreadOverCallsOrComputedFromAFetchedState) {
  Cluster cluster;
  cluster.call("add");
  const std::uint64_t before = cluster.latest_id();
  const RequestId first = cluster.push(view_of("large 2000000")).value();
  const RequestId second = cluster.push(view_of("add")).value();
  EXPECT_EQ(cluster.await(first).value.size(), 2'000'000U);
  EXPECT_EQ(text_of(cluster.await(second).value), "2");
  EXPECT_EQ(cluster.latest_id(), before + 2);
  EXPECT_EQ(cluster.call("large 17000000").size(), 17'000'000U);
}

TEST(ByzantineRunnersTest, ACheckpointDoesNotIncludeTheNextSlotOfItsStep) {
  Cluster cluster;
  cluster.call("add");
  transfer::StateFetcher fetcher{{PrincipalId{0}}, 1, stand_in_hash};
  const std::unique_ptr<Machine> replica = cluster.network.machine(PrincipalId{0}).clone();
  std::optional<transfer::FetchedState> state;
  Effects effects;
  fetcher.want(1, effects);
  for (std::size_t i = 0; i < effects.size() && !state; ++i) {
    const Effect effect = effects[i];
    const auto* timer = std::get_if<SetTimer>(&effect);
    if (timer != nullptr && timer->timer == transfer::timer_hash) {
      replica->step(TimerFired{timer->timer}, effects);
    } else if (const auto* send = std::get_if<Send>(&effect); send && send->to == gateway) {
      state = fetcher.step(Deliver{PrincipalId{0}, send->type, send->record}, effects);
    } else if (send != nullptr) {
      replica->step(Deliver{gateway, send->type, send->record}, effects);
    }
  }
  ASSERT_TRUE(state);
  EXPECT_EQ(state->slot, 1U);
  testing::CounterObject counter;
  ASSERT_TRUE(state->restore(counter));
  EXPECT_EQ(text_of(counter.apply(view_of("get"))), "0");
}

TEST(ByzantineRunnersTest, AMethodThatIsStampedAfterItsCallIsNotApplied) {
  Cluster cluster{std::make_unique<SessionObject>(std::make_unique<kv::KeyValues>())};
  const auto set = [](std::uint64_t stamp_ms) {
    return plain_method(encode_command({stamp_ms, {"SET", "key", "value"}}));
  };
  // The client would cover the stamp with the call's time, so this call is made by hand.
  const SharedBytes request = written([&](Writer& out) {
    for (const std::uint64_t id_time_count : {1U, 1000U, 2U}) out.varint(id_time_count);
    out.bytes(set(1001));
    out.bytes(set(1000));
  });
  cluster.network.inject(gateway, PrincipalId{0}, StatementType{0}, request);
  ASSERT_EQ(cluster.network.decided().size(), 1U);
  EXPECT_TRUE(equal(cluster.network.decided().at(1), set(1000)));
}

TEST(CrashTolerantTransferTest, AReplicaThatMissedDiscardedSlotsFetchesTheStateAndCanLead) {
  std::ifstream file{source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie"};
  const mommie::InterpretedBackend backend = backend_of({std::istreambuf_iterator<char>{file}, {}});
  const testing::CounterObject initial;
  const Config config{{{"KEEP", std::int64_t{2}}}};
  const PrincipalId leader{0};
  const PrincipalId late{2};
  const MakeMember make = [&](PrincipalId self) {
    return backend.create({.initial = initial,
                           .config = config,
                           .hash = stand_in_hash,
                           .self = self,
                           .members = {leader, PrincipalId{1}, late},
                           .role_backend = &serve_object});
  };
  MachineNetwork network{make, 3};
  const auto runner = [&](PrincipalId node) -> const RoleRunner& {
    return dynamic_cast<const RoleRunner&>(network.machine(node));
  };
  network.crash(late);
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(is_ok(HandCaller{network, leader}.run("add")));
  EXPECT_LT(runner(leader).role_machine()->known_count(), 20U);
  network.repeat_publications(leader);
  EXPECT_LT(network.in_flight(), 10U);
  network.deliver_all();

  network.restart(late);
  network.repeat_publications(leader);
  network.deliver_all();
  EXPECT_EQ(runner(late).replica_status().committed, 200U);
  EXPECT_TRUE(network.decided(late).empty());

  network.crash(leader);
  network.crash(late);
  network.restart(late);
  const std::optional<Outcome> pushed = HandCaller{network, late}.run("add");
  ASSERT_TRUE(is_ok(pushed));
  EXPECT_EQ(text_of(pushed->value), "201");
  EXPECT_EQ(network.disagreement(), "");
}

// Goal: a snapshot may cover a decision that the role loses in a crash, and whose vote the others
// have discarded. Whether it does depends on the number of slots.
TEST(CrashTolerantTransferTest, AReplicaThatLostItsLatestDecisionCanLead) {
  std::ifstream file{source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie"};
  const mommie::InterpretedBackend backend = backend_of({std::istreambuf_iterator<char>{file}, {}});
  const testing::CounterObject initial;
  const Config config{{{"KEEP", std::int64_t{1}}}};
  const PrincipalId leader{0};
  const PrincipalId late{2};
  const MakeMember make = [&](PrincipalId self) {
    return backend.create({.initial = initial,
                           .config = config,
                           .hash = stand_in_hash,
                           .self = self,
                           .members = {leader, PrincipalId{1}, late},
                           .role_backend = [](std::unique_ptr<Role> role,
                                              const BackendSpec& spec) -> std::unique_ptr<Machine> {
                             return std::make_unique<ObjectRole>(std::move(role), spec, 1);
                           }});
  };
  for (int slots = 1; slots <= 12; ++slots) {
    MachineNetwork network{make, 3};
    for (int i = 0; i <= slots; ++i) {
      if (i == slots) network.crash(late);
      ASSERT_TRUE(is_ok(HandCaller{network, leader}.run("add")));
      network.deliver_all();
    }
    network.crash(leader);
    network.restart(late);
    std::optional<Outcome> pushed;
    for (int i = 0; i < 3 && !is_ok(pushed); ++i) pushed = HandCaller{network, late}.run("add");
    ASSERT_TRUE(is_ok(pushed)) << slots;
    EXPECT_EQ(text_of(pushed->value), std::to_string(slots + 2));
    EXPECT_EQ(network.disagreement(), "");
  }
}

}  // namespace
}  // namespace parley::role_runners_test

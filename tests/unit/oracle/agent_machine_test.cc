// SPDX-License-Identifier: Apache-2.0
//
// Components with the real Oracle, but one that never fails: nobody tells them who crashed.
#include "core/kernel/properties/agent_machine.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <queue>

#include "core/api/call.h"
#include "core/base/overloaded.h"
#include "core/base/prng.h"
#include "core/kernel/properties/notes.h"
#include "oracle/oracle.h"
#include "plugins/topology/tree/tree.h"
#include "tests/fixtures/properties/cleanup.h"
#include "tests/fixtures/properties/coordinated_phases.h"

namespace parley {
namespace {

class Star final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config&) const override {
    return std::make_unique<tree::Tree>(tree::TreeOptions{.arity = 64, .eager = true});
  }
};

/// Its condition never holds. What it was told last is durable.
class DemandingAgent final : public hand_written::PlainAgent {
 public:
  using PlainAgent::PlainAgent;
  bool input(std::uint16_t /*method*/, ByteView arguments, Application&) override {
    told_ = to_bytes(arguments);
    changed_ = true;
    return true;
  }
  void keep(Writer& out) const override { out.raw(told_); }
  void contribute(bool /*full*/, Writer& /*out*/) override { changed_ = false; }
  void learn(Version /*version*/, Reader& /*announcement*/, Application&) override {}
  bool caught_up() const override { return false; }
  bool take(const Round& /*round*/, Reader& /*aggregate*/, Application&) override { return true; }
  void announce(Writer& /*out*/) override { changed_ = false; }
  void restore(Reader& /*announcement*/) override {}
  void encode(StateWriter& /*out*/) const override {}
  std::unique_ptr<Agent> clone() const override { return std::make_unique<DemandingAgent>(*this); }

 private:
  Bytes told_{};
};
class Demanding final : public hand_written::HandWritten<DemandingAgent> {
 public:
  const char* name() const override { return "Demanding"; }
  std::span<const ProtocolMethod> callbacks() const override { return callbacks_; }
  void fold(Reader& /*left*/, Reader& /*right*/, Writer& /*out*/) const override {}

 private:
  std::vector<ProtocolMethod> callbacks_{{.name = "Tell", .parameters = {"string"}}};
};

/// Times are milliseconds.
class Cluster {
 public:
  Cluster(std::uint32_t nodes, bool oracle) : nodes_(nodes), has_oracle_(oracle) {}

  void start(std::uint32_t index) {
    Node& node = nodes_[index];
    PrincipalSet components;
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) components.insert(PrincipalId{i});
    Protocols protocols{std::make_shared<hand_written::CoordinatedPhases>(),
                        std::make_shared<hand_written::Cleanup>()};
    if (node.is_stranger) protocols.pop_back();
    if (is_demanding_) protocols.push_back(std::make_shared<Demanding>());
    node.machine = run_agents({.self = PrincipalId{index},
                               .components = components,
                               .protocols = protocols,
                               .topology = {.factory = &star_,
                                            .config = &config_,
                                            .fanout = 4,
                                            .period = 100ms,
                                            .token_bytes_max = 3000,
                                            .oracle = has_oracle_,
                                            .lease = 3s,
                                            .domain = domain_,
                                            .instance = InstanceId{7}},
                               .component = node.component});
    ++node.life;
    node.phase = 0;
    step(index, Start{PrincipalId{index}, nullptr, node.recovered});
  }
  void start_all() {
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) start(i);
  }
  void crash(std::uint32_t index) { nodes_[index].machine.reset(); }
  void run(std::uint64_t time) {
    const std::uint64_t end = now_ + time;
    while (!events_.empty() && events_.top().time <= end) {
      const Event event = events_.top();
      events_.pop();
      now_ = event.time;
      event.act();
    }
    now_ = end;
  }
  InputAnswer submit(std::uint32_t index, std::uint16_t port, const Bytes& value) {
    reply_ = {};
    step(index, Submit{RequestId{1}, PortId{port}, value});
    return static_cast<InputAnswer>(reply_.at(0));
  }

  void cut_off(std::uint32_t index, bool is_cut) { nodes_[index].is_cut = is_cut; }
  void make_stranger(std::uint32_t index) { nodes_[index].is_stranger = true; }
  void give_component(std::uint32_t index, Component& one) { nodes_[index].component = &one; }
  /// Components of one. Before they start.
  void set_domain(std::uint32_t size) { domain_ = size; }
  const oracle::Map& map_of(std::uint32_t domain) const {
    return *domains_.at(domain).map(InstanceId{7});
  }
  void stop_oracle_of(std::optional<std::uint32_t> domain) { stopped_domain_ = domain; }
  void make_demanding() { is_demanding_ = true; }
  /// Whatever is sent comes again, and later than what was sent after it.
  void add_echo() { has_echo_ = true; }
  void leave(std::uint32_t index) { step(index, Submit{RequestId{9}, port_leave, ByteView{}}); }
  const oracle::Oracle& oracle() const { return oracle_; }
  std::uint64_t phase(std::uint32_t index) const { return nodes_[index].phase; }
  std::uint64_t notes(const NoteDeclaration& note) const {
    const auto found = notes_.find(&note);
    return found == notes_.end() ? 0 : found->second;
  }
  std::uint64_t snapshots() const { return snapshots_; }
  const oracle::Map& map() const { return *oracle_.map(InstanceId{7}); }
  bool is_full(std::uint32_t index) const {
    return static_cast<const AgentMachine&>(*nodes_[index].machine).stack().is_full();
  }
  const std::vector<IntegerSet>& cleaned(std::uint32_t index) const {
    return nodes_[index].cleaned;
  }
  void expect_progress(std::uint32_t but = UINT32_MAX) {
    std::vector<std::uint64_t> phases;
    for (const Node& node : nodes_) phases.push_back(node.phase);
    run(5'000);
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
      if (i == but) continue;
      EXPECT_GT(nodes_[i].phase, phases[i] + 10) << i;
    }
  }

 private:
  struct Node {
    std::unique_ptr<Machine> machine{};
    std::uint64_t life = 0;
    Recovered recovered{};
    std::map<TimerId, std::uint64_t> timers{};  ///< How often each was set or cancelled.
    std::uint64_t phase = 0;
    std::vector<IntegerSet> cleaned{};
    bool is_cut = false;  ///< From the Oracle.
    bool is_stranger = false;
    Component* component = nullptr;
  };
  struct Event {
    std::uint64_t time;
    std::uint64_t number;
    std::function<void()> act;
    bool operator<(const Event& other) const {
      return std::tie(other.time, other.number) < std::tie(time, number);
    }
  };

  void later(std::uint64_t delay, std::function<void()> act) {
    events_.push({now_ + delay, ++numbers_, std::move(act)});
  }
  /// If the node lives the same life then.
  void step_later(std::uint32_t index, std::uint64_t delay, std::function<void()> act) {
    later(delay, [this, index, life = nodes_[index].life, act = std::move(act)] {
      if (nodes_[index].machine != nullptr && nodes_[index].life == life) act();
    });
  }

  void step(std::uint32_t index, const Input& input) {
    Effects effects;
    nodes_[index].machine->step(input, effects);
    for (const Effect& effect : effects) perform(index, effect);
  }

  void perform(std::uint32_t index, const Effect& effect) {
    Node& node = nodes_[index];
    std::visit(overloaded{
                   [&](const Send& send) {
                     deliver(index, send, 1 + random_.below(10));
                     if (has_echo_) deliver(index, send, 1 + random_.below(1'000));
                   },
                   [&](const Local& local) {
                     if (!node.is_cut) ask_oracle(index, local);
                   },
                   [&](const Persist& persist) {
                     ++snapshots_;
                     const Snapshot& kept = std::get<Snapshot>(persist.change);
                     node.recovered.snapshot_index = kept.index;
                     node.recovered.snapshot_chunks = {to_bytes(kept.chunks.front().view())};
                   },
                   [&](const SetTimer& timer) {
                     const std::uint64_t set = ++node.timers[timer.timer];
                     step_later(index, static_cast<std::uint64_t>(timer.min / 1ms),
                                [this, index, timer, set] {
                                  if (nodes_[index].timers[timer.timer] != set) return;
                                  step(index, TimerFired{timer.timer});
                                });
                   },
                   [&](const CancelTimer& timer) { ++node.timers[timer.timer]; },
                   [&](const Output& output) {
                     Reader in{output.value};
                     // Phase, Cleanup, Phase_each, Cleanup_each
                     if (output.port == PortId{0}) node.phase = in.varint();
                     if (output.port == PortId{3}) node.cleaned.push_back(IntegerSet::read(in));
                   },
                   [&](const Reply& reply) { reply_ = to_bytes(reply.value.view()); },
                   [&](const Note& note) { ++notes_[note.declaration]; },
                   [](const auto&) { FAIL() << "an effect that agents have no use for"; },
               },
               effect);
  }

  void deliver(std::uint32_t from, const Send& send, std::uint64_t delay) {
    if (nodes_[send.to.value].machine == nullptr) return;
    step_later(send.to.value, delay, [this, from, send] {
      step(send.to.value, Deliver{PrincipalId{from}, send.type, send.record});
    });
  }

  void ask_oracle(std::uint32_t index, const Local& local) {
    step_later(index, 20, [this, index, local] {
      const auto call = decode_call(local.value);
      ASSERT_TRUE(call);
      const bool is_of_domain = domain_ > 0 && local.port == port_configuration;
      if (is_of_domain && index / domain_ == stopped_domain_) return;
      oracle::Oracle& oracle = is_of_domain ? domains_[index / domain_] : oracle_;
      const SharedBytes answer{encode_result({.value = oracle.apply(call->method)})};
      step_later(index, 20, [this, index, request = local.request, answer] {
        step(index, Answered{request, answer});
      });
    });
  }

  Star star_{};
  Config config_{};
  std::vector<Node> nodes_;
  bool has_oracle_;
  bool is_demanding_ = false;
  bool has_echo_ = false;
  oracle::Oracle oracle_{};  ///< Above the domains, if there are any.
  std::uint32_t domain_ = 0;
  std::optional<std::uint32_t> stopped_domain_{};
  std::map<std::uint32_t, oracle::Oracle> domains_{};
  Prng random_{1};
  std::priority_queue<Event> events_{};
  std::uint64_t numbers_ = 0;
  std::uint64_t now_ = 0;
  std::map<const NoteDeclaration*, std::uint64_t> notes_{};
  Bytes reply_{};
  std::uint64_t snapshots_ = 0;
};

TEST(AgentMachineTest, ACrowdThatStartsAtOnceMakesFewMaps) {
  Cluster cluster{40, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.expect_progress();
  EXPECT_LT(cluster.map().number(), 6u);
  EXPECT_EQ(cluster.notes(properties_notes::suspected), 0u);
}

TEST(AgentMachineTest, WhoFallsSilentIsLeftOutAndComesBack) {
  for (const std::uint32_t victim : {0u, 5u, 4u}) {  // The root's leader, a member, a leader.
    Cluster cluster{12, true};
    cluster.start_all();
    cluster.run(3'000);
    cluster.crash(victim);
    cluster.run(4'000);
    EXPECT_EQ(cluster.map().present(), 11u);
    cluster.expect_progress(victim);
    cluster.start(victim);
    cluster.run(3'000);
    EXPECT_TRUE(cluster.is_full(victim));
    cluster.expect_progress();
  }
}

TEST(AgentMachineTest, WhoRestartsBeforeAnybodyNoticedIsACandidate) {
  Cluster cluster{6, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.crash(0);
  cluster.start(0);
  cluster.run(20);
  EXPECT_FALSE(cluster.is_full(0));
  cluster.run(4'000);
  EXPECT_TRUE(cluster.is_full(0));
  cluster.expect_progress();
}

TEST(AgentMachineTest, TokensThatComeAgainOrLateAreCountedAndHaveNoEffect) {
  Cluster cluster{9, true};
  cluster.add_echo();
  cluster.start_all();
  cluster.run(3'000);
  cluster.expect_progress();
  EXPECT_GT(cluster.notes(properties_notes::late), 100u);
  EXPECT_EQ(cluster.notes(properties_notes::refused), 0u);
  const std::uint64_t before = cluster.notes(properties_notes::outdated);
  cluster.leave(3);
  cluster.expect_progress(3);
  EXPECT_GT(cluster.notes(properties_notes::outdated), before);
}

TEST(AgentMachineTest, WithoutTheOracleItIsSilentAfterALease) {
  Cluster cluster{6, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.cut_off(3, true);
  cluster.run(5'000);
  EXPECT_EQ(cluster.notes(properties_notes::silent), 1u);
  cluster.expect_progress(3);
  cluster.cut_off(3, false);
  cluster.run(5'000);
  cluster.expect_progress();
}

TEST(AgentMachineTest, OtherProtocolsAreNotAdmitted) {
  Cluster cluster{3, true};
  cluster.make_stranger(2);
  cluster.start(0);
  cluster.start(1);
  cluster.run(1'000);
  cluster.start(2);
  cluster.run(3'000);
  EXPECT_GT(cluster.notes(properties_notes::not_admitted), 0u);
  EXPECT_EQ(cluster.map().present(), 2u);
  cluster.expect_progress(2);
}

// Goal: what all were before keeps nobody from being something else together.
TEST(AgentMachineTest, OtherProtocolsAreAdmittedOnceAllRunThem) {
  Cluster cluster{5, true};
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t i = 0; i < 5; ++i) {
    cluster.make_stranger(i);
    cluster.crash(i);
    cluster.start(i);
    cluster.run(1'000);
    EXPECT_EQ(cluster.oracle().strangers(InstanceId{7}).size(), i < 4 ? i + 1 : 0) << i;
  }
  cluster.run(3'000);
  EXPECT_EQ(cluster.map().present(), 5u);
  cluster.expect_progress();
}

TEST(AgentMachineTest, WhoLeavesIsGoneAtOnce) {
  Cluster cluster{6, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.leave(0);
  cluster.run(200);
  EXPECT_EQ(cluster.map().present(), 5u);
  cluster.expect_progress(0);
  EXPECT_EQ(cluster.notes(properties_notes::suspected), 0u);
  cluster.crash(0);
  cluster.start(0);
  cluster.run(3'000);
  cluster.expect_progress();
}

// Goal: a tree of Oracles makes one hierarchy, and none of them knows it all.
TEST(AgentMachineTest, DomainsWithOraclesOfTheirOwnGoOnTogether) {
  Cluster cluster{40, true};
  cluster.set_domain(16);
  cluster.start_all();
  cluster.run(4'000);
  cluster.expect_progress();
  EXPECT_EQ(cluster.map().present(), 3u);
  EXPECT_EQ(cluster.map_of(0).present(), 16u);
  EXPECT_EQ(cluster.map_of(2).present(), 8u);
  for (const std::uint32_t victim : {0u, 16u, 21u}) {  // The root's leader, a domain's, another.
    cluster.crash(victim);
    cluster.run(5'000);
    EXPECT_EQ(cluster.map_of(victim / 16).present(), 15u);
    cluster.expect_progress(victim);
    cluster.start(victim);
    cluster.run(5'000);
    cluster.expect_progress();
  }
}

// Goal: the others go on without a domain that is gone altogether, and take it back.
TEST(AgentMachineTest, AWholeDomainCanGoAndComeBack) {
  Cluster cluster{12, true};
  cluster.set_domain(4);
  cluster.start_all();
  cluster.run(4'000);
  for (std::uint32_t i = 4; i < 8; ++i) cluster.crash(i);
  cluster.run(5'000);
  EXPECT_EQ(cluster.map().present(), 2u);
  const std::uint64_t phase = cluster.phase(0);
  cluster.run(5'000);
  EXPECT_GT(cluster.phase(0), phase + 10);
  for (std::uint32_t i = 4; i < 8; ++i) cluster.start(i);
  cluster.run(6'000);
  EXPECT_EQ(cluster.map().present(), 3u);
  cluster.expect_progress();
}

// Goal: an upgrade needs nobody who knows all domains.
TEST(AgentMachineTest, DomainsBringInOtherProtocolsOneAfterTheOther) {
  Cluster cluster{8, true};
  cluster.set_domain(4);
  cluster.start_all();
  cluster.run(4'000);
  cluster.expect_progress();
  for (std::uint32_t i = 0; i < 8; ++i) {
    cluster.make_stranger(i);
    cluster.crash(i);
    cluster.start(i);
    cluster.run(1'000);
  }
  cluster.run(5'000);
  EXPECT_EQ(cluster.map().present(), 2u);
  cluster.expect_progress();
}

TEST(AgentMachineTest, ADomainWithoutItsOracleHoldsUpNoOther) {
  Cluster cluster{12, true};
  cluster.set_domain(4);
  cluster.start_all();
  cluster.run(4'000);
  cluster.stop_oracle_of(1);
  cluster.run(7'000);
  const std::uint64_t map = cluster.map().number();
  cluster.run(10'000);
  EXPECT_EQ(cluster.map().number(), map);
  EXPECT_EQ(cluster.map().present(), 2u);
  cluster.stop_oracle_of(std::nullopt);
  cluster.run(6'000);
  cluster.expect_progress();
}

// Goal: who was alone in its last map could decide by itself, while others have its place.
TEST(AgentMachineTest, WithoutALeaseInputsWait) {
  Cluster cluster{1, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.cut_off(0, true);
  cluster.run(4'000);
  const std::uint64_t rounds = cluster.notes(properties_notes::round);
  EXPECT_EQ(cluster.submit(0, 0, Bytes{5}), InputAnswer::Taken);  // Receive
  EXPECT_EQ(cluster.notes(properties_notes::round), rounds);
  cluster.cut_off(0, false);
  cluster.run(3'000);
  EXPECT_EQ(cluster.cleaned(0), std::vector{IntegerSet::of(5, 5)});
}

// Goal: not one silence after the other, though nobody is left there to tell of them.
TEST(AgentMachineTest, AllBelowAnEntityAreMissedTogether) {
  for (const std::uint32_t first : {0u, 16u}) {  // With the root's leader, and without.
    Cluster cluster{48, true};
    cluster.start_all();
    cluster.run(3'000);
    for (std::uint32_t i = first; i < first + 16; ++i) cluster.crash(i);
    cluster.run(4'000);
    EXPECT_EQ(cluster.map().present(), 32u);
  }
}

TEST(AgentMachineTest, WhoAnswersTheRollStays) {
  Cluster cluster{48, true};
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t i = 16; i < 31; ++i) cluster.crash(i);
  cluster.run(8'000);
  EXPECT_EQ(cluster.map().present(), 33u);
  EXPECT_EQ(cluster.notes(properties_notes::removed), 0u);
}

TEST(AgentMachineTest, WhoCannotAnswerIsNotAdmittedAmongThoseWhoCan) {
  struct Willing final : Component {
    Bytes call(std::string_view, ByteView) override { return Bytes{1}; }
    void upcall(std::string_view, ByteView, ProgramInputs&) override {}
  } willing;
  Cluster cluster{3, true};
  for (const std::uint32_t i : {0u, 1u}) cluster.give_component(i, willing);
  cluster.start_all();
  cluster.run(3'000);
  const HierarchyShape refused = cluster.oracle().strangers(InstanceId{7}).at(PrincipalId{2});
  EXPECT_EQ(misfit_of(refused, cluster.map().shape()), Misfit::OtherCapabilities);
  EXPECT_GT(cluster.notes(properties_notes::not_admitted), 0u);
  cluster.expect_progress(2);
}

TEST(AgentMachineTest, WithoutAnOracleTokensOfOtherProtocolsAreCountedAndHaveNoEffect) {
  Cluster cluster{3, false};
  cluster.make_stranger(2);
  cluster.start_all();
  cluster.run(3'000);
  EXPECT_GT(cluster.notes(properties_notes::stranger), 0u);
  EXPECT_EQ(cluster.notes(properties_notes::malformed), 0u);
  EXPECT_EQ(cluster.phase(2), 0u);
}

TEST(AgentMachineTest, WhoNeverCatchesUpSaysSo) {
  Cluster cluster{4, true};
  cluster.make_demanding();
  cluster.start_all();
  cluster.run(3'000);
  cluster.crash(3);
  cluster.start(3);
  cluster.run(10'000);
  EXPECT_EQ(cluster.notes(properties_notes::lags), 0u);
  cluster.run(60'000);
  EXPECT_FALSE(cluster.is_full(3));
  EXPECT_GE(cluster.notes(properties_notes::lags), 2u);
  EXPECT_LE(cluster.notes(properties_notes::lags), 5u);
}

TEST(AgentMachineTest, WithoutAnOracleEverybodyIsThereFromTheStart) {
  Cluster cluster{10, false};
  cluster.start_all();
  cluster.expect_progress();
  cluster.crash(4);
  cluster.start(4);
  EXPECT_EQ(cluster.notes(properties_notes::stays_out), 1u);
}

TEST(AgentMachineTest, WhatIsDurableIsStoredOnceForEachChange) {
  Cluster cluster{3, false};
  cluster.make_demanding();
  cluster.start_all();
  cluster.run(1'000);
  const std::uint64_t before = cluster.snapshots();
  cluster.expect_progress();
  EXPECT_EQ(cluster.snapshots(), before);
  for (const Bytes& told : {Bytes{1}, Bytes{2}, Bytes{2}}) cluster.submit(0, 1, told);  // Tell
  EXPECT_EQ(cluster.snapshots(), before + 2);
}

TEST(AgentMachineTest, InputsAndOutputsArePorts) {
  Cluster cluster{5, false};
  cluster.start_all();
  const Bytes five{5};
  for (std::uint32_t i = 0; i < 5; ++i) {
    // Receive, Receive_each
    EXPECT_EQ(cluster.submit(i, 0, five), InputAnswer::Taken);
    Bytes set;
    Writer out{set};
    IntegerSet::of(7, 9).write(out);
    EXPECT_EQ(cluster.submit(i, 1, set), InputAnswer::Taken);
    set.pop_back();
    EXPECT_EQ(cluster.submit(i, 1, set), InputAnswer::Malformed);
    EXPECT_EQ(cluster.submit(i, 2, five), InputAnswer::Malformed);
  }
  cluster.run(2'000);
  for (std::uint32_t i = 0; i < 5; ++i) {
    IntegerSet all;
    for (const IntegerSet& set : cluster.cleaned(i)) all |= set;
    EXPECT_EQ(all, IntegerSet::of(5, 5) | IntegerSet::of(7, 9));
  }
}

}  // namespace
}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Components with the real Oracle, but one that never fails: nobody tells them who crashed.
#include "oracle/hierarchy/agent_machine.h"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <map>
#include <queue>
#include <set>

#include "core/api/call.h"
#include "core/base/overloaded.h"
#include "core/base/prng.h"
#include "core/kernel/upcall.h"
#include "oracle/hierarchy/hierarchy_health.h"
#include "oracle/hierarchy/notes.h"
#include "oracle/oracle.h"
#include "plugins/topology/tree/tree.h"
#include "tests/fixtures/properties/cleanup.h"
#include "tests/fixtures/properties/coordinated_phases.h"
#include "tests/fixtures/properties/growing_set.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/support/directories.h"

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
    for (std::uint32_t i = 0; i < listed_; ++i) components.insert(PrincipalId{i});
    Protocols protocols{std::make_shared<hand_written::CoordinatedPhases>(),
                        std::make_shared<hand_written::Cleanup>()};
    if (node.is_stranger) protocols.pop_back();
    if (is_demanding_) protocols.push_back(std::make_shared<Demanding>());
    if (has_growing_set_) protocols = {std::make_shared<hand_written::GrowingSet>()};
    const AgentEngine engine = stalls_ ? &run_stalling_agents : &run_agents;
    node.machine = engine({.self = PrincipalId{index},
                           .components = components,
                           .protocols = protocols,
                           .topology = {.factory = topology_,
                                        .config = &config_,
                                        .fanout = 4,
                                        .period = 100ms,
                                        .token_bytes_max = token_bytes_max_,
                                        .oracle = has_oracle_,
                                        .lease = 3s,
                                        .domain = domain_,
                                        .instance = InstanceId{7}},
                           .component = node.component});
    ++node.life;
    node.phase = 0;
    step(index, Start{PrincipalId{index}, membership_, node.recovered});
  }
  void start_all() {
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) start(i);
  }
  /// The deployment file lists only the first nodes. Call before they start.
  void list(std::uint32_t count) { listed_ = count; }
  /// A revision lists the first nodes.
  void apply(std::uint32_t count) {
    Membership next{.epoch = Epoch{3}};
    for (listed_ = 0; listed_ < count; ++listed_) next.members.insert(PrincipalId{listed_});
    membership_ = std::make_shared<const Membership>(next);
    for (std::uint32_t i = 0; i < count; ++i) {
      nodes_[i].machine == nullptr ? start(i) : step(i, MembershipChanged{membership_});
    }
  }
  /// A revision removes the node, which stops.
  void remove(std::uint32_t index) {
    crash(index);
    Membership next{.epoch = Epoch{3}};
    for (PrincipalId node{0}; node.value < listed_; ++node.value)
      (node.value == index ? next.learners : next.members).insert(node);
    membership_ = std::make_shared<const Membership>(next);
    for (std::uint32_t i = 0; i < listed_; ++i) {
      if (nodes_[i].machine != nullptr) step(i, MembershipChanged{membership_});
    }
  }
  void make_stalling() { stalls_ = true; }
  void wipe(std::uint32_t index) { nodes_[index].recovered = {}; }
  void evict(std::uint32_t index) {
    oracle_.apply(*oracle_.parse_method("leave 7 " + std::to_string(index)));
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
  /// Drops all messages in this direction.
  void break_link(std::uint32_t from, std::uint32_t to) { broken_.emplace(from, to); }
  void repair_links() { broken_.clear(); }
  /// Call before the nodes start.
  void set_topology(const TopologyFactory& topology) { topology_ = &topology; }
  void deliver_now(std::uint32_t from, std::uint32_t to, ByteView greeting) {
    step(to, Deliver{PrincipalId{from}, type_greeting, greeting});
  }
  void make_stranger(std::uint32_t index) { nodes_[index].is_stranger = true; }
  void give_component(std::uint32_t index, Component& one) { nodes_[index].component = &one; }
  /// Components of one. Before they start.
  void set_domain(std::uint32_t size) { domain_ = size; }
  const oracle::Map& map_of(std::uint32_t domain) const {
    return *domains_.at(domain).map(InstanceId{7});
  }
  void stop_oracle_of(std::optional<std::uint32_t> domain) { stopped_domain_ = domain; }
  /// The components run only GrowingSet. Call before they start.
  void run_growing_set(std::size_t token_bytes_max) {
    has_growing_set_ = true;
    token_bytes_max_ = token_bytes_max;
  }
  void publish(std::uint32_t index, const IntegerSet& set) {
    const SharedBytes value = written([&](Writer& out) { set.write(out); });
    EXPECT_EQ(submit(index, 1, to_bytes(value)), InputAnswer::Taken);
  }
  const IntegerSet& known(std::uint32_t index) const {
    const Stack& stack = static_cast<const AgentMachine&>(*nodes_[index].machine).stack();
    return static_cast<const hand_written::GrowingSetAgent&>(stack.agent(0, 0)).known();
  }
  std::string stall(std::uint32_t index) const {
    return protocol_stall_reason(*nodes_[index].machine);
  }
  std::size_t largest_token() const { return largest_token_; }
  void forget_largest_token() { largest_token_ = 0; }
  void lose_tokens(std::uint64_t percent) { lost_percent_ = percent; }
  /// As in release 0.4.0, its replies name no features, and it ignores pieces.
  void make_old(std::optional<std::uint32_t> index) { old_ = index; }
  void deliver_token(std::uint32_t from, std::uint32_t to, ByteView token) {
    step(to, Deliver{PrincipalId{from}, type_token, token});
  }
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
  ComponentHealth health(std::uint32_t index) const {
    return static_cast<const AgentMachine&>(*nodes_[index].machine).health();
  }
  /// Of the nodes that run.
  std::size_t ready() const {
    return static_cast<std::size_t>(std::ranges::count_if(nodes_, [](const Node& node) {
      return node.machine != nullptr && hierarchy_unready_reason(*node.machine).empty();
    }));
  }
  /// The loss events that the node's application received, as text.
  const std::vector<std::string>& losses(std::uint32_t index) const { return nodes_[index].losses; }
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
    std::vector<std::string> losses{};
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
                     node.recovered.snapshot_chunks.clear();
                     for (const SharedBytes& chunk : kept.chunks)
                       node.recovered.snapshot_chunks.push_back(to_bytes(chunk));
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
                     if (loss_upcall_name(output.port) != nullptr) {
                       node.losses.push_back(describe_loss(output.port, output.value));
                     }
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

  void deliver(std::uint32_t from, Send send, std::uint64_t delay) {
    ASSERT_NE(from, send.to.value);
    if (nodes_.at(send.to.value).machine == nullptr) return;
    if (broken_.contains({from, send.to.value})) return;
    const ByteView record = send.record.view();
    if (send.type == type_token) {
      largest_token_ = std::max(largest_token_, record.size());
      if (lost_percent_ > 0 && random_.below(100) < lost_percent_) return;
      if (send.to.value == old_ && TokenPieces::is_piece_or_receipt(record)) return;
    } else if (from == old_ && record.front() == 0xF1) {
      send.record = SharedBytes{record.first(1)};
    }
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
  const TopologyFactory* topology_ = &star_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> broken_{};
  Config config_{};
  std::vector<Node> nodes_;
  std::uint32_t listed_ = static_cast<std::uint32_t>(nodes_.size());
  SharedMembership membership_{};
  bool has_oracle_;
  bool stalls_ = false;
  bool is_demanding_ = false;
  bool has_echo_ = false;
  bool has_growing_set_ = false;
  std::size_t token_bytes_max_ = 3'000;
  std::size_t largest_token_ = 0;
  std::uint64_t lost_percent_ = 0;
  std::optional<std::uint32_t> old_{};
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

TEST(AgentMachineTest, AHierarchyGrowsUntilItsRootIsFullAndGainsLevelsOnceItIsEmpty) {
  Cluster cluster{65, true};
  cluster.list(3);
  for (std::uint32_t i = 0; i < 3; ++i) cluster.start(i);
  cluster.run(2'000);
  cluster.apply(65);
  cluster.run(4'000);
  EXPECT_EQ(cluster.ready(), 64u);
  EXPECT_EQ(cluster.health(64), ComponentHealth::NotAdmitted);
  EXPECT_TRUE(cluster.map().lost_entities().empty());
  for (std::uint32_t i = 0; i < 65; ++i) cluster.leave(i);
  cluster.run(1'000);
  cluster.start_all();
  cluster.run(4'000);
  EXPECT_EQ(cluster.ready(), 65u);
}

TEST(AgentMachineTest, ARecordedOracleOfFormat18HasAGrownHierarchyThatStalls) {
  std::ifstream file{source_root() + "/tests/fixtures/format_18/oracle_snapshot.hex"};
  Bytes snapshot;
  for (unsigned byte = 0; file >> std::hex >> byte;)
    snapshot.push_back(static_cast<std::uint8_t>(byte));
  oracle::Oracle recorded;
  ASSERT_TRUE(recorded.restore(snapshot));
  const oracle::Map& map = *recorded.map(recorded.hierarchies().at(0));
  EXPECT_TRUE(oracle::stalls(map.shape()));
  EXPECT_EQ(map.levels(), 1u);
  EXPECT_EQ(map.present(), map.shape().fanout + 1);
}

TEST(AgentMachineTest, AStalledHierarchyWaitsForTheStoreOfItsLastMemberOrForAnEviction) {
  enum class End : std::uint8_t { Restart, OtherProtocols, Eviction };
  for (const End end : {End::Restart, End::OtherProtocols, End::Eviction}) {
    Cluster cluster{6, true};
    cluster.make_stalling();
    cluster.start(5);
    cluster.run(2'000);
    cluster.leave(5);
    cluster.run(1'000);
    for (std::uint32_t i = 0; i < 6 && end == End::OtherProtocols; ++i) cluster.make_stranger(i);
    if (end == End::Eviction) cluster.wipe(5);
    for (int starts = 0; starts < 2; ++starts) {
      for (std::uint32_t i = 0; i < (end == End::Eviction ? 6 : 5); ++i) cluster.start(i);
      cluster.run(10'000);
      EXPECT_EQ(cluster.ready() + cluster.phase(0), 0u);
      EXPECT_TRUE(cluster.map().retains(PrincipalId{5}));
    }
    end == End::Eviction ? cluster.evict(5) : cluster.start(5);
    cluster.run(6'000);
    EXPECT_EQ(cluster.ready(), 6u);
  }
}

TEST(AgentMachineTest, ARemovedLastMemberIsEvictedOnlyIfAnotherDomainHasTheState) {
  struct Row {
    std::uint32_t domain;
    std::uint32_t victim;  ///< Node 0 is the only full member, and node 4 that of its domain.
    bool is_removed;       ///< Otherwise it only crashes.
    bool is_evicted;
    bool is_reported;
  };
  for (const Row& row : {Row{4, 4, true, true, false}, Row{4, 4, false, false, false},
                         Row{4, 0, true, false, true}, Row{0, 0, true, false, true}}) {
    SCOPED_TRACE(::testing::Message() << row.domain << ' ' << row.victim << ' ' << row.is_removed);
    Cluster cluster{8, true};
    cluster.make_stalling();
    cluster.make_demanding();
    cluster.set_domain(row.domain);
    for (const std::uint32_t node : {0u, 4u, 1u, 5u}) {
      cluster.start(node);
      cluster.run(2'000);
    }
    row.is_removed ? cluster.remove(row.victim) : cluster.crash(row.victim);
    cluster.run(15'000);
    const oracle::Map& map = row.domain == 0 ? cluster.map() : cluster.map_of(row.victim / 4);
    EXPECT_EQ(map.retains(PrincipalId{0}), !row.is_evicted);
    EXPECT_EQ(map.is_full(PrincipalId{1}), row.is_evicted);
    EXPECT_EQ(cluster.health(row.victim + 1) == ComponentHealth::AwaitsRemoved, row.is_reported);
    EXPECT_EQ(cluster.notes(properties_notes::state_lost), 0u);
  }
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

// Broken links

class BrokenLinkTest : public testing::TestWithParam<Shape> {
 protected:
  /// Twelve components in groups of four; 0, 4 and 8 lead them, and 0 leads the root.
  void expect_detour(bool has_oracle, std::uint32_t from, std::uint32_t to, bool both_ways) {
    SCOPED_TRACE(testing::Message() << from << (both_ways ? " <-> " : " -> ") << to);
    Cluster cluster{12, has_oracle};
    cluster.set_topology(topology_);
    cluster.start_all();
    cluster.run(5'000 + 30 * (from + to));  // The link breaks at different points of a heartbeat.
    cluster.break_link(from, to);
    if (both_ways) cluster.break_link(to, from);
    cluster.run(1'000);
    for (int i = 0; i < 2; ++i) {
      const std::uint64_t phase = cluster.phase(11);
      cluster.run(4'000);
      EXPECT_GT(cluster.phase(11), phase);
      EXPECT_EQ(cluster.ready(), 12u);
    }
    EXPECT_EQ(cluster.notes(properties_notes::suspected), 0u);
    cluster.repair_links();
    cluster.run(1'000);
    EXPECT_EQ(cluster.notes(properties_notes::detour_ended),
              cluster.notes(properties_notes::detour));
  }

  const ShapeFactory topology_{GetParam()};
};

TEST_P(BrokenLinkTest, AnyLinkIsRoutedAroundAndNoMemberIsExcluded) {
  for (const std::vector<std::uint32_t>& hosts : {std::vector{4u, 5u, 6u, 7u}, {0u, 4u, 8u}}) {
    for (const std::uint32_t from : hosts) {
      for (const std::uint32_t to : hosts) {
        if (from != to) expect_detour((from + to) % 3 != 0, from, to, false);
        if (from < to) expect_detour((from + to) % 3 == 0, from, to, true);
      }
    }
  }
}

// Goal: only the Oracle is reachable, so there is no relay. The member goes, and not its leader.
TEST_P(BrokenLinkTest, AnIsolatedMemberIsExcludedOnceAndRejoinsAfterTheRepair) {
  for (const std::uint32_t victim : {0u, 4u, 6u}) {
    for (const int directions : {1, 2, 3}) {
      SCOPED_TRACE(testing::Message() << victim << ", directions " << directions);
      Cluster cluster{12, true};
      cluster.set_topology(topology_);
      cluster.start_all();
      cluster.run(5'000);
      for (std::uint32_t other = 0; other < 12; ++other) {
        if ((directions & 1) != 0) cluster.break_link(victim, other);
        if ((directions & 2) != 0) cluster.break_link(other, victim);
      }
      cluster.run(5'000);
      EXPECT_EQ(cluster.ready(), 11u);
      const std::uint64_t map = cluster.map().number();
      const std::uint64_t phase = cluster.phase(11);
      cluster.run(20'000);
      EXPECT_EQ(cluster.map().number(), map);
      EXPECT_GT(cluster.phase(11), phase + 5);
      EXPECT_EQ(cluster.health(victim), ComponentHealth::CutOff);
      EXPECT_EQ(cluster.notes(properties_notes::removed), 1u);
      cluster.repair_links();
      cluster.run(15'000);
      EXPECT_EQ(cluster.ready(), 12u);
    }
  }
}

// Goal: the test for a stall has no false alarms, whatever the pace of the topology.
TEST_P(BrokenLinkTest, AHealthyIdleHierarchyBecomesReadyAndStaysReady) {
  for (const bool has_oracle : {true, false}) {
    Cluster cluster{20, has_oracle};
    cluster.set_topology(topology_);
    cluster.start_all();
    EXPECT_EQ(cluster.health(7), ComponentHealth::Joining);
    cluster.run(5'000);
    for (int i = 0; i < 400; ++i) {
      ASSERT_EQ(cluster.ready(), 20u) << i;
      cluster.run(50);
    }
    EXPECT_EQ(cluster.notes(properties_notes::detour), 0u);
    EXPECT_EQ(cluster.notes(properties_notes::group_lost), 0u);
    EXPECT_EQ(cluster.notes(properties_notes::state_lost), 0u);
  }
}

TEST_P(BrokenLinkTest, AStallIsKnownEverywhereWithinThreeSeconds) {
  Cluster cluster{12, false};
  cluster.set_topology(topology_);
  cluster.start_all();
  cluster.run(5'000);
  for (std::uint32_t other = 0; other < 12; ++other) cluster.break_link(other, 6);
  cluster.run(3'000);
  for (std::uint32_t i = 0; i < 12; ++i)
    EXPECT_EQ(cluster.health(i), ComponentHealth::Stalled) << i;
  cluster.repair_links();
  cluster.run(4'000);
  EXPECT_EQ(cluster.ready(), 12u);
}

INSTANTIATE_TEST_SUITE_P(All, BrokenLinkTest, testing::ValuesIn(shapes()),
                         [](const auto& each) { return std::string{each.param.name}; });

TEST(DetourTest, AGroupOfTwoUsesARelayFromAnotherGroup) {
  Cluster cluster{6, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.break_link(4, 5);
  cluster.expect_progress();
  EXPECT_EQ(cluster.notes(properties_notes::detour), 2u);
  EXPECT_EQ(cluster.notes(properties_notes::suspected), 0u);
}

TEST(DetourTest, AFailedRelayIsReplaced) {
  Cluster cluster{4, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.break_link(0, 1);
  for (const std::uint32_t relay : {2u, 3u}) {
    cluster.run(3'000);
    cluster.crash(relay);
    cluster.run(2'000);
    cluster.expect_progress(relay);
    cluster.start(relay);
  }
  EXPECT_EQ(cluster.notes(properties_notes::removed), 0u);
}

TEST(DetourTest, AnIsolatedCandidateExcludesNoFullMember) {
  for (const std::uint32_t nodes : {2u, 4u}) {
    Cluster cluster{nodes, true};
    cluster.start_all();
    cluster.run(3'000);
    cluster.crash(1);
    for (std::uint32_t other = 0; other < nodes; ++other) cluster.break_link(other, 1);
    cluster.run(3'000);
    cluster.start(1);
    cluster.run(20'000);
    EXPECT_EQ(cluster.health(1), ComponentHealth::CutOff);
    EXPECT_EQ(cluster.ready(), nodes - 1);
    EXPECT_TRUE(cluster.map().lost_entities().empty());
  }
}

TEST(DetourTest, AnExcludedMemberRejoinsWhenTheUnreachableNeighbourIsGone) {
  Cluster cluster{4, true};
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t other = 0; other < 4; ++other) cluster.break_link(1, other);
  cluster.run(5'000);
  ASSERT_EQ(cluster.health(1), ComponentHealth::CutOff);
  cluster.crash(0);
  cluster.repair_links();
  cluster.run(8'000);
  EXPECT_EQ(cluster.ready(), 3u);
}

TEST(DetourTest, MalformedRecordsAreDropped) {
  Cluster cluster{4, true};
  cluster.start_all();
  cluster.run(3'000);
  for (const Bytes& record :
       {Bytes{}, Bytes{0xF0, 0x80}, Bytes{0xF2}, Bytes{0xF2, 2}, Bytes{0xFF}, Bytes{0xF2, 0, 2, 0},
        Bytes{0xF2, 99, 2, 0}, Bytes{0xF3, 0, 2, 0, 0xF0}, Bytes{0xF3, 99, 2, 0, 0xF0},
        Bytes{0xF3, 2, 2, 0, 0xF3, 3, 2, 0}}) {
    cluster.deliver_now(1, 0, record);
  }
  cluster.expect_progress();
  EXPECT_EQ(cluster.ready(), 4u);
}

// Large values

/// So many numbers, none of them adjacent to another.
IntegerSet spaced_numbers(std::uint64_t count, std::uint64_t gap = 1'000'000) {
  IntegerSet set;
  for (std::uint64_t i = 1; i <= count; ++i) set.insert(i * gap);
  return set;
}

TEST(TokenPiecesTest, ALargeSetSpreadsOnEveryTopologyDespiteLossRepetitionAndARestart) {
  const IntegerSet numbers = spaced_numbers(1'000);
  for (const Shape& shape : shapes()) {
    SCOPED_TRACE(shape.name);
    const ShapeFactory topology{shape};
    Cluster cluster{6, true};
    cluster.set_topology(topology);
    cluster.run_growing_set(256);
    cluster.start_all();
    cluster.run(2'000);
    cluster.add_echo();
    cluster.lose_tokens(20);
    cluster.publish(5, numbers);
    cluster.run(2'050);
    cluster.start(1);
    cluster.run(6'000);
    for (std::uint32_t i = 0; i < 6; ++i) EXPECT_EQ(cluster.known(i).size(), 1'000u) << i;
    EXPECT_EQ(cluster.known(1), numbers);
    EXPECT_LE(cluster.largest_token(), 256u);
    EXPECT_GT(cluster.notes(properties_notes::pieces_repeated), 0u);
    EXPECT_EQ(cluster.notes(properties_notes::cut) + cluster.notes(properties_notes::malformed),
              0u);
  }
}

TEST(TokenPiecesTest, APeerOfAnEarlierReleaseGetsWholeTokensUntilItIsUpgraded) {
  Cluster cluster{3, true};
  cluster.run_growing_set(256);
  cluster.make_old(2);
  cluster.start_all();
  cluster.run(2'000);
  cluster.publish(1, spaced_numbers(1'000));
  cluster.run(2'000);
  EXPECT_EQ(cluster.known(2).size(), 1'000u);
  EXPECT_GT(cluster.largest_token(), 256u);
  cluster.make_old(std::nullopt);
  cluster.run(1'000);
  cluster.forget_largest_token();
  cluster.run(1'000);
  EXPECT_LE(cluster.largest_token(), 256u);
  EXPECT_EQ(cluster.ready(), 3u);
}

TEST(TokenPiecesTest, MalformedPiecesDelayALargeSetOnlyBriefly) {
  Cluster cluster{2, false};
  cluster.run_growing_set(256);
  cluster.start_all();
  const auto piece = [](std::uint8_t tag, std::uint64_t index, std::uint64_t count) {
    return to_bytes(written([&](Writer& out) {
      out.raw(Bytes{tag, 0});
      out.varint(UINT64_MAX);
      out.u64(7);
      out.varint(index);
      out.varint(count);
      out.u8(0);
    }));
  };
  for (const Bytes& whole : {piece(0xE0, 0, 0), piece(0xE0, 2, 2), piece(0xE0, 0, UINT64_MAX),
                             piece(0xE0, 0, 1), piece(0xE0, 1, 2), piece(0xE1, 0, 1)}) {
    for (std::size_t size = whole.size(); size > 0; --size)
      cluster.deliver_token(1, 0, ByteView{whole}.first(size));
  }
  cluster.publish(1, spaced_numbers(1'000));
  cluster.run(5'000);
  EXPECT_EQ(cluster.known(0).size(), 1'000u);
  EXPECT_EQ(cluster.notes(properties_notes::stranger), 0u);
}

TEST(ProtocolStallTest, ATruncatedSetIsReportedUntilItFitsAndAnIdleOneNever) {
  Cluster cluster{2, true};
  cluster.run_growing_set(3'000);
  cluster.start_all();
  cluster.run(2'000);
  cluster.publish(0, spaced_numbers(set_ranges_max, 2));
  cluster.run(12'000);
  EXPECT_EQ(cluster.known(1).size(), set_ranges_max);
  EXPECT_EQ(cluster.stall(0) + cluster.stall(1), "");
  cluster.publish(0, IntegerSet::of(1'000'000, 1'000'000));
  cluster.run(9'000);
  EXPECT_EQ(cluster.stall(0), "");
  cluster.run(2'000);
  EXPECT_FALSE(cluster.known(1).contains(1'000'000));
  EXPECT_NE(cluster.stall(0).find("over 16384 ranges"), std::string::npos);
  EXPECT_EQ(cluster.ready(), 2u);
  cluster.publish(0, IntegerSet::of(1, 100'000));
  cluster.run(4'000);
  EXPECT_TRUE(cluster.known(1).contains(1'000'000));
  EXPECT_EQ(cluster.stall(0), "");
}

// Health

TEST(ComponentHealthTest, ACandidateIsNotReadyAndNeitherIsACandidateGroup) {
  Cluster cluster{8, true};
  cluster.make_demanding();
  cluster.start_all();
  cluster.run(3'000);
  ASSERT_EQ(cluster.ready(), 8u);
  for (const std::uint32_t node : {3u, 4u, 5u, 6u, 7u}) {
    cluster.crash(node);
    cluster.start(node);
  }
  cluster.run(10'000);
  EXPECT_EQ(cluster.health(3), ComponentHealth::Candidate);
  for (std::uint32_t i = 4; i < 8; ++i) {
    EXPECT_TRUE(cluster.is_full(i));
    EXPECT_EQ(cluster.health(i), ComponentHealth::GroupIsCandidate) << i;
  }
  EXPECT_EQ(cluster.ready(), 3u);
}

TEST(ComponentHealthTest, TheReasonNamesWhatKeepsAComponentOut) {
  Cluster cluster{4, true};
  cluster.make_stranger(3);
  for (const std::uint32_t node : {0u, 1u, 2u}) cluster.start(node);
  cluster.run(1'000);
  cluster.start(3);
  cluster.run(3'000);
  EXPECT_EQ(cluster.health(3), ComponentHealth::NotAdmitted);
  cluster.cut_off(2, true);
  cluster.run(3'000);
  EXPECT_EQ(cluster.health(2), ComponentHealth::NoOracle);
  cluster.leave(1);
  EXPECT_EQ(cluster.health(1), ComponentHealth::Leaving);
  Cluster fixed{2, false};
  fixed.start_all();
  fixed.crash(1);
  fixed.start(1);
  fixed.run(3'000);
  EXPECT_EQ(fixed.health(1), ComponentHealth::StaysOut);
  EXPECT_EQ(fixed.health(0), ComponentHealth::Stalled);
}

TEST(ComponentHealthTest, DomainsBecomeReady) {
  Cluster cluster{12, true};
  cluster.set_domain(4);
  cluster.start_all();
  cluster.run(6'000);
  EXPECT_EQ(cluster.ready(), 12u);
}

/// Restarts each node as soon as `is_back` holds for the one before. Returns the number of entities
/// that lost their last full member.
template <class IsBack>
std::size_t losses_in_rolling_restart(std::uint32_t nodes, IsBack&& is_back) {
  Cluster cluster{nodes, true};
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t step = 0; step < 2 * nodes; ++step) {
    const std::uint32_t node = step % nodes;
    cluster.crash(node);
    cluster.start(node);
    for (int i = 0; i < 5'000 && !is_back(cluster, node); ++i) cluster.run(2);
    EXPECT_TRUE(is_back(cluster, node)) << node;
  }
  return cluster.map().lost_entities().size();
}

TEST(ComponentHealthTest, ARollingRestartThatWaitsForReadinessLosesNothing) {
  for (const std::uint32_t nodes : {2u, 3u, 6u, 12u}) {
    const auto is_ready = [](const Cluster& cluster, std::uint32_t node) {
      return cluster.health(node) == ComponentHealth::Ready;
    };
    EXPECT_EQ(losses_in_rolling_restart(nodes, is_ready), 0u) << nodes;
  }
}

// Goal: a mutant of the rule above, which trusts a promotion that the Oracle has not recorded.
TEST(ComponentHealthTest, ARollingRestartThatWaitsOnlyForThePromotionLosesTheState) {
  const auto is_promoted = [](const Cluster& cluster, std::uint32_t node) {
    return cluster.is_full(node);
  };
  EXPECT_GT(losses_in_rolling_restart(2, is_promoted), 0u);
}

// Loss of the last full member

TEST(StateLossTest, CandidatesThatOutliveAllFullMembersReportTheLossOnce) {
  Cluster cluster{8, true};
  cluster.make_demanding();
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t node = 0; node < 8; ++node) {
    EXPECT_EQ(cluster.notes(properties_notes::state_lost), 0u);
    cluster.crash(node);
    cluster.start(node);
    cluster.run(3'000);
  }
  const SharedEntity root = cluster.map().lost_entities().at(0);
  ASSERT_TRUE(root->is_root());
  const std::string generation = "generation " + std::to_string(root->renewed.value);
  for (std::uint32_t node = 0; node < 8; ++node) {
    const std::string group = "group " + std::to_string(node / 4 + 1) + " of level 1";
    EXPECT_EQ(cluster.losses(node), (std::vector{group, generation})) << node;
  }
  // The last node started after the loss and is in no root configuration.
  EXPECT_EQ(cluster.notes(properties_notes::state_lost), 7u);
  // A component that starts later informs its application, which may be older than the loss.
  cluster.crash(2);
  cluster.start(2);
  cluster.run(3'000);
  EXPECT_EQ(cluster.losses(2).size(), 3u);
  EXPECT_EQ(cluster.losses(2).back(), generation);
  EXPECT_EQ(cluster.notes(properties_notes::state_lost), 7u);
}

TEST(StateLossTest, AComponentPluginReceivesTheLossAsAnUpcall) {
  struct Listener final : Component {
    Bytes call(std::string_view, ByteView) override { return {}; }
    void upcall(std::string_view name, ByteView value, ProgramInputs&) override {
      received.emplace_back(name, to_bytes(value));
    }
    std::vector<std::pair<std::string, Bytes>> received;
  } listener;
  for (const PortId port : {port_state_lost, port_group_lost}) {
    upcall(listener, RoleMembers{}, {InstanceId{7}, port, SharedBytes{Bytes{6}}}, {});
  }
  EXPECT_EQ(listener.received,
            (decltype(listener.received){{"@state_lost", Bytes{6}}, {"@group_lost", Bytes{6}}}));
}

TEST(StateLossTest, ARestartOfAllComponentsAtOnceIsALoss) {
  Cluster cluster{3, true};
  cluster.start_all();
  cluster.run(3'000);
  cluster.start_all();
  cluster.run(3'000);
  EXPECT_GE(cluster.notes(properties_notes::state_lost), 1u);
  for (std::uint32_t node = 0; node < 3; ++node) EXPECT_FALSE(cluster.losses(node).empty()) << node;
}

TEST(StateLossTest, TheParentReportsAGroupThatHasNoMemberLeft) {
  Cluster cluster{8, true};
  cluster.start_all();
  cluster.run(3'000);
  for (std::uint32_t node = 4; node < 8; ++node) cluster.crash(node);
  cluster.run(6'000);
  EXPECT_EQ(cluster.losses(0), std::vector<std::string>{"group 2 of level 1"});
  ASSERT_EQ(cluster.map().lost_entities().size(), 1u);
  EXPECT_TRUE(cluster.map().lost_entities()[0]->members.empty());
  EXPECT_EQ(cluster.notes(properties_notes::state_lost), 0u);
}

}  // namespace
}  // namespace parley

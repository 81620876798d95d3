// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/registry.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "apps/control/revision/abstention.h"
#include "apps/control/revision/running_change.h"
#include "apps/control/revision/stall_watch.h"

namespace parley::revision::registry_test {

Bytes proposal(std::uint64_t version, std::uint64_t number) {
  return encode_revision({.number = number,
                          .version = version,
                          .documents = {Document{}},
                          .nodes = {NodeRecord{"r1"}},
                          .voters = {PrincipalId{0}}});
}

struct Faults {
  bool wipes_a_voter = false;
  bool voters_seem_down = false;
};

/// Three rival proposers restart, while messages are lost, repeated and reordered. Returns how many
/// different first versions were decided.
std::size_t decisions_under(const Faults& faults, std::uint64_t seed) {
  struct Sent {
    PrincipalId from;
    PrincipalId to;
    RegistryMessage message;
  };
  const PrincipalSet all{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
  const Electorate electorate{all, all, 0, faults.voters_seem_down ? PrincipalSet{} : all};
  std::vector<Registry> nodes(3, Registry{RegistryState{}});
  std::vector<RegistryState> disks(3);
  std::vector<Sent> network;
  std::set<Bytes> decided;
  std::mt19937_64 random{seed};
  for (int step = 0; step < 300; ++step) {
    PrincipalId at{static_cast<std::uint32_t>(random() % 3)};
    if (random() % 20 == 0) {
      if (faults.wipes_a_voter && at.value == 0) disks[0] = {};
      nodes[at.value] = Registry{disks[at.value]};
    } else if (network.empty() || random() % 20 == 0) {
      nodes[at.value].propose(proposal(1, random()), random(), electorate);
    } else {
      std::swap(network[random() % network.size()], network.back());
      const Sent sent = network.back();
      if (random() % 10 != 0) network.pop_back();
      at = sent.to;
      if (random() % 10 != 0) nodes[at.value].on_message(sent.from, sent.message, electorate);
    }
    Registry::Output output = nodes[at.value].take_output();
    if (output.state) disks[at.value] = *output.state;
    for (auto& [to, message] : output.messages) network.push_back({at, to, std::move(message)});
    if (!disks[at.value].decided.empty()) decided.insert(disks[at.value].decided);
  }
  return decided.size();
}

std::size_t most_decisions_under(const Faults& faults) {
  std::size_t most = 0;
  for (std::uint64_t seed = 0; seed < 500 && most < 2; ++seed) {
    most = std::max(most, decisions_under(faults, seed));
  }
  return most;
}

TEST(RegistryTest, RivalProposersDecideOnOneVersion) {
  EXPECT_EQ(most_decisions_under({.voters_seem_down = true}), 1U);
}

TEST(RegistryTest, ALostDiskIsHarmlessOnlyBecauseAllLiveVotersAnswer) {
  EXPECT_EQ(most_decisions_under({.wipes_a_voter = true}), 1U);
  EXPECT_GT(most_decisions_under({.wipes_a_voter = true, .voters_seem_down = true}), 1U);
}

TEST(RegistryTest, AVoterThatSendsButCannotReceiveOnlyDelaysADecision) {
  const PrincipalSet all{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
  const Electorate electorate{all, all, 0, all};
  std::vector<Registry> nodes(2, Registry{RegistryState{}});
  nodes[0].propose(proposal(1, 1), 1, electorate);
  unsigned retries = 0;
  for (; nodes[0].version() == 0 && retries < 3 * Registry::patient_retries; ++retries) {
    for (const PrincipalId from : {PrincipalId{0}, PrincipalId{1}}) {
      for (const auto& [to, message] : nodes[from.value].take_output().messages) {
        if (to.value < nodes.size()) nodes[to.value].on_message(from, message, electorate);
      }
    }
    nodes[0].retry(electorate);
  }
  EXPECT_EQ(nodes[0].version(), 1U);
  EXPECT_GE(retries, 2 * Registry::patient_retries);
}

PrincipalSet nodes_named(std::string_view digits) {
  PrincipalSet nodes;
  for (const char digit : digits)
    nodes.insert(PrincipalId{static_cast<std::uint32_t>(digit - '0')});
  return nodes;
}

/// Whether the nodes, which hear only each other, decide on a first revision.
bool decides_alone(const Deployment& deployment, const ObjectReports& side) {
  Electorate electorate = first_electorate(deployment, side);
  std::map<PrincipalId, Registry> nodes;
  for (const auto& [node, objects] : side) {
    electorate.live.insert(node);
    nodes.emplace(node, RegistryState{});
  }
  if (nodes.empty()) return false;
  nodes.begin()->second.propose(proposal(1, 1), 1, electorate);
  for (int round = 0; round < 6; ++round) {
    for (auto& [from, registry] : nodes) {
      for (const auto& [to, message] : registry.take_output().messages) {
        if (nodes.contains(to)) nodes.at(to).on_message(from, message, electorate);
      }
    }
  }
  return nodes.begin()->second.version() == 1;
}

TEST(RegistryTest, AtMostOneSideOfAPartitionDecidesTheFirstRevision) {
  struct Logged {
    std::uint64_t epoch;
    std::string_view members;
  };
  struct Cluster {
    std::string name;
    std::vector<std::vector<Logged>> nodes;  ///< For each node, the members of each object.
    std::size_t nodes_known;                 ///< To the side of node 0, which missed a reload.
  };
  const Logged first{0, "012"};
  const Logged last{6, "345"};
  const std::vector<Logged> grown{first, {3, "012345"}};
  const std::vector<Cluster> clusters{
      {"all members were replaced", {{first}, {{4, "2345"}}, {last}, {last}, {last}, {last}}, 3},
      {"an epoch misleads", {{{9, "012"}}, {{4, "2345"}}, {last}, {last}, {last}, {last}}, 6},
      {"a second object grew",
       {{first, {0, "0"}}, {first, {0, "0"}}, grown, grown, grown, grown},
       6}};
  for (const Cluster& cluster : clusters) {
    SCOPED_TRACE(cluster.name);
    Deployment deployment;
    deployment.principals.resize(cluster.nodes.size());
    for (const Logged& initial : cluster.nodes.front()) {
      ObjectEntry& object = deployment.objects.emplace_back();
      object.instance = InstanceId{static_cast<std::uint16_t>(deployment.objects.size())};
      object.membership.members = nodes_named(initial.members);
    }
    Deployment outdated = deployment;
    outdated.principals.resize(cluster.nodes_known);
    for (unsigned cut = 0; cut < 1U << cluster.nodes.size(); cut += 2) {
      std::array<ObjectReports, 2> sides;
      for (std::uint32_t node = 0; node < cluster.nodes.size(); ++node) {
        auto& objects = sides.at(cut >> node & 1U)[PrincipalId{node}];
        for (const Logged& each : cluster.nodes[node]) {
          const InstanceId id{static_cast<std::uint16_t>(objects.size() + 1)};
          objects[id] = {each.epoch, nodes_named(each.members)};
        }
      }
      EXPECT_FALSE(decides_alone(outdated, sides[0]) && decides_alone(deployment, sides[1])) << cut;
      if (cut == 0) {
        EXPECT_TRUE(decides_alone(deployment, sides[0]));
      }
    }
  }
}

/// Five nodes log one member change after the other, while rivals propose a first revision from
/// reports of any age. No node hears of another's decision.
class ChangingVoters {
 public:
  struct Rules {
    bool gates_changes = true;
    bool checks_basis = true;
  };

  ChangingVoters(const Rules& rules, std::uint64_t seed) : rules_(rules), random_(seed) {
    deployment_.principals.resize(nodes_.size());
    deployment_.objects.emplace_back().instance = object;
    deployment_.objects.front().membership.members = members(0);
  }

  std::size_t decisions() {
    std::set<Bytes> decided;
    for (int step = 0; step < 600; ++step) {
      const PrincipalId at = act();
      for (auto& [to, message] : nodes_[at.value].registry.take_output().messages)
        network_.push_back({at, to, std::move(message)});
      if (nodes_[at.value].registry.version() > 0)
        decided.insert(nodes_[at.value].registry.state().decided);
    }
    return decided.size();
  }

 private:
  static constexpr InstanceId object{1};
  static constexpr std::array<std::string_view, 5> changes{"012", "0123", "123", "1234", "234"};
  struct Node {
    Registry registry{RegistryState{}};
    std::size_t logged = 0;
    FirstDecision heard{};
  };

  static PrincipalSet members(std::size_t epoch) { return nodes_named(changes.at(epoch)); }
  PrincipalId any_node() { return PrincipalId{static_cast<std::uint32_t>(random_() % 5)}; }
  ObjectReports::mapped_type facts_of(PrincipalId node) const {
    return {{object, {nodes_[node.value].logged, members(nodes_[node.value].logged)}}};
  }

  Electorate electorate_at(PrincipalId node) const {
    const ObjectReports& reports = nodes_[node.value].heard.reports;
    Electorate electorate = first_electorate(deployment_, reports);
    electorate.own_basis = first_electorate(deployment_, {{node, facts_of(node)}}).basis;
    for (const PrincipalId voter : electorate.voters.members()) {
      if (!reports.contains(voter)) electorate.dissenting.insert(voter);
    }
    return electorate;
  }

  void report(PrincipalId from, FirstDecision& to) const {
    const Registry& registry = nodes_[from.value].registry;
    to.reports[from] = facts_of(from);
    to.undecided.erase(from);
    if (registry.version() > 0) {
      to.decided.insert(from);
    } else if (registry.state().proposal.empty()) {
      to.undecided.insert(from);
    }
  }

  /// The next change begins once a majority of the latest members has logged them.
  void change_members(const FirstDecision& heard) {
    const auto has_logged = [&](PrincipalId node) { return nodes_[node.value].logged == latest_; };
    const auto logged = std::ranges::count_if(members(latest_).members(), has_logged);
    if (latest_ + 1 < changes.size() && std::cmp_greater(2 * logged, members(latest_).size()) &&
        (!rules_.gates_changes || may_change_members(object, members(latest_), heard)))
      ++latest_;
  }

  PrincipalId deliver() {
    std::swap(network_[random_() % network_.size()], network_.back());
    const auto [from, to, message] = network_.back();
    network_.pop_back();
    Electorate electorate = electorate_at(to);
    if (!rules_.checks_basis) electorate.own_basis = message.accepted.nonce;
    if (random_() % 5 != 0) nodes_[to.value].registry.on_message(from, message, electorate);
    return to;
  }

  /// Returns the node that may have output. Node 0 hears only the first reports.
  PrincipalId act() {
    const PrincipalId at = any_node();
    Node& node = nodes_[at.value];
    const std::uint64_t action = random_() % 40;
    if (action == 0 && node.registry.version() == 0) {
      node.registry.propose(proposal(1, random_()), random_(), electorate_at(at));
    } else if (action < 4) {
      node.logged = latest_;
    } else if (action < 6) {
      change_members(node.heard);
    } else if (action < 20 || network_.empty()) {
      if (at.value != 0 || latest_ == 0) report(any_node(), node.heard);
    } else {
      return deliver();
    }
    return at;
  }

  Rules rules_;
  std::mt19937_64 random_;
  Deployment deployment_;
  std::array<Node, 5> nodes_{};
  std::size_t latest_ = 0;
  std::vector<std::tuple<PrincipalId, PrincipalId, RegistryMessage>> network_;
};

TEST(RegistryTest, AFirstRevisionSurvivesAnyNumberOfMemberChanges) {
  const auto most_decisions = [](const ChangingVoters::Rules& rules) {
    std::size_t most = 0;
    for (std::uint64_t seed = 0; seed < 1'000 && most < 2; ++seed)
      most = std::max(most, ChangingVoters{rules, seed}.decisions());
    return most;
  };
  EXPECT_EQ(most_decisions({}), 1U);
  EXPECT_GT(most_decisions({.gates_changes = false}), 1U);
  EXPECT_GT(most_decisions({.checks_basis = false}), 1U);
}

TEST(RegistryTest, GatewaysOfAnAddedObjectWaitForTheEarlierVoters) {
  Deployment before;
  before.principals.resize(8);
  before.objects.emplace_back().instance = InstanceId{1};
  before.objects.front().membership.members = nodes_named("012");
  Deployment after = before;
  after.objects.emplace_back().instance = InstanceId{2};
  after.objects.back().membership.members = nodes_named("3456");
  after.objects.back().clients = nodes_named("7");
  ASSERT_TRUE(after.objects.back().is_byzantine());
  EXPECT_NE(first_electorate(before, {}).basis, first_electorate(after, {}).basis);
  EXPECT_TRUE(may_replace_voters(before, {}));

  FirstDecision known{.undecided = nodes_named("01")};
  for (const PrincipalId node : nodes_named("012").members())
    known.reports[node] = {{InstanceId{1}, {0, nodes_named("012")}}};
  EXPECT_TRUE(may_replace_voters(after, known));
  known.outdated = nodes_named("1");
  EXPECT_FALSE(may_replace_voters(after, known));
}

TEST(RegistryTest, OneUntrustedNodeCanNeitherProposeNorAnnounce) {
  const Electorate electorate{{PrincipalId{0}}, {PrincipalId{0}}, 1};
  Registry registry{RegistryState{}};
  registry.on_message(PrincipalId{1},
                      {RegistryMessage::Kind::Accept, 0, {1, 1}, {}, proposal(1, 7)}, electorate);
  EXPECT_TRUE(registry.state().proposal.empty());
  const auto announce = [&](std::uint32_t node, std::uint64_t number) {
    registry.on_message(PrincipalId{node},
                        {RegistryMessage::Kind::Decided, 5, {}, {}, proposal(5, number)},
                        electorate);
    return registry.version();
  };
  EXPECT_EQ(announce(1, 7), 0U);
  EXPECT_EQ(announce(1, 7), 0U);
  EXPECT_EQ(announce(2, 8), 0U);
  ASSERT_EQ(announce(3, 8), 5U);
  EXPECT_EQ(registry.decided()->number, 8U);
}

TEST(RegistryTest, EveryDamagedOrTruncatedStateIsRejected) {
  const Bytes stored = encode_registry_state({proposal(1, 1), {2, 3}, {2, 3}, proposal(2, 1)});
  ASSERT_TRUE(decode_registry_state(stored));
  for (std::size_t at = 0; at < stored.size(); ++at) {
    Bytes damaged = stored;
    damaged[at] ^= 1U;
    EXPECT_FALSE(decode_registry_state(damaged)) << at;
    EXPECT_FALSE(decode_registry_state(ByteView{stored}.first(at))) << at;
  }
}

constexpr InstanceId source{1};
constexpr InstanceId successor{2};

/// It is at the handover of an object that moves to memory.
Revision moving() {
  Revision revision = decode_revision(proposal(1, 1)).value();
  revision.instances = {{"kv", source},
                        {"kv", successor, InstanceStage::Incoming, 0, source, source}};
  revision.steps = {{StepKind::Handover, "h", successor}, {StepKind::Retire, "r", source}};
  revision.histories = {{source, 7}};
  revision.safeguards = {.withheld = {successor}, .kept = {{source, "kv"}}};
  return revision;
}

// Goal: these bytes are stored, so they never change.
TEST(RevisionTest, Format12AppendsTheSafeguardsOnlyIfAllNodesCanReadThem) {
  Revision older = moving();
  older.histories.reset();
  Bytes bytes = encode_revision(older);
  EXPECT_FALSE(decode_revision(bytes).value().is_abandonable()) << "a mover of 0.3.0 does not wait";
  for (const int byte : {1, 1, 7, 1, 2, 0, 1, 1, 2, 107, 118})
    bytes.push_back(static_cast<std::uint8_t>(byte));
  EXPECT_EQ(encode_revision(moving()), bytes);
  EXPECT_TRUE(decode_revision(bytes).value().is_abandonable());
}

TEST(RevisionTest, OnlyAStuckChangeBeforeItsReleaseIsSuperseded) {
  const auto as_is = [](const Revision& from) { return Result<ChangePlan>{ChangePlan{from}}; };
  const auto refuse = [](const Revision&) {
    return Result<ChangePlan>{Error{ErrorCode::Configuration, "refused"}};
  };
  const Revision released = after_authorization(moving());
  for (const Result<ChangePlan>& plan :
       {supersede_change(moving(), false, as_is), supersede_change(moving(), true, refuse),
        supersede_change(released, true, as_is),
        supersede_change(after_step(released), true, as_is)}) {
    ASSERT_FALSE(plan);
    EXPECT_EQ(plan.error().code, ErrorCode::Unavailable);
  }
  const Revision abandoned = supersede_change(moving(), true, as_is).value().next;
  EXPECT_EQ(abandoned.deleted, std::vector{successor});
  EXPECT_EQ(abandoned.safeguards.value().cancelled.at(source), successor);
  EXPECT_TRUE(abandoned.safeguards.value().kept.empty());
}

TEST(RevisionTest, AStuckHandoverAfterItsAuthorizationYieldsOnlyToADeletionOfItsObject) {
  const auto deleting = [](InstanceId object) {
    return [object](Revision from) {
      from.steps = {{StepKind::Delete, "d", object}};
      return Result<ChangePlan>{ChangePlan{from}};
    };
  };
  const Revision released = after_authorization(moving());
  EXPECT_FALSE(supersede_change(released, false, deleting(source)));
  EXPECT_FALSE(supersede_change(released, true, deleting(InstanceId{9})));
  EXPECT_EQ(supersede_change(released, true, deleting(source)).value().next.deleted,
            std::vector{successor});
}

TEST(StallWatchTest, OnlyANewDetailIsProgress) {
  StallWatch watch;
  watch.observe(moving(), "copying, 1 MiB copied", 0s);
  watch.observe(moving(), "copying, 2 MiB copied", 10s);
  watch.observe(moving(), "copying, 1 MiB copied", 14s);
  EXPECT_FALSE(watch.is_stuck(true, 14s));
  EXPECT_TRUE(watch.is_stuck(true, 15s));
  EXPECT_FALSE(watch.is_stuck(false, 24s));
  EXPECT_TRUE(watch.is_stuck(false, 25s));
}

TEST(AbstentionTest, AVoterThatMayHaveForgottenWaitsForAnIntactMajorityOrForAll) {
  const PrincipalId one{1};
  const PrincipalSet two{one, PrincipalId{2}};
  const PrincipalSet three = two | PrincipalSet{PrincipalId{3}};
  const PrincipalSet four = three | PrincipalSet{PrincipalId{4}};
  const std::vector<std::pair<Abstention::Voters, bool>> rows{{{}, false},
                                                              {{two, {one}}, true},
                                                              {{two, two}, false},
                                                              {{two, two, {}, true}, true},
                                                              {{two, two, {one}, true}, false},
                                                              {{four, three}, false},
                                                              {{four, three, {one}}, true}};
  for (std::size_t i = 0; i < rows.size(); ++i) {
    for (const bool is_intact : {false, true}) {
      Abstention voter;
      voter.review(is_intact, rows[i].first);
      EXPECT_EQ(voter.abstains(), rows[i].second && !is_intact) << "row " << i;
    }
  }
}

TEST(ClusterIdentityTest, TheEarliestCommonHistoryDecides) {
  const InstanceId first{1};
  const InstanceId second{2};
  EXPECT_EQ(compare_ids({{first, 7}, {second, 8}}, {{first, 7}, {second, 9}}), Kinship::Same);
  EXPECT_EQ(compare_ids({{first, 7}}, {{second, 7}}), Kinship::Unknown);
  EXPECT_EQ(compare_ids({{first, 7}}, {{first, 6}, {second, 7}}), Kinship::Other);
}

}  // namespace parley::revision::registry_test

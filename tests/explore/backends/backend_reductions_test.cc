// SPDX-License-Identifier: Apache-2.0
//
// The assumptions of the explorer's reductions, tested on every backend as it is built.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lab/explorer/principal_state.h"
#include "core/base/digest.h"
#include "core/base/prng.h"
#include "tests/explore/backends/explored_register.h"

namespace parley::testing::backend_reductions_test {
namespace {

/// One random behaviour. Unlike the explorer, it never substitutes a state with equal encoding.
class RandomWalk {
 public:
  /// A local state with an event, and the outcome. Both are encoded.
  struct Move {
    Bytes cause;
    Bytes outcome;
  };

  RandomWalk(const System& system, const ExploreOptions& explored, std::uint64_t seed)
      : system_(system), options_{explored.object, true, true}, random_(seed) {
    for (std::uint32_t i = 0; i < system.principals.size(); ++i) {
      std::optional<ObjectClient> client;
      if (i < explored.clients.size()) client.emplace(explored.clients[i].method, 2);
      nodes_.push_back(std::make_unique<PrincipalState>(system, options_, PrincipalId{i}, client));
      Choices choices;
      Performed done;
      nodes_.back()->start(choices, done);
      in_flight_.insert(in_flight_.end(), done.sends.begin(), done.sends.end());
    }
  }

  Move next() {
    Move move;
    Writer cause{move.cause};
    Performed done;
    const PrincipalState& node = perform(cause, done);
    node.encode(move.outcome);
    Writer outcome{move.outcome};
    for (const Message& message : done.sends) write(outcome, message);
    for (const NodeOutput::Decided& decided : done.decides) outcome.bytes(decided.value);
    in_flight_.insert(in_flight_.end(), done.sends.begin(), done.sends.end());
    return move;
  }

 private:
  static void write(Writer& out, const Message& message) {
    out.varint(message.from.value);
    out.varint(message.to.value);
    out.varint(message.instance.value);
    out.varint(message.type.value);
    out.bytes(message.record);
  }

  /// Performs a random event, writes the state before it and the event, and returns its node.
  const PrincipalState& perform(Writer& cause, Performed& done) {
    std::optional<Message> message;
    if (!in_flight_.empty() && random_.below(8) > 0) {
      std::swap(in_flight_[random_.below(in_flight_.size())], in_flight_.back());
      message = in_flight_.back();
      if (random_.below(8) > 0) in_flight_.pop_back();
    }
    PrincipalState& node = *nodes_[message ? message->to.value : random_.below(nodes_.size())];
    Bytes before;
    node.encode(before);
    cause.bytes(before);
    Choices choices;
    if (message) {
      cause.text("deliver");
      write(cause, *message);
      node.deliver(*message, choices, done);
    } else if (node.wants_to_call() && random_.below(4) > 0) {
      cause.text("call");
      node.call(choices, done);
    } else if (!node.timers().empty() && random_.below(8) > 0) {
      const std::uint64_t place = random_.below(node.timers().size());
      const RunningTimer timer = node.timers()[place];
      cause.text("timer");
      cause.varint(place);
      // A timer that waits out a lease may fire only after the holder's, so it is left alone.
      if (timer.lease.side == LeaseTag::Side::Wait) return node;
      node.fire(timer.instance, timer.timer, choices, done);
    } else if (!system_.steady.contains(node.self()) && random_.below(4) == 0) {
      cause.text("crash");
      node.crash(choices, done);
    }
    return node;
  }

  const System& system_;
  PrincipalState::Options options_;
  Prng random_;
  std::vector<std::unique_ptr<PrincipalState>> nodes_;
  std::vector<Message> in_flight_;
};

class BackendReductionsTest : public ::testing::TestWithParam<const char*> {
 protected:
  const ExploredRegister deployed_{build_root() + "/plugins/backend/" + GetParam() + ".so", 3};
};

// Goal: the explorer runs each pair of encoded state and event once, so a field that `encode`
// omits would hide behaviours.
TEST_P(BackendReductionsTest, StatesWithEqualEncodingsBehaveEqually) {
  const ExploreOptions options = deployed_.options({"put a", "put b"});
  std::map<Bytes, Bytes> outcomes;
  std::size_t repeated = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    RandomWalk walk{deployed_.system(), options, seed};
    for (int step = 0; step < 60; ++step) {
      const RandomWalk::Move move = walk.next();
      const auto [known, is_new] = outcomes.try_emplace(move.cause, move.outcome);
      ASSERT_TRUE(known->second == move.outcome)
          << "seed " << seed << ", step " << step << ": " << to_hex(move.cause) << " leads to\n"
          << to_hex(known->second) << " and to\n"
          << to_hex(move.outcome);
      if (!is_new) ++repeated;
    }
  }
  EXPECT_GT(repeated, 5'000u);
}

TEST_P(BackendReductionsTest, SymmetryLosesNoState) {
  ExploreOptions options = deployed_.options({"put a"});
  options.timers = 1;
  options.depth_max = 9;
  const Exploration all = explore(deployed_.system(), options);
  options.symmetric = PrincipalSet{PrincipalId{1}, PrincipalId{2}};
  const Exploration reduced = explore(deployed_.system(), options);
  EXPECT_FALSE(reduced.counterexample);
  EXPECT_EQ(reduced.states_unreduced, all.states);
}

INSTANTIATE_TEST_SUITE_P(Backends, BackendReductionsTest,
                         ::testing::Values("single_paxos", "caspaxos", "multi_paxos", "chain",
                                           "primary_backup", "vertical_paxos"),
                         [](const auto& backend) { return std::string{backend.param}; });

}  // namespace
}  // namespace parley::testing::backend_reductions_test

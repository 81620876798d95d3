// SPDX-License-Identifier: Apache-2.0
#include "core/objects/push_history.h"

#include <gtest/gtest.h>

#include "core/objects/engine.h"
#include "tests/fixtures/counter_object.h"

namespace parley::push_history_test {
namespace {

constexpr OutcomeKind stale = OutcomeKind::Stale;
constexpr OutcomeKind unknown = OutcomeKind::Unknown;

class PushHistoryTest : public ::testing::Test {
 protected:
  /// What the client gets if the backend would answer `of_backend`.
  Outcome call(PortId port, const Bytes& value, const Outcome& of_backend) {
    const RequestId request{++requests_};
    Effects effects;
    if (history_.answers(Submit{request, port, value}, effects)) {
      return decode_outcome(std::get<Reply>(effects.front()).value).value();
    }
    return reply(request, of_backend);
  }
  Outcome reply(RequestId request, const Outcome& of_backend) {
    Reply sent{request, SharedBytes{encode_outcome(of_backend)}};
    history_.on_reply(sent);
    return decode_outcome(sent.value).value();
  }
  void pull(Branch branch) { call(port_pull, encode_call(PullCall{}), {.branch = branch}); }
  Outcome push(Branch branch, const Outcome& of_backend = {.kind = stale}) {
    return call(port_push, encode_call(PushCall{branch}), of_backend);
  }

  const Outcome committed_{.position = {3, 4}, .value = to_bytes("result")};
  PushHistory history_;
  std::uint64_t requests_ = 0;
};

TEST_F(PushHistoryTest, ARepeatedPushGetsTheFirstOutcome) {
  for (const Outcome& first : {committed_, Outcome{.kind = stale}, Outcome{.kind = unknown}}) {
    const Branch branch = requests_ + 1;
    pull(branch);
    EXPECT_EQ(push(branch, first), first);
    EXPECT_EQ(push(branch), first);
    EXPECT_EQ(push(branch), first);
  }
}

TEST_F(PushHistoryTest, APushIsUnknownWhileAnEarlierOneIsInFlight) {
  pull(7);
  const RequestId first{1'000};
  const Bytes value = encode_call(PushCall{7});
  Effects effects;
  ASSERT_FALSE(history_.answers(Submit{first, port_push, value}, effects));
  EXPECT_EQ(push(7).kind, unknown);
  EXPECT_EQ(reply(first, committed_), committed_);
  EXPECT_EQ(push(7), committed_);
}

TEST_F(PushHistoryTest, ABranchOfAnEarlierIncarnationIsUnknown) {
  EXPECT_EQ(push(7).kind, unknown);
  EXPECT_EQ(push(7).kind, unknown);
}

TEST_F(PushHistoryTest, ABranchThatWasPushedEmptyCanStillCommit) {
  pull(7);
  EXPECT_EQ(push(7).kind, stale);
  EXPECT_EQ(push(7, committed_), committed_);
  EXPECT_EQ(push(7), committed_);
}

TEST_F(PushHistoryTest, AnEvictedOutcomeIsUnknown) {
  for (Branch branch = 1; branch <= PushHistory::outcomes_max + 1; ++branch) {
    pull(branch);
    push(branch, committed_);
  }
  EXPECT_EQ(push(1).kind, unknown);
  EXPECT_EQ(push(2), committed_);
  pull(100'000);
  push(100'000, {.value = Bytes(PushHistory::outcome_bytes_max - 100)});
  EXPECT_EQ(push(2).kind, unknown);
}

/// Commits the first push, and has forgotten the branch at the second.
class ForgetfulBackend final : public Machine {
 public:
  void step(const Input& input, Effects& effects) override {
    const Submit& submit = std::get<Submit>(input);
    const bool forgot = submit.port == port_push && std::exchange(pushed_, true);
    const Outcome outcome{.kind = forgot ? stale : OutcomeKind::Ok, .branch = 7};
    effects.push_back(Reply{submit.request, SharedBytes{encode_outcome(outcome)}});
  }
  void encode(StateWriter&) const override {}
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<ForgetfulBackend>(*this);
  }

 private:
  bool pushed_ = false;
};

TEST(EnginePushTest, TheEngineCorrectsTheRepliesOfAnyBackend) {
  const parley::testing::CounterObject object;
  ObjectEngine engine{{.object = object}, std::make_unique<ForgetfulBackend>()};
  const auto call = [&](PortId port, const Bytes& value) {
    Effects effects;
    engine.step(Submit{RequestId{1}, port, value}, effects);
    return decode_outcome(std::get<Reply>(effects.at(0)).value).value().kind;
  };
  call(port_pull, encode_call(PullCall{}));
  EXPECT_EQ(call(port_push, encode_call(PushCall{7})), OutcomeKind::Ok);
  EXPECT_EQ(call(port_push, encode_call(PushCall{7})), OutcomeKind::Ok);
  EXPECT_EQ(call(port_push, encode_call(PushCall{8})), unknown);
}

}  // namespace
}  // namespace parley::push_history_test

// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/refinement/decided_epochs.h"

#include <gtest/gtest.h>

#include "core/api/configuration.h"

namespace parley {
namespace {

constexpr InstanceId instance{1};
constexpr InstanceId master{2};

PrincipalSet nodes(std::initializer_list<std::uint32_t> ids) {
  PrincipalSet set;
  for (const std::uint32_t id : ids) set.insert(PrincipalId{id});
  return set;
}

/// Takes every proposal as the next epoch of its instance.
class Obedient final : public Object {
 public:
  Bytes apply(ByteView method) override {
    const auto call = decode_configuration_call(method);
    if (call && call->kind == ConfigurationCallKind::Propose) {
      Membership next{.epoch = Epoch{epochs_.size() + 2}, .order = call->order};
      for (const PrincipalId member : call->order) next.members.insert(member);
      epochs_.push_back(std::move(next));
    }
    return encode_configuration(ConfigurationAnswer{Epoch{1}, epochs_});
  }
  void snapshot(Bytes& /*out*/) const override {}
  bool restore(ByteView /*snapshot*/) override { return true; }
  std::unique_ptr<Object> clone() const override { return std::make_unique<Obedient>(*this); }
  std::optional<Bytes> parse_method(std::string_view) const override { return std::nullopt; }
  std::string describe(ByteView) const override { return {}; }

 private:
  std::vector<Membership> epochs_;
};

class DecidedEpochsTest : public ::testing::Test {
 protected:
  static std::size_t all(std::size_t members) { return members; }

  static NodeOutput::Decided proposal(std::uint64_t position, std::vector<PrincipalId> order) {
    const ConfigurationCall call{
        ConfigurationCallKind::Propose, instance, Epoch{position}, std::move(order), {}};
    return {master, position, SharedBytes{encode_configuration(call)}};
  }
  PrincipalSet electors(std::uint64_t epoch) const {
    return epochs_.rule_of(instance)->electors(epoch, {1, 1}, {});
  }

  Obedient initial_;
  Membership first_{.epoch = Epoch{1}, .members = nodes({0, 1, 2})};
  DecidedEpochs epochs_{
      {{instance, master, &initial_, std::make_shared<const Membership>(first_), &all}}};
};

TEST_F(DecidedEpochsTest, NobodyOwnsAnEpochThatIsNotDecided) {
  EXPECT_EQ(electors(1), nodes({0, 1, 2}));
  EXPECT_TRUE(electors(2).empty());
  EXPECT_TRUE(epochs_.on_decide(proposal(1, {PrincipalId{0}, PrincipalId{3}})));
  EXPECT_EQ(electors(2), nodes({0, 1, 2, 3}));  // Who may know of commits, and the members.
  EXPECT_EQ(epochs_.rule_of(instance)->committing(2, {}).least, 2u);
  EXPECT_EQ(epochs_.rule_of(master), nullptr);
}

TEST_F(DecidedEpochsTest, DecisionsCountInTheirOrderAndOnce) {
  const NodeOutput::Decided first = proposal(1, {PrincipalId{0}, PrincipalId{1}});
  const NodeOutput::Decided second = proposal(2, {PrincipalId{1}});
  EXPECT_FALSE(epochs_.on_decide(second));
  EXPECT_TRUE(electors(2).empty());
  EXPECT_TRUE(epochs_.on_decide(first));
  EXPECT_EQ(epochs_.rule_of(instance)->committing(2, {}).among, nodes({0, 1}));
  EXPECT_EQ(epochs_.rule_of(instance)->committing(3, {}).among, nodes({1}));
  EXPECT_FALSE(epochs_.on_decide(first));  // By another node.
  EXPECT_TRUE(electors(4).empty());
}

TEST_F(DecidedEpochsTest, ACopyLearnsByItself) {
  DecidedEpochs copy = epochs_;
  EXPECT_TRUE(copy.on_decide(proposal(1, {PrincipalId{0}})));
  EXPECT_TRUE(electors(2).empty());
  Bytes here;
  Bytes there;
  epochs_.encode(here);
  copy.encode(there);
  EXPECT_NE(here, there);
}

}  // namespace
}  // namespace parley

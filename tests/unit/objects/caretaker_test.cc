// SPDX-License-Identifier: Apache-2.0
#include "core/objects/caretaker.h"

#include <gtest/gtest.h>

#include "core/api/call.h"

namespace parley::caretaker_test {
namespace {

constexpr PrincipalId me{0};
constexpr PrincipalId second{1};
constexpr PrincipalId third{2};
constexpr PrincipalId spare{3};
constexpr int enough = Caretaker::absences_max;

Membership members(const std::vector<PrincipalId>& order) {
  Membership made{.epoch = Epoch{7}, .order = order};
  for (const PrincipalId member : order) made.members.insert(member);
  made.learners = PrincipalSet{spare} - made.members;
  return made;
}

class CaretakerTest : public ::testing::Test {
 protected:
  /// The Oracle says the same so many times.
  void hear(const PresenceAnswer& answer, int times = 1) {
    for (int i = 0; i < times; ++i) {
      answer_with(encode_result({.value = encode_presence(answer)}));
    }
  }
  void answer_with(const Bytes& result) {
    ASSERT_TRUE(asks());
    caretaker_.on_answer(result, effects_);
  }
  bool asks(bool is_member = true) {
    effects_.clear();
    caretaker_.look(is_member, effects_);
    return effects_.size() == 2 && std::holds_alternative<Local>(effects_.back());
  }
  std::vector<PrincipalId> wanted(const std::vector<PrincipalId>& now) const {
    const std::optional<Membership> next = caretaker_.wanted(members(now), me);
    if (!next) return now;
    EXPECT_EQ(next->epoch, Epoch{8});
    EXPECT_EQ(next->members, members(next->order).members);
    EXPECT_TRUE((next->members & next->learners).empty());
    return next->order;
  }

  Caretaker caretaker_{
      {.hosts = {me, second, third, spare}, .members_count = 3, .replace_after = 20s}};
  Effects effects_;
};

using Order = std::vector<PrincipalId>;
const PresenceAnswer third_is_gone{{me, second, spare}, {third}};
const PresenceAnswer all_there{{me, second, third, spare}, {}};

TEST_F(CaretakerTest, WhoeverIsGoneForTooLongGivesItsPlaceToAHostThatIsThere) {
  hear(third_is_gone, enough - 1);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
  hear(third_is_gone);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second}));
  EXPECT_EQ(wanted({me, second}), (Order{me, second, spare}));
  EXPECT_EQ(wanted({me, second, spare}), (Order{me, second, spare}));
}

// Rule: answers that contradict each other replace nobody.
TEST_F(CaretakerTest, WhoComesBackInTimeStays) {
  for (int i = 0; i < 5; ++i) {
    hear(third_is_gone, enough - 1);
    hear(all_there);
    EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
  }
}

TEST_F(CaretakerTest, NobodyGoesWhereNobodyCanCome) {
  hear({{me, second}, {third, spare}}, enough);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
  EXPECT_EQ(wanted({me, second}), (Order{me, second}));
  // But for one more than there are to be.
  EXPECT_EQ(wanted({me, second, third, spare}), (Order{me, second, spare}));
}

TEST_F(CaretakerTest, OneGoesAfterTheOther) {
  hear({{me, spare}, {second, third}}, enough);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, third}));
  EXPECT_EQ(wanted({me, third}), (Order{me, third, spare}));
}

// Rule: who can propose is there, whatever the hierarchy says.
TEST_F(CaretakerTest, ANodeNeverDoesWithoutItself) {
  hear({{second, third, spare}, {me}}, enough);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
}

// Rule: of who never joined, or while the Oracle is silent, nothing is known.
TEST_F(CaretakerTest, SilenceMissesNobody) {
  hear({{me, second, spare}, {}}, 2 * enough);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
  hear(third_is_gone, enough - 1);
  for (int i = 0; i < enough; ++i) {
    answer_with(encode_result({.kind = CallResultKind::NotApplied}));
    answer_with(to_bytes("nonsense"));
  }
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
}

TEST_F(CaretakerTest, OneQuestionIsUnderWayAtATime) {
  EXPECT_TRUE(asks());
  EXPECT_FALSE(asks());
  caretaker_.on_answer(encode_result({.value = encode_presence(all_there)}), effects_);
  EXPECT_TRUE(asks());
}

// Rule: a member that was none for a while begins anew.
TEST_F(CaretakerTest, WhoIsNoMemberLooksAfterNobody) {
  hear(third_is_gone, enough - 1);
  EXPECT_FALSE(asks(false));
  hear(third_is_gone);
  EXPECT_EQ(wanted({me, second, third}), (Order{me, second, third}));
}

}  // namespace
}  // namespace parley::caretaker_test

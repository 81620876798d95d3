// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/change_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/api/plugin.h"

namespace parley::change_plan_test {
namespace {

using ::testing::HasSubstr;
using Steps = std::vector<ChangeStep>;

class ChangePlanTest : public ::testing::Test {
 protected:
  ChangePlan plan() const { return plan_change(was_, now_, options_).value(); }
  std::string refusal() const {
    const auto result = plan_change(was_, now_, options_);
    return result ? "" : result.error().message;
  }
  Revision::Instance& store() { return now_.instances.at("kv"); }

  Revision was_{.nodes = {{"b", {}}},
                .instances = {{"kv", {.number = 1, .guarantees = PARLEY_GUARANTEE_LOG}},
                              {"relay", {.number = 2, .kind = Revision::Kind::Program}}},
                .next_node = 1,
                .next_instance = 3};
  Revision now_ = was_;
  ChangeOptions options_{.instance_max = 3};
};

TEST_F(ChangePlanTest, AnUnchangedObjectMovesOnlyIfItIsRenewed) {
  EXPECT_EQ(plan().steps, Steps{});
  options_.renewals = {"kv"};
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::HandOver, "kv"}}));
}

TEST_F(ChangePlanTest, NumbersAreKeptAndNeverReused) {
  now_.instances["added"] = store();
  now_.nodes = {{"a", {}}};
  EXPECT_EQ(plan().next.instances.at("relay").number, 2U);
  EXPECT_EQ(plan().next.instances.at("added").number, 3U);
  EXPECT_EQ(plan().next.nodes.at("a").number, 1U);
  now_.instances["surplus"] = store();
  EXPECT_THAT(refusal(), HasSubstr("instance numbers"));
}

TEST_F(ChangePlanTest, StateIsDeletedOnlyByName) {
  now_.instances.erase("kv");
  now_.instances.at("relay").code.fingerprint = "2";
  EXPECT_THAT(refusal(), HasSubstr("--delete kv"));
  EXPECT_THAT(refusal(), HasSubstr("--delete relay"));
  options_.deletions = {"kv", "relay"};
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::Replace, "relay"}, {ChangeAction::Delete, "kv"}}));
}

TEST_F(ChangePlanTest, TheCheapestSafeStepIsChosen) {
  store().members = {"b"};
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::HandOver, "kv"}}));
  store().guarantees |= PARLEY_GUARANTEE_RECONFIGURES;
  was_.instances.at("kv").guarantees = store().guarantees;
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::Reconfigure, "kv"}}));
  store().code.fingerprint = "2";
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::HandOverPaused, "kv"}}));
}

TEST_F(ChangePlanTest, GuaranteesDecideWhatIsLostOrRefused) {
  store().backend.name = "other";
  store().guarantees |= PARLEY_GUARANTEE_BYZANTINE;
  EXPECT_EQ(plan().steps, (Steps{{ChangeAction::HandOver, "kv", {Capability::Scripts}}}));
  was_.instances.at("kv").guarantees |= PARLEY_GUARANTEE_PARTITIONS;
  EXPECT_THAT(refusal(), HasSubstr("one register for each key"));
}

}  // namespace
}  // namespace parley::change_plan_test

// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/reload_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/assembly/make_tables.h"
#include "tests/fixtures/fake_deployment.h"

namespace parley::reload_rules_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

PluginUse variant(std::int64_t number) {
  std::map<std::string, ConfigValue, std::less<>> values;
  values.emplace("variant", number);
  return {"naming", Config{std::move(values)}};
}

class ReloadRulesTest : public ::testing::Test {
 protected:
  /// Why the change from `was_` to `now_` is refused; empty: it is not.
  std::string refusal() const {
    const Status status =
        check_reload(*make_tables(was_, fake_.catalogue, nullptr).value(),
                     *make_tables(now_, fake_.catalogue, nullptr).value(), PrincipalId{0});
    return status ? "" : status.error().message;
  }
  static std::vector<PluginUse>& mechanisms(Deployment& of) {
    return of.authentication.front().mechanisms;
  }

  testing::FakeDeployment fake_{[] { return [](const Input&, Effects&) {}; }};
  Deployment was_ = fake_.deployment;
  Deployment now_ = fake_.deployment;
};

TEST_F(ReloadRulesTest, RulesKeysLimitsAndTheLogMayChange) {
  EXPECT_TRUE(changed_tables(was_, now_).empty());
  mechanisms(now_).push_back(variant(2));
  now_.dissemination.push_back({now_.authentication.front().scope, {{{"lowest_first", {}}, 5ms}}});
  now_.key_epoch = 2;
  now_.limits.publications = 10;
  now_.log_level = "debug";
  EXPECT_EQ(refusal(), "");
  EXPECT_THAT(changed_tables(was_, now_),
              ElementsAre("authentication", "dissemination", "keys", "limits", "log"));
}

TEST_F(ReloadRulesTest, EveryChangeThatNeedsARestartIsNamed) {
  now_.principals[0].address = "127.0.0.1:1";
  EXPECT_EQ(refusal(), "");  // A node moves its listeners while it runs.
  now_.data_dir = "elsewhere";
  now_.objects[0].backend.config = variant(1).config;
  std::swap(now_.objects[0].membership.order[0], now_.objects[0].membership.order[1]);
  for (const char* name : {"data_dir", "thing: backend", "thing: members"}) {
    EXPECT_THAT(refusal(), HasSubstr(name));
  }
}

TEST_F(ReloadRulesTest, AnotherTransportNeedsARestart) {
  now_.links.push_back({.scope = now_.authentication.front().scope, .kind = LinkKind::Udp});
  EXPECT_THAT(refusal(), HasSubstr("[[link]] kind"));
}

TEST_F(ReloadRulesTest, AMechanismMustBeAcceptedBeforeItSeals) {
  mechanisms(now_).insert(mechanisms(now_).begin(), variant(2));
  EXPECT_THAT(refusal(), HasSubstr("takes two steps"));
  mechanisms(was_).push_back(variant(2));
  EXPECT_EQ(refusal(), "");
}

TEST_F(ReloadRulesTest, TheOutgoingMechanismStaysForOneReload) {
  mechanisms(was_).push_back(variant(2));
  mechanisms(now_) = {variant(2)};
  const Deployment file = now_;
  EXPECT_THAT(refusal(), HasSubstr("drops naming"));
  EXPECT_THAT(keep_outgoing_mechanisms(was_, now_), ElementsAre("naming"));
  EXPECT_EQ(refusal(), "");
  was_ = std::exchange(now_, file);
  EXPECT_TRUE(keep_outgoing_mechanisms(was_, now_).empty());
  EXPECT_EQ(refusal(), "");
}

TEST_F(ReloadRulesTest, AMechanismIsNotKeptForPairsThatNeverUsedIt) {
  mechanisms(now_) = {variant(2)};
  was_.authentication.front().scope.to = {PrincipalId{1}};
  EXPECT_TRUE(keep_outgoing_mechanisms(was_, now_).empty());
}

TEST_F(ReloadRulesTest, AnInteractiveMechanismCannotBeAdded) {
  mechanisms(now_).push_back({"patient", {}});
  EXPECT_THAT(refusal(), HasSubstr("interactive mechanism patient"));
}

}  // namespace
}  // namespace parley::reload_rules_test

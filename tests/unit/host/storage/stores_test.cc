// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/stores.h"

#include <gtest/gtest.h>

#include "tests/unit/host/node/host_fixture.h"

namespace parley {
namespace {

constexpr PrincipalId self{0};

class StoresTest : public testing::Test {
 protected:
  Result<std::unique_ptr<Stores>> open() {
    return Stores::open(cluster_.tables(), self, directory_.path());
  }
  host_test::Cluster cluster_{2};
  host_test::TemporaryDirectory directory_;
};

// Goal: a node that forgot what it promised takes part no more.
TEST_F(StoresTest, AStoreThatForgotEverythingIsNotTakenForANewOne) {
  ASSERT_TRUE(open());
  const auto again = open();
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, ErrorCode::Io);
  const std::string& message = again.error().message;
  EXPECT_NE(message.find("found an empty store"), std::string::npos) << message;
  EXPECT_NE(message.find("2. Otherwise keep a stopped"), std::string::npos) << message;
}

TEST_F(StoresTest, ANodeThatCrashedBeforeItsStoreWasMadeStartsAnew) {
  ASSERT_TRUE(claim_directory(directory_.path(), cluster_record(cluster_.tables(), self)));
  EXPECT_TRUE(open());
}

}  // namespace
}  // namespace parley

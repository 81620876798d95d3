// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/value.h"

#include <gtest/gtest.h>

namespace parley::mommie {
namespace {

TEST(ValueTest, AMapChangesForOneHolderOnly) {
  const Value key{std::int64_t{1}};
  Value map{Value::List{}};
  put_pair(map, key, Value::text("first"));
  const Value copy = map;
  put_pair(map, key, Value::text("second"));
  put_pair(map, Value{std::int64_t{0}}, Value::text("before"));
  ASSERT_EQ(copy.list().size(), 1u);
  EXPECT_EQ(*at_key(copy.list(), key), Value::text("first"));
  ASSERT_EQ(map.list().size(), 2u);
  EXPECT_EQ(*at_key(map.list(), key), Value::text("second"));
  EXPECT_EQ(map.list().front().list().front(), Value{std::int64_t{0}}) << "ascending";
}

}  // namespace
}  // namespace parley::mommie

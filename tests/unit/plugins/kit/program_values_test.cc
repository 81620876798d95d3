// SPDX-License-Identifier: Apache-2.0
//
// What compiled programs compute with. That it is what interpreted ones do is shown by
// tests/fuzz/programs.
#include <gtest/gtest.h>

#include "plugins/kit/role/program_functions.h"

namespace parley {
namespace {

using Principals = Set<PrincipalId>;

PrincipalId p(std::uint32_t id) {
  return PrincipalId{id};
}

template <class T, class... Of>
Bytes bytes_of(const T& value, const Of&... numbers) {
  Bytes bytes;
  Writer out{bytes};
  write_value(out, value, numbers...);
  return bytes;
}

template <class T, class... Of>
bool is_refused(const Bytes& bytes, const Of&... numbers) {
  Reader in{bytes};
  read_value<T>(in, numbers...);
  return !in.finished();
}

struct Functions : ProgramFunctions {
  using ProgramFunctions::at;
  using ProgramFunctions::fitted;
  using ProgramFunctions::minus;
  using ProgramFunctions::nth;
  using ProgramFunctions::quotient;
  using ProgramFunctions::range;
  using ProgramFunctions::remainder;
  using ProgramFunctions::tail;
};

TEST(ProgramValuesTest, ASetHasEachMemberOnceInOrder) {
  const Set<std::int64_t> set{3, 1, 3, 2};
  EXPECT_EQ(std::vector<std::int64_t>(set.begin(), set.end()),
            (std::vector<std::int64_t>{1, 2, 3}));
  EXPECT_TRUE(set.includes({1, 3}));
  EXPECT_EQ(set - Set<std::int64_t>{2}, (Set<std::int64_t>{1, 3}));
}

// Goal: {1, 9} comes before {2}, though its bits are more.
TEST(ProgramValuesTest, SetsOfPrincipalsAreOrderedByTheirMembers) {
  EXPECT_LT((Principals{p(1), p(9)}), (Principals{p(2)}));
  EXPECT_LT((Principals{p(1)}), (Principals{p(1), p(2)}));
  EXPECT_LT(Principals{}, Principals{p(0)});
  const Principals far{p(3), p(70), p(200)};
  EXPECT_EQ(std::vector<PrincipalId>(far.begin(), far.end()),
            (std::vector<PrincipalId>{p(3), p(70), p(200)}));
}

TEST(ProgramValuesTest, AMapKeepsOneValueAKey) {
  Map<std::int64_t, bool> map;
  map.put(2, true);
  map.put(1, true);
  map.put(2, false);
  EXPECT_EQ(map.keys(), (Set<std::int64_t>{1, 2}));
  EXPECT_FALSE(*map.find(2));
  EXPECT_EQ(map.find(3), nullptr);
}

TEST(ProgramCodecTest, OnlyTheOneFormOfAValueIsTaken) {
  EXPECT_EQ(bytes_of(std::int64_t{300}, naturals), (Bytes{0xAC, 0x02}));
  EXPECT_EQ(bytes_of(std::int64_t{-1}), Bytes{1});
  EXPECT_TRUE(is_refused<std::int64_t>({8}, Numbers{0, 7}));
  EXPECT_TRUE(is_refused<bool>({2}));
  EXPECT_TRUE(is_refused<Set<std::int64_t>>({2, 5, 4}, naturals));
  EXPECT_TRUE(is_refused<Set<std::int64_t>>({2, 4, 4}, naturals));
  EXPECT_FALSE(is_refused<Set<std::int64_t>>({2, 4, 5}, naturals));
  EXPECT_TRUE((is_refused<Map<std::int64_t, bool>>({2, 1, 0, 1, 1}, naturals)));
  EXPECT_TRUE(is_refused<Seq<bool>>({0xFF, 0xFF, 0xFF, 0x7F, 1}));
}

TEST(ProgramFunctionsTest, WhatHasNoValueIsTheLeastAndRemembered) {
  const Functions functions;
  EXPECT_EQ(functions.quotient(7, 2), 3);
  EXPECT_EQ(functions.quotient(-7, 2), -4);
  EXPECT_EQ(functions.remainder(-7, 2), 1);
  EXPECT_EQ(functions.nth(Set<std::int64_t>{5, 4}, 0), 4);
  EXPECT_FALSE(functions.take_undefined());

  EXPECT_EQ(functions.quotient(7, 0), 0);
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_EQ(functions.minus(std::numeric_limits<std::int64_t>::min(), 1), 0);
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_EQ(functions.at(Map<std::int64_t, std::int64_t>{}, 1, 3), 3);
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_EQ(functions.tail(Seq<bool>{}), Seq<bool>{});
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_EQ(functions.range(0, 1 << 20).size(), 0);
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_FALSE(functions.take_undefined());
}

TEST(ProgramFunctionsTest, NumbersOutOfTheirRangeBecomeItsNearestEnd) {
  const Functions functions;
  EXPECT_EQ(functions.fitted(9, Numbers{0, 7}), 7);
  EXPECT_EQ(functions.fitted(Set<std::int64_t>{-2, -1, 5}, naturals), (Set<std::int64_t>{0, 5}));
  EXPECT_TRUE(functions.take_undefined());
  EXPECT_EQ(functions.fitted(5, naturals), 5);
  EXPECT_FALSE(functions.take_undefined());
}

TEST(RangeTest, ReachesTheLastNumberThereIs) {
  constexpr std::int64_t last = std::numeric_limits<std::int64_t>::max();
  const Range range = Functions{}.range(last - 1, last);
  EXPECT_EQ(std::vector<std::int64_t>(range.begin(), range.end()),
            (std::vector<std::int64_t>{last - 1, last}));
  EXPECT_TRUE(range.contains(last));
  EXPECT_FALSE(range.contains(last - 2));
}

}  // namespace
}  // namespace parley

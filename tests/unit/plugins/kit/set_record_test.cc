// SPDX-License-Identifier: Apache-2.0
#include "plugins/kit/agent/set_record.h"

#include <gtest/gtest.h>

#include "core/base/prng.h"

namespace parley::set_record_test {
namespace {

/// Votes on so many transactions, by the share that somebody refuses.
std::pair<IntegerSet, IntegerSet> votes(std::uint64_t count, std::uint32_t no_ppm) {
  Prng prng{1};
  std::pair<IntegerSet, IntegerSet> no_and_yes;
  for (std::uint64_t one = 1; one <= count; ++one) {
    (prng.chance(no_ppm) ? no_and_yes.first : no_and_yes.second).insert(one);
  }
  return no_and_yes;
}

std::size_t size_of(const std::vector<IntegerSet>& sets, std::size_t bytes_max = SIZE_MAX) {
  Bytes bytes;
  Writer out{bytes};
  SetWriter writer{out, 0, bytes_max};
  for (const IntegerSet& set : sets) writer.write(set);
  Reader in{bytes};
  SetReader reader{in};
  for (const IntegerSet& set : sets) {
    IntegerSet known = set;
    const IntegerSet read = reader.read();
    known.limit(read.covered());
    EXPECT_EQ(read, known);
  }
  EXPECT_TRUE(in.finished());
  return bytes.size();
}

TEST(SetRecordTest, WhatIsRareTakesAByte) {
  const auto [no, yes] = votes(2'000, 50'000);
  EXPECT_LE(size_of({no}), no.size() * 11 / 10 + 8);
  EXPECT_LE(size_of({yes}), no.size() * 11 / 10 + 8);
}

TEST(SetRecordTest, WhatIsEvenTakesABit) {
  const auto [no, yes] = votes(2'000, 500'000);
  EXPECT_LE(size_of({no}), 2'000u / 8 + 8);
}

TEST(SetRecordTest, SetsThatFollowFromOthersTakeNearlyNothing) {
  const auto [no, yes] = votes(2'000, 300'000);
  IntegerSet earlier = no;
  earlier.erase(IntegerSet::of(1'900, 2'000));
  EXPECT_LE(size_of({no, yes}) - size_of({no}), 8u);
  EXPECT_LE(size_of({no, yes, earlier}) - size_of({no, yes}), 8u);
}

TEST(SetRecordTest, WhatDoesNotFitIsUnknownFromTheGreatestDown) {
  const auto [no, yes] = votes(20'000, 300'000);
  EXPECT_LE(size_of({no, yes}, 500), 500u + 2 * 64);
  EXPECT_GE(size_of({no, yes}, 500), 300u);
}

TEST(SetRecordTest, AShortRecordMakesNoLargeSets) {
  // Each set is the one before it, which has ranges enough for all of them.
  Bytes bytes;
  Writer out{bytes};
  IntegerSet many;
  for (std::uint64_t i = 1; i < 40'000; i += 2) many.insert(i);
  SetWriter{out}.write(many);
  for (int i = 0; i < 4; ++i) {
    out.varint(16);
    out.varint(many.ranges().back().last);
    out.varint(0);
  }
  Reader in{bytes};
  SetReader reader{in};
  for (int i = 0; i < 5 && in.ok(); ++i) reader.read();
  EXPECT_FALSE(in.ok());
}

}  // namespace
}  // namespace parley::set_record_test

// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <array>
#include <cfloat>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "core/base/prng.h"
#include "plugins/object/kv/numbers.h"

namespace parley::kv {
namespace {

std::string random_decimal(Prng& random) {
  std::string number = random.chance(300'000) ? "-" : "";
  number += std::to_string(random.next() >> random.below(64));
  if (random.chance(700'000)) number += '.' + std::to_string(random.next() >> random.below(64));
  if (random.chance(300'000)) number += 'e' + std::to_string(random.between(-40, 40));
  return number;
}

std::string sum_by_processor(const std::string& left, const std::string& right) {
  std::array<char, 256> digits{};
  (void)std::snprintf(digits.data(), digits.size(), "%.17Lf",
                      std::strtold(left.c_str(), nullptr) + std::strtold(right.c_str(), nullptr));
  std::string sum = digits.data();
  sum.resize(sum.find_last_not_of('0') + 1);
  if (sum.back() == '.') sum.pop_back();
  return sum == "-0" ? "0" : sum;
}

TEST(KvNumbersTest, SumsEqualThoseOfTheExtendedPrecisionOfX86) {
  if (LDBL_MANT_DIG != 64) GTEST_SKIP() << "long double has another precision on this processor";
  Prng random{1};
  for (int i = 0; i < 5'000; ++i) {
    const std::string left = random_decimal(random);
    const std::string right = random_decimal(random);
    ASSERT_EQ(add_floats(left, right).text, sum_by_processor(left, right)) << left << ' ' << right;
  }
}

TEST(KvNumbersTest, SumsAreTheSameOnEveryProcessor) {
  EXPECT_EQ(add_floats("10.5", "0.1").text, "10.6");
  EXPECT_EQ(add_floats("5.0e3", "+2.0e2").text, "5200");
  EXPECT_EQ(add_floats("1000.3", "0").text, "1000.29999999999999999");
  EXPECT_EQ(add_floats("-.5", "0.5").text, "0");
  EXPECT_EQ(add_floats("0", "-1e-30").text, "0");
  EXPECT_EQ(add_floats("1e4932", "0").text.size(), 4'933u);
}

TEST(KvNumbersTest, SumsRefuseWhatIsNoFiniteNumber) {
  for (const char* word : {"", ".", "1e", " 1", "1 ", "1..2", "nan", "--1", "1e5000", "1e-5000"}) {
    EXPECT_EQ(add_floats(word, "1").status, FloatSum::Status::BadValue) << word;
    EXPECT_EQ(add_floats("1", word).status, FloatSum::Status::BadIncrement) << word;
  }
  EXPECT_EQ(add_floats("1", "+Inf").status, FloatSum::Status::NotFinite);
  EXPECT_EQ(add_floats("1e4932", "1e4932").status, FloatSum::Status::NotFinite);
}

TEST(KvNumbersTest, DoublesAreReadAndPrintedAsRedisDoes) {
  EXPECT_EQ(parse_double("+1.5"), 1.5);
  EXPECT_EQ(parse_double("-0x10"), -16.0);
  EXPECT_EQ(format_double(parse_double("-inf").value_or(0)), "-inf");
  EXPECT_EQ(format_double(1.1), "1.1000000000000001");
  EXPECT_EQ(format_double(1e17), "1e+17");
  for (const char* word : {"", "nan", " 1", "1x", "+-1", "1e400"}) {
    EXPECT_EQ(parse_double(word), std::nullopt) << word;
  }
}

}  // namespace
}  // namespace parley::kv

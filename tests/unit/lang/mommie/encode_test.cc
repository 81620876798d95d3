// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/encode.h"

#include <limits>

#include "core/base/digest.h"
#include "core/base/prng.h"
#include "tests/unit/lang/mommie/compiled.h"

namespace parley::mommie {
namespace {

class EncodeTest : public testing::Test {
 protected:
  const Program program_ = compiled(R"(PROGRAM P;
    TYPE Colour = { red, green };
    RECORD Ping { }
    RECORD Order { Principal by; Nat slot; Bytes op; }
    RECORD All { Order order; Set<Nat> set; Seq<Ping> pings; Map<Principal, Int> map;
                 Option<Bool> option; Colour colour; -3..3 small; }
    ROLE R : {} { })");

  std::string encoded(const Type& type, const Value& value) const {
    Bytes bytes;
    Writer out{bytes};
    encode(program_, type, value, out);
    return to_hex(bytes);
  }
  /// Whether the bytes are taken for a value of the type, and for the one that encodes to them.
  bool is_value(const Type& type, const Bytes& bytes) const {
    Reader in{bytes};
    const Value value = decode(program_, type, in);
    if (!in.finished()) return false;
    EXPECT_EQ(encoded(type, value), to_hex(bytes));
    return true;
  }

  static constexpr std::int64_t least = std::numeric_limits<std::int64_t>::min();
  static constexpr std::int64_t greatest = std::numeric_limits<std::int64_t>::max();
  const Type nat_{.kind = TypeKind::Int, .low = 0};
  const Type int_{.kind = TypeKind::Int};
  const Type order_{.kind = TypeKind::Record, .index = 1};
  const Type all_{.kind = TypeKind::Record, .index = 2};
};

TEST_F(EncodeTest, NumbersAreShortWhereTheyAreSmall) {
  EXPECT_EQ(encoded(nat_, Value{std::int64_t{0}}), "00");
  EXPECT_EQ(encoded(nat_, Value{std::int64_t{300}}), "ac02");
  EXPECT_EQ(encoded(int_, Value{std::int64_t{-1}}), "01");
  EXPECT_EQ(encoded(int_, Value{std::int64_t{1}}), "02");
  for (const std::int64_t number : {least, std::int64_t{-1}, std::int64_t{7}, greatest}) {
    Bytes bytes;
    Writer out{bytes};
    encode(program_, int_, Value{number}, out);
    Reader in{bytes};
    EXPECT_EQ(decode(program_, int_, in).number(), number);
    EXPECT_TRUE(in.finished());
  }
}

// Goal: compiled programs write the same; these bytes are the contract.
TEST_F(EncodeTest, ARecordIsItsFieldsInOrder) {
  const Value order{
      Value::List{Value::principal(PrincipalId{2}), Value{std::int64_t{5}}, Value::text("ab")}};
  EXPECT_EQ(encoded(order_, order), "0205026162");
  const Value ping{Value::List{}};
  const Value pair{Value::List{Value::principal(PrincipalId{1}), Value{std::int64_t{-2}}}};
  const Value all{Value::List{order, Value::set({Value{std::int64_t{9}}, Value{std::int64_t{4}}}),
                              Value{Value::List{ping, ping}}, Value{Value::List{pair}},
                              Value{Value::List{Value::boolean(true)}}, Value{std::int64_t{1}},
                              Value{std::int64_t{-3}}}};
  EXPECT_EQ(encoded(all_, all),
            "0205026162"
            "020409"
            "020000"
            "010103"
            "0101"
            "01"
            "05");
}

TEST_F(EncodeTest, OnlyTheOneFormOfAValueIsTaken) {
  const Type set{.kind = TypeKind::Set, .arguments = {nat_}};
  const Type small{.kind = TypeKind::Int, .low = 2, .high = 5};
  const Type colour{.kind = TypeKind::Enum, .index = 0};
  const Type pings{.kind = TypeKind::Seq, .arguments = {{.kind = TypeKind::Record, .index = 0}}};
  EXPECT_TRUE(is_value(set, {2, 4, 9}));
  EXPECT_FALSE(is_value(set, {2, 9, 4}));
  EXPECT_FALSE(is_value(set, {2, 4, 4}));
  EXPECT_FALSE(is_value(set, {3, 4, 9}));
  EXPECT_FALSE(is_value(set, {2, 4, 9, 0}));
  EXPECT_TRUE(is_value(small, {5}));
  EXPECT_FALSE(is_value(small, {6}));
  EXPECT_FALSE(is_value(small, {1}));
  EXPECT_FALSE(is_value(nat_, {0x80, 0x00}));
  EXPECT_FALSE(is_value(nat_, {0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01}));
  EXPECT_TRUE(is_value(colour, {1}));
  EXPECT_FALSE(is_value(colour, {2}));
  EXPECT_TRUE(is_value(pings, {2, 0, 0}));
  EXPECT_FALSE(is_value(pings, {2, 0, 1}));
  EXPECT_FALSE(is_value({.kind = TypeKind::Bool}, {2}));
  EXPECT_FALSE(is_value({.kind = TypeKind::Principal}, {0x80, 0x80, 0x04}));
}

// Goal: no bytes of a peer make a decoder read too far, loop or take much memory.
TEST_F(EncodeTest, AnyBytesAreTakenOrRefused) {
  Prng random{1};
  int taken = 0;
  for (int round = 0; round < 20'000; ++round) {
    Bytes bytes(static_cast<std::size_t>(random.below(24)));
    for (std::uint8_t& byte : bytes) {
      byte = static_cast<std::uint8_t>(random.below(random.chance(100'000) ? 256 : 4));
    }
    taken += is_value(all_, bytes) ? 1 : 0;
  }
  EXPECT_GT(taken, 0);
  EXPECT_FALSE(is_value({.kind = TypeKind::Seq, .arguments = {nat_}},
                        {0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F}));
}

TEST_F(EncodeTest, KeysOfEqualNumbersAreEqual) {
  const Type ranged{.kind = TypeKind::Set, .arguments = {nat_}};
  const Value set = Value::set({Value{std::int64_t{7}}});
  EXPECT_NE(encoded(ranged, set), encoded({.kind = TypeKind::Set, .arguments = {int_}}, set));
  EXPECT_EQ(encoded(without_ranges(ranged), set),
            encoded({.kind = TypeKind::Set, .arguments = {int_}}, set));
}

}  // namespace
}  // namespace parley::mommie

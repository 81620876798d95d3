// SPDX-License-Identifier: Apache-2.0
#include "core/api/presence.h"

#include <gtest/gtest.h>

#include "core/base/prng.h"
#include "oracle/hierarchy/shape_flags.h"
#include "oracle/oracle.h"

namespace parley::oracle::presence_test {
namespace {

constexpr InstanceId program{7};

class PresenceTest : public testing::Test {
 protected:
  void say(const std::string& words) { oracle_.apply(*oracle_.parse_method(words)); }
  PresenceAnswer ask(const PrincipalSet& hosts, InstanceId instance = program) {
    const Bytes question = encode_presence(PresenceCall{instance, hosts});
    EXPECT_TRUE(oracle_.reads_only(question));
    return decode_presence_answer(oracle_.apply(question)).value_or(PresenceAnswer{});
  }

  Oracle oracle_;
};

TEST_F(PresenceTest, WhoWasThereAndIsNotIsGone) {
  say("join 7 1");
  say("join 7 2");
  say("leave 7 2");
  const PresenceAnswer told = ask({PrincipalId{1}, PrincipalId{2}, PrincipalId{3}});
  EXPECT_EQ(told.there, PrincipalSet{PrincipalId{1}});
  EXPECT_EQ(told.gone, PrincipalSet{PrincipalId{2}});
}

TEST_F(PresenceTest, AStallingComponentJoinsOnlyOnceAllReplicasCanStall) {
  OracleCall join = decode_oracle_call(*oracle_.parse_method("join 7 1")).value();
  EXPECT_FALSE(oracle_.adapted_to(encode_oracle(join), 5));
  join.shape.capabilities |= capability_stalls;
  EXPECT_TRUE(oracle_.reads_only(oracle_.adapted_to(encode_oracle(join), 5).value()));
  EXPECT_FALSE(oracle_.adapted_to(encode_oracle(join), 6));
}

TEST_F(PresenceTest, OfWhoNeverJoinedNothingIsKnown) {
  const auto knows_nothing = [&](const PresenceAnswer& told) {
    return told.there.empty() && told.gone.empty();
  };
  EXPECT_TRUE(knows_nothing(ask({PrincipalId{1}})));
  say("join 7 1");
  EXPECT_TRUE(knows_nothing(ask({PrincipalId{2}, PrincipalId{60'000}})));
  EXPECT_TRUE(knows_nothing(ask({PrincipalId{1}}, InstanceId{8})));
}

// Rule: who comes back with other protocols runs, though it is not admitted.
TEST_F(PresenceTest, WhoIsNotAdmittedIsNotGone) {
  say("join 7 1");
  say("join 7 2");
  const OracleCall upgraded{
      .instance = program,
      .shape = {.fanout = 8, .components = 64, .protocols = 5},
      .self = PrincipalId{2},
      .changes = {{.kind = MapChangeKind::Join, .component = PrincipalId{2}, .life = 2}},
      .closes = oracle_.map(program)->number()};
  oracle_.apply(encode_oracle(upgraded));
  const PresenceAnswer told = ask({PrincipalId{1}, PrincipalId{2}});
  EXPECT_EQ(told.there, PrincipalSet{PrincipalId{1}});
  EXPECT_TRUE(told.gone.empty());
}

TEST_F(PresenceTest, ForeignBytesAreRefused) {
  const Bytes call = encode_presence(PresenceCall{program, {PrincipalId{1}, PrincipalId{300}}});
  const Bytes answer = encode_presence(PresenceAnswer{{PrincipalId{1}}, {PrincipalId{300}}});
  for (std::size_t size = 0; size < call.size(); ++size) {
    EXPECT_FALSE(decode_presence_call(ByteView{call}.first(size)));
  }
  for (std::size_t size = 0; size < answer.size(); ++size) {
    EXPECT_FALSE(decode_presence_answer(ByteView{answer}.first(size)));
  }
  Prng random{11};
  for (int i = 0; i < 10'000; ++i) {
    Bytes bytes = answer;
    bytes[random.below(bytes.size())] = static_cast<std::uint8_t>(random.next());
    const auto decoded = decode_presence_answer(bytes);
    if (!decoded) continue;
    EXPECT_EQ(encode_presence(*decoded), bytes);
  }
}

}  // namespace
}  // namespace parley::oracle::presence_test

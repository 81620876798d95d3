// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/reply_encoder.h"

#include <gtest/gtest.h>

#include <limits>

namespace parley::resp {
namespace {

std::string encoded(const CommandReply& reply, Protocol protocol) {
  std::string out;
  append_reply(out, reply, protocol);
  return out;
}

TEST(ReplyEncoderTest, EveryValueHasItsFormInBothVersions) {
  struct Case {
    CommandReply reply;
    std::string two;
    std::string three;
  };
  const CommandReply text{std::string{"a\r\n"}};
  const Case cases[] = {
      {{}, "$-1\r\n", "_\r\n"},
      {{std::int64_t{-5}}, ":-5\r\n", ":-5\r\n"},
      {{std::numeric_limits<std::int64_t>::min()},
       ":-9223372036854775808\r\n",
       ":-9223372036854775808\r\n"},
      {text, "$3\r\na\r\n\r\n", "$3\r\na\r\n\r\n"},
      {{std::string{}}, "$0\r\n\r\n", "$0\r\n\r\n"},
      {ok_reply(), "+OK\r\n", "+OK\r\n"},
      {failure("ERR no"), "-ERR no\r\n", "-ERR no\r\n"},
      {{CommandReply::Array{{std::int64_t{1}}, {}}}, "*2\r\n:1\r\n$-1\r\n", "*2\r\n:1\r\n_\r\n"},
      {{CommandReply::Array{}}, "*0\r\n", "*0\r\n"},
      {{CommandReply::Map{{{std::string{"k"}}, {std::int64_t{1}}}}},
       "*2\r\n$1\r\nk\r\n:1\r\n",
       "%1\r\n$1\r\nk\r\n:1\r\n"},
      {{true}, ":1\r\n", "#t\r\n"},
      {{false}, ":0\r\n", "#f\r\n"},
      {{1.5}, "$3\r\n1.5\r\n", ",1.5\r\n"},
      {{-std::numeric_limits<double>::infinity()}, "$4\r\n-inf\r\n", ",-inf\r\n"},
      {{std::numeric_limits<double>::quiet_NaN()}, "$3\r\nnan\r\n", ",nan\r\n"},
  };
  for (const Case& each : cases) {
    EXPECT_EQ(encoded(each.reply, Protocol::Resp2), each.two);
    EXPECT_EQ(encoded(each.reply, Protocol::Resp3), each.three);
  }
}

TEST(ReplyEncoderTest, ShapesDifferBetweenTheVersions) {
  using Shape = CommandReply::Shape;
  using Items = CommandReply::Array;
  const CommandReply one{std::int64_t{1}};
  const CommandReply pair{Items{one, one}};
  const std::tuple<CommandReply, std::string, std::string> cases[] = {
      {{{}, Shape::NullArray}, "*-1\r\n", "_\r\n"},
      {{Items{one}, Shape::Set}, "*1\r\n:1\r\n", "~1\r\n:1\r\n"},
      {{Items{pair}, Shape::Pairs}, "*2\r\n:1\r\n:1\r\n", "*1\r\n*2\r\n:1\r\n:1\r\n"},
      {{CommandReply::Map{{one, one}}, Shape::NestedMap},
       "*1\r\n*2\r\n:1\r\n:1\r\n",
       "%1\r\n:1\r\n:1\r\n"},
      {{std::string{"txt:a"}, Shape::Verbatim}, "$1\r\na\r\n", "=5\r\ntxt:a\r\n"},
      {{std::string{"12"}, Shape::BigNumber}, "$2\r\n12\r\n", "(12\r\n"},
      {{0.1, Shape::Score}, "$19\r\n0.10000000000000001\r\n", ",0.10000000000000001\r\n"},
      {{-3.0, Shape::Score}, "$2\r\n-3\r\n", ",-3\r\n"},
      // A shape that does not fit is ignored.
      {{Items{one}, Shape::Pairs}, "*1\r\n:1\r\n", "*1\r\n:1\r\n"},
      {{std::string{"a"}, Shape::Verbatim}, "$1\r\na\r\n", "$1\r\na\r\n"},
      {{std::int64_t{1}, Shape::Set}, ":1\r\n", ":1\r\n"},
  };
  for (const auto& [reply, two, three] : cases) {
    EXPECT_EQ(encoded(reply, Protocol::Resp2), two);
    EXPECT_EQ(encoded(reply, Protocol::Resp3), three);
  }
}

TEST(ReplyEncoderTest, AMalformedEncodingAppendsNothing) {
  const Bytes whole = encode_command_reply({CommandReply::Map{
      {{std::string{"key"}}, {CommandReply::Array{{1.5}, {true}, ok_reply()}}}}});
  std::vector<Bytes> malformed{{9}, {0x80}, {7, 2}, {5, 0xFF, 0xFF, 0xFF, 0xFF, 0x0F}};
  for (std::size_t size = 0; size < whole.size(); ++size) {
    malformed.push_back(to_bytes(ByteView{whole}.first(size)));
  }
  Bytes& too_deep = malformed.emplace_back();
  for (std::size_t i = 0; i < command_depth_max; ++i) too_deep.insert(too_deep.end(), {5, 1});
  too_deep.push_back(0);
  for (const Bytes& bytes : malformed) {
    std::string out = "before";
    Reader translated{bytes};
    Reader skipped{bytes};
    append_encoded_reply(out, translated, Protocol::Resp3);
    skip_encoded_reply(skipped);
    EXPECT_FALSE(translated.ok() || skipped.ok());
    EXPECT_EQ(out, "before");
  }
}

// Goal: what a client put into an error cannot end it and begin a reply of its own.
TEST(ReplyEncoderTest, ALineCannotBeEndedFromInside) {
  EXPECT_EQ(encoded(failure("ERR a\r\n+OK\r\n"), Protocol::Resp2), "-ERR a  +OK  \r\n");
  EXPECT_EQ(encoded({CommandReply::Status{"a\nb"}}, Protocol::Resp3), "+a b\r\n");
}

TEST(ReplyEncoderTest, NoArrayIsNull) {
  std::string out;
  append_null_array(out, Protocol::Resp2);
  append_null_array(out, Protocol::Resp3);
  EXPECT_EQ(out, "*-1\r\n_\r\n");
}

}  // namespace
}  // namespace parley::resp

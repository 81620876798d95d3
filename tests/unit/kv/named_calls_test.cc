// SPDX-License-Identifier: Apache-2.0
//
// PARLEY.CALL and PARLEY.USE on a session without sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/service/call_words.h"
#include "plugins/object/kv/kv.h"
#include "tests/fixtures/counter_object.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::resp::named_calls_test {
namespace {

using test::request;
using ::testing::HasSubstr;
using ::testing::StartsWith;

/// Its methods are the caller and the arguments, each followed by a bar.
class EchoSyntax final : public CallSyntax {
 public:
  std::optional<Bytes> parse_method(std::string_view) const override { return std::nullopt; }
  std::string describe(ByteView) const override { return {}; }
  std::optional<ParsedCall> parse_client_call(std::span<const std::string_view> words,
                                              std::string_view caller) const override {
    if (words.front() != "set") return ParsedCall{.error = "no such procedure"};
    std::string method = std::string{caller} + '|';
    for (const std::string_view word : words.subspan(1)) method.append(word).append("|");
    return ParsedCall{.method = to_bytes(method)};
  }
  std::optional<std::string> value_for_client(ByteView result) const override {
    return result.empty() ? std::nullopt : std::optional{std::string{text_of(result)}};
  }
};

class NamedCallsTest : public ::testing::Test {
 protected:
  NamedCallsTest() {
    serve({"store", InstanceId{1}, CallTarget::of_object(store)});
    serve({"old", InstanceId{2}, CallTarget::of_object(counter)});
    serve({"app", InstanceId{3}, CallTarget::of_dapp(dapp)});
    serve({.name = "far", .target = CallTarget::of_dapp(dapp), .elsewhere = "connect to r2"});
  }
  void serve(const Served& served) {
    client.facts.served[served.name] = std::make_shared<Served>(served);
  }

  /// The one request that the words lead to.
  Ask ask(const Words& words) {
    client.session.receive(view_of(request(words)));
    std::optional<Ask> asked = client.session.advance();
    EXPECT_TRUE(asked) << client.session.output();
    return std::move(asked).value_or(Ask{});
  }
  Call stamped_call(const Words& words) {
    Bytes made = ask(words).value;
    stamp_call(made, 1s, client.host.clock_ms);
    return decode_call(made).value_or(Call{});
  }
  Call call(const Words& words) { return decode_call(ask(words).value).value_or(Call{}); }
  std::string answer(CallResultKind kind, std::string_view value = {}) {
    client.session.answer(encode_result({kind, to_bytes(value)}));
    return std::exchange(client.session.output(), {});
  }
  std::string method_of(const Words& words, CallResultKind kind = CallResultKind::Ok) {
    const Call made = call(words);
    answer(kind);
    return std::string{text_of(made.method)};
  }

  test::FakeObject own;
  SessionObject store{std::make_unique<kv::KeyValues>()};
  parley::testing::CounterObject counter;
  EchoSyntax dapp;
  test::Client client{own};
};

TEST(CallWordsTest, BothFormsOfACallAreSplit) {
  EXPECT_EQ(split_call(R"x( set("k, )", "a\"\x00\n") )x"), (Words{"set", "k, )", {"a\"\0\n", 4}}));
  EXPECT_EQ(split_call(R"(f({1, 2}, SOME("}"), -3, ""))"),
            (Words{"f", "{1, 2}", "SOME(\"}\")", "-3", ""}));
  EXPECT_EQ(split_call("pop( )"), Words{"pop"});
  EXPECT_EQ(split_call(R"(set  "a b" f(x))"), (Words{"set", "a b", "f(x)"}));
  for (const char* bad : {"", "(a)", "f(", "f(a", "f(a,)", "f(,a)", "f(\"a)", "f(\"a\" b)", "f({)",
                          "f(a))", "f(\"\\q\")", "f(\"\\x1\")", "f \"a\"b", "f \"\\"}) {
    EXPECT_EQ(split_call(bad), std::nullopt) << bad;
  }
}

TEST_F(NamedCallsTest, ArgumentsAreBinarySafeOrOneText) {
  const std::string bytes{"a \r\n\0\xff", 6};
  EXPECT_EQ(method_of({"PARLEY.CALL", "app", "set", bytes, ""}), "node:r1:0:1:0|" + bytes + "||");
  EXPECT_EQ(method_of({"parley.call", "app", "set(\"a b\", 1)"}), "node:r1:0:1:0|a b|1|");
  EXPECT_EQ(client.say("PARLEY.CALL app get k\r\n"), "-BADCALL no such procedure\r\n");
  EXPECT_THAT(client.say("PARLEY.CALL app set(k\r\n"), StartsWith("-BADCALL expected a call"));
}

TEST_F(NamedCallsTest, APluginWithOnlyParseMethodGetsOneUnambiguousLine) {
  EXPECT_EQ(method_of({"PARLEY.CALL", "old", "put", "k", "two words"}), "put k two words");
  EXPECT_THAT(client.say(request({"PARLEY.CALL", "old", "put", "two words", "v"})),
              StartsWith("-BADCALL this object reads a method as one line"));
  EXPECT_EQ(call({"PARLEY.CALL", "old", "add"}).mode, CallMode::ExactlyOnce);
  EXPECT_EQ(answer(CallResultKind::Ok, "7"), "$1\r\n7\r\n");
  EXPECT_EQ(call({"PARLEY.CALL", "old", "get"}).mode, CallMode::AtLeastOnce);
  EXPECT_THAT(answer(CallResultKind::Unknown), StartsWith("-CLUSTERDOWN")) << "a read";
}

TEST_F(NamedCallsTest, EachOutcomeHasItsOwnCode) {
  using Kind = CallResultKind;
  const auto reply = [&](Kind kind, bool with_id, std::string_view value = {}) {
    call(with_id ? Words{"PARLEY.CALL", "ID", "c", "1", "app", "set"}
                 : Words{"PARLEY.CALL", "app", "set"});
    return answer(kind, value);
  };
  EXPECT_EQ(reply(Kind::Ok, false), "+OK\r\n");
  EXPECT_THAT(reply(Kind::Refused, false), StartsWith("-REFUSED "));
  EXPECT_EQ(reply(Kind::NotApplied, false), "-CLUSTERDOWN no quorum, not applied\r\n");
  EXPECT_THAT(reply(Kind::Unknown, true, "why"), ::testing::MatchesRegex("-UNKNOWN .*: why\r\n"));
  EXPECT_THAT(reply(Kind::NotApplied, true), StartsWith("-TRYAGAIN "));
  EXPECT_THAT(reply(Kind::AttemptNotApplied, true), StartsWith("-TRYAGAIN "));
  EXPECT_THAT(reply(Kind::IdExpired, true, "12"), StartsWith("-EXPIRED 12 "));
  EXPECT_THAT(reply(Kind::IdReused, true), StartsWith("-IDREUSED "));
  EXPECT_THAT(reply(Kind::IdUnsupported, true), StartsWith("-NOID "));
  EXPECT_THAT(reply(Kind::NotSupported, false), StartsWith("-BADCALL "));
  call({"PARLEY.CALL", "ID", "c", "1", "old", "get"});
  client.session.refuse("the node is stopping");
  EXPECT_THAT(client.session.output(), StartsWith("-TRYAGAIN the node is stopping"));
}

TEST_F(NamedCallsTest, TheCallerChangesAfterAStoppedProcedureUnlessItHasAnId) {
  const std::string first = method_of({"PARLEY.CALL", "app", "set"}, CallResultKind::Unknown);
  EXPECT_NE(method_of({"PARLEY.CALL", "app", "set"}), first);
  EXPECT_EQ(method_of({"PARLEY.CALL", "id", "me", "4", "app", "set"}), "me|");
  EXPECT_THAT(client.say("PARLEY.CALL ID node:r1 1 app set\r\n"), StartsWith("-BADCALL ID"));
}

TEST_F(NamedCallsTest, ARetriedCommandHasANewTimestampAndTheSameId) {
  const Words words{"PARLEY.CALL", "ID", "c", "1", "store", "GET", "k"};
  const Call first = stamped_call(words);
  answer(CallResultKind::Unknown);
  client.host.clock_ms += 500;
  const Call second = stamped_call(words);
  answer(CallResultKind::Unknown);
  EXPECT_EQ(first.id, second.id);
  EXPECT_EQ(decode_command(second.method), (Command{1'500, {"PARLEY.TICK", "GET", "k"}}));
  EXPECT_NE(call({"PARLEY.CALL", "ID", "c", "1", "store", "GET", "j"}).id, first.id);
}

TEST_F(NamedCallsTest, AReadThatMeetsADeadlineIsRepeatedWithItsTimeLogged) {
  Bytes made = encode_call(stamped_call({"PARLEY.CALL", "store", "GET", "k"}));
  EXPECT_EQ(parts_of_call(made).mode, CallMode::AtLeastOnce);
  const Bytes tick = encode_result({CallResultKind::Ok, encode_command_reply(failure("TICK now"))});
  EXPECT_TRUE(log_time_if_asked(made, tick));
  EXPECT_FALSE(log_time_if_asked(made, tick)) << "a write is never repeated";
  const Call again = decode_call(made).value_or(Call{});
  EXPECT_EQ(decode_command(again.method), (Command{1'000, {"PARLEY.TICK", "GET", "k"}}));
  EXPECT_EQ(answer(CallResultKind::Ok, text_of(encode_command_reply({}))), "$-1\r\n");
}

TEST_F(NamedCallsTest, MalformedIdsAndUnservedNamesReachNoObject) {
  for (const Words& id : {Words{"c", "0"}, Words{"c", "-1"}, Words{"c", "1x"}, Words{"", "1"},
                          Words{"c", "9223372036854775808"}, Words{std::string(65, 'c'), "1"}}) {
    EXPECT_THAT(client.say(request({"PARLEY.CALL", "ID", id[0], id[1], "old", "add"})),
                StartsWith("-BADCALL ID: "));
  }
  EXPECT_THAT(client.say("PARLEY.CALL ID c 1 old\r\n"),
              StartsWith("-BADCALL expected PARLEY.CALL"));
  EXPECT_THAT(client.say("PARLEY.CALL other add\r\n"), StartsWith("-NOTSERVED 'other' is not"));
  EXPECT_THAT(client.say("PARLEY.USE other\r\n"), StartsWith("-NOTSERVED"));
  EXPECT_THAT(client.say("PARLEY.CALL far set\r\n"), HasSubstr("connect to r2"));
  EXPECT_THAT(client.say("PARLEY.USE app\r\n"), HasSubstr("is a DApp"));
  EXPECT_THAT(client.say("MULTI\r\nPARLEY.CALL old add\r\nEXEC\r\n"), HasSubstr("-EXECABORT"));
  client.facts.password = Password{std::string{"secret"}};
  EXPECT_THAT(client.say("RESET\r\nPARLEY.CALL old add\r\n"), HasSubstr("-NOAUTH"));
  EXPECT_EQ(client.calls, 0);
}

TEST_F(NamedCallsTest, APipelineMakesOneCallAtATimeInOrder) {
  client.session.receive(
      view_of("SET k v\r\nPARLEY.CALL app set 1\r\nPARLEY.CALL old add\r\nGET k\r\n"));
  std::vector<std::string> order;
  while (const std::optional<Ask> asked = client.session.advance()) {
    EXPECT_FALSE(client.session.advance()) << "a call is in flight";
    EXPECT_GT(client.session.reply_bytes_max(), 0U);
    order.push_back(asked->served == nullptr ? "own" : asked->served->name);
    client.session.answer(encode_result({CallResultKind::Ok, encode_command_reply({})}));
  }
  EXPECT_EQ(order, (std::vector<std::string>{"own", "app", "old", "own"}));
}

TEST_F(NamedCallsTest, ABranchBelongsToTheObjectInUseWhileThatIsServed) {
  const auto pulled = [&] {
    const Ask asked = ask({"PARLEY.PULL"});
    client.session.answer(encode_outcome({.branch = 7}));
    client.session.output().clear();
    return asked.served == nullptr ? "own" : asked.served->name;
  };
  EXPECT_EQ(pulled(), "own");
  EXPECT_EQ(client.say("PARLEY.USE old\r\nPARLEY.PUSH\r\n"),
            "+OK\r\n-ERR no branch: PARLEY.PULL first\r\n");
  EXPECT_EQ(pulled(), "old");
  EXPECT_EQ(ask({"PARLEY.INVOKE", "add"}).value, encode_call(InvokeCall{7, to_bytes("add")}));
  client.session.answer(encode_outcome({.value = to_bytes("1")}));
  EXPECT_EQ(client.say(""), "$1\r\n1\r\n");
  client.facts.served.erase("old");
  EXPECT_THAT(client.say("PARLEY.PUSH\r\n"), StartsWith("-NOTSERVED"));
  client.say("RESET\r\n");
  EXPECT_EQ(pulled(), "own");
}

}  // namespace
}  // namespace parley::resp::named_calls_test

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/words.h"

#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"

namespace parley::properties {
namespace {

// Goal: a slip of the pen does not keep a node busy for days.
TEST(PropertiesWordsTest, AnInputHasAMillionNumbersAtMost) {
  const Protocols protocols = interpret(program_source("two_phase_commit_tokens"));
  const AgentPorts ports{protocols};
  EXPECT_TRUE(read_input(ports, "Receive_each({5, 11..1000009})", {}).ok());
  const Result<InputCall> more = read_input(ports, "Receive_each({5, 11..1000010})", {});
  ASSERT_FALSE(more.ok());
  EXPECT_NE(more.error().message.find("at most 1000000 numbers"), std::string::npos);
  EXPECT_FALSE(read_input(ports, "Receive_each({1..18446744073709551615})", {}).ok());
}

TEST(PropertiesWordsTest, ComponentsAreCalledByTheirNames) {
  const SourceText source{"x.pf",
                          "protocol P { interface { callback In(addrset all); Out(addrset all); }\n"
                          "  properties { addrset S; } bindings { on In(all): S := all;\n"
                          "    on update S(assign all): Out(all); } }"};
  const Protocols protocols = interpret(source);
  const AgentPorts ports{protocols};
  const std::vector<std::string> names = {"a", "b", "c"};
  const Result<InputCall> call = read_input(ports, "In({c, a})", names);
  ASSERT_TRUE(call.ok());
  EXPECT_EQ(words_of_output(ports, PortId{0}, call->arguments, names), "Out({a, c})");
  EXPECT_FALSE(read_input(ports, "In({a, d})", names).ok());
}

}  // namespace
}  // namespace parley::properties

// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/words.h"

#include "tests/unit/lang/mommie/compiled.h"

namespace parley::mommie {
namespace {

class WordsTest : public testing::Test {
 protected:
  const Program program_ = compiled(R"(PROGRAM P;
    TYPE Colour = { red, green };
    RECORD Order { Principal by; Int slot; Bytes op; }
    ROLE R : {} {
      INPUT call(Bytes op);
      INPUT all(Order order, Set<Colour> colours, Seq<Int> numbers, Map<Principal, Nat> weights,
                Option<Bool> option);
    })");
  const std::vector<std::string> principals_{"r1", "r-2"};
  const Vocabulary vocabulary_{program_, principals_};
  const std::vector<Signature>& inputs_ = program_.roles[0].inputs;

  /// The call as it is written again, or the first fault.
  std::string again(const std::string& words) const {
    Diagnostics faults;
    const auto call = read_call(vocabulary_, inputs_, {"input", words}, faults);
    if (!call) return faults.sorted().front().message;
    return words_of(vocabulary_, inputs_[call->index], call->values);
  }
};

TEST_F(WordsTest, WhatIsWrittenIsReadAgain) {
  const std::string all =
      "all(Order(r1, -3, \"a \\\"b\\\"\"), {red, green}, << -1, 2>>, [r1 -> 2], SOME(TRUE))";
  EXPECT_EQ(again(all), all);
  EXPECT_EQ(again("all(Order(r1,0,\"\"),{},<<>>,[],NONE)"),
            "all(Order(r1, 0, \"\"), {}, <<>>, [], NONE)");
  EXPECT_EQ(again("call(HEX(\"00ff\"))"), "call(HEX(\"00ff\"))");
}

TEST_F(WordsTest, AFaultSaysWhatWasExpected) {
  EXPECT_EQ(again("cal(\"x\")"), "expected 'call' or 'all', found 'cal'");
  EXPECT_EQ(again("call(7)"), "expected a value of type Bytes, found '7'");
  EXPECT_EQ(again("call(-7)"), "expected a value of type Bytes, found '-7'");
  EXPECT_EQ(again("call()"), "expected a value of type Bytes, found ')'");
  EXPECT_EQ(again("call(\"x\") more"), "expected nothing more, found 'more'");
  EXPECT_EQ(again("call(\"x\""), "expected ')', found the end");
  EXPECT_EQ(again("all(Order(r3, 0, \"\"), {}, <<>>, [], NONE)"),
            "expected 'r1' or 'r-2', found 'r3'");
}

}  // namespace
}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
//
// Histories in the forms that Jepsen writes. In each, `?` stands for the value of the last read,
// so that the same text is tested with a correct and with a wrong value.
#include <gtest/gtest.h>

#include <string>

#include "apps/lab/history/check.h"

namespace parley::history::jepsen_files_test {
namespace {

Verdict verdict_of(std::string text, char read, Model model) {
  text[text.find('?')] = read;
  Diagnostics faults;
  Reader reader{faults};
  for (const char byte : text) reader.feed({&byte, 1});
  Problem problem = understand(reader.finish(), model, faults);
  for (const Diagnostic& fault : faults.sorted()) ADD_FAILURE() << fault.message;
  return check(problem, {}).verdict;
}

/// The last read may return 2, but not 3.
void expect_read(const std::string& text, Model model = Model::Register) {
  std::string windows = "\xEF\xBB\xBF";
  for (const char byte : text) windows += byte == '\n' ? "\r\n" : std::string(1, byte);
  for (const std::string& saved : {text, windows}) {
    EXPECT_EQ(verdict_of(saved, '2', model), Verdict::Linearizable);
    EXPECT_EQ(verdict_of(saved, '3', model), Verdict::Violated);
  }
}

TEST(JepsenFilesTest, JsonLinesMayHaveANemesisUnknownMembersAndDecreasingTimes) {
  expect_read(R"({"index":0,"time":9,"process":0,"type":"invoke","f":"write","value":2,"tim":1}
{"index":1,"time":8,"process":"nemesis","type":"info","f":"cut","value":{"n1":["n2"]}}
{"index":2,"time":7,"process":0,"type":"info","f":"write","value":{"at":0.5},"error":[1e3,{}]}
{"index":3,"time":9,"process":5,"type":"invoke","f":"read","value":null,"node":{"a":"}"}}
{"index":4,"time":9,"process":5,"type":"ok","f":"read","value":?,"latency":NaN})");
}

TEST(JepsenFilesTest, AJsonArrayMayBeIndented) {
  expect_read(R"([
  {
    "process": 0, "type": "invoke", "f": "write",
    "value": 2
  },
  {"process": 1, "type": "invoke", "f": "read"}, {"process": 1, "type": "ok", "f": "read",
   "value": ?}
]
)");
}

TEST(JepsenFilesTest, AJsonArrayOnOneLineMayExceedTheLimitOfALine) {
  std::string text = R"([{"process":0,"type":"invoke","f":"write","value":2},)";
  while (text.size() <= line_size_max) text += R"({"process":"nemesis","type":"info","f":"x"},)";
  expect_read(text + R"({"process":1,"type":"invoke","f":"read"},)" +
              R"({"process":1,"type":"ok","f":"read","value":?}])");
}

TEST(JepsenFilesTest, EdnMayHaveTagsCommentsSetsAndExceptions) {
  const std::string events = R"edn({:type :invoke, :f :write, :value 2, :time 20, :process 0}
; A comment with a { and a ".
#jepsen.history.Op{:type :info, :f :start, :process :nemesis, :value [:isolated {"n1" #{"n2"}}]}
{:type :info, :f :write, :value 2, :time 10, :process 0, ; }
 :exception #error {:via [{:type java.io.IOException, :at [a.b$c invoke "b.clj" 1]}],
                    :data {[1 2] 1/2, :char \}, :id #uuid "0-1", :re #"\d+", :big ##Inf},
                    :in #object[java.lang.Thread 0x1f "a \" }"]}}
{:type :invoke, :f :write, :value 3, :process 1} {:type :fail, :f :write, :process 1}
{:type :invoke, :f :read, :value nil, :process 5}
{:type :ok, :f :read, :value ?N, :process 5})edn";
  expect_read(events);
  expect_read('[' + events + ']');
  expect_read("; A list.\n(" + events + ")\n");
}

TEST(JepsenFilesTest, TheTextFormHasOneEventPerLine) {
  expect_read(
      "0\t:invoke\t:write\t1\n"
      "0\t:ok\t:write\t1\n"
      ":nemesis\t:info\t:start\tCut off {\n"
      "0\t:invoke\t:cas\t[1 2]\n"
      "0\t:info\t:cas\t[1 2]\tindeterminate: \"timeout\n"
      "INFO  jepsen.util - 1\t:invoke\t:read\tnil\n"
      "1   :ok   :read   ?\n");
}

TEST(JepsenFilesTest, PairsNameIndependentRegisters) {
  expect_read(R"({:process 0, :type :invoke, :f :write, :value [7 1]}
{:process 0, :type :ok, :f :write, :value [7 1]}
{:process 0, :type :invoke, :f :cas, :value [7 [1 2]]}
{:process 0, :type :ok, :f :cas, :value [7 [1 2]]}
{:process 0, :type :invoke, :f :write, :value [8 3]}
{:process 0, :type :ok, :f :write, :value [8 3]}
{:process 0, :type :invoke, :f :read, :value [7 nil]}
{:process 0, :type :ok, :f :read, :value [7 ?]})");
}

TEST(JepsenFilesTest, MicroOperationsAreATransaction) {
  expect_read(R"({:process 0, :type :invoke, :f :txn, :value [[:w :x 2] [:w :y 3]]}
{:process 0, :type :ok, :f :txn, :value [[:w :x 2] [:w :y 3]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:r :x nil]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y 3] [:r :x ?]]})",
              Model::KeyValue);
}

}  // namespace
}  // namespace parley::history::jepsen_files_test

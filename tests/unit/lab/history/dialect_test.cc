// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/dialect.h"

#include <gtest/gtest.h>

#include "apps/lab/history/check.h"

namespace parley::history {
namespace {

/// One process that calls the methods, one after the other, and is answered so.
Verdict judged(std::string_view type,
               const std::vector<std::pair<std::string_view, std::string_view>>& calls,
               std::string_view variant = {}) {
  const Dialect& dialect = *dialect_of(type, variant);
  Diagnostics faults;
  Reader reader{faults};
  for (const auto& [method, described] : calls) {
    Event event = *dialect.asked(method);
    reader.feed(as_json_line(event));
    std::optional<Value> answer = dialect.told(event, described);
    event.type = EventType::Ok;
    event.value = std::move(answer);
    reader.feed(as_json_line(event));
  }
  Problem problem = understand(reader.finish(), dialect.model, faults);
  EXPECT_FALSE(faults.has_errors());
  return check(problem, {}).verdict;
}

TEST(DialectTest, KeysAndValues) {
  EXPECT_EQ(judged("kv", {{"get x", "(nil)"},
                          {"set x 5", "OK"},
                          {"incr x", "(integer) 6"},
                          {"get x", "\"6\""},
                          {"cas x 6 seven", "(integer) 1"},
                          {"cas x 6 8", "(integer) 0"},
                          {"get x", "\"seven\""},
                          {"del x", "(integer) 1"}}),
            Verdict::Linearizable);
  EXPECT_EQ(judged("kv", {{"set x 5", "OK"}, {"get x", "(nil)"}}), Verdict::Violated);
  EXPECT_EQ(judged("kv", {{"incr n", "(integer) 2"}}), Verdict::Violated);
}

TEST(DialectTest, ARegisterIsWrittenOnce) {
  EXPECT_EQ(
      judged("register", {{"get", "(unwritten)"}, {"put a", "a"}, {"put b", "a"}, {"get", "a"}}),
      Verdict::Linearizable);
  EXPECT_EQ(judged("register", {{"put a", "a"}, {"put b", "b"}}), Verdict::Violated);
  EXPECT_EQ(judged("register", {{"put a", "a"}, {"get", "(unwritten)"}}), Verdict::Violated);
}

TEST(DialectTest, AQueueGivesEachValueOnce) {
  EXPECT_EQ(judged("queue", {{"push a", "1"}, {"push b", "2"}, {"pop", "a"}, {"pop", "b"}}),
            Verdict::Linearizable);
  EXPECT_EQ(judged("queue", {{"push a", "1"}, {"pop", "a"}, {"pop", "a"}}), Verdict::Violated);
}

TEST(DialectTest, AListOfKvLosesRepeatsAndReordersNothing) {
  const auto popped = [](std::string_view first, std::string_view second) {
    return judged("kv",
                  {{"rpush list 1", "(integer) 1"},
                   {"rpush list 2", "(integer) 2"},
                   {"blmove list taken left right 0", first},
                   {"blpop empty list 0", second}},
                  "queues");
  };
  EXPECT_EQ(popped("\"1\"", "1) \"list\"\n2) \"2\""), Verdict::Linearizable);
  EXPECT_EQ(popped("\"1\"", "(nil)"), Verdict::Violated);
  EXPECT_EQ(popped("\"1\"", "1) \"list\"\n2) \"1\""), Verdict::Violated);
  EXPECT_EQ(popped("\"2\"", "1) \"list\"\n2) \"1\""), Verdict::Violated);
}

TEST(DialectTest, AScriptOfKvWritesAllOfItsKeysOrNone) {
  const auto methods = dialect_of("kv", "collections")->methods;
  const std::string_view script = *std::ranges::find_if(
      methods, [](std::string_view method) { return method.find("rpush") < method.size(); });
  const auto read = [&](std::string_view count) {
    return judged("kv", {{script, "(integer) 1"}, {"get count", count}}, "collections");
  };
  EXPECT_EQ(read("\"1\""), Verdict::Linearizable);
  EXPECT_EQ(read("(nil)"), Verdict::Violated);
  EXPECT_EQ(read("(error) ERR 1"), Verdict::Violated);
}

TEST(DialectTest, WhatHistoriesDoNotKnowIsNotAsked) {
  EXPECT_EQ(dialect_of("lock"), nullptr);
  EXPECT_FALSE(dialect_of("kv")->asked("mget x y"));
  EXPECT_FALSE(dialect_of("register")->asked("take"));
  EXPECT_FALSE(dialect_of("queue")->asked("len"));
  for (const char* type : {"kv", "register", "queue"}) {
    for (const std::string_view method : dialect_of(type)->methods) {
      EXPECT_TRUE(dialect_of(type)->asked(method)) << method;
    }
  }
}

}  // namespace
}  // namespace parley::history

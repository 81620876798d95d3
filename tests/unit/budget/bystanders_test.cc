// SPDX-License-Identifier: Apache-2.0
//
// The cost of an operation does not depend on bystanders, and the indexes and caches that make it
// so change no result. Nothing is timed.
#include "tests/unit/budget/bystanders.h"

#include "apps/kv/command_words.h"
#include "apps/kv/subscriptions.h"
#include "core/base/prng.h"
#include "tests/unit/budget/allocations.h"
#include "tests/unit/budget/replica_pair.h"

namespace parley::kv::bystanders_test {
namespace {

TEST(BystandersTest, TenTimesAsManyCostAboutTheSame) {
  for (const examples::BystanderCase& example : examples::bystander_cases) {
    SCOPED_TRACE(example.name);
    const auto cost_with = [&](std::size_t count) {
      examples::BystanderStore store{example, count};
      const std::size_t before = allocated_total;
      // Buffers and pools grow only now and then, so a single operation says little.
      for (int i = 0; i < 100; ++i) store.operate();
      const auto outcome = store.operate();
      const std::size_t bytes = allocated_total - before;
      EXPECT_EQ(print_reply(outcome.last_reply), example.last_reply);
      return std::pair{outcome.steps, bytes};
    };
    const auto [few_steps, few_bytes] = cost_with(200);
    const auto [many_steps, many_bytes] = cost_with(2'000);
    EXPECT_LE(many_steps, 2 * few_steps);
    EXPECT_LE(many_bytes, 2 * few_bytes);
  }
}

TEST(BystandersTest, SkippingPatternsMissesNoMatch) {
  Prng random{1};
  const auto draw = [&] {
    constexpr std::string_view letters = "aaabb!Z\xFF*?[]\\";
    std::string text(random.below(5), ' ');
    for (char& c : text) c = letters[random.below(letters.size())];
    return text;
  };
  ReplicaPair scanning{version_with_users};
  ReplicaPair indexed{version_with_independent_costs};
  resp::Subscriptions port;
  for (std::uint64_t i = 1; i <= 1'500; ++i) {
    const std::string pattern = draw();
    const std::string channel = draw();
    // The lease of the second node ends now and then.
    const Command report{i * 500,
                         {"parley.subscribers", random.below(8) == 0 ? "b" : "a", "1",
                          std::to_string(i), random.below(40) == 0 ? "replace" : "update", "p",
                          pattern, std::to_string(random.below(3))}};
    for (const Bytes& method :
         {encode_command(report), encode_command({i * 500, {"publish", channel, "text"}})})
      ASSERT_EQ(indexed.apply(method), scanning.apply(method)) << i;
    if (i % 200 == 0) port.leave(1);
    port.subscribe(1, resp::Subscriptions::patterns, pattern);
    std::size_t matching = 0;
    for (const std::string& each : port.names(resp::Subscriptions::patterns))
      matching += resp::matches(each, channel) ? 1 : 0;
    ASSERT_EQ(port.receivers_of(channel), matching) << i;
  }
}

TEST(BystandersTest, OtherPatternsDoNotUseUpThePortsBudget) {
  resp::Subscriptions port;
  for (int i = 0; i < 5'000; ++i)
    port.subscribe(1, resp::Subscriptions::patterns, "room:" + std::to_string(i) + ":*");
  for (int i = 0; i < 5'000; ++i) ASSERT_EQ(port.receivers_of("room:77:news"), 1U);
}

TEST(BystandersTest, AKeptCallbackRemembersNothing) {
  constexpr std::pair<const char*, const char*> libraries[] = {
      {"local n = 0", "n = n + 1 return n"},
      {"local a, b, c = nil, false, 1",
       "local old = {type(a), type(b), c} a, b, c = {}, 1, nil return old"},
      {"local n = 0 local function add(k) n = n + 1 return k > 0 and add(k - 1) or n end",
       "return add(2)"},
      {"local function g() return 1 end", "local old = g() g = function() return 2 end return old"},
      {"local t = {}", "t[#t + 1] = 1 return #t"},
      {"local t = {n = 0} local function g() t.n = t.n + 1 return t.n end", "return g()"},
      {"local g = string.gmatch('abc', '.')", "return g()"},
      {"local g = coroutine.wrap(function() for i = 1, 9 do coroutine.yield(i) end end)",
       "return g()"},
      {"local n = 0", "n = n + 1 error('failed ' .. n)"},
      {"local r, call = redis, redis.call", "return {r.call('incr', 'k'), call('incr', 'k')}"},
      {"cjson.encode_number_precision(3)",
       "local text = cjson.encode(1 / 3) cjson.encode_number_precision(5) return text"},
      {"local function g() end tostring(g)", "return {tostring({}), tostring(g)}"},
      {"local n = math.random(999)", "return {n, math.random(999)}"},
      {"", "return KEYS"}};
  for (const auto& [variables, body] : libraries) {
    ReplicaPair rerun{version_with_users};
    ReplicaPair kept{version_with_independent_costs};
    const std::string load = std::string{R"(function load "#!lua name=l\n)"} + variables +
                             " redis.register_function('f', function() " + body + " end)\"";
    for (ReplicaPair* store : {&rerun, &kept}) ASSERT_EQ(store->say(load), "\"l\"");
    for (const char* line : {"fcall f 0", "fcall f 0", "eval 'return 1' 1 k", "fcall F 0"})
      EXPECT_EQ(kept.say(line), rerun.say(line)) << body;
  }
}

class NoCommands final : public script::CommandRunner {
  CommandReply run(Words /*words*/) override { return {}; }
  bool knows(std::string_view /*name*/) const override { return false; }
};

TEST(BystandersTest, AKeptCallbackHasTheSameBudget) {
  script::Interpreter interpreter;
  NoCommands commands;
  const script::Script function{.sha = "1",
                                .body =
                                    "for i = 1, 100050 do end redis.register_function('f', "
                                    "function() for i = 1, 100100 do end end)",
                                .function = "f",
                                .may_be_kept = true};
  script::Budget budgets[] = {{}, {}, {.steps_allowed = 150'000}};
  for (script::Budget& budget : budgets) interpreter.run({function, {}, {}, 0, commands}, budget);
  EXPECT_EQ(budgets[1].steps, budgets[0].steps);
  EXPECT_EQ(budgets[2].excess, script::Excess::Steps);
}

TEST(BystandersTest, ScriptsStayCompiledAsFarAsTheyFit) {
  constexpr int scripts = 80;
  const std::string text(std::size_t{256} << 10, 'x');
  for (const auto& [memory, recompiled_max] :
       {std::pair{script::memory_max, 0}, {script::memory_budget(0), scripts * 7 / 8}}) {
    script::Interpreter interpreter;
    int compiled = 0;
    for (int i = 0; i < 2 * scripts; ++i) {
      const std::string name = std::to_string(i % scripts);
      script::Budget budget{.memory = memory};
      ASSERT_FALSE(interpreter.compile(
          {name, std::string{"return '"}.append(text).append(name) + "'"}, budget));
      compiled += budget.allocation_steps > text.size() ? 1 : 0;
    }
    EXPECT_LE(compiled, scripts + recompiled_max);
  }
}

TEST(BystandersTest, OnlyALoggedReadRemovesExpiredFields) {
  std::string expiring = "hsetex h px 9 fields 2000";
  for (int i = 0; i < 2'000; ++i) expiring.append(" ").append(std::to_string(i)).append(" 1");
  for (const std::string read : {"hgetall h", "hvals h", "hrandfield h", "hscan h 0 count 9999"}) {
    ReplicaPair earlier{version_with_users};
    ReplicaPair store{version_with_independent_costs};
    for (ReplicaPair* each : {&earlier, &store}) {
      each->say("hset h kept 1");
      each->say(expiring);
      each->now_ms += 10;
      EXPECT_EQ(each->say("eval \"return redis.call('hrandfield', 'h')\" 0"), "\"kept\"");
    }
    EXPECT_TRUE(store.say(read).starts_with("(error) TICK")) << read;
    EXPECT_EQ(store.say("parley.tick " + read), earlier.say(read));
    EXPECT_EQ(store.say(read), earlier.say(read));
    EXPECT_LT(store.leader.memory_used(), 1'000U);
  }
}

}  // namespace
}  // namespace parley::kv::bystanders_test

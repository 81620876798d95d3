// SPDX-License-Identifier: Apache-2.0
//
// What Lua code can do, and what it cannot. The expected replies are those of Redis 7.0.
#include "plugins/object/kv/script/interpreter.h"
#include "tests/unit/plugins/object/kv_script_fixture.h"

namespace parley::kv::lua_test {
namespace {

struct Case {
  const char* script;
  const char* reply;
};

class NoCommands final : public script::CommandRunner {
 public:
  CommandReply run(Words /*words*/) override { return ok_reply(); }
  bool knows(std::string_view /*name*/) const override { return false; }
};

/// Runs the script on what is left of a budget.
script::Excess excess_of(std::string_view source, script::Budget budget) {
  NoCommands commands;
  script::Interpreter{}.run({{"sha", source}, {}, {}, 1, commands}, budget);
  return budget.excess;
}

TEST_F(KvScriptTest, ValuesAreConvertedAsInRedis) {
  const Case cases[] = {
      {"return {3.9, true, false, 'a', nil, 5}",
       "1) (integer) 3\n2) (integer) 1\n3) (nil)\n4) \"a\""},
      {"return redis.status_reply('a\\r\\nb')", "a  b"},
      {"return redis.error_reply('x')", "(error) ERR x"},
      {"return redis.error_reply('-MY x')", "(error) MY x"},
      {"return redis.call('get', 'none') == false", "(integer) 1"},
      {"redis.setresp(3) return redis.call('get', 'none') == nil", "(true)"},
      {"redis.call('set', 'a', 0.1) return redis.call('get', 'a')", "\"0.10000000000000001\""},
      {"return redis.call('ping').ok", "\"PONG\""},
      {"return select(2, pcall(redis.call, 'x'))",
       "\"ERR Unknown Redis command called from script\""},
      {"redis.call('hset', 'h', 'f', 'v') return redis.call('hgetall', 'h')[2]", "\"v\""},
      {"redis.setresp(3) return redis.call('hgetall', 'h').map.f", "\"v\""},
      {"redis.call('zadd', 'z', 1.5, 'm') return redis.call('zrange', 'z', 0, 0, 'withscores')[2]",
       "\"1.5\""},
      {"return redis.sha1hex('')", "\"da39a3ee5e6b4b0d3255bfef95601890afd80709\""}};
  for (const Case& each : cases) EXPECT_EQ(eval(each.script), each.reply) << each.script;
  EXPECT_MENTIONS(eval("local a = {} a[1] = a return a"), "reached lua stack limit");
}

TEST_F(KvScriptTest, TheLibrariesAgreeWithRedis) {
  for (const char* condition :
       {R"(cjson.encode({'a/\n', {}, {k = cjson.null}}) == '["a\\/\\n",{},{"k":null}]')",
        R"(cjson.encode({1, 0.1, 1e15}) == '[1,0.1,1e+15]')",
        R"(cjson.decode('{"a": ["\\ud83d\\ude00", -1.5e2]}').a[1] == '\240\159\152\128')",
        R"(select(2, pcall(cjson.decode, '[1 2]')):find('found T_NUMBER at character 4'))",
        R"(not pcall(cjson.encode, {[1] = 1, [100] = 2}) and not pcall(cjson.encode, 0 / 0))",
        R"(cmsgpack.pack({1, -33, 256, 1.5}) == '\148\1\208\223\205\1\0\202\63\192\0\0')",
        R"(cmsgpack.unpack(cmsgpack.pack({k = {-2 ^ 40}})).k[1] == -2 ^ 40)",
        R"(not pcall(cmsgpack.unpack, '\221\255\255\255\255'))",
        R"(struct.pack('>I2sb', 258, 'a', -1) == '\1\2a\0\255' and struct.size('!bdi3') == 21)",
        R"(struct.unpack('Bc0', '\2xyz') == 'xy' and not pcall(struct.unpack, 'i', 'a'))",
        R"(bit.tohex(bit.bxor(-1, 15), -4) == 'FFF0' and bit.arshift(-8, 33) == -4)",
        R"(('a (b(c)) d'):match('%b()') == '(b(c))' and ('k=v'):gsub('(%w)=(%w)', '%2%1') == 'vk')",
        R"(select(2, ('THE (x) y'):gsub('%f[%a]%a+', {})) == 3 and ('aab'):find('(a)%1-b') == nil)",
        R"(('a.b'):find('.', 1, true) == 2 and ('ab'):rep(3) == 'ababab')",
        R"(coroutine.wrap(function(a) coroutine.yield(a + 1) end)(1) == 2)",
        R"(loadstring('return 7')() == 7 and rawget(_G, 'redis') == redis and next(bit))"}) {
    EXPECT_EQ(eval(std::string{"return ("} + condition + ") and 1"), integer(1)) << condition;
  }
}

TEST_F(KvScriptTest, AScriptReachesNothingOutsideOfItself) {
  for (const char* name : {"io", "debug", "package", "require", "dofile", "loadfile", "print",
                           "newproxy", "getfenv", "setfenv"}) {
    EXPECT_MENTIONS(eval(std::string{"return "} + name), "nonexistent global variable");
  }
  EXPECT_EQ(eval("return os.execute or os.exit or os.getenv or os.remove or os.time"), nil);
  EXPECT_EQ(eval("return loadstring(string.dump(function() end))"), nil);
  EXPECT_MENTIONS(eval("\033Lua"), "bytecode cannot be loaded");
}

TEST_F(KvScriptTest, ScriptsOfValkeyRun) {
  for (const char* script :
       {"return server.call('incr', 'n')",
        "local began = os.clock() while os.clock() - began < 0.001 do end return 1"}) {
    EXPECT_EQ(eval(script), integer(1)) << script;
  }
}

TEST_F(KvScriptTest, AScriptLeavesNothingToTheNext) {
  for (const char* change :
       {"x = 1", "rawset(_G, 'x', 1)", "string.len = nil", "table.insert(redis, 1)",
        "setmetatable(_G, nil)", "getmetatable(_G).__index = {}", "getmetatable('').__index.x = 1",
        "select(2, pairs(math)).x = 1", "loadstring('x = 1')()",
        "coroutine.wrap(function() loadstring('x = 1')() end)()"}) {
    EXPECT_MENTIONS(eval(change), "Attempt to modify a readonly table") << change;
  }
  eval("cjson.encode_number_precision(2) redis.setresp(3) tostring({}) KEYS[1] = 1");
  EXPECT_EQ(eval("return cjson.encode(1.234) .. tostring({}) .. #KEYS .. "
                 "tostring(redis.call('get', 'a'))"),
            text("1.234table: 0x000000010false"));
}

TEST_F(KvScriptTest, RandomNumbersDependOnlyOnTheState) {
  const KeyValues before = leader;
  const std::string first = eval("return math.random(1e9)");
  EXPECT_NE(eval("return math.random(1e9)"), first);
  leader = follower = before;
  EXPECT_EQ(eval("return math.random(1e9)"), first);
}

TEST_F(KvScriptTest, DeepRecursionAndOddErrorsAreOrdinaryErrors) {
  const Case cases[] = {
      {"local function f() return 1 + f() end f()", "stack overflow"},
      {"local function f() return ('a'):gsub('a', f) end f()", "stack overflow"},
      {"local function f() return coroutine.wrap(f)() end f()", "stack overflow"},
      {"return ('a'):rep(1e5):find(('a?'):rep(1e5))", "pattern too complex"},
      {"cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e5))", "too many nested"},
      {"cmsgpack.unpack(('\\145'):rep(1e5))", "nested too deeply"},
      {"unpack({}, -2 ^ 31, 2 ^ 31 - 1)", "too many results"},
      {"error({})", "ERR unknown error"},
      {"coroutine.yield()", "attempt to yield"}};
  for (const Case& each : cases) EXPECT_MENTIONS(eval(each.script), each.reply) << each.script;
}

TEST(LuaBudgetTest, NoScriptEscapesTheLimitOnInstructions) {
  for (const char* source :
       {"while true do end", "while true do pcall(function() while true do end end) end",
        "xpcall(function() while true do end end, function() while true do end end)",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "local function f() for i = 1, 9 do coroutine.wrap(f)() end end while true do pcall(f) end",
        "while true do pcall(redis.call, 'ping') end", "load(function() return ' ' end)",
        "(('a'):rep(99)):find(('a*'):rep(30) .. 'b')", "table.insert({}, -2 ^ 31 + 1, 1)",
        "local t = {} for i = 1, 2e4 do t[i] = -i end table.sort(t)",
        "local a = {} for i = 1, 50 do a = {a, a} end return a",
        "local a = {} for i = 1, 50 do a = {a, a} end cjson.encode(a)",
        "local a = {} for i = 1, 50 do a[i] = a end cmsgpack.pack(a)"}) {
    EXPECT_EQ(excess_of(source, {.steps = script::steps_max - 500'000}), script::Excess::Steps)
        << source;
  }
}

TEST(LuaBudgetTest, NoScriptEscapesTheLimitOnMemory) {
  for (const char* source : {"pcall(string.rep, 'x', 1e18)",
                             "local s = ('x'):rep(1e7) pcall(loadstring('local s = ... return s' "
                             ".. (' .. s'):rep(30)), s)"}) {
    EXPECT_EQ(excess_of(source, {}), script::Excess::Memory) << source;
  }
}

TEST(LuaBudgetTest, AProcessThatRunsOutOfMemoryExceedsTheBudget) {
  class FailingCommands final : public script::CommandRunner {
    CommandReply run(Words /*words*/) override { throw std::bad_alloc{}; }
    bool knows(std::string_view /*name*/) const override { return true; }
  } commands;
  for (const char* source :
       {"redis.call('x')", "pcall(redis.call, 'x')", "xpcall(function() redis.call('x') end, type)",
        "coroutine.resume(coroutine.create(function() redis.call('x') end))"}) {
    script::Budget budget;
    script::Interpreter{}.run({{"sha", source}, {}, {}, 1, commands}, budget);
    EXPECT_EQ(budget.excess, script::Excess::Memory) << source;
  }
}

TEST(LuaBudgetTest, TheHostsClockStopsAScriptThatIsWithinItsInstructions) {
  const char* const source = "for i = 1, 1000 do end";
  const ProcessorClock late = [] { return 2 * script::time_max; };
  EXPECT_EQ(excess_of(source, {}), script::Excess::None);
  EXPECT_EQ(excess_of(source, {.clock = late}), script::Excess::Time);
}

}  // namespace
}  // namespace parley::kv::lua_test

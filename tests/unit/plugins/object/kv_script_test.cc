// SPDX-License-Identifier: Apache-2.0
//
// Scripts as commands of the store: what is logged, batches, transactions and the quota.
#include "plugins/object/kv/script/interpreter.h"
#include "tests/unit/plugins/object/kv_script_fixture.h"

namespace parley::kv::script_test {
namespace {

constexpr const char* increment = "return redis.call('incr', 'n')";
/// Exceeds the budget for memory at once.
constexpr const char* greedy = "redis.call('incr', 'n') return string.rep('x', 1e9)";

TEST_F(KvScriptTest, TheLogHoldsTheWritesAndNotTheReadsOrTheArguments) {
  const std::string script =
      "redis.call('get', ARGV[1]) return redis.call('set', KEYS[1], 'value')";
  say("SCRIPT LOAD \"" + script + '"');
  EXPECT_EQ(call({"EVALSHA", script::sha1_hex(script), "1", "written", "consulted"}), ok);
  EXPECT_NE(text_of(logged).find("written"), std::string::npos);
  EXPECT_EQ(text_of(logged).find("consulted"), std::string::npos);
  EXPECT_FALSE(leader.needs_preparing(logged));
  EXPECT_FALSE(leader.reads_only(logged));
}

TEST_F(KvScriptTest, ApplyRefusesAScriptThatWasNotPrepared) {
  const Bytes before = snapshot_of(follower);
  EXPECT_MENTIONS(follower.describe(follower.apply(encode_command({0, {"EVAL", increment, "0"}}))),
                  "scripts need a backend");
  EXPECT_EQ(snapshot_of(follower), before);
}

TEST_F(KvScriptTest, AnEarlierClusterVersionDoesNotKnowScripts) {
  leader.set_cluster_version(3);
  follower.set_cluster_version(3);
  EXPECT_MENTIONS(eval(increment), "unknown command 'EVAL'");
}

TEST_F(KvScriptTest, EffectsApplyOnlyToTheStateThatTheScriptRead) {
  eval(increment);
  EXPECT_MENTIONS(follower.describe(follower.apply(logged)), "TRYAGAIN");
  EXPECT_EQ(say("GET n"), text("1"));
}

TEST_F(KvScriptTest, DamagedEffectsAreHarmless) {
  const KeyValues before = follower;
  eval("redis.call('set', 'a', 1) return redis.call('incr', 'a')");
  for (std::size_t at = 0; at < logged.size(); ++at) {
    for (const int byte : {0x00, 0x03, 0x7F, 0xFF}) {
      Bytes damaged = logged;
      damaged[at] = static_cast<std::uint8_t>(byte);
      EXPECT_TRUE(decode_command_reply(KeyValues{before}.apply(damaged)).has_value());
    }
  }
}

TEST_F(KvScriptTest, ARuntimeErrorKeepsEarlierWritesAndAnExceededBudgetDoesNot) {
  EXPECT_MENTIONS(eval("redis.call('incr', 'n') error('stop')"),
                  "ERR user_script:1: stop script: ");
  EXPECT_MENTIONS(eval(greedy), "bytes of memory. Nothing was applied");
  EXPECT_EQ(say("GET n"), text("1"));
}

TEST_F(KvScriptTest, ExpiryAndRandomWritesAreTheSameOnAllReplicas) {
  eval("for i = 1, 100 do redis.call('set', i, i, 'px', i) end");
  now_ms += 50;
  EXPECT_EQ(eval("redis.pcall('incrby', 'n', 'x') return redis.call('dbsize')"), integer(50));
  eval(
      "for i = 1, 20 do redis.call('sadd', 's', math.random(1000)) end "
      "redis.call('srandmember', 's') redis.call('set', 'p', redis.call('spop', 's'))");
  EXPECT_EQ(eval("return redis.call('sismember', 's', redis.call('get', 'p'))"), integer(0));
}

TEST_F(KvScriptTest, AScriptStartsInItsCallersDatabaseAndMaySelectAnother) {
  call({"PARLEY.DB", "3", "EVAL",
        "redis.call('incr', 'n') redis.call('select', 4) redis.call('set', 'n', 7)", "0"});
  EXPECT_EQ(say("PARLEY.DB 3 GET n"), text("1"));
  EXPECT_EQ(say("PARLEY.DB 4 GET n"), text("7"));
  EXPECT_EQ(say("GET n"), nil);
}

TEST_F(KvScriptTest, TheCommandsOfABatchSeeEachOtherAndFailAlone) {
  const std::string replies =
      together({"PARLEY.BATCH"}, {{"EVAL", increment, "0"},
                                  {"INCR", "n"},
                                  {"EVAL", "error('x')", "0"},
                                  {"PARLEY.DB", "0", "EVALSHA", script::sha1_hex(increment), "0"}});
  EXPECT_MENTIONS(replies, "2) (integer) 2\n3) (error) ERR user_script:1: x");
  EXPECT_MENTIONS(replies, "4) (integer) 3");
}

TEST_F(KvScriptTest, ABatchEndsAfterAScriptThatExceededItsBudget) {
  const std::string replies =
      together({"PARLEY.BATCH"},
               {{"INCR", "n"}, {"EVAL", greedy, "0"}, {"EVAL", increment, "0"}, {"INCR", "n"}});
  EXPECT_TRUE(replies.ends_with("Nothing was applied")) << replies;
  EXPECT_EQ(say("GET n"), text("1"));
}

TEST_F(KvScriptTest, AScriptCannotMakeItsBatchOrThePortRepeatIt) {
  for (const CommandReply& repeated : {search_too_long(), reply_too_large(), time_not_logged()}) {
    const std::string& message = std::get<CommandReply::Failure>(repeated.value).text;
    const std::string replies = together(
        {"PARLEY.BATCH"}, {{"GET", "a"}, {"EVAL", "return {err = ARGV[1]}", "0", message}});
    EXPECT_MENTIONS(replies, "2) (error) ERR ");
  }
}

TEST_F(KvScriptTest, EffectsStayWithinTheSizeThatTheBackendTakes) {
  size_max = 10'000;
  const Line large{"EVAL", "redis.call('set', 'a', string.rep('x', ARGV[1]))", "0", "6000"};
  EXPECT_EQ(together({"PARLEY.BATCH"}, {large, large}), "1) (nil)") << "the second is left over";
  EXPECT_MENTIONS(call({"EVAL", large[1], "0", "20000"}), "for its writes and its reply");
  EXPECT_MENTIONS(eval("return string.rep('x', 20000)"), "for its writes and its reply");
  together({"PARLEY.EXEC", "0"},
           std::vector<Line>(150, {"EVAL", "return string.rep('x', 99)", "0"}));
  EXPECT_EQ(say("STRLEN a"), integer(6000));
}

TEST_F(KvScriptTest, ATransactionRunsItsScriptsOnlyIfItsWatchHolds) {
  const std::vector<Line> commands{{"EVAL", increment, "0"}, {"INCR", "n"}};
  EXPECT_EQ(together({"PARLEY.EXEC", "1", "n", "0"}, commands), "1) (integer) 1\n2) (integer) 2");
  EXPECT_EQ(together({"PARLEY.EXEC", "1", "n", "0"}, commands), nil);
  EXPECT_EQ(say("GET n"), text("2"));
}

TEST_F(KvScriptTest, AScriptOverTheQuotaAppliesNothingAndNeitherDoesItsTransaction) {
  set_quota(100'000);
  const std::string fills = "redis.call('incr', 'n') redis.pcall('setrange', 'a', ARGV[1], 'x')";
  for (const char* size : {"200000", "9000000"}) {
    EXPECT_MENTIONS(call({"EVAL", fills, "0", size}), "(error) OOM ");
    EXPECT_TRUE(together({"PARLEY.EXEC", "0"}, {{"INCR", "n"}, {"EVAL", fills, "0", size}})
                    .starts_with("(error) OOM "));
  }
  EXPECT_EQ(say("DBSIZE"), integer(0));
}

TEST_F(KvScriptTest, AScriptOverItsBudgetUndoesItsTransactionFromVersion5) {
  const auto count_after = [&](const Line& head, const char* script) {
    say("SET n 0");
    together(head, {{"INCR", "n"}, {"EVAL", script, "0"}, {"INCR", "n"}});
    return say("GET n");
  };
  EXPECT_EQ(count_after({"PARLEY.EXEC", "0"}, greedy), text("2"));
  leader.set_cluster_version(version_with_budgets);
  follower.set_cluster_version(version_with_budgets);
  EXPECT_EQ(count_after({"PARLEY.EXEC", "0"}, greedy), text("0"));
  EXPECT_EQ(count_after({"PARLEY.EXEC", "0"}, "error('its own')"), text("2"));
  EXPECT_EQ(count_after({"PARLEY.BATCH"}, greedy), text("2"));
}

TEST_F(KvScriptTest, AFullStoreStillLoadsAndRunsAScriptThatDeletes) {
  say("SETRANGE lock 5000 x");
  set_quota(1'000);
  const std::string release = "return redis.call('del', 'lock')";
  EXPECT_MENTIONS(eval("#!lua\nreturn 1"), "OOM ");
  EXPECT_EQ(call({"SCRIPT", "LOAD", release}), text(script::sha1_hex(release)));
  EXPECT_MENTIONS(call({"SCRIPT", "LOAD", "return 1" + std::string(300'000, ' ')}), "OOM ");
  EXPECT_EQ(call({"EVALSHA", script::sha1_hex(release), "0"}), integer(1));
}

TEST_F(KvScriptTest, EvalEvictsTheScriptsThatItCachedAndNoLongerUses) {
  set_quota(800'000);
  say("SCRIPT LOAD 'return \"loaded\"'");
  eval("return 'used'");
  eval("return 'unused'");
  for (int round = 0; round < 20; ++round) {
    std::vector<Line> commands{{"EVALSHA", script::sha1_hex("return 'used'"), "0"}};
    for (int i = 0; i < 100; ++i)
      commands.push_back({"EVAL", "return " + std::to_string(100 * round + i), "0"});
    together({"PARLEY.BATCH"}, commands);
  }
  EXPECT_LT(leader.memory_used(), 101'000u);
  EXPECT_EQ(call({"SCRIPT", "EXISTS", script::sha1_hex("return \"loaded\""),
                  script::sha1_hex("return 'used'"), script::sha1_hex("return 'unused'")}),
            "1) (integer) 1\n2) (integer) 1\n3) (integer) 0");
}

TEST_F(KvScriptTest, ANewLeaderRunsTheScriptsAndFunctionsOfASnapshot) {
  call({"SCRIPT", "LOAD", increment});
  call({"FUNCTION", "LOAD",
        "#!lua name=l\nredis.register_function('f', function(k, a) return a[1] end)"});
  leader = KeyValues{};
  leader.set_cluster_version(version_with_collections);
  ASSERT_TRUE(leader.restore(snapshot_of(follower)));
  cache = {};
  EXPECT_EQ(call({"EVALSHA", script::sha1_hex(increment), "0"}), integer(1));
  EXPECT_EQ(say("SCRIPT FLUSH"), ok);
  EXPECT_MENTIONS(call({"EVALSHA", script::sha1_hex(increment), "0"}), "NOSCRIPT");
  EXPECT_EQ(say("FCALL f 0 x"), text("x"));
  EXPECT_EQ(say("FUNCTION FLUSH"), ok);
  EXPECT_EQ(say("DEL n"), integer(1));
  EXPECT_EQ(leader.memory_used(), 0u);
}

TEST_F(KvScriptTest, ALibraryIsReplacedAsAWholeAndKeepsNothingBetweenCalls) {
  const auto library = [](const std::string& name, const std::string& function) {
    return "#!lua name=" + name + "\nlocal n = 0 redis.register_function{function_name = '" +
           function + "', flags = {'no-writes'}, callback = function() n = n + 1 return n end}";
  };
  EXPECT_EQ(call({"FUNCTION", "LOAD", library("a", "f")}), text("a"));
  EXPECT_EQ(say("FCALL f 0"), integer(1));
  EXPECT_EQ(say("FCALL_RO F 0"), integer(1));
  EXPECT_MENTIONS(call({"FUNCTION", "LOAD", library("a", "g")}), "Library 'a' already exists");
  EXPECT_MENTIONS(call({"FUNCTION", "LOAD", library("b", "f")}), "Function f already exists");
  EXPECT_MENTIONS(call({"FUNCTION", "LOAD", "#!lua name=b\nredis.call('incr', 'n')"}),
                  "cannot call commands");
  call({"FUNCTION", "LOAD", "REPLACE", library("a", "g")});
  EXPECT_MENTIONS(say("FCALL f 0"), "Function not found");
  EXPECT_MENTIONS(say("FUNCTION LIST LIBRARYNAME a*"), "no-writes");
  EXPECT_EQ(say("FUNCTION DELETE a"), ok);
  EXPECT_EQ(leader.memory_used(), 0u);
}

TEST_F(KvScriptTest, WrongCommandsNameTheirCause) {
  const std::pair<Line, const char*> cases[] = {
      {{"EVAL", "return 1", "-1"}, "can't be negative"},
      {{"EVAL", "return 1", "2", "a"}, "greater than number of args"},
      {{"EVAL", "return +", "0"}, "Error compiling script (new function): user_script:1:"},
      {{"EVAL", "#!js\n", "0"}, "Unexpected engine"},
      {{"EVAL", "#!lua flags=quick\n", "0"}, "Unexpected flag in script shebang: quick"},
      {{"EVAL_RO", increment, "0"}, "Write commands are not allowed"},
      {{"EVAL_RO", "#!lua\nreturn 1", "0"}, "with write flag"},
      {{"EVAL", "#!lua flags=no-writes\r\nredis.call('del', 'a')", "0"}, "@user_script:2."},
      {{"EVAL", "redis.call('eval', 'return 1', 0)", "0"}, "not allowed from script"},
      {{"EVAL", "redis.call('parley.db', 1, 'get', 'a')", "0"}, "not allowed from script"},
      {{"EVAL", "redis.call('xread', 'block', 0, 'streams', 's', 0)", "0"}, "with BLOCK option"},
      {{"SCRIPT", "KILL"}, "NOTBUSY"},
      {{"SCRIPT", "NOPE"}, "unknown subcommand"}};
  for (const auto& [words, cause] : cases) EXPECT_MENTIONS(call(words), cause);
}

TEST_F(KvScriptTest, AReplyOverTheCallersLimitAppliesNothing) {
  const Line script{"eval", "redis.call('incr', 'n') return ('x'):rep(2000)", "0"};
  const Line count{"eval", "return redis.call('incr', 'n')", "0"};
  EXPECT_MENTIONS(together({"parley.with", "1000", "0", "parley.exec", "0"}, {count, script}),
                  "(error) REPLYLIMIT");
  EXPECT_MENTIONS(together({"parley.with", "1000", "0", "parley.batch"}, {script, count}),
                  "(error) REPLYLIMIT");
  EXPECT_EQ(together({"parley.with", "1000", "0", "parley.batch"}, {count, script}),
            "1) (integer) 1");
  EXPECT_EQ(say("get n"), text("1"));
  EXPECT_EQ(eval("return redis.error_reply('REPLYLIMIT forged')"), "(error) ERR REPLYLIMIT forged");
}

TEST_F(KvScriptTest, BudgetsAreSmallerUnderASmallQuota) {
  const std::string holds = "local t = {} for i = 1, 20 do t[i] = ('x'):rep(1e6 + i) end return 1";
  const std::string writes = "for i = 1, 5 do redis.call('set', 'k', ('x'):rep(1e6)) end return 1";
  set_quota(16 << 20);
  EXPECT_MENTIONS(eval(holds), "16777216 bytes of memory");
  EXPECT_MENTIONS(eval(writes), "for its writes and its reply");
  set_quota(64 << 20);
  EXPECT_EQ(eval(holds), integer(1));
  EXPECT_EQ(eval(writes), integer(1));
}

}  // namespace
}  // namespace parley::kv::script_test

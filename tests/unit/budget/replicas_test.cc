// SPDX-License-Identifier: Apache-2.0
//
// The budget, the reserve of the quota and strings with pages, at a leader and a follower whose
// results and snapshots the fixture compares after every command.
#include <fstream>
#include <map>
#include <set>

#include "apps/host/os/memory_limits.h"
#include "apps/host/redis/effective_limits.h"
#include "apps/service/client_memory.h"
#include "core/base/prng.h"
#include "core/objects/session_object.h"
#include "plugins/kit/backend/log_retention.h"
#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/quota.h"
#include "tests/support/directories.h"
#include "tests/unit/budget/allocations.h"
#include "tests/unit/plugins/object/kv_script_fixture.h"

namespace parley::kv {

class BudgetTest : public KvScriptTest {
 protected:
  BudgetTest() { set_version(version_with_budgets); }

  void set_version(std::uint32_t version) {
    leader.set_cluster_version(version);
    follower.set_cluster_version(version);
  }
  void fill_quota_with_jobs() {
    say("xgroup create jobs g 0 mkstream");
    together({"parley.exec", "0"}, std::vector<Line>(3'000, {"xadd", "jobs", "*", "f", "v"}));
    say("rpush wait 1 2 3 4 5 6");
    set_quota(leader.memory_used());
  }

  const std::string take_job =
      "local j = redis.call('rpop', 'wait') return redis.call('set', 'lock' .. j, 'worker')";
};

TEST_F(BudgetTest, ATransactionFailsAsAWholeAndABatchOnlyInThatCommand) {
  set_quota(1 << 20);
  say("setrange text 2999 x");
  const std::vector<Line> commands{{"eval", "return redis.call('incr', 'n')", "0"},
                                   {"lcs", "text", "text", "len"},
                                   {"eval", "return redis.call('incr', 'n')", "0"}};
  const Bytes before = snapshot_of(leader);
  EXPECT_TRUE(together({"parley.exec", "0"}, commands).starts_with("(error) OOM command exceeds"));
  EXPECT_EQ(snapshot_of(leader), before);
  EXPECT_MENTIONS(together({"parley.batch"}, commands), "2) (error) OOM command exceeds");
  EXPECT_EQ(say("get n"), text("2"));
  set_version(version_with_collections);
  EXPECT_EQ(call(commands[1]), integer(3'000)) << "an earlier entry has no budget";
}

TEST_F(BudgetTest, WorkAddsUpInATransactionAndEndsABatchEarly) {
  say("setrange big 999999 x");
  std::vector<Line> commands;
  for (int i = 0; i < 500; ++i)
    commands.insert(commands.end(), {{"copy", "big", "c"}, {"incr", "n"}, {"del", "c"}});
  EXPECT_MENTIONS(together({"parley.exec", "0"}, commands), "steps of work. Nothing was applied");
  EXPECT_EQ(say("get n"), nil);
  EXPECT_EQ(together({"parley.batch"}, commands).find("error"), std::string::npos);
  EXPECT_EQ(say("get n"), text("34"));
}

TEST_F(BudgetTest, AtTheQuotaWorkersTakeJobsAndProducersAreRefused) {
  fill_quota_with_jobs();
  for (const std::uint32_t version : {version_with_collections, version_with_budgets}) {
    set_version(version);
    for (const std::string& reply :
         {say("xreadgroup group g w count 1 streams jobs >"), say("blmove wait mine left right 0"),
          eval(take_job), eval("#!lua\n" + take_job),
          together({"parley.exec", "0"}, {{"eval", take_job, "0"}})}) {
      EXPECT_EQ(!reply.contains("(error)"), version == version_with_budgets) << reply;
    }
  }
  EXPECT_MENTIONS(say("xautoclaim jobs g other 0 0"), "1000000-0");
  for (const std::string& reply :
       {say("xadd jobs * f v"), eval("redis.call('rpop', 'none') redis.call('set', 'k', 1)"),
        eval("redis.call('rpop', 'wait') redis.call('setrange', 'k', 300000, 1)"),
        together({"parley.batch"}, {{"rpoplpush", "wait", "mine"}, {"set", "k", "1"}})}) {
    EXPECT_MENTIONS(reply, "(error) OOM ");
  }
}

TEST_F(BudgetTest, AProducerThatAlsoDeletesLeavesRoomForWorkers) {
  say("rpush old 1 2 3 4 5 6 7 8 9");
  fill_quota_with_jobs();
  const std::uint64_t quota = leader.memory_used();
  const std::string add = " redis.call('rpush', 'more', string.rep('x', 40000)) ";
  const std::string trim = " redis.call('ltrim', 'old', 1, -1) ";
  EXPECT_MENTIONS(eval(add + trim), "(error) OOM ");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(eval(trim + add), nil);
  EXPECT_MENTIONS(eval(trim + add), "(error) OOM ");
  EXPECT_MENTIONS(together({"parley.exec", "0"}, {{"eval", trim + add, "0"}}), "(error) OOM ");
  EXPECT_LE(leader.memory_used(), quota + (128 << 10));
  EXPECT_EQ(eval("redis.call('rpop', 'wait')" + add), nil);
}

TEST_F(BudgetTest, SortingAListTakesLessMemoryThanTheListIsCharged) {
  Line push{"rpush", "list"};
  push.resize(30'002, "1");
  for (int i = 0; i < 9; ++i) call(push);
  ASSERT_GT(leader.memory_used(), budget_memory_min);
  set_quota(leader.memory_used());
  const CommandReply reply =
      decode_command_reply(leader.apply(encode_command({now_ms, {"sort_ro", "list"}}))).value();
  ASSERT_FALSE(is_failure(reply));
  EXPECT_EQ(std::get<CommandReply::Array>(reply.value).size(), 270'000U);
}

TEST(WorkingMemoryTest, BudgetsShrinkAsALargeQuotaFills) {
  constexpr std::uint64_t mib = 1 << 20;
  State state{.cluster_version = version_with_budgets, .quota = 350 * mib};
  EXPECT_EQ(meter_for(state).memory_max(), 350 * mib);
  const EntryPointer value = EntryPointer::make_sized({}, {}, mib, 1, no_deadline);
  for (std::uint64_t order = 0; order < 340; ++order) state.tree.put(order, value);
  EXPECT_EQ(meter_for(state).memory_max(), 150 * mib);
  EXPECT_EQ(state.limits().reply_size, 75 * mib);
  state.cluster_version = version_with_collections;
  EXPECT_EQ(state.limits().reply_size, 128 * mib);
}

TEST(WorkingMemoryTest, TheQuotaBoundsTheLogThatALargeStateKeeps) {
  constexpr std::uint64_t mib = 1 << 20;
  SessionObject state{std::make_unique<KeyValues>()};
  EXPECT_EQ(applied_log_bytes(state, 320 * mib), 40 * mib);
  EXPECT_EQ(catch_up_log_bytes(state, 320 * mib), 640 * mib);
  state.apply(
      method_with_settings({2, {QuotaProposal::Kind::Set, 320 * mib}}, open_session_method()));
  EXPECT_EQ(applied_log_bytes(state, 320 * mib), 20 * mib);
  EXPECT_EQ(catch_up_log_bytes(state, 320 * mib), 80 * mib);
  EXPECT_TRUE(keeps_state_during_install(state, 40 * mib));
  EXPECT_FALSE(keeps_state_during_install(state, 41 * mib));
  EXPECT_EQ(catch_up_log_bytes(state, 100 * mib), 200 * mib);
}

TEST(WorkingMemoryTest, ClientsGetLessOnceTheDataExceedsASeventhOfTheNode) {
  constexpr std::uint64_t mib = 1 << 20;
  resp::ClientMemory memory{.limit = 1120 * mib, .stored = 160 * mib};
  EXPECT_EQ(memory.available(), memory.limit);
  EXPECT_EQ(memory.call_size_max(true), UINT64_MAX);
  memory.stored = 260 * mib;
  EXPECT_EQ(memory.available(), 820 * mib);
  memory.stored = 2 * memory.limit;
  EXPECT_EQ(memory.call_size_max(true), 28 * mib);
  EXPECT_EQ(memory.call_size_max(false), 65 * mib);
}

TEST(WorkingMemoryTest, AConfiguredQuotaOnALargeNodeKeepsTheRequestLimitOfAnEmptyStore) {
  constexpr std::uint64_t mib = 1 << 20;
  const auto upload_mib = [](std::uint64_t node, bool is_configured) {
    const resp::ClientMemory memory{node * mib, 190 * mib, is_configured};
    return memory.upload_size_max(200 * mib, memory.stored) / mib;
  };
  EXPECT_EQ(upload_mib(4096, true), 200U);
  EXPECT_EQ(upload_mib(1024, true), 65U);
  EXPECT_EQ(upload_mib(4096, false), 65U);
}

TEST_F(BudgetTest, ThePortCanRaiseTheReplyLimitOfAFullStore) {
  set_quota(136 << 20);
  say("setrange k 11534335 x");  // 11 MiB.
  const std::string raised = std::to_string(resp::raised_reply_limit);
  const auto error_of = [&](Line line, std::size_t keys) -> std::string {
    line.resize(line.size() + keys, "k");
    const auto reply = decode_command_reply(leader.apply(encode_command({now_ms, line}))).value();
    return is_failure(reply) ? std::get<CommandReply::Failure>(reply.value).text : "";
  };
  const Line mget{"parley.with", raised, "0", "mget"};
  EXPECT_MENTIONS(error_of(mget, 6), "REPLYLIMIT");
  set_version(version_with_raised_replies);
  EXPECT_EQ(error_of(mget, 6), "");
  EXPECT_EQ(eval("return #redis.call('mget', 'k', 'k', 'k', 'k', 'k', 'k')"), integer(6));
  EXPECT_MENTIONS(error_of(mget, 7), "ERR ");
  EXPECT_MENTIONS(error_of({"mget"}, 6), "ERR ");
  EXPECT_MENTIONS(error_of({"parley.with", raised, "0", "parley.with", raised, "0", "get"}, 1),
                  "ERR ");
}

TEST(WorkingMemoryTest, TheManualAndTheStoreHaveTheLimitsThatANodePrints) {
  std::map<std::string, std::string> rows;
  const EntryPointer value = EntryPointer::make_sized({}, {}, (1 << 20) - 256, 1, no_deadline);
  for (const std::uint64_t gib : {1U, 4U, 16U}) {
    State full{.cluster_version = version_with_raised_replies,
               .quota = default_memory_quota({.physical = gib << 30}, {})};
    for (std::uint64_t order = 0; order < full.quota >> 20; ++order) full.tree.put(order, value);
    for (const auto& [name, bytes] :
         resp::limits_of_full_store({.bulk_bytes_max = 64 << 20}, {gib << 30, full.quota})) {
      rows[name] += " | " + std::to_string(bytes >> 20);
      EXPECT_TRUE(name != "reply" || bytes == full.limits().reply_size) << gib;
    }
  }
  std::ifstream file{source_root() + "/docs/clients/redis-memory.md"};
  const std::string manual{std::istreambuf_iterator<char>{file}, {}};
  for (const auto& [name, cells] : rows)
    EXPECT_NE(manual.find(name + cells), std::string::npos) << name << cells;
}

TEST_F(BudgetTest, DefragmentationReachesEveryElementAndChangesNoValue) {
  eval(
      "redis.call('xgroup', 'create', 'x', 'g', 0, 'mkstream') for i = 1, 700 do "
      "redis.call('set', i, i, 'ex', 99) redis.call('hset', 'h', i, i) redis.call('sadd', 's', i) "
      "local chunk = string.rep('.', 600) "
      "redis.call('rpush', 'l', chunk) redis.call('zadd', 'z', i, i) "
      "redis.call('xadd', 'x', i, 'f', chunk) end");
  for (const char* line : {"xreadgroup group g c streams x >", "setrange pages 99999 x",
                           "expire pages 99", "move s 3", "set \"\" v"})
    say(line);
  const auto count_blocks = [&] {
    std::set<const void*> blocks;
    const auto record = [&](const void* block) { return blocks.insert(block), false; };
    for (Bytes cursor; leader.defragment(cursor, record);) {
    }
    return blocks.size();
  };
  EXPECT_GT(count_blocks(), 7 * 700U);
  std::unique_ptr<Object> earlier = leader.clone();
  const Bytes before = snapshot_of(leader);
  EXPECT_EQ(count_blocks(), 0U) << "a clone shares everything";
  int steps = 0;
  for (const bool is_shared : {true, false}) {
    if (!is_shared) earlier.reset();
    for (Bytes cursor; leader.defragment(cursor, [](const void*) { return true; });) {
      const std::string number = std::to_string(++steps);
      together({"parley.batch"}, {{"zincrby", "z", "9", number},
                                  {"del", number},
                                  {"xack", "x", "g", number},
                                  {"append", "pages", number}});
    }
    EXPECT_TRUE(!is_shared || snapshot_of(*earlier) == before);
  }
  EXPECT_GT(steps, 20);
  EXPECT_EQ(say("zscore z 700"), "(double) 700");
  EXPECT_MENTIONS(say("xpending x g 700 + 1 c"), "700-0");
}

TEST_F(BudgetTest, DeliveriesShrinkToTheReserveAndAnAcknowledgementFreesIt) {
  fill_quota_with_jobs();
  const std::uint64_t limit = leader.memory_used() + (256 << 10);
  const std::string read = "xreadgroup group g w streams jobs >";
  EXPECT_MENTIONS(say(read), "1000000-800");
  for (int i = 0; i < 12; ++i) say(read);
  EXPECT_MENTIONS(say(read), "(error) OOM ");
  EXPECT_LE(leader.memory_used(), limit);
  say("xack jobs g 1000000-0");
  EXPECT_MENTIONS(say(read), "1000000-");
}

TEST(LongStringTest, NoAllocationIsLargeAndLittleIsWasted) {
  constexpr std::size_t padded_above = 14 << 10;  // By jemalloc.
  for (std::size_t size = flat_string_size_max; size < 100'000; size += 997) {
    EntryPointer entry;
    const std::size_t blocks_before = allocated_blocks;
    const std::size_t bytes =
        peak_of([&] { entry = EntryPointer::make_sized("k", {}, size, 1, 1); });
    EXPECT_LE(bytes, size + size / 8) << size;
    EXPECT_GE(allocated_blocks - blocks_before, bytes / padded_above + 1) << size;
  }
}

TEST_F(BudgetTest, ASketchMayHavePages) {
  // Each of the 16,384 registers is a run of its own.
  const std::string header{"HYLL\1\0\0\0\0\0\0\0\0\0\0\x80", 16};
  call({"set", "p", header + std::string(16'384, '\0')});
  EXPECT_EQ(say("pfcount p"), integer(0));
  EXPECT_EQ(say("pfadd p a"), integer(1));
  EXPECT_EQ(say("pfcount p"), integer(1));
}

TEST_F(BudgetTest, AStringWithPagesBehavesLikeAFlatOne) {
  Prng random{1};
  std::string model;
  for (std::size_t round = 0; round < 40; ++round) {
    const std::unique_ptr<Object> earlier = leader.clone();
    const Bytes before = snapshot_of(leader);
    const std::size_t border = (1 + random.below(1 + round / 2)) * string_page_size;
    const std::size_t at = border - random.below(3);
    const std::string part(1 + random.below(2 * string_page_size),
                           static_cast<char>('a' + round % 26));
    model.resize(std::max(model.size(), at + part.size()));
    model.replace(at, part.size(), part);
    call({"setrange", "s", std::to_string(at), part});
    EXPECT_EQ(say("append s yz"), integer(std::ssize(model += "yz")));
    say("bitfield s set u16 " + std::to_string(8 * border - 8) + " 1");
    model.replace(border - 1, 2, {'\0', '\1'});
    EXPECT_EQ(say("bitpos s 1 " + std::to_string(8 * border - 5) + " -1 bit"),
              integer(static_cast<std::int64_t>(8 * border + 7)));
    say("expire s 99");
    EXPECT_EQ(call({"cas", "s", model.substr(0, model.size() - 1) + '!', ""}), integer(0));
    EXPECT_TRUE(leader.apply(encode_command({now_ms, {"get", "s"}})) ==
                encode_command_reply({model}));
    EXPECT_TRUE(snapshot_of(*earlier) == before);
    ASSERT_TRUE(follower.restore(snapshot_of(leader)));
  }
  ASSERT_GT(model.size(), 2 * flat_string_size_max);
  std::int64_t bits = 0;
  for (const std::uint8_t byte : view_of(model)) bits += std::popcount(byte);
  EXPECT_EQ(say("bitcount s"), integer(bits));
  EXPECT_EQ(say("incr s"), not_integer);
  say("bitop and t s s");
  eval("redis.call('restore', 'u', 0, redis.call('dump', 't'))");
  say("rpush l u");
  say("sort l by * alpha get * store l");
  EXPECT_EQ(call({"lpos", "l", model}), integer(0));
  EXPECT_EQ(call({"cas", "u", model, ""}), integer(1));
}

}  // namespace parley::kv

// SPDX-License-Identifier: Apache-2.0
//
// The budget, the reserve of the quota and strings with pages, at a leader and a follower whose
// results and snapshots the fixture compares after every command.
#include "core/base/prng.h"
#include "plugins/object/kv/quota.h"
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
      EXPECT_EQ(reply.find("(error)") == std::string::npos, version == version_with_budgets)
          << reply;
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

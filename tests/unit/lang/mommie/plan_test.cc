// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/plan.h"

#include "apps/lang/mommie/execute.h"
#include "tests/unit/lang/mommie/compiled.h"

namespace parley::mommie {
namespace {

const std::string declarations = R"(PROGRAM P;
  CONSTANT Set<Principal> R;
  CONSTANT Set<Principal> C;
  RECORD Request { Principal client; Nat ts; }       KEY (client, ts)
  RECORD Order   { Request m; Nat seqNo; }           KEY (ISSUER, seqNo)
  RECORD Promise { Nat ballot; Nat votedIn; }        KEY (ISSUER, ballot)
)";

/// One role over these records.
Program with_role(const std::string& role) {
  return compiled(declarations + "ROLE Replica : R {" + role + "} ROLE Client : C { }");
}

TEST(PlanTest, ClausesAreJoinedByWhatMustBeEqual) {
  const Program program = with_role(R"(
    VAR Nat view = 0;  VAR Nat next = 0;  VAR Nat other = 0;
    DEFINE PRIMARY == NTH(R, view MOD CARD(R));
    TRANSITION Execute
    WHEN [PRIMARY, ME, NOONE] Order order {{ m == req; seqNo == next; }}
    ANDWHEN [c: C == 1, ME, NOONE] Request req {{ client == c; }}
    WHERE req.ts > 0 AND other == 0
    @@{ next <- next + 1; @@})");
  const RolePlan plan = plan_role(program, 0);
  const TransitionPlan& execute = plan.transitions[0];
  ASSERT_EQ(execute.patterns.size(), 2u);
  const PatternPlan& order = plan.patterns[execute.patterns[0]];
  const PatternPlan& request = plan.patterns[execute.patterns[1]];
  // A primary depends on the view, the clients on nothing.
  EXPECT_FALSE(order.fixed_issuers);
  EXPECT_TRUE(request.fixed_issuers);
  // `client == c` and `req.ts > 0` are the request's own business, wherever they stand.
  EXPECT_EQ(order.admits.size(), 0u);
  EXPECT_EQ(request.admits.size(), 2u);
  // `m == req` finds either one by the other.
  ASSERT_EQ(execute.joins.size(), 2u);
  for (const std::uint16_t begun_by : std::vector<std::uint16_t>{0, 1}) {
    ASSERT_EQ(execute.joins[begun_by].size(), 1u);
    const JoinPlan& step = execute.joins[begun_by][0];
    EXPECT_EQ(step.clause, 1 - begun_by);
    EXPECT_EQ(step.lookup.sought.size(), 1u);
    EXPECT_EQ(plan.indexes[step.lookup.index].pattern, execute.patterns[step.clause]);
    EXPECT_EQ(plan.indexes[step.lookup.index].key.size(), 1u);
  }
  // `seqNo == next` and who the primary is wait for the state.
  EXPECT_EQ(execute.waiting.size(), 2u);
  EXPECT_EQ(execute.current.size(), 2u);
  EXPECT_EQ(execute.open.size(), 1u);
  EXPECT_EQ(execute.reads, variable_bit(0) | variable_bit(1) | variable_bit(2));
  EXPECT_TRUE(execute.quorums.empty());
  EXPECT_TRUE(execute.watches.empty());
}

TEST(PlanTest, AQuorumThatDependsOnAnotherClauseIsCountedAgain) {
  const Program program = with_role(R"(
    VAR Nat attempt = 0;
    TRANSITION Choose
    WHEN [a: R == 1, ME, NOONE] Promise last {{ ballot == attempt; }}
    ANDWHEN [R >= 2, ME, NOONE] Promise {{
      ballot == attempt; votedIn <= last.votedIn; votedIn == ANY;
    }}
    @@{ attempt <- last.votedIn; @@})");
  const RolePlan plan = plan_role(program, 0);
  const TransitionPlan& choose = plan.transitions[0];
  EXPECT_EQ(choose.quorums, std::vector<std::uint16_t>{1});
  const PatternPlan& quorum = plan.patterns[choose.patterns[1]];
  EXPECT_TRUE(quorum.merges);
  EXPECT_TRUE(quorum.groups);
  EXPECT_TRUE(quorum.fixed_issuers);
  // To count again it looks at every record under the ballot.
  const std::uint16_t counted = plan.number_of(program.roles[0].transitions[0].clauses[1]);
  EXPECT_NE(counted, choose.patterns[1]);
  EXPECT_FALSE(plan.patterns[counted].groups);
  ASSERT_TRUE(plan.lookups[counted].has_value());
  EXPECT_EQ(plan.lookups[counted]->sought.size(), 1u);
  // Whoever joins the quorum later may complete it.
  EXPECT_EQ(choose.watches, std::vector<std::uint16_t>{counted});
  EXPECT_EQ(choose.waiting.size(), 2u);
  EXPECT_TRUE(choose.open.empty());
}

TEST(PlanTest, WhatIsKnownIsLookedUp) {
  const Program program = with_role(R"(
    VAR Nat next = 0;
    TRANSITION Store
    WHEN [c: C == 1, ME, NOONE] Request req
    UNLESS KNOWN [R >= 1, ME, NOONE] Order {{ m == req; seqNo >= next; }} BECAUSE "it has a place"
    WHERE KNOWN [r: R == 1, ME, NOONE] Promise {{ ballot == req.ts; }}
    @@{
      PUBLISH [ME, R, NOONE] Order(req, next) UNTIL [R >= 2, ME, NOONE] Order {{ m == req; }};
    @@})");
  const Transition& store = program.roles[0].transitions[0];
  const RolePlan plan = plan_role(program, 0);
  const auto keys_of = [&](const Pattern& pattern) {
    return plan.lookups[plan.number_of(pattern)]->sought.size();
  };
  EXPECT_EQ(keys_of(store.unless[0].pattern), 1u);
  const Pattern& known = store.guards[0].patterns[0];
  EXPECT_EQ(keys_of(known), 1u);
  EXPECT_EQ(keys_of(store.body[0].patterns[0]), 1u);
  // A promise that comes later may enable the transition; an order only forbids it.
  EXPECT_EQ(plan.transitions[0].watches, std::vector<std::uint16_t>{plan.number_of(known)});
  EXPECT_EQ(plan.transitions[0].reads, variable_bit(0));
}

TEST(PlanTest, AnEventBeginsItsBindingsAlone) {
  const Program program = with_role(R"(
    VAR Nat next = 0;
    INPUT call(Nat number);
    TIMER tick;
    TRANSITION Call
    WHEN INPUT call(number)
    ANDWHEN [c: C == 1, ME, NOONE] Request req {{ ts == number; }}
    WHERE req.ts == next
    @@{ START tick AFTER 1 ms; @@}
    TRANSITION Tick
    WHEN TIMEOUT tick
    @@{ @@})");
  const RolePlan plan = plan_role(program, 0);
  const TransitionPlan& call = plan.transitions[0];
  EXPECT_TRUE(call.has_event);
  EXPECT_EQ(call.patterns.front(), RolePlan::no_pattern);
  ASSERT_EQ(call.joins.size(), 1u);
  ASSERT_EQ(call.joins[0].size(), 1u);
  EXPECT_EQ(call.joins[0][0].clause, 1);
  EXPECT_EQ(call.joins[0][0].lookup.sought.size(), 1u);
  // An event does not wait for the state.
  EXPECT_TRUE(call.waiting.empty());
  EXPECT_EQ(call.open.size(), 1u);
  const RoleShape shape = shape_of(program, plan);
  EXPECT_EQ(shape.transitions[0].trigger, TriggerKind::Submit);
  EXPECT_EQ(shape.transitions[1].trigger, TriggerKind::Timeout);
  EXPECT_FALSE(shape.transitions[1].durable);
}

}  // namespace
}  // namespace parley::mommie

// SPDX-License-Identifier: Apache-2.0
#include "core/pool/role_machine.h"

#include <gtest/gtest.h>

#include "core/pool/notes.h"
#include "tests/unit/pool/one_machine.h"
#include "tests/unit/pool/toy_role.h"

namespace parley::role_machine_test {
namespace {

using testing::number_in;
using testing::OneMachine;
using testing::record_of;
using testing::ToyProgram;
using testing::ToyRole;
using testing::ToyState;

constexpr PrincipalId peer{1};
constexpr PrincipalId other{2};
constexpr StatementType apples{0};
constexpr StatementType pears{1};
constexpr PortId port{7};
constexpr TimerId alarm{3};
constexpr std::uint16_t one_apple = 0;
constexpr std::uint16_t two_say_apple = 1;
constexpr std::uint16_t one_pear = 2;
constexpr std::uint16_t two_say_pear = 3;

/// Tells the state and what was matched.
void tell(const ToyState& state, Binding binding, Actions& actions) {
  actions.output(PortId{0}, written([&](Writer& out) {
                   out.varint(state.lasting);
                   out.varint(state.passing);
                   for (const Match& match : binding) out.varint(number_in(match));
                 }));
}

OneMachine run(const ToyProgram& program, RoleSpec spec = {}) {
  return OneMachine{[&program, spec_after = spec.snapshot_after, bytes = spec.issuer_bytes_max] {
    return run_role({.role = std::make_unique<ToyRole>(program),
                     .snapshot_after = spec_after,
                     .issuer_bytes_max = bytes});
  }};
}

std::vector<Bytes> told(const OneMachine& machine) {
  std::vector<Bytes> values;
  for (const Output& output : machine.all<Output>()) values.push_back(to_bytes(output.value));
  return values;
}

bool noted(const OneMachine& machine, const NoteDeclaration& declaration) {
  const std::vector<Note> notes = machine.all<Note>();
  return std::any_of(notes.begin(), notes.end(),
                     [&](const Note& note) { return note.declaration == &declaration; });
}

TEST(RoleMachineTest, StartFiresInTheFirstLifeAndRecoverInAllOthers) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}}, .body = tell},
      {.shape = {.trigger = TriggerKind::Start, .patterns = {0}, .durable = false},
       .body = [](ToyState&, Binding, Actions& actions) { actions.output(PortId{1}, {}); }},
      {.shape = {.trigger = TriggerKind::Recover, .patterns = {0}, .durable = false},
       .body = [](ToyState&, Binding, Actions& actions) { actions.output(PortId{2}, {}); }},
  }};
  OneMachine machine = run(program);
  ASSERT_EQ(machine.all<Output>().size(), 1u);
  EXPECT_EQ(machine.all<Output>().front().port, PortId{1});
  for (int life = 0; life < 3; ++life) {
    machine.restart();
    ASSERT_EQ(machine.all<Output>().size(), 1u);
    EXPECT_EQ(machine.all<Output>().front().port, PortId{2});
  }
}

TEST(RoleMachineTest, DurableBodiesReadAfterACrashWhatVolatileVariablesWereThen) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}, .durable = false},
       .body = [](ToyState& state, Binding binding,
                  Actions&) { state.passing = number_in(binding[0]); }},
      {.shape = {.patterns = {one_pear}},
       .body =
           [](ToyState& state, Binding binding, Actions& actions) {
             state.lasting = 10 * state.lasting + state.passing;
             tell(state, binding, actions);
           }},
  }};
  OneMachine machine = run(program);
  machine.deliver(peer, apples, record_of(4));
  machine.deliver(peer, pears, record_of(1));
  machine.deliver(peer, apples, record_of(2));
  machine.deliver(peer, pears, record_of(2));
  EXPECT_EQ(told(machine), (std::vector<Bytes>{{42, 2, 2}}));
  machine.restart();
  EXPECT_EQ(told(machine), (std::vector<Bytes>{{4, 4, 1}, {42, 2, 2}}));
}

TEST(RoleMachineTest, AFiringRefersToTheFirstStatementOfItsQuorum) {
  const ToyProgram program{{{.shape = {.patterns = {two_say_apple}}, .body = tell}}};
  OneMachine machine = run(program);
  const auto& role = dynamic_cast<const RoleMachine&>(machine.machine());
  machine.deliver(peer, apples, record_of(4));
  const std::uint64_t after_first = role.matches_created();
  machine.deliver(peer, apples, record_of(5));
  ASSERT_GT(role.matches_created(), after_first);
  EXPECT_EQ(role.recent_firings().count(), 0u);
  machine.deliver(other, apples, record_of(4));
  ASSERT_EQ(role.recent_firings().count(), 1u);
  EXPECT_GT(role.recent_firings()[0].newest_match, 1u) << "the start event is the first";
  EXPECT_LE(role.recent_firings()[0].newest_match, after_first);
}

TEST(RoleMachineTest, OnlyWhatLeftSomethingDurableStaysFired) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}, .durable = false},
       .body = [](ToyState&, Binding, Actions& actions) { actions.output(PortId{1}, {}); }},
      {.shape = {.patterns = {one_apple}},
       .body = [](ToyState& state, Binding, Actions&) { ++state.lasting; }},
  }};
  for (const std::uint64_t snapshot_after : {1u, 1u << 20}) {
    OneMachine machine = run(program, {.snapshot_after = snapshot_after});
    machine.deliver(peer, apples, record_of(4));
    machine.deliver(peer, apples, record_of(5));
    machine.deliver(peer, apples, record_of(5));
    EXPECT_TRUE(machine.all<Output>().empty());
    machine.restart();
    EXPECT_EQ(machine.all<Output>().size(), 2u);
    EXPECT_EQ(machine.state().front(), 2) << "the durable one did not fire again";
  }
}

TEST(RoleMachineTest, APublicationMakesProgressWhenEnoughSayWhatItWaitsFor) {
  const ToyProgram program{{
      {.shape = {.trigger = TriggerKind::Submit, .port = port, .patterns = {0}},
       .body =
           [](ToyState&, Binding, Actions& actions) {
             NewStatement question{.type = apples, .verifiers = {peer, other}};
             question.record = record_of(1);
             question.until_index = two_say_pear;
             Writer{question.until_key}.varint(9);
             actions.publish(std::move(question));
           }},
  }};
  for (const bool crashes : {false, true}) {
    OneMachine machine = run(program, {.snapshot_after = 1});
    machine.submit(port, record_of(0));
    ASSERT_EQ(machine.all<Publish>().size(), 1u);
    const Publish question = machine.all<Publish>().front();
    EXPECT_TRUE(question.until_progress && question.durable);
    machine.deliver(peer, pears, record_of(9));
    machine.deliver(peer, pears, record_of(8));
    machine.deliver(other, pears, record_of(8));
    EXPECT_TRUE(machine.all<Progress>().empty());
    if (crashes) machine.restart();
    machine.deliver(other, pears, record_of(9));
    ASSERT_EQ(machine.all<Progress>().size(), 1u);
    EXPECT_EQ(machine.all<Progress>().front().id, question.id);
  }
}

TEST(RoleMachineTest, OthersHearWhatIsNotDurableBeforeThisNodeWrites) {
  ToyProgram program{{
      {.shape = {.trigger = TriggerKind::Submit, .port = port, .patterns = {0}, .durable = false},
       .body =
           [](ToyState&, Binding binding, Actions& actions) {
             actions.publish({.type = pears,
                              .verifiers = {PrincipalId{0}, other},
                              .record = record_of(number_in(binding[0]))});
           }},
      {.shape = {.patterns = {one_pear}},
       .body = [](ToyState& state, Binding, Actions&) { ++state.lasting; }},
  }};
  program.shape.volatile_types = {pears};
  OneMachine machine = run(program);
  PublicationId last{};
  for (std::uint64_t life = 0; life < 3; ++life) {
    machine.submit(port, record_of(life));
    ASSERT_EQ(machine.all<Publish>().size(), 1u);
    const Publish said = machine.all<Publish>().front();
    EXPECT_FALSE(said.durable);
    EXPECT_TRUE(machine.all<Persist>().empty()) << "it would leave after the write";
    EXPECT_GT(said.id, std::exchange(last, said.id)) << "late acknowledgements are of another";
    ASSERT_EQ(machine.all<SetTimer>().size(), 1u);
    machine.step(TimerFired{machine.all<SetTimer>().front().timer});
    EXPECT_EQ(machine.all<Persist>().size(), 1u);
    machine.restart();
    EXPECT_EQ(machine.state().front(), life + 1);
  }
}

TEST(RoleMachineTest, ACrashTakesVolatileStatementsThatNothingDurableUsed) {
  const auto enough = [](const ToyState& state, Binding, const Pool&) { return state.lasting > 0; };
  ToyProgram program{{
      {.shape = {.patterns = {one_apple}},
       .body = [](ToyState& state, Binding, Actions&) { ++state.lasting; }},
      {.shape = {.patterns = {one_pear}}, .body = tell, .guard = enough},
  }};
  program.shape.volatile_types = {pears};
  for (const bool crashes : {false, true}) {
    OneMachine machine = run(program);
    machine.deliver(peer, pears, record_of(3));
    EXPECT_TRUE(machine.all<Persist>().empty()) << "its issuer will not say it again";
    if (crashes) machine.restart();
    machine.deliver(peer, apples, record_of(1));
    EXPECT_EQ(told(machine).size(), crashes ? 0u : 1u);
  }
}

TEST(RoleMachineTest, WhatOneOfTwoIssuersSaidCanBeForgottenBeforeItIsUsed) {
  const auto enough = [](const ToyState& state, Binding, const Pool&) { return state.lasting > 0; };
  ToyProgram program{{
      {.shape = {.patterns = {one_apple}},
       .body =
           [](ToyState& state, Binding, Actions& actions) {
             actions.forget(pears, Bytes{1}, 5);
             ++state.lasting;
           }},
      {.shape = {.patterns = {two_say_pear}}, .body = tell, .guard = enough},
  }};
  program.shape.volatile_types = {pears};
  OneMachine machine = run(program);
  machine.deliver(peer, pears, record_of(3));
  machine.deliver(other, pears, record_of(3));
  machine.deliver(peer, apples, record_of(1));
  const std::vector<Bytes> once = told(machine);
  ASSERT_EQ(once.size(), 1u);
  machine.restart();
  EXPECT_EQ(told(machine), once) << "what a crash may have kept from others, and no more";
}

TEST(RoleMachineTest, WhatIsPublishedForMeTooIsKnownAfterTheBody) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}},
       .body =
           [](ToyState& state, Binding binding, Actions& actions) {
             actions.publish({.type = pears,
                              .verifiers = {PrincipalId{0}},
                              .record = record_of(number_in(binding[0]))});
             const Bytes key = to_bytes(record_of(number_in(binding[0])));
             state.lasting += actions.pool().find(one_pear, key).size();
           }},
      {.shape = {.patterns = {one_pear}}, .body = tell},
  }};
  OneMachine machine = run(program);
  machine.deliver(peer, apples, record_of(6));
  EXPECT_EQ(told(machine), (std::vector<Bytes>{{0, 0, 6}}));
}

TEST(RoleMachineTest, AnInputWaitsForItsTransitionAndIsTakenOnce) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}},
       .body = [](ToyState& state, Binding, Actions&) { ++state.lasting; }},
      {.shape = {.trigger = TriggerKind::Submit, .port = port, .patterns = {0}},
       .body = tell,
       .guard = [](const ToyState& state, Binding, const Pool&) { return state.lasting > 0; }},
      {.shape = {.trigger = TriggerKind::Submit, .port = port, .patterns = {0}},
       .body = tell,
       .guard = [](const ToyState& state, Binding, const Pool&) { return state.lasting > 0; }},
  }};
  OneMachine machine = run(program);
  machine.submit(port, record_of(5));
  machine.submit(port, record_of(6));
  EXPECT_TRUE(machine.all<Reply>().empty());
  machine.deliver(peer, apples, record_of(1));
  EXPECT_EQ(told(machine), (std::vector<Bytes>{{1, 0, 5}, {1, 0, 6}}));
  const std::vector<Reply> replies = machine.all<Reply>();
  ASSERT_EQ(replies.size(), 2u);
  EXPECT_EQ(to_bytes(replies[0].value), Bytes{0});
  const Bytes malformed{0x80};
  machine.submit(port, malformed);
  ASSERT_EQ(machine.all<Reply>().size(), 1u);
  EXPECT_EQ(to_bytes(machine.all<Reply>().front().value), Bytes{1});
}

TEST(RoleMachineTest, ATimeoutWaitsUntilItsTimerIsStartedAgain) {
  const ToyProgram program{{
      {.shape = {.trigger = TriggerKind::Timeout, .timer = alarm, .patterns = {0}},
       .body = tell,
       .guard = [](const ToyState& state, Binding, const Pool&) { return state.lasting > 0; }},
      {.shape = {.patterns = {one_apple}},
       .body =
           [](ToyState& state, Binding binding, Actions& actions) {
             if (number_in(binding[0]) == 1) actions.start_timer(alarm, 1ms, 2ms);
             if (number_in(binding[0]) == 2) ++state.lasting;
           }},
  }};
  OneMachine machine = run(program);
  machine.step(TimerFired{alarm});
  machine.deliver(peer, apples, record_of(1));
  EXPECT_EQ(machine.all<SetTimer>().size(), 1u);
  machine.deliver(peer, apples, record_of(2));
  EXPECT_TRUE(told(machine).empty()) << "the timer runs again";
  machine.step(TimerFired{alarm});
  EXPECT_EQ(told(machine).size(), 1u);
}

TEST(RoleMachineTest, WhatWasForgottenIsDroppedWhenItComesAgain) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}}, .body = tell},
      {.shape = {.patterns = {one_pear}},
       .body = [](ToyState&, Binding binding,
                  Actions& actions) { actions.forget(apples, Bytes{1}, number_in(binding[0])); }},
  }};
  OneMachine machine = run(program, {.snapshot_after = 1});
  machine.deliver(peer, apples, record_of(4));
  EXPECT_EQ(told(machine).size(), 1u);
  machine.deliver(peer, pears, record_of(5));
  for (int life = 0; life < 2; ++life) {
    machine.deliver(peer, apples, record_of(4));
    EXPECT_TRUE(noted(machine, program_notes::late));
    EXPECT_TRUE(told(machine).empty());
    machine.restart();
  }
  machine.deliver(other, apples, record_of(4));
  EXPECT_EQ(told(machine).size(), 1u) << "only the peer's were forgotten";
}

TEST(RoleMachineTest, OneIssuerCannotFillTheMemory) {
  const ToyProgram program{{{.shape = {.patterns = {two_say_apple}}, .body = tell}}};
  OneMachine machine = run(program, {.issuer_bytes_max = 10'000});
  std::uint64_t taken = 0;
  for (; taken < 1'000 && !noted(machine, program_notes::refused); ++taken) {
    machine.deliver(peer, apples, record_of(taken));
  }
  EXPECT_GT(taken, 10u);
  EXPECT_LT(taken, 100u);
  machine.deliver(other, apples, record_of(0));
  EXPECT_EQ(told(machine).size(), 1u) << "others are heard";
}

// Goal: it would refuse for good what makes room again.
TEST(RoleMachineTest, WhoIsFullStillTakesInputsThatForget) {
  constexpr PortId cleanup{port.value + 1};
  const ToyProgram program{{
      {.shape = {.trigger = TriggerKind::Submit, .port = port, .patterns = {0}},
       .body =
           [](ToyState&, Binding binding, Actions& actions) {
             actions.publish({.type = apples,
                              .verifiers = {PrincipalId{0}},
                              .record = record_of(number_in(binding[0]))});
           }},
      {.shape =
           {.trigger = TriggerKind::Submit, .port = cleanup, .patterns = {0}, .durable = false},
       .body = [](ToyState&, Binding binding,
                  Actions& actions) { actions.forget(apples, Bytes{0}, number_in(binding[0])); }},
  }};
  OneMachine machine = run(program, {.issuer_bytes_max = 10'000});
  std::uint64_t taken = 0;
  for (; taken < 1'000 && !noted(machine, program_notes::input_refused); ++taken) {
    machine.submit(port, record_of(taken));
  }
  EXPECT_LT(taken, 1'000u);
  machine.submit(cleanup, record_of(taken));
  EXPECT_FALSE(noted(machine, program_notes::input_refused));
  machine.submit(port, record_of(taken));
  EXPECT_FALSE(noted(machine, program_notes::input_refused));
}

TEST(RoleMachineTest, AProgramThatNeverStopsLetsOthersHaveTheirTurn) {
  const ToyProgram program{{
      {.shape = {.patterns = {one_apple}},
       .body =
           [](ToyState& state, Binding binding, Actions& actions) {
             ++state.lasting;
             actions.publish({.type = apples,
                              .verifiers = {PrincipalId{0}},
                              .record = record_of(number_in(binding[0]) + 1)});
           }},
  }};
  OneMachine machine = run(program);
  machine.deliver(peer, apples, record_of(0));
  ASSERT_EQ(machine.all<SetTimer>().size(), 1u);
  const TimerId timer = machine.all<SetTimer>().front().timer;
  machine.step(TimerFired{timer});
  EXPECT_EQ(machine.all<SetTimer>().size(), 1u);
  EXPECT_EQ(machine.all<Publish>().size(), RoleMachine::firings_max);
}

}  // namespace
}  // namespace parley::role_machine_test

// SPDX-License-Identifier: Apache-2.0
//
// The machine alone. The test plays its objects, its timers and the network.
#include <gtest/gtest.h>

#include "apps/lang/dapp/machine.h"
#include "apps/lang/dapp/notes.h"
#include "core/objects/session_object.h"
#include "tests/unit/host/dapp/dapp_fixture.h"

namespace parley::dapp_test {
namespace {

constexpr InstanceId one{1};
constexpr InstanceId two{2};
constexpr PrincipalId r1{0};
constexpr PrincipalId r3{2};

template <class Kind>
std::vector<Kind> all_of_kind(const Effects& effects) {
  std::vector<Kind> found;
  for (const Effect& effect : effects) {
    if (const auto* each = std::get_if<Kind>(&effect)) found.push_back(*each);
  }
  return found;
}

template <class Kind>
Kind only(const Effects& effects) {
  const std::vector<Kind> found = all_of_kind<Kind>(effects);
  EXPECT_EQ(found.size(), 1U);
  return found.empty() ? Kind{} : found.front();
}

Call call_in(const Effects& effects) {
  return decode_call(only<Local>(effects).value).value_or(Call{});
}

class Host {
 public:
  explicit Host(PrincipalId self = r1) {
    static const Deployment deployment = read_probe().deployment.value_or(Deployment{});
    const DAppEntry& entry = deployment.dapps.at(0);
    code_ = dapp::code_of(deployment, InstanceId{3});
    machine_ = entry.factory->create(deployment, entry, self);
    step(Start{self, std::make_shared<const Membership>(), Recovered{}});
    step(Drawn{self.value});
  }

  Effects step(const Input& input) {
    Effects effects;
    machine_->step(input, effects);
    return effects;
  }
  Effects call(const std::string& words, const std::optional<ClientCallId>& id = {}) {
    const Call call{.timeout = 1s, .method = code_->codec().parse_text(words).method, .id = id};
    return step(Submit{RequestId{++requests_}, port_call, encode_call(call)});
  }
  Effects answer(const Effects& asked, const CallResult& result) {
    return step(Answered{only<Local>(asked).request, encode_result(result)});
  }
  /// Expects a request on that port of `one`.
  Effects answer(const Effects& asked, PortId port, const Outcome& outcome) {
    EXPECT_EQ(only<Local>(asked).port, dapp::wired_port(one, port));
    return step(Answered{only<Local>(asked).request, encode_outcome(outcome)});
  }
  Effects fire(const Effects& set) { return step(TimerFired{only<SetTimer>(set).timer}); }
  Effects deliver(PrincipalId from, const Effects& sent) {
    const Send send = only<Send>(sent);
    return step(Deliver{from, send.type, send.record});
  }

  std::uint64_t code_digest() const { return code_->code_digest(); }
  Bytes result_of(const char* method, std::int64_t value) const {
    const ado::CallCodec& codec = code_->codec_of_part(0);
    return codec.encode_result({codec.find(method).value_or(0), mommie::Value{value}});
  }
  CallResult ok(const char* method, std::int64_t value) const {
    return {CallResultKind::Ok, result_of(method, value)};
  }
  std::string caller_in(const Effects& asked) const {
    const auto call = code_->codec_of_part(0).decode_call(call_in(asked).method);
    return call ? std::string{text_of(call->values.front().bytes())} : "";
  }
  /// The value of a successful call, or else the kind's number and the reason.
  std::string reply_in(const Effects& effects) const {
    const CallResult result = decode_result(only<Reply>(effects).value).value_or(CallResult{});
    if (result.kind == CallResultKind::Ok) return code_->codec().describe(result.value);
    return kind_text(result.kind) + std::string{text_of(result.value)};
  }
  static std::string kind_text(CallResultKind kind) {
    return '#' + std::to_string(static_cast<int>(kind));
  }

 private:
  const dapp::Code* code_;
  std::unique_ptr<Machine> machine_;
  std::uint64_t requests_ = 0;
};

const std::string unknown = Host::kind_text(CallResultKind::Unknown);
const std::string refused = Host::kind_text(CallResultKind::Refused);
const std::string not_applied = Host::kind_text(CallResultKind::NotApplied);

TEST(DAppMachineTest, StepsUseTheirModeAndPassResultsOn) {
  Host host;
  const Effects first = host.call("a: both()");
  EXPECT_EQ(call_in(first).mode, CallMode::ExactlyOnce);
  const Effects second = host.answer(first, host.ok("add", 4));
  EXPECT_EQ(only<Local>(second).port, dapp::wired_port(two, port_call));
  EXPECT_EQ(host.reply_in(host.answer(second, host.ok("add", 9))), "9");
  EXPECT_EQ(call_in(host.call("b: often()")).mode, CallMode::AtLeastOnce);
  EXPECT_EQ(call_in(host.call("c: once()")).mode, CallMode::AtMostOnce);
}

TEST(DAppMachineTest, AnAtMostOnceStepReportsItsStatus) {
  Host host;
  const auto status = [&](const CallResult& result) {
    return host.reply_in(host.answer(host.call("once()"), result));
  };
  EXPECT_EQ(status(host.ok("add", 1)), "Ok");
  EXPECT_EQ(status({CallResultKind::NotApplied}), "NotApplied");
  EXPECT_EQ(status({CallResultKind::NotSupported}), "NotApplied");
  EXPECT_EQ(status({CallResultKind::Unknown}), "Unknown");
}

TEST(DAppMachineTest, OnlyAProcedureWithoutAnEffectIsNotApplied) {
  Host host;
  EXPECT_EQ(host.reply_in(host.answer(host.call("both()"), {CallResultKind::NotApplied})),
            not_applied);
  const Effects second = host.answer(host.call("both()"), host.ok("add", 1));
  const Effects again = host.fire(host.answer(second, {CallResultKind::NotApplied}));
  EXPECT_EQ(call_in(again).method, call_in(second).method);
  EXPECT_TRUE(host.reply_in(host.answer(again, {CallResultKind::Unknown})).starts_with(unknown));
}

TEST(DAppMachineTest, ATimeoutStopsTheProcedureAndRetiresItsCaller) {
  Host host;
  const Effects first = host.call("a: both()");
  EXPECT_TRUE(host.reply_in(host.call("a: both()")).starts_with(not_applied));
  EXPECT_TRUE(host.reply_in(host.fire(first)).starts_with(unknown));
  EXPECT_TRUE(host.answer(first, host.ok("add", 1)).empty());
  std::set<std::string> names{host.caller_in(first)};
  // The machine also keeps the names apart after it has forgotten the caller.
  for (std::size_t i = 0; i <= dapp::DAppMachine::renamed_max; ++i) {
    host.fire(host.call('c' + std::to_string(i) + ": both()"));
    if (i % 1'024 != 0) continue;
    const Effects next = host.call("a: both()");
    EXPECT_TRUE(names.insert(host.caller_in(next)).second);
    host.fire(next);
  }
}

TEST(DAppMachineTest, AnIdNumbersTheStepsAndNeedsExactlyOnceSteps) {
  Host host;
  const ClientCallId id{.client = to_bytes("a"), .sequence = 7, .request = 5};
  const Effects first = host.call("a: both()", id);
  EXPECT_EQ(call_in(first).id, (ClientCallId{id.client, 7, 1, 5 ^ host.code_digest()}));
  const Effects repeated = host.call("a: both()", id);
  EXPECT_TRUE(all_of_kind<Local>(repeated).empty());
  const Effects second = host.answer(first, host.ok("add", 1));
  EXPECT_EQ(call_in(second).id, (ClientCallId{id.client, 7, 2, 5 ^ host.code_digest()}));
  EXPECT_EQ(only<Reply>(host.answer(second, host.ok("add", 2))).request, RequestId{2});
  host.fire(host.call("a: both()", id));
  EXPECT_EQ(host.caller_in(host.call("a: both()", id)), "a");
  EXPECT_TRUE(host.reply_in(host.call("b: once()", id))
                  .starts_with(Host::kind_text(CallResultKind::IdUnsupported)));
}

TEST(DAppMachineTest, APushGivesTheOutcomeOfItsBranch) {
  Host host;
  const auto pushed = [&](OutcomeKind kind) {
    Effects next = host.answer(host.call("branch()"), port_pull, {.branch = 5});
    next = host.answer(next, port_invoke, {.value = host.result_of("add", 3)});
    return host.reply_in(host.answer(next, port_push, {.kind = kind}));
  };
  EXPECT_EQ(pushed(OutcomeKind::Ok), "3");
  EXPECT_EQ(pushed(OutcomeKind::Stale), "1003");
  EXPECT_EQ(pushed(OutcomeKind::Unknown), "2003");
}

TEST(DAppMachineTest, ADeadBranchGivesTheLeastValueAndIsNeverPushed) {
  Host host;
  Effects next = host.answer(host.call("branch()"), port_pull, {.branch = 5});
  next = host.answer(next, port_invoke, {.kind = OutcomeKind::Stale});
  EXPECT_EQ(only<Local>(next).port, dapp::wired_port(one, port_abandon));
  EXPECT_EQ(host.reply_in(host.fire(next)), "1000");
}

TEST(DAppMachineTest, ABranchThatOnlyReadsIsPushedAsAWrite) {
  Host host;
  Effects next = host.answer(host.call("look()"), port_pull, {.branch = 5});
  next = host.answer(next, port_invoke, {.value = host.result_of("get", 8)});
  EXPECT_EQ(decode_invoke(only<Local>(next).value).value_or(InvokeCall{}).method, plain_method({}));
  next = host.answer(next, port_invoke, {});
  EXPECT_EQ(host.reply_in(host.answer(next, port_push, {})), "8");
}

TEST(DAppMachineTest, BranchesAreFreedAtTheEndAndAfterALatePull) {
  Host host;
  Effects next = host.answer(host.call("leave()"), port_pull, {.branch = 5});
  next = host.answer(next, port_invoke, {.value = host.result_of("add", 1)});
  EXPECT_EQ(host.reply_in(next), refused);
  EXPECT_EQ(only<Local>(next).port, dapp::wired_port(one, port_abandon));
  const Effects pulling = host.call("leave()");
  host.fire(pulling);
  const Local freed = only<Local>(host.answer(pulling, port_pull, {.branch = 6}));
  EXPECT_EQ(freed.port, dapp::wired_port(one, port_abandon));
  EXPECT_EQ(decode_push(freed.value).value_or(PushCall{}).branch, 6U);
}

TEST(DAppMachineTest, AForwardedRequestReachesTheLeaderOnce) {
  Host host;
  Host leader{r3};
  EXPECT_TRUE(leader.reply_in(leader.call("branch()")).ends_with("all parts of the DApp"));
  Effects sent =
      host.answer(host.call("branch()"), port_pull, {.kind = OutcomeKind::Preempted, .owner = r3});
  EXPECT_EQ(only<Send>(sent).to, r3);
  const Effects pulled = leader.answer(leader.deliver(r1, sent), port_pull, {.branch = 5});
  sent = host.deliver(r3, pulled);
  EXPECT_TRUE(host.deliver(r3, pulled).empty());
  const Effects invoking = leader.deliver(r1, sent);
  EXPECT_TRUE(leader.deliver(r1, sent).empty());
  sent =
      host.deliver(r3, leader.answer(invoking, port_invoke, {.value = host.result_of("add", 3)}));
  leader.answer(leader.deliver(r1, sent), port_push, {});
  // The Ok is lost. The repeated push must not be called Stale.
  EXPECT_EQ(host.reply_in(host.deliver(r3, leader.deliver(r1, sent))), "2003");
}

TEST(DAppMachineTest, TheLeaderFreesTheBranchOfASilentPeer) {
  Host host;
  Host leader{r3};
  const Effects sent =
      host.answer(host.call("branch()"), port_pull, {.kind = OutcomeKind::Preempted, .owner = r3});
  const Effects pulled = leader.answer(leader.deliver(r1, sent), port_pull, {.branch = 5});
  EXPECT_EQ(only<Local>(leader.fire(leader.fire(pulled))).port,
            dapp::wired_port(one, port_abandon));
  const Send request = only<Send>(sent);
  for (std::size_t size = 0; size < request.record.size(); ++size) {
    const Effects cut = leader.step(Deliver{r1, request.type, request.record.view().first(size)});
    EXPECT_EQ(only<Note>(cut).declaration, &dapp::notes::malformed);
  }
}

TEST(DAppMachineTest, OnlyARepeatedStepWaits) {
  Host host;
  Effects next = host.call("a: poll()");
  next = host.answer(next, host.ok("get", 0));
  Duration longest{};
  for (int i = 0; i < 20; ++i) {
    next = host.answer(next, host.ok("get", 0));
    const SetTimer wait = only<SetTimer>(next);
    EXPECT_LT(wait.min, wait.max);
    EXPECT_GE(wait.max, std::exchange(longest, wait.max));
    next = host.fire(next);
  }
  EXPECT_LT(longest, 100ms);
  next = host.call("b: count(3)");
  for (int i = 0; i < 3; ++i) next = host.answer(next, host.ok("add", 0));
  EXPECT_EQ(all_of_kind<Reply>(next).size(), 1U);
}

TEST(DAppMachineTest, ALoopWhoseResultsChangeDoesNotWait) {
  Host host;
  Effects next = host.call("a: same(5)");
  for (int i = 1; i <= 5; ++i) next = host.answer(next, host.ok("add", i));
  EXPECT_EQ(all_of_kind<Reply>(next).size(), 1U);
}

TEST(DAppMachineTest, ErrorsStopTheProcedureAndNameTheirPlace) {
  Host host;
  const Effects outside = host.call("at(1)");
  EXPECT_TRUE(all_of_kind<Local>(outside).empty());
  EXPECT_TRUE(host.reply_in(outside).starts_with(unknown));
  EXPECT_NE(host.reply_in(outside).find("probe.ado:60:"), std::string::npos);
  EXPECT_NE(host.reply_in(host.call("spin()")).find("the loop at probe.ado:58:"),
            std::string::npos);
}

// Goal: one commit may answer all running calls, and the kernel bounds the requests of one input.
TEST(DAppMachineTest, RunningCallsAndTheirRequestsAreBounded) {
  Host host;
  std::vector<Effects> started;
  started.reserve(2'000);
  for (int i = 0; i < 2'000; ++i)
    started.push_back(host.call('c' + std::to_string(i) + ": both()"));
  EXPECT_TRUE(host.reply_in(host.call("late: both()")).starts_with(not_applied));
  std::size_t asked = 0;
  for (const Effects& call : started) {
    asked += all_of_kind<Local>(host.answer(call, host.ok("add", 1))).size();
  }
  EXPECT_LT(asked, limits::local_steps_max);
  for (int i = 0; i < 10; ++i) {
    asked += all_of_kind<Local>(host.step(TimerFired{dapp::PartAccess::timer_flush})).size();
  }
  EXPECT_EQ(asked, started.size());
}

}  // namespace
}  // namespace parley::dapp_test

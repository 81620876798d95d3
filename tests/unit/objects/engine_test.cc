// SPDX-License-Identifier: Apache-2.0
#include "core/objects/engine.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/api/node_delays.h"
#include "core/api/reconfigure.h"
#include "core/objects/engine_notes.h"
#include "tests/fixtures/counter_object.h"
#include "tests/fixtures/sizing_object.h"

namespace parley::engine_test {
namespace {

using testing::CounterObject;

constexpr PrincipalId me{0};
constexpr PrincipalId other{1};
constexpr PrincipalId third{2};
const Recovered nothing{};

/// What the backends of a test have in common: the committed object, and what
/// they answer next.
struct Cluster {
  SessionObject object{std::make_unique<CounterObject>()};
  std::map<PortId, std::vector<Outcome>> next;  ///< Given before anything is done.
  bool forgets_push_answers = false;            ///< A push is applied and answers Unknown.
  bool is_silent = false;                       ///< Nothing is answered, or done.
  std::vector<Bytes> pushed;
  std::uint64_t attempts = 0;
};

class ToyBackend final : public Machine {
 public:
  explicit ToyBackend(Cluster& cluster) : cluster_(&cluster) {}

  void step(const Input& input, Effects& effects) override {
    const Submit* submit = std::get_if<Submit>(&input);
    if (submit == nullptr || cluster_->is_silent) return;
    effects.push_back(Reply{submit->request, SharedBytes{encode_outcome(answer(*submit))}});
  }
  void encode(StateWriter& out) const override { out.varint(methods_.size()); }
  std::unique_ptr<Machine> clone() const override { return std::make_unique<ToyBackend>(*this); }

 private:
  Outcome answer(const Submit& submit) {
    std::vector<Outcome>& scripted = cluster_->next[submit.port];
    if (!scripted.empty()) {
      const Outcome outcome = scripted.front();
      scripted.erase(scripted.begin());
      return outcome;
    }
    if (submit.port == port_pull) return {.branch = ++cluster_->attempts};
    if (submit.port == port_invoke) {
      const std::optional<InvokeCall> call = decode_invoke(submit.value);
      if (!call) return ADD_FAILURE() << "an invoke decodes", Outcome{};
      methods_[call->branch] = call->method;
      return {.branch = call->branch};
    }
    const std::optional<PushCall> call = decode_push(submit.value);
    if (!call || !methods_.contains(call->branch)) {
      return ADD_FAILURE() << "a push names what was invoked", Outcome{};
    }
    const Bytes method = methods_.extract(call->branch).mapped();
    cluster_->pushed.push_back(method);
    Bytes result = cluster_->object.apply(method);
    if (cluster_->forgets_push_answers) {
      cluster_->forgets_push_answers = false;
      return {.kind = OutcomeKind::Unknown};
    }
    return {.value = std::move(result)};
  }

  Cluster* cluster_;
  std::map<Branch, Bytes> methods_;
};

/// An engine, stepped by hand.
class Engine {
 public:
  explicit Engine(Cluster& cluster, PrincipalId self = me, bool partitions = false,
                  std::uint64_t life = 7, const PrincipalSet& hosts = {me, other, third},
                  std::unique_ptr<Machine> backend = nullptr)
      : life_(life),
        engine_(
            {.object = cluster.object, .memoises = true, .partitions = partitions, .hosts = hosts},
            backend ? std::move(backend) : std::make_unique<ToyBackend>(cluster)) {
    step(Start{self, std::make_shared<const Membership>(), nothing});
  }

  void step(const Input& input) {
    effects.clear();
    engine_.step(input, effects);
    const auto draw = std::find_if(effects.begin(), effects.end(), [](const Effect& effect) {
      return std::holds_alternative<Draw>(effect);
    });
    if (draw != effects.end()) {
      effects.erase(draw);
      engine_.step(Drawn{life_}, effects);
    }
    for (const Effect& effect : effects) {
      if (const Reply* reply = std::get_if<Reply>(&effect)) {
        const std::optional<CallResult> result = decode_result(reply->value);
        ASSERT_TRUE(result);
        results[reply->request.value] = *result;
      }
    }
  }
  void on_peer_restarted(PrincipalId peer) { engine_.on_peer_restarted(peer); }
  /// For an input whose reply is no CallResult.
  void step_raw(const Input& input) { engine_.step(input, effects); }
  void call(std::uint64_t request, const Call& call) {
    step(Submit{RequestId{request}, port_call, encode_call(call)});
  }
  void call(std::uint64_t request, std::string_view method, CallMode mode = CallMode::ExactlyOnce) {
    call(request, {.mode = mode, .timeout = 1s, .method = to_bytes(method)});
  }
  void tick(int times = 1) {
    for (int i = 0; i < times; ++i) step(TimerFired{timer_engine_tick});
  }
  std::optional<Send> sent() const {
    for (const Effect& effect : effects) {
      if (const Send* send = std::get_if<Send>(&effect)) return *send;
    }
    return std::nullopt;
  }
  std::string text(std::uint64_t request) const {
    const auto found = results.find(request);
    if (found == results.end()) return "no answer";
    if (found->second.kind == CallResultKind::NotApplied) return "not applied";
    if (found->second.kind == CallResultKind::Unknown) return "unknown";
    if (found->second.kind == CallResultKind::NotSupported) return "not supported";
    return std::string{text_of(found->second.value)};
  }

  Effects effects;
  std::map<std::uint64_t, CallResult> results;

 private:
  std::uint64_t life_;
  ObjectEngine engine_;
};

Outcome preempted(std::optional<PrincipalId> owner = std::nullopt) {
  return {.kind = OutcomeKind::Preempted, .owner = owner};
}

TEST(EngineTest, ACallIsPulledInvokedAndPushedInOneStep) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(7, "add");
  EXPECT_EQ(engine.text(7), "1");
  engine.call(8, "add");
  EXPECT_EQ(engine.text(8), "2");
  EXPECT_EQ(engine.text(7), "1");
}

TEST(EngineTest, CallsAndInvokesCarryTheSettingsOfTheHost) {
  const auto set_quota = [](Engine& engine, std::uint64_t bytes) {
    const Bytes value = encode_engine_settings({QuotaProposal::Kind::Set, bytes});
    engine.step_raw(Submit{RequestId{1}, port_engine_settings, value});
  };
  Cluster cluster;
  Engine engine{cluster};
  engine.call(2, "add");
  EXPECT_EQ(cluster.object.settings().version(), 1u) << "as in a trace of release 0.1.0";
  set_quota(engine, 500);
  engine.call(3, "add", CallMode::AtMostOnce);
  EXPECT_EQ(engine.text(3), "2");
  EXPECT_EQ(cluster.object.settings().version(), 2u);
  EXPECT_EQ(cluster.object.settings().quota(), 500u);
  set_quota(engine, 700);
  const Bytes invoke = encode_call(InvokeCall{99, plain_method(view_of("add"))});
  engine.step_raw(Submit{RequestId{4}, port_invoke, invoke});
  engine.step_raw(Submit{RequestId{5}, port_push, encode_call(PushCall{99})});
  EXPECT_EQ(cluster.object.settings().quota(), 700u);
}

TEST(EngineTest, ALaterReleaseAnnouncesItselfOnceWithoutAnyCaller) {
  Cluster cluster;
  ObjectEngine engine{{.object = cluster.object, .version_supported = 3},
                      std::make_unique<ToyBackend>(cluster)};
  const Membership members{.epoch = Epoch{4}, .members = {me, other}, .order = {me, other}};
  Effects effects;
  engine.step(Start{me, std::make_shared<const Membership>(members), nothing}, effects);
  const Bytes settings = encode_engine_settings({}, 3);
  engine.step(Submit{RequestId{1}, port_engine_settings, settings}, effects);
  engine.step(Drawn{7}, effects);
  EXPECT_FALSE(engine.has_to_announce());
  engine.step(Submit{RequestId{2}, port_engine_settings, settings}, effects);
  EXPECT_EQ(cluster.pushed, std::vector<Bytes>{announce_method({me, 3, 4, {me, other}})});
  EXPECT_EQ(engine.cluster_version(), 2u) << "the other member has not announced version 3";
}

/// An engine whose host has offered cluster version 3, as one of two members.
struct Member : Engine {
  Member(Cluster& cluster, PrincipalId self, bool partitions = false)
      : Engine(cluster, self, partitions) {
    const Membership members{.members = {me, other}, .order = {me, other}};
    step(Start{self, std::make_shared<const Membership>(members), nothing});
    call(100, "get");  // Draws the life.
    step_raw(Submit{RequestId{101}, port_engine_settings, encode_engine_settings({}, 3)});
  }
  void add(std::uint64_t request, std::uint64_t sequence) {
    call(request, {.timeout = 2s, .method = to_bytes("add"), .id = {{to_bytes("c"), sequence}}});
  }
  CallResultKind kind(std::uint64_t request) const { return results.at(request).kind; }
};

TEST(EngineTest, ACallWithAnIdIsAppliedOnceThroughAnyMember) {
  Cluster cluster;
  Member first{cluster, me};
  Member second{cluster, other};
  first.add(1, 5);  // This member has not yet seen the version rise.
  second.add(1, 5);
  second.add(2, 6);
  first.add(2, 5);
  EXPECT_EQ(first.text(1), "1");
  EXPECT_EQ(second.text(1), "1");
  EXPECT_EQ(second.text(2), "2");
  EXPECT_EQ(first.results[2], (CallResult{CallResultKind::IdExpired, to_bytes("6")}));
}

TEST(EngineTest, IdsStayOffUntilEveryMemberHasAnnouncedThem) {
  Cluster cluster;
  Member first{cluster, me};
  first.add(1, 1);
  EXPECT_EQ(first.text(1), "no answer") << "the other member may be about to announce";
  first.tick(100);
  EXPECT_EQ(first.kind(1), CallResultKind::IdUnsupported);
  first.add(2, 1);
  EXPECT_EQ(first.kind(2), CallResultKind::IdUnsupported) << "it waits only once";
  EXPECT_EQ(cluster.object.settings().version(), 2u);
  const Member second{cluster, other};
  first.add(3, 1);
  EXPECT_EQ(first.text(3), "1");
}

TEST(EngineTest, APartitionedBackendRefusesIds) {
  Cluster cluster;
  Member engine{cluster, me, true};
  engine.add(1, 1);
  EXPECT_EQ(engine.kind(1), CallResultKind::IdUnsupported);
}

TEST(EngineTest, ACallWithAnIdIsNeverSaidToBeNotApplied) {
  Cluster cluster;
  const Member second{cluster, other};
  Member engine{cluster, me};
  cluster.is_silent = true;
  engine.add(1, 1);
  engine.tick(200);
  EXPECT_EQ(engine.kind(1), CallResultKind::AttemptNotApplied);
}

// Goal: a client that hears IdExpired may repeat the call under a new id.
TEST(EngineTest, AnIdThatExpiresAfterAnAttemptOfTheSameCallIsUnknown) {
  Cluster cluster;
  Member second{cluster, other};
  Member first{cluster, me};
  cluster.forgets_push_answers = true;
  first.add(1, 1);
  second.add(1, 2);
  first.tick(40);
  EXPECT_EQ(second.text(1), "2");
  EXPECT_EQ(first.text(1), "unknown");
}

// Rule: a push moves the log, so a branch pulled before it and not yet pushed is over.
TEST(EngineTest, CallsThatWaitedTogetherDoNotEndEachOthersBranches) {
  Cluster cluster;
  Engine engine{cluster};
  cluster.next[port_pull] = {preempted()};  // Of the session that all of them wait for.
  for (std::uint64_t request = 1; request <= 3; ++request) engine.call(request, "add");
  EXPECT_EQ(engine.text(3), "no answer");
  engine.tick(40);  // The toy backend expects each branch to be the latest.
  for (std::uint64_t request = 1; request <= 3; ++request) {
    EXPECT_EQ(engine.text(request), std::to_string(request));
  }
}

// Rule: exactly once is the whole triple under one request id.
TEST(EngineTest, AnUnknownPushIsTriedAgainAndCountsOnce) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  cluster.forgets_push_answers = true;
  engine.call(2, "add");
  EXPECT_EQ(engine.text(2), "no answer");
  engine.tick(40);
  EXPECT_EQ(engine.text(2), "2");
  engine.call(3, "add");
  EXPECT_EQ(engine.text(3), "3");
}

TEST(EngineTest, AtLeastOnceMayCountTwice) {
  Cluster cluster;
  Engine engine{cluster};
  cluster.forgets_push_answers = true;
  engine.call(1, "add", CallMode::AtLeastOnce);
  engine.tick(40);
  EXPECT_EQ(engine.text(1), "2");
}

TEST(EngineTest, AtMostOnceSaysWhetherItMayHaveHappened) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add", CallMode::AtMostOnce);
  EXPECT_EQ(engine.text(1), "1");
  cluster.next[port_pull] = {preempted()};
  engine.call(2, "add", CallMode::AtMostOnce);
  EXPECT_EQ(engine.text(2), "not applied");
  cluster.next[port_push] = {{.kind = OutcomeKind::Stale}};
  engine.call(3, "add", CallMode::AtMostOnce);
  EXPECT_EQ(engine.text(3), "not applied");
  cluster.next[port_push] = {{.kind = OutcomeKind::Unknown}};
  engine.call(4, "add", CallMode::AtMostOnce);
  EXPECT_EQ(engine.text(4), "unknown");
}

TEST(EngineTest, RetryGivesUpAfterSoManyAttempts) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  cluster.next[port_pull] = {preempted(), preempted(), preempted()};
  engine.call(2,
              {.mode = CallMode::Retry, .attempts = 3, .timeout = 10s, .method = to_bytes("add")});
  EXPECT_EQ(engine.text(2), "no answer");
  engine.tick(100);
  EXPECT_EQ(engine.text(2), "not applied");
  EXPECT_TRUE(cluster.next[port_pull].empty());
}

TEST(EngineTest, ACallEndsWithItsTime) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  cluster.next[port_pull].assign(1'000, preempted());
  engine.call(2, "add");
  engine.tick(99);
  EXPECT_EQ(engine.text(2), "no answer");
  engine.tick(1);
  EXPECT_EQ(engine.text(2), "not applied");

  cluster.next.clear();
  cluster.next[port_push].assign(1'000, {.kind = OutcomeKind::Unknown});
  engine.call(3, "add");
  engine.tick(100);
  EXPECT_EQ(engine.text(3), "unknown");
}

TEST(EngineTest, ACallGoesToTheOwnerAndItsAnswerComesBack) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  engine.call(1, "add");
  cluster.next[port_pull] = {preempted(other)};
  engine.call(2, "add");
  const std::optional<Send> request = engine.sent();
  ASSERT_TRUE(request);
  EXPECT_EQ(request->to, other);
  owner.step(Deliver{me, request->type, request->record});
  const std::optional<Send> answer = owner.sent();
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->to, me);
  engine.step(Deliver{other, answer->type, answer->record});
  EXPECT_EQ(engine.text(2), "2");
  engine.step(Deliver{other, answer->type, answer->record});  // Twice: nothing more happens.
  EXPECT_EQ(engine.results.size(), 2u);
}

/// What that member answers to what was sent to it.
Send answer_of(Engine& member, PrincipalId asker, const Send& asked) {
  member.step(Deliver{asker, asked.type, asked.record});
  return member.sent().value();
}

// Rule: who was taken for the owner says who is, and the attempt goes on there.
TEST(EngineTest, ACallIsSentOnToTheOwnerThatAMemberNamesOnce) {
  Cluster cluster;
  Engine engine{cluster};
  Engine follower{cluster, other};
  cluster.next[port_pull] = {preempted(other), preempted(third), preempted(other)};
  engine.call(1, "add", CallMode::AtMostOnce);
  const Send named = answer_of(follower, me, *engine.sent());
  engine.step(Deliver{other, named.type, named.record});
  ASSERT_TRUE(engine.sent());
  EXPECT_EQ(engine.sent()->to, third);
  Engine mistaken{cluster, third};
  const Send back = answer_of(mistaken, me, *engine.sent());
  engine.step(Deliver{third, back.type, back.record});
  EXPECT_FALSE(engine.sent()) << "or two of them could go on naming each other";
  EXPECT_EQ(engine.text(1), "not applied");
}

TEST(EngineTest, ACallIsSentOnToAnOwnerThatAReloadHasAdded) {
  for (const bool reloaded : {false, true}) {
    Cluster cluster;
    Engine engine{cluster, me, false, 7, {me, other}};
    Engine follower{cluster, other};
    const Bytes hosts = encode_engine_hosts({me, other, third});
    if (reloaded) engine.step_raw(Submit{RequestId{9}, port_engine_hosts, hosts});
    cluster.next[port_pull] = {preempted(other), preempted(third)};
    engine.call(1, "add", CallMode::AtMostOnce);
    const Send named = answer_of(follower, me, *engine.sent());
    engine.step(Deliver{other, named.type, named.record});
    EXPECT_EQ(engine.sent() && engine.sent()->to == third, reloaded);
  }
}

SharedMembership members_of(std::vector<PrincipalId> order) {
  Membership membership;
  for (const PrincipalId member : order) membership.members.insert(member);
  membership.order = std::move(order);
  return std::make_shared<const Membership>(std::move(membership));
}

// Its own backend hears of no owner, or of one that is long gone.
TEST(EngineTest, ANodeThatIsNoMemberAsksOneWhoServes) {
  Cluster cluster;
  Engine outsider{cluster};
  Engine follower{cluster, other};
  Engine owner{cluster, third};
  outsider.step(Start{me, members_of({other, third}), nothing});
  cluster.next[port_pull] = {preempted(third)};
  outsider.call(1, "get", CallMode::AtMostOnce);
  const Send asked = outsider.sent().value();
  EXPECT_EQ(asked.to, other);
  const Send named = answer_of(follower, me, asked);
  outsider.step(Deliver{other, named.type, named.record});
  const Send again = outsider.sent().value();
  EXPECT_EQ(again.to, third);
  const Send answer = answer_of(owner, me, again);
  outsider.step(Deliver{third, answer.type, answer.record});
  EXPECT_EQ(outsider.text(1), "0");
  outsider.call(2, "get", CallMode::AtMostOnce);
  EXPECT_EQ(outsider.sent().value().to, third) << "it is asked at once from now on";
}

TEST(EngineTest, ANodeThatIsNoMemberPassesOverWhoeverIsSilent) {
  Cluster cluster;
  Engine outsider{cluster};
  outsider.step(Start{me, members_of({third}), nothing});
  outsider.call(1, {.mode = CallMode::AtLeastOnce, .timeout = 10s, .method = to_bytes("get")});
  std::vector<PrincipalId> asked{outsider.sent().value().to};
  for (int ticks = 0; ticks < 300 && asked.size() < 3; ++ticks) {
    outsider.tick();
    if (outsider.sent()) asked.push_back(outsider.sent()->to);
  }
  // The members may be others by now, out of all that host the object.
  EXPECT_EQ(asked, (std::vector{third, other, third}));
}

// Goal: many may stand by, and members who are slow are asked again before all of these were.
TEST(EngineTest, ANodeThatIsNoMemberAsksMembersBeforeItAsksOthersAgain) {
  Cluster cluster;
  PrincipalSet hosts;
  for (std::uint32_t i = 0; i < 100; ++i) hosts.insert(PrincipalId{i});
  Engine outsider{cluster, me, false, 7, hosts};
  outsider.step(Start{me, members_of({other, third}), nothing});
  outsider.call(1, {.mode = CallMode::AtLeastOnce, .timeout = 100s, .method = to_bytes("get")});
  std::vector<PrincipalId> asked{outsider.sent().value().to};
  for (int ticks = 0; ticks < 3'000 && asked.size() < 12; ++ticks) {
    outsider.tick();
    if (outsider.sent()) asked.push_back(outsider.sent()->to);
  }
  ASSERT_EQ(asked.size(), 12u);
  PrincipalSet strangers;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    const std::size_t turn = i % 3;
    if (turn == 2) strangers.insert(asked[i]);
    EXPECT_EQ(turn == 0, asked[i] == other);
    EXPECT_EQ(turn == 1, asked[i] == third);
  }
  EXPECT_EQ(strangers.size(), 4u) << "another one each time";
}

TEST(EngineTest, AForwardedCallThatIsLostOrDoubledStillCountsOnce) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  engine.call(1, "add");
  cluster.next[port_pull] = {preempted(other)};
  engine.call(2, "add");
  const Send request = *engine.sent();
  owner.step(Deliver{me, request.type, request.record});
  owner.step(Deliver{me, request.type, request.record});
  engine.tick(90);  // The answers are lost; the call is tried again, here.
  EXPECT_EQ(engine.text(2), "2");
}

// Rule: a statement may arrive twice, also after the first was answered.
TEST(EngineTest, ARepeatedForwardIsNoSecondAttempt) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  cluster.next[port_pull] = {preempted(other)};
  engine.call(1, "add", CallMode::AtLeastOnce);
  const Send request = *engine.sent();
  owner.step(Deliver{me, request.type, request.record});
  ASSERT_TRUE(owner.sent());
  owner.step(Deliver{me, request.type, request.record});
  EXPECT_FALSE(owner.sent());
  engine.call(2, "get");
  EXPECT_EQ(engine.text(2), "1");
}

TEST(EngineTest, TheRefusalOfARepeatedForwardAfterARestartProvesNothing) {
  for (const Outcome& refusal : {preempted(), preempted(third)}) {
    Cluster cluster;
    Engine engine{cluster};
    cluster.next[port_pull] = {preempted(other)};
    engine.call(1, "add", CallMode::AtMostOnce);
    const Send request = *engine.sent();
    Engine{cluster, other}.step(Deliver{me, request.type, request.record});
    Engine restarted{cluster, other};
    engine.on_peer_restarted(other);
    cluster.next[port_pull] = {refusal};
    restarted.step(Deliver{me, request.type, request.record});
    const Send answer = *restarted.sent();
    engine.step(Deliver{other, answer.type, answer.record});
    EXPECT_EQ(engine.text(1), "unknown");
  }
}

TEST(EngineTest, ForwardsMayOvertakeEachOther) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  engine.call(1, "add");
  std::vector<Send> requests;
  for (std::uint64_t i = 0; i < 5; ++i) {
    cluster.next[port_pull] = {preempted(other)};
    engine.call(10 + i, "add");
    requests.push_back(*engine.sent());
  }
  for (const std::size_t i : {4u, 0u, 2u, 2u, 1u, 4u, 3u, 0u}) {
    owner.step(Deliver{me, requests[i].type, requests[i].record});
  }
  engine.call(2, "get");
  EXPECT_EQ(engine.text(2), "6");
}

// A node that comes back may use the numbers of its earlier life again.
TEST(EngineTest, AnAnswerToAnEarlierLifeIsNotTaken) {
  Cluster cluster;
  Engine owner{cluster, other};
  const auto first_forward = [&](Engine& engine) {
    cluster.next[port_pull] = {preempted(other)};
    engine.call(1, "get");
    EXPECT_EQ(engine.text(1), "no answer");
    return *engine.sent();
  };
  Engine before{cluster, me, false, 7};
  const Send asked = first_forward(before);
  owner.step(Deliver{me, asked.type, asked.record});
  const Send answer = *owner.sent();
  cluster.object.apply(plain_method(view_of("add")));

  Engine after{cluster, me, false, 8};
  const Send again = first_forward(after);
  after.step(Deliver{other, answer.type, answer.record});
  EXPECT_EQ(after.text(1), "no answer") << "it is of the past";
  owner.step(Deliver{me, again.type, again.record});
  const Send fresh = *owner.sent();
  after.step(Deliver{me, fresh.type, fresh.record});
  EXPECT_EQ(after.text(1), "no answer") << "nor is it believed from anybody else";
  after.step(Deliver{other, fresh.type, fresh.record});
  EXPECT_EQ(after.text(1), "1");
}

// A peer's bytes never stop a node.
TEST(EngineTest, AnOkThatDoesNotDecodeIsAnUnknownAttempt) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  engine.call(7, "get");
  engine.call(8, "get");
  cluster.next[port_pull] = {preempted(other)};
  engine.call(1, "get");
  const Send plain = *engine.sent();
  owner.step(Deliver{me, plain.type, plain.record});
  const Send answer = *owner.sent();  // Of a read: no memo is in it.
  Engine adds{cluster};
  adds.call(1, "add");
  cluster.next[port_pull] = {preempted(other)};
  adds.call(2, "add");  // Its first forward too, of its third call: the second opened a session.
  adds.step(Deliver{other, answer.type, answer.record});
  ASSERT_FALSE(adds.effects.empty());
  EXPECT_EQ(std::get<Note>(adds.effects[0]).declaration, &engine_notes::malformed);
  adds.tick(80);
  EXPECT_EQ(adds.text(2), "2");
}

// A member that comes back twice as fast as its statements travel is not asked for more.
TEST(EngineTest, AForwardOfTheLifeBeforeIsNotTakenAgain) {
  Cluster cluster;
  Engine owner{cluster, other};
  const auto forward_of = [&](std::uint64_t life) {
    Engine engine{cluster, me, false, life};
    cluster.next[port_pull] = {preempted(other)};
    engine.call(1, "add", CallMode::AtLeastOnce);
    return *engine.sent();
  };
  const Send before = forward_of(7);
  const Send after = forward_of(8);
  for (const Send& each : {before, after, before, after, before}) {
    owner.step(Deliver{me, each.type, each.record});
  }
  owner.call(1, "get");
  EXPECT_EQ(owner.text(1), "2");
}

TEST(EngineTest, AnOwnerWithTooManyCallsSaysSoAtOnce) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  cluster.next[port_pull] = {preempted(other)};
  engine.call(1, "add", CallMode::AtMostOnce);
  const Send request = *engine.sent();
  cluster.is_silent = true;
  for (std::uint64_t i = 0; i < ObjectEngine::calls_max; ++i) {
    owner.call(i, "add", CallMode::AtLeastOnce);
  }
  owner.step(Deliver{me, request.type, request.record});
  const std::optional<Send> answer = owner.sent();
  ASSERT_TRUE(answer);
  engine.step(Deliver{other, answer->type, answer->record});
  EXPECT_EQ(engine.text(1), "not applied");
  owner.call(9'999, "add");
  EXPECT_EQ(owner.text(9'999), "not applied");
}

// Otherwise every attempt that the owner could not finish would be an unknown one.
TEST(EngineTest, AnOwnerThatCannotServeAnswersBeforeTheAskerGivesUp) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  cluster.next[port_pull] = {preempted(other)};
  engine.call(1, "add", CallMode::AtMostOnce);
  const Send request = *engine.sent();
  cluster.is_silent = true;
  owner.step(Deliver{me, request.type, request.record});
  while (!owner.sent()) {
    owner.tick();
    engine.tick();
    ASSERT_EQ(engine.text(1), "no answer");
  }
  const Send answer = *owner.sent();
  engine.step(Deliver{other, answer.type, answer.record});
  EXPECT_EQ(engine.text(1), "not applied");
}

TEST(EngineTest, AForwardedCallWaitsForASlowDiskAndForABusyLeader) {
  for (const bool disk : {true, false}) {
    Cluster cluster;
    Engine engine{cluster};
    cluster.is_silent = true;  // The backend answers no report.
    const SharedBytes slow = encode(DelayReport{.sync = 250ms, .sustained = true});
    if (disk) engine.step(Submit{RequestId{9}, port_delay, slow});
    cluster.is_silent = false;
    cluster.next[port_pull] = {preempted(other)};
    engine.call(1, {.mode = CallMode::AtMostOnce, .timeout = 10s, .method = to_bytes("add")});
    const SharedBytes busy = encode(DelayReport{.busy = 100ms});
    for (int i = 0; i < 25; ++i) {
      engine.step(Deliver{disk ? third : other, type_delay, busy});
      engine.tick(10);
    }
    EXPECT_EQ(engine.text(1), "no answer") << disk;
    engine.tick(ObjectEngine::forward_ticks);
    EXPECT_EQ(engine.text(1), "unknown") << disk;
  }
}

TEST(EngineTest, AMethodThatNoBackendTakesIsRefusedAtOnce) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, std::string(call_method_size_max + 1, 'x'));
  EXPECT_EQ(engine.text(1), "not supported");
  EXPECT_TRUE(text_of(engine.results[1].value).starts_with("a method of "));
  EXPECT_TRUE(cluster.pushed.empty());
}

TEST(EngineTest, WhoServesAForwardedCallDoesNotForwardIt) {
  Cluster cluster;
  Engine engine{cluster};
  Engine owner{cluster, other};
  engine.call(1, "add");
  cluster.next[port_pull] = {preempted(other), preempted(me)};
  engine.call(2, "add");
  const Send request = *engine.sent();
  owner.step(Deliver{me, request.type, request.record});
  const std::optional<Send> answer = owner.sent();
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->type, type_forward_answer);
  engine.step(Deliver{other, answer->type, answer->record});
  engine.tick(40);
  EXPECT_EQ(engine.text(2), "2");
}

// A session that the state no longer knows is replaced, and what may have been
// applied under it is not applied again.
TEST(EngineTest, AForgottenSessionIsReplaced) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  for (SessionId id = 100; id < 100 + SessionObject::sessions_max; ++id) {
    cluster.object.apply(memoised_method(id, 1, 0, view_of("get")));
  }
  engine.call(2, "add");
  engine.tick(40);
  EXPECT_EQ(engine.text(2), "2");
}

TEST(EngineTest, NothingIsTriedAgainUnderANewSessionThatMayHaveHappened) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  cluster.forgets_push_answers = true;
  engine.call(2, "add");
  for (SessionId id = 100; id < 100 + SessionObject::sessions_max; ++id) {
    cluster.object.apply(memoised_method(id, 1, 0, view_of("get")));
  }
  engine.tick(99);
  EXPECT_EQ(engine.text(2), "unknown");
  engine.call(3, "get");
  EXPECT_EQ(engine.text(3), "2") << "it was applied once";
}

// A call that waits for long lets the results after it pile up, until its session
// takes no more: new calls find another one, and it still learns its own result.
TEST(EngineTest, ACallKeepsTheSessionThatMayRememberIt) {
  Cluster cluster;
  Engine engine{cluster};
  engine.call(1, "add");
  cluster.forgets_push_answers = true;
  engine.call(2, "add");
  for (std::uint64_t i = 0; i < SessionObject::results_per_session_max; ++i) {
    cluster.object.apply(memoised_method(1, 1'000 + i, 0, view_of("get")));
  }
  engine.call(3, "add");
  engine.tick(40);
  EXPECT_EQ(engine.text(2), "2");
  EXPECT_EQ(engine.text(3), "3");
}

TEST(EngineTest, AMethodOverSeveralPartitionsIsNotSupportedByABackendThatKeepsThemApart) {
  Cluster cluster;
  Engine engine{cluster, me, true};
  engine.call(1, "get");
  EXPECT_EQ(engine.text(1), "not supported");
  engine.call(2, "add");
  EXPECT_EQ(engine.text(2), "1");
}

TEST(EngineTest, MalformedCallsAreRefusedAndMalformedStatementsDropped) {
  Cluster cluster;
  Engine engine{cluster};
  engine.step(Submit{RequestId{1}, port_call, view_of("nonsense")});
  EXPECT_EQ(engine.text(1), "not supported");
  for (const StatementType type : {type_forward, type_forward_answer}) {
    engine.step(Deliver{other, type, view_of("nonsense")});
    ASSERT_EQ(engine.effects.size(), 1u);
    EXPECT_EQ(std::get<Note>(engine.effects[0]).declaration, &engine_notes::malformed);
  }
}

TEST(EngineTest, OtherPortsGoToTheBackend) {
  Cluster cluster;
  ObjectEngine engine{{.object = cluster.object}, std::make_unique<ToyBackend>(cluster)};
  Effects effects;
  engine.step(Submit{RequestId{5}, port_pull, encode_call(PullCall{})}, effects);
  ASSERT_EQ(effects.size(), 1u);
  EXPECT_EQ(std::get<Reply>(effects[0]).request, RequestId{5});
}

/// Changes its members whenever it leads, and asks nobody about them.
class ChangingBackend final : public Machine {
 public:
  ChangingBackend(bool& leads, SharedMembership& members) : leads_(leads), members_(members) {}

  void step(const Input& input, Effects& effects) override {
    EXPECT_FALSE(std::holds_alternative<Answered>(input));
    const Submit* submit = std::get_if<Submit>(&input);
    if (submit == nullptr) return;
    EXPECT_EQ(submit->port, port_reconfigure);
    const std::optional<Membership> next = decode_reconfiguration(submit->value);
    ASSERT_TRUE(next);
    const Outcome outcome{.kind = leads_ ? OutcomeKind::Ok : OutcomeKind::Preempted};
    if (leads_) {
      members_ = std::make_shared<const Membership>(*next);
      effects.push_back(ChangeMembership{members_});
    }
    effects.push_back(Reply{submit->request, SharedBytes{encode_outcome(outcome)}});
  }
  void encode(StateWriter& /*out*/) const override {}
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<ChangingBackend>(*this);
  }

 private:
  bool& leads_;
  SharedMembership& members_;
};

// Rule: a refused change is asked for again, and each one only after the one before.
TEST(EngineTest, WhoIsGoneIsReplacedOnceThisNodeLeads) {
  const PrincipalId spare{3};
  const PrincipalSet hosts{me, other, third, spare};
  const SessionObject object{std::make_unique<CounterObject>()};
  bool leads = false;
  auto members = std::make_shared<const Membership>(
      Membership{Epoch{1}, {me, other, third}, {}, {me, other, third}});
  const CaretakerOptions caretaker{.hosts = hosts, .members_count = 3, .replace_after = 1s};
  ObjectEngine engine{{.object = object, .hosts = hosts, .caretaker = caretaker},
                      std::make_unique<ChangingBackend>(leads, members)};
  Effects effects;
  engine.step(Start{me, members, nothing}, effects);
  const Bytes answer =
      encode_result({.value = encode_presence(PresenceAnswer{{me, other, spare}, {third}})});
  for (std::uint32_t i = 0; i <= Caretaker::absences_max; ++i) {
    EXPECT_EQ(members->epoch, Epoch{1});
    leads = i == Caretaker::absences_max;
    engine.step(TimerFired{Caretaker::timer}, effects);
    engine.step(Answered{RequestId{}, answer}, effects);
  }
  EXPECT_EQ(members->epoch, Epoch{3});
  EXPECT_EQ(members->order, (std::vector{me, other, spare}));
}

TEST(EngineTest, ACloneBehavesAsItsOriginal) {
  Cluster cluster;
  ObjectEngine engine{{.object = cluster.object}, std::make_unique<ToyBackend>(cluster)};
  Effects effects;
  cluster.next[port_pull] = {preempted(), preempted()};
  engine.step(
      Submit{RequestId{5}, port_call, encode_call(Call{.timeout = 1s, .method = to_bytes("add")})},
      effects);
  effects.clear();
  engine.step(Drawn{1}, effects);
  const std::unique_ptr<Machine> clone = engine.clone();
  const auto encoded = [](const Machine& machine) {
    Bytes bytes;
    StateWriter writer{bytes};
    machine.encode(writer);
    return bytes;
  };
  EXPECT_EQ(encoded(engine), encoded(*clone));
  engine.step(TimerFired{timer_engine_tick}, effects);
  EXPECT_NE(encoded(engine), encoded(*clone));
}

/// Takes direct calls as a leader, or reads as a follower. Pulls go to a ToyBackend.
class DirectToy final : public Machine, public DirectBackend {
 public:
  DirectToy(Cluster& cluster, bool leads) : cluster_(cluster), leads_(leads) {}

  void step(const Input& input, Effects& effects) override {
    ToyBackend{cluster_}.step(input, effects);
  }
  void encode(StateWriter& /*out*/) const override {}
  std::unique_ptr<Machine> clone() const override { return std::make_unique<DirectToy>(*this); }
  bool takes_calls() const override { return leads_; }
  bool takes_follower_reads() const override { return !leads_; }
  void step_call(DirectCall call, Effects& effects) override {
    EXPECT_EQ(call.only_reads, cluster_.object.reads_only(call.method));
    EXPECT_TRUE(leads_ || (call.only_reads && call.life != 0));
    if (cluster_.is_silent) return;
    std::vector<Outcome>& scripted = cluster_.next[port_push];
    const Outcome outcome =
        scripted.empty() ? Outcome{.value = cluster_.object.apply(call.method)} : scripted.back();
    effects.push_back(Reply{call.request, SharedBytes{encode_outcome(outcome)}});
  }

 private:
  Cluster& cluster_;
  bool leads_;
};

struct DirectEngine : Engine {
  DirectEngine(Cluster& cluster, bool leads, std::uint32_t version)
      : Engine(cluster, me, false, 7, {me, other}, std::make_unique<DirectToy>(cluster, leads)) {
    if (!leads) cluster.next[port_pull].assign(10, preempted(other));
    call(100, "get");  // Draws the life.
    step_raw(
        Submit{RequestId{101}, port_engine_settings, encode_engine_settings({}, version, version)});
  }
};

TEST(EngineTest, ADirectBackendIsNotPulled) {
  Cluster cluster;
  DirectEngine engine{cluster, true, 2};
  engine.call(1, "add");
  engine.call(2, "get");
  EXPECT_EQ(engine.text(1), "1");
  EXPECT_EQ(engine.text(2), "1");
  EXPECT_EQ(cluster.attempts, 0U);
}

TEST(EngineTest, AFollowerAnswersReadsFromClusterVersion4On) {
  for (const std::uint32_t version : {3U, 4U}) {
    Cluster cluster;
    DirectEngine engine{cluster, false, version};
    engine.call(1, "get");
    EXPECT_EQ(engine.text(1), version == 4 ? "0" : "no answer");
    EXPECT_EQ(engine.sent().has_value(), version == 3);
  }
}

TEST(EngineTest, AReadThatAFollowerCannotAnswerIsForwarded) {
  for (const Outcome& failure : {preempted(other), Outcome{.kind = OutcomeKind::Stale}}) {
    Cluster cluster;
    DirectEngine engine{cluster, false, 4};
    cluster.next[port_push] = {failure};
    engine.call(1, "get");
    if (failure.kind == OutcomeKind::Stale) engine.tick();
    EXPECT_EQ(engine.sent().value_or(Send{}).type, type_forward);
  }
}

TEST(EngineTest, AForwardIsNotRepeatedWhileTheLeaderIsCommittingIt) {
  for (const std::uint32_t version : {4U, 5U}) {
    Cluster followers;
    Cluster leaders;
    DirectEngine follower{followers, false, version};
    DirectEngine leader{leaders, true, version};
    follower.tick(1'000);  // Its own calls end.
    followers.next[port_pull].assign(10, preempted(other));
    leaders.is_silent = true;
    follower.call(1, {.mode = CallMode::AtLeastOnce, .timeout = 10s, .method = to_bytes("add")});
    const Send forward = follower.sent().value();
    leader.step(Deliver{other, forward.type, forward.record});
    const auto repeats_within = [&](int ticks, bool is_leader_alive) {
      for (; ticks > 0; --ticks) {
        leader.tick();
        if (const std::optional<Send> sent = leader.sent(); sent && is_leader_alive)
          follower.step(Deliver{other, sent->type, sent->record});
        follower.tick();
        if (follower.sent()) return true;
      }
      return false;
    };
    EXPECT_EQ(repeats_within(300, true), version == 4);
    EXPECT_TRUE(repeats_within(55, false));
  }
}

using testing::SizingObject;

/// An engine whose host has seen cluster version 4.
struct Current : Engine {
  explicit Current(Cluster& cluster, PrincipalId self = me) : Engine(cluster, self) {
    call(100, "get");  // Draws the life.
    step_raw(Submit{RequestId{101}, port_engine_settings, encode_engine_settings({}, 4, 4)});
  }
  void add(std::uint64_t request, std::size_t size, CallMode mode = CallMode::ExactlyOnce) {
    std::string method = "add 0";
    method.resize(size, ' ');
    call(request, method, mode);
  }
  std::string summary(std::uint64_t request) const {
    return SizingObject::summary(view_of(text(request)));
  }
};

struct LargeCallTest : ::testing::Test {
  Cluster cluster{.object = SessionObject{std::make_unique<SizingObject>()}};
  Current engine{cluster};
};

TEST_F(LargeCallTest, AMethodIsLoggedInPiecesAndAppliedOnce) {
  engine.add(1, 2'500'000);
  cluster.forgets_push_answers = true;
  engine.tick(10);
  EXPECT_EQ(engine.summary(1), "count 1, method 2500000, padding 0");
  for (const Bytes& entry : cluster.pushed) EXPECT_LE(entry.size(), logged_method_size_max);
  engine.add(2, call_method_size_max + 1, CallMode::AtMostOnce);
  EXPECT_EQ(engine.summary(2), "count 2, method 1048513, padding 0");
  engine.add(3, large_method_size_max + 1);
  EXPECT_EQ(engine.text(3), "not supported");
}

TEST_F(LargeCallTest, TheQuotaBoundsOneUploadAndThoseThatRunTogether) {
  const Bytes settings = encode_engine_settings({QuotaProposal::Kind::Set, 4'000'000}, 5, 5);
  engine.step_raw(Submit{RequestId{102}, port_engine_settings, settings});
  engine.add(1, (16 << 20) + 1);
  EXPECT_EQ(engine.text(1), "not supported");
  EXPECT_TRUE(text_of(engine.results.at(1).value).starts_with("OOM a request of 16777217 bytes"));
  // The first upload stalls after one piece, and the second must not begin.
  engine.add(2, 2'500'000);
  cluster.next[port_pull] = {Outcome{.branch = 900}, preempted()};
  engine.tick();
  engine.add(3, 2'500'000);
  EXPECT_EQ(engine.text(3), "no answer");
  EXPECT_EQ(cluster.object.large_values().bytes(), method_piece_size);
  engine.tick(20);
  EXPECT_EQ(engine.summary(2), "count 1, method 2500000, padding 0");
  EXPECT_EQ(engine.summary(3), "count 2, method 2500000, padding 0");
}

TEST_F(LargeCallTest, AnUploadThatTimesOutWasNotAppliedAndIsCancelled) {
  // The session opens and one piece commits. The pushes of the second are lost.
  engine.add(1, 2'500'000);
  cluster.next[port_pull] = {Outcome{.branch = 900}, preempted()};
  engine.tick();
  ASSERT_EQ(cluster.object.large_values().bytes(), method_piece_size);
  cluster.next[port_push].assign(100, {.kind = OutcomeKind::Unknown});
  engine.tick(100);
  EXPECT_EQ(engine.text(1), "not applied");
  cluster.next.clear();
  engine.tick(100);
  EXPECT_EQ(cluster.object.large_values().bytes(), 0U);
}

TEST_F(LargeCallTest, AnUploadThatTheStateDroppedBeginsAgain) {
  engine.add(1, 2'500'000);
  cluster.next[port_pull] = {Outcome{.branch = 900}, Outcome{.branch = 901}, preempted()};
  engine.tick();
  ASSERT_EQ(cluster.object.large_values().bytes(), 2 * method_piece_size);
  cluster.object.apply(announce_method({me, 4, 0, {}}));
  engine.tick(10);
  EXPECT_EQ(engine.summary(1), "count 1, method 2500000, padding 0");
}

TEST_F(LargeCallTest, AnUploadDoesNotKeepTheResultsOfLaterCalls) {
  engine.add(1, 2'500'000);
  cluster.next[port_pull] = {preempted()};
  engine.tick();
  for (std::uint64_t request = 2; request < 5; ++request) engine.call(request, "add 20000");
  EXPECT_EQ(engine.text(1), "no answer");
  EXPECT_LT(cluster.object.large_values().bytes(), 30'000U);
}

TEST_F(LargeCallTest, AResultIsFetchedInPartsAlsoIfOneIsLost) {
  Current leader{cluster, other};
  engine.call(2, "add 0");  // Opens the session.
  cluster.next[port_pull] = {preempted(other)};
  engine.call(1, "add 3000000");
  // Returns the number of answers.
  const auto exchange = [&](int limit) {
    int answers = 0;
    for (; answers < limit && engine.sent(); ++answers) {
      const Send asked = engine.sent().value();
      leader.step(Deliver{me, asked.type, asked.record});
      const Send answer = leader.sent().value();
      EXPECT_LT(answer.record.size(), ObjectEngine::forwarded_result_size_max);
      engine.step(Deliver{other, answer.type, answer.record});
    }
    return answers;
  };
  EXPECT_EQ(exchange(3), 3);
  cluster.next[port_pull] = {preempted(other)};
  do {
    engine.tick();
  } while (!engine.sent() && engine.text(1) == "no answer");
  EXPECT_EQ(exchange(100), 12);
  EXPECT_EQ(engine.summary(1), "count 2, method 11, padding 3000000");
}

}  // namespace
}  // namespace parley::engine_test

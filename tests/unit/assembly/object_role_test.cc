// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/object_role.h"

#include <gtest/gtest.h>

#include "core/pool/notes.h"
#include "tests/fixtures/counter_object.h"
#include "tests/fixtures/preparing_counter.h"
#include "tests/unit/pool/one_machine.h"

namespace parley::object_role_test {
namespace {

using testing::CounterObject;
using testing::OneMachine;

constexpr PrincipalId peer{1};
constexpr StatementType vote{0};     // For the next slot.
constexpr StatementType deposed{1};  // By the peer.
constexpr StatementType others{2};   // The peer's methods have the next slot.

struct Text final : Record {
  Bytes bytes{};
};

/// The least role that IMPLEMENTS OBJECT: a leader whose peer says what becomes of its log.
class LogRole final : public Role {
 public:
  const RoleShape& shape() const override { return shape_; }
  SharedRecord decode(StatementType type, ByteView record) const override {
    auto text = std::make_shared<Text>();
    text->bytes = to_bytes(record);
    return type.value < 3 ? text : nullptr;
  }
  SharedRecord decode_input(PortId port, ByteView arguments) const override {
    return port.value < 2 ? decode(vote, arguments) : nullptr;
  }
  std::optional<RecordKey> key(StatementType, PrincipalId, const Record&) const override {
    return std::nullopt;
  }
  bool admits(std::uint16_t, PrincipalId, const Record&) const override { return true; }
  bool enough(std::uint16_t, const PrincipalSet&) const override { return true; }
  void group_key(std::uint16_t, const Record&, Bytes&) const override {}
  void index_key(std::uint16_t, PrincipalId, const Record&, Bytes&) const override {}
  void probe_key(std::uint16_t, std::uint16_t, std::uint16_t, Binding, Bytes&) const override {}
  void waiting_key(std::uint16_t, Binding, Bytes&) const override {}
  void current_key(std::uint16_t, Bytes&) const override {}
  bool enabled(std::uint16_t transition, Binding, const Pool&) const override {
    return transition != 1 || leading_;
  }

  std::uint64_t fire(std::uint16_t transition, Binding binding, Actions& actions) override {
    const Bytes& text = static_cast<const Text&>(*binding[0].record).bytes;
    switch (transition) {
      case 0:
        leading_ = true;
        tell(actions, ObjectRole::output_leads, {++term_, decided_ + log_.size()});
        break;
      case 1:
        log_.push_back(text);
        break;
      case 2:
        if (!log_.empty()) decide(actions, log_.front());
        break;
      case 3:
        leading_ = false;
        log_.clear();
        tell(actions, ObjectRole::output_follows, {peer.value});
        break;
      default:
        decide(actions, text);
    }
    return 1;
  }

  void crash() override { leading_ = false; }
  void encode(StateWriter& out) const override {
    for (const std::uint64_t number : {term_, decided_, std::uint64_t{log_.size()}}) {
      out.varint(number);
    }
    for (const Bytes& methods : log_) out.bytes(methods);
    encode_volatile(out);
  }
  void restore(Reader& in) override {
    term_ = in.varint();
    decided_ = in.varint();
    log_.resize(in.varint());
    for (Bytes& methods : log_) methods = to_bytes(in.bytes());
    restore_volatile(in);
  }
  void encode_volatile(Writer& out) const override { out.flag(leading_); }
  void restore_volatile(Reader& in) override { leading_ = in.flag(); }
  std::unique_ptr<Role> clone() const override { return std::make_unique<LogRole>(*this); }

 private:
  static RoleShape make_shape() {
    RoleShape shape;
    for (std::uint16_t type = 0; type < 3; ++type) {
      shape.patterns.push_back({.type = StatementType{type}});
    }
    for (std::uint16_t port = 0; port < 2; ++port) {
      shape.transitions.push_back({.trigger = TriggerKind::Submit,
                                   .port = PortId{port},
                                   .patterns = {0},
                                   .joins = {{}},
                                   .reads = 1});
    }
    for (std::uint16_t type = 0; type < 3; ++type) {
      shape.transitions.push_back({.patterns = {type}, .joins = {{}}});
    }
    return shape;
  }

  static void tell(Actions& actions, PortId port, std::initializer_list<std::uint64_t> numbers) {
    actions.output(port, written([&](Writer& out) {
                     for (const std::uint64_t number : numbers) out.varint(number);
                   }));
  }
  void decide(Actions& actions, Bytes methods) {
    actions.output(ObjectRole::output_decided, written([&](Writer& out) {
                     out.varint(decided_++);
                     out.raw(methods);
                   }));
    if (!log_.empty()) log_.erase(log_.begin());
  }

  RoleShape shape_ = make_shape();
  std::uint64_t term_ = 0;
  std::uint64_t decided_ = 0;  ///< Slots.
  std::vector<Bytes> log_{};   ///< After them.
  bool leading_ = false;
};

class ObjectRoleTest : public ::testing::Test {
 protected:
  explicit ObjectRoleTest(const Object* initial = nullptr)
      : initial_(initial != nullptr ? *initial : counter_) {}

  Outcome call(PortId port, const Bytes& value) {
    machine_.submit(port, value);
    const std::vector<Reply> replies = machine_.all<Reply>();
    if (replies.size() != 1) return ADD_FAILURE() << "expected one answer", Outcome{};
    return *decode_outcome(replies.front().value);
  }
  Branch open_with(std::string_view method) {
    const Branch branch = call(port_pull, encode_call(PullCall{})).branch;
    call(port_invoke, encode_call(InvokeCall{.branch = branch, .method = to_bytes(method)}));
    return branch;
  }
  void push(Branch branch) {
    machine_.submit(port_push, encode_call(PushCall{branch}));
    EXPECT_TRUE(machine_.all<Reply>().empty());
  }
  void say(StatementType type, std::string_view text = {}) {
    const std::string distinct = std::string{text} + std::to_string(++statements_);
    machine_.deliver(peer, type, text.empty() ? view_of(distinct) : view_of(text));
  }
  void propose() { machine_.step(TimerFired{ObjectRole::timer_batch}); }
  std::vector<Outcome> answers() const {
    std::vector<Outcome> outcomes;
    for (const Reply& reply : machine_.all<Reply>()) {
      outcomes.push_back(*decode_outcome(reply.value));
    }
    return outcomes;
  }

  const CounterObject counter_{};
  const Object& initial_;
  const Config config_{};
  OneMachine machine_{[this] {
    return serve_object(std::make_unique<LogRole>(), {.initial = initial_, .config = config_});
  }};
  std::uint64_t statements_ = 0;
};

TEST_F(ObjectRoleTest, APushIsAnsweredWhenItsSlotIsDecided) {
  push(open_with("add"));
  propose();
  EXPECT_TRUE(answers().empty());
  say(vote);
  ASSERT_EQ(answers().size(), 1u);
  EXPECT_EQ(answers().front().kind, OutcomeKind::Ok);
  EXPECT_EQ(text_of(answers().front().value), "1");
  EXPECT_EQ(machine_.all<Decide>().size(), 1u);
}

TEST_F(ObjectRoleTest, WhatComesTogetherIsOneSlot) {
  push(open_with("add"));
  push(open_with("get"));
  push(open_with("add"));
  propose();
  say(vote);
  ASSERT_EQ(answers().size(), 3u);
  EXPECT_EQ(text_of(answers()[0].value), "1");
  EXPECT_EQ(text_of(answers()[1].value), "2");
  EXPECT_EQ(text_of(answers()[2].value), "2") << "reads see the whole batch";
  EXPECT_EQ(machine_.all<Decide>().size(), 2u);
}

TEST_F(ObjectRoleTest, WhatComesWhileManySlotsAreUnderWaySharesTheNext) {
  for (std::size_t slot = 0; slot < ObjectRole::proposed_max; ++slot) {
    push(open_with("add"));
    propose();
  }
  push(open_with("add"));
  propose();
  push(open_with("add"));
  for (std::size_t slot = 0; slot < ObjectRole::proposed_max; ++slot) {
    say(vote);
    EXPECT_EQ(answers().size(), 1u);
    propose();
  }
  say(vote);
  EXPECT_EQ(answers().size(), 2u);
}

TEST_F(ObjectRoleTest, ABranchIsOverWhenAnotherOneWasPushed) {
  const Branch first = open_with("add");
  const Branch second = open_with("add");
  push(first);
  const Outcome outcome = call(port_push, encode_call(PushCall{second}));
  EXPECT_EQ(outcome.kind, OutcomeKind::Stale);
}

TEST_F(ObjectRoleTest, WhoStopsLeadingDoesNotKnowWhatBecomesOfItsProposals) {
  push(open_with("add"));
  propose();
  push(open_with("add"));
  say(deposed);
  ASSERT_EQ(answers().size(), 2u);
  EXPECT_EQ(answers()[0].kind, OutcomeKind::Unknown);
  EXPECT_EQ(answers()[1].kind, OutcomeKind::Stale) << "it was never proposed";
  const Outcome pull = call(port_pull, encode_call(PullCall{.moves_owner = false}));
  EXPECT_EQ(pull.kind, OutcomeKind::Preempted);
  EXPECT_EQ(pull.owner, peer);
}

TEST_F(ObjectRoleTest, AnotherOnesMethodsInMySlotShowThatIDoNotLead) {
  push(open_with("add"));
  propose();
  say(others,
      "\x02\x03"
      "add\x03"
      "add");
  ASSERT_EQ(answers().size(), 1u);
  EXPECT_EQ(answers().front().kind, OutcomeKind::Unknown);
  EXPECT_EQ(machine_.all<Decide>().size(), 2u);
  push(open_with("get"));
  propose();
  say(vote);
  ASSERT_EQ(answers().size(), 1u);
  EXPECT_EQ(text_of(answers().front().value), "2");
}

TEST_F(ObjectRoleTest, ACrashLosesNothingThatIsDecided) {
  for (int life = 1; life <= 3; ++life) {
    push(open_with("add"));
    propose();
    say(vote);
    ASSERT_EQ(answers().size(), 1u);
    EXPECT_EQ(text_of(answers().front().value), std::to_string(life));
    const Branch old = open_with("add");
    machine_.restart();
    EXPECT_EQ(call(port_push, encode_call(PushCall{old})).kind, OutcomeKind::Stale);
  }
}

struct OwnsPreparingCounter {
  const testing::PreparingCounter preparing{};
};

class PreparingRoleTest : public OwnsPreparingCounter, public ObjectRoleTest {
 protected:
  PreparingRoleTest() : ObjectRoleTest(&preparing) {
    push(open_with("=7"));
    propose();
    push(open_with("next"));
    propose();
  }
};

TEST_F(PreparingRoleTest, APreparedMethodIsProposedOnceTheSlotsBeforeItAreDecided) {
  say(vote);
  propose();
  say(vote);
  ASSERT_EQ(answers().size(), 1u);
  EXPECT_EQ(text_of(answers().front().value), "8");
}

TEST_F(PreparingRoleTest, APreparedMethodIsStaleIfASlotBeforeItIsLost) {
  say(others, "\x01\x02=1");
  ASSERT_EQ(answers().size(), 2u);
  EXPECT_EQ(answers()[1].kind, OutcomeKind::Stale);
}

TEST_F(ObjectRoleTest, ACopyIsDeep) {
  push(open_with("add"));
  propose();
  const Bytes before = machine_.state();
  const auto copy = machine_.machine().clone();
  Effects effects;
  copy->step(Deliver{peer, vote, view_of("x")}, effects);
  EXPECT_EQ(machine_.state(), before);
  say(vote, "x");
  Bytes of_copy;
  StateWriter out{of_copy};
  copy->encode(out);
  EXPECT_EQ(machine_.state(), of_copy);
}

}  // namespace
}  // namespace parley::object_role_test

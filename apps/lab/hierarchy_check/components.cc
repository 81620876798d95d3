// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/components.h"

#include "core/base/assert.h"

namespace parley::hierarchy_check {
namespace {

using properties::UntimedAgent;

enum class Instruction : std::uint8_t { Announce, Learn, Contribute, Finish };

/// Treats each token as an instruction, and sends the result back:
///
///   token = instruction:u8 turn:varint [announcement:rest | (seat:varint contribution:bytes)*]
class ScriptedTopology final : public Aggregation {
 public:
  void configure(const SeatPlace& place) override { place_ = place; }
  void tick(Seat& /*seat*/, TokenSink& /*tokens*/) override {}
  void on_change(Seat& /*seat*/, TokenSink& /*tokens*/) override {}
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override {
    Reader in{token};
    const auto instruction = static_cast<Instruction>(in.u8());
    // The offset keeps the round above the numbers that Stack::renumber_rounds leaves behind. The
    // stack takes the round modulo 64 and modulo the number of members.
    const Version round{place_.epoch, std::uint64_t{64} * place_.members + in.varint()};
    Bytes result;
    switch (instruction) {
      case Instruction::Announce:
        seat.announce(round, result);
        return tokens.send(from, result);
      case Instruction::Learn:
        return seat.learn(round, in.rest());
      case Instruction::Contribute:
        seat.contribute(round, result);
        return tokens.send(from, result);
      case Instruction::Finish:
        return finish(round, in, seat);
    }
  }
  void encode(StateWriter& /*out*/) const override {}
  std::unique_ptr<Aggregation> clone() const override {
    return std::make_unique<ScriptedTopology>(*this);
  }

 private:
  static void finish(Version round, Reader& in, Seat& seat) {
    Seats contributors = 1;
    Bytes aggregate;
    seat.contribute(round, aggregate);
    while (in.remaining() > 0) {
      contributors |= Seats{1} << in.varint();
      Bytes folded;
      seat.fold(aggregate, in.bytes(), folded);
      aggregate = std::move(folded);
    }
    seat.finish(round, contributors, aggregate);
  }

  SeatPlace place_{};
};

class ScriptedTopologies final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& /*config*/) const override {
    return std::make_unique<ScriptedTopology>();
  }
};

UntimedAgent& agent_at(Stack& stack, std::size_t level) {
  return static_cast<UntimedAgent&>(stack.agent(level, 0));
}

}  // namespace

/// Records what a stack does in one step. It answers questions from `answers`, and with false once
/// those are used up.
class Components::Recorder final : public StackEffects, public Application {
 public:
  Recorder(const checks::Checks& checks, std::uint32_t component, std::vector<bool> given = {})
      : answers(std::move(given)), checks_(checks), component_(component) {}

  Application& application(std::size_t /*protocol*/) override { return *this; }
  void send(PrincipalId /*to*/, std::uint32_t /*level*/, ByteView token) override {
    sent = to_bytes(token);
  }
  void promote(const Entity& entity, EntityId member) override {
    promotions.push_back({.kind = MapChangeKind::Promote,
                          .entity = entity.id,
                          .member = member,
                          .epoch = entity.epoch});
  }
  void note(const NoteDeclaration& /*note*/, const Entity& /*entity*/,
            std::uint64_t /*value*/) override {}

  void call(std::uint16_t method, ByteView arguments) override { add(method, false, arguments); }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    Bytes numbers;
    Writer out{numbers};
    set.write(out);
    add(method, true, numbers);
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    if (asked_ == answers.size()) answers.push_back(false);
    const bool answer = answers[asked_++];
    if (add(method, false, arguments)) calls.back().refused = !answer;
    return answer;
  }

  std::vector<bool> answers;
  std::vector<checks::Call> calls{};
  std::vector<MapChange> promotions{};
  std::optional<Bytes> sent{};
  bool is_unreadable = false;

 private:
  bool add(std::uint16_t upcall, bool each, ByteView arguments) {
    const auto read =
        checks::read_calls(checks_, component_, checks_.callbacks + upcall, each, arguments);
    if (read) calls.insert(calls.end(), read->begin(), read->end());
    is_unreadable = is_unreadable || !read;
    return read.has_value();
  }

  const checks::Checks& checks_;
  std::uint32_t component_;
  std::size_t asked_ = 0;
};

Components::Components(const properties::Protocol& protocol, bool replaces_leaders)
    : checks_(*protocol.checks),
      topology_(std::make_unique<ScriptedTopologies>()),
      plan_{
          .protocols = {std::make_shared<properties::UntimedProtocol>(protocol, replaces_leaders)},
          .topology = topology_.get(),
          .config = &config_,
          .token_bytes_max = SIZE_MAX} {
  number_of(std::vector<checks::Call>{});
}

Number Components::unstarted(std::uint32_t component) {
  return number_of(ComponentState{.component = component});
}

const UntimedAgent& Components::agent(Number state, std::size_t level) const {
  return static_cast<const UntimedAgent&>(states_[state].stack->agent(level, 0));
}

Number Components::number_of(const SharedEntity& entity) {
  const auto write_key = [&](Writer& out) {
    out.varint(entity->id.value);
    out.varint(entity->epoch.value);
    out.varint(entity->view);
    out.varint(entity->renewed.value);
    for (const EntityMember& member : entity->members) {
      out.varint(member.id.value);
      out.varint(member.host.value);
    }
  };
  return configurations_.number(write_key, [&] { return entity; });
}

Number Components::number_of(std::vector<checks::Call> calls) {
  const auto write_key = [&](Writer& out) {
    for (const checks::Call& call : calls) {
      out.varint(call.component);
      out.varint(call.method);
      out.flag(call.refused);
      out.bytes(checks::write_arguments(checks_, call));
    }
  };
  return calls_.number(write_key, [&] { return std::move(calls); });
}

Number Components::number_of(ComponentState state) {
  for (std::size_t level = 0; state.is_up() && level < state.stack->levels(); ++level) {
    const SharedEntity& entity = state.stack->entity(level);
    if (entity == nullptr) break;
    const auto own =
        std::ranges::find(entity->members, PrincipalId{state.component}, &EntityMember::host);
    state.seatings.push_back(
        {number_of(entity), static_cast<std::uint32_t>(own - entity->members.begin())});
  }
  Bytes key;
  StateWriter out{key};
  out.varint(state.component);
  out.flag(state.has_run);
  out.flag(state.is_up());
  out.bytes(state.kept);
  out.varint(state.seatings.size());
  for (const Seating& seating : state.seatings) out.varint(seating.configuration);
  if (state.is_up()) state.stack->encode(out);
  return states_.number([&](Writer& to) { to.raw(key); },
                        [&] {
                          describe(state);
                          return std::move(state);
                        });
}

/// Computes the members of a new state that follow from its stack.
void Components::describe(ComponentState& state) {
  Bytes membership;
  Writer out{membership};
  for (std::size_t level = 0; state.is_up() && level < state.stack->levels(); ++level) {
    state.timers.push_back(agent_at(*state.stack, level).timers());
    out.varint(state.stack->incarnation());
    out.varint(level < state.seatings.size() ? state.seatings[level].configuration : no_number);
    out.varint(state.stack->full_members(level));
    out.flag(state.stack->is_full(level));
  }
  state.membership = number_of_bytes(membership);
  if (state.seatings.empty() || state.seatings.back().seat == 0) return;
  Stack copy = *state.stack;
  Recorder recorder{checks_, state.component};
  const Bytes token = {static_cast<std::uint8_t>(Instruction::Contribute), 0};
  copy.on_token(PrincipalId{state.component}, static_cast<std::uint32_t>(state.seatings.size() - 1),
                token, recorder);
  state.contribution = number_of_bytes(recorder.sent.value());
}

const std::vector<Effect>& Components::run(Number state, const Command& command) {
  const auto write_key = [&](Writer& out) {
    out.varint(state);
    out.u8(static_cast<std::uint8_t>(command.kind));
    out.varint(command.level);
    out.varint(command.turn);
    out.varint(command.operand);
    for (const Number number : command.numbers) out.varint(number + 1);
  };
  return effects_[effects_.number(write_key, [&] { return run_with_all_answers(state, command); })];
}

std::vector<Effect> Components::run_with_all_answers(Number state, const Command& command) {
  constexpr std::size_t effects_max = 1'024;
  const ComponentState& before = states_[state];
  std::vector<Effect> effects;
  std::vector<bool> answers;
  while (effects.size() < effects_max) {
    ComponentState after{.component = before.component, .kept = before.kept, .has_run = true};
    if (before.is_up()) after.stack.emplace(*before.stack);
    Recorder recorder{checks_, before.component, std::move(answers)};
    perform(after, command, recorder);
    if (recorder.is_unreadable) limit_hit_ = "the size of an argument";
    Effect effect{.calls = number_of(std::move(recorder.calls)),
                  .promotions = std::move(recorder.promotions)};
    if (recorder.sent) effect.announcement = number_of_bytes(*recorder.sent);
    for (std::size_t level = 0; after.is_up() && level < after.stack->levels(); ++level) {
      if (after.stack->has_void_rounds(level)) effect.voided |= 1U << level >> 1;
      agent_at(*after.stack, level).renumber(after.stack->renumber_rounds(level, 0));
    }
    effect.state = number_of(std::move(after));
    effects.push_back(std::move(effect));
    // The next answers in lexicographic order.
    answers = std::move(recorder.answers);
    while (!answers.empty() && answers.back()) answers.pop_back();
    if (answers.empty()) return effects;
    answers.back() = true;
  }
  limit_hit_ = "the questions of one step";
  return effects;
}

void Components::perform(ComponentState& state, const Command& command, Recorder& recorder) {
  const PrincipalId self{state.component};
  switch (command.kind) {
    case Command::Kind::Crash:
      state.stack->keep(state.kept);
      return state.stack.reset();
    case Command::Kind::Start:
      if (state.is_up()) state.stack->keep(state.kept);
      state.stack.emplace(plan_, self).recover(std::exchange(state.kept, {}));
      return state.stack->start(recorder);
    case Command::Kind::Configure:
      for (std::size_t level = 0; level < command.numbers.size(); ++level) {
        const std::uint64_t round = state.stack->renumber_rounds(level, command.numbers[level]);
        agent_at(*state.stack, level).renumber(round);
      }
      return state.stack->configure(*command.part, recorder);
    case Command::Kind::Input: {
      const checks::Call& input = calls_[static_cast<Number>(command.operand)].front();
      recorder.calls.push_back(input);
      const bool is_taken = state.stack->input(0, static_cast<std::uint16_t>(input.method),
                                               checks::write_arguments(checks_, input), recorder);
      if (!is_taken) limit_hit_ = "the size of an argument";
      return;
    }
    case Command::Kind::Expire:
      return agent_at(*state.stack, command.level).expire(command.operand, recorder);
    case Command::Kind::Announce:
    case Command::Kind::Learn:
    case Command::Kind::Finish:
      return state.stack->on_token(self, command.level, token_of(command), recorder);
  }
}

Bytes Components::token_of(const Command& command) const {
  const Instruction instruction = command.kind == Command::Kind::Announce ? Instruction::Announce
                                  : command.kind == Command::Kind::Learn  ? Instruction::Learn
                                                                          : Instruction::Finish;
  Bytes token;
  Writer out{token};
  out.u8(static_cast<std::uint8_t>(instruction));
  out.varint(command.turn);
  if (instruction == Instruction::Learn)
    out.raw(bytes_.bytes(static_cast<Number>(command.operand)));
  for (std::size_t seat = 0; seat < command.numbers.size(); ++seat) {
    if (command.numbers[seat] == no_number) continue;
    out.varint(seat);
    out.bytes(bytes_.bytes(command.numbers[seat]));
  }
  return token;
}

std::size_t Components::memory() const {
  constexpr std::size_t stack_bytes = 4'096;
  return states_.memory(stack_bytes) + effects_.memory(sizeof(Effect) + 16) + calls_.memory(256) +
         bytes_.memory();
}

}  // namespace parley::hierarchy_check

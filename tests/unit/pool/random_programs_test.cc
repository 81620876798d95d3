// SPDX-License-Identifier: Apache-2.0
//
// The engine against the naive model, over random programs and statements.
#include <gtest/gtest.h>

#include <map>

#include "core/pool/role_machine.h"
#include "tests/support/repetitions.h"
#include "tests/unit/pool/naive_engine.h"
#include "tests/unit/pool/one_machine.h"

namespace parley {
namespace {

using testing::NaiveEngine;
using testing::OneMachine;
using testing::RandomProgram;
using testing::RandomRole;
using testing::Told;

const std::uint64_t programs_count = repetitions(400);
constexpr int inputs_count = 40;

/// Random inputs for a program, and the machine that takes them.
class Trial {
 public:
  Trial(const RandomProgram& program, std::uint64_t seed, std::uint64_t snapshot_after)
      : program_(program),
        machine_(
            [&program, snapshot_after] {
              return run_role({.role = std::make_unique<RandomRole>(program),
                               .snapshot_after = snapshot_after});
            },
            seed) {}

  void deliver(PrincipalId issuer, StatementType type, const Bytes& record) {
    machine_.deliver(issuer, type, record);
    listen();
  }
  void submit(PortId port, const Bytes& arguments) {
    inputs_.emplace_back(port, arguments);
    machine_.submit(port, arguments);
    listen();
  }

  /// Effect: a crash. Whoever had no answer to his input submits it again.
  void restart() {
    machine_.restart();
    // What may not have been heard is told again, and nothing else.
    const Told again = outputs();
    ASSERT_LE(again.size(), told_.size());
    ASSERT_TRUE(std::equal(again.rbegin(), again.rend(), told_.rbegin()));
    for (const auto& [port, arguments] : std::exchange(inputs_, {})) submit(port, arguments);
  }

  const Told& told() const { return told_; }
  OneMachine& machine() { return machine_; }

 private:
  Told outputs() const {
    Told found;
    for (const Output& output : machine_.all<Output>()) {
      found.emplace_back(output.port.value, to_hex(output.value));
    }
    return found;
  }

  void listen() {
    const Told now = outputs();
    told_.insert(told_.end(), now.begin(), now.end());
    // Inputs of one port are taken in their order or, where a key decides, in any: the firing
    // says which.
    for (const auto& [port, firing] : now) {
      if (!program_.transitions[port].has_input) continue;
      const auto taken = std::find_if(inputs_.begin(), inputs_.end(), [&](const auto& input) {
        return input.first.value == port && firing.starts_with(to_hex(input.second));
      });
      ASSERT_NE(taken, inputs_.end());
      inputs_.erase(taken);
    }
  }

  const RandomProgram& program_;
  OneMachine machine_;
  std::vector<std::pair<PortId, Bytes>> inputs_;  ///< Not answered yet.
  Told told_;
};

/// Puts one random input to all of them.
template <class... Engines>
void put_one(const RandomProgram& program, Prng& random, Engines&... engines) {
  const auto value = [&] { return static_cast<std::uint8_t>(random.below(testing::values_count)); };
  const Bytes record{value(), value()};
  const auto port = static_cast<std::uint16_t>(random.below(program.transitions.size()));
  if (program.transitions[port].has_input && random.below(2) == 0) {
    return (engines.submit(PortId{port}, record), ...);
  }
  const PrincipalId issuer{static_cast<std::uint32_t>(1 + random.below(2))};
  const StatementType type{static_cast<std::uint16_t>(random.below(testing::types_count))};
  (engines.deliver(issuer, type, record), ...);
}

TEST(RandomProgramsTest, WhatFiresIsWhatTheRulesOfInferenceAllow) {
  std::size_t firings = 0;
  for (std::uint64_t seed = 0; seed < programs_count; ++seed) {
    Prng random{seed};
    const RandomProgram program{random, false};
    NaiveEngine naive{program, seed};
    Trial trial{program, seed, 1 << 20};
    for (int i = 0; i < inputs_count; ++i) {
      put_one(program, random, naive, trial);
      ASSERT_EQ(trial.told(), naive.told()) << "seed " << seed << ", input " << i;
    }
    firings += naive.told().size();
  }
  EXPECT_GT(firings, programs_count);
}

TEST(RandomProgramsTest, ACrashAtAnyPointChangesNothing) {
  for (std::uint64_t seed = 0; seed < programs_count; ++seed) {
    Prng random{seed};
    const RandomProgram program{random, seed % 2 == 0};
    Trial steady{program, seed, 1 << 20};
    Trial crashing{program, seed, seed % 3 == 0 ? 1U << 20 : 100U};
    for (int i = 0; i < inputs_count; ++i) {
      put_one(program, random, steady, crashing);
      if (random.below(4) == 0) crashing.restart();
      ASSERT_EQ(crashing.told(), steady.told()) << "seed " << seed << ", input " << i;
    }
  }
}

TEST(RandomProgramsTest, VariablesOutliveACrashWhateverStatementsDoNot) {
  const auto variables = [](const OneMachine& machine) {
    Bytes state = machine.state();
    state.resize(testing::variables_count);  // It begins with them.
    return state;
  };
  for (std::uint64_t seed = 0; seed < programs_count; ++seed) {
    Prng random{seed};
    RandomProgram program{random, true};
    program.shape.volatile_types = {StatementType{0}, StatementType{1}};
    const std::uint64_t snapshot_after = seed % 3 == 0 ? 1U << 20 : 100U;
    OneMachine machine{[&] {
                         return run_role({.role = std::make_unique<RandomRole>(program),
                                          .snapshot_after = snapshot_after});
                       },
                       seed};
    for (int i = 0; i < inputs_count; ++i) {
      put_one(program, random, machine);
      if (random.below(4) != 0) continue;
      const Bytes before = variables(machine);
      machine.restart();
      ASSERT_EQ(variables(machine), before) << "seed " << seed << ", input " << i;
    }
  }
}

TEST(RandomProgramsTest, NoBindingOfSingleStatementsFiresTwiceWhateverIsForgotten) {
  for (std::uint64_t seed = 0; seed < programs_count; ++seed) {
    Prng random{seed};
    const RandomProgram program{random, true};
    Trial trial{program, seed, 100};
    for (int i = 0; i < inputs_count; ++i) {
      put_one(program, random, trial);
      if (random.below(8) == 0) trial.restart();
    }
    std::map<std::pair<std::uint16_t, std::string>, int> times;
    for (const auto& firing : trial.told()) ++times[firing];
    for (const auto& [firing, count] : times) {
      const auto& of = program.transitions[firing.first];
      const bool merges = std::any_of(of.patterns.begin(), of.patterns.end(), [&](auto pattern) {
        return program.shape.patterns[pattern].merges;
      });
      if (merges || of.has_input) continue;
      ASSERT_EQ(count, 1) << "seed " << seed;
    }
  }
}

TEST(RandomProgramsTest, ACopyDoesWhatTheMachineDoes) {
  for (std::uint64_t seed = 0; seed < programs_count; ++seed) {
    Prng random{seed};
    const RandomProgram program{random, true};
    Trial trial{program, seed, 200};
    for (int i = 0; i < inputs_count; ++i) put_one(program, random, trial);
    const std::unique_ptr<Machine> copy = trial.machine().machine().clone();
    const Bytes record{1, 2};
    const Deliver input{PrincipalId{1}, StatementType{0}, record};
    trial.machine().step(input);
    Effects effects;
    copy->step(input, effects);
    if (effects.size() > 0 && std::holds_alternative<Draw>(effects.back())) continue;
    Bytes state;
    StateWriter out{state};
    copy->encode(out);
    EXPECT_EQ(state, trial.machine().state()) << "seed " << seed;
    EXPECT_EQ(effects.size(), trial.machine().effects().size()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Interpreted and compiled programs are the same machine: equal inputs, equal effects and
// equal states, step by step, through crashes too.
#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "apps/lab/conformance/effect_text.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "core/base/prng.h"
#include "core/loader/sha256.h"
#include "core/pool/role_machine.h"
#include "tests/fuzz/programs/compiled_programs.h"

namespace parley::fuzz {
namespace {

using mommie::Type;
using mommie::TypeKind;
using mommie::Value;

constexpr std::uint32_t principals_count = 8;
constexpr int steps_count = 250;

/// Values of few kinds, so that statements meet.
class RandomValues {
 public:
  RandomValues(const mommie::Program& program, Prng& prng) : program_(program), prng_(prng) {}

  Value of(const Type& type) {
    switch (type.kind) {
      case TypeKind::Bool:
        return Value::boolean(prng_.below(2) == 1);
      case TypeKind::Int: {
        const std::int64_t low = std::max<std::int64_t>(type.low, -1);
        return Value{prng_.between(low, std::max(low, std::min<std::int64_t>(type.high, 3)))};
      }
      case TypeKind::Principal:
        return Value{prng_.between(0, 3)};
      case TypeKind::Enum: {
        const auto& members = program_.enumerations[type.index].members;
        return Value{static_cast<std::int64_t>(prng_.below(members.size()))};
      }
      case TypeKind::Bytes:
        return Value::text(prng_.below(2) == 0 ? "a" : "xyz");
      case TypeKind::Record:
        return fields(program_.records[type.index].fields);
      case TypeKind::Set:
        return Value::set(members(type));
      case TypeKind::Seq:
        return Value{members(type)};
      case TypeKind::Option: {
        Value::List list = members(type);
        list.resize(std::min<std::size_t>(list.size(), 1));
        return Value{std::move(list)};
      }
      case TypeKind::Map: {
        Value map{Value::List{}};
        for (std::uint64_t left = prng_.below(3); left > 0; --left) {
          mommie::put_pair(map, of(type.arguments[0]), of(type.arguments[1]));
        }
        return map;
      }
      default:
        return Value{};
    }
  }
  Value fields(const std::vector<mommie::Slot>& slots) {
    Value::List list;
    for (const mommie::Slot& slot : slots) list.push_back(of(slot.type));
    return Value{std::move(list)};
  }

 private:
  Value::List members(const Type& type) {
    Value::List list;
    for (std::uint64_t left = prng_.below(3); left > 0; --left)
      list.push_back(of(type.arguments[0]));
    return list;
  }

  const mommie::Program& program_;
  Prng& prng_;
};

/// Answers with what it was asked, which is a value of the result's type now and then.
class Echo final : public Component {
 public:
  Bytes call(std::string_view, ByteView arguments) override { return to_bytes(arguments); }
  void upcall(std::string_view, ByteView, ProgramInputs&) override {}
};

/// What a store would keep.
struct Disk {
  Recovered kept{};

  void perform(const Effects& effects) {
    for (const Effect& effect : effects) {
      const auto* persist = std::get_if<Persist>(&effect);
      if (persist == nullptr) continue;
      if (const auto* append = std::get_if<Append>(&persist->change)) {
        kept.records.push_back({LogIndex{++last}, to_bytes(append->record)});
      } else if (const auto* snapshot = std::get_if<Snapshot>(&persist->change)) {
        kept.snapshot_index = snapshot->index;
        kept.snapshot_chunks.clear();
        for (const SharedBytes& chunk : snapshot->chunks) {
          kept.snapshot_chunks.push_back(to_bytes(chunk));
        }
        std::erase_if(kept.records, [&](const auto& one) { return one.index <= snapshot->index; });
      }
    }
  }

  std::uint64_t last = 0;
};

/// One role on one node, interpreted and compiled.
class Pair {
 public:
  Pair(const ProgramFactory& interpreted, const ProgramFactory& compiled, const Config& config,
       PrincipalId self)
      : factories_{&interpreted, &compiled}, config_(config), self_(self) {
    start();
  }

  void start() {
    for (std::size_t i = 0; i < 2; ++i) {
      machines_[i] = factories_[i]->create({.self = self_,
                                            .config = config_,
                                            .component = &component_,
                                            .hash = &sha256,
                                            .engine = &run_role,
                                            .checks_bodies = true});
    }
    const Recovered recovered = disk_.kept;
    step(Start{self_, std::make_shared<const Membership>(), recovered});
  }

  /// Returns the bound of a Draw that waits for its number.
  std::optional<std::uint64_t> step(const Input& input) {
    Effects effects[2];
    Bytes states[2];
    for (std::size_t i = 0; i < 2; ++i) {
      machines_[i]->step(input, effects[i]);
      StateWriter out{states[i]};
      machines_[i]->encode(out);
    }
    EXPECT_EQ(describe(effects[0]), describe(effects[1]));
    EXPECT_EQ(to_hex(states[0]), to_hex(states[1]));
    disk_.perform(effects[0]);
    for (const Effect& effect : effects[0]) {
      fired_ += std::holds_alternative<Note>(effect) ? 1u : 0u;
      if (const auto* draw = std::get_if<Draw>(&effect)) return draw->bound;
    }
    return std::nullopt;
  }
  void clone() {
    for (auto& machine : machines_) machine = machine->clone();
  }
  std::uint64_t notes() const { return fired_; }

 private:
  const ProgramFactory* factories_[2];
  const Config& config_;
  PrincipalId self_;
  Echo component_;
  Disk disk_;
  std::unique_ptr<Machine> machines_[2];
  std::uint64_t fired_ = 0;
};

/// Constants by their types: groups of their own, small numbers.
Config constants_for(const mommie::Program& program, Prng& prng) {
  RandomValues values{program, prng};
  std::map<std::string, ConfigValue, std::less<>> config;
  std::uint32_t next = 0;
  for (const mommie::Constant& constant : program.constants) {
    const Type& type = constant.type;
    const bool group = type.kind == TypeKind::Set && type.arguments[0].kind == TypeKind::Principal;
    Value value = type.kind == TypeKind::Int
                      ? Value{std::clamp<std::int64_t>(1, type.low, type.high)}
                      : values.of(type);
    if (group) {
      PrincipalSet members;
      for (int i = 0; i < 3 && next < principals_count; ++i) members.insert(PrincipalId{next++});
      value = Value::principals(members);
    }
    config.emplace(constant.name, mommie::config_value(program, type, value));
  }
  return Config{std::move(config)};
}

void run(Pair& pair, const mommie::Program& program, std::uint32_t number, Prng& prng) {
  RandomValues values{program, prng};
  const mommie::Role& role = program.roles[number];
  std::optional<std::uint64_t> draw;
  for (int i = 0; i < steps_count && !testing::Test::HasFailure(); ++i) {
    const std::uint64_t kind = prng.below(20);
    if (draw) {
      draw = pair.step(Drawn{prng.below(*draw)});
    } else if (kind == 0) {
      pair.start();
    } else if (kind == 1) {
      pair.clone();
    } else if (kind < 4 && !role.inputs.empty()) {
      const auto input = static_cast<std::uint32_t>(prng.below(role.inputs.size()));
      const auto& parameters = role.inputs[input].parameters;
      const Value arguments = values.fields(parameters);
      const Bytes bytes = mommie::encode_values(program, parameters, arguments.list());
      draw = pair.step(
          Submit{RequestId{static_cast<std::uint64_t>(i)}, mommie::event_port(input), bytes});
    } else if (kind == 4 && !role.timers.empty()) {
      draw = pair.step(
          TimerFired{TimerId{static_cast<std::uint32_t>(prng.below(role.timers.size()))}});
    } else if (!program.records.empty()) {
      const auto record = static_cast<std::uint32_t>(prng.below(program.records.size()));
      const Type type{.kind = TypeKind::Record, .index = record};
      Bytes bytes;
      Writer out{bytes};
      mommie::encode(program, type, values.of(type), out);
      if (prng.below(30) == 0 && !bytes.empty()) bytes[prng.below(bytes.size())] ^= 0x81;
      draw = pair.step(Deliver{PrincipalId{static_cast<std::uint32_t>(prng.below(5))},
                               mommie::statement_type(record), bytes});
    }
  }
}

class AgreementTest : public testing::TestWithParam<CompiledProgram> {};

TEST_P(AgreementTest, InterpretedAndCompiledDoTheSame) {
  const ProgramFactory& compiled = *GetParam().factory;
  const SourceText source{GetParam().description->name, std::string{compiled.source()}};
  Diagnostics diagnostics;
  mommie::CompiledSource read = mommie::compile(source, diagnostics);
  ASSERT_TRUE(read.ok);
  const mommie::InterpretedProgram interpreted{source, std::move(read.analysis.program)};
  const mommie::Program& program = interpreted.program();
  std::uint64_t notes = 0;
  for (std::uint64_t seed = 0; seed < 3; ++seed) {
    Prng prng{seed};
    const Config config = constants_for(program, prng);
    const std::vector<RoleMembers> roles = compiled.roles(config);
    ASSERT_EQ(roles.size(), program.roles.size());
    for (std::uint32_t role = 0; role < roles.size(); ++role) {
      EXPECT_EQ(roles[role].members, interpreted.roles(config)[role].members);
      if (roles[role].members.empty()) continue;
      Pair pair{interpreted, compiled, config, roles[role].members.members().front()};
      run(pair, program, role, prng);
      notes += pair.notes();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", role " << roles[role].name;
    }
  }
  EXPECT_GT(notes, 0u) << "nothing ever happened";
}

/// All but the one whose BODY CPP is wrong.
std::vector<CompiledProgram> sound_programs() {
  std::vector<CompiledProgram> programs{compiled_programs().begin(), compiled_programs().end()};
  std::erase_if(programs, [](const CompiledProgram& program) {
    return program.description->name == std::string_view{"mistaken_seats"};
  });
  return programs;
}

INSTANTIATE_TEST_SUITE_P(Programs, AgreementTest, testing::ValuesIn(sound_programs()),
                         [](const auto& each) {
                           return std::string{each.param.description->name};
                         });

}  // namespace
}  // namespace parley::fuzz

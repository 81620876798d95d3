// SPDX-License-Identifier: Apache-2.0
//
// A BODY CPP beside its specification: the example of docs/protocols/mommie-bodies.md, right and
// wrong.
#include <gtest/gtest.h>

#include "core/loader/sha256.h"
#include "core/pool/role_machine.h"
#include "tests/fuzz/programs/compiled_programs.h"

namespace parley::fuzz {
namespace {

constexpr PrincipalId usher{0};
constexpr StatementType type_ask{0};

const ProgramFactory& program(std::string_view name) {
  for (const CompiledProgram& one : compiled_programs()) {
    if (one.description->name == name) return *one.factory;
  }
  return *compiled_programs().front().factory;
}

/// Two guests ask; returns how many statements the usher published.
std::size_t seat_two(const ProgramFactory& program, bool checks_bodies) {
  const Config config{{{"N", PrincipalSet{usher, PrincipalId{1}, PrincipalId{2}}}}};
  const auto machine = program.create({.self = usher,
                                       .config = config,
                                       .hash = &sha256,
                                       .engine = &run_role,
                                       .checks_bodies = checks_bodies});
  Effects effects;
  const Recovered nothing;
  machine->step(Start{usher, std::make_shared<const Membership>(), nothing}, effects);
  for (std::uint32_t guest : {1u, 2u}) {
    machine->step(Deliver{PrincipalId{guest}, type_ask, Bytes{0}}, effects);
  }
  return static_cast<std::size_t>(
      std::count_if(effects.begin(), effects.end(),
                    [](const Effect& effect) { return std::holds_alternative<Publish>(effect); }));
}

TEST(CheckedBodyTest, ARightBodyPublishesOnceWhetherCheckedOrNot) {
  EXPECT_EQ(seat_two(program("seats"), false), 2u);
  EXPECT_EQ(seat_two(program("seats"), true), 2u);
}

// Goal: the first step that differs stops the node, and says what each of the two had.
TEST(CheckedBodyDeathTest, AWrongBodyIsCaughtWhereItFirstDiffers) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  EXPECT_EQ(seat_two(program("mistaken_seats"), false), 2u);
  EXPECT_DEATH(seat_two(program("mistaken_seats"), true),
               "BODY CPP of Give differs from its specification:\n"
               "- specification  taken == .0, 1.\n"
               "\\+ BODY CPP       taken == .0.\n"
               "- specification  PUBLISH .ME, .principal 2., ... Seat.0, 1.\n"
               "\\+ BODY CPP       PUBLISH .ME, .principal 2., ... Seat.0, 0.");
}

}  // namespace
}  // namespace parley::fuzz

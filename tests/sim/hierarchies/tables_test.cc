// SPDX-License-Identifier: Apache-2.0
//
// Goal: a member that has more to say than others take stops its group, and is never left out as if
// it had agreed.
#include <gtest/gtest.h>

#include "oracle/hierarchy/notes.h"
#include "plugins/kit/agent/agent_memory.h"
#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::tables_test {
namespace {

constexpr const char* votes =
    "protocol Votes {\n"
    "  interface { callback Yes(int m); callback No(int m); Commit(int m); }\n"
    "  properties { bool Ok[int], Done[int]; }\n"
    "  bindings {\n"
    "    on Yes(m): Ok[m] := true;\n"
    "    on No(m): Ok[m] := false;\n"
    "    on update Done[x](assign all): if (all) Commit(x);\n"
    "  }\n"
    "  rules {\n"
    "    Ok[x] := [all, strict] children(∧).Ok[x];\n"
    "    global.Done[x] := Ok[x];\n"
    "    Done[x] := parent.Done[x];\n"
    "  }\n"
    "}\n";

/// Transactions that commit: two say yes to 7, and the third one no, beside so many other votes.
IntegerSet committed_beside(std::uint64_t others) {
  const Protocols protocols = interpret({"votes.pf", votes});
  const AgentPorts ports{protocols};
  const ShapeFactory ring{shapes()[3]};
  const Config config{};
  HierarchyWorld world{protocols, ring, config, {.nodes = 3}};
  const auto vote = [&](std::uint32_t node, std::uint16_t answer, const IntegerSet& numbers) {
    Bytes arguments;
    Writer out{arguments};
    numbers.write(out);
    world.give(node, AgentPorts::port_of(ports.inputs, 0, answer, true), arguments);
  };
  world.begin();
  vote(0, 1, IntegerSet::of(7, 7));
  vote(0, 0, IntegerSet::of(8, 7 + others));
  for (const std::uint32_t node : {1u, 2u}) vote(node, 0, IntegerSet::of(7, 8));
  world.run_until(3'000);
  return world.calls().had(1, "Commit");
}

TEST(TablesTest, WhoSaysTooMuchIsNotLeftOut) {
  EXPECT_EQ(committed_beside(1), IntegerSet::of(8, 8));
  EXPECT_EQ(committed_beside(table_entries_max), IntegerSet{});
}

constexpr const char* five_sets =
    "#pragma pl ext\n"
    "protocol FiveSets {\n"
    "  interface { callback Add(intset numbers); }\n"
    "  properties { intset A, B, C, D, E; }\n"
    "  bindings { on Add(numbers): A ∪= numbers; }\n"
    "  rules {\n"
    "    A ∪= children(∪).A;\n"
    "    global.B := A;\n"
    "    global.C := A;\n"
    "    global.D := A;\n"
    "    global.E := A;\n"
    "  }\n"
    "}\n";

IntegerSet even_numbers(std::uint64_t count) {
  IntegerSet set;
  for (std::uint64_t i = 1; i <= count; ++i) set.insert(2 * i);
  return set;
}

TEST(TablesTest, SetsThatAreTooLargeOnlyTogetherAreCountedAsTruncated) {
  const Protocols protocols = interpret({"five_sets.pf", five_sets});
  ASSERT_EQ(protocols.size(), 1u);
  const ShapeFactory ring{shapes()[3]};
  const Config config{};
  constexpr std::uint64_t fitting = set_record_runs_max / 5;
  for (const std::uint64_t ranges : {fitting, fitting + 1}) {
    HierarchyWorld world{protocols, ring, config, {.nodes = 2, .token_bytes_max = 1 << 19}};
    world.begin();
    world.give(1, PortId{0}, written([&](Writer& out) { even_numbers(ranges).write(out); }));
    world.run_until(1'000);
    EXPECT_EQ(world.notes(properties_notes::cut) > 0, ranges > fitting) << ranges;
    EXPECT_EQ(world.notes(properties_notes::malformed), 0u);
  }
}

TEST(TablesTest, AFoldIsWholeOrMalformedAndADurablePropertyIsAlwaysWhole) {
  using Sets = Table<std::uint64_t, IntegerSet>;
  const IntegerSet numbers = even_numbers(set_ranges_max);
  for (const std::size_t count : {std::size_t{5}, folded_record_runs_max / set_ranges_max + 1}) {
    Said<Sets> fold{.state = SaidState::Some};
    for (std::uint64_t key = 0; key < count; ++key) fold.entries[key] = numbers;
    const SharedBytes sent = written([&](Writer& out) { write_said(out, SIZE_MAX, fold); });
    Reader token{sent};
    Said<Sets> received;
    read_said(token, received);
    EXPECT_EQ(token.ok(), count == 5);
    EXPECT_TRUE(!token.ok() || received.entries == fold.entries);

    const SharedBytes stored = written([&](Writer& out) {
      write_durable(out, Durable{"sets", fold.entries});
    });
    Reader disk{stored};
    Sets recovered;
    read_durable(disk, Durable{"sets", recovered});
    EXPECT_TRUE(disk.ok() && recovered == fold.entries) << count;
  }
}

}  // namespace
}  // namespace parley::tables_test

// SPDX-License-Identifier: Apache-2.0
//
// Goal: a member that has more to say than others take stops its group, and is never left out as if
// it had agreed.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace parley::tables_test

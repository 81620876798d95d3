// SPDX-License-Identifier: Apache-2.0
//
// What agents say takes little room.
#include "apps/lang/properties/interpreted_protocols.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

class NoApplication final : public Application {
 public:
  void call(std::uint16_t /*method*/, ByteView /*arguments*/) override {}
  void call_each(std::uint16_t /*method*/, const IntegerSet& /*set*/) override {}
  bool ask(std::uint16_t /*method*/, ByteView /*arguments*/) override { return false; }
};

TEST(PropertiesRecordsTest, SetsThatCompleteEachOtherAreSaidOnce) {
  const SourceText source{
      "votes.pf",
      "protocol Votes { interface { callback Yes(int m); callback No(int m); }\n"
      "  properties { intset For, Against; }\n"
      "  bindings { on Yes(m): For += m; on No(m): Against += m; }\n"
      "  rules { For := children(∩).For; Against ∪= children(∪).Against; } }"};
  Diagnostics diagnostics;
  CompiledSource compiled = compile(source, diagnostics);
  ASSERT_TRUE(compiled.ok);
  const InterpretedProtocols program{source, std::move(compiled.analysis.unit)};
  const auto agent = program.protocols().front()->create(EntityKind::Component);
  NoApplication application;
  IntegerSet votes[2];
  for (std::uint64_t m = 1; m <= 600; ++m) {
    votes[(m * 2'654'435'761 >> 7) % 4 == 0 ? 1 : 0].insert(m);
  }
  for (std::uint16_t method = 0; method < 2; ++method) {
    agent->input_each(method, votes[method], application);
  }

  Bytes said;
  Writer said_out{said};
  agent->contribute(true, said_out);
  Bytes apart;
  Writer apart_out{apart};
  for (const IntegerSet& set : votes) set.write(apart_out);
  EXPECT_LT(said.size(), 600u / 8 + 20);
  EXPECT_LT(said.size() * 3, apart.size());
}

}  // namespace
}  // namespace parley::properties

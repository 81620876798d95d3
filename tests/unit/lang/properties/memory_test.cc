// SPDX-License-Identifier: Apache-2.0
//
// What agents remember over crashes, and what they forget.
#include "apps/lang/properties/interpreted_protocols.h"
#include "plugins/kit/agent/agent_memory.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::properties {
namespace {

/// Writes down the numbers that it is called with.
class Heard final : public Application {
 public:
  void call(std::uint16_t /*method*/, ByteView arguments) override {
    numbers.insert(Reader{arguments}.varint());
  }
  void call_each(std::uint16_t /*method*/, const IntegerSet& set) override { numbers.insert(set); }
  bool ask(std::uint16_t /*method*/, ByteView /*arguments*/) override { return false; }
  void refused(std::string_view rule) override { refusals.emplace_back(rule); }

  IntegerSet numbers{};
  std::vector<std::string> refusals{};
};

/// A component that is all that the root has.
class PropertiesMemoryTest : public testing::Test {
 protected:
  void begin(const std::string& text) {
    const SourceText source{"x.pf", text};
    Diagnostics diagnostics;
    CompiledSource compiled = compile(source, diagnostics);
    ASSERT_TRUE(compiled.ok) << report_on(source);
    protocol_ = InterpretedProtocols{source, std::move(compiled.analysis.unit)}.protocols().front();
    root_ = create(EntityKind::Root);
    component_ = create(EntityKind::Component);
    component_->start(heard_);
  }

  std::unique_ptr<Agent> create(EntityKind kind) {
    std::unique_ptr<Agent> agent = protocol_->create(kind);
    agent->configure({.view = view_, .ranges_max = 2}, heard_);
    return agent;
  }
  void round() {
    const Version version{Epoch{1}, ++round_};
    Bytes said;
    Writer said_out{said};
    component_->contribute(true, said_out);
    Reader aggregate{said};
    EXPECT_TRUE(
        root_->take({.version = version, .members = 1, .contributors = 1}, aggregate, heard_));
    const Bytes all = announced();
    Reader announcement{all};
    component_->learn(version, announcement, heard_);
  }
  Bytes announced() {
    Bytes bytes;
    Writer out{bytes};
    root_->announce(out);
    return bytes;
  }
  Bytes kept() const {
    Bytes bytes;
    Writer out{bytes};
    component_->keep(out);
    return bytes;
  }
  /// Another one leads the root.
  void exchange_leader() {
    const Bytes last = announced();
    root_ = create(EntityKind::Root);
    Reader announcement{last};
    root_->restore(announcement);
  }
  /// The component crashes and comes back; `text` is its protocol from then on.
  void restart(const std::string& text) {
    const Bytes stored = kept();
    heard_ = {};
    begin(text);
    component_ = protocol_->create(EntityKind::Component);
    Reader in{stored};
    component_->recover(in);
    EXPECT_TRUE(in.finished());
    component_->start(heard_);
  }

  Heard heard_{};
  std::shared_ptr<const parley::Protocol> protocol_{};
  std::unique_ptr<Agent> root_{};
  std::unique_ptr<Agent> component_{};
  std::uint64_t view_ = 1;
  std::uint64_t round_ = 0;
};

constexpr const char* gossip =
    "protocol Gossip { interface { callback Publish(int m); Heard(int m); }\n"
    "  properties { [durable] intset Own; intset Known; [durable] int Last = 0; }\n"
    "  bindings { on Publish(m): { Own += m; Last max= m; }\n"
    "    on update Known(add A): foreach (m in A) Heard(m); }\n"
    "  rules { local.Known ∪= Own; Known ∪= children(∪).Known; Known ∪= parent.Known; } }";

TEST_F(PropertiesMemoryTest, AValueThatMonoRefusesIsToldOfByItsRule) {
  begin(
      "protocol P { interface { callback Say(int k); Hear(int k); }\n"
      "  properties { int Said = 0, Most; }\n"
      "  bindings { on Say(k): Said := k; on update Most(assign k): Hear(k); }\n"
      "  rules { local.Most [mono] := Said; (R7) } }");
  for (const std::uint8_t number : Bytes{5, 3, 2, 5, 6}) {
    component_->input(0, Bytes{number}, heard_);
  }
  EXPECT_EQ(heard_.numbers, IntegerSet::of(5, 6));
  EXPECT_EQ(heard_.refusals, (std::vector<std::string>{"R7", "R7"}));
}

// Goal: docs/protocols/properties-grammar.md, "Candidates that do not catch up".
TEST_F(PropertiesMemoryTest, AProtocolCanTellItsApplicationThatItHasFollowedForLong) {
  begin(documented("protocols/properties-grammar.md", "pf").at(0));
  const auto wait = [&](bool full, int rounds) {
    component_->configure({.full = full}, heard_);
    for (int i = 0; i < rounds; ++i) component_->tick(heard_);
  };
  round();
  wait(false, 299);
  wait(true, 1'000);
  EXPECT_TRUE(heard_.numbers.empty());
  wait(false, 301);
  EXPECT_EQ(std::exchange(heard_.numbers, {}), IntegerSet::of(300, 300));
  wait(true, 1'000);

  // It is full in a group that is the candidate.
  root_ = create(EntityKind::Inner);
  root_->configure({.full = false}, heard_);
  round();
  EXPECT_TRUE(heard_.numbers.empty());
  wait(true, 301);
  EXPECT_EQ(heard_.numbers, IntegerSet::of(300, 300));
}

// Goal: an announcement has room for two ranges here. The next leader must not take the rest for
// something that it will never know.
TEST_F(PropertiesMemoryTest, WhatDidNotFitIsToldToTheNextLeaderAgain) {
  begin(gossip);
  for (const std::uint64_t number : {1, 3, 5, 7}) {
    component_->input_each(0, IntegerSet::of(number, number), heard_);
  }
  round();
  exchange_leader();
  component_->input_each(0, IntegerSet::of(1, 9), heard_);
  round();
  component_ = create(EntityKind::Component);
  heard_ = {};
  round();
  EXPECT_EQ(heard_.numbers, IntegerSet::of(1, 9));
}

TEST_F(PropertiesMemoryTest, WhatAccumulatesGrowsThoughItBeganWithASetThatWasCut) {
  begin(gossip);
  for (const std::uint64_t number : {1, 3, 5, 7}) {
    component_->input_each(0, IntegerSet::of(number, number), heard_);
  }
  round();
  component_->input_each(0, IntegerSet::of(1, 9), heard_);
  round();
  component_ = create(EntityKind::Component);
  heard_ = {};
  round();
  EXPECT_EQ(heard_.numbers, IntegerSet::of(1, 9));
}

TEST_F(PropertiesMemoryTest, WhatAComponentIsToldIsNotCut) {
  struct Told final : Application {
    void call(std::uint16_t, ByteView arguments) override {
      Reader in{arguments};
      set = IntegerSet::read(in);
    }
    void call_each(std::uint16_t, const IntegerSet&) override {}
    bool ask(std::uint16_t, ByteView) override { return false; }
    IntegerSet set{};
  } told;
  begin(
      "protocol P { interface { callback Say(int m); Tell(intset all); } properties { intset S; }\n"
      "  bindings { on Say(m): S += m; on update S(add A): Tell(A); } }");
  const IntegerSet three = IntegerSet::of(1, 1) | IntegerSet::of(3, 3) | IntegerSet::of(5, 5);
  component_->input_each(0, three, told);
  EXPECT_EQ(told.set, three);
}

TEST_F(PropertiesMemoryTest, AComponentBeginsWithWhatIsDurable) {
  begin(gossip);
  component_->input_each(0, IntegerSet::of(4, 6), heard_);
  const Bytes stored = kept();
  EXPECT_FALSE(stored.empty());
  restart(gossip);
  EXPECT_EQ(kept(), stored);
  EXPECT_EQ(heard_.numbers, IntegerSet::of(4, 6));  // Known was not stored, and follows from Own.
}

TEST_F(PropertiesMemoryTest, AnotherVersionFindsWhatItStillDeclares) {
  begin(gossip);
  component_->input_each(0, IntegerSet::of(4, 6), heard_);
  std::string other = gossip;
  other.replace(other.find("[durable] intset Own;"), 21, "[durable] bool New = true; intset Own;");
  restart(other);
  EXPECT_EQ(heard_.numbers, IntegerSet{});  // Own is not durable any more.
  Bytes expected;
  Writer out{expected};
  const std::optional<bool> added = true;
  const std::optional<std::uint64_t> last = 6;
  write_durable(out, Durable{"bool New", added}, Durable{"int Last", last});
  EXPECT_EQ(kept(), expected);
}

// Goal: what bounds the tables of others must not keep a component from its own.
TEST_F(PropertiesMemoryTest, ADurableTableMayBeLargerThanATokenTakes) {
  Table<std::uint64_t, std::uint64_t> table;
  for (std::uint64_t i = 0; i <= table_entries_max; ++i) table[i] = i;
  Bytes stored;
  Writer out{stored};
  write_durable(out, Durable{"int Seat[address]", table});
  Table<std::uint64_t, std::uint64_t> again;
  Reader in{stored};
  read_durable(in, Durable{"int Seat[address]", again});
  EXPECT_TRUE(in.finished());
  EXPECT_EQ(again, table);
}

TEST_F(PropertiesMemoryTest, TablesByViewHaveTheLatestOnes) {
  begin(
      "#pragma pl ext\n"
      "protocol Views { interface { callback Receive(int m); }\n"
      "  properties { intset All, Seen[View]; }\n"
      "  bindings { on Receive(m): All += m; }\n"
      "  rules { local.Seen[v] ∪= v == View ? All : undefined; Seen[v] ∪= children(∪).Seen[v];\n"
      "    Seen[v] ∪= parent.Seen[v]; } }");
  component_->input_each(0, IntegerSet::of(1, 1), heard_);
  std::size_t steady = 0;
  for (view_ = 1; view_ <= 300; ++view_) {
    component_->configure({.view = view_, .ranges_max = 2}, heard_);
    // Another group changes seldom, and goes on to speak of the view that it is in.
    if (view_ % 100 == 0) root_->configure({.view = view_ / 2, .ranges_max = 2}, heard_);
    round();
    if (view_ == 100) steady = announced().size();
  }
  EXPECT_LE(announced().size(), 2 * steady);  // Numbers are longer, and no more.
  Bytes state;
  StateWriter out{state};
  component_->encode(out);
  EXPECT_LE(state.size(), 4 * steady);
}

}  // namespace
}  // namespace parley::properties

// SPDX-License-Identifier: Apache-2.0
//
// Interpreted and compiled protocols are the same agents: equal inputs, equal contributions,
// announcements, calls and states, step by step, whatever they hear from whom.
#include <gtest/gtest.h>

#include <map>

#include "apps/lab/conformance/invented_argument.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/interpreted_protocols.h"
#include "core/base/digest.h"
#include "core/base/prng.h"
#include "tests/fuzz/programs/compiled_programs.h"

namespace parley::fuzz {
namespace {

constexpr int agent_steps_count = 600;
constexpr std::uint64_t seeds_count = 6;

/// Writes down what it is called with, and answers by that alone.
class Listener final : public Application {
 public:
  void call(std::uint16_t method, ByteView arguments) override { note("call", method, arguments); }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    Bytes bytes;
    Writer out{bytes};
    set.write(out);
    note("each", method, bytes);
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    note("ask", method, arguments);
    return (arguments.size() + (arguments.empty() ? 0 : arguments.back())) % 2 == 1;
  }
  void refused(std::string_view rule) override { heard_ += "refused " + std::string{rule} + '\n'; }
  std::string take() { return std::exchange(heard_, {}); }

 private:
  void note(const char* what, std::uint16_t method, ByteView arguments) {
    heard_ += std::string{what} + ' ' + std::to_string(method) + ' ' + to_hex(arguments) + '\n';
  }
  std::string heard_;
};

/// One entity's agent, interpreted and compiled.
class AgentPair {
 public:
  AgentPair(const Protocol& interpreted, const Protocol& compiled, EntityKind kind)
      : agents_{interpreted.create(kind), compiled.create(kind)} {}

  /// `act` does the same to both; what it returns must be equal, and so must all that can be seen.
  template <class Act>
  Bytes both(const std::string& what, Act&& act) {
    Bytes results[2];
    std::string seen[2];
    for (std::size_t i = 0; i < 2; ++i) {
      Writer out{results[i]};
      act(*agents_[i], listener_, out);
      Bytes state;
      StateWriter writer{state};
      agents_[i]->encode(writer);
      seen[i] = listener_.take() + "result " + to_hex(results[i]) + "\nstate " + to_hex(state) +
                "\ncaught up " + (agents_[i]->caught_up() ? "yes" : "no") + ", changed " +
                (agents_[i]->changed() ? "yes" : "no");
      calls_ += static_cast<std::uint64_t>(std::count(seen[i].begin(), seen[i].end(), '\n') - 2);
    }
    if (agents_[0]->changed()) said_.clear();
    EXPECT_EQ(seen[0], seen[1]) << "after " << what;
    return results[0];
  }
  /// Who has no news says what it said before: nobody would ask.
  Bytes contribute(bool full) {
    const Bytes now = both(
        "contribute", [&](Agent& one, Application&, Writer& out) { one.contribute(full, out); });
    EXPECT_EQ(to_hex(said_.emplace(full, now).first->second), to_hex(now)) << "unchanged";
    return now;
  }
  void configure(const Surroundings& surroundings) {
    said_.clear();  // Sets may be cut elsewhere.
    both("configure", [&](Agent& agent, Application& application, Writer&) {
      agent.configure(surroundings, application);
    });
  }
  void clone() {
    for (auto& agent : agents_) agent = agent->clone();
  }
  /// Both components crash, and begin with what they kept.
  void restart(const Protocol& interpreted, const Protocol& compiled) {
    const Bytes kept =
        both("keep", [](Agent& agent, Application&, Writer& out) { agent.keep(out); });
    agents_[0] = interpreted.create(EntityKind::Component);
    agents_[1] = compiled.create(EntityKind::Component);
    both("restart", [&](Agent& agent, Application& application, Writer& out) {
      Reader in{kept};
      agent.recover(in);
      out.flag(in.finished());
      agent.start(application);
    });
  }
  std::uint64_t calls() const { return calls_; }

 private:
  std::unique_ptr<Agent> agents_[2];
  std::map<bool, Bytes> said_;  ///< Since it had news; as a full member, and as a candidate.
  Listener listener_;
  std::uint64_t calls_ = 0;
};

/// A component, an entity of components and the root, which hear of each other in any order.
class Hierarchy {
 public:
  Hierarchy(const Protocol& interpreted, const Protocol& compiled, std::uint64_t seed)
      : protocols_{&interpreted, &compiled}, prng_(seed) {
    for (const EntityKind kind : {EntityKind::Component, EntityKind::Component, EntityKind::Inner,
                                  EntityKind::Inner, EntityKind::Root}) {
      kinds_.push_back(kind);
      agents_.emplace_back(interpreted, compiled, kind);
      configure(agents_.size() - 1);
    }
    for (std::size_t i = 0; i < 2; ++i) {
      agents_[i].both("start", [](Agent& agent, Application& application, Writer&) {
        agent.start(application);
      });
    }
  }

  void step() {
    const std::size_t number = prng_.below(agents_.size());
    const EntityKind kind = kinds_[number];
    AgentPair& agent = agents_[number];
    switch (prng_.below(9)) {
      case 0:
        return configure(number);
      case 1:
        return agent.clone();
      case 2: {
        // Some things happen every 32 ticks.
        const std::uint64_t ticks = 1 + prng_.below(8);
        agent.both("tick", [ticks](Agent& one, Application& application, Writer&) {
          for (std::uint64_t i = 0; i < ticks; ++i) one.tick(application);
        });
        return;
      }
      case 3:
      case 4:
        return kind == EntityKind::Component ? input(agent) : announce(agent);
      case 5:
      case 6:
        return kind == EntityKind::Root ? take(agent) : contribute(agent);
      case 7:
        return kind == EntityKind::Component ? learn(agent) : take(agent);
      default:
        if (prng_.below(10) == 0) return begin_again(agent, kind);
        if (kind != EntityKind::Root) learn(agent);
    }
  }
  std::uint64_t calls() const { return agents_[0].calls() + agents_[1].calls(); }

 private:
  void configure(std::size_t number) {
    static constexpr EntityId components[] = {EntityId{0}, EntityId{1}, EntityId{2}};
    static constexpr EntityId entities[] = {EntityId{entity_with_members_first},
                                            EntityId{entity_with_members_first + 1}};
    const EntityKind kind = kinds_[number];
    Surroundings surroundings{.epoch = Epoch{1 + prng_.below(3)},
                              .view = prng_.below(15),
                              .full = prng_.below(4) != 0,
                              .ranges_max = prng_.below(3) == 0 ? 1U : 100U,
                              .period = Duration{10'000'000}};
    if (kind != EntityKind::Root) {
      surroundings.siblings = kind == EntityKind::Component ? std::span<const EntityId>{components}
                                                            : std::span<const EntityId>{entities};
      surroundings.seat = static_cast<std::uint32_t>(number % 2);
      surroundings.self = surroundings.siblings[surroundings.seat];
    }
    agents_[number].configure(surroundings);
  }

  void input(AgentPair& agent) {
    const auto callbacks = protocols_[0]->callbacks();
    if (callbacks.empty()) return;
    const auto method = static_cast<std::uint16_t>(prng_.below(callbacks.size()));
    const auto& types = callbacks[method].parameters;
    if (types.size() == 1 && types[0] == std::string_view{"int"} && prng_.below(3) == 0) {
      const std::uint64_t first = 1 + prng_.below(12);
      const IntegerSet set = IntegerSet::of(first, first + prng_.below(5));
      agent.both("input_each", [&](Agent& one, Application& application, Writer&) {
        one.input_each(method, set, application);
      });
      return;
    }
    Bytes arguments;
    Writer out{arguments};
    for (const char* type : types) write_invented_argument(type, prng_, out);
    damage(arguments);
    agent.both("input " + std::to_string(method) + " with " + to_hex(arguments),
               [&](Agent& one, Application& application, Writer& result) {
                 result.flag(one.input(method, arguments, application));
               });
  }

  void contribute(AgentPair& agent) {
    const Bytes said = agent.contribute(prng_.below(4) != 0);
    keep(contributions_, said);
    const Bytes& left = any(contributions_);
    const Bytes& right = any(contributions_);
    Bytes folds[2];
    for (std::size_t i = 0; i < 2; ++i) {
      Reader left_in{left};
      Reader right_in{right};
      Writer out{folds[i]};
      protocols_[i]->fold(left_in, right_in, out);
      out.flag(left_in.finished());
      out.flag(right_in.finished());
    }
    EXPECT_EQ(to_hex(folds[0]), to_hex(folds[1])) << "of " << to_hex(left) << ", " << to_hex(right);
    const bool is_whole = folds[0].back() == 1 && folds[0][folds[0].size() - 2] == 1;
    folds[0].resize(folds[0].size() - 2);
    if (is_whole) keep(contributions_, folds[0]);
  }

  void take(AgentPair& agent) {
    if (contributions_.empty()) return;
    Round round{.version = version(), .members = 3};
    round.contributors = 3 - static_cast<std::uint32_t>(prng_.below(6) / 4 + prng_.below(6) / 5);
    Bytes aggregate = any(contributions_);
    damage(aggregate);
    agent.both("take", [&](Agent& one, Application& application, Writer& out) {
      Reader in{aggregate};
      out.flag(one.take(round, in, application));
      out.flag(in.finished());
    });
  }

  void announce(AgentPair& agent) {
    keep(announcements_,
         agent.both("announce", [](Agent& one, Application&, Writer& out) { one.announce(out); }));
  }

  void learn(AgentPair& agent) {
    if (announcements_.empty()) return;
    const Version round = version();
    Bytes announcement = any(announcements_);
    damage(announcement);
    agent.both("learn", [&](Agent& one, Application& application, Writer& out) {
      Reader in{announcement};
      one.learn(round, in, application);
      out.flag(in.finished());
    });
  }

  /// After a crash: of the component, or of who led the entity.
  void begin_again(AgentPair& agent, EntityKind kind) {
    if (kind == EntityKind::Component) return agent.restart(*protocols_[0], *protocols_[1]);
    if (announcements_.empty()) return;
    const Bytes& announcement = any(announcements_);
    agent.both("restore", [&](Agent& one, Application&, Writer& out) {
      Reader in{announcement};
      one.restore(in);
      out.flag(in.finished());
    });
  }

  /// Mostly newer than any before.
  Version version() {
    if (prng_.below(8) != 0) ++round_;
    return {Epoch{1}, round_};
  }
  /// What a faulty peer would say, now and then. Numbers stay small: who goes through a set does so
  /// for each of its members.
  void damage(Bytes& bytes) {
    if (bytes.empty() || prng_.below(25) != 0) return;
    if (prng_.below(2) == 0) return bytes.resize(prng_.below(bytes.size()));
    bytes[prng_.below(bytes.size())] ^= static_cast<std::uint8_t>(1U << prng_.below(6));
  }

  const Bytes& any(const std::vector<Bytes>& pool) { return pool[prng_.below(pool.size())]; }
  /// Old ones make room, so that what is said goes on.
  void keep(std::vector<Bytes>& pool, const Bytes& one) {
    constexpr std::size_t kept_max = 12;
    if (pool.size() < kept_max) return pool.push_back(one);
    pool[prng_.below(kept_max)] = one;
  }

  const Protocol* protocols_[2];
  Prng prng_;
  std::vector<EntityKind> kinds_;
  std::vector<AgentPair> agents_;
  std::vector<Bytes> contributions_;
  std::vector<Bytes> announcements_;
  std::uint64_t round_ = 0;
};

class ProtocolAgreementTest : public testing::TestWithParam<CompiledProgram> {
 protected:
  static void TearDownTestSuite() { EXPECT_GT(calls_, 0u) << "nothing ever happened"; }
  static inline std::uint64_t calls_ = 0;  ///< Not every random protocol has something to say.
};

TEST_P(ProtocolAgreementTest, InterpretedAndCompiledDoTheSame) {
  const ProgramFactory& compiled = *GetParam().factory;
  const SourceText source{GetParam().description->name, std::string{compiled.source()}};
  Diagnostics diagnostics;
  properties::CompiledSource read = properties::compile(source, diagnostics, {.paper = true});
  ASSERT_TRUE(read.ok);
  const properties::InterpretedProtocols interpreted{source, std::move(read.analysis.unit)};
  const Protocols ours = interpreted.protocols();
  const Protocols theirs = compiled.protocols();
  ASSERT_EQ(ours.size(), theirs.size());
  for (std::size_t i = 0; i < ours.size(); ++i) {
    EXPECT_STREQ(ours[i]->name(), theirs[i]->name());
    EXPECT_EQ(ours[i]->fingerprint(), theirs[i]->fingerprint());
    EXPECT_EQ(ours[i]->folds_repeatedly(), theirs[i]->folds_repeatedly());
    for (std::uint64_t seed = 0; seed < seeds_count; ++seed) {
      Hierarchy hierarchy{*ours[i], *theirs[i], seed};
      for (int step = 0; step < agent_steps_count; ++step) {
        hierarchy.step();
        ASSERT_FALSE(HasFailure())
            << ours[i]->name() << ", seed " << seed << ", step " << step << '\n'
            << source.text;
      }
      calls_ += hierarchy.calls();
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Protocols, ProtocolAgreementTest, testing::ValuesIn(compiled_programs()),
                         [](const auto& each) {
                           return std::string{each.param.description->name};
                         });

}  // namespace
}  // namespace parley::fuzz

// SPDX-License-Identifier: Apache-2.0
//
// Whole programs of apps/, interpreted and run by the engine, on a network that delivers in
// some order. Real nodes run the same in tests/e2e/run/program_test.cc.
#include <gtest/gtest.h>

#include <deque>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/words.h"
#include "core/base/overloaded.h"
#include "core/base/prng.h"
#include "core/pool/role_machine.h"
#include "tests/support/directories.h"

namespace parley::mommie {
namespace {

/// Answers `execute` with how often it was called.
class Counting final : public Component {
 public:
  Bytes call(std::string_view /*function*/, ByteView /*arguments*/) override {
    Bytes answer;
    Writer{answer}.text(std::to_string(++count_));
    return answer;
  }
  void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*inputs*/) override {}

 private:
  int count_ = 0;
};

/// The members of one program. Constants are given in its own words.
class Members {
 public:
  Members(const std::string& name, std::vector<std::string> principals,
          const std::map<std::string, std::string>& constants, std::uint64_t seed)
      : principals_(std::move(principals)), random_(seed) {
    const std::string path = source_root() + "/apps/examples/" + name + '/' + name + ".mommie";
    std::ifstream in{path};
    std::ostringstream text;
    text << in.rdbuf();
    const SourceText source{path, text.str()};
    Diagnostics faults;
    CompiledSource compiled = compile(source, faults);
    EXPECT_TRUE(compiled.ok) << render_diagnostics(faults.sorted(), {&source, 1});
    program_ = std::make_unique<InterpretedProgram>(source, std::move(compiled.analysis.program));
    std::map<std::string, ConfigValue, std::less<>> config;
    for (const Constant& constant : program().constants) {
      const auto value = read_value(vocabulary(), constant.type,
                                    {constant.name, constants.at(constant.name)}, faults);
      EXPECT_TRUE(value.has_value()) << constant.name;
      config.emplace(constant.name, config_value(program(), constant.type, *value));
    }
    config_ = Config{std::move(config)};
    for (std::uint32_t i = 0; i < principals_.size(); ++i) start(PrincipalId{i});
  }

  void submit(const std::string& principal, const std::string& words) {
    const PrincipalId who = id(principal);
    Diagnostics faults;
    const auto call = read_call(vocabulary(), role_of(who).inputs, {"input", words}, faults);
    ASSERT_TRUE(call.has_value()) << words;
    const Bytes arguments =
        encode_values(program(), role_of(who).inputs[call->index].parameters, call->values);
    step(who, Submit{RequestId{++requests_}, event_port(call->index), arguments});
  }
  /// Effect: everything that is said arrives, in some order.
  void deliver_all() {
    while (!messages_.empty()) {
      const auto next =
          messages_.begin() + static_cast<std::ptrdiff_t>(random_.below(messages_.size()));
      const Message message = *next;
      messages_.erase(next);
      if (machines_[message.to] == nullptr) continue;
      step(message.to, Deliver{message.from, message.type, message.record});
    }
  }
  void crash(const std::string& principal) { machines_[id(principal)] = nullptr; }
  void fire_timers(const std::string& principal) {
    for (const TimerId timer : std::exchange(timers_[id(principal)], {})) {
      step(id(principal), TimerFired{timer});
    }
  }

  const std::multiset<std::string>& outputs() const { return outputs_; }

 private:
  struct Message {
    PrincipalId from;
    PrincipalId to;
    StatementType type;
    SharedBytes record;
  };

  const Program& program() const { return program_->program(); }
  Vocabulary vocabulary() const { return {program(), principals_}; }
  PrincipalId id(const std::string& name) const {
    const auto found = std::find(principals_.begin(), principals_.end(), name);
    return PrincipalId{static_cast<std::uint32_t>(found - principals_.begin())};
  }
  const Role& role_of(PrincipalId who) const {
    const std::vector<RoleMembers> roles = program_->roles(config_);
    const auto role = std::find_if(roles.begin(), roles.end(), [&](const RoleMembers& one) {
      return one.members.contains(who);
    });
    return program().roles[static_cast<std::size_t>(role - roles.begin())];
  }

  void start(PrincipalId who) {
    machines_[who] = program_->create(
        {.self = who, .config = config_, .component = &components_[who], .engine = &run_role});
    const Recovered nothing;
    step(who, Start{who, std::make_shared<const Membership>(), nothing});
  }

  void step(PrincipalId who, const Input& input) {
    Effects effects;
    machines_[who]->step(input, effects);
    for (const Effect& effect : effects) {
      std::visit(overloaded{
                     [&](const Publish& publish) {
                       publish.verifiers.for_each([&](PrincipalId to) {
                         if (to != who)
                           messages_.push_back({who, to, publish.type, publish.record});
                       });
                     },
                     [&](const SetTimer& timer) { timers_[who].insert(timer.timer); },
                     [&](const CancelTimer& timer) { timers_[who].erase(timer.timer); },
                     [&](const Output& told) {
                       const Signature& output = role_of(who).outputs[told.port.value];
                       const auto values = decode_values(program(), output.parameters, told.value);
                       ASSERT_TRUE(values.has_value());
                       outputs_.insert(principals_[who.value] + ' ' +
                                       words_of(vocabulary(), output, *values));
                     },
                     [](const auto&) {},
                 },
                 effect);
    }
  }

  std::vector<std::string> principals_;
  Prng random_;
  std::unique_ptr<InterpretedProgram> program_;
  Config config_;
  std::map<PrincipalId, Counting> components_;
  std::map<PrincipalId, std::unique_ptr<Machine>> machines_;
  std::map<PrincipalId, std::set<TimerId>> timers_;
  std::deque<Message> messages_;
  std::multiset<std::string> outputs_;
  std::uint64_t requests_ = 0;
};

using Lines = std::multiset<std::string>;

TEST(InterpretedProgramsTest, PrimaryBackupAnswersInOneOrder) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Members members{
        "primary_backup", {"r1", "r2", "r3", "c1"}, {{"R", "{r1, r2, r3}"}, {"C", "{c1}"}}, seed};
    members.submit("c1", "call(\"x\")");
    members.deliver_all();
    members.submit("c1", "call(\"y\")");
    members.deliver_all();
    EXPECT_EQ(members.outputs(), (Lines{"c1 done(\"1\")", "c1 done(\"2\")"})) << seed;
  }
}

TEST(InterpretedProgramsTest, PrimaryBackupReplacesItsPrimary) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Members members{
        "primary_backup", {"r1", "r2", "r3", "c1"}, {{"R", "{r1, r2, r3}"}, {"C", "{c1}"}}, seed};
    members.submit("c1", "call(\"x\")");
    members.deliver_all();
    members.crash("r1");
    members.submit("c1", "call(\"y\")");
    members.deliver_all();
    EXPECT_EQ(members.outputs(), (Lines{"c1 done(\"1\")"})) << seed;
    members.fire_timers("r2");
    members.fire_timers("r3");
    members.deliver_all();
    EXPECT_EQ(members.outputs(), (Lines{"c1 done(\"1\")", "c1 done(\"2\")"})) << seed;
  }
}

TEST(InterpretedProgramsTest, PaxosDecidesOneValue) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Members members{
        "paxos", {"p1", "p2", "a1", "a2", "a3"}, {{"P", "{p1, p2}"}, {"A", "{a1, a2, a3}"}}, seed};
    members.submit("p1", "propose(\"x\")");
    members.submit("p2", "propose(\"y\")");
    members.deliver_all();
    members.fire_timers("p1");
    members.deliver_all();
    ASSERT_EQ(members.outputs().size(), 2u) << seed;
    const std::string first = members.outputs().begin()->substr(3);
    EXPECT_EQ(members.outputs(), (Lines{"p1 " + first, "p2 " + first})) << seed;
  }
}

TEST(InterpretedProgramsTest, AReliableBroadcastReachesEverybodyWithoutOne) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Members members{"reliable_broadcast",
                    {"n1", "n2", "n3", "n4"},
                    {{"N", "{n1, n2, n3, n4}"}, {"sender", "n1"}, {"F", "1"}},
                    seed};
    members.crash("n3");
    members.submit("n1", "broadcast(\"x\")");
    members.deliver_all();
    EXPECT_EQ(members.outputs(),
              (Lines{"n1 deliver(\"x\")", "n2 deliver(\"x\")", "n4 deliver(\"x\")"}))
        << seed;
  }
}

}  // namespace
}  // namespace parley::mommie

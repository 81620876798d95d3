// SPDX-License-Identifier: Apache-2.0
//
// What the agents of a protocol over properties do is a behaviour of its specification. Each way
// is a random schedule of four components in two groups; TLC must find one in which the components
// are asked for the same, after every step.
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <map>
#include <memory>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "core/base/prng.h"
#include "plugins/kit/agent/agent_values.h"
#include "tests/e2e/tlc.h"
#include "tests/fixtures/properties/interpreted.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;
using Events = std::set<std::string>;

/// Who is who in the exported hierarchy: left and right have two components each.
struct Seat {
  const char* name;
  EntityKind kind;
  EntityId id;
  std::size_t above;
};
constexpr std::size_t seats_count = 7;
constexpr std::size_t root = 6;
constexpr std::array<Seat, seats_count> seats = {{
    {"c1", EntityKind::Component, EntityId{0}, 4},
    {"c2", EntityKind::Component, EntityId{1}, 4},
    {"c3", EntityKind::Component, EntityId{2}, 5},
    {"c4", EntityKind::Component, EntityId{3}, 5},
    {"left", EntityKind::Inner, EntityId{entity_with_members_first}, root},
    {"right", EntityKind::Inner, EntityId{entity_with_members_first + 1}, root},
    {"root", EntityKind::Root, EntityId{entity_with_members_first + 2}, root},
}};

std::vector<std::size_t> members_of(std::size_t entity) {
  std::vector<std::size_t> members;
  for (std::size_t i = 0; i < root; ++i) {
    if (seats[i].above == entity) members.push_back(i);
  }
  return members;
}

std::string value_text(std::string_view type, Reader& in) {
  if (type == "address") {
    EntityId id{};
    read_agent_value(in, id);
    for (const Seat& seat : seats) {
      if (seat.id == id) return seat.name;
    }
  }
  return std::to_string(in.varint());
}

std::string event_text(const ProtocolMethod& method, ByteView arguments) {
  std::string text = "<<\"" + std::string{method.name} + '"';
  Reader in{arguments};
  for (const char* type : method.parameters) text += ", " + value_text(type, in);
  return text + ">>";
}

/// A component: it answers yes to even numbers.
class Listener final : public Application {
 public:
  explicit Listener(const Protocol& protocol) : protocol_(protocol) {}
  void call(std::uint16_t method, ByteView arguments) override {
    ++asked;
    happened.insert(event_text(protocol_.upcalls()[method], arguments));
  }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    ++asked;
    for (std::uint64_t number = 1; number < 10; ++number) {
      if (!set.contains(number)) continue;
      happened.insert("<<\"" + std::string{protocol_.upcalls()[method].name} + "\", " +
                      std::to_string(number) + ">>");
    }
  }
  bool ask(std::uint16_t /*method*/, ByteView arguments) override {
    return Reader{arguments}.varint() % 2 == 0;
  }
  Events happened;
  std::size_t asked = 0;

 private:
  const Protocol& protocol_;
};

/// The actions of a specification by which members take something away.
std::set<std::string> claims_in(const std::string& module) {
  static const std::regex action{R"(\n(Claim\w+)\(self\) ==)"};
  std::set<std::string> claims;
  for (std::sregex_iterator at{module.begin(), module.end(), action}; at != std::sregex_iterator{};
       ++at) {
    claims.insert((*at)[1]);
  }
  return claims;
}

class Way {
 public:
  Way(const Protocol& protocol, const std::string& specification, std::uint64_t seed)
      : protocol_(protocol),
        claims_(claims_in(specification)),
        waits_(specification.find("\nTick(self) ==") != std::string::npos),
        prng_(seed) {
    for (std::size_t i = 0; i < seats_count; ++i) {
      listeners_.push_back(std::make_unique<Listener>(protocol));
      agents_.push_back(protocol.create(seats[i].kind));
      configure(i);
    }
    for (std::size_t i = 0; i < 4; ++i) agents_[i]->start(*listeners_[i]);
    for (std::size_t i = 0; i < seats_count; ++i) {
      if (i != root) contribute(i);
      if (i >= 4) announce(i);
    }
    done("");
  }

  /// News goes up to the root and down again.
  void go_on() {
    for (std::size_t component = 0; component < 4; ++component) input(component);
    if (waits_) tick(prng_.below(4));
    for (std::size_t entity = 4; entity <= root; ++entity) round(entity);
  }
  /// How often components were asked for something.
  std::size_t asked() const {
    std::size_t count = 0;
    for (const auto& listener : listeners_) count += listener->asked;
    return count;
  }

  /// A module in which TLC looks for the way.
  std::string module(const std::string& instance) const {
    std::string text = "---- MODULE Way ----\nEXTENDS " + instance +
                       "\nVARIABLE step\nHappened == <<" + expected_ +
                       ">>\nFits == \\A self \\in Components : has[self].happened = "
                       "Happened[step + 1][self]\nDoes ==\n";
    for (std::size_t i = 1; i < steps_.size(); ++i) {
      text += "  \\/ step = " + std::to_string(i - 1) + " /\\ " + steps_[i] + '\n';
    }
    text += "WayNext ==\n  \\/ Fits /\\ Does /\\ step' = step + 1\n";
    for (const std::string& claim : claims_) {
      text += "  \\/ \\E self \\in Entities \\ {Root} : " + claim + "(self) /\\ step' = step\n";
    }
    return text +
           "WayInit == Init /\\ step = 0 /\\ \\A question \\in yes : question[3] % 2 = 0\n"
           "WaySpec == WayInit /\\ [][WayNext]_<<vars, step>>\n"
           "Within == \\A self \\in Components : has[self].happened \\subseteq "
           "Happened[step + 1][self]\n"
           "Unfinished == ~(step = " +
           std::to_string(steps_.size() - 1) + " /\\ Fits)\n====\n";
  }

 private:
  void contribute(std::size_t member) {
    said_[member].clear();
    Writer out{said_[member]};
    agents_[member]->contribute(true, out);
  }
  void announce(std::size_t entity) {
    announced_[entity].clear();
    Writer out{announced_[entity]};
    agents_[entity]->announce(out);
  }

  void configure(std::size_t number) {
    static constexpr EntityId left[] = {EntityId{0}, EntityId{1}};
    static constexpr EntityId right[] = {EntityId{2}, EntityId{3}};
    static constexpr EntityId groups[] = {EntityId{entity_with_members_first},
                                          EntityId{entity_with_members_first + 1}};
    Surroundings surroundings{.epoch = Epoch{1}, .view = 1, .self = seats[number].id};
    surroundings.seat = static_cast<std::uint32_t>(number % 2);
    if (number < 2) surroundings.siblings = left;
    if (number == 2 || number == 3) surroundings.siblings = right;
    if (number == 4 || number == 5) surroundings.siblings = groups;
    agents_[number]->configure(surroundings, *listeners_[number]);
  }

  void input(std::size_t component) {
    const auto callbacks = protocol_.callbacks();
    if (callbacks.empty()) return;
    const auto method = static_cast<std::uint16_t>(prng_.below(callbacks.size()));
    Bytes arguments;
    Writer out{arguments};
    for (std::size_t i = 0; i < callbacks[method].parameters.size(); ++i) {
      out.varint(1 + prng_.below(2));
    }
    const std::string event = event_text(callbacks[method], arguments);
    Listener& listener = *listeners_[component];
    if (!listener.happened.insert(event).second) return;  // It would be no news.
    EXPECT_TRUE(agents_[component]->input(method, arguments, listener));
    const std::string self = seats[component].name;
    done(std::string{callbacks[method].name} + '(' + self + ") /\\ " + event + " \\in has'[" +
         self + "].happened");
  }

  /// [delay] lasts from one Tick to the next: at most four rounds, which are measured coarsely.
  void tick(std::size_t number) {
    for (int i = 0; i < 8; ++i) agents_[number]->tick(*listeners_[number]);
    done("Tick(" + std::string{seats[number].name} + ')');
  }

  /// Whoever took something with [erase] and misses a round is not believed to have it.
  bool is_absent() { return claims_.empty() && prng_.below(8) == 0; }

  void round(std::size_t entity) {
    const std::vector<std::size_t> members = members_of(entity);
    std::vector<std::size_t> who;
    for (const std::size_t member : members) {
      if (is_absent()) continue;
      contribute(member);
      done("Contribute(" + std::string{seats[member].name} + ')');
      who.push_back(member);
    }
    if (who.empty()) return;
    const Version version{Epoch{1}, ++rounds_};
    take(entity, who, version);
    announce(entity);
    done("Announce(" + std::string{seats[entity].name} + ')');
    for (const std::size_t member : members) {
      if (is_absent()) continue;
      Reader in{announced_[entity]};
      agents_[member]->learn(version, in, *listeners_[member]);
      EXPECT_TRUE(in.finished());
      done("Learn(" + std::string{seats[member].name} + ')');
    }
  }

  void take(std::size_t entity, const std::vector<std::size_t>& who, Version version) {
    Bytes aggregate = said_[who.front()];
    std::string names = seats[who.front()].name;
    for (std::size_t i = 1; i < who.size(); ++i) {
      Reader left{aggregate};
      Reader right{said_[who[i]]};
      Bytes both;
      Writer out{both};
      protocol_.fold(left, right, out);
      aggregate = both;
      names += std::string{", "} + seats[who[i]].name;
    }
    Reader in{aggregate};
    const Round round{
        .version = version, .members = 2, .contributors = static_cast<std::uint32_t>(who.size())};
    if (!agents_[entity]->take(round, in, *listeners_[entity])) return;
    done("Take(" + std::string{seats[entity].name} + ", {" + names + "})");
  }

  void done(const std::string& step) {
    steps_.push_back(step);
    expected_ += steps_.size() == 1 ? "" : ",\n  ";
    for (std::size_t i = 0; i < 4; ++i) {
      std::string events;
      for (const std::string& event : listeners_[i]->happened) {
        events += (events.empty() ? "" : ", ") + event;
      }
      expected_ += (i == 0 ? "" : " @@ ") + std::string{seats[i].name} + " :> {" + events + '}';
    }
  }

  const Protocol& protocol_;
  std::set<std::string> claims_;
  bool waits_;  ///< There is a [delay].
  Prng prng_;
  std::vector<std::unique_ptr<Agent>> agents_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  std::array<Bytes, seats_count> said_{};
  std::array<Bytes, seats_count> announced_{};
  std::uint64_t rounds_ = 0;
  std::vector<std::string> steps_;
  std::string expected_;
};

std::string content_of(const fs::path& file) {
  std::ifstream in{file};
  return std::string{std::istreambuf_iterator<char>{in}, {}};
}

/// The instance's configuration, for another specification.
std::string configuration(const std::string& of_instance) {
  const std::size_t constants = of_instance.find("CONSTANTS");
  const std::size_t end = of_instance.find("CONSTRAINT");
  return "SPECIFICATION WaySpec\nCONSTRAINT Within\nINVARIANT Unfinished\nCHECK_DEADLOCK FALSE\n" +
         of_instance.substr(constants, end - constants);
}

class SpecifiedWaysTest : public testing::TestWithParam<const char*> {
 protected:
  ~SpecifiedWaysTest() override { fs::remove_all(folder_); }

  /// Whether the specification of one source has a way that another one's agents took.
  bool has_way(const SourceText& specified, const SourceText& ran, std::uint64_t seed) {
    const fs::path file = folder_ / "specified.pf";
    fs::create_directories(folder_);
    std::ofstream{file} << specified.text;
    const Finished exported = run_parley("tla " + file.string() + " -o " + folder_.string());
    EXPECT_EQ(exported.status, 0) << exported.output;
    const Protocols protocols = interpret(ran);
    if (protocols.size() != 1) return false;
    const std::string name = protocols.front()->name();
    Way way{*protocols.front(), content_of(folder_ / (name + ".tla")), seed};
    for (int i = 0; i < 9; ++i) way.go_on();
    asked_ += way.asked();
    std::ofstream{folder_ / "Way.tla"} << way.module(name + "_hierarchy");
    std::ofstream{folder_ / "Way.cfg"}
        << configuration(content_of(folder_ / (name + "_hierarchy.cfg")));
    found_ = tlc(folder_, "Way", "Way.cfg", "-workers 1 -noGenerateSpecTE");
    return found_.find("Invariant Unfinished is violated") != std::string::npos;
  }

  std::string found_;  ///< What TLC said last.
  std::size_t asked_ = 0;

 private:
  fs::path folder_ = fs::temp_directory_path() / ("parley_ways_" + std::to_string(getpid()));
};

TEST_P(SpecifiedWaysTest, WhatAgentsDoIsABehaviourOfTheSpecification) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  const SourceText source = program_source(GetParam());
  for (std::uint64_t seed = 0; seed < 2; ++seed) {
    EXPECT_TRUE(has_way(source, source, seed)) << "seed " << seed << '\n' << found_;
  }
  EXPECT_GT(asked_, 0u) << "nothing was asked of anybody";
}

using AnotherSpecificationTest = SpecifiedWaysTest;

TEST_P(AnotherSpecificationTest, HasOtherBehaviours) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  const SourceText source = program_source(GetParam());
  SourceText other = source;
  const std::string fold = "children(∩).Stable";
  other.text.replace(other.text.find(fold), fold.size(), "children(∪).Stable");
  EXPECT_FALSE(has_way(other, source, 0));
  EXPECT_NE(found_.find("0 states left on queue"), std::string::npos) << found_;
}
INSTANTIATE_TEST_SUITE_P(Programs, AnotherSpecificationTest,
                         testing::Values("cleanup", "forwarding"),
                         [](const auto& each) { return std::string{each.param}; });

INSTANTIATE_TEST_SUITE_P(Programs, SpecifiedWaysTest,
                         testing::Values("agreement", "certified_transactions", "cleanup",
                                         "coordinated_phases", "forwarding", "gossip_set",
                                         "reliable_multicast", "resource_cleanup", "state_machine",
                                         "three_phase_commit", "two_phase_commit_tokens",
                                         "virtual_synchrony"),
                         [](const auto& each) { return std::string{each.param}; });

}  // namespace
}  // namespace parley::e2e

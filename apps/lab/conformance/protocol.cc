// SPDX-License-Identifier: Apache-2.0
//
// The rules of a protocol over properties (core/api/agent.h): three components and their entity
// go through rounds, and its folds mean the same in any order.
#include <vector>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/invented_argument.h"
#include "core/api/agent.h"

namespace parley {
namespace {

constexpr std::uint32_t components_count = 3;
constexpr std::uint64_t rounds_count = 200;

constexpr const char* rule_order = "contributions fold to the same result in any order";
constexpr const char* rule_repeats =
    "a fold that is declared idempotent ignores a repeated contribution";
constexpr const char* rule_whole = "a contribution or an announcement is read to its end";
constexpr const char* rule_copies = "a clone has the same state and behaviour";
constexpr const char* rule_cut = "truncated input changes nothing";
constexpr const char* rule_restores = "a restored entity announces the same values as before";

class IndifferentApplication final : public Application {
 public:
  void call(std::uint16_t /*method*/, ByteView /*arguments*/) override {}
  void call_each(std::uint16_t /*method*/, const IntegerSet& /*set*/) override {}
  bool ask(std::uint16_t /*method*/, ByteView /*arguments*/) override { return true; }
};

class ProtocolSuite {
 public:
  explicit ProtocolSuite(const Protocol& protocol)
      : protocol_(protocol),
        steps_("protocol " + std::string{protocol.name()} +
               " starts on 3 components and their entity") {
    for (std::uint32_t i = 0; i < components_count; ++i) {
      siblings_.push_back(component_entity(PrincipalId{i}));
    }
    for (std::uint32_t i = 0; i < components_count; ++i) {
      components_.push_back(protocol.create(EntityKind::Component));
      components_[i]->start(application_);
      components_[i]->configure(
          {.epoch = Epoch{1}, .self = siblings_[i], .seat = i, .siblings = siblings_},
          application_);
    }
    entity_ = protocol.create(EntityKind::Root);
    entity_->configure({.epoch = Epoch{1}, .self = EntityId{entity_with_members_first}},
                       application_);
  }

  void run(Findings& findings) {
    for (std::uint64_t round = 1; round <= rounds_count; ++round) {
      steps_.add("round " + std::to_string(round) + " begins, and every component ticks");
      for (std::uint32_t i = 0; i < components_count; ++i) say_something(i);
      const Bytes aggregate = gather();
      Reader in{aggregate};
      entity_->take({.version = {Epoch{1}, round},
                     .members = components_count,
                     .contributors = components_count},
                    in, application_);
      keep(rule_whole, in.finished(),
           "the entity did not read exactly the fold " + quoted_bytes(aggregate));
      announce({Epoch{1}, round});
    }
    expect_no_breaches(findings,
                       {rule_copies, rule_whole, rule_repeats, rule_restores, rule_order, rule_cut},
                       breaches_);
  }

 private:
  static Bytes state_of(const Agent& agent) {
    Bytes bytes;
    StateWriter out{bytes};
    agent.encode(out);
    return bytes;
  }
  void keep(const char* rule, bool kept, const std::string& seen) {
    breaches_.check(rule, kept, steps_, seen);
  }

  void say_something(std::uint32_t seat) {
    Agent& component = *components_[seat];
    const auto callbacks = protocol_.callbacks();
    component.tick(application_);
    if (callbacks.empty()) return;
    const auto method = static_cast<std::uint16_t>(prng_.below(callbacks.size()));
    Bytes arguments;
    Writer out{arguments};
    for (const char* type : callbacks[method].parameters) {
      write_invented_argument(type, prng_, out);
    }
    steps_.add("component " + std::to_string(seat) + " gets callback " + std::to_string(method) +
               " with " + quoted_bytes(arguments));
    component.input(method, arguments, application_);
  }

  Bytes folded(const Bytes& left, const Bytes& right) {
    Bytes both;
    Writer out{both};
    Reader left_in{left};
    Reader right_in{right};
    protocol_.fold(left_in, right_in, out);
    keep(rule_whole, left_in.finished() && right_in.finished(),
         "a fold did not read exactly " + quoted_bytes(left) + " and " + quoted_bytes(right));
    return both;
  }

  Bytes gather() {
    std::vector<Bytes> said(components_count);
    for (std::uint32_t i = 0; i < components_count; ++i) {
      Writer out{said[i]};
      components_[i]->contribute(true, out);
      steps_.add("component " + std::to_string(i) + " contributes " + quoted_bytes(said[i]));
    }
    Bytes all = folded(folded(said[0], said[1]), said[2]);
    const Bytes reversed = folded(said[2], folded(said[1], said[0]));
    keep(rule_order, all == reversed,
         "the orders 0, 1, 2 and 2, 1, 0 give " + describe_mismatch(all, reversed));
    if (!protocol_.folds_repeatedly()) return all;
    const Bytes again = folded(all, said[1]);
    keep(rule_repeats, all == again,
         "before and after a repetition of contribution 1, the fold is " +
             describe_mismatch(all, again));
    return all;
  }

  void announce(Version round) {
    Bytes announcement;
    Writer out{announcement};
    entity_->announce(out);
    steps_.add("the entity announces " + quoted_bytes(announcement));
    const std::unique_ptr<Agent> heir = protocol_.create(EntityKind::Root);
    Reader memory{announcement};
    heir->restore(memory);
    Bytes again;
    Writer again_out{again};
    heir->announce(again_out);
    keep(rule_restores, again == announcement,
         "the entity and one that was restored from that announce " +
             describe_mismatch(announcement, again));
    for (auto& component : components_) {
      const Bytes before = state_of(*component);
      if (!announcement.empty()) {
        const ByteView part = ByteView{announcement}.first(prng_.below(announcement.size()));
        Reader cut{part};
        component->learn(round, cut, application_);
        keep(rule_cut, state_of(*component) == before,
             "a component changed when it learnt only " + quoted_bytes(part));
      }
      const std::unique_ptr<Agent> twin = component->clone();
      for (Agent* one : {component.get(), twin.get()}) {
        Reader in{announcement};
        one->learn(round, in, application_);
        keep(rule_whole, in.finished(), "a component did not read exactly the announcement");
      }
      keep(rule_copies, state_of(*component) == state_of(*twin),
           "after the announcement, a component and its clone encode to " +
               describe_mismatch(state_of(*component), state_of(*twin)));
    }
  }

  const Protocol& protocol_;
  Prng prng_{1};
  IndifferentApplication application_;
  std::vector<EntityId> siblings_;
  std::vector<std::unique_ptr<Agent>> components_;
  std::unique_ptr<Agent> entity_;
  StepLog steps_;
  Breaches breaches_;
};

}  // namespace

void check_protocols(const Protocols& protocols, Findings& findings) {
  begin_rule(findings, rule_order);
  for (const auto& protocol : protocols) ProtocolSuite{*protocol}.run(findings);
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The rules of a protocol over properties (core/api/agent.h): three components and their entity
// go through rounds, and its folds mean the same in any order.
#include <map>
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
  explicit ProtocolSuite(const Protocol& protocol) : protocol_(protocol) {
    for (const char* rule :
         {rule_order, rule_repeats, rule_whole, rule_copies, rule_cut, rule_restores}) {
      kept_.emplace(rule, true);
    }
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
      for (const auto& component : components_) say_something(*component);
      const Bytes aggregate = gather();
      Reader in{aggregate};
      entity_->take({.version = {Epoch{1}, round},
                     .members = components_count,
                     .contributors = components_count},
                    in, application_);
      keep(rule_whole, in.finished());
      announce({Epoch{1}, round});
    }
    for (const auto& [rule, kept] : kept_) {
      expect(findings, rule, kept, kept ? "" : protocol_.name());
    }
  }

 private:
  static Bytes state_of(const Agent& agent) {
    Bytes bytes;
    StateWriter out{bytes};
    agent.encode(out);
    return bytes;
  }
  void keep(const char* rule, bool kept) { kept_[rule] = kept_[rule] && kept; }

  void say_something(Agent& component) {
    const auto callbacks = protocol_.callbacks();
    component.tick(application_);
    if (callbacks.empty()) return;
    const auto method = static_cast<std::uint16_t>(prng_.below(callbacks.size()));
    Bytes arguments;
    Writer out{arguments};
    for (const char* type : callbacks[method].parameters) {
      write_invented_argument(type, prng_, out);
    }
    component.input(method, arguments, application_);
  }

  Bytes folded(const Bytes& left, const Bytes& right) {
    Bytes both;
    Writer out{both};
    Reader left_in{left};
    Reader right_in{right};
    protocol_.fold(left_in, right_in, out);
    keep(rule_whole, left_in.finished() && right_in.finished());
    return both;
  }

  Bytes gather() {
    std::vector<Bytes> said(components_count);
    for (std::uint32_t i = 0; i < components_count; ++i) {
      Writer out{said[i]};
      components_[i]->contribute(true, out);
    }
    Bytes all = folded(folded(said[0], said[1]), said[2]);
    keep(rule_order, all == folded(said[2], folded(said[1], said[0])));
    if (protocol_.folds_repeatedly()) keep(rule_repeats, all == folded(all, said[1]));
    return all;
  }

  void announce(Version round) {
    Bytes announcement;
    Writer out{announcement};
    entity_->announce(out);
    const std::unique_ptr<Agent> heir = protocol_.create(EntityKind::Root);
    Reader memory{announcement};
    heir->restore(memory);
    Bytes again;
    Writer again_out{again};
    heir->announce(again_out);
    keep(rule_restores, again == announcement);
    for (auto& component : components_) {
      const Bytes before = state_of(*component);
      if (!announcement.empty()) {
        Reader cut{ByteView{announcement}.first(prng_.below(announcement.size()))};
        component->learn(round, cut, application_);
        keep(rule_cut, state_of(*component) == before);
      }
      const std::unique_ptr<Agent> twin = component->clone();
      for (Agent* one : {component.get(), twin.get()}) {
        Reader in{announcement};
        one->learn(round, in, application_);
        keep(rule_whole, in.finished());
      }
      keep(rule_copies, state_of(*component) == state_of(*twin));
    }
  }

  const Protocol& protocol_;
  Prng prng_{1};
  IndifferentApplication application_;
  std::vector<EntityId> siblings_;
  std::vector<std::unique_ptr<Agent>> components_;
  std::unique_ptr<Agent> entity_;
  std::map<std::string, bool> kept_;
};

}  // namespace

void check_protocols(const Protocols& protocols, Findings& findings) {
  begin_rule(findings, rule_order);
  for (const auto& protocol : protocols) ProtocolSuite{*protocol}.run(findings);
}

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The state of an interpreted protocol at one entity. Private to this folder.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "apps/lang/properties/interpreter.h"
#include "plugins/kit/agent/agent_memory.h"
#include "plugins/kit/agent/placed_agent.h"

namespace parley::properties {

class InterpretedAgent : public PlacedAgent {
 public:
  InterpretedAgent(std::shared_ptr<const InterpretedProtocol> protocol, EntityKind kind);

  void start(Application& application) override;
  bool input(std::uint16_t method, ByteView arguments, Application& application) override;
  void input_each(std::uint16_t method, const IntegerSet& set, Application& application) override;
  void tick(Application& application) override;
  void keep(Writer& out) const override;
  void recover(Reader& kept) override;
  void contribute(bool full, Writer& out) override;
  void learn(Version version, Reader& announcement, Application& application) override;
  bool take(const Round& round, Reader& aggregate, Application& application) override;
  void announce(Writer& out) override;
  void restore(Reader& announcement) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Agent> clone() const override {
    return std::make_unique<InterpretedAgent>(*this);
  }

 private:
  friend class UntimedAgent;

  using Slots = std::vector<Value>;

  /// Entries, or for tables of siblings each member's.
  struct Brought {
    Entries entries;
    Members members;
    friend bool operator==(const Brought&, const Brought&) = default;
  };
  /// Announced by the entity above, and what was taken of it with [erase].
  struct Announced {
    std::vector<Entries> properties;
    std::vector<Brought> shared;  ///< By flow; of Group, Peer and Peers.
  };

  Announced read_announced(Reader& in) const;
  const CheckedProtocol& protocol() const { return of_->protocol(); }
  const Records& records() const { return of_->records(); }

  // evaluate.cc
  Value evaluate(const Expr& expression, const Slots& slots);
  Value evaluate_operator(const Expr& expression, const Slots& slots);
  Value flow_value(const Expr& expression, const Slots& slots);
  Value surrounding(Surrounding which) const;
  virtual Value delayed(const Expr& expression, const Slots& slots);
  Key key_of(std::span<const Expr> indexes, const Slots& slots, bool& defined);

  // settle.cc
  void settle(Application& application) override;
  void run_stage(const Stage& stage);
  bool run_rule(const Rule& rule);
  bool run_rule_for(const Rule& rule, std::size_t binder, Slots& slots);
  std::vector<Value> domain_of(const Binder& binder) const;
  bool update(std::uint32_t property, Key key, UpdateOp op, const Value& value,
              const Rule* rule = nullptr);
  bool takes_entry(std::uint32_t property, const Key& key);
  /// Whether a binding changed something.
  bool run_bindings(const Stage& stage, Application& application);
  bool fire(const Binding& binding, const Key& key, const Value& before, const Value& now,
            Application& application);
  bool run_actions(std::span<const Action> actions, Slots& slots, Application& application);
  bool run_action(const Action& action, Slots& slots, Application& application);

  /// The rule's turn of what the flow offers with [erase].
  Value taken_value(std::uint32_t flow, const Key& key, const Slots& slots);
  void note_given(const Contribution& contribution);
  void encode_delays(StateWriter& out) const;

  std::shared_ptr<const InterpretedProtocol> of_;
  std::vector<Entries> properties_;
  std::vector<Entries> seen_;     ///< As the bindings saw them last.
  std::vector<Brought> brought_;  ///< By flow, what it brought last: this is read.
  /// Of Group, Peer and Peers what the entity's own members gave, which it announces to them.
  std::vector<Brought> shared_;
  std::vector<std::map<Slots, Delayed<Value>>> delays_;
  Application* asked_ = nullptr;  ///< During a binding.

  // [erase]
  std::vector<Offer<Entries>> offers_;  ///< By flow.
  std::vector<Entries> given_;          ///< By property.
  const Rule* taking_ = nullptr;        ///< The rule that runs.
};

}  // namespace parley::properties

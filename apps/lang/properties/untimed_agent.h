// SPDX-License-Identifier: Apache-2.0
//
// The interpreter without a clock, for the model checker. Rules, bindings and encodings are those
// of InterpretedAgent. Whatever waits for time is a timer instead, which the caller may let expire
// at any moment: a value or a set member behind a [delay], and the moment at which an entity offers
// again what its members took with [erase]. This covers every duration and every period.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/properties/interpreted_agent.h"

namespace parley::properties {

class UntimedAgent final : public InterpretedAgent {
 public:
  UntimedAgent(std::shared_ptr<const InterpretedProtocol> protocol, EntityKind kind, bool restores);

  /// The number of running timers.
  std::size_t timers() const;
  /// Lets the timers expire whose bits are set, all in the same instant.
  void expire(std::uint64_t timers, Application& application);
  /// Replaces the number of the round that the agent learnt last.
  void renumber(std::uint64_t round);

  const std::vector<Entries>& properties() const { return properties_; }

  void announce(Writer& out) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Agent> clone() const override { return std::make_unique<UntimedAgent>(*this); }

 private:
  struct Waiting {
    Value now{};
    Value visible{};  ///< What the [delay] has let through.
  };

  Value delayed(const Expr& expression, const Slots& slots) override;
  bool waits_to_offer_again() const;

  std::vector<std::map<Slots, Waiting>> waiting_;  ///< By delay.
  bool restores_;
};

/// A protocol whose agents are UntimedAgents.
class UntimedProtocol final : public parley::Protocol {
 public:
  /// `restores` says whether a leader can ever be replaced. If not, an announcement leaves out the
  /// properties that only the next leader would read, which makes many states equal.
  UntimedProtocol(CheckedProtocol protocol, bool restores)
      : timed_(std::make_shared<InterpretedProtocol>(std::move(protocol))), restores_(restores) {}

  const char* name() const override { return timed_->name(); }
  std::span<const ProtocolMethod> callbacks() const override { return timed_->callbacks(); }
  std::span<const ProtocolMethod> upcalls() const override { return timed_->upcalls(); }
  bool folds_repeatedly() const override { return timed_->folds_repeatedly(); }
  std::uint64_t fingerprint() const override { return timed_->fingerprint(); }
  void fold(Reader& left, Reader& right, Writer& out) const override {
    timed_->fold(left, right, out);
  }
  std::unique_ptr<Agent> create(EntityKind kind) const override {
    return std::make_unique<UntimedAgent>(timed_, kind, restores_);
  }

 private:
  std::shared_ptr<const InterpretedProtocol> timed_;
  bool restores_;
};

}  // namespace parley::properties

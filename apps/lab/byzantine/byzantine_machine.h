// SPDX-License-Identifier: Apache-2.0
//
// Runs a program's real machine on a Byzantine node, and changes what it publishes. The node's own
// kernel then seals and spreads the false statements, so they are valid under every mechanism and
// take the deployment's dissemination routes.
#pragma once

#include <memory>
#include <set>

#include "apps/lab/byzantine/coalition.h"

namespace parley {

/// A Submit on this port lets the machine invent statements. It is not answered.
inline constexpr PortId port_misbehave{0xFF00};

class ByzantineMachine final : public Machine {
 public:
  /// `coalition` and `known` outlive it.
  ByzantineMachine(std::unique_ptr<Machine> honest, PrincipalId self, Coalition& coalition,
                   Coalition::Knowledge& known)
      : honest_(std::move(honest)), self_(self), coalition_(coalition), known_(known) {}

  const Machine& honest() const { return *honest_; }

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override { honest_->encode(out); }
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<ByzantineMachine>(honest_->clone(), self_, coalition_, known_);
  }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return honest_->principal_named(name);
  }

 private:
  void on_deliver(const Deliver& delivered);
  void on_send(Send& send);
  void on_publish(Publish& publish);
  void equivocate(Publish& publish, const TypedRecord& truth);
  void invent();
  /// Queues the statement, with the best certificates or with damaged ones.
  void say(const TypedRecord& record, const PrincipalSet& verifiers, Behaviour behaviour);
  void report_signatures(const Publish& publish) const;

  std::unique_ptr<Machine> honest_;
  PrincipalId self_;
  Coalition& coalition_;
  Coalition::Knowledge& known_;
  std::vector<Publish> lies_;  ///< Of the current step.
  std::uint64_t lies_count_ = 0;
  std::set<std::uint64_t> heard_;  ///< Fingerprints of issuers and their records.
};

}  // namespace parley

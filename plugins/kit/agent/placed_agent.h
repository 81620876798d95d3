// SPDX-License-Identifier: Apache-2.0
//
// What every agent remembers beside its properties: where it is, and how often it was told that
// time passes. Interpreted and compiled agents add the properties and the rules.
#pragma once

#include <utility>

#include "core/api/agent.h"
#include "plugins/kit/agent/agent_offers.h"

namespace parley {

class PlacedAgent : public Agent {
 public:
  void configure(const Surroundings& surroundings, Application& application) override {
    // A component is given its address before it starts, and no rule may run before that.
    const bool is_only_address = is_component() && surroundings.epoch == Epoch{} &&
                                 surroundings.view == 0 && surroundings.full && surroundings_.full;
    surroundings_ = surroundings;
    siblings_.assign(surroundings.siblings.begin(), surroundings.siblings.end());
    surroundings_.siblings = {};
    if (!is_only_address) settle(application);
  }
  void tick(Application& /*application*/) override { ++ticks_; }
  void cut_sets(std::uint32_t ranges_max) override { surroundings_.ranges_max = ranges_max; }
  bool caught_up() const override { return caught_up_; }
  bool changed() const override { return changed_; }

 protected:
  /// Of rules that depend on each other, and of bindings that change what rules read.
  /// Accumulating rules end by themselves; this bounds what a program can cost.
  static constexpr int passes_max = 64;

  explicit PlacedAgent(EntityKind kind) : kind_(kind) {}

  /// Effect: runs rules and bindings until nothing more follows from what changed.
  virtual void settle(Application& application) = 0;

  /// Effect: the application hears of `refused_`, once.
  void tell_of_refusal(Application& application) {
    if (refused_ != nullptr) application.refused(std::exchange(refused_, nullptr));
  }

  bool is_component() const { return kind_ == EntityKind::Component; }
  /// Its address: that of the component that acts for it.
  EntityId self() const { return surroundings_.self; }
  IntegerSet peers() const {
    IntegerSet all;
    for (const EntityId sibling : siblings_) all.insert(number_of(sibling));
    return all;
  }
  Taker taker() const {
    return {.is_component = is_component(),
            .round = learnt_.round,
            .seat = surroundings_.seat,
            .seats = siblings_.size()};
  }
  /// Whether that announcement is news; it is none from now on.
  bool is_new(Version version) {
    if (version <= learnt_) return false;
    learnt_ = version;
    return true;
  }
  /// `counts_time`: some [delay] waits.
  void encode_place(StateWriter& out, bool counts_time) const {
    out.u8(static_cast<std::uint8_t>(kind_));
    out.varint(surroundings_.epoch.value);
    out.varint(surroundings_.view);
    out.flag(surroundings_.full);
    out.varint(counts_time ? ticks_ : 0);
    out.varint(learnt_.epoch.value);
    out.varint(learnt_.round);
  }

  EntityKind kind_;
  bool caught_up_ = false;
  bool changed_ = true;
  const char* refused_ = nullptr;  ///< The rule that [mono] has stopped, while it settles.
  Surroundings surroundings_{};
  std::vector<EntityId> siblings_{};
  std::uint64_t ticks_ = 0;
  Version learnt_{};
};

}  // namespace parley

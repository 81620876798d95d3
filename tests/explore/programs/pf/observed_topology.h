// SPDX-License-Identifier: Apache-2.0
//
// Wraps a real topology, and reports each part of a round that it performs. One token can cause
// several of them, and each is a separate step of the model.
#pragma once

#include "apps/lab/hierarchy_check/model.h"

namespace parley::testing {

using HierarchyStep = hierarchy_check::Step::Kind;

class RoundObserver {
 public:
  virtual ~RoundObserver() = default;
  /// The level of the seat that the running component is taking.
  virtual std::uint32_t new_level() const = 0;
  /// The preceding step has ended, and this one begins.
  virtual void begin_step(HierarchyStep kind, std::uint32_t level) = 0;
  virtual void on_ticked(std::uint32_t level) = 0;
};

class ObservedTopology final : public Aggregation, private Seat {
 public:
  ObservedTopology(std::unique_ptr<Aggregation> inner, RoundObserver& observer, std::uint32_t level)
      : inner_(std::move(inner)), observer_(observer), level_(level) {}

  void configure(const SeatPlace& place) override { inner_->configure(place); }
  void tick(Seat& seat, TokenSink& tokens) override {
    inner_->tick(around(seat), tokens);
    observer_.on_ticked(level_);
  }
  void on_change(Seat& seat, TokenSink& tokens) override {
    inner_->on_change(around(seat), tokens);
  }
  void hurry(Seat& seat, TokenSink& tokens) override { inner_->hurry(around(seat), tokens); }
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override {
    inner_->on_token(from, token, around(seat), tokens);
  }
  void encode(StateWriter& out) const override { inner_->encode(out); }
  std::unique_ptr<Aggregation> clone() const override {
    return std::make_unique<ObservedTopology>(inner_->clone(), observer_, level_);
  }

 private:
  Seat& around(Seat& seat) {
    seat_ = &seat;
    return *this;
  }
  void contribute(Version learnt, Bytes& out) override { seat_->contribute(learnt, out); }
  void fold(ByteView left, ByteView right, Bytes& out) const override {
    seat_->fold(left, right, out);
  }
  bool folds_repeatedly() const override { return seat_->folds_repeatedly(); }
  void announce(Version round, Bytes& out) override {
    observer_.begin_step(HierarchyStep::Announce, level_);
    seat_->announce(round, out);
  }
  void learn(Version round, ByteView announcement) override {
    observer_.begin_step(HierarchyStep::Learn, level_);
    seat_->learn(round, announcement);
  }
  void finish(Version round, Seats contributors, ByteView aggregate) override {
    observer_.begin_step(HierarchyStep::Finish, level_);
    seat_->finish(round, contributors, aggregate);
  }

  std::unique_ptr<Aggregation> inner_;
  RoundObserver& observer_;
  std::uint32_t level_;
  Seat* seat_ = nullptr;  ///< During a call.
};

class ObservedTopologies final : public TopologyFactory {
 public:
  ObservedTopologies(const TopologyFactory& inner, RoundObserver& observer)
      : inner_(inner), observer_(observer) {}

  bool folds_repeatedly() const override { return inner_.folds_repeatedly(); }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<ObservedTopology>(inner_.create(config), observer_,
                                              observer_.new_level());
  }

 private:
  const TopologyFactory& inner_;
  RoundObserver& observer_;
};

}  // namespace parley::testing

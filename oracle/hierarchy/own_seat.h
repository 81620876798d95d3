// SPDX-License-Identifier: Apache-2.0
//
// A level of a Stack as its topology sees it.
#pragma once

#include "oracle/hierarchy/notes.h"
#include "oracle/hierarchy/stack.h"

namespace parley {

class Stack::OwnSeat final : public Seat, public TokenSink {
 public:
  OwnSeat(Stack& stack, std::uint32_t level, StackEffects& effects)
      : stack_(stack), level_(level), effects_(effects) {}

  void contribute(Version /*learnt*/, Bytes& out) override {
    stack_.contribute(level_, out, effects_);
  }
  void fold(ByteView left, ByteView right, Bytes& out) const override {
    fold_contributions(stack_.plan_->protocols, left, right, out);
  }
  bool folds_repeatedly() const override { return fold_repeatedly(stack_.plan_->protocols); }
  void announce(Version round, Bytes& out) override {
    stack_.announce(level_, round, out, effects_);
  }
  void learn(Version round, ByteView announcement) override {
    stack_.learn(level_, round, announcement, effects_);
  }
  void finish(Version round, Seats contributors, ByteView aggregate) override {
    stack_.finish(level_, round, contributors, aggregate, effects_);
  }
  void send(std::uint32_t member, ByteView token) override {
    effects_.send(stack_.actors_[level_].above->members[member].host, level_, token);
  }
  void ignored(Version round) override {
    const Entity& where = *stack_.actors_[level_].above;
    const bool is_late = round.epoch == where.epoch;
    effects_.note(is_late ? properties_notes::late : properties_notes::outdated, where,
                  round.round);
  }

 private:
  Stack& stack_;
  std::uint32_t level_;
  StackEffects& effects_;
};

}  // namespace parley

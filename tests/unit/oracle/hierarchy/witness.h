// SPDX-License-Identifier: Apache-2.0
//
// A protocol that watches the engine: rounds of an entity never go back, and a fold has each of its
// members once.
#pragma once

#include <gtest/gtest.h>

#include "tests/fixtures/properties/census.h"

namespace parley {

/// A memory that outlives agents.
struct FoldCount {
  std::uint64_t folds = 0;
};

class WitnessAgent final : public Agent {
 public:
  WitnessAgent(EntityKind kind, FoldCount& witness) : inner_(kind), witness_(&witness) {}
  void configure(const Surroundings&, Application&) override {}
  void start(Application&) override {}
  bool input(std::uint16_t, ByteView, Application&) override { return false; }
  void input_each(std::uint16_t, const IntegerSet&, Application&) override {}
  void tick(Application&) override {}
  void contribute(bool full, Writer& out) override {
    inner_.contribute(full, out);
    hand_written::Number::write(out, full, 1);
  }
  void learn(Version version, Reader& announcement, Application& application) override {
    inner_.learn(version, announcement, application);
  }
  bool caught_up() const override { return inner_.caught_up(); }
  bool take(const Round& round, Reader& aggregate, Application& application) override {
    EXPECT_GE(round.version, last_);
    last_ = round.version;
    const bool taken = inner_.take(round, aggregate, application);
    if (const auto members = hand_written::Number::read(aggregate)) {
      EXPECT_EQ(*members, round.contributors);
      ++witness_->folds;
    }
    return taken;
  }
  void announce(Writer& out) override { inner_.announce(out); }
  void restore(Reader& announcement) override { inner_.restore(announcement); }
  bool changed() const override { return false; }
  void encode(StateWriter& out) const override { inner_.encode(out); }
  std::unique_ptr<Agent> clone() const override { return std::make_unique<WitnessAgent>(*this); }
  std::optional<std::uint64_t> count() const { return inner_.count(); }

 private:
  hand_written::CensusAgent inner_;
  FoldCount* witness_;
  Version last_{};
};

class WitnessedCensus final : public hand_written::HandWritten<hand_written::CensusAgent> {
 public:
  explicit WitnessedCensus(FoldCount& witness) : witness_(&witness) {}
  const char* name() const override { return "Census"; }
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Agent> create(EntityKind kind) const override {
    return std::make_unique<WitnessAgent>(kind, *witness_);
  }
  void fold(Reader& left, Reader& right, Writer& out) const override {
    for (int number = 0; number < 2; ++number) hand_written::Census{}.fold(left, right, out);
  }

 private:
  FoldCount* witness_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Components that vote on transactions which all of them hear of at the same moment (Properties
// Framework §6.1), and how long each then takes to be decided at every one of them. A component
// says no by a chance of its own, such that the wanted share of transactions commits.
//
// The protocols have the interface of TwoPhaseCommit: callback Receive(m); upcalls Ok(m),
// Commit(m), Abort(m).
#pragma once

#include "tests/experiments/large_hierarchy.h"

namespace parley {

struct CommitSetting {
  std::uint64_t transactions = 1'000;  ///< In so many ticks; of each protocol.
  std::uint64_t ticks = 10 * ticks_per_period;
  double commits = 0.95;  ///< Their share.
  std::uint64_t seed = 1;
};

/// Ticks between a transaction and its outcome, over transactions and components.
struct DecisionFigures {
  std::uint64_t decided = 0;
  double mean = 0;
  std::uint64_t median = 0;
  std::uint64_t p99 = 0;
  std::uint64_t longest = 0;
  std::uint64_t begun = 0;       ///< Transactions that count;
  std::uint64_t outcomes = 0;    ///< of these, how many are decided anywhere,
  std::uint64_t commits = 0;     ///< and how many committed.
  std::uint64_t violations = 0;  ///< Committed here and aborted there.
};

class CommitApplications final : public Applications {
 public:
  explicit CommitApplications(const CommitSetting& setting) : setting_(setting) {}

  void prepare(std::uint32_t components, std::uint32_t shards) override;
  void begin(const Occasion& occasion) override;
  void inform(const Occasion& occasion, Stack& stack, StackEffects& effects) override;
  void call(const Occasion& /*occasion*/, std::uint16_t /*method*/, ByteView) override {}
  void call_each(const Occasion& occasion, std::uint16_t method, const IntegerSet& set) override;
  bool ask(const Occasion& occasion, std::uint16_t method, ByteView arguments) override;

  DecisionFigures figures() const;
  /// Effect: transactions of these moments count, and no others.
  void count(std::uint64_t from, std::uint64_t to);

 private:
  /// Of the first protocol.
  struct alignas(64) ShardDecisions {
    std::vector<std::uint64_t> latencies{};  ///< How many took so many tens of ticks.
    std::vector<std::uint8_t> outcomes{};    ///< By transaction: 1 committed, 2 aborted.
    std::uint64_t sum = 0;
    std::uint64_t longest = 0;
  };

  /// The latest transaction at a moment, and the moment of a transaction.
  std::uint64_t latest(std::uint64_t now) const {
    return now * setting_.transactions / setting_.ticks;
  }
  std::uint64_t moment(std::uint64_t transaction) const {
    return (transaction * setting_.ticks + setting_.transactions - 1) / setting_.transactions;
  }

  CommitSetting setting_;
  std::uint64_t refusals_ = 0;          ///< Chances of a no, in 2^64.
  std::uint64_t chance_ = 0;            ///< What makes seeds differ.
  std::uint64_t first_ = 1;             ///< That counts,
  std::uint64_t last_ = 0;              ///< and the last one.
  std::vector<std::uint64_t> heard_{};  ///< By component: the latest transaction.
  std::vector<ShardDecisions> shards_{};
};

}  // namespace parley

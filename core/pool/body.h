// SPDX-License-Identifier: Apache-2.0
//
// What a transition's body can reach while it runs. All it does is kept until it has ended:
// KNOWN in a body looks at what was known before, and a body that needs a CHOOSE which nobody
// has answered yet must leave no trace.
#pragma once

#include <vector>

#include "core/api/effects.h"
#include "core/api/undefined_expression.h"
#include "core/base/digest.h"
#include "core/pool/known.h"

namespace parley {

/// What a body was told. If it runs again, it is told the same.
struct Answers {
  std::vector<std::uint64_t> choices{};
  std::vector<Bytes> externals{};
  std::vector<std::vector<Match>> lookups{};  ///< After a crash only: the pool is another one.
  bool is_replay = false;
  /// In a replay, these take the place of what the component returns now.
  std::vector<Bytes> logged_results{};
};

/// What a body did.
struct Deeds {
  struct Forget {
    StatementType type{};
    Bytes prefix{};
    std::uint64_t below = 0;
  };
  struct KeyedTimer {
    TimerId timer{};
    SharedBytes key{};
    bool starts = false;
    Duration min{};
    Duration max{};
  };
  std::vector<KeyedTimer> keyed_timers{};
  std::vector<NewStatement> publications{};
  std::vector<Forget> forgets{};
  std::vector<TimerId> timers{};  ///< Started or stopped.
  std::vector<std::vector<MatchId>> lookups{};
  Fingerprint sum{};              ///< Of all that others could tell from it, in its order.
  std::uint64_t draws_below = 0;  ///< Not 0: it needs another choice.
  bool undefined = false;
  UndefinedExpression undefined_at{};

  void clear();
};

class Body final : public Actions, public UndefinedListener {
 public:
  /// All outlive it; `component` may be null. Outputs and timers go to `effects`.
  Body(const Known& known, Component* component, Answers& answers, Deeds& deeds, Effects& effects)
      : known_(known),
        component_(component),
        answers_(answers),
        deeds_(deeds),
        effects_(effects),
        pool_(*this) {}

  const Pool& pool() const override { return pool_; }
  void publish(NewStatement statement) override;
  void output(PortId port, SharedBytes arguments) override;
  void start_timer(TimerId timer, Duration min, Duration max) override;
  void stop_timer(TimerId timer) override;
  void start_keyed_timer(TimerId timer, ByteView key, Duration min, Duration max) override;
  void stop_keyed_timer(TimerId timer, ByteView key) override;
  std::uint64_t choose(std::uint64_t bound) override;
  void mark_undefined() override { deeds_.undefined = true; }
  void on_undefined(const UndefinedExpression& where) const override {
    deeds_.undefined_at = where;
  }
  Bytes external(const char* function, ByteView arguments) override;
  void forget(StatementType type, ByteView prefix, std::uint64_t below) override;

 private:
  /// The pool, keeping account of what was found.
  class Witness final : public Pool {
   public:
    explicit Witness(Body& body) : body_(body) {}
    std::vector<Match> find(std::uint16_t index, ByteView key) const override;

   private:
    Body& body_;
  };

  const Known& known_;
  Component* component_;
  Answers& answers_;
  Deeds& deeds_;
  Effects& effects_;
  Witness pool_;
  std::size_t choices_ = 0;  ///< Given so far.
  std::size_t externals_ = 0;
  std::size_t lookups_ = 0;
};

}  // namespace parley

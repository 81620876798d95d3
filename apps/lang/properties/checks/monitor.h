// SPDX-License-Identifier: Apache-2.0
//
// Evaluates the checks of one protocol over the events of a run. A monitor is a value: a copy is
// cheap and independent, and equal histories have equal encodings. It has no clock, and it does
// not keep the order of calls. The caller describes the hierarchy at each event with a Standing.
#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "apps/lang/properties/checks/calls.h"
#include "core/base/codec.h"
#include "core/base/principal_set.h"

namespace parley::checks {

/// The membership of a hierarchy at one moment.
class Standing {
 public:
  virtual ~Standing() = default;
  virtual bool is_up(std::uint32_t component) const = 0;
  /// Whether it is running and has a place, as a candidate or as a full member.
  virtual bool is_there(std::uint32_t component) const = 0;
  /// Whether it counts in every aggregate up to the root.
  virtual bool is_full(std::uint32_t component) const = 0;
  /// Whether the Oracle knows that as well, so that it stays true under a new leader.
  virtual bool is_full_for_good(std::uint32_t component) const = 0;
  /// A number that changes whenever an entity above the component loses its last full member.
  virtual std::uint64_t renewals(std::uint32_t component) const = 0;
  /// The generation of the root that the component follows, from 1; 0: none.
  virtual std::uint64_t generation(std::uint32_t component) const = 0;
  /// The generation of the present root; 0: unknown.
  virtual std::uint64_t root_generation() const = 0;
};

struct Violated {
  std::string invariant{};
  /// The call, and the values of the quantified names for which the invariant is false.
  std::string message{};
};

struct Outcome {
  std::vector<Violated> violated{};
  /// Positions in Checks::invariants, once for each call that UNLESS LOSS excused.
  std::vector<std::uint32_t> excused{};
};

/// A LEADSTO property with values for the names that its cause binds.
struct Obligation {
  std::uint32_t property = 0;  ///< In the program.
  /// By binder. A name that the consequence does not use has the value 0.
  mommie::Value::List values{};
  friend auto operator<=>(const Obligation&, const Obligation&) = default;
};

class Monitor {
 public:
  /// `names` holds the names of the components by their numbers, for messages.
  Monitor(std::shared_ptr<const Checks> checks, const PrincipalSet& components,
          std::vector<std::string> names);

  const Checks& checks() const { return *setting_->checks; }
  std::span<const std::string> names() const { return setting_->names; }

  /// The component starts, for the first time or after a crash. A crash itself is no event: the
  /// Standing shows it.
  void on_started(std::uint32_t component);
  /// The running component learns that it was excluded, and joins again.
  void on_excluded(std::uint32_t component);
  /// Checks and records the calls in order, and stops at the first that violates an invariant.
  /// State invariants are evaluated afterwards, as far as the calls can have changed them.
  Outcome on_calls(std::span<const Call> calls, const Standing& standing);
  /// The component crashed before it acknowledged this input, which it may have stored.
  void on_unacknowledged(const Call& input);
  /// From now on, `Fresh` holds the numbers that are input for the first time.
  void begin_fresh();
  /// Empties `Fresh`, after a fault.
  void end_fresh();

  /// Evaluates all state invariants in full. A change of the Standing can violate them, too.
  std::vector<Violated> check_state(const Standing& standing) const;
  /// The LEADSTO properties whose cause holds now and whose consequence does not, sorted. An
  /// expression that has no value counts as a true cause, and as a false consequence.
  /// `caused`, if given, receives the properties whose cause holds.
  std::vector<Obligation> obligations(const Standing& standing,
                                      std::set<std::uint32_t>* caused = nullptr) const;
  /// Whether the consequence holds now.
  bool is_met(const Obligation& obligation, const Standing& standing) const;
  /// `cleans (m = 3): false for d = c2`
  std::string describe(const Obligation& obligation, const Standing& standing) const;
  /// Whether the SOMETIMES property at that position of the program holds now.
  bool is_reached(std::uint32_t property, const Standing& standing) const;
  /// The value of a definition without parameters, such as a BOUND or the values of an input.
  /// Returns nothing if a part of it has no value.
  std::optional<mommie::Value> value_of(std::uint32_t definition, const Standing& standing) const;
  /// The inputs with which the application may answer the output; it gives one of them.
  std::vector<Call> answers(const Reaction& reaction, const Call& output,
                            const Standing& standing) const;

  void encode(Writer& out) const;

 private:
  class Evaluation;
  struct Setting {
    std::shared_ptr<const Checks> checks;
    std::vector<std::uint32_t> components;
    std::vector<std::string> names;
    std::array<mommie::Value, 1> constants;
  };
  /// An uninterrupted period in which a component is a full member.
  struct Term {
    bool is_open = false;
    std::int64_t joined_after = 0;
  };
  struct ComponentState {
    std::vector<mommie::Value> cells{};
    std::array<Term, 2> terms{};  ///< By Cell::forgets. The second also ends with a renewal.
    std::uint64_t renewals = 0;
    std::int64_t joins = 0;
  };

  void on_call(const Call& call, Evaluation& evaluation, Outcome& outcome);
  void follow_generation(std::uint64_t generation);
  void update_terms(std::uint32_t component, const Standing& standing);
  void end_term(std::uint32_t component, bool forgets);
  void note_number(const Call& input, const Standing& standing);
  void record(std::uint32_t component, std::uint32_t history, const mommie::Value* member,
              const Standing& standing);
  void check_clause(std::uint32_t invariant, const Clause& clause, const Call& call,
                    Evaluation& evaluation, Outcome& outcome) const;
  std::vector<Violated> check_state(Evaluation& evaluation, const Call* latest) const;
  void collect(Obligation& bound, Evaluation& evaluation, std::span<const mommie::Value> candidates,
               std::vector<Obligation>& open) const;
  bool follows_lost_root(std::uint32_t component, const Standing& standing) const;

  std::shared_ptr<const Setting> setting_;
  std::vector<ComponentState> components_{};  ///< By their numbers.
  std::vector<mommie::Value> anywhere_{};     ///< By cell.
  std::uint64_t generation_ = 0;              ///< The latest that a caller followed.
  std::int64_t greatest_ = 0;                 ///< The greatest number that was input.
  std::int64_t fresh_after_ = -1;             ///< Negative: `Fresh` is empty.
  mommie::Value fresh_{mommie::Value::List{}};
};

}  // namespace parley::checks

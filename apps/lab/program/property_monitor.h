// SPDX-License-Identifier: Apache-2.0
//
// Evaluates a program's properties in every state of one run, with the evaluator of `parley check`.
// A property is evaluated again only if something that it read has changed.
//
// The caller supplies only events that no crash undoes, in an order in which a statement is
// published before it is received. Every state is then one that the program really allows.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/lab/program/program_state.h"

namespace parley {

/// A property that failed.
struct PropertyFailure {
  std::string name{};
  std::string place{};    ///< FILE:LINE
  std::string what{};     ///< "INVARIANT Never does not hold"
  std::string details{};  ///< Indented lines with the state and the last steps.

  Violation as_violation(const CheckedProgram& program) const {
    return {name, program.instance() + ", " + place + ": " + what + details};
  }
};

/// Describes a member's note about an undefined expression in a condition or a body.
PropertyFailure undefined_failure(const CheckedProgram& program, PrincipalId node,
                                  const Note& note);

class PropertyMonitor {
 public:
  struct Selection {
    bool safety = true;      ///< INVARIANT, AUDIT and SOMETIMES.
    bool liveness = true;    ///< LEADSTO.
    PrincipalSet faulty{};   ///< The Byzantine nodes. They take no steps.
    bool undefined = false;  ///< An undefined expression in a body is a failure.
  };
  /// Evaluates the initial state. `program` outlives the monitor.
  PropertyMonitor(const CheckedProgram& program, const Selection& selection);
  PropertyMonitor(const PropertyMonitor& other);
  PropertyMonitor& operator=(const PropertyMonitor&) = delete;

  /// Both do nothing after a failure. Precondition: `node` is a member.
  void on_event(PrincipalId node, const RoleEvent& event);
  void on_crash(PrincipalId node);
  /// A Byzantine node has signed a well-formed record. It is PUBLISHED from the next state on.
  void on_faulty_statement(PrincipalId issuer, StatementType type, ByteView record);

  const ProgramState& state() const { return state_; }
  /// The number of states so far, which also numbers the current state.
  std::uint64_t states() const { return states_; }
  /// Whether a LEADSTO has been waiting for its consequence since that state or an earlier one.
  bool is_waiting_since(std::uint64_t state) const;
  /// Fails the first LEADSTO that is waiting. To be called when nothing more will happen.
  void fail_waiting();
  /// Counts each LEADSTO that has been waiting since that state as undecided.
  void give_up_waiting(std::uint64_t state);

  const std::optional<PropertyFailure>& failure() const { return failure_; }
  /// One for each property, in the order of CheckedProgram::properties.
  std::vector<CheckTally> tallies() const;

 private:
  /// An expression with its latest value and the parts of the state on which that depends.
  struct Condition {
    bool holds = false;
    StateParts reads = ~StateParts{0};
  };
  /// A LEADSTO for one combination of the values that it binds.
  struct Obligation {
    Condition cause{};
    Condition consequence{};
    std::optional<std::uint64_t> since{};  ///< The state from which the consequence is awaited.
  };
  struct Watched {
    const CheckedProperty* checked = nullptr;
    bool is_active = false;
    bool is_reached = false;
    bool is_undecided = false;
    Condition condition{};  ///< Of a LEADSTO, `reads` is what its bound values depend on.
    std::map<mommie::Value::List, Obligation> obligations{};  ///< By the bound values.
  };
  struct Step {
    PrincipalId node{};
    std::optional<RoleEvent> event{};  ///< nullopt: a crash.
  };

  void on_step(Step step, StateParts changed);
  /// The start of a node is no step of the model.
  static bool is_in_model(const Step& step) { return !step.event || step.event->transition; }
  void evaluate(StateParts changed);
  /// Returns whether the expression was undefined, in which case it does not hold.
  bool refresh(Condition& condition, const mommie::Property& property, std::size_t part,
               const mommie::Value::List& bound = {});
  void check_invariant(Watched& watched, std::vector<std::string>& violated);
  void check_step(Watched& watched, std::vector<std::string>& violated);
  /// Fails the property unless its condition holds.
  void report(const Watched& watched, const mommie::Evaluator& evaluator, bool is_undefined,
              std::vector<std::string>& violated);
  void follow_leadsto(Watched& watched, StateParts changed);
  void add_obligations(Watched& watched, mommie::Value::List& bound);
  mommie::Value::List values_of(Watched& watched, const mommie::Binding& binder);
  std::function<bool(const mommie::Value&)> same_key_as_latest(const mommie::Audit& audit) const;
  void fail(const CheckedProperty& checked, const std::string& verdict, StateParts reads);
  std::string step_text(const Step& step) const;

  const CheckedProgram& program_;
  ProgramState state_;
  /// The state before the latest step. It is kept only if there is a property of steps.
  std::optional<ProgramState> before_;
  mommie::Evaluator evaluator_;
  std::vector<Watched> watched_;
  std::deque<Step> latest_steps_;
  StateParts changed_by_faulty_ = 0;
  /// What has changed in `before_` or `state_` since the properties of steps were last evaluated.
  StateParts changed_for_steps_ = ~StateParts{0};
  std::uint64_t states_ = 0;
  std::optional<PropertyFailure> failure_;
  bool reports_undefined_;
};

}  // namespace parley

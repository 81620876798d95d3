// SPDX-License-Identifier: Apache-2.0
//
// Evaluates a protocol's checks for the search, with the Monitor that simulations use. Many states
// of a hierarchy have the same histories and the same membership, so each evaluation is cached.
#pragma once

#include "apps/lab/hierarchy_check/oracle_states.h"
#include "apps/lab/hierarchy_check/state.h"
#include "apps/lang/properties/checks/monitor.h"

namespace parley::hierarchy_check {

/// A copy of what a Standing says in one state.
class Membership final : public checks::Standing {
 public:
  Membership(const checks::Standing& standing, const OracleState& oracle);

  bool is_up(std::uint32_t component) const override { return all_[component].is_up; }
  bool is_there(std::uint32_t component) const override { return all_[component].is_there; }
  bool is_full(std::uint32_t component) const override { return all_[component].is_full; }
  bool is_full_for_good(std::uint32_t component) const override {
    return all_[component].is_full_for_good;
  }
  std::uint64_t renewals(std::uint32_t component) const override {
    return all_[component].renewals;
  }
  std::uint64_t generation(std::uint32_t component) const override {
    return all_[component].generation;
  }
  std::uint64_t root_generation() const override { return root_generation_; }

  /// Whether the map has exactly the running components, all as full members of the present root.
  bool is_stable() const { return is_stable_; }
  /// Whether the hierarchy waits for its last full member, which is down.
  bool is_stalled() const { return is_stalled_; }
  void write(Writer& out) const;

 private:
  struct One {
    bool is_up;
    bool is_there;
    bool is_full;
    bool is_full_for_good;
    std::uint64_t renewals;
    std::uint64_t generation;
  };
  std::vector<One> all_{};
  std::uint64_t root_generation_;
  bool is_stable_ = true;
  bool is_stalled_ = false;
};

/// What a step means to the monitor, apart from its calls.
struct Event {
  enum class Kind : std::uint8_t { None, Started, Excluded, Crashed };
  Kind kind = Kind::None;
  std::uint32_t component = 0;
  bool is_fault = false;
};

/// The monitor's result for one step.
struct CheckedStep {
  Number monitor = 0;
  checks::Outcome outcome{};
  /// For each reaction of an application, the inputs of which it will give one.
  std::vector<std::vector<Number>> reactions{};
};

/// The monitor's result for one state.
struct Observation {
  Number monitor = 0;
  Number membership = 0;
  std::vector<checks::Violated> violated{};
  bool is_beyond_bound = false;
  bool is_stable = false;
  std::vector<checks::Obligation> obligations{};  ///< Only of a stable state.
  std::vector<std::uint32_t> reached{};           ///< SOMETIMES properties.
};

class Observer {
 public:
  /// All arguments outlive it. Monitor 0 is that of a hierarchy in which nothing has happened.
  Observer(const std::shared_ptr<const checks::Checks>& checks, const checks::Test& test,
           Components& components, const OracleStates& oracles);

  /// `after` is the state after the step, with the monitor from before it.
  const CheckedStep& check_step(const State& after, const Event& event, Number calls);
  Number observe(const State& state);
  /// Returns the monitor that adds new numbers to `Fresh` from now on.
  Number with_fresh(Number monitor);

  const Observation& operator[](Number observation) const { return observations_[observation]; }
  std::size_t observations() const { return observations_.size(); }
  const checks::Monitor& monitor(Number number) const { return monitors_[number]; }
  const Membership& membership(Number number) const { return memberships_[number]; }
  Number membership_of(const State& state);
  /// Whether some checked step has called the method.
  bool is_called(std::size_t method) const { return is_called_[method]; }
  std::size_t memory() const;

 private:
  Number number_of(checks::Monitor monitor);
  CheckedStep run_monitor(Number monitor, const Event& event, Number calls,
                          const Membership& membership);
  Observation observed(Number monitor, Number membership) const;

  const checks::Checks& checks_;
  const checks::Test& test_;
  Components& components_;
  const OracleStates& oracles_;
  std::vector<bool> is_called_;
  Catalog<checks::Monitor> monitors_;
  Catalog<Membership> memberships_;
  Catalog<Number> memberships_by_state_;
  Catalog<CheckedStep> checked_steps_;
  Catalog<Observation> observations_;
  Catalog<Number> freshened_;
};

}  // namespace parley::hierarchy_check

// SPDX-License-Identifier: Apache-2.0
//
// The checks of one protocol during one run. It adds to the monitor what a single run needs: the
// first violation with the events before it, the open obligations of LEADSTO properties, and counts
// of what was evaluated.
#pragma once

#include <deque>
#include <optional>
#include <set>

#include "apps/checkers/invariants.h"
#include "apps/lab/check_tally.h"
#include "apps/lang/properties/checks/monitor.h"

namespace parley {

class ProtocolWatch {
 public:
  /// `prefix` precedes the names of the checks, where a program has several protocols.
  ProtocolWatch(checks::Monitor monitor, std::string prefix);

  checks::Monitor& monitor() { return monitor_; }
  const checks::Checks& checks() const { return monitor_.checks(); }

  void on_started(std::uint32_t component);
  void on_excluded(std::uint32_t component);
  /// All calls are of one method, at one component.
  void on_calls(std::vector<checks::Call> calls, const checks::Standing& standing);
  /// Stops checking, because a call cannot be represented. The run is undecided.
  void give_up() { has_given_up_ = true; }
  bool has_given_up() const { return has_given_up_; }
  /// Evaluates the state invariants, the SOMETIMES properties and the open obligations.
  void look(const checks::Standing& standing);

  /// Opens an obligation for each LEADSTO cause that holds now and lacks its consequence.
  void open_obligations(const checks::Standing& standing);
  void drop_obligations();
  std::size_t obligations_count() const { return has_given_up_ ? 0 : obligations_.size(); }
  /// The first open obligation, as the violation that it is if the run ends now.
  std::optional<Violation> unmet(const checks::Standing& standing) const;

  const std::optional<Violation>& violation() const { return violation_; }
  /// One for each invariant and property. CheckTally::instance is left empty.
  std::vector<CheckTally> tallies() const;

 private:
  struct Event {
    std::uint32_t component = 0;
    const char* what = nullptr;  ///< If there are no calls.
    std::vector<checks::Call> calls{};
  };

  void remember(Event event);
  std::string preceding_events() const;
  void report(const std::vector<checks::Violated>& violated);
  void close_obligations(const checks::Standing& standing);

  checks::Monitor monitor_;
  std::string prefix_;
  std::optional<Violation> violation_{};
  std::deque<Event> latest_{};
  std::vector<checks::Obligation> obligations_{};
  std::vector<std::uint64_t> calls_;    ///< By method.
  std::vector<std::uint64_t> excused_;  ///< By invariant.
  std::set<std::uint32_t> reached_{};   ///< Properties whose condition or cause was true.
  std::uint64_t states_ = 0;
  std::uint64_t looks_ = 0;
  std::uint64_t stable_states_ = 0;
  std::size_t calls_since_look_ = 0;
  bool has_given_up_ = false;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// What the host of a real node does for its objects, in virtual time: it lets the engine raise the
// cluster version, and keeps the time that the members agree on
// (apps/service/agreed_clock.h). Clock reports travel through the engine and the simulated
// network, and the wall clocks of a minority may jump.
#pragma once

#include <map>
#include <optional>

#include "apps/checkers/invariants.h"
#include "apps/lab/world/world.h"
#include "apps/service/agreed_clock.h"
#include "core/kernel/tables.h"

namespace parley {

class SimulatedHosts {
 public:
  /// `world` and `tables` outlive it. Without `with_clocks` no reports are exchanged.
  SimulatedHosts(World& world, const Tables& tables, bool with_clocks, ClockMutation mutation);

  /// The object whose hosts agree on the time; null if the deployment has none.
  static const InstanceRoute* timed_object(const Tables& tables);
  /// Whether some object uses the time of day.
  static bool has_clocks(const Tables& tables);

  /// `needs_latest_version`: the workload calls methods that earlier cluster versions lack.
  void on_booted(PrincipalId node, bool needs_latest_version);
  /// Gives the node's wall clock to its objects that have a Byzantine backend. `poll` repeats it.
  void tell_time(PrincipalId node);
  /// Sets the node's wall clock wrong, unless that would make more than a minority wrong.
  bool jump(PrincipalId node, Prng& prng);
  void correct(PrincipalId node) { errors_.erase(node); }
  void correct_all() { errors_.clear(); }
  /// Exchanges reports, and checks that no node takes a wrong time for agreed. From an alarm.
  std::optional<Violation> poll();

 private:
  struct Host {
    AgreedClock clock;
    Duration booted;
  };

  Duration wall_time(PrincipalId node) const;
  ClockReading read(PrincipalId node) const;
  void exchange_reports(PrincipalId node, Host& host);

  World& world_;
  const Tables& tables_;
  const InstanceRoute* timed_;
  ClockMutation mutation_;
  std::map<PrincipalId, Host> hosts_;
  std::map<PrincipalId, Duration> errors_;  ///< Of the wall clocks that are wrong.
  PrincipalSet ever_wrong_;
  std::uint64_t boots_ = 0;
};

}  // namespace parley

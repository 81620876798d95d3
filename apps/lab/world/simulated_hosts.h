// SPDX-License-Identifier: Apache-2.0
//
// Runs the production ObjectService on every node of a world. Each incarnation of a node gets a
// driver in virtual time: its tasks wait while the node is paused, and end when it crashes. The
// wall clocks of a minority of the nodes may jump.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "apps/checkers/invariants.h"
#include "apps/lab/world/alarm.h"
#include "apps/lab/world/world.h"
#include "apps/service/coverage_mark.h"
#include "apps/service/object_service.h"

namespace parley {

class SimulatedHosts {
 public:
  using Task = ServiceDriver::Task;

  /// `world` and `tables` outlive it. The objects of each node share `quota`.
  SimulatedHosts(World& world, const Tables& tables, const ServiceOptions& options,
                 std::uint64_t quota);
  ~SimulatedHosts();

  /// The object whose hosts agree on the time; null if the deployment has none.
  static const InstanceRoute* timed_object(const Tables& tables);
  /// Whether some object uses the time of day.
  static bool has_clocks(const Tables& tables);

  /// Creates the service of a node that is about to boot. `tables` lives until the node crashes.
  void open(PrincipalId node, const Tables& tables);
  std::uint64_t quota() const { return quota_; }
  void on_resuming(PrincipalId node);
  void on_crashed(PrincipalId node);
  void on_reply(PrincipalId node, const NodeOutput::Replied& reply);
  void on_alarm(const Alarm& alarm);

  /// Precondition: the node is running, and the deployment has an object.
  ObjectService& service(PrincipalId node);
  /// The instance that serves the object at this running node; null if the node takes no calls.
  const ObjectEntry* entry_called_at(PrincipalId node, InstanceId object);
  /// Runs a task of this running node, which a pause delays and a crash drops.
  void schedule_on(PrincipalId node, Duration delay, Task task);
  /// Runs a task that belongs to no node, so that no fault delays it.
  void schedule(Duration delay, Task task);
  /// Sends a message between hosts, and runs `deliver` on the receiver for each undamaged copy.
  void send(PrincipalId from, PrincipalId to, const Task& deliver);

  void mark(CoverageMark reached) { ++marks_.at(static_cast<std::size_t>(reached)); }
  const auto& marks() const { return marks_; }
  /// While this holds, every copy of a state exceeds the node's memory.
  void set_short_of_memory(PrincipalId node, bool is_short) {
    short_of_memory_.erase(node);
    if (is_short) short_of_memory_.insert(node);
  }
  /// From now on, a comparison that finds a difference is right.
  void expect_differences() { expects_differences_ = true; }

  /// The time of day of a correct clock.
  Duration true_time() const;
  /// For a cluster that starts so long after another one.
  void begin_later(Duration delay) { delay_ = delay; }
  /// Sets the node's wall clock wrong, unless that would make more than a minority wrong.
  bool jump(PrincipalId node, Prng& prng);
  void correct(PrincipalId node) { errors_.erase(node); }
  void correct_all() { errors_.clear(); }
  /// Whether a change of members has made the wrong clocks a majority, whose time then counts.
  bool has_wrong_majority() const { return has_wrong_majority_; }
  bool had_provisional_time() const { return had_provisional_time_; }
  /// How often a node's agreed time was compared with the true time, and the first mismatch.
  std::uint64_t times_checked() const { return times_checked_; }
  std::uint64_t comparisons_checked() const { return comparisons_.size(); }
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  class Host;

  Duration wall_time(PrincipalId node) const;
  void schedule_on(PrincipalId node, std::uint64_t incarnation, Duration delay, Task task);
  void check_time(const Host& host, const ReplicaSupervisor& supervisor);
  void check_comparison(const Tables& tables, const ReplicaSupervisor& supervisor);

  World& world_;
  const Tables& tables_;
  ServiceOptions options_;
  std::uint64_t quota_;
  const InstanceRoute* timed_;
  resp::CallTargets::Cache targets_;
  Payloads<Task> tasks_;
  std::map<PrincipalId, std::unique_ptr<Host>> hosts_;
  std::map<PrincipalId, Duration> errors_;  ///< Of the wall clocks that are wrong.
  PrincipalSet ever_wrong_;
  Duration delay_{};
  PrincipalSet short_of_memory_;
  std::array<std::uint64_t, coverage_mark_names.size()> marks_{};
  bool expects_differences_ = false;
  bool has_wrong_majority_ = false;
  bool had_provisional_time_ = false;
  std::uint64_t last_number_ = 0;
  std::uint64_t times_checked_ = 0;
  std::set<std::pair<InstanceId, std::uint64_t>> comparisons_;  ///< By their marks' positions.
  std::optional<Violation> violation_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Measures what a node's protocols do in more detail than the counters of notes: firings and
// waiting time per transition, outputs per port, and escalations per dissemination stage. The
// protocols have no clock, so this class reads their state after each step and supplies the time.
// It belongs to the node's thread.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "apps/host/node/dapp_meters.h"
#include "apps/host/os/counter_timeline.h"
#include "apps/host/os/histogram.h"
#include "core/kernel/node.h"

namespace parley {

class MetricsText;
class RoleMachine;

class ProtocolMeters {
 public:
  struct Transition {
    InstanceId instance;
    const char* name = "";
    const NoteDeclaration* fired = nullptr;
    std::uint64_t firings = 0;
    /// From the first statement, input or timeout of the binding's newest clause to the firing.
    DurationHistogram waited{std::chrono::microseconds{100}};
  };

  /// Finds the node's roles. Call it before the first step, and after each reload.
  void watch(const Tables& tables, const Node& node);
  void on_step(const NodeInput& input, const NodeOutput& output);

  /// Every transition of the .mommie programs and backends that this node runs, in source order.
  const std::vector<Transition>& transitions() const { return transitions_; }
  void add_metrics(MetricsText& out, const Tables& tables, PrincipalId self) const;

 private:
  struct WatchedRole {
    InstanceId instance;
    std::uint64_t code = 0;  ///< As in InstanceRoute.
    const RoleMachine* machine = nullptr;
    std::size_t first_transition = 0;  ///< Index into `transitions_`.
    std::uint64_t matches_seen = 0;
    std::uint64_t firings_seen = 0;
    CounterTimeline matches{};
  };

  void time_firings(WatchedRole& role);
  void count_firing(const NodeOutput::Noted& noted);
  void count_escalation(InstanceId instance, const Note& note);
  void add_outputs(MetricsText& out, const Tables& tables, PrincipalId self) const;
  void add_escalations(MetricsText& out, const Tables& tables, PrincipalId self) const;

  DAppMeters dapps_;
  std::vector<WatchedRole> roles_;
  std::vector<Transition> transitions_;
  std::map<std::pair<InstanceId, PortId>, std::uint64_t> outputs_;
  /// By instance and stage. The stages of a rule count from 1, and 0 is the final stage.
  std::map<std::pair<InstanceId, std::uint64_t>, std::uint64_t> escalations_;
};

}  // namespace parley

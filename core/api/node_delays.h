// SPDX-License-Identifier: Apache-2.0
//
// Tells a delayed node from a failed one. A node sends nothing while it computes a long step or
// waits for its disk, so its host sends a DelayReport in its place: to the other members as a
// statement, and to its own backend as a Submit that needs no reply. Only backends that declare
// guarantee_takes_delay_reports get them.
//
// Reports are hints. They may be lost or late, and no safety property may rest on them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/api/effects.h"
#include "core/api/message.h"
#include "core/api/state_writer.h"

namespace parley {

/// A backend's bit in PluginDescription::guarantees. The host also lets such a backend's timeouts
/// (timers with min < max and no lease) wait until the links have been read.
inline constexpr std::uint64_t guarantee_takes_delay_reports = 1u << 15;
inline constexpr PortId port_delay{0xFE20};
inline constexpr StatementType type_delay{0xFE20};

struct DelayReport {
  /// A node reports this often while it is delayed by at least as much.
  static constexpr Duration period = 50ms;
  /// Longer durations are reported as this one.
  static constexpr Duration duration_max = 60s;

  Duration busy{};         ///< How long the node has not read its links.
  Duration sync{};         ///< How long its recent syncs took, including one in progress.
  bool sustained = false;  ///< Its syncs have all been slow for half a second or more.

  static void fields(auto& message, auto&& field) {
    field(message.busy, DurationForm{duration_max});
    field(message.sync, DurationForm{duration_max});
    field(message.sustained, as_flag);
  }
};

/// The latest report of each node, this one included.
class NodeDelays {
 public:
  /// The backend passes this timer to on_timer.
  static constexpr TimerId timer{0xFE20};
  /// No report postpones the detection of a failure by more than this.
  static constexpr Duration allowance_max = 10s;

  /// A disk whose syncs take less than `slow_sync` never counts as slow.
  explicit NodeDelays(Duration slow_sync) : slow_sync_(slow_sync) {}

  /// Returns false if the record is not a report.
  bool take(PrincipalId node, ByteView record, Effects& effects) {
    const std::optional<DelayReport> report = decode<DelayReport>(record);
    if (!report) return false;
    if (nodes_.empty()) effects.push_back(SetTimer{timer, tick, tick});
    nodes_.insert_or_assign(node, Known{*report});
    return true;
  }
  void on_timer(Effects& effects) {
    for (auto& [id, known] : nodes_) ++known.age;
    std::erase_if(nodes_, [](const auto& entry) { return entry.second.age > age_max; });
    if (!nodes_.empty()) effects.push_back(SetTimer{timer, tick, tick});
  }

  /// Whether the node's disk is slow, and at least four times slower than the other's.
  bool lags(PrincipalId node, PrincipalId other) const {
    const Duration sync = report_of(node).sync;
    return sync >= slow_sync_ && sync >= 4 * report_of(other).sync;
  }
  /// Whether it has lagged for so long that the cluster is better off without it.
  bool is_outlier(PrincipalId node, PrincipalId other) const {
    return report_of(node).sustained && lags(node, other);
  }

  /// How much longer than usual an exchange between any nodes may take now.
  Duration allowance() const {
    Duration longest{};
    for (const auto& [id, known] : nodes_) longest = std::max(longest, known.allowance());
    return longest;
  }
  /// How much longer than usual `self` should wait for `peer`. An outlier gets no extra time.
  Duration allowance_for(PrincipalId peer, PrincipalId self) const {
    if (is_outlier(peer, self)) return {};
    return std::max(known_of(peer).allowance(), known_of(self).allowance());
  }

  void encode(StateWriter& out) const {
    out.varint(nodes_.size());
    for (const auto& [id, known] : nodes_) {
      out.principal(id);
      write_message(out, known.report);
      out.varint(known.age);
    }
  }

 private:
  static constexpr Duration tick = 500ms;
  static constexpr std::uint32_t age_max = 20;

  struct Known {
    DelayReport report{};
    std::uint32_t age = 0;  ///< In ticks.

    /// A request and its answer may each wait for a sync in progress and then for their own.
    /// A node that has stopped reporting is idle or has failed.
    Duration allowance() const {
      if (age > 1) return {};
      return std::min(4 * std::max(report.busy, report.sync), allowance_max);
    }
  };

  Known known_of(PrincipalId node) const {
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? Known{} : found->second;
  }
  DelayReport report_of(PrincipalId node) const { return known_of(node).report; }

  Duration slow_sync_;
  std::map<PrincipalId, Known> nodes_{};
};

/// The extra time that one timeout has been given.
class Extension {
 public:
  /// Sets the timer again, for at most `step`, unless the allowance is used up.
  bool grant(TimerId timer, Duration allowance, Duration step, Effects& effects) {
    if (used_ >= allowance) return false;
    const Duration span = std::min(allowance - used_, step);
    used_ += span;
    effects.push_back(SetTimer{timer, span, span + span / 4});
    return true;
  }
  void reset() { used_ = {}; }
  void encode(StateWriter& out) const { out.varint(static_cast<std::uint64_t>(used_.count())); }

 private:
  Duration used_{};
};

}  // namespace parley

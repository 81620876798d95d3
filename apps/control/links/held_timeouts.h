// SPDX-License-Identifier: Apache-2.0
//
// Keeps a timeout from counting the time in which its object could not receive anything. Until a
// start is confirmed and the history is founded, the recovery guard drops an object's messages. A
// timeout that expires meanwhile would fire as soon as the object opens, before any heartbeat can
// arrive. That only hastens an election, but under a configuration master it removes the leader
// from the members. The timeouts of such an object therefore begin when it opens.
//
// The host and the simulator each have one of these for every node.
#pragma once

#include <map>
#include <optional>

#include "core/kernel/node.h"
#include "core/kernel/wires.h"

namespace parley {

class HeldTimeouts {
 public:
  /// Whether the change sets a timeout that must wait for its object.
  static bool is_held(const Node& node, const NodeOutput::TimerChange& change) {
    const bool is_timeout = change.key.owner == TimerKey::Owner::Machine && change.set &&
                            change.min < change.max && change.lease.side == LeaseTag::Side::None;
    return is_timeout && is_closed(node, change.key.instance) &&
           wire_from(port_configuration, node.tables().instance(change.key.instance)->wires) !=
               nullptr;
  }

  bool empty() const { return timeouts_.empty(); }

  /// Call it after each step that changes a timer, and after every step unless empty().
  void on_step(const Node& node, const NodeOutput& output, Duration now) {
    for (const NodeOutput::TimerChange& change : output.timers) {
      timeouts_.erase(change.key);
      if (is_held(node, change)) timeouts_.emplace(change.key, Timeout{change.min});
    }
    for (auto& [key, timeout] : timeouts_) {
      if (!timeout.opened_at && !is_closed(node, key.instance)) timeout.opened_at = now;
    }
  }

  /// Call it when any timer is due. Zero: fire it. Otherwise, ask again after that time.
  Duration postpone(const TimerKey& key, Duration now) {
    const auto found = timeouts_.find(key);
    if (found == timeouts_.end()) return {};
    const Duration due = found->second.opened_at.value_or(now) + found->second.length;
    if (now < due) return due - now;
    timeouts_.erase(found);
    return {};
  }

 private:
  struct Timeout {
    Duration length;
    std::optional<Duration> opened_at{};
  };

  static bool is_closed(const Node& node, InstanceId instance) {
    return node.participation(instance) == Participation::Unconfirmed;
  }

  std::map<TimerKey, Timeout> timeouts_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Sends the delay reports of core/api/node_delays.h while a node's loop is late or its disk is
// slow. A report says nothing about the node's state, so it does not wait for a sync.
//
// The loop cannot send while it is inside a long step. It therefore lends the reporter and the
// outlet to a thread for the duration of each step. Apart from that, all of this class belongs to
// the loop's thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

#include "apps/host/links/links.h"
#include "apps/host/storage/committer.h"
#include "core/api/node_delays.h"
#include "core/kernel/sealer.h"

namespace parley {

class DelayReporter {
 public:
  using TimePoint = SteadyClock::time_point;

  /// All arguments outlive the reporter.
  DelayReporter(const Tables& tables, PrincipalId self, const Keys& keys,
                const Committer& committer);
  ~DelayReporter();

  /// Whether the instance's backend declares guarantee_takes_delay_reports.
  bool takes_reports(InstanceId instance) const {
    return instance.value < takes_reports_.size() && takes_reports_[instance.value];
  }
  /// Sends this instance's reports to these members and learners from now on.
  void report_to(InstanceId instance, SharedMembership membership, FrameOutlet& outlet);
  const std::map<InstanceId, SharedMembership>& instances() const { return instances_; }

  /// Follows the new instances, keys and rules.
  void reload(const Reload& next);

  /// A larger batch may take longer before the disk counts as slow.
  void on_sync_begun(std::size_t bytes);
  void on_synced(Duration took, TimePoint now);
  /// The loop calls this once every DelayReport::period. Returns the report that it sent, if any.
  std::optional<DelayReport> on_tick(TimePoint now);
  /// Sends a report if the tick is overdue.
  void report_if_late(TimePoint now);

  /// Until reclaim returns, the loop must use neither the reporter nor the outlet.
  void lend() { holder_.store(Holder::Nobody, std::memory_order_release); }
  void reclaim();

 private:
  enum class Holder { Loop, Nobody, Thread };

  void find_takers(const Tables& tables);
  bool is_late(TimePoint now) const;
  DelayReport measure(TimePoint now) const;
  void send(const DelayReport& report, TimePoint now);
  void watch_loop();

  const Tables& tables_;
  PrincipalId self_;
  const Keys& keys_;
  const Committer& committer_;
  std::vector<bool> takes_reports_;  ///< By instance.
  std::map<InstanceId, SharedMembership> instances_;
  std::optional<Sealer> sealer_;  ///< The node's own is in use during a step.
  FrameOutlet* outlet_ = nullptr;

  std::atomic<TimePoint> ticked_at_{};
  TimePoint sent_at_{};
  Duration last_sync_{};
  Duration sync_before_{};
  Duration size_credit_{};  ///< The time that the size of the latest batch accounts for.
  Duration slow_for_{};     ///< The sum of the latest syncs, if all of them were slow.
  TimePoint synced_at_{};   ///< When the last one ended.
  bool sync_news_ = false;  ///< A slow sync has ended since the last tick, or the first fast ones.

  std::atomic<Holder> holder_{Holder::Loop};
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Decides when the timer that repeats or escalates a publication fires. The kernel has no clock, so
// the time that it asks for is only the earliest. The timer then waits for twice the time that the
// instance's recent publications took to finish. That time includes the queues of every link and
// node on the way, so a statement that is merely slow is not sent again, wherever the bottleneck
// is.
//
// The host, the simulator and the model of `parley tune` each have one of these for every node.
#pragma once

#include <deque>
#include <map>

#include "core/kernel/node.h"

namespace parley {

class RetransmitTimers {
 public:
  /// The longest postponement at a time, so that the loss of a connection takes effect soon.
  static constexpr Duration postponement_max = 25ms;
  static constexpr Duration wait_max = 20s;

  /// Takes the timer changes of a step.
  void on_step(const NodeOutput& output, Duration now);
  /// Frames from or to this node may have been lost at that time, as when a connection breaks.
  /// Earlier publications are then repeated when the kernel asks, and the measurement restarts.
  void on_loss(Duration time);
  /// Call it when any timer is due. Zero: fire it. Otherwise, ask again after that time.
  Duration postpone(const TimerKey& key, Duration now);

 private:
  struct Unfinished {
    Duration first_sent;
    Duration last_sent;
    Duration work{};  ///< What the receiver may need for a frame of that size.
  };
  struct Measurement {
    std::deque<Duration> samples{};  ///< The newest is last.
    Duration updated_at{};
    Duration wait{};
    bool escalates = false;  ///< The instance has used a later stage of dissemination.
    Duration next_probe_at{};
  };

  void on_finished(InstanceId instance, const Unfinished& publication, Duration now);
  bool takes_probe(InstanceId instance, const Unfinished& publication, Duration now);
  Duration measured_wait(InstanceId instance, Duration now);

  std::map<TimerKey, Unfinished> unfinished_;
  std::map<InstanceId, Measurement> measurements_;
  Duration lost_at_ = Duration::min();
};

}  // namespace parley

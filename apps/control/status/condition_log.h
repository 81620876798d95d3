// SPDX-License-Identifier: Apache-2.0
//
// Logs each condition that lasts, with its remedy, and its end.
#pragma once

#include "apps/control/status/status_reporter.h"

namespace parley {

class ConditionLog {
 public:
  /// The references outlive it.
  ConditionLog(NodeEnvironment& environment, const StatusReporter& reporter);

  void start() { timer_->start_after(poll_interval); }
  void stop() { timer_->cancel(); }

 private:
  static constexpr Duration poll_interval = 2s;
  /// A start or an election takes less time.
  static constexpr unsigned polls_before_logging = 3;

  void poll();

  NodeEnvironment& environment_;
  const StatusReporter& reporter_;
  std::map<std::string, unsigned> polls_;  ///< By the condition's name and instance.
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Logs each condition that lasts, with its remedy, and its end.
#pragma once

#include "apps/control/status/lasting_conditions.h"
#include "apps/control/status/status_reporter.h"

namespace parley {

class ConditionLog {
 public:
  /// The references outlive it.
  ConditionLog(NodeEnvironment& environment, const StatusReporter& reporter);

  void start() { timer_->start_after(LastingConditions::poll_interval); }
  void stop() { timer_->cancel(); }

 private:
  void poll();

  NodeEnvironment& environment_;
  const StatusReporter& reporter_;
  LastingConditions lasting_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley

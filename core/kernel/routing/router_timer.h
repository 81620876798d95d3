// SPDX-License-Identifier: Apache-2.0
//
// A timer of the router. It is never cancelled, so a busy stream sets one timer per interval
// instead of one per message.
#pragma once

#include "core/kernel/router.h"

namespace parley::routing {

class RouterTimer {
 public:
  RouterTimer(RouterOutlet& outlet, InstanceId instance) : outlet_(outlet), instance_(instance) {}

  bool is_running() const { return id_ != 0; }

  /// Returns false, and changes nothing, if the timer is running.
  bool start(Duration delay) {
    if (id_ != 0) return false;
    id_ = outlet_.set_bundle_timer(instance_, delay);
    return true;
  }

  /// Returns whether `fired` is this timer, which can then be started again.
  bool expires(std::uint64_t fired) {
    if (fired != id_) return false;
    id_ = 0;
    return true;
  }

 private:
  RouterOutlet& outlet_;
  InstanceId instance_;
  std::uint64_t id_ = 0;
};

}  // namespace parley::routing

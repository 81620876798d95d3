// SPDX-License-Identifier: Apache-2.0
//
// Decides when a node's log mentions a condition. It does so only for one that lasts, so that a
// start, an election or a change that succeeds leaves no warning.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/control/status/status.h"
#include "core/base/duration.h"

namespace parley {

class LastingConditions {
 public:
  static constexpr Duration poll_interval = 2s;

  struct Lines {
    std::vector<std::string> begun{};
    std::vector<std::string> cleared{};
  };

  /// Takes the conditions that hold now. Call it once in each `poll_interval`.
  Lines poll(const std::vector<dashboard::ConditionView>& conditions, bool is_change_running);

 private:
  struct Held {
    Duration time{};
    bool is_logged = false;
  };

  std::map<std::string, Held> held_;  ///< By the condition's name and instance.
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// When a store is scrubbed next. Damage is most likely after a start or a repair, so the rests
// between passes begin short and then grow.
#pragma once

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/duration.h"

namespace parley {

class ScrubSchedule {
 public:
  static constexpr Duration rest_min = 2s;

  bool is_due(Duration now) const { return now >= due_; }
  /// A pass has read the whole store and found no damage.
  void on_clean_pass(Duration began, Duration ended) {
    PARLEY_ASSERT(began <= ended);
    due_ = ended + std::max(rest_, rest_per_work * (ended - began));
    rest_ = std::min(2 * rest_, doubled_rest_max);
  }

 private:
  static constexpr Duration doubled_rest_max = 3'600s;
  static constexpr int rest_per_work = 10;

  Duration due_{};
  Duration rest_ = rest_min;
};

}  // namespace parley

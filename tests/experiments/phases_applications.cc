// SPDX-License-Identifier: Apache-2.0
#include "tests/experiments/phases_applications.h"

#include <algorithm>

namespace parley {

void PhasesApplications::call(const Occasion& occasion, std::uint16_t /*method*/,
                              ByteView arguments) {
  if (occasion.protocol != 0) return;
  phases_[occasion.component] = static_cast<std::uint32_t>(Reader{arguments}.varint());
}

void PhasesApplications::observe(const LargeHierarchy& world) {
  std::uint32_t most = 0;
  for (std::uint32_t i = 0; i < phases_.size(); ++i) {
    if (world.is_up(i)) most = std::max(most, phases_[i]);
  }
  std::uint32_t least = most;
  for (std::uint32_t i = 0; i < phases_.size(); ++i) {
    if (phases_[i] + 1 >= most && phases_[i] >= least) continue;
    if (!world.is_up(i) || !world.is_full(i)) continue;
    least = std::min(least, phases_[i]);
    if (phases_[i] + 1 < most) ++violations_;
  }
  longest_ = std::max(longest_, world.now() - entered_at_);
  if (least > slowest_) {
    slowest_ = least;
    entered_at_ = world.now();
  }
}

void PhasesApplications::forget_figures() {
  before_ = slowest_;
  before_at_ = entered_at_;
  longest_ = 0;
}

}  // namespace parley

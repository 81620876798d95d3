// SPDX-License-Identifier: Apache-2.0
//
// The steps of a simulated run, for `parley simulate --html`. A node's step appears when its writes
// are durable, because nothing of it leaves the node earlier and a crash can still undo it.
#pragma once

#include "apps/lab/check/story_step.h"

namespace parley {

struct RunStory {
  /// A longer run loses its middle. A step without a member then says how much is missing.
  static constexpr std::size_t steps_max = 2'000;

  std::vector<mommie::check::StoryStep> steps{};
  bool is_steered = false;  ///< The behaviour steer found these steps after the random run.
};

}  // namespace parley

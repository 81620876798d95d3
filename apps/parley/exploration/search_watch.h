// SPDX-License-Identifier: Apache-2.0
//
// Shows on a terminal how far a search through states is.
#pragma once

#include <fmt/format.h>

#include <chrono>

#include "apps/parley/progress_line.h"

namespace parley {

class SearchWatch {
 public:
  double seconds() const { return std::chrono::duration<double>(Clock::now() - begun_).count(); }

  template <class Progress>
  void operator()(const Progress& so_far) {
    if (!line_.is_shown()) return;
    line_.update(fmt::format("{} states, depth {}, {} queued, {} MiB", so_far.states, so_far.depth,
                             so_far.frontier, so_far.memory_bytes >> 20));
  }
  void end() { line_.end(); }

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point begun_ = Clock::now();
  ProgressLine line_{"preparing the search"};
};

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Tells whether the change in progress is stuck, so that another file may supersede it. Only
// convenience depends on the answer: a change that is merely slow can be superseded just as safely.
#pragma once

#include <set>

#include "apps/control/revision/revision.h"
#include "core/base/digest.h"
#include "core/base/duration.h"

namespace parley::revision {

class StallWatch {
 public:
  /// `detail` describes the current step. A text that comes back is no progress.
  void observe(const Revision& revision, std::string_view detail, Duration now) {
    const std::pair step{revision.number, revision.steps_done};
    if (std::exchange(step_, step) != step) details_.clear();
    if (details_.insert(fingerprint(view_of(detail))).second) progressed_at_ = now;
  }

  /// `lacks_node`: a node that the change needs is silent, or cannot run the revision.
  bool is_stuck(bool lacks_node, Duration now) const {
    return !details_.empty() && now - progressed_at_ >= (lacks_node ? 5s : 15s);
  }

 private:
  std::pair<std::uint64_t, std::uint64_t> step_{};
  std::set<std::uint64_t> details_;
  Duration progressed_at_{};
};

}  // namespace parley::revision

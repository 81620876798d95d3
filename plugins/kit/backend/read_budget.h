// SPDX-License-Identifier: Apache-2.0
//
// How many waiting reads a backend answers in one step. A read of the whole object may take long,
// and a node neither sends heartbeats nor reads its links during a step.
#pragma once

#include <cstddef>
#include <utility>

#include "core/api/effects.h"
#include "core/api/object.h"

namespace parley {

class ReadBudget {
 public:
  explicit ReadBudget(std::size_t waiting) : several_(waiting > 1) {}

  /// Admits any number of reads of one partition, and one other read. If it refuses, it sets a
  /// zero-delay timer at which the backend continues.
  bool admits(const Object& state, ByteView method, TimerId resume, Effects& effects) {
    if (!several_ || state.partition(method) || !std::exchange(spent_, true)) return true;
    effects.push_back(SetTimer{resume, Duration{0}, Duration{0}});
    return false;
  }

 private:
  bool several_;
  bool spent_ = false;
};

}  // namespace parley

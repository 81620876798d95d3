// SPDX-License-Identifier: Apache-2.0
//
// Which steps of a node a crash took back: from the first one on whose records its next life does
// not begin with, none has ever happened, for nobody heard of it. Background writes hold nothing
// back, so after a lost one the steps have happened up to the next blocking write.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/kernel/node.h"

namespace parley {

class WrittenSteps {
 public:
  static constexpr std::uint64_t none = UINT64_MAX;

  /// Effect: the step wrote so many records of the instance. Precondition: no later step did.
  void on_append(std::uint64_t step, InstanceId instance, std::uint64_t records, bool blocks);

  /// Effect: the node's next life begins. Returns the first step that never happened, or `none`.
  std::uint64_t begin_life(const Boot& boot);

  /// Whether the latest life began with records that no step is known to have written.
  bool is_incomplete() const { return is_incomplete_; }

 private:
  struct Written {
    std::uint64_t step;
    InstanceId instance;
    std::uint64_t last;  ///< Record of the instance.
    bool blocks;
  };
  std::map<InstanceId, std::uint64_t> last_;  ///< Record of each log.
  std::vector<Written> written_;              ///< In the latest life.
  bool is_incomplete_ = false;
};

}  // namespace parley

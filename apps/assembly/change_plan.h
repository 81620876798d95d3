// SPDX-License-Identifier: Apache-2.0
//
// Computes the steps from one revision to the next. The planner decides by the guarantees that
// backends declare. It performs no step, and does not know whether nodes have enough memory.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "apps/assembly/revision.h"
#include "apps/service/capabilities.h"
#include "core/base/result.h"

namespace parley {

struct ChangeOptions {
  std::set<std::string> deletions{};  ///< Instances that may lose their state.
  std::set<std::string> renewals{};   ///< Objects to hand over even if they are unchanged.
  std::uint32_t instance_max = 0;     ///< The highest instance number that is not reserved.
};

/// In the order of execution.
enum class ChangeAction : std::uint8_t {
  AddNode,
  ChangeAddress,
  Start,
  Reconfigure,
  HandOver,
  HandOverPaused,  ///< New code must not replay old methods, so writes wait for the whole copy.
  Replace,         ///< The new instance starts empty.
  Delete,
  RemoveNode,
};

struct ChangeStep {
  ChangeAction action;
  std::string name;
  std::vector<Capability> lost{};
  friend bool operator==(const ChangeStep&, const ChangeStep&) = default;
};

struct ChangePlan {
  Revision next;
  std::vector<ChangeStep> steps{};
};

/// Ignores the numbers in `wanted`. An error lists every reason for the refusal, one per line.
Result<ChangePlan> plan_change(const Revision& current, Revision wanted,
                               const ChangeOptions& options);

}  // namespace parley

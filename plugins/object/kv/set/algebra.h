// SPDX-License-Identifier: Apache-2.0
//
// Union, intersection and difference of trees that are ordered by hash_of(key), for the commands of
// sets and of sorted sets. The result is visited and not built, so a command can check its size
// against the limits first.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/meter.h"
#include "plugins/object/kv/tree.h"

namespace parley::kv::sets {

enum class Operation : std::uint8_t { Union, Intersection, Difference };

struct Operand {
  Tree members{};  ///< Empty if the key is absent.
  // Only the commands of sorted sets use these.
  bool has_scores = false;
  double weight = 1;
};

/// What an Operand and its cursor in `combine` take. The caller charges it.
inline constexpr std::uint64_t operand_memory = 320;

/// A member as one operand holds it.
struct Occurrence {
  const Operand* operand;
  const Entry* entry;
};

/// Receives the occurrences of one member, from the smallest operand to the largest, which is the
/// order in which Redis adds scores. Returns false to end the visit.
using VisitMember = std::function<bool(std::span<const Occurrence>)>;

/// Visits each member of the result. False, and nothing is visited, if that would take more than
/// combined_elements_limit steps or exceed the budget. Precondition: there is an operand.
[[nodiscard]] bool combine(const Call& call, Operation operation,
                           const std::vector<Operand>& operands, const VisitMember& visit);

}  // namespace parley::kv::sets

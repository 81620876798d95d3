// SPDX-License-Identifier: Apache-2.0
//
// What the rules of a protocol do together: whether everything that is read is ever written,
// whether writers of one property agree, and in which order all of it runs.
#pragma once

#include <algorithm>
#include <vector>

#include "apps/lang/properties/front/analyzer.h"

namespace parley::properties {

/// Effect: fills in stages, where properties exist, what [erase] takes, and what [mono] compares.
void check_dataflow(Protocol& protocol, Findings& findings);

/// Reads of what is never written, and writers that contradict each other.
void check_writers(const Protocol& protocol, Findings& findings);

/// Effect: Protocol::stages.
void order_rules(Protocol& protocol, Findings& findings);

/// What an update does to the value before it.
enum class Direction : std::uint8_t { Replaces, Increases, Decreases };
Direction direction_of(UpdateOp op);

/// Whether the rule changes its property again whenever it runs, with the same operands.
inline bool counts_its_runs(const Rule& rule) {
  const bool computes =
      rule.op == UpdateOp::Plus || rule.op == UpdateOp::Minus || rule.op == UpdateOp::Times;
  return computes && !rule.once;
}

/// Calls `visit(binding, action)` for each update of a property by a binding.
template <class Visit>
void for_each_update(const Protocol& protocol, Visit&& visit) {
  const auto walk = [&](const auto& self, const Binding& binding,
                        const std::vector<Action>& actions) -> void {
    for (const Action& action : actions) {
      if (action.kind == ActionKind::Update) visit(binding, action);
      self(self, binding, action.body);
      self(self, binding, action.otherwise);
    }
  };
  for (const Binding& binding : protocol.bindings) walk(walk, binding, binding.body);
}

/// Whether a rule or a condition reads `Now`.
bool reads_now(const Protocol& protocol);

}  // namespace parley::properties

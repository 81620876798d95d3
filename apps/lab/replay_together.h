// SPDX-License-Identifier: Apache-2.0
//
// All that the nodes of a deployment recorded on one machine, replayed side by side in the order
// in which it happened. So what no node can say of itself is judged: the invariants in the
// sources of .pf programs, as in simulation.
//
// Where a trace ends, because its process was killed, its node is taken to be down. The traces of a
// simulation all end when it stops, so there a node stays up for a moment after its last event.
#pragma once

#include <map>

#include "apps/checkers/invariants.h"
#include "apps/lab/check_tally.h"
#include "apps/lab/replay/replay.h"

namespace parley {

struct TogetherReport {
  std::uint64_t steps = 0;  ///< That came out as recorded.
  std::size_t lives = 0;    ///< Of all nodes.
  /// Of the programs that were judged: how many calls they made to their components.
  std::map<std::string, std::uint64_t> calls{};
  /// Programs that cannot be judged, and a node whose trace is missing for that.
  std::map<std::string, std::string> unjudged{};
  std::vector<CheckTally> checks{};              ///< Of the other .pf programs.
  std::string node{};                            ///< Whose step did not come out as recorded,
  std::optional<ReplayDifference> difference{};  ///< and how.
  std::optional<Violation> violation{};          ///< Of what a program promises.
};

/// `keys` of a node outlive the call, as do the traces' bytes. The error: a trace is damaged, or
/// not one of this deployment.
Result<TogetherReport> replay_together(const Tables& tables,
                                       const std::function<const Keys&(PrincipalId)>& keys,
                                       const std::vector<TraceReader>& traces,
                                       bool is_simulated = false,
                                       const ResolveSettings& resolve = {});

}  // namespace parley

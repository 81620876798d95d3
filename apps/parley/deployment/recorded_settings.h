// SPDX-License-Identifier: Apache-2.0
//
// Replays traces that contain reloads. The deployment file has been edited since such a trace
// began, so the rules and the key epoch of each step are taken from the trace.
#pragma once

#include <filesystem>
#include <vector>

#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/replay/replay.h"

namespace parley {

/// The options, changed to also load the plugins that the traces' settings name.
OpenOptions with_recorded_plugins(OpenOptions options, std::vector<std::filesystem::path> traces);

/// Empty if none of the traces contains a reload or a revision. `tables` outlives the function.
ResolveSettings recorded_settings(const Tables& tables, const std::vector<TraceReader>& traces,
                                  bool simulated);

}  // namespace parley

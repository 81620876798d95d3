// SPDX-License-Identifier: Apache-2.0
//
// Trace files fed to new nodes of their deployment.
#pragma once

#include <filesystem>
#include <vector>

#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/replay_together.h"

namespace parley {

/// Effect: the deployment's components can be told what to answer, as traces have it.
Result<std::shared_ptr<const Tables>> tables_for_replay(OpenedDeployment& opened);

/// With the keys of the node's data directory, or those that every simulation has.
/// `began`, if given, hears whose trace it is before the first step.
Result<ReplayReport> replay_file(const Tables& tables, const std::filesystem::path& trace,
                                 bool simulated, const ReplayListener& listener = {},
                                 const std::function<void(PrincipalId)>& began = {});

/// All of them side by side, as they were recorded on one machine.
Result<TogetherReport> replay_files(const Tables& tables,
                                    const std::vector<std::filesystem::path>& traces,
                                    bool simulated);

/// Each node's traces in the order of its lives, whatever order they are named in: a shell
/// puts the tenth before the second.
Result<std::vector<std::filesystem::path>> by_life(std::vector<std::filesystem::path> traces);

}  // namespace parley

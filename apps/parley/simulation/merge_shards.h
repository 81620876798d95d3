// SPDX-License-Identifier: Apache-2.0
//
// `parley simulate --merge`: combines the reports of shards into the report of their campaign.
#pragma once

#include <string>
#include <vector>

#include "apps/parley/simulation/simulate_report.h"

namespace parley {

/// Reads the files, where "-" is standard input. A shard that was repeated counts once. The seeds
/// of missing shards count as not run, which makes the result undecided. Shards of different
/// campaigns are an error.
Result<SimulateOutcome> merge_shards(const std::vector<std::string>& files);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// Reads back the JSON that `parley simulate --shard` writes.
#pragma once

#include <istream>
#include <string>
#include <vector>

#include "apps/parley/simulation/simulate_report.h"

namespace parley {

/// Reads every report in the stream, of which there must be at least one. Each result has its
/// `shard`. Errors begin with `name`.
Result<std::vector<SimulateOutcome>> read_shard_reports(std::istream& in, const std::string& name);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/lab/operations/marker_writes.h"

namespace parley::operations {

/// Verifies the backup of each object, and restores it to random times that it claims to cover. The
/// result must have the writes that were acknowledged before, and none that were sent afterwards.
CheckTally check_restores(const RunContext& run, MarkerWrites& markers, Prng& prng);

/// The objects whose backups do not cover this time of day yet, each after a space.
std::string outdated_backups(const RunContext& run, Duration time);

}  // namespace parley::operations

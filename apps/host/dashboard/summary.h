// SPDX-License-Identifier: Apache-2.0
//
// Draws conclusions from the nodes' reports: who leads, what is available, and how healthy the
// deployment is. Only a node that answered the latest request counts, so nothing is called ready
// or leader because of an old report. Nothing here reads a clock or does I/O.
#pragma once

#include "apps/host/dashboard/status.h"

namespace parley::dashboard {

/// Fills in the conditions, the verdict and the figures of `instances` from `nodes`.
void summarize(ClusterStatus& status);

/// Such as "1 failure", or "-" if it is unknown.
std::string tolerance_in_words(const Tolerance& tolerance);

/// Adds what another observer knows better, and summarizes again.
void merge(ClusterStatus& status, ClusterStatus other);

}  // namespace parley::dashboard

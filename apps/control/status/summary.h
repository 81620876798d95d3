// SPDX-License-Identifier: Apache-2.0
//
// Draws conclusions from the nodes' reports: who leads, what is available, and how healthy the
// deployment is. Only a node that answered the latest request counts, so nothing is called ready
// or leader because of an old report. Nothing here reads a clock or does I/O.
#pragma once

#include "apps/control/status/status.h"

namespace parley::dashboard {

/// The status of a node that has just written this report.
NodeStatus answered_with(NodeReport report);

/// What follows from the report of one node alone, with the reasons for being unready first.
std::vector<ConditionView> conditions_of_node(const std::string& node, const NodeReport& report);

/// Fills in the conditions, the verdict and the figures of `instances` from `nodes`.
void summarize(ClusterStatus& status);

/// Such as "1 failure", or "-" if it is unknown.
std::string tolerance_in_words(const Tolerance& tolerance);

/// Adds what another observer knows better, and summarizes again.
void merge(ClusterStatus& status, ClusterStatus other);

}  // namespace parley::dashboard

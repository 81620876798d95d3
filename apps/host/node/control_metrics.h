// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/control/node_control.h"
#include "apps/host/os/metrics.h"

namespace parley {

class Stores;

/// Adds the metrics of readiness, quorums, leaders, recovery and histories.
void add_control_metrics(MetricsText& out, NodeControl& control, const Stores& stores);

}  // namespace parley

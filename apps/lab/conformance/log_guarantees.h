// SPDX-License-Identifier: Apache-2.0
//
// Checks the three guarantees of a log backend (core/api/log_backend.h) on its protocol alone.
// Without the failure detector, any member may campaign at any time, so the runs reach sequences of
// leaders that a cluster sees only rarely. The steps show the logs, in the author's terms.
#pragma once

#include "apps/lab/conformance/conformance.h"
#include "core/api/log_backend.h"

namespace parley {

void check_log_guarantees(const LogBackendFactory& factory, const Config& config,
                          Findings& findings);

}  // namespace parley

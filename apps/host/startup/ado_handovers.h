// SPDX-License-Identifier: Apache-2.0
//
// Checks a plan's handovers between ADOs. No trial gives an ADO the running state. Each snapshot
// lists the shared variables, so the initial one shows whether the successor can read it.
#pragma once

#include "apps/control/revision/revision.h"
#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// `during` is the deployment of `next`, which has both the old and the new instances.
Status check_ado_handovers(const revision::Revision& next, const Deployment& during);

}  // namespace parley

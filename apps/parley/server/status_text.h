// SPDX-License-Identifier: Apache-2.0
//
// The status of a deployment as text for a terminal. Control characters in what the nodes report
// are replaced.
#pragma once

#include <string>

#include "apps/control/status/status.h"

namespace parley {

std::string status_text(const dashboard::ClusterStatus& status);

}  // namespace parley

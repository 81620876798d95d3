// SPDX-License-Identifier: Apache-2.0
//
// What a node answers over HTTP while it waits to join its cluster, or for disk space.
#pragma once

#include "apps/control/health/condition.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/startup/opened_deployment.h"

namespace parley {

HttpResponse waiting_page(const std::string& path, const OpenedDeployment& own,
                          const std::string& node, const std::string& reason,
                          ConditionKind kind = ConditionKind::NoData);

}  // namespace parley

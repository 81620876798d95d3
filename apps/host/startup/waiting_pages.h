// SPDX-License-Identifier: Apache-2.0
//
// What a node answers over HTTP while it waits to join its cluster.
#pragma once

#include "apps/host/http/http_listener.h"
#include "apps/host/startup/opened_deployment.h"

namespace parley {

HttpResponse waiting_page(const std::string& path, const OpenedDeployment& own,
                          const std::string& node, const std::string& reason);

}  // namespace parley

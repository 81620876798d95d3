// SPDX-License-Identifier: Apache-2.0
//
// The static pages that Prometheus serves under /user: the runbooks as HTML, and a page that
// draws the Grafana dashboards from Prometheus's query API.
#pragma once

#include <map>

#include "apps/parley/monitor/dashboards.h"

namespace parley {

/// By relative path.
std::map<std::string, std::string> web_pages(const std::string& deployment,
                                             const std::string& prometheus_url,
                                             const std::vector<Dashboard>& dashboards);

}  // namespace parley

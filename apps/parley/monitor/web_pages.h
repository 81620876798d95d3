// SPDX-License-Identifier: Apache-2.0
//
// The static pages that Prometheus serves under /user: the runbooks as HTML, and an index that
// opens the dashboards' queries as graphs in Prometheus, for users who have no Grafana.
#pragma once

#include <map>

#include "apps/parley/monitor/dashboards.h"

namespace parley {

/// By relative path.
std::map<std::string, std::string> web_pages(const std::string& deployment,
                                             const std::vector<Dashboard>& dashboards);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The Grafana dashboards of a deployment: monitoring/dashboards/parley.json without the panels
// that cannot have data, and one dashboard for each program and each backend written in MOMMIE.
#pragma once

#include "apps/host/startup/opened_deployment.h"

namespace parley {

struct Dashboard {
  std::string name;  ///< Of its file, without the extension.
  std::string title;
  std::string grafana_json;
};

std::vector<Dashboard> dashboards_of(const OpenedDeployment& opened);

}  // namespace parley

// SPDX-License-Identifier: Apache-2.0
//
// The content of a dashboard, independent of what displays it.
#pragma once

#include <string>
#include <vector>

namespace parley {

struct PanelQuery {
  std::string expression;  ///< PromQL, with Grafana's variables `$job` and `$__rate_interval`.
  std::string legend;
};

struct Panel {
  std::string title;
  std::string description;
  std::string unit;  ///< As Grafana names it.
  std::vector<PanelQuery> queries;
};

struct PanelRow {
  std::string title;
  std::vector<Panel> panels;
};

}  // namespace parley

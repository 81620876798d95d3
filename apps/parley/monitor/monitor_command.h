// SPDX-License-Identifier: Apache-2.0
//
// `parley monitor config` and `parley monitor up`. Each returns its exit code.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace parley {

struct MonitorRequest {
  std::string deployment;
  std::vector<std::filesystem::path> directories{};
  std::string out{};                    ///< Empty for `up`: a temporary directory.
  std::string runbook_url{};            ///< Empty: Prometheus serves the runbook.
  std::string prometheus_url{};         ///< Empty for `up`: it starts its own Prometheus.
  std::optional<std::uint16_t> port{};  ///< Of `up`; 0: any free port.
};

int monitor_config(const MonitorRequest& request);
int monitor_up(const MonitorRequest& request);

}  // namespace parley

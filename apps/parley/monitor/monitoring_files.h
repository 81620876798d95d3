// SPDX-License-Identifier: Apache-2.0
//
// The directory that `parley monitor` writes for one deployment: Prometheus's configuration,
// targets and rules, Grafana's provisioning and dashboards, and the pages that Prometheus serves.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "apps/host/startup/opened_deployment.h"

namespace parley {

struct MonitoringOptions {
  std::filesystem::path directory;  ///< Absolute, because Grafana's provisioning names it.
  std::string runbook_url;          ///< Where www/ is published; empty: Prometheus serves it.
  std::string prometheus_url;
  std::vector<std::string> removed_nodes{};  ///< These are not scraped.
};

struct MonitoringFiles {
  std::map<std::string, std::string> contents;  ///< By path below the directory.
  std::vector<std::string> warnings;
};

Result<MonitoringFiles> monitoring_files(const OpenedDeployment& opened,
                                         const MonitoringOptions& options);

/// Only the directory www, by relative path. It needs no scrape targets.
Result<std::map<std::string, std::string>> monitoring_pages(const OpenedDeployment& opened,
                                                            const std::string& prometheus_url);

/// Replaces the files of an earlier run, and removes those that are no longer generated. It writes
/// nothing if it would have to replace a file that it did not write.
Status write_monitoring_files(const MonitoringFiles& files, const std::filesystem::path& directory);

/// Replaces only the targets, which a running Prometheus rereads by itself.
Status update_scrape_targets(const Deployment& deployment, const MonitoringOptions& options);

}  // namespace parley

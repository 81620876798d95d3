// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/monitoring_files.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <set>
#include <system_error>

#include "apps/host/deployment/address.h"
#include "apps/host/os/replace_file.h"
#include "apps/parley/monitor/dashboards.h"
#include "apps/parley/monitor/embedded_sources.h"
#include "apps/parley/monitor/replace_each.h"
#include "apps/parley/monitor/web_pages.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

/// Lists the generated files, one per line, so that a later run knows which it may replace.
constexpr const char* manifest_name = ".parley-monitor";
/// How each runbook_url in monitoring/rules/node.yml begins.
constexpr std::string_view served_runbook = "{{ $externalURL }}/user";

/// Accepts only characters that need no escaping in a YAML string or a Prometheus template.
Status check_url(const char* option, std::string_view url) {
  const bool plain = std::all_of(url.begin(), url.end(), [](char c) {
    return c > ' ' && c < '\x7F' && !std::string_view{"\"\\{}<>`?#"}.contains(c);
  });
  if (plain && (url.starts_with("http://") || url.starts_with("https://"))) return {};
  return Error{ErrorCode::Configuration,
               std::string{option} +
                   ": expected an http:// or https:// URL without a query, a fragment or "
                   "characters that need percent-encoding, found '" +
                   printable(url) + "'"};
}

/// A target file for file_sd_configs. Each node's `instance` label is its name.
Result<std::string> scrape_targets(const Deployment& deployment, const MonitoringOptions& options,
                                   std::vector<std::string>& warnings) {
  std::map<std::string, std::string> node_at;
  JsonWriter out;
  out.begin_array();
  for (const PrincipalEntry& node : deployment.principals) {
    if (std::ranges::contains(options.removed_nodes, node.name)) continue;
    if (node.metrics.empty()) {
      warnings.push_back(node.name + " has no `metrics` address, so Prometheus cannot scrape it");
      continue;
    }
    const std::string address = reachable_address(node, node.metrics);
    if (const auto [other, is_new] = node_at.emplace(address, node.name); !is_new) {
      return Error{ErrorCode::Configuration,
                   "expected a different `metrics` address for each node, found " + address +
                       " for both " + other->second + " and " + node.name +
                       "; use the host 0.0.0.0, so that each node is scraped at its own host"};
    }
    if (has_loopback_host(address) && !has_loopback_host(node.address)) {
      warnings.push_back(node.name + " serves its metrics on " + address +
                         ", which only a Prometheus on the same machine can reach");
    }
    out.begin_object().key("targets").begin_array().text(address).end_array();
    out.key("labels").begin_object().key("instance").text(node.name);
    out.key("deployment").text(deployment.name).end_object().end_object();
  }
  if (node_at.empty()) {
    return Error{ErrorCode::Configuration,
                 "[principals]: expected a node with a `metrics` address, found none; add one to "
                 "each node, such as metrics = \"0.0.0.0:9400\""};
  }
  return out.end_array().take();
}

std::string alert_rules(std::string runbook_url) {
  const std::string_view rules = shipped_monitoring_file("rules/node.yml");
  if (runbook_url.empty()) return std::string{rules};
  while (runbook_url.ends_with('/')) runbook_url.pop_back();
  return replace_each(rules, served_runbook, runbook_url);
}

/// A JSON string is also a YAML string. Grafana expands variables unless each $ is doubled.
std::string provisioning_string(std::string_view text) {
  return json_quoted(replace_each(text, "$", "$$"));
}

std::string grafana_data_source(const std::string& url) {
  return "apiVersion: 1\n"
         "datasources:\n"
         "  - name: Parley\n"
         "    uid: parley\n"
         "    type: prometheus\n"
         "    access: proxy\n"
         "    url: " +
         provisioning_string(url) + "\n";
}

std::string grafana_provider(const fs::path& dashboards) {
  return "apiVersion: 1\n"
         "providers:\n"
         "  - name: Parley\n"
         "    folder: Parley\n"
         "    type: file\n"
         "    options:\n"
         "      path: " +
         provisioning_string(dashboards.string()) + "\n";
}

/// Renames the file into place, because a running Prometheus or Grafana may read it at any time.
Status publish_file(const fs::path& path, const std::string& content) {
  Status written = make_directory_durably(path.parent_path());
  if (written) written = replace_file(path, view_of(content));
  if (written) return {};
  return Error{ErrorCode::Io, printable(written.error().message)};
}

std::set<std::string> files_written_before(const fs::path& directory) {
  std::set<std::string> paths;
  std::ifstream manifest{directory / manifest_name};
  for (std::string line; std::getline(manifest, line);) {
    const bool inside = !line.empty() && line.front() != '/' && !line.contains("..");
    if (inside) paths.insert(line);
  }
  return paths;
}

}  // namespace

Result<MonitoringFiles> monitoring_files(const OpenedDeployment& opened,
                                         const MonitoringOptions& options) {
  if (Status valid = check_url("--prometheus-url", options.prometheus_url); !valid) {
    return valid.error();
  }
  if (!options.runbook_url.empty()) {
    if (Status valid = check_url("--runbook-url", options.runbook_url); !valid)
      return valid.error();
  }
  MonitoringFiles files;
  const Result<std::string> targets = scrape_targets(opened.deployment, options, files.warnings);
  if (!targets) return targets.error();
  files.contents = {
      {"prometheus.yml", std::string{shipped_monitoring_file("prometheus.yml")}},
      {"inhibition.yml", std::string{shipped_monitoring_file("inhibition.yml")}},
      {"targets.json", *targets},
      {"rules/node.yml", alert_rules(options.runbook_url)},
      {"grafana/provisioning/datasources/parley.yml", grafana_data_source(options.prometheus_url)},
      {"grafana/provisioning/dashboards/parley.yml",
       grafana_provider(options.directory / "grafana/dashboards")}};
  const std::vector<Dashboard> dashboards = dashboards_of(opened);
  for (const Dashboard& dashboard : dashboards) {
    files.contents["grafana/dashboards/" + dashboard.name + ".json"] = dashboard.grafana_json;
  }
  for (auto& [path, page] : web_pages(opened.deployment.name, options.prometheus_url, dashboards)) {
    files.contents["www/" + path] = std::move(page);
  }
  return files;
}

Result<std::map<std::string, std::string>> monitoring_pages(const OpenedDeployment& opened,
                                                            const std::string& prometheus_url) {
  if (prometheus_url.contains('@')) {
    return Error{ErrorCode::Configuration,
                 "--prometheus-url: expected a URL without a user name or password, which a "
                 "browser would refuse"};
  }
  if (const Status valid = check_url("--prometheus-url", prometheus_url); !valid)
    return valid.error();
  return web_pages(opened.deployment.name, prometheus_url, dashboards_of(opened));
}

Status write_monitoring_files(const MonitoringFiles& files, const fs::path& directory) {
  const std::set<std::string> before = files_written_before(directory);
  std::error_code ignored;
  std::string manifest;
  for (const auto& [path, content] : files.contents) {
    if (!before.contains(path) && fs::exists(directory / path, ignored)) {
      return Error{ErrorCode::Io, printable((directory / path).string()) +
                                      " exists and was not written by `parley monitor`; name "
                                      "another directory with --out"};
    }
    manifest += path + '\n';
  }
  for (const std::string& path : before) {
    if (!files.contents.contains(path)) fs::remove(directory / path, ignored);
  }
  // The manifest comes first, so that a run that fails halfway can be repeated.
  if (Status written = publish_file(directory / manifest_name, manifest); !written) return written;
  for (const auto& [path, content] : files.contents) {
    if (Status written = publish_file(directory / path, content); !written) return written;
  }
  return {};
}

Status update_scrape_targets(const Deployment& deployment, const MonitoringOptions& options) {
  std::vector<std::string> warnings;
  const Result<std::string> targets = scrape_targets(deployment, options, warnings);
  if (!targets) return targets.error();
  return publish_file(options.directory / "targets.json", *targets);
}

}  // namespace parley

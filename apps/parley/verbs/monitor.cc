// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/monitor/monitor_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct MonitorOptions {
  MonitorRequest request;
  std::vector<std::string> directories;
};

std::shared_ptr<MonitorOptions> add_monitor_command(CLI::App& verb, Action& action,
                                                    int (*command)(const MonitorRequest&)) {
  auto options = std::make_shared<MonitorOptions>();
  verb.add_option("deployment", options->request.deployment, "Deployment file (TOML)")->required();
  verb.add_option("--runbook-url", options->request.runbook_url,
                  "URL at which you publish the directory www, for the links in alerts "
                  "(default: Prometheus serves it)");
  add_directories(verb, options->directories);
  verb.callback([&action, options, command] {
    action = [options, command] {
      options->request.directories = {options->directories.begin(), options->directories.end()};
      return command(options->request);
    };
  });
  return options;
}

}  // namespace

void add_monitor(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("monitor", "Set up Prometheus and Grafana for a deployment");
  verb->footer(
      "Examples:\n  parley monitor up configs/kv.toml\n"
      "  parley monitor config configs/kv.toml --out parley-monitoring\n\n"
      "Exit codes: 0 success, 69 Prometheus is missing or has exited, 74 the port is taken or a\n"
      "file cannot be written, 78 the deployment or a URL is invalid.");
  verb->require_subcommand(1);

  CLI::App* config = verb->add_subcommand(
      "config", "Write scrape targets, alert rules, dashboards and Grafana provisioning");
  config->footer("Example:\n  parley monitor config configs/kv.toml --out parley-monitoring");
  const auto written = add_monitor_command(*config, action, &monitor_config);
  written->request.out = "parley-monitoring";
  written->request.prometheus_url = "http://127.0.0.1:9090";
  config->add_option("-o,--out", written->request.out,
                     "Directory to write (default: parley-monitoring)");
  config->add_option("--prometheus-url", written->request.prometheus_url,
                     "URL of Prometheus, for Grafana and for www on another server "
                     "(default: http://127.0.0.1:9090)");

  CLI::App* up = verb->add_subcommand(
      "up", "Serve the dashboards and run Prometheus on loopback until Ctrl-C");
  up->footer(
      "Examples:\n  parley monitor up configs/kv.toml --port 9091\n"
      "  parley monitor up configs/kv.toml --prometheus-url http://127.0.0.1:9090");
  const auto started = add_monitor_command(*up, action, &monitor_up);
  up->add_option("-o,--out", started->request.out,
                 "Directory in which to keep the files and the samples (default: a temporary one)");
  up->add_option(
      "--port", started->request.port,
      "Port to listen on; 0 selects a free one (default: 9090, or 0 with --prometheus-url)");
  up->add_option("--prometheus-url", started->request.prometheus_url,
                 "Draw the dashboards from this Prometheus instead of starting one")
      ->excludes("--out")
      ->excludes("--runbook-url");
}

}  // namespace parley::verbs

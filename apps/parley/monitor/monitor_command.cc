// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/monitor_command.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include "apps/host/admin/admin_socket.h"
#include "apps/host/http/http_client.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/monitor/monitoring_files.h"
#include "apps/parley/monitor/page_server.h"
#include "apps/parley/monitor/prometheus_server.h"
#include "apps/parley/server/status_query.h"
#include "core/text/text.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

constexpr std::uint16_t prometheus_port = 9090;

/// A directory that is removed with this object.
struct TemporaryDirectory {
  TemporaryDirectory() = default;
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  ~TemporaryDirectory() {
    std::error_code ignored;
    if (!path.empty()) fs::remove_all(path, ignored);
  }

  Status create() {
    std::error_code error;
    std::string name = (fs::temp_directory_path(error) / "parley-monitoring.XXXXXX").string();
    if (!error && ::mkdtemp(name.data()) == nullptr) error.assign(errno, std::generic_category());
    if (error) {
      return Error{ErrorCode::Io, "cannot create a temporary directory: " + error.message() +
                                      "; name a directory with --out"};
    }
    path = name;
    return {};
  }

  fs::path path;
};

/// Locks the directory until this process exits. Debian's Prometheus takes no lock, and two of them
/// would corrupt the samples. Failures other than a held lock are reported by the first write.
Status lock_for_prometheus(const fs::path& directory) {
  if (!make_directory_durably(directory)) return {};
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 || ::flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  ::close(fd);
  return Error{ErrorCode::Io, "another `parley monitor up` is using " +
                                  printable(directory.string()) +
                                  "; stop it, or name another directory with --out"};
}

bool has_node_on_this_machine(const Deployment& deployment) {
  std::error_code ignored;
  for (std::uint32_t node = 0; node < deployment.principals.size(); ++node) {
    if (fs::is_socket(admin_socket_path(deployment, PrincipalId{node}), ignored)) return true;
  }
  return false;
}

/// The targets stay as they are while the file has an error, as it may during an edit.
void follow_deployment(const MonitorRequest& request, const fs::path& directory) {
  const DeploymentReading reading = read_without_secrets(
      request.deployment, {request.directories.begin(), request.directories.end()}, true);
  if (!reading.deployment) return;
  MonitoringOptions options;
  options.directory = directory;
  options.removed_nodes = query_status(*reading.deployment).removed;
  if (const Status updated = update_scrape_targets(*reading.deployment, options); !updated)
    fmt::print(stderr, "warning: {}\n", updated.error().message);
}

Status write_monitoring(const OpenedDeployment& opened, MonitoringOptions options) {
  // Elsewhere the cluster may not exist yet, and the command must not wait for it.
  if (has_node_on_this_machine(opened.deployment))
    options.removed_nodes = query_status(opened.deployment).removed;
  const Result<MonitoringFiles> files = monitoring_files(opened, options);
  if (!files) return files.error();
  for (const std::string& warning : files->warnings) fmt::print(stderr, "warning: {}\n", warning);
  return write_monitoring_files(*files, options.directory);
}

fs::path full_path(const fs::path& path) {
  std::error_code ignored;
  return fs::absolute(path, ignored).lexically_normal();
}

void print_addresses(const std::string& address, const fs::path& directory) {
  // Debian's build has only the classic interface, and other builds do not have it.
  const Result<HttpAnswer> redirect = ask_http(address, "GET", "/", {}, 10s);
  const bool classic = redirect && redirect->body.contains("/classic/");
  const std::string url = "http://" + address;
  const std::string pages = classic ? url + "/classic" : url;
  fmt::print("Prometheus is running. Press Ctrl-C to stop it.\n");
  fmt::print("  Dashboards  {}/user/\n", url);
  fmt::print("  Alerts      {}/alerts\n", pages);
  fmt::print("  Runbook     {}/user/runbooks/alerts.html\n", url);
  fmt::print("  Targets     {}/targets\n", pages);
  fmt::print("  Queries     {}/graph\n", pages);
  fmt::print("  Files       {}\n", printable(directory.string()));
  static_cast<void>(std::fflush(stdout));
}

int show_existing_prometheus(const OpenedDeployment& opened, const MonitorRequest& request) {
  const auto pages = monitoring_pages(opened, request.prometheus_url);
  if (!pages) return fail(pages.error());
  const Result<std::string> address = free_loopback_address(request.port.value_or(0));
  if (!address) return fail(address.error());
  const Status served = serve_pages(*address, *pages, [&] {
    fmt::print("Your browser will query the Prometheus at {}. Press Ctrl-C to stop.\n",
               request.prometheus_url);
    fmt::print("  Dashboards  http://{}/\n", *address);
    fmt::print("  Runbook     http://{}/runbooks/alerts.html\n", *address);
    static_cast<void>(std::fflush(stdout));
  });
  return served ? exit_code::ok : fail(served.error());
}

}  // namespace

int monitor_config(const MonitorRequest& request) {
  if (request.out.empty()) return fail(exit_code::usage, "--out: expected a directory, found ''");
  const auto opened = open_deployment(request.deployment, {.directories = request.directories});
  if (const int* code = std::get_if<int>(&opened)) return *code;
  const fs::path directory = full_path(request.out);
  const Status written = write_monitoring(std::get<OpenedDeployment>(opened),
                                          {.directory = directory,
                                           .runbook_url = request.runbook_url,
                                           .prometheus_url = request.prometheus_url});
  if (!written) return fail(written.error());
  const auto quoted = [&](const char* file) {
    return shell_word((fs::path{request.out} / file).string());
  };
  fmt::print("Wrote the monitoring files to {}.\n", printable(request.out));
  fmt::print("Start Prometheus with:\n  prometheus --config.file={} --web.user-assets={} \\\n",
             quoted("prometheus.yml"), quoted("www"));
  fmt::print("    --storage.tsdb.path={} --web.listen-address=127.0.0.1:9090 \\\n", quoted("data"));
  fmt::print("    --web.external-url=http://127.0.0.1:9090\n");
  fmt::print("Start Grafana with:\n  GF_PATHS_PROVISIONING={}\n",
             shell_word((directory / "grafana/provisioning").string()));
  return exit_code::ok;
}

int monitor_up(const MonitorRequest& request) {
  const auto opened = open_deployment(request.deployment, {.directories = request.directories});
  if (const int* code = std::get_if<int>(&opened)) return *code;
  if (!request.prometheus_url.empty())
    return show_existing_prometheus(std::get<OpenedDeployment>(opened), request);
  const Result<std::string> address = free_loopback_address(request.port.value_or(prometheus_port));
  if (!address) return fail(address.error());

  TemporaryDirectory temporary;
  PrometheusServer server;  // It stops before the directory is removed.
  if (request.out.empty()) {
    if (const Status created = temporary.create(); !created) return fail(created.error());
  }
  const fs::path directory =
      full_path(request.out.empty() ? temporary.path : fs::path{request.out});
  if (const Status locked = lock_for_prometheus(directory); !locked) return fail(locked.error());
  const Status written = write_monitoring(std::get<OpenedDeployment>(opened),
                                          {.directory = directory,
                                           .runbook_url = request.runbook_url,
                                           .prometheus_url = "http://" + *address});
  if (!written) return fail(written.error());
  const Status ran = server.run(
      *address, directory, [&] { print_addresses(*address, directory); },
      [&] { follow_deployment(request, directory); });
  return ran ? exit_code::ok : fail(ran.error());
}

}  // namespace parley

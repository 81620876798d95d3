// SPDX-License-Identifier: Apache-2.0
//
// Runs the installed Prometheus as a child process, on the files of monitoring_files.h. The child
// never outlives this process.
#pragma once

#include <sys/types.h>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include "core/base/result.h"

namespace parley {

/// "127.0.0.1:PORT", or an error if the port is taken. Port 0 selects any free port.
Result<std::string> free_loopback_address(std::uint16_t port);

class PrometheusServer {
 public:
  /// Blocks the signals that `run` waits for, so that an early one is not lost.
  /// Precondition: the process has one thread.
  PrometheusServer();
  /// Stops the child and waits for it.
  ~PrometheusServer();
  PrometheusServer(const PrometheusServer&) = delete;
  PrometheusServer& operator=(const PrometheusServer&) = delete;

  /// Starts Prometheus, calls `ready` once it serves queries, and returns on SIGINT, SIGTERM or
  /// SIGHUP. It returns an error if Prometheus cannot start or exits by itself.
  /// It calls `refresh` every ten seconds meanwhile.
  Status run(const std::string& address, const std::filesystem::path& directory,
             const std::function<void()>& ready, const std::function<void()>& refresh);

 private:
  Status start(const std::string& address, const std::filesystem::path& directory);

  sigset_t signals_{};
  pid_t child_ = -1;
};

}  // namespace parley

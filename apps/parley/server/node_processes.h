// SPDX-License-Identifier: Apache-2.0
//
// Runs `parley run --node` as child processes that never outlive this one. It takes over SIGINT,
// SIGTERM, SIGHUP and SIGCHLD, so create it before any thread.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley {

class NodeProcesses {
 public:
  struct Exit {
    std::string node;
    int status = 0;  ///< As a shell reports it.
  };

  explicit NodeProcesses(std::filesystem::path deployment_file);
  NodeProcesses(const NodeProcesses&) = delete;
  NodeProcesses& operator=(const NodeProcesses&) = delete;
  /// Stops the nodes and waits for them. A further signal kills them.
  ~NodeProcesses();

  Result<pid_t> start(const std::string& node);
  /// Waits for a signal or an exit, at most this long. Returns false if the user asks to stop.
  bool wait(Duration patience);
  std::optional<Exit> next_exit();
  const std::map<pid_t, std::string>& running() const { return running_; }

 private:
  void signal_all(int number) const;

  std::filesystem::path file_;
  std::filesystem::path program_;
  sigset_t signals_{};
  std::map<pid_t, std::string> running_;
};

}  // namespace parley
